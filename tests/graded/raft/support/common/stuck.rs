//! Checks for things that should have happened by now.
//!
//! A failed check normally names its test's invariant. That would be misleading when the cluster is
//! merely stuck, so these name [`PROGRESS`] or [`STABLE_LEADER`] instead. [`Compare`] does the same
//! for a missing reply or a missing leader.

use super::plain::describe_mismatch;
use super::{Compare, Plain, Server, same, see};
use dist_raft::Index;
use node::{Addr, OpId};
use sim::Script;
use std::fmt::{Debug, Display};

/// The invariant that a missing reply, commit or entry breaks.
pub const PROGRESS: &str = "G-I13 Progress";
/// The invariant that a missing leader breaks.
pub const STABLE_LEADER: &str = "G-I10 StableLeader";

/// Returns the reply to `id`, which `server` should have sent by now. `request` describes it, as in
/// "a read".
#[track_caller]
pub fn reply<N: Server>(
    w: &mut Script<N>,
    server: Addr,
    id: OpId,
    request: impl Display,
) -> N::Ret {
    let reply = w.answer(id).cloned();
    w.expect_of(PROGRESS, reply.is_some(), format!("{server} never answered {request}"));
    reply.expect("a failed check ends the script")
}

/// Checks that `server` has committed up to exactly `wanted`.
#[track_caller]
pub fn commits<N: Server>(w: &mut Script<N>, server: Addr, wanted: Index, message: impl Display) {
    let seen = see(w, server).commit_index;
    if seen.0 < wanted.0 {
        catches_up(w, seen, wanted, message);
    } else {
        w.same(seen, wanted, message);
    }
}

/// Compares a state that a server only has once it has caught up with its leader. The script's
/// checkers watch for anything worse than lagging behind.
#[track_caller]
pub fn catches_up<N: Server, T: Plain + Debug>(
    w: &mut Script<N>,
    seen: T,
    wanted: T,
    message: impl Display,
) {
    w.expect_of(PROGRESS, same(&seen, &wanted), describe_mismatch(message, &seen, &wanted));
}
