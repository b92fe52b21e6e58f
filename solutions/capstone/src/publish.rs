//! Stage 4: publish every sale to the log, and award exactly one loyalty point for it.

use crate::Shop;
// lab: starter use services::shop::{Show, Ticket, accounts, from_json, to_json};
// lab: yours
use services::shop::{Show, Ticket, accounts, is_id, to_json, try_from_json};
use services::{Offset, Posted, Record, Result};
// lab: yours
use std::collections::BTreeMap;
use std::time::Duration;
// lab: yours
use tokio::time::Instant;
use tokio::time::sleep;

// lab: yours begin
/// The wait between two rounds of a job.
const ROUND: Duration = Duration::from_millis(300);
/// The store has the offset of the first record whose point may be missing.
const OFFSET_KEY: &str = "points/offset";
/// How long a refused point waits for the buyer's account. The last try is within `SETTLE`.
const WAIT_FOR_AN_ACCOUNT: Duration = Duration::from_secs(4);

/// How far this process has read the log. After a crash, it starts at the stored offset again.
#[derive(Default)]
struct Consumer {
    /// The offset of the first record that it has not tried yet.
    next: Offset,
    /// The earlier records whose points were refused, by their offsets, each with its deadline.
    refused: BTreeMap<Offset, (Record, Instant)>,
}

/// What one try has done with a record.
#[derive(PartialEq)]
enum Outcome {
    Finished,
    Refused,
}
// lab: yours end

impl Shop {
    /// **Task 4.1** (publish the sales): publishes every sale to the log, with the order's ID as
    /// the key and `to_json(&ticket)` as the value. This job runs forever, in every process.
    ///
    /// - Once `SETTLE` has passed since the last request and the last fault, every sale is in the
    ///   log at least once. That includes sales made by a process that never comes back, and sales
    ///   that the sweeper completed.
    /// - The log never contains a ticket that hasn't been sold.
    /// - Buyers can still buy seats while the log is down.
    /// - Once the shop has settled, it doesn't publish those sales again, even after a restart.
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

    /// **Task 4.2** (award the points): gives the buyer one loyalty point for each order in the
    /// log, using the transfer from `accounts::one_point`. This job runs forever, in every process.
    ///
    /// The theater's box office publishes its own sales to the same log, in the same format, and
    /// those earn points too. If a buyer's account is new, the ledger may briefly respond to `post`
    /// with `Refused`.
    ///
    /// - An order earns at most one point, no matter how many times it appears in the log.
    /// - Once `SETTLE` has passed since the last record and the last fault, every order in the log
    ///   has received its point, unless the ledger keeps refusing that point.
    /// - Once the shop has settled, it doesn't call the ledger for those records again, even after
    ///   a restart.
    pub(crate) async fn award_points(&self) {
        // lab: starter // Remove this sleep when you start. It lets the first test of task 4.1 finish before the `todo!`.
        // lab: starter tokio::time::sleep(services::shop::SETTLE).await;
        // lab: starter todo!("task 4.2")
        // lab: yours begin
        let mut consumer = Consumer::default();
        loop {
            // After an error, the next round tries the same record again.
            let awarded = self.award_next(&mut consumer).await;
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
    async fn award_next(&self, consumer: &mut Consumer) -> Result<bool> {
        let store = &self.services.store;
        let stored = store.get(OFFSET_KEY).await?;
        let from: Offset = self.decode(OFFSET_KEY, stored.as_deref())?;
        // Another process may have finished more records than we have.
        consumer.next = consumer.next.max(from);
        consumer.refused.retain(|offset, _| *offset >= from);
        let records = self.services.log.fetch(consumer.next).await?;
        // If we stored the offset first, a crash here would skip these points forever.
        for record in &records {
            if self.award(record).await? == Outcome::Refused {
                // If we waited here, each buyer without an account would delay all later points.
                let waiting = (record.clone(), Instant::now() + WAIT_FOR_AN_ACCOUNT);
                consumer.refused.insert(record.offset, waiting);
            }
            consumer.next = record.offset + 1;
        }
        self.retry_refused(consumer, records.is_empty()).await?;
        // The stored offset must not pass a refused record, because a crash loses our list.
        let first_refused = consumer.refused.keys().next().copied();
        let unfinished = first_refused.unwrap_or(consumer.next);
        if unfinished > from {
            // A swap, so that a slow process cannot move the offset back.
            let to = to_json(&unfinished);
            store.swap(OFFSET_KEY, stored.as_deref(), &to).await?;
        }
        Ok(!records.is_empty())
    }

    /// Tries the refused points again, and gives up on those whose time has run out. While new
    /// records keep arriving, a point gets only its last try.
    async fn retry_refused(&self, consumer: &mut Consumer, is_idle: bool) -> Result<()> {
        for (offset, (record, deadline)) in consumer.refused.clone() {
            // Before the call. Otherwise a pause would make an early refusal count as the last one.
            let is_last_try = Instant::now() >= deadline;
            if !is_idle && !is_last_try {
                continue;
            }
            if self.award(&record).await? == Outcome::Refused {
                if !is_last_try {
                    continue;
                }
                self.set_aside(&record, "the ledger refuses its point")
                    .await?;
            }
            consumer.refused.remove(&offset);
        }
        Ok(())
    }

    /// Posts the record's point, unless the record is not a ticket.
    async fn award(&self, record: &Record) -> Result<Outcome> {
        let is_valid = |ticket: &Ticket| is_id(&ticket.order) && is_id(&ticket.buyer);
        let Some(ticket) = try_from_json(&record.value).filter(is_valid) else {
            self.set_aside(record, "it is not a ticket").await?;
            return Ok(Outcome::Finished);
        };
        // The offset can't be the key, because a sale that was published twice has two offsets.
        let key = format!("point/{}", ticket.order);
        let point = accounts::one_point(&ticket.buyer);
        let ledger = &self.services.ledger;
        match self.retry(|| ledger.post(&key, &point)).await? {
            Posted::Now | Posted::Before => Ok(Outcome::Finished),
            // A new account can take a moment to show.
            Posted::Refused => Ok(Outcome::Refused),
        }
    }

    /// Gives up on a record, which would otherwise hold the stored offset back forever. The log
    /// keeps the record, and the store keeps the reason, so the operator can award the point later.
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
