//! The scenes of `cargo lab explore two-phase-commit`, and the paths that were saved in them.

mod invariants;
pub(crate) mod support {
    mod common;
    pub use common::*;
}

use dist_commit::Cast;
use sim::grade;
use sim::internal::interactive::{self, Scene};
use support::*;

fn scenes() -> Vec<Scene<Cast>> {
    let always: (Agreement, Validity, ClientTruth) = Default::default();
    let transfers = [transfer(A, B, 10), transfer(B, A, 20)];
    vec![
        Scene::new("transfer", coordinated(3, &[A, B]), always)
            .watching(["F-I1 Agreement", "F-I3 Validity", "F-I4 ClientTruth"])
            .asking(transfers.map(|transfer| (COORDINATOR, transfer))),
    ]
}

#[test]
#[ignore = "answers the page of `cargo lab explore two-phase-commit`"]
fn by_hand() {
    interactive::serve(&scenes());
}

#[test]
fn saved_paths() {
    grade("saved paths", |t| interactive::saved(t, "two-phase-commit", &scenes()));
}
