//! Checks of our Raft server with etcd's clients, and beside etcd.
//!
//! | file | what is there |
//! |---|---|
//! | `tools.rs`, `down.rs` | `etcdctl`: side by side; while one member is down |
//! | `first.rs`, `crate_client.rs` | the crate `etcd-client`: first contact, and all of it |
//! | `members.rs` | learners, promotion, removal, another leader |
//! | `snapshot.rs`, `alone.rs` | snapshots: etcd's for ours, ours for etcd |
//! | `kill.rs` | `kill -9` of some and of all, damaged files |
//! | `unfinished.rs`, `routes.rs`, `copy.rs` | the server on a lab that ends with stage 4, and on the whole route |
//! | `bench.rs` | ours beside etcd |
//! | `record.rs` | what etcd answers, for the server's own tests |
//! | `proto.rs` | the committed code is what the `.proto` files generate |

mod alone;
mod bench;
mod copy;
mod crate_client;
mod down;
mod first;
mod kill;
mod members;
mod proto;
mod record;
mod routes;
mod snapshot;
mod tools;
mod unfinished;

use crate::outcome::{Check, run_all, run_named};
use crate::raft::history;
use std::process::ExitCode;

/// The checks, by name.
const CHECKS: [(&str, Check); 13] = [
    ("proto", proto::same),
    ("recorded", record::same),
    ("etcdctl", tools::side_by_side),
    ("etcdctl-faults", down::while_one_is_down),
    ("members", members::come_and_go),
    ("snapshot", snapshot::both_ways),
    ("first-contact", first::contact),
    ("etcd-client", crate_client::runs),
    ("history", history::linearizable),
    ("kill-9", kill::rounds),
    ("damage", kill::damaged_files),
    ("stage-4", unfinished::after_stage_4),
    ("whole", routes::whole),
];

/// What is not the exercise.
pub fn run(words: &[&str]) -> ExitCode {
    match words {
        ["bench"] => bench::run(false),
        ["bench", "--quick"] => bench::run(true),
        ["checks", "--no-recording"] => super::recording::run_other_checks(&CHECKS),
        ["record", "--write"] => run_all([("record", record::write as Check)]),
        ["proto", "--write"] => run_all([("proto", proto::write as Check)]),
        _ => run_named(
            &CHECKS,
            words,
            "exercise, bench [--quick], checks --no-recording, record --write, proto --write",
        ),
    }
}
