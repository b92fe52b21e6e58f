//! Stage 5: the cached list of seats is at most two seconds old, and needs few reads of the store.
//!
//! Time is cut into slots, and in each slot one request may refill a show's list. If its process crashes, the next slot
//! has another winner, so no lock has to be released or to expire.

use crate::Shop;
use serde::{Deserialize, Serialize};
use services::shop::{LIST_AGE, Seat, Show, from_json, to_json};
use services::{MAX_CLOCK_SKEW, Mode, Result, Timestamp};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const SLOT_MILLIS: u64 = 500;
/// An item may expire a second early. It must still outlast a slot, and the time in which a list is fresh.
const ITEM_TTL: Duration = Duration::from_secs(3);
const POLL_EVERY: Duration = Duration::from_millis(40);
/// After this time, a request stops waiting for others and reads the store itself.
const PATIENCE: Duration = Duration::from_millis(1500);

#[derive(Serialize, Deserialize)]
struct Snapshot {
    /// A time before the store was read.
    taken: Timestamp,
    seats: Vec<Seat>,
}

impl Snapshot {
    fn is_fresh(&self, asked: Timestamp) -> bool {
        asked.since(self.taken) + MAX_CLOCK_SKEW < LIST_AGE
    }
}

fn list_key(show: &Show) -> String {
    format!("list/{}", show.name)
}

impl Shop {
    /// As `seats`, but the result may be up to `LIST_AGE` old.
    pub(crate) async fn list(&self, show: &Show) -> Result<Vec<Seat>> {
        let asked = self.services.now();
        let started = Instant::now();
        while started.elapsed() < PATIENCE {
            match self.cached(show).await {
                Ok(Some(snapshot)) if snapshot.is_fresh(asked) => return Ok(snapshot.seats),
                Ok(_) => {}
                Err(_) => break,
            }
            match self.win_slot(show).await {
                Ok(true) => return self.refill(show).await,
                Ok(false) => sleep(POLL_EVERY).await,
                Err(_) => break,
            }
        }
        self.seats(show).await
    }

    async fn cached(&self, show: &Show) -> Result<Option<Snapshot>> {
        let item = self.services.cache.get(&list_key(show)).await?;
        Ok(item.map(|item| from_json(&item.value)))
    }

    /// Returns whether this request is the first of the current slot.
    async fn win_slot(&self, show: &Show) -> Result<bool> {
        let cache = &self.services.cache;
        let slot = self.services.now().0 / SLOT_MILLIS;
        let key = format!("refill/{}/{slot}", show.name);
        cache.put(&key, "taken", ITEM_TTL, Mode::Add).await
    }

    async fn refill(&self, show: &Show) -> Result<Vec<Seat>> {
        let cache = &self.services.cache;
        let taken = self.services.now();
        let seats = self.seats(show).await?;
        let snapshot = Snapshot { taken, seats };
        let (key, value) = (list_key(show), to_json(&snapshot));
        let stored = cache.put(&key, &value, ITEM_TTL, Mode::Set).await;
        self.services.or_warn("fill the cache", stored);
        Ok(snapshot.seats)
    }
}
