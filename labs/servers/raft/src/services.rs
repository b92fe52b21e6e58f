//! etcd's gRPC services, all implemented on [`Service`]. They turn protobuf messages into requests
//! for the node, and its results back into messages.
//!
//! | file in `services/` | contents |
//! |---|---|
//! | `kv.rs` | `KV` |
//! | `watch.rs` | `Watch` |
//! | `lease.rs` | `Lease` |
//! | `cluster.rs` | `Cluster` |
//! | `maintenance.rs` | `Maintenance` |
//! | `lock.rs`, `election.rs` | `v3lock` and `v3election` |
//! | `queue.rs` | the waiting queue behind locks and elections |
//! | `refused.rs` | the error for unsupported methods |
//! | `pages.rs` | health, version and metrics over plain HTTP |

pub mod cluster;
pub mod election;
pub mod kv;
pub mod lease;
pub mod lock;
pub mod maintenance;
pub mod pages;
pub mod queue;
pub mod refused;
pub mod watch;

use super::api::{KeyRange, Range};
use super::bridge::Bridge;
use super::error::EtcdError;
use super::pb::rpc::Answers;
use super::request::{Answer, Header, Request};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::{Semaphore, mpsc, watch as signal};
use tokio::time::timeout;
use tonic::Status;

/// A watch that requires a leader ends after this long without one. It's three of etcd's election
/// timeouts.
const LEADERLESS_TIMEOUT: Duration = Duration::from_secs(3);

/// How many backups clients can download at the same time. Each is a full copy of the store.
const MAX_SNAPSHOTS: usize = 4;

/// The state that all the services share.
#[derive(Clone)]
pub struct Service {
    bridge: Bridge,
    /// The leader, or 0 if it's unknown.
    leader: signal::Receiver<u64>,
    /// Becomes true when the server starts to shut down.
    closing: signal::Receiver<bool>,
    snapshot_permits: Arc<Semaphore>,
    /// Whether this member has caught up with the log at least once since it started.
    caught_up: Arc<AtomicBool>,
}

impl Service {
    /// Creates the services for the node behind `bridge`.
    pub fn new(
        bridge: Bridge,
        leader: signal::Receiver<u64>,
        closing: signal::Receiver<bool>,
    ) -> Self {
        Service {
            bridge,
            leader,
            closing,
            snapshot_permits: Arc::new(Semaphore::new(MAX_SNAPSHOTS)),
            caught_up: Arc::default(),
        }
    }

    async fn ask(&self, request: Request) -> Result<(Header, Answer), Status> {
        Ok(self.bridge.ask(request).await?)
    }

    /// Waits until this member has caught up for the first time. Right after it starts, it only has
    /// its last snapshot, so old changes would look like new ones.
    async fn wait_until_caught_up(&self) -> Result<(), Status> {
        if !self.caught_up.load(Ordering::Relaxed) {
            // Any linearizable read will do.
            let read = Range {
                keys: KeyRange::one("caught up"),
                count_only: true,
                ..Range::default()
            };
            self.ask(Request::Range(read)).await?;
            self.caught_up.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Completes when the server starts to shut down.
    pub(super) async fn closed(&self) {
        let mut closing = self.closing.clone();
        // An error means that the sender was dropped, which counts as a shutdown too.
        let _ = closing.wait_for(|closing| *closing).await;
    }

    /// Completes once there has been no leader for [`LEADERLESS_TIMEOUT`].
    async fn leaderless(&self) {
        let mut leader = self.leader.clone();
        while leader.wait_for(|leader| *leader == 0).await.is_ok() {
            let elected = leader.wait_for(|leader| *leader != 0);
            match timeout(LEADERLESS_TIMEOUT, elected).await {
                Ok(Ok(_)) => {}
                Ok(Err(_)) => break,
                Err(_) => return,
            }
        }
        // The server is stopping, which `closed` reports.
        std::future::pending().await
    }

    /// Fails if there's no leader and the client sent `hasleader`, which asks for an error instead
    /// of a wait.
    fn require_leader<T>(&self, request: &tonic::Request<T>) -> Result<(), Status> {
        if request.metadata().contains_key("hasleader") && *self.leader.borrow() == 0 {
            return Err(EtcdError::NoLeader.into());
        }
        Ok(())
    }
}

/// The maximum size of a request in bytes, the same as etcd's.
pub const MAX_REQUEST: usize = 1_572_864;

fn check_size(message: &impl prost::Message) -> Result<(), Status> {
    if message.encoded_len() > MAX_REQUEST {
        return Err(EtcdError::RequestTooLarge.into());
    }
    Ok(())
}

/// The queue of responses on a stream.
type Responses<T> = mpsc::Sender<Result<T, Status>>;

/// Queues a response, and returns false if the client is gone. A large response waits until the
/// queue is empty, which limits the memory that a client can tie up by not reading.
async fn respond<T: prost::Message>(queue: &Responses<T>, response: T) -> bool {
    const LARGE_RESPONSE_BYTES: usize = 64 << 10;
    if response.encoded_len() > LARGE_RESPONSE_BYTES
        && queue.reserve_many(queue.max_capacity()).await.is_err()
    {
        return false;
    }
    queue.send(Ok(response)).await.is_ok()
}

/// Reports that the node's response doesn't match the request, which would be a bug.
fn unexpected<T>() -> Result<T, Status> {
    Err(EtcdError::Internal(
        "an answer of another kind: this is a fault of the server, please report it".into(),
    )
    .into())
}
