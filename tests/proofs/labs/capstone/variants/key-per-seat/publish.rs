//! Stage 4: a sold seat is published until it is marked, and each process reads the log for itself.

use crate::Shop;
use crate::sell::State;
use services::shop::{Ticket, accounts, from_json, to_json};
use services::{Offset, Posted, Result};
use std::time::Duration;
use tokio::time::sleep;

const ROUND: Duration = Duration::from_millis(700);

impl Shop {
    pub(crate) async fn publish_sales(&self) {
        loop {
            for show in &self.config.shows {
                for state in self.states(show).await.unwrap_or_default() {
                    if let State::Sold(ticket) = &state
                        && self.services.log.publish(&ticket.order, &to_json(ticket)).await.is_ok()
                    {
                        let _ = self
                            .step(ticket, state.clone(), State::Published(ticket.clone()))
                            .await;
                    }
                }
            }
            sleep(ROUND).await;
        }
    }

    pub(crate) async fn award_points(&self) {
        let (services, key) = (&self.services, format!("offset/{}", self.config.name));
        let stored = self.retry(|| services.store.get(&key)).await.ok().flatten();
        let mut next: Offset = stored.as_deref().map_or(0, from_json);
        loop {
            for record in services.log.fetch(next).await.unwrap_or_default() {
                let ticket: Ticket = from_json(&record.value);
                let (receipt, point) =
                    (format!("point:{}", record.key), accounts::one_point(&ticket.buyer));
                if self.retry(|| services.ledger.post(&receipt, &point)).await
                    == Ok(Posted::Refused)
                {
                    break;
                }
                next = record.offset + 1;
                let _ = self.retry(|| self.raise_offset(&key, next)).await;
            }
            sleep(ROUND).await;
        }
    }

    /// Uses a swap even though no other process writes `key`, because one of our own writes can
    /// arrive late.
    async fn raise_offset(&self, key: &str, next: Offset) -> Result<()> {
        let store = &self.services.store;
        loop {
            let stored = store.get(key).await?;
            let offset: Offset = stored.as_deref().map_or(0, from_json);
            if offset >= next || store.swap(key, stored.as_deref(), &to_json(&next)).await? {
                return Ok(());
            }
        }
    }
}
