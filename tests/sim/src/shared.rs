//! A copy-on-write pointer, which lets many states share a node's disk until one of them changes
//! it.

use crate::explore::fasthash::fingerprint;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// Marks an empty cache. A fingerprint that happens to be 0 is stored as 1.
const NOT_HASHED: u64 = 0;

/// A reference-counted value that's cloned on mutable access if it's shared. It caches its hash
/// until the next mutable access.
#[derive(Clone, Default)]
pub struct Shared<T>(Arc<Inner<T>>);

#[derive(Default)]
struct Inner<T> {
    value: T,
    /// The value's fingerprint, or [`NOT_HASHED`].
    cached_hash: AtomicU64,
}

impl<T: Clone> Clone for Inner<T> {
    fn clone(&self) -> Self {
        Inner {
            value: self.value.clone(),
            cached_hash: AtomicU64::new(NOT_HASHED),
        }
    }
}

impl<T> Deref for Shared<T> {
    type Target = T;
    fn deref(&self) -> &T {
        &self.0.value
    }
}

impl<T: Clone> DerefMut for Shared<T> {
    fn deref_mut(&mut self) -> &mut T {
        let inner = Arc::make_mut(&mut self.0);
        *inner.cached_hash.get_mut() = NOT_HASHED;
        &mut inner.value
    }
}

impl<T: PartialEq> PartialEq for Shared<T> {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || self.0.value == other.0.value
    }
}

impl<T: Eq> Eq for Shared<T> {}

impl<T: Hash> Hash for Shared<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let hash = match self.0.cached_hash.load(Ordering::Relaxed) {
            NOT_HASHED => {
                let hash = fingerprint(&self.0.value).max(1);
                self.0.cached_hash.store(hash, Ordering::Relaxed);
                hash
            }
            cached => cached,
        };
        state.write_u64(hash);
    }
}

impl<T: fmt::Debug> fmt::Debug for Shared<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.value.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mutation_updates_the_hash_and_leaves_clones_alone() {
        let mut original = Shared::<Vec<u8>>::default();
        let before = fingerprint(&original);
        let copy = original.clone();
        original.push(1);
        assert_ne!(fingerprint(&original), before);
        assert_eq!(fingerprint(&copy), before);
        assert_ne!(original, copy);
        original.clear();
        assert_eq!(fingerprint(&original), before);
        assert_eq!(original, copy);
    }
}
