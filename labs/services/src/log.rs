//! The log: one partition of the message-log lab, or of Kafka.

use crate::{Result, async_trait};
use serde::{Deserialize, Serialize};

/// The position of a record in the log. Later records have greater offsets, which need not be consecutive.
pub type Offset = u64;

/// A record of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Record {
    /// The record's position.
    pub offset: Offset,
    /// The key with which it was published.
    pub key: String,
    /// The value with which it was published.
    pub value: String,
}

/// One sequence of records, which only grows.
///
/// - All readers see the same records at the same offsets. A record that was published or fetched survives crashes.
/// - The log does not deduplicate: two calls with the same key and value append two records.
/// - The log does not remember what a reader has fetched. A reader keeps its own offset, for example in the store.
#[async_trait]
pub trait Log: Send + Sync {
    /// Appends a record. It comes after every record whose `publish` had succeeded before this call began.
    #[track_caller]
    async fn publish(&self, key: &str, value: &str) -> Result<()>;

    /// The next records whose offsets are at least `from`, in order and with none left out. `from` is 0, the offset of a
    /// fetched record, or that offset plus 1.
    ///
    /// The call does not wait for new records, and it need not return all that exist. A record that was just published can
    /// take a moment to show.
    #[track_caller]
    async fn fetch(&self, from: Offset) -> Result<Vec<Record>>;
}
