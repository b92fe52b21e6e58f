//! Stage 2: AppendEntries on both sides, and the commit rule. Everything is in memory, so no server
//! crashes.

mod cluster;
mod first_steps;
mod one_server;
mod reports;
mod runs;
mod short_course;

use crate::support::named::grade;
use crate::support::*;
use dist_raft::{
    AppendResult, Appended, Config, Entry, Index, Msg, Op, Payload, Ret, Role, Term, Timer,
};
use node::Addr;
use sim::explore::{Budget, Scope};
use sim::{Faults, Strike, ms};
use std::time::Duration;

/// Boots `me` as a member of `servers`, with a log whose entries have these terms.
fn one(me: Addr, servers: &[Addr], log: &[u64]) -> One {
    let cfg =
        Config { initial_log: entries(1, log), ..Config::of_stage(2, servers.iter().copied()) };
    One::boot(me, cfg)
}

/// S1 has proposed e2 in term 2, and S3 has proposed e3 in term 3; no other server has these
/// entries. S1 leads term 4 and has sent e2 to S2. S1 and S3 cannot reach each other.
fn up_to_figure_8(w: &mut Play) {
    lead(w, S2, 1);
    lead(w, S1, 2);
    w.isolate(S1);
    propose(w, S1, "e2");
    beat(w, S1);
    lead(w, S3, 3);
    w.isolate(S3);
    propose(w, S3, "e3");
    beat(w, S3);
    w.heal_link(S1, S2);
    w.heal_link(S2, S1);
    lead(w, S1, 4);
    beat(w, S1);
    catches_up(w, commands(&see(w, S2)), vec!["e2".to_string()], "S2's log after S1 has sent e2");
}
