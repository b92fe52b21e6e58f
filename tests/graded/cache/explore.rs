//! The scenes of `cargo lab explore cache`, for stages 4 and 5, and the paths that were saved in
//! them.

mod invariants;
pub(crate) mod support {
    pub mod cluster;
    mod common;
    use super::support;
    pub use common::*;
}

use cache::{Cast, Op};
use node::Addr;
use sim::grade;
use sim::internal::interactive::{self, Scene};
use support::cluster::*;
use support::*;

/// Returns all combinations of `frontends` and `ops`.
fn each(frontends: &[Addr], ops: &[Op]) -> Vec<(Addr, Op)> {
    let of = |by: &Addr| {
        let by = *by;
        ops.iter().map(move |op| (by, op.clone()))
    };
    frontends.iter().flat_map(of).collect()
}

fn scenes() -> Vec<Scene<Cast>> {
    let leases = (
        QuiescentCoherence::default(),
        OwnWrites::default(),
        LeaseGate::default(),
        HerdBound::new(INTERVAL),
    );
    let followed = (BoundedStaleness::new(TRUST, 10_000), PositionTruth::default());
    let short = keeping(strangers("Servers follow a log that keeps two commits"), 2);
    let shared = cluster("Two clients use two servers and a gutter");
    vec![
        Scene::new("leases", one_cache(&[A, B]), leases)
            .watching(["C-I1 QuiescentCoherence", "C-I1 OwnWrites"])
            .watching(["C-I2 LeaseGate", "C-I3 HerdBound"])
            .asking(each(&[A, B], &[read(), read_old(), write()]))
            .timed(INTERVAL / 2),
        Scene::new("log", short, followed.clone())
            .watching(["C-I1 BoundedStaleness", "C-I1 Position"])
            .asking(each(&[A, B], &[get(&row()), put(&row()), put(&key_of("other"))]))
            .timed(POLL),
        Scene::new("cluster", shared, followed)
            .watching(["C-I1 BoundedStaleness", "C-I1 Position"])
            .asking(each(&[A, B], &[get(&row()), put(&row()), get(&price())]))
            .timed(POLL),
    ]
}

#[test]
#[ignore = "answers the page of `cargo lab explore cache`"]
fn by_hand() {
    interactive::serve(&scenes());
}

#[test]
fn saved_paths() {
    grade("saved paths", |t| interactive::saved(t, "cache", &scenes()));
}
