//! Stage 3: end abandoned holds, and keep a process that has lost its lease from overwriting a
//! newer sales report.

use crate::Shop;
// lab: starter use services::shop::{
// lab: starter     Answer, HOLD, LEASE, REPORT_KEY, REPORT_LOCK, Report, Show, from_json, to_json,
// lab: starter };
// lab: yours
use services::shop::{Answer, HOLD, LEASE, REPORT_KEY, REPORT_LOCK, Report, Show, to_json};
use services::{MAX_CLOCK_SKEW, Result, Token};
use std::time::Duration;
use tokio::time::sleep;

// lab: yours
/// The wait between two rounds of a job.
const ROUND: Duration = Duration::from_millis(500);

impl Shop {
    /// **Task 3.1** (end abandoned holds): ends the holds of buyers who have gone away. This job
    /// runs forever, in every process.
    ///
    /// Once `SETTLE` has passed since the last request and the last fault:
    ///
    /// - No seat is held. Every seat is either free or sold to an order that has been charged.
    /// - No order has been charged without getting its seat.
    ///
    /// Keep in mind that the process that made a hold may only be paused, and that its payment may
    /// still be in flight.
    ///
    /// This job must not make an order fail if the order has held its seat for less than `HOLD`.
    /// You may count that time from when the order's request arrived.
    pub(crate) async fn sweep_holds(&self) {
        loop {
            for show in &self.config.shows {
                // After an error, the next round finds the same holds.
                let swept = self.sweep(show).await;
                self.services.or_warn("end the abandoned holds", swept);
            }
            sleep(ROUND).await;
        }
    }

    /// **Task 3.2** (write the sales report): keeps a `Report` in the store under `REPORT_KEY`.
    /// This job runs forever, in every process, and the report is written by whichever process
    /// holds the lock `REPORT_LOCK`. That lock's `ttl` must be `LEASE`.
    ///
    /// - Every report contains a token that the lock service granted to the process that wrote it.
    /// - A report never replaces one that has a higher token, no matter how long a process pauses
    ///   or a call is delayed. For example, once a report with token 8 is in the store, a report
    ///   with token 7 must not overwrite it.
    /// - Once `SETTLE` has passed since the last request and the last fault, the report has the
    ///   right numbers, even if the process that held the lock never comes back.
    pub(crate) async fn write_reports(&self) {
        // lab: starter // Remove this sleep when you start. It lets the first test of task 3.1 finish before the `todo!`.
        // lab: starter tokio::time::sleep(services::shop::SETTLE).await;
        // lab: starter todo!("task 3.2")
        // lab: yours begin
        // Two processes with the same owner would both get the lock, with the same token.
        let owner = self.services.unique_id();
        loop {
            let lease = self.keep_lease(&owner).await;
            if let Some(Some(token)) = self.services.or_warn("get the report's lock", lease) {
                // After an error, the next round writes the report.
                let written = self.write_report(token).await;
                self.services.or_warn("write the report", written);
            }
            sleep(ROUND).await;
        }
        // lab: yours end
    }
    // lab: yours begin

    /// Ends the old holds, without a lock: the ledger decides each order once, whoever asks.
    async fn sweep(&self, show: &Show) -> Result<()> {
        for claim in self.read(&show.name).await?.claims.values() {
            let age = self.services.now().since(claim.since);
            // Our clock may be ahead of the one that dated the hold, so a young hold can look old.
            if !claim.sold && age > HOLD + MAX_CLOCK_SKEW {
                // Cancel first. Otherwise a paused process could charge for a seat that we freed.
                let paid = self.cancel(&claim.ticket.order).await? == Answer::Done;
                self.end_hold(&claim.ticket, paid).await?;
            }
        }
        Ok(())
    }

    /// Acquires or renews the report's lock. Returns `None` if another process holds it.
    async fn keep_lease(&self, owner: &str) -> Result<Option<Token>> {
        let locks = &self.services.locks;
        // The holder gets its own token again.
        let Some(token) = locks.acquire(REPORT_LOCK, owner, LEASE).await? else {
            return Ok(None);
        };
        let renewed = locks.renew(REPORT_LOCK, token, LEASE).await?;
        Ok(renewed.then_some(token))
    }

    async fn write_report(&self, token: Token) -> Result<()> {
        let store = &self.services.store;
        let text = store.get(REPORT_KEY).await?;
        let old: Report = self.decode(REPORT_KEY, text.as_deref())?;
        // We may have paused since the renewal. The swap alone would then replace the next holder's
        // report, because that is the report which we have just read.
        if old.token > token {
            return Ok(());
        }
        let mut new = Report {
            token,
            ..Report::default()
        };
        for show in &self.config.shows {
            let record = self.read(&show.name).await?;
            let sold = record.claims.values().filter(|claim| claim.sold).count();
            new.sold.insert(show.name.clone(), sold as u32);
        }
        if new != old {
            // The swap fails if another report has arrived since the token was compared.
            let json = to_json(&new);
            store.swap(REPORT_KEY, text.as_deref(), &json).await?;
        }
        Ok(())
    }
    // lab: yours end
}
