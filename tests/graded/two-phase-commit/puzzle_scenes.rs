//! The scenes of the puzzles in `tests/graded/two-phase-commit/puzzles`.

use crate::support::*;
use dist_commit::{Cast, CastConfig, Msg, Op, SqlResult};
use live::{AnyScene, Fault, Scene};
use node::Addr;
use sim::internal::Map;
use sim::{Checker, Event, Scenario, Step, Violation, ms};

const AGREEMENT: &str = "F-I1 Agreement";
const NO_ORPHAN: (&str, &str) = (
    "NoOrphan",
    "If a transaction stays prepared in a database, its driver asks the coordinator about it.",
);

pub fn scenes() -> Vec<AnyScene> {
    let votes = ["F-I5 WAL rule", "F-I6 HoldLocks"];
    let sum = ["F-I8 Conservation"];
    vec![
        transfers("votes", banks(3, "Two banks vote"), Promise::default())
            .watching_from(crate::WORDING, &votes)
            .erased(),
        transfers("decision", banks(3, "A coordinator decides"), Agreement::default())
            .watching_from(crate::WORDING, &[AGREEMENT])
            .allowing([Fault::Stall(COORDINATOR)])
            .erased(),
        transfers(
            "audit",
            banks(4, "Transfers and audits"),
            Conservation { accounts: 4, total: 400 },
        )
        .watching_from(crate::WORDING, &sum)
        .asking(&[COORDINATOR], "audit", "Audit all accounts", |_, _| {
            Op::Run(dist_commit::audit(&all_accounts(&[A, B])))
        })
        .erased(),
        transfers("databases", databases(), NoOrphan::default()).watching(&[NO_ORPHAN]).erased(),
    ]
}

fn banks(stage: u32, title: &str) -> Scenario<Cast> {
    slow(coordinated(stage, &[A, B]), title)
}

fn databases() -> Scenario<Cast> {
    slow(over_databases([SERVER_A, SERVER_B]), "Two drivers and their databases")
}

/// Slows the network down, and lengthens the timeouts to match.
fn slow(scenario: Scenario<Cast>, title: &str) -> Scenario<Cast> {
    let mut scenario = scenario.titled(title).with_delay(ms(30)..ms(35));
    scenario.places.retain(|place| place.addr != CLIENT);
    scenario.configured(|_, cfg| match cfg {
        CastConfig::Coordinator(cfg) => (cfg.patience, cfg.repeat_every) = (ms(600), ms(400)),
        CastConfig::Participant(cfg) => (cfg.silence, cfg.lock_patience) = (ms(500), ms(500)),
        _ => {}
    })
}

/// Builds a scene in which the coordinator only runs a transfer when the player asks for one.
fn transfers(name: &str, scenario: Scenario<Cast>, checker: impl Checker<Cast>) -> Scene<Cast> {
    Scene::new(name, ms(70), scenario, checker).asking(
        &[COORDINATOR],
        "transfer",
        "Transfer 10 from A to B",
        |_, _| transfer(A, B, 10),
    )
}

/// Counts how many times in a row each driver has found a prepared transaction without asking about
/// it. `Resolve` won't do here, because it only applies once the faults have stopped, and a player
/// can always add more.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct NoOrphan(Map<Addr, u32>);

/// Enough for a coordinator that remembers the transaction to end it by itself.
const SWEEPS: u32 = 5;

impl Checker<Cast> for NoOrphan {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let found = self.0.entry(step.node).or_default();
        match step.event {
            Event::Message { msg: Some(Msg::Result(_, _, SqlResult::Prepared(names))), .. } => {
                *found = if names.is_empty() { 0 } else { *found + 1 };
            }
            Event::Sent { msg: Msg::Inquiry(_), .. } | Event::Crash => *found = 0,
            _ => {}
        }
        if *found < SWEEPS {
            return Ok(());
        }
        let text = format!(
            "the driver found a prepared transaction {SWEEPS} times and never asked about it"
        );
        Err(Violation::new(NO_ORPHAN.0, text).at([step.node]))
    }
}
