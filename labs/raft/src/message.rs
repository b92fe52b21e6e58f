//! The messages between servers. Each RPC in Figures 2 and 13 of the paper is two messages here, a
//! request and a reply. Three more messages come from the dissertation. Provided.

use crate::entry::{Entry, Index, Membership, Term};
use serde::{Deserialize, Serialize};

/// A message. The network tells the receiver who sent it, so messages don't need to name the
/// candidate or the leader.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// A candidate asks for a vote (§5.2).
    RequestVote(RequestVote),
    /// The reply to [`Msg::RequestVote`].
    Vote(Vote),
    /// The sender asks whether the receiver would vote for it (thesis §9.6). This doesn't change
    /// anything on the receiver.
    PreVote(RequestVote),
    /// The reply to [`Msg::PreVote`].
    PreVoted(Vote),
    /// The leader replicates entries, or only says that it still leads (§5.3).
    AppendEntries(AppendEntries),
    /// The reply to [`Msg::AppendEntries`].
    Appended(Appended),
    /// One chunk of the leader's snapshot (§7).
    InstallSnapshot(InstallSnapshot),
    /// The reply to [`Msg::InstallSnapshot`].
    SnapshotTaken(SnapshotTaken),
    /// The leader asks the receiver to start an election right away (thesis §3.10).
    TimeoutNow {
        /// The term of the leader.
        term: Term,
    },
    /// A leader sends this to itself after a `sync`. Everything that a handler sends after a `sync`
    /// waits for the disk, so when this message arrives, the leader's own log is durable up to
    /// `index`.
    Persisted {
        /// The term that the server was leading when it wrote the entries.
        term: Term,
        /// The last durable index.
        index: Index,
    },
}

impl Msg {
    /// The term in the message.
    ///
    /// [`Msg::PreVote`], and a [`Msg::PreVoted`] that grants the vote, contain a term that the
    /// sender has not entered yet.
    pub fn term(&self) -> Term {
        match self {
            Msg::RequestVote(m) | Msg::PreVote(m) => m.term,
            Msg::Vote(m) | Msg::PreVoted(m) => m.term,
            Msg::AppendEntries(m) => m.term,
            Msg::Appended(m) => m.term,
            Msg::InstallSnapshot(m) => m.term,
            Msg::SnapshotTaken(m) => m.term,
            Msg::TimeoutNow { term } | Msg::Persisted { term, .. } => *term,
        }
    }
}

/// The arguments of RequestVote.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct RequestVote {
    /// The candidate's term. In a pre-vote, it's the term in which the sender would start an
    /// election.
    pub term: Term,
    /// The index of the last entry in the candidate's log.
    pub last_log_index: Index,
    /// The term of that entry.
    pub last_log_term: Term,
    /// Whether the leader asked for this election in order to transfer its leadership
    /// (thesis §3.10). If so, having just heard from the leader doesn't stop a server from voting.
    pub transfer: bool,
}

/// The results of RequestVote.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Vote {
    /// The voter's current term, so that a candidate that has fallen behind finds out. In a granted
    /// pre-vote, it's the request's term instead.
    pub term: Term,
    /// Whether the candidate gets the vote.
    pub vote_granted: bool,
}

/// The arguments of AppendEntries.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct AppendEntries {
    /// The term of the leader.
    pub term: Term,
    /// The index of the entry right before `entries` in the leader's log.
    pub prev_log_index: Index,
    /// The term of that entry.
    pub prev_log_term: Term,
    /// The entries to store. A heartbeat doesn't need any.
    pub entries: Vec<Entry>,
    /// The commit index of the leader.
    pub leader_commit: Index,
    /// The number of the leader's round, which the reply repeats. A read waits for the replies to a
    /// round that started after the read arrived, and a lease starts when its round was sent.
    pub round: u64,
}

/// The results of AppendEntries.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Appended {
    /// The follower's current term, so that an old leader finds out about it.
    pub term: Term,
    /// The round of the request.
    pub round: u64,
    /// What the follower did.
    pub result: AppendResult,
}

/// What a follower did with an AppendEntries.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum AppendResult {
    /// Success: the request proves that the follower's log equals the leader's up to this index,
    /// and this part of the log is durable.
    Match(Index),
    /// The follower has no entry at `prev_log_index` with the term `prev_log_term`.
    Conflict(Conflict),
    /// The request's term is earlier than the follower's.
    OldTerm,
}

/// Where the follower's log differs. This lets the leader skip all the entries from one term in a
/// single step (§5.3, last part).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Conflict {
    /// The `prev_log_index` of the request.
    pub prev_log_index: Index,
    /// The term of the follower's entry at that index, or `None` if its log is too short to have
    /// one.
    pub term: Option<Term>,
    /// The first index at which the follower has an entry from that term. If `term` is `None`, it's
    /// the index after the follower's last entry.
    pub first_index: Index,
}

/// The arguments of InstallSnapshot: one chunk of a snapshot.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct InstallSnapshot {
    /// The term of the leader.
    pub term: Term,
    /// The index of the last entry whose effect is in the snapshot.
    pub last_included_index: Index,
    /// The term of that entry.
    pub last_included_term: Term,
    /// The members as of that entry.
    pub membership: Membership,
    /// The position of this chunk in the image, in bytes.
    pub offset: u64,
    /// The bytes of the chunk.
    pub data: Vec<u8>,
    /// Whether this is the last chunk.
    pub done: bool,
    /// The number of the leader's round, as in [`AppendEntries::round`].
    pub round: u64,
}

/// The results of InstallSnapshot.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct SnapshotTaken {
    /// The follower's current term, so that an old leader finds out about it.
    pub term: Term,
    /// The round of the request.
    pub round: u64,
    /// The `last_included_index` of the request.
    pub last_included_index: Index,
    /// What the follower did.
    pub result: SnapshotResult,
}

/// What a follower did with an InstallSnapshot.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum SnapshotResult {
    /// The follower has this many bytes from the start of the image, so the next chunk starts here.
    Received(u64),
    /// The follower has everything up to `last_included_index`, and it is durable.
    Installed,
    /// The request's term is earlier than the follower's.
    OldTerm,
}
