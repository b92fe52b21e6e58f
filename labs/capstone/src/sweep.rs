//! Stage 3: abandoned holds end, and a process that has lost its lease cannot overwrite a newer sales report.

use crate::Shop;
use services::shop::{
    Answer, HOLD, LEASE, REPORT_KEY, REPORT_LOCK, Report, Show, from_json, to_json,
};
use services::{MAX_CLOCK_SKEW, Result, Token};
use std::time::Duration;
use tokio::time::sleep;

impl Shop {
    /// **Task 3.1** (end abandoned holds): runs forever, in every process, and ends the holds whose buyers have gone away.
    ///
    /// - `SETTLE` after the last request and the last fault, no seat is held. Each seat is sold to an order that is
    ///   charged, or it is free, and no order without a seat is charged.
    /// - The process that made the hold may only be paused, and its payment may still be on its way.
    /// - An order that has held its seat for less than `HOLD` must not fail because of this job. You may count this
    ///   time from the arrival of the order's request.
    pub(crate) async fn sweep_holds(&self) {
        todo!("task 3.1")
    }

    /// **Task 3.2** (write the sales report): runs forever, in every process. The process that holds the lock
    /// `REPORT_LOCK`, with the `ttl` `LEASE`, keeps a `Report` under `REPORT_KEY` in the store.
    ///
    /// - A report contains a token that the lock service has granted to its writer.
    /// - No report replaces one with a greater token, however long a process pauses or a call is delayed.
    /// - `SETTLE` after the last request and the last fault, the report has the right numbers, even if the process that
    ///   held the lock never returns.
    pub(crate) async fn write_reports(&self) {
        // Remove this wait when you begin. It lets the first test of task 3.1 end before the `todo!`.
        tokio::time::sleep(services::shop::SETTLE).await;
        todo!("task 3.2")
    }
}
