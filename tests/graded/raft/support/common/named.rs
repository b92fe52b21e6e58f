//! Makes a test's messages call a server `S1`, even if they were formatted from its address `n1`.

use super::{FIVE, RaftRules};
use sim::Test;

/// Like [`sim::grade`], but also names the servers that a test drives without a scenario, such as a
/// [`One`](super::One).
#[track_caller]
pub fn grade(invariant: &'static str, body: impl FnOnce(&mut Test)) {
    sim::internal::referee::appoint::<RaftRules, dist_raft::Raft>();
    sim::grade(invariant, |t| {
        t.name_nodes(FIVE.map(|server| (server, format!("S{}", server.0))).into());
        body(t);
    });
}
