//! Stage 5: the cached list of seats is at most two seconds old, and needs few reads of the store.

use crate::Shop;
use serde::{Deserialize, Serialize};
use services::shop::{LIST_AGE, Seat, Show, from_json, to_json};
use services::{MAX_CLOCK_SKEW, Mode, Result, Timestamp};
use std::time::Duration;
use tokio::time::sleep;

impl Shop {
    /// **Task 5.1** (list the seats): as `seats`, but the result may be up to `LIST_AGE` old. It contains every sale that
    /// any process has confirmed at least `LIST_AGE` before this call, however long a process pauses or a call is
    /// delayed.
    ///
    /// - The processes share their lists through the cache. If no call fails or is slow, and the cache evicts nothing, all
    ///   processes together read the store for one show's lists as often as 4 calls of `seats` per second would, or less.
    ///   This also holds when many requests find the cache empty at the same moment, and while seats are sold.
    /// - If one call fails, if the cache is down, or if another process has crashed while it filled the cache, the
    ///   request still gets its list.
    pub(crate) async fn list(&self, show: &Show) -> Result<Vec<Seat>> {
        todo!("task 5.1")
    }
}
