//! Stage 3: the sweeper completes what a buyer has begun, and the lock is taken for one round at a time.

use crate::Shop;
use crate::sell::State;
use services::shop::{LEASE, REPORT_KEY, REPORT_LOCK, Report, Seat, from_json, to_json};
use services::{Result, Token};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::sleep;

const ROUND: Duration = Duration::from_secs(1);

impl Shop {
    pub(crate) async fn sweep_holds(&self) {
        let mut seen = BTreeSet::new();
        loop {
            let mut held = BTreeSet::new();
            for show in &self.config.shows {
                for state in self.states(show).await.unwrap_or_default() {
                    if let State::Held(ticket) = state {
                        held.insert(ticket);
                    }
                }
            }
            for ticket in held.intersection(&seen) {
                let _ = self.complete(ticket).await;
            }
            seen = held;
            sleep(ROUND).await;
        }
    }

    pub(crate) async fn write_reports(&self) {
        let locks = &self.services.locks;
        loop {
            if let Ok(Some(token)) = locks.acquire(REPORT_LOCK, &self.config.name, LEASE).await {
                let _ = self.write_report(token).await;
                let _ = locks.release(REPORT_LOCK, token).await;
            }
            sleep(ROUND).await;
        }
    }

    async fn write_report(&self, token: Token) -> Result<()> {
        let mut sold = BTreeMap::new();
        for show in &self.config.shows {
            for seat in self.seats(show).await? {
                if matches!(seat, Seat::Sold(_)) {
                    *sold.entry(show.name.clone()).or_default() += 1;
                }
            }
        }
        let (store, new) = (&self.services.store, to_json(&Report { token, sold }));
        loop {
            let old = store.get(REPORT_KEY).await?;
            let outdated = old.as_deref().is_some_and(|old| from_json::<Report>(old).token > token);
            if outdated || store.swap(REPORT_KEY, old.as_deref(), &new).await? {
                return Ok(());
            }
        }
    }
}
