//! What `raft-server` and `log-server` both need to know about the Raft that they contain.
//!
//! Each of them includes this file as a module. It can't be part of the Raft lab, because
//! `raft-server` also has to compile with a learner's copy of that lab from an earlier release.

use dist_raft::Msg;

/// The directory of Raft's files, inside the node's own.
pub const DIR: &str = "raft/";
/// The term and the vote.
pub const VOTE: &str = "raft/vote";
/// The entries after the snapshot.
pub const LOG: &str = "raft/log";
/// The snapshot.
pub const SNAPSHOT: &str = "raft/snapshot";

/// Whether the sender of `msg` acts as a leader, or tries to become one.
pub fn wants_to_lead(msg: &Msg) -> bool {
    use Msg::{AppendEntries, InstallSnapshot, PreVote, RequestVote};
    matches!(
        msg,
        PreVote(_) | RequestVote(_) | AppendEntries(_) | InstallSnapshot(_)
    )
}
