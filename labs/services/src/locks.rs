//! The locks: the lock lab's server, or Redis.

use crate::{Result, async_trait};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A fencing token. Each grant of a lock has a greater token than all earlier grants of that lock, also after a restart of
/// the service. Tokens are at least 1, and need not be consecutive.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize,
)]
pub struct Token(pub u64);

/// Leases on names.
///
/// - The service has at most one lease for each name. The lease expires `ttl` after its grant or its last renewal, by the
///   service's clock. A `ttl` counts in whole milliseconds, and is at least 1 ms.
/// - The holder is not notified when its lease expires, and a service that restarts may forget its leases. So two processes
///   can both consider themselves the holder. Only the [`Token`] says which one is newer.
#[async_trait]
pub trait Locks: Send + Sync {
    /// Takes the lock `name` for `owner`, without waiting. Returns `None` if another owner holds it.
    ///
    /// If `owner` holds the lock already, the result is the same token again, and the lease is not extended.
    #[track_caller]
    async fn acquire(&self, name: &str, owner: &str, ttl: Duration) -> Result<Option<Token>>;

    /// Lets the lease with this token expire `ttl` from now. Returns `false`, and changes nothing, if that lease no longer
    /// exists.
    #[track_caller]
    async fn renew(&self, name: &str, token: Token, ttl: Duration) -> Result<bool>;

    /// Ends the lease with this token. If that lease no longer exists, nothing changes.
    #[track_caller]
    async fn release(&self, name: &str, token: Token) -> Result<()>;
}
