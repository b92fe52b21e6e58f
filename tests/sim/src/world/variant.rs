//! Distinguishes the kinds of a design's messages without knowing their type.
//!
//! A derived `Hash` passes an enum's discriminant to `write_isize`, so a hasher that ignores
//! everything else sees only the variants. For example, `Raft(Vote { term: 1 })` and
//! `Raft(Vote { term: 2 })` get the same number.

use crate::key::mix;
use std::hash::{Hash, Hasher};

/// Returns a hash of the first two enum variants in `message`, which are typically a wrapper and
/// the message inside it.
pub(super) fn variant_of(message: &impl Hash) -> u64 {
    let mut hasher = VariantHasher::default();
    message.hash(&mut hasher);
    hasher.finish()
}

#[derive(Default)]
struct VariantHasher {
    hash: u64,
    /// How many variants have been hashed so far.
    depth: u8,
}

/// Any later variants are part of a message's data rather than its kind.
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
