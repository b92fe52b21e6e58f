//! The cache: the cache lab's store, or memcached.

use crate::{Result, async_trait};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// Identifies one write of an item. Each write gives the item a new one, even if the value stays the same.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Cas(pub u64);

/// An item of the cache.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Cached {
    /// The item's value.
    pub value: String,
    /// Identifies the write that stored the value.
    pub cas: Cas,
}

/// The condition of [`Cache::put`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Mode {
    /// The value is always stored.
    Set,
    /// The value is stored only if the key has no item.
    Add,
    /// The value is stored only if the key still has the item that was read with this [`Cas`].
    Cas(Cas),
}

/// Text values that expire.
///
/// - Each call is atomic. A `get` returns the last value that was stored, or nothing.
/// - An item can vanish at any time, because the cache evicts items and loses all of them in a restart. After a restart, a
///   [`Cas`] from before it can match a new item.
#[async_trait]
pub trait Cache: Send + Sync {
    /// The item under `key`. Reading does not extend an item's life.
    #[track_caller]
    async fn get(&self, key: &str) -> Result<Option<Cached>>;

    /// Stores `value` under `key` if the condition `mode` holds, and returns whether it did.
    ///
    /// `ttl` is rounded up to whole seconds, from 1 second to 30 days. The cache's clock ticks once a second, so the item
    /// expires during the last second of that time.
    #[track_caller]
    async fn put(&self, key: &str, value: &str, ttl: Duration, mode: Mode) -> Result<bool>;

    /// Removes the item under `key`, if there is one.
    #[track_caller]
    async fn delete(&self, key: &str) -> Result<()>;
}
