//! The requests of a state machine to [`crate::Raft`], and the answers. Given.
//!
//! Raft is a node inside another node, the state machine: [`crate::Kv`], or the one of the server.
//! The state machine calls it through `cx.scope` and gets the answers there. A simulation can also
//! run [`crate::Raft`] alone; then the clients of the simulation send these requests.

use crate::entry::{Command, Index, Membership, Term};
use node::Addr;

/// A request of the state machine.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Op {
    /// Asks for all reports: [`Ret::Role`], [`Ret::Install`] and [`Ret::Committed`]. The state
    /// machine sends this once, directly after `scope_boot`. There is no last answer.
    Watch,
    /// Appends a command to the log. The answer comes at once: [`Ret::Accepted`] or
    /// [`Ret::NotLeader`]. When the command is committed, [`Ret::Committed`] reports it with the
    /// same index *and the same term*.
    Propose(Command),
    /// Asks from which index on the state is new enough for a read (§8, thesis §6.4). The answer is
    /// [`Ret::ReadAt`] as soon as it is certain that this server was still the leader after the
    /// request, or [`Ret::NotLeader`].
    Read,
    /// Gives Raft an image of the state, which contains everything up to `index`, so that the log
    /// before it can be deleted. The answer [`Ret::Compacted`] comes at once. If `index` is not
    /// applied yet, or is already in the snapshot, nothing changes. The same holds on a server that
    /// has joined later and does not know the members as of `index`.
    Compact {
        /// The last index that is in the image.
        index: Index,
        /// The image.
        image: Command,
    },
    /// Changes the members (thesis §4.1). The answer is [`Ret::Changed`] when the change is
    /// committed, [`Ret::Refused`] at once, or [`Ret::NotLeader`].
    Change(Change),
    /// Hands over the leadership to this voter (thesis §3.10). The answer is [`Ret::Transferred`],
    /// [`Ret::Refused`] or [`Ret::NotLeader`].
    Transfer(Addr),
}

/// One change of the members.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Change {
    /// Adds a server that receives the log and does not vote.
    AddLearner(Addr),
    /// Makes a learner that has caught up a voter.
    Promote(Addr),
    /// Makes a server a voter at once, however little of the log it has.
    AddVoter(Addr),
    /// Removes a server. It can never return under this address.
    Remove(Addr),
}

/// An answer to the state machine.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Ret {
    /// To [`Op::Watch`]: this entry is committed. These reports come in the order of the log, and
    /// each entry is reported once after a boot. They begin with the index after the last
    /// [`Ret::Install`], or with 1.
    Committed {
        /// The index of the entry.
        index: Index,
        /// The term of the entry.
        term: Term,
        /// The command; `None` if the entry has none.
        command: Option<Command>,
    },
    /// To [`Op::Watch`]: the state is now this image. This is reported when the leader has sent a
    /// snapshot, and directly after the request if there is a snapshot on the disk.
    Install {
        /// The last index that is in the image.
        index: Index,
        /// The term of that entry.
        term: Term,
        /// The image, as it was given to [`Op::Compact`].
        image: Command,
    },
    /// To [`Op::Watch`]: the term, the leader, or the role of this server has changed.
    Role {
        /// The leader, if it is known.
        leader: Option<Addr>,
        /// The current term.
        term: Term,
        /// Whether this server is the leader.
        mine: bool,
    },
    /// To [`Op::Propose`]: the command is in the log of this leader. It can still be lost.
    Accepted {
        /// The index of its entry.
        index: Index,
        /// The term of its entry.
        term: Term,
    },
    /// To every request except [`Op::Watch`] and [`Op::Compact`]: this server is not the leader, is
    /// no longer the leader, or is handing over its leadership. A change that gets this answer may
    /// still be committed.
    NotLeader {
        /// The server to ask next.
        hint: Option<Addr>,
    },
    /// To [`Op::Read`]: a state that contains everything up to this index is new enough.
    ReadAt {
        /// The index.
        index: Index,
    },
    /// To [`Op::Compact`]: done, or there was nothing to do.
    Compacted,
    /// To [`Op::Change`]: the change is committed.
    Changed {
        /// The index of its entry.
        index: Index,
        /// The members now.
        membership: Membership,
    },
    /// To [`Op::Transfer`]: a later term has begun, and this server has stepped down. The target
    /// usually wins that term, but it can fail first. [`Ret::Role`] reports the winner.
    Transferred,
    /// To [`Op::Change`] and [`Op::Transfer`]: nothing was changed, for this reason.
    Refused(Refusal),
}

/// Why a change or a transfer was refused.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Refusal {
    /// The previous change is not committed yet. Retry later.
    ChangePending,
    /// The leader has not committed an entry of its own term yet. Retry later.
    NoCommitInTerm,
    /// The server already has this role.
    AlreadyThere,
    /// The server is not a member, or does not have the role that the change needs.
    NotThere,
    /// The server was removed before. Give the new server another address.
    WasRemoved,
    /// The learner lags too far behind. Retry later.
    NotCaughtUp,
    /// The server is the last voter.
    LastVoter,
    /// The other server did not take over within an election timeout. This server continues to
    /// lead.
    TransferTimedOut,
}
