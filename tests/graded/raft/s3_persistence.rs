//! Stage 3: what survives a crash at any moment.

mod crashes;
mod disk;
mod first_steps;
mod runs;

use crate::support::named::grade;
use crate::support::*;
use dist_raft::{Config, Index, Op, Role, Term};
use node::Addr;
use sim::explore::{Budget, Scope};
use sim::{Faults, Kept, Strike, ms};
use std::time::Duration;

/// More than the number of effects in any handler of these scripts.
const EFFECTS: usize = 10;

/// Makes `server` the leader of some later term.
#[track_caller]
fn lead_on(w: &mut Play, server: Addr) {
    for _ in 0..6 {
        if has_timer(w, server, HEARTBEAT) {
            w.fire(server, &HEARTBEAT);
            w.run_for(MOMENT);
            if see(w, server).leads() {
                return;
            }
        }
        stand(w, server);
        if see(w, server).leads() {
            return;
        }
    }
    w.expect_of(
        STABLE_LEADER,
        false,
        format!("S{} didn't become the leader, even though a majority is running", server.0),
    );
}
