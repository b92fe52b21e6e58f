//! The file names and helpers that `raft-server` and `log-server` share for their inner Raft.
//!
//! Each of them includes this file as a module. It can't be part of the Raft lab, because
//! `raft-server` also has to compile with a learner's copy of that lab from an earlier release.

#[path = "admission.rs"]
pub mod admission;

use dist_raft::Msg;

/// The directory for Raft's files, relative to the node's data directory.
pub const DIR: &str = "raft/";

/// Returns true if the sender of `msg` is acting as a leader, or trying to become one.
pub fn wants_to_lead(msg: &Msg) -> bool {
    use Msg::{AppendEntries, InstallSnapshot, PreVote, RequestVote};
    matches!(
        msg,
        PreVote(_) | RequestVote(_) | AppendEntries(_) | InstallSnapshot(_)
    )
}
