//! Stage 6: the shop survives a burst of requests, and its processes come and go in the registry.

use crate::Shop;
use services::shop::{Answer, REGISTRY_TTL, Request, SERVICE};
use services::{Instance, Result};
use std::time::Duration;
use tokio::sync::{Mutex, Semaphore};
use tokio::time::{sleep, timeout};

/// Orders for one show compete for one swap, so more at once would only waste calls.
const ORDERS_AT_ONCE: usize = 3;
const READS_AT_ONCE: usize = 32;
/// A request that has had no turn after this time is refused.
const LONGEST_WAIT: Duration = Duration::from_millis(400);
const BEAT_EVERY: Duration = Duration::from_millis(500);

/// What a process remembers for this stage.
pub(crate) struct Admission {
    orders: Semaphore,
    reads: Semaphore,
    /// Whether the process has left. It stays locked during a heartbeat, so that leaving waits for the heartbeat's end.
    left: Mutex<bool>,
}

impl Admission {
    /// The state of a process that has just started.
    pub(crate) fn new() -> Self {
        Admission {
            orders: Semaphore::new(ORDERS_AT_ONCE),
            reads: Semaphore::new(READS_AT_ONCE),
            left: Mutex::new(false),
        }
    }
}

impl Shop {
    /// Serves the request, or answers `Busy` before anything is done for it.
    pub(crate) async fn admit(&self, request: &Request) -> Answer {
        let turns = match request {
            Request::Pay(_) | Request::Buy(_) => &self.admission.orders,
            Request::Seats { .. } | Request::List { .. } => &self.admission.reads,
        };
        let Ok(Ok(_turn)) = timeout(LONGEST_WAIT, turns.acquire()).await else {
            return Answer::Busy;
        };
        self.serve(request).await
    }

    /// Keeps the process passing in the registry, until it leaves.
    pub(crate) async fn stay_registered(&self) {
        let mut registered = false;
        loop {
            let left = self.admission.left.lock().await;
            if *left {
                return;
            }
            let announced = self.announce(registered).await;
            drop(left);
            registered |= announced.is_ok();
            self.services.or_warn("reach the registry", announced);
            sleep(BEAT_EVERY).await;
        }
    }

    /// Sends a heartbeat, or registers if the registry does not know this process.
    async fn announce(&self, registered: bool) -> Result<()> {
        let registry = &self.services.registry;
        if registered && registry.beat(&self.config.name).await? {
            return Ok(());
        }
        let instance = Instance {
            id: self.config.name.clone(),
            service: SERVICE.to_string(),
            address: self.config.address,
        };
        registry.register(&instance, REGISTRY_TTL).await
    }

    /// Takes the process out of the registry for good.
    pub(crate) async fn deregister(&self) {
        *self.admission.left.lock().await = true;
        let registry = &self.services.registry;
        let removed = self.retry(|| registry.deregister(&self.config.name)).await;
        if self.services.or_warn("deregister", removed).is_none() {
            // Without heartbeats, the registration expires by itself.
            sleep(REGISTRY_TTL).await;
        }
    }
}
