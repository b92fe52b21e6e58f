//! The scenes of the message log's interactive diagrams and puzzles.

pub mod figures;
mod invariants;
mod puzzle_scenes;
mod support {
    mod common;
    pub use common::*;
}

use dist_message_log::{Cast, CastConfig, Op, Reply, Ret};
use live::{AnyScene, Fault, Scene};
use node::Addr;
use sim::{Ask, Retries, Scenario, Turn, ms};
use support::*;

const WORDING: &str = include_str!("invariants.md");
const BROKERS: [Addr; 3] = [S1, S2, S3];

const OF_REPLICAS: [&str; 3] = ["E-I1 CommittedDurable", "E-I2 LogMatching", "E-I3 NoUnread"];

/// One partition on three brokers, on a network that is slow enough to watch.
fn replicas() -> Scenario<Cast> {
    let scenario =
        lively(4, 2, &BROKERS).titled("One partition on three brokers, and their controller");
    scenario.with_delay(ms(14)..ms(18)).configured(|_, cfg| match cfg {
        CastConfig::Replica(cfg) => {
            (cfg.retry_after, cfg.heartbeat, cfg.lag_max) = (ms(80), ms(90), ms(200))
        }
        CastConfig::Controller(cfg) => cfg.session = ms(250),
        _ => {}
    })
}

/// Adds a producer that appends one record at a time, and tries the next broker after a rejection.
fn producing(scenario: Scenario<Cast>) -> Scenario<Cast> {
    let next = |turn: &Turn<'_, Cast>| {
        let node = turn.past().next().map_or(S1, |call| call.node);
        Some(Ask {
            node,
            op: produce(&format!("order {}", turn.nth + 1)),
            after: ms(80 + turn.draw.below(60)),
        })
    };
    let is_refused = |ret: &Ret| !matches!(ret, Ret::Reply(Reply::Produced { .. }));
    let retries = Retries { pause: ms(40), ..Retries::new(is_refused) };
    scenario.client("producer", next).retrying(retries.among(&BROKERS))
}

fn replicated(name: &str, scenario: Scenario<Cast>) -> AnyScene {
    let mut scene =
        Scene::new(name, ms(25), scenario, <(Committed, LogMatching, NoUnread)>::default())
            .watching_from(WORDING, &OF_REPLICAS)
            .asking(&BROKERS, "append", "Append a record", |_, nth| {
                produce(&format!("pay {}", nth + 1))
            })
            .asking(&BROKERS, "read", "Read the log", |_, _| read(0))
            .allowing([Fault::Hold])
            // The lab's controller stands in for a replicated one.
            .sparing(&[CONTROLLER]);
    for (broker, name) in BROKERS.into_iter().zip(["elect-1", "elect-2", "elect-3"]) {
        let label = format!("Elect broker {}", broker.0);
        scene = scene.asking(&[CONTROLLER], name, &label, move |_, _| Op::Elect(broker));
    }
    scene.erased()
}

/// The first scene is the diagram on the lab's first page.
pub fn scenes() -> Vec<AnyScene> {
    [replicated("producing", producing(replicas()))]
        .into_iter()
        .chain(puzzle_scenes::scenes())
        .collect()
}
