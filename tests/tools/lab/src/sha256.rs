//! An implementation of SHA-256. `lab new` needs it to record checksums, and this crate can't have
//! dependencies.

const BLOCK_LEN: usize = 64;

const INITIAL_STATE: [u32; 8] = root_fractions(2);

const ROUND_CONSTANTS: [u32; 64] = root_fractions(3);

/// Returns the first 32 fractional bits of the square roots (`degree` 2) or cube roots (`degree` 3)
/// of the first `N` primes, which is how SHA-256 defines its constants.
const fn root_fractions<const N: usize>(degree: u32) -> [u32; N] {
    let mut fractions = [0; N];
    let mut found = 0;
    let mut number: u128 = 2;
    while found < N {
        let mut divisor = 2;
        while !number.is_multiple_of(divisor) {
            divisor += 1;
        }
        if divisor == number {
            fractions[found] = integer_root(number << (32 * degree), degree) as u32;
            found += 1;
        }
        number += 1;
    }
    fractions
}

/// Returns the root of this `degree`, rounded down. It has to fit in 40 bits.
const fn integer_root(number: u128, degree: u32) -> u128 {
    let mut root: u128 = 0;
    let mut bit = 1 << 39;
    while bit > 0 {
        if (root | bit).pow(degree) <= number {
            root |= bit;
        }
        bit >>= 1;
    }
    root
}

/// Returns the hash of `bytes` in lowercase hex, as `sha256sum` prints it.
pub fn hex(bytes: &[u8]) -> String {
    let (blocks, rest) = bytes.as_chunks::<BLOCK_LEN>();

    // Pad to whole blocks with a 1 bit, then zeros, and finally the message's length.
    let bit_len = (bytes.len() as u64 * 8).to_be_bytes();
    let mut padded = [rest, &[0x80]].concat();
    let padded_len = (padded.len() + bit_len.len()).next_multiple_of(BLOCK_LEN);
    padded.resize(padded_len - bit_len.len(), 0);
    padded.extend(bit_len);

    let mut state = INITIAL_STATE;
    for block in blocks.iter().chain(padded.as_chunks().0) {
        compress(&mut state, block);
    }
    state.map(|word| format!("{word:08x}")).concat()
}

/// Mixes one block into `state`.
fn compress(state: &mut [u32; 8], block: &[u8; BLOCK_LEN]) {
    let mut schedule = [0; 64];
    for (word, bytes) in schedule.iter_mut().zip(block.as_chunks().0) {
        *word = u32::from_be_bytes(*bytes);
    }
    for i in 16..64 {
        let w15 = schedule[i - 15];
        let w2 = schedule[i - 2];
        schedule[i] = schedule[i - 16]
            .wrapping_add(w15.rotate_right(7) ^ w15.rotate_right(18) ^ (w15 >> 3))
            .wrapping_add(schedule[i - 7])
            .wrapping_add(w2.rotate_right(17) ^ w2.rotate_right(19) ^ (w2 >> 10));
    }

    let mut working = *state;
    for round in 0..64 {
        let [a, b, c, d, e, f, g, h] = working;
        let choice = (e & f) ^ (!e & g);
        let majority = (a & b) ^ (a & c) ^ (b & c);
        let t1 = h
            .wrapping_add(e.rotate_right(6) ^ e.rotate_right(11) ^ e.rotate_right(25))
            .wrapping_add(choice)
            .wrapping_add(ROUND_CONSTANTS[round])
            .wrapping_add(schedule[round]);
        let t2 = majority.wrapping_add(a.rotate_right(2) ^ a.rotate_right(13) ^ a.rotate_right(22));
        working = [t1.wrapping_add(t2), a, b, c, d.wrapping_add(t1), e, f, g];
    }

    for (word, added) in state.iter_mut().zip(working) {
        *word = word.wrapping_add(added);
    }
}
