//! Stage 5: the cache names a generation, which expires. A list is stored under the generation that its reader has created
//! before the read, so a late fill goes to a key that no request uses any more.

use crate::Shop;
use services::shop::{Seat, Show, from_json, to_json};
use services::{Mode, Result};
use std::time::Duration;
use tokio::time::sleep;

const TTL: Duration = Duration::from_secs(1);

impl Shop {
    pub(crate) async fn list(&self, show: &Show) -> Result<Vec<Seat>> {
        for _ in 0..10 {
            match self.cached_list(show).await {
                Ok(Some(seats)) => return Ok(seats),
                Ok(None) => sleep(Duration::from_millis(20)).await,
                Err(_) => break,
            }
        }
        self.seats(show).await
    }

    async fn cached_list(&self, show: &Show) -> Result<Option<Vec<Seat>>> {
        let cache = &self.services.cache;
        if let Some(generation) = cache.get(&show.name).await? {
            let item = cache.get(&generation.value).await?;
            return Ok(item.map(|item| from_json(&item.value)));
        }
        let generation = format!("list/{}", self.services.unique_id());
        if !cache.put(&show.name, &generation, TTL, Mode::Add).await? {
            return Ok(None);
        }
        let seats = self.seats(show).await?;
        let _ = cache.put(&generation, &to_json(&seats), TTL * 2, Mode::Set).await;
        Ok(Some(seats))
    }
}
