//! The registry: the hash-ring lab's catalog, or Consul.

use crate::{Result, async_trait};
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;
use std::time::Duration;

/// One process of a service.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Instance {
    /// Identifies the process among those of all services.
    pub id: String,
    /// The name of the service.
    pub service: String,
    /// Where the process takes requests.
    pub address: SocketAddr,
}

/// The processes that are alive. A load balancer sends requests only to the instances that are passing.
///
/// - An instance is passing from its registration or its last heartbeat until its `ttl` has passed.
/// - A registry that restarts may forget its instances.
/// - A change can take a moment to show in [`Registry::passing`].
#[async_trait]
pub trait Registry: Send + Sync {
    /// Adds `instance`, or replaces the one with the same id. `ttl` counts in whole milliseconds, and is at least 1 ms.
    #[track_caller]
    async fn register(&self, instance: &Instance, ttl: Duration) -> Result<()>;

    /// A heartbeat: the instance is passing for another `ttl`, even if its `ttl` had passed. Returns `false` if the registry
    /// does not know the id. Then the process must register again.
    #[track_caller]
    async fn beat(&self, id: &str) -> Result<bool>;

    /// Removes the instance with this id, if there is one.
    #[track_caller]
    async fn deregister(&self, id: &str) -> Result<()>;

    /// The passing instances of `service`, sorted by id.
    #[track_caller]
    async fn passing(&self, service: &str) -> Result<Vec<Instance>>;
}
