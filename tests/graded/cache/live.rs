//! The scenes for the cache lab's interactive diagrams and puzzles.

pub mod figures;
mod invariants;
mod puzzle_scenes;
mod support {
    pub mod cluster;
    mod common;
    use super::support;
    pub use common::*;
}

use cache::{Cast, CastConfig, Op};
use live::{AnyScene, Fault, Scene};
use node::Addr;
use sim::{Ask, Checker, Scenario, Turn, ms};
use support::cluster::{get, price, put, row};
use support::*;

const WORDING: &str = include_str!("invariants.md");
const PAIR: [Addr; 2] = [A, B];

const OF_LEASES: [&str; 4] =
    ["C-I1 QuiescentCoherence", "C-I1 OwnWrites", "C-I2 LeaseGate", "C-I3 HerdBound"];

/// Adds a client that uses two rows. Every fourth operation is a write, and the rest are reads.
fn browsing(scenario: Scenario<Cast>, node: Addr) -> Scenario<Cast> {
    scenario.client(letter(node), move |turn: &Turn<'_, Cast>| {
        let key = turn.one_of(1, &[row(), price()]).clone();
        let op: Op = if turn.nth % 4 == u64::from(node.0) + 1 { put(&key) } else { get(&key) };
        let after =
            ms(if turn.nth == 0 { 30 * u64::from(node.0) - 25 } else { 30 + turn.draw.below(50) });
        Some(Ask { node, op, after })
    })
}

fn scene(name: &str, scenario: Scenario<Cast>, checker: impl Checker<Cast>) -> Scene<Cast> {
    let scenario = scenario.with_delay(ms(12)..ms(16)).configured(|_, cfg| match cfg {
        CastConfig::Frontend(cfg) => (cfg.ask_again, cfg.retry_after) = (PAUSE, ms(100)),
        _ => {}
    });
    Scene::new(name, ms(20), scenario, checker)
        .asking(&PAIR, "read", "Read the row", |_, _| get(&row()))
        .asking(&PAIR, "write", "Write the row", |_, _| put(&row()))
        .allowing([Fault::Hold])
}

/// Builds a scene with stage 4's checkers.
fn with_leases(name: &str, scenario: Scenario<Cast>) -> AnyScene {
    let checkers = (
        QuiescentCoherence::default(),
        OwnWrites::default(),
        LeaseGate::default(),
        HerdBound::new(INTERVAL),
    );
    scene(name, scenario, checkers).watching_from(WORDING, &OF_LEASES).erased()
}

/// The first scene is the diagram on the lab's first page.
pub fn scenes() -> Vec<AnyScene> {
    [with_leases("browsing", PAIR.into_iter().fold(one_cache(&PAIR), browsing))]
        .into_iter()
        .chain(puzzle_scenes::scenes())
        .collect()
}
