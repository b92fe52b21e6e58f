//! The messages between members, and a member's timers. Besides Raft's own traffic, members forward
//! writes and queries to the leader.

use super::api::{LeaseId, MemberId};
use super::command::Envelope;
use super::error::EtcdError;
use super::member::inner_raft::admission;
use super::request::LeaseLife;
use super::stage::Stage;
use dist_raft::Raft;
use node::Node;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A message between members.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// A message for the inner Raft.
    Raft(<Raft as Node>::Msg),
    /// Asks the leader to append commands to the log. There's no reply: the sender resends them
    /// until it sees them applied or times out.
    Propose(Envelope),
    /// Sends the leader a query.
    Ask {
        /// The sender's boot number, which lets it ignore replies from before a restart.
        boot: u64,
        /// Identifies the query within that boot.
        number: u64,
        /// The query.
        query: Query,
    },
    /// The reply to a [`Msg::Ask`].
    Told {
        /// Copied from the query.
        boot: u64,
        /// Copied from the query.
        number: u64,
        /// The result.
        told: Told,
    },
    /// A message about whether a member has run before.
    Admission(admission::Msg),
    /// Replaces [`Msg::Raft`] if the sender has `--lease-reads`.
    ///
    /// A leader counts each reply as a promise not to vote for one election timeout. A member that
    /// has another timeout, or that's too old to make the promise, must therefore not reply.
    Leased {
        /// The sender's minimum election timeout.
        election_timeout: Duration,
        /// The message for the inner Raft.
        msg: <Raft as Node>::Msg,
    },
}

impl Msg {
    /// Wraps a message of a Raft that has this configuration.
    pub fn from_raft(config: &dist_raft::Config, msg: dist_raft::Msg) -> Msg {
        if config.lease {
            Msg::Leased {
                election_timeout: config.election_timeout.start,
                msg,
            }
        } else {
            Msg::Raft(msg)
        }
    }

    /// Returns the stage of the lab that the receiver's Raft needs for this message.
    pub fn stage(&self) -> Stage {
        use dist_raft::Msg::{InstallSnapshot, PreVote, PreVoted, SnapshotTaken, TimeoutNow};
        match self {
            Msg::Raft(InstallSnapshot(_) | SnapshotTaken(_)) => Stage::Snapshots,
            Msg::Raft(PreVote(_) | PreVoted(_) | TimeoutNow { .. })
            | Msg::Leased { .. }
            | Msg::Ask {
                query: Query::Change(_) | Query::MoveLeader(_),
                ..
            } => Stage::Membership,
            _ => Stage::Store,
        }
    }
}

impl From<admission::Msg> for Msg {
    fn from(msg: admission::Msg) -> Msg {
        Msg::Admission(msg)
    }
}

/// A request that only the leader can handle.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Query {
    /// Asks which index a member has to apply before it can serve a linearizable read.
    ReadIndex,
    /// Renews a lease.
    KeepAlive(LeaseId),
    /// Asks how long a lease has left.
    TimeToLive(LeaseId),
    /// Changes the membership.
    Change(Change),
    /// Transfers leadership to the member with this ID.
    MoveLeader(MemberId),
}

/// A membership change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Change {
    /// Adds a member that doesn't vote.
    AddLearner(MemberId),
    /// Adds a voting member.
    AddVoter(MemberId),
    /// Turns a learner into a voter.
    Promote(MemberId),
    /// Removes a member.
    Remove(MemberId),
}

/// The leader's reply to a [`Query`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Told {
    /// The read index.
    ReadAt(u64),
    /// The renewed lease's TTL in seconds, or 0 if it has expired or doesn't exist.
    KeptAlive(i64),
    /// The lease's state, or `None` if it doesn't exist.
    TimeToLive(Option<LeaseLife>),
    /// The membership change or the leadership transfer succeeded.
    Done,
    /// The membership change or the leadership transfer was rejected.
    Refused(Refused),
    /// Try again later, because this member isn't the leader or isn't ready.
    NotNow,
}

/// The reason that the leader rejected a query.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Refused {
    /// The member doesn't exist, or has been removed.
    NoMember,
    /// The member to promote isn't a learner.
    NoLearner,
    /// The learner is too far behind. For [`Change::AddVoter`], too many of the existing voters
    /// are.
    NotReady,
    /// The cluster already has a learner.
    TooManyLearners,
    /// The member to remove is the last voter.
    LastVoter,
    /// The target of the transfer can't become the leader.
    BadTransferee,
    /// The target of the transfer didn't take over in time.
    Timeout,
}

impl From<Refused> for EtcdError {
    fn from(reason: Refused) -> EtcdError {
        match reason {
            Refused::NoMember => EtcdError::MemberNotFound,
            Refused::NoLearner => EtcdError::MemberNotLearner,
            Refused::NotReady => EtcdError::LearnerNotReady,
            Refused::TooManyLearners => EtcdError::TooManyLearners,
            Refused::LastVoter => EtcdError::NotEnoughMembers,
            Refused::BadTransferee => EtcdError::BadTransferee,
            Refused::Timeout => EtcdError::Timeout,
        }
    }
}

/// A member's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// One of the inner Raft's timers.
    Raft(<Raft as Node>::Timer),
    /// Sends the writes and reads that arrived together as one batch.
    Flush,
    /// Fires periodically, for retries, timeouts and lease expiry.
    Tick,
}
