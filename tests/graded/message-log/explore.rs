//! The scenes of `cargo lab explore message-log`, and the paths that were saved in them.

mod invariants;
pub(crate) mod support {
    mod common;
    pub use common::*;
}

use dist_message_log::{Cast, Op};
use node::Addr;
use sim::internal::interactive::{self, Scene};
use sim::{grade, ms};
use support::*;

fn scenes() -> Vec<Scene<Cast>> {
    let group: (OneOwner, ProcessedFirst) = Default::default();
    let mut asks: Vec<(Addr, Op)> = Vec::new();
    for member in [A, B] {
        asks.extend([(member, Op::Poll), (member, Op::Commit)]);
    }
    for broker in [S1, S2] {
        asks.push((broker, produce("order")));
    }
    let log: (Committed, LogMatching, NoUnread) = Default::default();
    let all = [S1, S2, S3];
    let elections = all.map(|broker| (CONTROLLER, Op::Elect(broker)));
    let records = all.map(|broker| (broker, produce("pay")));
    vec![
        Scene::new("replication", brokers(4, 2, &all), log)
            .watching(["E-I1 CommittedDurable", "E-I2 LogMatching", "E-I3 NoUnread"])
            .asking(records.into_iter().chain(elections)),
        Scene::new("group", consuming(&[A, B], 2), group)
            .watching(["E-I6 GroupFence", "E-I7 ProcessedBeforeCommit"])
            .asking(asks)
            .timed(ms(50)),
    ]
}

#[test]
#[ignore = "answers the page of `cargo lab explore message-log`"]
fn by_hand() {
    interactive::serve(&scenes());
}

#[test]
fn saved_paths() {
    grade("saved paths", |t| interactive::saved(t, "message-log", &scenes()));
}
