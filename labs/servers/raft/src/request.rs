//! The interface between the gRPC services and the node. A service submits an [`Op`], and gets back
//! one or more [`Ret`]s.

use super::api::{
    Alarm, AlarmKind, DeleteRange, Event, KeyRange, LeaseId, Member, MemberId, Put, Range, Ranged,
    Revision, Txn,
};
use super::error::EtcdError;
use super::store::Done;
use std::sync::Arc;

/// A client's request that has a single response.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Request {
    /// Reads keys.
    Range(Range),
    /// Sets a key.
    Put(Put),
    /// Deletes keys.
    DeleteRange(DeleteRange),
    /// Runs a transaction.
    Txn(Txn),
    /// Discards the history before this revision.
    Compact(Revision),
    /// Creates a lease.
    LeaseGrant {
        /// The lease's ID, or 0 to let the member choose one.
        id: LeaseId,
        /// The time to live, in seconds.
        ttl: i64,
    },
    /// Deletes a lease and its keys.
    LeaseRevoke(LeaseId),
    /// Renews a lease for its full TTL.
    LeaseKeepAlive(LeaseId),
    /// Asks how long a lease has left.
    LeaseTimeToLive(LeaseId),
    /// Lists all the leases.
    Leases,
    /// Asks for this member's [`Status`].
    Status,
    /// Computes a checksum of the history up to this revision. 0 means the latest.
    HashKv(Revision),
    /// Makes a backup of the store, in etcd's database format.
    Snapshot,
    /// Lists, raises or clears alarms.
    Alarm(AlarmAsk),
    /// Frees disk space by replacing this member's log with a snapshot.
    Defragment,
    /// Transfers leadership to the member with this ID.
    MoveLeader(MemberId),
    /// Lists the members.
    MemberList {
        /// Whether this member may respond from its own state, which may be stale.
        serializable: bool,
    },
    /// Adds a member.
    MemberAdd {
        /// Where the others will reach it.
        peer_urls: Vec<String>,
        /// Whether it starts as a learner, without a vote.
        learner: bool,
    },
    /// Changes a member's addresses.
    MemberUpdate {
        /// The member's ID.
        id: MemberId,
        /// Where the others will reach it.
        peer_urls: Vec<String>,
    },
    /// Turns a learner into a voter.
    MemberPromote(MemberId),
    /// Removes a member permanently.
    MemberRemove(MemberId),
}

/// The action of a [`Request::Alarm`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum AlarmAsk {
    /// Lists the alarms of one kind, or all of them.
    List(Option<AlarmKind>),
    /// Raises an alarm.
    Raise(Alarm),
    /// Clears an alarm.
    End(Alarm),
}

/// The parameters of a watch.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct WatchSpec {
    /// The keys to watch.
    pub keys: KeyRange,
    /// The first revision to report. With 0, the watch starts at the next change.
    pub from: Revision,
    /// Whether each event includes the key's previous state.
    pub prev_kv: bool,
}

/// A member's state, for `etcdctl endpoint status`, `/health` and `/metrics`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Status {
    /// The approximate size of the store, in bytes.
    pub size: u64,
    /// The limit on `size`.
    pub quota: u64,
    /// The number of keys, including deleted ones that haven't been compacted.
    pub keys: u64,
    /// Reads below this revision are rejected.
    pub compacted: Revision,
    /// The active alarms.
    pub alarms: Vec<Alarm>,
    /// The leader, or 0 if it's unknown.
    pub leader: MemberId,
    /// The last entry that is known to be committed.
    pub committed: u64,
    /// The last entry that is applied.
    pub applied: u64,
    /// Whether this member is a learner.
    pub is_learner: bool,
}

/// The successful result of a [`Request`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Answer {
    /// The store's result for a read-only transaction, or for a write without its own variant.
    Done(Done),
    /// The keys that were read.
    Range(Ranged),
    /// A new lease.
    Granted {
        /// The lease's ID.
        id: LeaseId,
        /// Its TTL in seconds, which may be more than the client asked for.
        ttl: i64,
    },
    /// The renewed lease's TTL in seconds, or 0 if it has expired or doesn't exist.
    KeptAlive(i64),
    /// A lease's state, or `None` if it doesn't exist.
    TimeToLive(Option<LeaseLife>),
    /// The IDs of all the leases.
    Leases(Vec<LeaseId>),
    /// This member's state.
    Status(Status),
    /// The result of [`Request::HashKv`].
    Hash {
        /// The checksum.
        hash: u32,
        /// The last revision that it covers.
        revision: Revision,
        /// The revision of the last compaction.
        compacted: Revision,
    },
    /// The contents of a backup file, without its checksum.
    Snapshot(Vec<u8>),
    /// The alarms that were listed, raised or cleared.
    Alarms(Vec<Alarm>),
    /// The log has been replaced with a snapshot.
    Defragmented,
    /// Leadership has been transferred.
    Moved,
    /// The result of listing or changing the members.
    Members {
        /// The member that was added, updated or promoted.
        about: Option<Member>,
        /// All the current members.
        all: Vec<Member>,
    },
}

/// A lease's remaining time and its keys.
#[derive(
    Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, serde::Serialize, serde::Deserialize,
)]
pub struct LeaseLife {
    /// The full TTL, in seconds.
    pub granted: i64,
    /// The remaining time, in seconds.
    pub left: i64,
    /// The keys that are attached to the lease.
    pub keys: Vec<Vec<u8>>,
}

/// The metadata that comes with a response to a client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Header {
    /// The cluster's number.
    pub cluster: u64,
    /// The member that's responding.
    pub member: MemberId,
    /// The store's revision.
    pub revision: Revision,
    /// Raft's term.
    pub term: u64,
}

/// An operation on an [`EtcdNode`](super::member::EtcdNode).
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Op {
    /// Runs a request, and returns [`Ret::Answer`] or [`Ret::Failed`].
    Ask(Box<Request>),
    /// Opens a watch. Returns [`Ret::Watching`], and then [`Ret::Events`] whenever there are any.
    Watch(WatchSpec),
    /// Returns [`Ret::Cluster`] right away, and again whenever the members or the leader change.
    Cluster,
}

/// A response to an [`Op`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Ret {
    /// The request succeeded.
    Answer(Header, Box<Answer>),
    /// The request failed.
    Failed(Header, EtcdError),
    /// The watch has been opened.
    Watching(Header),
    /// A watch's events, in order. A revision is never split across responses.
    Events {
        /// Its revision is the latest one that the member has applied.
        header: Header,
        /// The changes, which other watches may share.
        events: Arc<[Event]>,
        /// If this is set, the watch is lagging and has ended. Reopen it from this revision.
        resume: Option<Revision>,
    },
    /// The watch has ended, because its next events were lost in the compaction at this revision.
    Compacted(Header, Revision),
    /// The current peers and leader.
    Cluster(Cluster),
}

/// What the network layer needs to know about the cluster.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Cluster {
    /// The other members, with their addresses.
    pub peers: Vec<Member>,
    /// Whether this member has been removed, and should stop.
    pub removed: bool,
    /// Whether this member has a new data directory, although it has run before.
    pub has_lost_data: bool,
    /// The leader, or 0 if it's unknown.
    pub leader: MemberId,
}
