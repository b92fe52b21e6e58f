//! The requests that a state machine sends to [`crate::Raft`], and the replies. Provided.
//!
//! Raft is a node inside another node, the state machine, which is either [`crate::Kv`] or the one
//! in our etcd server. The state machine calls Raft through `cx.scope`, which also returns the
//! replies. A simulation can run [`crate::Raft`] on its own too, and then the simulation's clients
//! send these requests.

use crate::entry::{Command, Index, Membership, Term};
use node::Addr;

/// A request from the state machine.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Op {
    /// Subscribes to all reports: [`Ret::Role`], [`Ret::Install`] and [`Ret::Committed`]. The state
    /// machine sends this once, right after `scope_boot`, and the replies never end. A new `Watch`
    /// replaces the previous one, and its reports start from the beginning again.
    Watch,
    /// Appends a command to the log. The reply comes right away, and is either [`Ret::Accepted`] or
    /// [`Ret::NotLeader`]. If the command is committed, [`Ret::Committed`] reports it with the same
    /// index *and the same term*.
    ///
    /// Raft doesn't look inside commands, and a leader accepts every one, even a retry. Only the
    /// application can limit how many bytes it proposes while earlier commands aren't committed.
    Propose(Command),
    /// Asks which index the state has to reach before it's new enough for a read (§8, thesis §6.4).
    /// The reply is [`Ret::NotLeader`], or [`Ret::ReadAt`] as soon as it's certain that this server
    /// was still the leader after the request arrived.
    Read,
    /// Gives Raft an image of the state that includes everything up to `index`, so that Raft can
    /// delete that part of the log. The reply, [`Ret::Compacted`], comes right away.
    ///
    /// Nothing changes if `index` hasn't been applied yet or is already in the snapshot, or if this
    /// server joined later and doesn't know the members as of `index`.
    Compact {
        /// The last index that is in the image.
        index: Index,
        /// The image.
        image: Command,
    },
    /// Changes the membership (thesis §4.1). The reply is [`Ret::Changed`] once the change is
    /// committed, [`Ret::Refused`] right away, or [`Ret::NotLeader`].
    Change(Change),
    /// Transfers the leadership to this voter (thesis §3.10). The reply is [`Ret::Transferred`],
    /// [`Ret::Refused`] or [`Ret::NotLeader`].
    Transfer(Addr),
}

/// One membership change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Change {
    /// Adds a server that receives the log but doesn't vote.
    AddLearner(Addr),
    /// Turns a learner into a voter, if it has caught up.
    Promote(Addr),
    /// Makes a server a voter right away, no matter how little of the log it has.
    AddVoter(Addr),
    /// Removes a server. It can never return under this address.
    Remove(Addr),
}

/// A reply to the state machine.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Ret {
    /// Reply to [`Op::Watch`]: this entry is committed. These reports come in log order, and each
    /// entry is reported once per watch. They start at the index after the last [`Ret::Install`],
    /// or at 1 if there wasn't one.
    Committed {
        /// The index of the entry.
        index: Index,
        /// The term of the entry.
        term: Term,
        /// The command; `None` if the entry has none.
        command: Option<Command>,
    },
    /// Reply to [`Op::Watch`]: this image replaces the state. Raft reports this when the leader has
    /// sent a snapshot, and right after the `Watch` if there's a snapshot on disk.
    Install {
        /// The last index that is in the image.
        index: Index,
        /// The term of that entry.
        term: Term,
        /// The image, as it was given to [`Op::Compact`].
        image: Command,
    },
    /// Reply to [`Op::Watch`]: the term, the leader, or this server's role has changed.
    Role {
        /// The leader, if it is known.
        leader: Option<Addr>,
        /// The current term.
        term: Term,
        /// Whether this server is the leader.
        mine: bool,
    },
    /// Reply to [`Op::Propose`]: the command is in this leader's log. It can still be lost.
    Accepted {
        /// The index of its entry.
        index: Index,
        /// The term of its entry.
        term: Term,
    },
    /// Reply to any request except [`Op::Watch`] and [`Op::Compact`]: this server isn't the leader,
    /// has stopped being the leader, or is transferring its leadership. A change that gets this
    /// reply may still be committed.
    NotLeader {
        /// The server to ask next.
        hint: Option<Addr>,
    },
    /// Reply to [`Op::Read`]: a state that includes everything up to this index is new enough.
    ReadAt {
        /// The index.
        index: Index,
    },
    /// Reply to [`Op::Compact`]: it's done, or there was nothing to do.
    Compacted,
    /// Reply to [`Op::Change`]: the change is committed.
    Changed {
        /// The index of its entry.
        index: Index,
        /// The members now.
        membership: Membership,
    },
    /// Reply to [`Op::Transfer`]: a later term has started, and this server has stepped down. The
    /// target usually wins that term, but it can fail first. [`Ret::Role`] reports the winner.
    Transferred,
    /// Reply to [`Op::Change`] or [`Op::Transfer`]: nothing changed, for this reason.
    Refused(Refusal),
}

/// Why a change or a transfer was rejected.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Refusal {
    /// The previous change is not committed yet. Retry later.
    ChangePending,
    /// The leader hasn't committed an entry from its own term yet. Retry later.
    NoCommitInTerm,
    /// The server already has this role.
    AlreadyThere,
    /// The server is not a member, or does not have the role that the change needs.
    NotThere,
    /// The server was removed before. Give the new server another address.
    WasRemoved,
    /// The learner has less than nine tenths of the committed entries. Retry later.
    NotCaughtUp,
    /// The server is the last voter.
    LastVoter,
    /// The other server did not take over within the minimum election timeout. This server
    /// continues to lead.
    TransferTimedOut,
}
