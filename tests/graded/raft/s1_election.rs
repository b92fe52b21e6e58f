//! Stage 1: terms, votes, timers. The logs contain only the entries with which the servers start.

mod cluster;
mod first_steps;
mod one_server;
mod runs;
mod short_course;

use crate::support::named::grade;
use crate::support::*;
use dist_raft::{Config, Index, Membership, Msg, RequestVote, Role, Term, Vote};
use node::Addr;
use sim::explore::{Budget, Scope};
use sim::{Faults, Scenario, Strike, ms};
use std::time::Duration;

/// Boots S1 as a member of `servers`, with a log whose entries have these terms.
fn one(servers: &[Addr], log: &[u64]) -> One {
    let cfg =
        Config { initial_log: entries(1, log), ..Config::of_stage(1, servers.iter().copied()) };
    One::boot(S1, cfg)
}

/// Returns the recipient and term of a vote, and whether it was granted, if that's the only message
/// in `sent`.
fn answer(sent: &[(Addr, Msg)]) -> Option<(Addr, Term, bool)> {
    match sent {
        [(to, Msg::Vote(Vote { term, vote_granted }))] => Some((*to, *term, *vote_granted)),
        _ => None,
    }
}

/// Checks that the last handler didn't set the election timer to a fixed time. `when` says which
/// one that was.
#[track_caller]
fn expect_random_timeout(t: &mut sim::Test, server: &One, when: &str) {
    let text = format!(
        "{when}, S1 set its election timer without drawing a new timeout from `election_timeout`. \
         Servers that time out together split the vote"
    );
    t.check(!server.has_fixed_timeout, text);
}
