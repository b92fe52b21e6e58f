//! The scenes of `cargo lab explore raft`, and the paths that were saved in them.

mod invariants;
pub(crate) mod support {
    mod common;
    pub use common::*;
}

use dist_raft::{Change, Op, Raft};
use node::Addr;
use sim::internal::interactive::{self, Scene};
use sim::{grade, ms};
use support::*;

/// Pairs each server with each operation.
fn each(servers: &[Addr], ops: &[Op]) -> Vec<(Addr, Op)> {
    let of = |server: &Addr| {
        let server = *server;
        ops.iter().map(move |op| (server, op.clone()))
    };
    servers.iter().flat_map(of).collect()
}

const ELECTED: [&str; 2] = ["G-I1 ElectionSafety", "G-I6 Monotonic"];
const REPLICATED: [&str; 4] = [
    "G-I2 LeaderAppendOnly",
    "G-I3 LogMatching",
    "G-I4 LeaderCompleteness",
    "G-I5 StateMachineSafety",
];

fn scenes() -> Vec<Scene<Raft>> {
    let propose = |text: &str| Op::Propose(text.into());
    let writes = [propose("a"), propose("b")];
    let compact = |index| Op::Compact {
        index: dist_raft::Index(index),
        image: format!("the state after entry {index}").as_str().into(),
    };
    let snapshots = [Op::Watch, propose("a"), compact(2), compact(3)];
    let safety = Safety::default;
    let spare = |change: fn(Addr) -> Change| [S4, S5].map(|s| Op::Change(change(s)));
    let removals = THREE.map(|s| Op::Change(Change::Remove(s)));
    let changes =
        [&spare(Change::AddLearner)[..], &spare(Change::Promote)[..], &removals[..], &writes[..1]]
            .concat();
    let configs = (safety(), UsableConfigs::default());
    let leased = (safety(), FreshReads::default());
    let transfers = THREE.map(Op::Transfer);
    let asks = [&writes[..], &[Op::Read], &transfers[..]].concat();
    vec![
        // Before stage 3 there's no disk, so a server that crashes forgets its vote and its log, no
        // matter what the learner's code does.
        Scene::new("election", manual(1, &THREE), safety()).until_a_crash().watching(ELECTED),
        Scene::new("five", manual(1, &FIVE), safety()).until_a_crash().watching(ELECTED),
        Scene::new("logs", manual(2, &THREE), safety())
            .until_a_crash()
            .watching(ELECTED)
            .watching(REPLICATED)
            .asking(each(&THREE, &writes)),
        Scene::new("disks", manual(3, &THREE), safety())
            .watching(ELECTED)
            .watching(REPLICATED)
            .watching(["G-I7 DurableVote"])
            .asking(each(&THREE, &writes)),
        Scene::new("reads", manual(4, &THREE), (safety(), FreshReads::default()))
            .watching(ELECTED)
            .watching(REPLICATED)
            .watching(["G-I7 DurableVote", "G-I8 FreshReads"])
            .asking(each(&THREE, &[propose("a"), Op::Read])),
        Scene::new("snapshots", manual(5, &THREE), (safety(), Told::default()))
            .watching(ELECTED)
            .watching(REPLICATED)
            .watching(["G-I7 DurableVote"])
            .asking(each(&THREE, &snapshots)),
        Scene::new("members", members(&THREE, &[S4, S5]), configs)
            .watching(ELECTED)
            .watching(REPLICATED)
            .watching(["G-I7 DurableVote", "G-I11 UsableConfigs"])
            .asking(each(&THREE, &changes)),
        Scene::new("clocks", cluster(6, &THREE), leased)
            .watching(ELECTED)
            .watching(REPLICATED)
            .watching(["G-I7 DurableVote", "G-I8 FreshReads"])
            .asking(each(&THREE, &asks))
            .timed(ms(50)),
    ]
}

#[test]
#[ignore = "answers the page of `cargo lab explore raft`"]
fn by_hand() {
    interactive::serve(&scenes());
}

#[test]
fn saved_paths() {
    grade("saved paths", |t| interactive::saved(t, "raft", &scenes()));
}
