//! The scenes of `cargo lab explore hash-ring` for stages 4 to 6, and the paths that were saved in
//! them.

mod invariants;
pub(crate) mod support {
    mod common;
    pub use common::*;
}

use hash_ring::{Answering, Cast, Op, Report};
use node::Addr;
use sim::internal::interactive::{self, Scene};
use sim::{grade, ms};
use std::time::Duration;
use support::*;

/// Returns the requests that these instances' programs can send to `to`.
fn programs(to: Addr, addrs: &[Addr]) -> Vec<(Addr, Op)> {
    let of = |addr: &Addr| {
        let addr = *addr;
        let ops = [register(addr), beat(addr), report(addr, Report::Fail), deregister(addr)];
        ops.map(|op| (to, op))
    };
    addrs.iter().flat_map(of).collect()
}

/// Returns the requests that users can send, and the faults that backends can have.
fn traffic() -> Vec<(Addr, Op)> {
    let mut asks: Vec<(Addr, Op)> = (0..3).map(|key| (FRONT, get(key))).collect();
    asks.push((FRONT, post(0)));
    for addr in WEBS {
        asks.extend([
            (addr, Op::Answering(Answering::Silent)),
            (addr, Op::Answering(Answering::Refusing)),
            (addr, Op::Answering(Answering::Yes)),
            (addr, Op::Registered(false)),
            (addr, Op::Registered(true)),
        ]);
    }
    asks
}

fn scenes() -> Vec<Scene<Cast>> {
    let step = ms(100);
    // In the explorer, a message or a timer can be delayed indefinitely.
    let patient = Duration::from_secs(3_600);
    let truth = || RegistryTruth::of(REGISTRY).unhurried();
    let wake_ups = WakeUps::of(REGISTRY, web()).unhurried();
    let waits = NoBlindWait::of(REGISTRY, WATCHER, web());
    let balancing = balancing();
    let capacity = Capacity::of(balancing.epsilon_permille);
    let members = OnlyMembers::of(REGISTRY, web(), patient);
    let (registry, watch) = ("B-I6 RegistryTruth", "B-I7 WatchConvergence");
    vec![
        Scene::new("registry", alone(), truth())
            .watching([registry])
            .asking(programs(REGISTRY, &[WEB1, WEB2]))
            .timed(step),
        Scene::new("agent", on_a_machine(), truth())
            .watching([registry])
            .asking(programs(AGENT, &[WEB1]))
            .asking([(REGISTRY, deregister(WEB1))])
            .timed(step),
        Scene::new("watch", watched(blocking()), (truth(), wake_ups, waits))
            .watching([registry, watch])
            .asking(programs(REGISTRY, &[WEB1, WEB2]))
            .timed(step),
        Scene::new("balancer", balanced(blocking(), balancing), (capacity, members, truth()))
            .watching(["B-I4 Capacity", registry, "B-I9 SafeRetry"])
            .asking(traffic())
            .timed(step),
    ]
}

#[test]
#[ignore = "answers the page of `cargo lab explore hash-ring`"]
fn by_hand() {
    interactive::serve(&scenes());
}

#[test]
fn saved_paths() {
    grade("saved paths", |t| interactive::saved(t, "hash-ring", &scenes()));
}
