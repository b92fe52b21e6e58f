//! Tells the kinds of a design's messages apart, without knowing what they mean.

use crate::key::mix;
use std::hash::{Hash, Hasher};

/// A number for the first two enum variants of a message: that of a wrapper, and that of the message inside it.
pub(super) fn variant_of(message: &impl Hash) -> u64 {
    let mut hasher = VariantHasher::default();
    message.hash(&mut hasher);
    hasher.finish()
}

/// A derived `Hash` writes a variant as an `isize`.
#[derive(Default)]
struct VariantHasher {
    /// Of the variants so far.
    hash: u64,
    /// How many variants it covers.
    depth: u8,
}

/// Deeper variants are values in a message, and not its kind.
const MAX_DEPTH: u8 = 2;

impl Hasher for VariantHasher {
    fn write(&mut self, _: &[u8]) {}

    fn write_isize(&mut self, variant: isize) {
        if self.depth < MAX_DEPTH {
            self.hash = mix(self.hash + 1) ^ variant as u64;
            self.depth += 1;
        }
    }

    fn finish(&self) -> u64 {
        self.hash
    }
}
