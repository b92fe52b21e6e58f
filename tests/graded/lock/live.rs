//! The scenes of the lock lab's interactive diagrams and puzzles.

pub mod figures;
mod invariants;
mod puzzle_scenes;
mod support {
    mod common;
    pub use common::*;
}

use dist_lock::{Cast, CastConfig, Ret};
use live::{AnyScene, Fault, Scene};
use node::Addr;
use sim::{Ask, Checker, Scenario, Turn, ms};
use support::*;

const WORDING: &str = include_str!("invariants.md");
const PAIR: [Addr; 2] = [A, B];

const FENCING: &str = "D-I2 Fencing";
const OWNERSHIP: &str = "D-I3 Ownership";
const NO_RESURRECTION: &str = "D-I7 NoResurrection";

/// Slows the network down enough to watch, and lengthens the clients' timeouts to match.
fn slow(scenario: Scenario<Cast>, title: &str) -> Scenario<Cast> {
    scenario.titled(title).with_delay(ms(80)..ms(110)).configured(|_, cfg| match cfg {
        CastConfig::Client(cfg) => cfg.patience = ms(800),
        CastConfig::Session(cfg) => (cfg.retry_after, cfg.patience) = (ms(300), ms(800)),
        CastConfig::Storage(cfg) => cfg.write_time = ms(100),
        _ => {}
    })
}

/// Adds an application that repeatedly locks, writes twice, unlocks and pauses.
fn working(scenario: Scenario<Cast>, node: Addr) -> Scenario<Cast> {
    scenario.client(letter(node), move |turn: &Turn<'_, Cast>| {
        let writes = turn.past().take_while(|call| call.answer() == Some(&Ret::Written)).count();
        let (op, after) = match (locked(turn.last_answer()), writes) {
            (true, _) | (_, 1) => (write(&format!("{} {}", letter(node), turn.nth)), ms(150)),
            (_, 2) => (unlock(), ms(150)),
            _ if turn.nth == 0 => (lock(), ms(400 * u64::from(node.0) - 350)),
            _ => (lock(), ms(400 + turn.draw.below(500))),
        };
        Some(Ask { node, op, after })
    })
}

fn scene(name: &str, scenario: Scenario<Cast>, checker: impl Checker<Cast>) -> Scene<Cast> {
    Scene::new(name, ms(150), scenario, checker)
        .asking(&PAIR, "lock", "Lock", |_, _| lock())
        .asking(&PAIR, "unlock", "Unlock", |_, _| unlock())
        .allowing([Fault::Hold])
}

/// A scene with the storage of stage 3.
fn with_storage(name: &str, scenario: Scenario<Cast>) -> AnyScene {
    scene(name, scenario, (Fencing::default(), Ownership::default(), NoResurrection::default()))
        .watching_from(WORDING, &[FENCING, OWNERSHIP, NO_RESURRECTION])
        .asking(&PAIR, "write", "Write", |client, _| write(&format!("from {}", letter(client))))
        .erased()
}

/// Returns all the scenes, starting with the diagram on the lab's first page.
pub fn scenes() -> Vec<AnyScene> {
    let storage = slow(fenced(&PAIR), "Two clients, a lock server, and storage");
    [with_storage("working", PAIR.into_iter().fold(storage, working))]
        .into_iter()
        .chain(puzzle_scenes::scenes())
        .collect()
}
