//! A fast, deterministic hash that's good enough for a 64-bit fingerprint to stand in for a state.
//!
//! The standard hasher is randomly seeded to resist attacks, which we don't need, and it's several
//! times slower. Like wyhash and foldhash, this one multiplies each word into its state and keeps
//! both halves of the product.
//!
//! The chance of a collision among `n` states is about `n² / 2⁶⁵`, or 3 in 100 million for a
//! million states.

use std::hash::{BuildHasherDefault, Hash, Hasher};

/// The hasher behind [`fingerprint`].
#[derive(Clone, Copy)]
pub struct FastHasher(u64);

const KEY: u64 = 0x9e37_79b9_7f4a_7c15;

fn folded_multiply(a: u64, b: u64) -> u64 {
    let product = u128::from(a) * u128::from(b);
    (product as u64) ^ ((product >> 64) as u64)
}

impl Default for FastHasher {
    fn default() -> Self {
        FastHasher(0x243f_6a88_85a3_08d3)
    }
}

impl Hasher for FastHasher {
    fn write(&mut self, bytes: &[u8]) {
        let (chunks, rest) = bytes.as_chunks::<8>();
        for chunk in chunks {
            self.write_u64(u64::from_le_bytes(*chunk));
        }

        if !rest.is_empty() {
            let mut last = [0; 8];
            last[..rest.len()].copy_from_slice(rest);
            // A `str` doesn't hash its length, so trailing zero bytes need a marker, and UTF-8
            // never has a byte above 0xf7. Zeros that fill up the word still hash like missing
            // bytes. Fixing that would change the hash of every other string, and with it the order
            // of the recorded searches.
            if rest.ends_with(&[0]) {
                last[7] = 0xf8 | rest.len() as u8;
            }
            self.write_u64(u64::from_le_bytes(last));
        }
    }

    fn write_u8(&mut self, n: u8) {
        self.write_u64(u64::from(n));
    }

    fn write_u16(&mut self, n: u16) {
        self.write_u64(u64::from(n));
    }

    fn write_u32(&mut self, n: u32) {
        self.write_u64(u64::from(n));
    }

    fn write_u64(&mut self, n: u64) {
        // We offset the state before combining it with the word. Otherwise a zero product would
        // erase everything hashed so far.
        self.0 = folded_multiply(
            self.0.wrapping_add(KEY) ^ n,
            KEY ^ self.0.rotate_left(32) | 1,
        );
    }

    fn write_u128(&mut self, n: u128) {
        self.write_u64(n as u64);
        self.write_u64((n >> 64) as u64);
    }

    fn write_usize(&mut self, n: usize) {
        self.write_u64(n as u64);
    }

    fn finish(&self) -> u64 {
        folded_multiply(self.0 ^ KEY, 0xbf58_476d_1ce4_e5b9)
    }
}

/// Makes a `HashMap` or a `HashSet` use our fast hasher.
pub type Fast = BuildHasherDefault<FastHasher>;

/// Hashes `value` to 64 bits.
pub fn fingerprint(value: &(impl Hash + ?Sized)) -> u64 {
    let mut hasher = FastHasher::default();
    value.hash(&mut hasher);
    hasher.finish()
}

/// An identity hasher, for keys that are already fingerprints.
#[derive(Clone, Copy, Default)]
pub struct Already(u64);

impl Hasher for Already {
    fn write(&mut self, _bytes: &[u8]) {
        unreachable!("only fingerprints are hashed with this");
    }

    fn write_u64(&mut self, n: u64) {
        self.0 = n;
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::HashSet;

    #[test]
    fn similar_values_have_well_distributed_fingerprints() {
        let mut seen = HashSet::new();
        for a in 0..300_u64 {
            for b in 0..300_u32 {
                assert!(seen.insert(fingerprint(&(a, b))), "({a}, {b}) collides");
            }
        }

        // Hash tables use both the highest and the lowest bits, so both have to be well
        // distributed.
        let low: HashSet<u64> = seen.iter().map(|hash| hash & 0xffff).collect();
        let high: HashSet<u64> = seen.iter().map(|hash| hash >> 48).collect();
        assert!(
            low.len() > 45_000 && high.len() > 45_000,
            "{} {}",
            low.len(),
            high.len()
        );
    }

    #[test]
    fn trailing_zeros_change_the_fingerprint() {
        assert_ne!(fingerprint(&[0_u8; 3][..]), fingerprint(&[0_u8; 4][..]));
        assert_ne!(
            fingerprint(&vec![0_u64, 0]),
            fingerprint(&vec![0_u64, 0, 0])
        );
        let texts = ["a", "a\0", "a\0\0", "a\0\0\0\0\0\0\u{2}"];
        let all: HashSet<u64> = texts.iter().map(fingerprint).collect();
        assert_eq!(all.len(), texts.len());
    }
}
