//! Stage 4: each sale is published in the log, and earns exactly one loyalty point.

use crate::Shop;
use services::shop::{Show, Ticket, accounts, from_json, to_json};
use services::{Offset, Posted, Record, Result};
use std::time::Duration;
use tokio::time::sleep;

impl Shop {
    /// **Task 4.1** (publish the sales): runs forever, in every process. It publishes each sale in the log, with the
    /// order's id as the key and `to_json(&ticket)` as the value.
    ///
    /// - `SETTLE` after the last request and the last fault, each sale is in the log at least once. This includes the
    ///   sales of a process that never returns, and those that the sweeper has completed.
    /// - The log contains no ticket that is not sold.
    /// - Buyers can buy while the log is down.
    /// - Once the shop has settled, it does not publish these sales again, not even after a restart.
    pub(crate) async fn publish_sales(&self) {
        todo!("task 4.1")
    }

    /// **Task 4.2** (award the points): runs forever, in every process. For each order in the log, it gives the buyer one
    /// loyalty point, with `accounts::one_point`. The theater's box office publishes its own sales in the same log and
    /// format, and they earn points too. A post can be `Refused` for a moment, because the buyer's account is new.
    ///
    /// - An order earns at most one point, however often it is in the log.
    /// - `SETTLE` after the last record and the last fault, each order in the log has its point, unless the ledger keeps
    ///   refusing it.
    /// - Once the shop has settled, it calls the ledger no more for these records, not even after a restart.
    pub(crate) async fn award_points(&self) {
        // Remove this wait when you begin. It lets the first test of task 4.1 end before the `todo!`.
        tokio::time::sleep(services::shop::SETTLE).await;
        todo!("task 4.2")
    }
}
