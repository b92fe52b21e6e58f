//! The gRPC services: messages to requests, answers to messages.
//!
//! | file | service |
//! |---|---|
//! | `services/kv.rs` | `KV` |
//! | `services/watch.rs` | `Watch`: many watches on one stream |
//! | `services/lease.rs` | `Lease` |
//! | `services/cluster.rs` | `Cluster` |
//! | `services/maintenance.rs` | `Maintenance` |
//! | `services/lock.rs`, `services/election.rs` | `v3lock`, `v3election`: waits that the server does for its client |
//! | `services/queue.rs` | what those two have in common: first come, first served |
//! | `services/refused.rs` | what this server does not do |
//! | `services/pages.rs` | health, version and metrics over HTTP |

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
use tonic::{Response, Status};

/// The time without a leader after which a watch ends, if its client needs one: three of etcd's elections.
const LEADERLESS_TIMEOUT: Duration = Duration::from_secs(3);

/// Copies of the store that clients take at one time: each has the size of the store.
const MAX_SNAPSHOTS: usize = 4;

/// What all services share.
#[derive(Clone)]
pub struct Service {
    bridge: Bridge,
    /// The leader; 0 if it is unknown.
    leader: signal::Receiver<u64>,
    /// Turns true when the server stops.
    closing: signal::Receiver<bool>,
    /// Room for copies of the store.
    snapshot_permits: Arc<Semaphore>,
    /// Whether this member has known all that was committed, since its start.
    caught_up: Arc<AtomicBool>,
}

impl Service {
    /// Services over a node.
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

    /// Asks the node. A request larger than `size` bytes allow is refused before that.
    async fn ask(&self, request: Request) -> Result<(Header, Answer), Status> {
        Ok(self.bridge.ask(request).await?)
    }

    /// Waits until this member has once known all that was committed. Right after its start it knows its last image only, so
    /// old changes would look like new ones.
    async fn wait_until_caught_up(&self) -> Result<(), Status> {
        if !self.caught_up.load(Ordering::Relaxed) {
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

    /// Ready when the server stops.
    pub(super) async fn closed(&self) {
        let mut closing = self.closing.clone();
        // An error says that the sender is gone: that is a stop, too.
        let _ = closing.wait_for(|closing| *closing).await;
    }

    /// Ready when no leader has been known for a while.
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
        // The server stops, which is reported elsewhere.
        std::future::pending().await
    }

    /// A client may ask to be refused by a member that knows no leader, and not to wait there.
    fn require_leader<T>(&self, request: &tonic::Request<T>) -> Result<(), Status> {
        if request.metadata().contains_key("hasleader") && *self.leader.borrow() == 0 {
            return Err(EtcdError::NoLeader.into());
        }
        Ok(())
    }
}

/// The largest request, in bytes: etcd's own bound.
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
/// queue is empty, which limits the bytes that wait for a client that doesn't read.
async fn respond<T: prost::Message>(queue: &Responses<T>, response: T) -> bool {
    const LARGE_RESPONSE_BYTES: usize = 64 << 10;
    if response.encoded_len() > LARGE_RESPONSE_BYTES
        && queue.reserve_many(queue.max_capacity()).await.is_err()
    {
        return false;
    }
    queue.send(Ok(response)).await.is_ok()
}

/// An answer of a kind that the request does not have: a fault of this program.
fn unexpected<T>() -> Result<Response<T>, Status> {
    Err(EtcdError::Internal(
        "an answer of another kind: this is a fault of the server, please report it".into(),
    )
    .into())
}
