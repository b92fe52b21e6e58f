//! The configuration of a member's node. `net.rs` builds it from the server's options.

use super::api::Member;
use super::stage::Stage;
use std::time::Duration;

/// The version of etcd that we report. Clients check it.
pub const VERSION: &str = "3.4.0";

/// The configuration of a member.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EtcdConfig {
    /// The configuration of its Raft.
    pub raft: dist_raft::Config,
    /// The last stage of the lab that its Raft has finished.
    pub stage: Stage,
    /// The name and the addresses of this member, as the others see them.
    pub me: Member,
    /// The initial members, from `--peers`.
    pub first: Vec<Member>,
    /// The limits on time and memory.
    pub limits: Limits,
}

/// A member's limits on time and memory.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Limits {
    /// How long a request waits for the cluster. After that, the client gets a timeout, and the
    /// request may or may not take effect.
    pub request_timeout: Duration,
    /// The maximum number of requests waiting at one member. For a lease renewal, the waiting reads
    /// and writes don't count.
    pub max_pending: usize,
    /// The maximum total size of those requests. A leader also queues this many bytes of writes
    /// that other members have forwarded.
    pub max_bytes: usize,
    /// The maximum number of uncommitted entries that a leader has proposed. Requests that arrive
    /// in the meantime share the next entry.
    pub max_entries: usize,
    /// Roughly how many bytes of commands go into one entry.
    pub max_batch: usize,
    /// The log is replaced by a snapshot when it reaches this size, or twice the size of the last
    /// snapshot if that's more. Some members do it at as little as half that size, so that they
    /// don't all pause together.
    pub log_bytes: u64,
    /// The limit on the size of the store, in bytes. Beyond it, puts and new leases are rejected.
    pub quota: u64,
    /// How many revisions' worth of events a lagging watch gets in one response.
    pub events_at_once: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Limits {
            request_timeout: Duration::from_secs(7),
            max_pending: 5_000,
            max_bytes: 128 << 20,
            max_entries: 4,
            max_batch: 1 << 20,
            log_bytes: 64 << 20,
            quota: 2 << 30,
            events_at_once: 1_000,
        }
    }
}
