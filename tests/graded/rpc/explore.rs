//! The scenes of `cargo lab explore rpc`, and the paths that were saved in them.

mod support {
    mod common;
    pub use common::*;
}

use dist_rpc::{Config, Op};
use sim::internal::interactive::{self, Scene};
use sim::{grade, ms};
use support::*;

fn scenes() -> Vec<Scene<Observed>> {
    let impatient = Config { max_attempts: 2, max_waiting: 2, deadline: ms(1_000), ..config() };
    let scenes = [
        ("one-client", one_client(config()), vec![(A, 1), (A, 10)]),
        ("two-clients", two_clients(config()), vec![(A, 1), (A, 10), (B, 100), (B, 1_000)]),
        (
            "giving-up",
            one_client(impatient).titled("a client that gives up"),
            vec![(A, 1), (A, 10)],
        ),
    ];
    let scenes = scenes.map(|(name, scenario, calls)| {
        Scene::new(name, scenario, ExactlyOnce::default())
            .watching([AT_MOST_ONCE, REPLY_FIDELITY, COMPLETION, DURABILITY])
            .asking(calls.into_iter().map(|(client, amount)| (client, Op::Add(amount))))
            .timed(ms(100))
    });
    scenes.into()
}

#[test]
#[ignore = "answers the page of `cargo lab explore rpc`"]
fn by_hand() {
    interactive::serve(&scenes());
}

#[test]
fn saved_paths() {
    grade("saved paths", |t| interactive::saved(t, "rpc", &scenes()));
}
