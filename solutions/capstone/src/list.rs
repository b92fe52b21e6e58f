//! Stage 5: the cached list of seats is at most two seconds old, and needs few reads of the store.

use crate::Shop;
use serde::{Deserialize, Serialize};
// lab: starter use services::shop::{LIST_AGE, Seat, Show, from_json, to_json};
// lab: yours
use services::shop::{LIST_AGE, Seat, Show, to_json, try_from_json};
use services::{MAX_CLOCK_SKEW, Mode, Result, Timestamp};
use std::time::Duration;
use tokio::time::sleep;

// lab: yours begin
/// A request that finds an older list tries to refresh it.
const REFRESH_AFTER: Duration = Duration::from_secs(1);
/// How often a request looks for the list that another request is reading, and the wait between two looks.
const LOOKS: u32 = 8;
const LOOK_AGAIN: Duration = Duration::from_millis(40);

/// A list in the cache. It carries its own age, so a fill that arrives late does no harm.
#[derive(Serialize, Deserialize)]
struct Snapshot {
    /// A time before the read of the store began.
    taken: Timestamp,
    seats: Vec<Seat>,
}

fn list_key(show: &Show) -> String {
    format!("list/{}", show.name)
}
// lab: yours end

impl Shop {
    /// **Task 5.1** (list the seats): as `seats`, but the result may be up to `LIST_AGE` old. It contains every sale that
    /// any process has confirmed at least `LIST_AGE` before this call, however long a process pauses or a call is
    /// delayed.
    ///
    /// - The processes share their lists through the cache. If no call fails or is slow, and the cache evicts nothing, all
    ///   processes together read the store for one show's lists as often as 4 calls of `seats` per second would, or less.
    ///   This also holds when many requests find the cache empty at the same moment, and while seats are sold.
    /// - If one call fails, if the cache is down, or if another process has crashed while it filled the cache, the
    ///   request still gets its list.
    pub(crate) async fn list(&self, show: &Show) -> Result<Vec<Seat>> {
        for _ in 0..LOOKS {
            let cached = self.services.cache.get(&list_key(show)).await;
            let Some(cached) = self.services.or_warn("read the cache", cached) else {
                break;
            };
            // A malformed item is a miss, so the next refresh replaces it.
            let snapshot = cached.and_then(|item| try_from_json::<Snapshot>(&item.value));
            let now = self.services.now();
            // Our clock may be behind the writer's, which would make a stale list look fresh.
            let age = |snapshot: &Snapshot| now.since(snapshot.taken) + MAX_CLOCK_SKEW;
            let usable = snapshot.filter(|snapshot| age(snapshot) < LIST_AGE);
            let due = usable.as_ref().is_none_or(|it| age(it) > REFRESH_AFTER);
            if due && self.may_refresh(show).await {
                return self.refresh(show).await;
            }
            if let Some(snapshot) = usable {
                return Ok(snapshot.seats);
            }
            sleep(LOOK_AGAIN).await;
        }
        // The cache is down, or the chosen request may have crashed. Its list may never come.
        self.seats(show).await
    }
    // lab: yours begin

    /// Chooses one request of all processes. The marker expires, because that request's process may crash.
    async fn may_refresh(&self, show: &Show) -> bool {
        let (cache, key) = (&self.services.cache, format!("refresh/{}", show.name));
        let added = cache.put(&key, "", REFRESH_AFTER, Mode::Add).await;
        self.services.or_warn("mark a refresh", added) != Some(false)
    }

    async fn refresh(&self, show: &Show) -> Result<Vec<Seat>> {
        // Before the read. Otherwise a pause after the read would give old seats a new time.
        let taken = self.services.now();
        let seats = self.seats(show).await?;
        let snapshot = Snapshot { taken, seats };
        let (cache, value) = (&self.services.cache, to_json(&snapshot));
        // If the cache does not take the list, a later request reads the store again.
        let filled = cache
            .put(&list_key(show), &value, LIST_AGE, Mode::Set)
            .await;
        self.services.or_warn("fill the cache", filled);
        Ok(snapshot.seats)
    }
    // lab: yours end
}
