//! The scenarios of the fixtures, by their names.

use crate::replica::{Config, Design, Replica};
use node::Addr;
use sim::example::Highest;
use sim::internal::Aim;
use sim::judge::{Linearizable, Search};
use sim::{After, Ask, Faults, Retries, Scenario, Strike, Turn, ms};

pub const JUDGE: Linearizable<Highest> = Linearizable(Highest);

pub fn scenario(name: &str) -> Scenario<Replica> {
    let plain = Search::probing(|turn, _| (turn.client > 0).then_some(0));
    let crashes = plain.with_crashes();
    let tuned = crashes.echoes_within(ms(80)).asking_each(2).to_the_end(0.6);
    match name {
        "one-node" => searched(1, Design::Right, crashes),
        "two-nodes" => searched(2, Design::Right, crashes),
        "three-nodes" => searched(3, Design::Right, crashes),
        "five-nodes" => searched(5, Design::Right, crashes),
        "no-crashes" => searched(3, Design::Right, plain),
        "shared-first" => searched(4, Design::Right, crashes.sharing(Addr(1))),
        "shared-last" => searched(4, Design::Right, crashes.sharing(Addr(4))),
        "tuned" => searched(3, Design::Right, tuned).with_faults(Faults::all()),
        "never-syncs" => searched(3, Design::NeverSyncs, crashes),
        "overwrites" => searched(3, Design::Overwrites, plain),
        "no-quorum" => searched(3, Design::NoQuorum, crashes),
        "random" => cluster(3, Design::Right).with_faults(every_fault()),
        "random-never-syncs" => cluster(3, Design::NeverSyncs).with_faults(every_fault()),
        _ => panic!("no scenario is called {name}"),
    }
}

fn searched(size: u32, design: Design, search: Search<Replica>) -> Scenario<Replica> {
    let mut scenario = cluster(size, design);
    scenario.internal.search = Some(search);
    scenario
}

fn cluster(size: u32, design: Design) -> Scenario<Replica> {
    let addrs: Vec<Addr> = (1..=size).map(Addr).collect();
    let mut scenario = Scenario::new("toy");
    for addr in &addrs {
        let name = format!("server {}", addr.0);
        let replicas = addrs.clone();
        scenario = scenario.node(*addr, name, "server", Config { design, replicas });
    }
    for (name, step) in [("writer", 101), ("reader A", 0), ("reader B", 0)] {
        let addrs = addrs.clone();
        scenario = scenario.client(name, move |turn: &Turn<'_, Replica>| {
            Some(Ask {
                node: *turn.one_of(1, &addrs),
                op: step * (turn.nth + 1),
                after: ms(turn.draw.below(400)),
            })
        });
    }
    scenario
        .retrying(Retries::new(|_| false).among(&addrs))
        .lasting(ms(3_000), ms(1_000))
        .asking_after_faults(ms(300))
        .may_stay_unanswered()
        .showing_fields()
}

fn every_fault() -> Faults<Replica> {
    let mut faults = Faults {
        power_cut: 0.03,
        postponed_syncs: 0.2,
        node_gone: 0.2,
        link_gone: 0.2,
        cancel: 0.05,
        ..Faults::all()
    };
    for with in [Strike::Isolate, Strike::CrashInHandler, Strike::SlowSync] {
        faults.aimed.push(Aim {
            name: "strike a replica that has a value",
            who: |value| *value > 0,
            with,
            rate: 0.03,
        });
    }
    faults
        .after(After::Answer, Strike::PowerCut, 0.02)
        .after(After::Sync, Strike::Restart, 0.02)
}
