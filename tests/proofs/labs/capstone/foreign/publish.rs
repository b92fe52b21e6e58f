//! Stage 4: each sale is published in the log, and earns exactly one loyalty point.

use crate::Shop;
use crate::sell::{Claim, Plan, State};
use crate::sweep::{BATCH, successes};
use services::shop::{Show, Ticket, accounts, from_json, to_json, try_from_json};
use services::{Error, Offset, Posted, Record, Result};
use std::time::Duration;
use tokio::time::sleep;

const PUBLISH_EVERY: Duration = Duration::from_millis(300);
const FETCH_EVERY: Duration = Duration::from_millis(250);
/// All records before the offset under this key have their points.
const OFFSET_KEY: &str = "points-offset";

impl Shop {
    /// Runs forever, and brings each sale into the log at least once.
    pub(crate) async fn publish_sales(&self) {
        loop {
            for show in &self.config.shows {
                let published = self.publish_show(show).await;
                self.services.or_warn("publish the sales", published);
            }
            // Processes that run in step would publish each sale twice.
            sleep(PUBLISH_EVERY + self.services.jitter(PUBLISH_EVERY)).await;
        }
    }

    async fn publish_show(&self, show: &Show) -> Result<()> {
        let log = &self.services.log;
        let plan = self.read_plan(&show.name).await?;
        let is_due = |claim: &Claim| claim.state == State::Sold;
        let due: Vec<Claim> = plan.into_values().filter(is_due).collect();
        for batch in due.chunks(BATCH) {
            let mut calls = Vec::new();
            for Claim { ticket, .. } in batch {
                calls.push(async move {
                    log.publish(&ticket.order, &to_json(ticket)).await?;
                    Ok(ticket.seat)
                });
            }
            let confirmed = successes(calls).await;
            if confirmed.is_empty() {
                return Err(Error::Unknown);
            }
            let mark = |plan: &mut Plan| {
                for (seat, claim) in plan {
                    if confirmed.contains(seat) {
                        claim.state = State::Published;
                    }
                }
            };
            self.change_plan(&show.name, mark).await?;
        }
        Ok(())
    }

    /// Runs forever, and gives one loyalty point for each order in the log.
    pub(crate) async fn award_points(&self) {
        loop {
            let advanced = self.award_next().await;
            if self.services.or_warn("award the points", advanced) != Some(true) {
                sleep(FETCH_EVERY + self.services.jitter(FETCH_EVERY)).await;
            }
        }
    }

    /// Awards the points for the next few records, and then moves the offset. Returns whether this process has moved it.
    /// If another process was faster, we pause and leave the work to it, since both would compete for the point pool.
    async fn award_next(&self) -> Result<bool> {
        let store = &self.services.store;
        let text = store.get(OFFSET_KEY).await?;
        let from: Offset = text.as_deref().map_or(0, from_json);
        let records = self.services.log.fetch(from).await?;
        let mut next = from;
        for record in records.iter().take(BATCH) {
            if self.award(record).await != Ok(true) {
                break;
            }
            next = record.offset + 1;
        }
        if next == from {
            return Ok(false);
        }
        // A swap, so that a late write cannot move the offset back.
        let new = to_json(&next);
        store.swap(OFFSET_KEY, text.as_deref(), &new).await
    }

    /// Returns whether the record is finished.
    async fn award(&self, record: &Record) -> Result<bool> {
        let Some(ticket) = try_from_json::<Ticket>(&record.value) else {
            self.services.warn(format!("{record:?} is not a sale"));
            return Ok(true);
        };
        let ledger = &self.services.ledger;
        let key = format!("point/{}", ticket.order);
        let transfer = accounts::one_point(&ticket.buyer);
        let posted = self.retry(|| ledger.post(&key, &transfer)).await?;
        Ok(posted != Posted::Refused)
    }
}
