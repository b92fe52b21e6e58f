//! The store: the Raft lab's key-value store, or etcd.

use crate::{Result, async_trait};

/// Text values under keys.
///
/// - The store is linearizable: a call that succeeds takes effect at one instant between its start and its return.
/// - A write that has succeeded survives crashes.
/// - Each call concerns one key. There is no scan, no deletion, and no transaction over several keys.
#[async_trait]
pub trait Store: Send + Sync {
    /// The value under `key`; `None` if the key was never written. An empty value is a value.
    #[track_caller]
    async fn get(&self, key: &str) -> Result<Option<String>>;

    /// Stores `value` under `key`, whatever was there before.
    #[track_caller]
    async fn put(&self, key: &str, value: &str) -> Result<()>;

    /// Compare-and-swap: stores `to` under `key` if the value there equals `from`, and returns whether it did. `from` is
    /// `None` for a key that was never written.
    ///
    /// The store compares values, not versions. So a swap also succeeds if the value has changed and has changed back.
    #[track_caller]
    async fn swap(&self, key: &str, from: Option<&str>, to: &str) -> Result<bool>;
}
