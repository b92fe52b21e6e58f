//! The scenes for the two-phase commit lab's interactive diagrams and puzzles.

mod invariants;
mod puzzle_scenes;
mod support {
    mod common;
    pub use common::*;
}

use dist_commit::{Action, Cast, CastConfig, Op};
use live::{AnyScene, Fault, Scene};
use sim::{Ask, Scenario, Turn, ms};
use support::*;

const WORDING: &str = include_str!("invariants.md");
const INVARIANTS: [&str; 7] = [
    "F-I1 Agreement",
    "F-I3 Validity",
    "F-I4 ClientTruth",
    "F-I5 WAL rule",
    "F-I6 HoldLocks",
    "F-I8 Conservation",
    "F-I9 SafeForget",
];

/// A coordinator and two banks of stage 4, on a network that is slow enough to watch.
fn banks() -> Scenario<Cast> {
    let mut scenario = coordinated(4, &[A, B]).titled("A coordinator and two banks");
    scenario.places.retain(|place| place.addr != CLIENT);
    scenario.with_delay(ms(14)..ms(18)).configured(|_, cfg| match cfg {
        CastConfig::Coordinator(cfg) => cfg.patience = ms(200),
        CastConfig::Participant(cfg) => cfg.silence = ms(250),
        _ => {}
    })
}

/// Adds a client that moves money between the banks, in one direction and then in the other.
fn transferring(scenario: Scenario<Cast>) -> Scenario<Cast> {
    scenario.client("client", |turn: &Turn<'_, Cast>| {
        let (from, to) = if turn.nth.is_multiple_of(2) { (A, B) } else { (B, A) };
        let (amount, which) = (*turn.one_of(1, &[10, 20, 30]), *turn.one_of(2, &[0, 1]));
        let op = Op::Run(vec![
            on(from, which, Action::Add(-amount)),
            on(to, which, Action::Add(amount)),
        ]);
        Some(Ask { node: COORDINATOR, op, after: ms(if turn.nth == 0 { 5 } else { 70 }) })
    })
}

fn scene(name: &str, scenario: Scenario<Cast>) -> AnyScene {
    let always: (Agreement, Validity, ClientTruth, Promise, SafeForget) = Default::default();
    let audit = |_, _| Op::Run(dist_commit::audit(&all_accounts(&[A, B])));
    Scene::new(name, ms(22), scenario, (always, Conservation { accounts: 4, total: 4 * START }))
        .watching_from(WORDING, &INVARIANTS)
        .asking(&[COORDINATOR], "transfer", "Transfer 10 from A to B", |_, _| transfer(A, B, 10))
        .asking(&[COORDINATOR], "overdraw", "Transfer 1,000 from B to A", |_, _| {
            transfer(B, A, 1_000)
        })
        .asking(&[COORDINATOR], "audit", "Read all accounts", audit)
        .allowing([COORDINATOR, A, B].map(Fault::Stall))
        .erased()
}

/// The first scene is the diagram on the lab's first page.
pub fn scenes() -> Vec<AnyScene> {
    [scene("transferring", transferring(banks()))]
        .into_iter()
        .chain(puzzle_scenes::scenes())
        .collect()
}
