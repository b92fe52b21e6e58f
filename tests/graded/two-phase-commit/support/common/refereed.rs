//! Appoints the referee for a test.

use super::{A, BankRules, CLIENT, COORDINATOR, CoordinatorRules};
use dist_commit::{Coordinator, Participant};
use sim::Test;
use sim::internal::referee::appoint;

/// Like [`sim::grade`], but with rules for the banks and the coordinator. It also names the nodes
/// that a test drives without a scenario, such as a [`Served`](super::Served).
#[track_caller]
pub fn grade(invariant: &'static str, body: impl FnOnce(&mut Test)) {
    appoint::<BankRules, Participant>();
    appoint::<CoordinatorRules, Coordinator>();
    sim::grade(invariant, |t| {
        let names = [(COORDINATOR, "coordinator"), (A, "bank A"), (CLIENT, "client")];
        t.name_nodes(names.map(|(node, name)| (node, name.to_owned())).into());
        body(t);
    });
}
