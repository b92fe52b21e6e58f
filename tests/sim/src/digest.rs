//! A hash that's the same in every process and build. We use it to check that two runs are
//! identical, and to derive keys from names and timers.

use crate::key::{GOLDEN_GAMMA, mix};
use std::hash::Hasher;

/// A portable hasher. It's too slow for hash tables, because every number costs a call to [`mix`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Digest(u64);

impl Digest {
    #[inline]
    pub(crate) fn add(&mut self, n: u64) {
        self.0 = mix(self.0 ^ n).wrapping_add(GOLDEN_GAMMA);
    }

    pub(crate) fn value(self) -> u64 {
        self.0
    }
}

/// The methods for integers are overridden because the default ones use the machine's byte order.
impl Hasher for Digest {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.add(u64::from_le_bytes(word));
        }
        self.add(bytes.len() as u64);
    }

    fn write_u8(&mut self, n: u8) {
        self.add(n.into());
    }

    fn write_u16(&mut self, n: u16) {
        self.add(n.into());
    }

    fn write_u32(&mut self, n: u32) {
        self.add(n.into());
    }

    fn write_u64(&mut self, n: u64) {
        self.add(n);
    }

    fn write_usize(&mut self, n: usize) {
        self.add(n as u64);
    }

    fn write_isize(&mut self, n: isize) {
        self.add(n as u64);
    }
}
