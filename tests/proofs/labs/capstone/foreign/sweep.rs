//! Stage 3: abandoned holds end, and a process that has lost its lease cannot overwrite a newer sales report.

use crate::Shop;
use crate::sell::{Claim, Plan, State, end_hold};
use services::shop::{HOLD, LEASE, REPORT_KEY, REPORT_LOCK, Report, Show, from_json, to_json};
use services::{MAX_CLOCK_SKEW, Result, Token};
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::task::Poll;
use std::time::Duration;
use tokio::time::sleep;

const SWEEP_EVERY: Duration = Duration::from_millis(400);
const REPORT_EVERY: Duration = Duration::from_millis(500);
/// A background job makes this many calls at once, and then notes their results with one swap.
pub(crate) const BATCH: usize = 8;

/// Runs all `calls` at once. Returns the results of those that succeed.
pub(crate) async fn successes<T>(calls: Vec<impl Future<Output = Result<T>>>) -> Vec<T> {
    let mut running: Vec<_> = calls.into_iter().map(Box::pin).collect();
    let mut results = Vec::new();
    poll_fn(|cx| {
        running.retain_mut(|call| match call.as_mut().poll(cx) {
            Poll::Ready(result) => {
                results.extend(result.ok());
                false
            }
            Poll::Pending => true,
        });
        match running.is_empty() {
            true => Poll::Ready(()),
            false => Poll::Pending,
        }
    })
    .await;
    results
}

impl Shop {
    /// Runs forever, and ends the holds whose buyers have gone away. Each step can be repeated, so it needs no lock.
    pub(crate) async fn sweep_holds(&self) {
        loop {
            for show in &self.config.shows {
                let swept = self.sweep_show(show).await;
                self.services.or_warn("end the holds", swept);
            }
            sleep(SWEEP_EVERY).await;
        }
    }

    async fn sweep_show(&self, show: &Show) -> Result<()> {
        let plan = self.read_plan(&show.name).await?;
        let now = self.services.now();
        // The hold's time may come from a clock that is behind ours.
        let limit = HOLD + MAX_CLOCK_SKEW;
        let is_old = |it: &Claim| matches!(it.state, State::Held(at) if now.since(at) > limit);
        let abandoned: Vec<Claim> = plan.into_values().filter(is_old).collect();
        for batch in abandoned.chunks(BATCH) {
            let mut calls = Vec::new();
            for Claim { ticket, .. } in batch {
                calls.push(async move {
                    let outcome = self.cancel(&ticket.order).await?;
                    Ok((ticket, outcome))
                });
            }
            let decided = successes(calls).await;
            let finish = |plan: &mut Plan| {
                for (ticket, outcome) in &decided {
                    end_hold(plan, ticket, outcome);
                }
            };
            self.change_plan(&show.name, finish).await?;
        }
        Ok(())
    }

    /// Runs forever. The process that holds the lock keeps the sales report current.
    pub(crate) async fn write_reports(&self) {
        let locks = &self.services.locks;
        let owner = self.services.unique_id();
        loop {
            if let Ok(Some(token)) = locks.acquire(REPORT_LOCK, &owner, LEASE).await {
                self.report_while_holder(token).await;
            }
            sleep(REPORT_EVERY).await;
        }
    }

    async fn report_while_holder(&self, token: Token) {
        let locks = &self.services.locks;
        loop {
            let written = self.write_report(token).await;
            self.services.or_warn("write the report", written);
            sleep(REPORT_EVERY).await;
            if locks.renew(REPORT_LOCK, token, LEASE).await != Ok(true) {
                return;
            }
        }
    }

    /// The swap fails if the report has changed since we compared the tokens. The next round then tries again.
    async fn write_report(&self, token: Token) -> Result<()> {
        let store = &self.services.store;
        let text = store.get(REPORT_KEY).await?;
        let old: Report = text.as_deref().map(from_json).unwrap_or_default();
        if old.token > token {
            return Ok(());
        }
        let mut sold = BTreeMap::new();
        for show in &self.config.shows {
            let plan = self.read_plan(&show.name).await?;
            let count = plan.values().filter(|claim| claim.is_sold()).count();
            sold.insert(show.name.clone(), count as u32);
        }
        let report = Report { token, sold };
        if report != old {
            let new = to_json(&report);
            store.swap(REPORT_KEY, text.as_deref(), &new).await?;
        }
        Ok(())
    }
}
