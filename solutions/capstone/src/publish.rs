//! Stage 4: each sale is published in the log, and earns exactly one loyalty point.

use crate::Shop;
// lab: starter use services::shop::{Show, Ticket, accounts, from_json, to_json};
// lab: yours
use services::shop::{Show, Ticket, accounts, is_id, to_json, try_from_json};
use services::{Offset, Posted, Record, Result};
use std::time::Duration;
use tokio::time::sleep;

// lab: yours begin
/// The wait between two rounds of a job.
const ROUND: Duration = Duration::from_millis(300);
/// The store has the offset of the first record whose point may be missing.
const OFFSET_KEY: &str = "points/offset";
/// The number of rounds for which a point waits for the buyer's account.
const ROUNDS_FOR_AN_ACCOUNT: u32 = 20;
// lab: yours end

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
        loop {
            for show in &self.config.shows {
                // After an error, the sales are still in the outbox.
                let emptied = self.empty_outbox(show).await;
                self.services.or_warn("publish the sales", emptied);
            }
            self.wait_a_round().await;
        }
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
        // lab: starter // Remove this wait when you begin. It lets the first test of task 4.1 end before the `todo!`.
        // lab: starter tokio::time::sleep(services::shop::SETTLE).await;
        // lab: starter todo!("task 4.2")
        // lab: yours begin
        loop {
            // After an error, the next round starts at the stored offset again.
            let awarded = self.award_next().await;
            if self.services.or_warn("award the points", awarded) != Some(true) {
                self.wait_a_round().await;
            }
        }
        // lab: yours end
    }
    // lab: yours begin

    /// The jitter keeps the processes from doing the same work at the same moment.
    async fn wait_a_round(&self) {
        sleep(ROUND + self.services.jitter(ROUND)).await;
    }

    async fn empty_outbox(&self, show: &Show) -> Result<()> {
        let sales = self.read(&show.name).await?.outbox;
        if sales.is_empty() {
            return Ok(());
        }
        // Publish first: a crash then causes a duplicate. In the other order, it loses a sale.
        for ticket in &sales {
            let value = to_json(ticket);
            self.services.log.publish(&ticket.order, &value).await?;
        }
        self.update(&show.name, |record| {
            // Clearing the outbox would lose a sale that was added while we published.
            record.outbox.retain(|ticket| !sales.contains(ticket));
        })
        .await
    }

    /// Awards the points of the next records, and returns whether there were any.
    async fn award_next(&self) -> Result<bool> {
        let store = &self.services.store;
        let stored = store.get(OFFSET_KEY).await?;
        let from: Offset = self.decode(OFFSET_KEY, stored.as_deref())?;
        let records = self.services.log.fetch(from).await?;
        let Some(last) = records.last() else {
            return Ok(false);
        };
        let next = to_json(&(last.offset + 1));
        // If we stored the offset first, a crash here would skip these points forever.
        for record in &records {
            self.award(record).await?;
        }
        // A swap, so that a slow process cannot move the offset back.
        store.swap(OFFSET_KEY, stored.as_deref(), &next).await?;
        Ok(true)
    }

    async fn award(&self, record: &Record) -> Result<()> {
        let is_valid = |ticket: &Ticket| is_id(&ticket.order) && is_id(&ticket.buyer);
        let Some(ticket) = try_from_json(&record.value).filter(is_valid) else {
            return self.set_aside(record, "it is not a ticket").await;
        };
        // Not the offset: a sale that was published twice has two offsets.
        let key = format!("point/{}", ticket.order);
        let point = accounts::one_point(&ticket.buyer);
        let ledger = &self.services.ledger;
        for _ in 0..ROUNDS_FOR_AN_ACCOUNT {
            match self.retry(|| ledger.post(&key, &point)).await? {
                Posted::Now | Posted::Before => return Ok(()),
                // A new account can take a moment to show.
                Posted::Refused => self.wait_a_round().await,
            }
        }
        self.set_aside(record, "the ledger refuses its point").await
    }

    /// Gives up on a record, which would otherwise hold up all later ones. The log keeps the record, and the store keeps the
    /// reason, so the operator can award the point later.
    async fn set_aside(&self, record: &Record, reason: &str) -> Result<()> {
        let key = format!("points/set-aside/{}", record.offset);
        self.services.store.put(&key, reason).await?;
        self.services.warn(format_args!(
            "a record of the log is set aside under {key}: {reason}"
        ));
        Ok(())
    }
    // lab: yours end
}
