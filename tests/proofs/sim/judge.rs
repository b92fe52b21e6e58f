//! The judge from outside: its clients, its faults, its counters and its report.

use crate::highest::{Design, Highest, NODES, OneCopy, Op, Ret};
use node::Addr;
use sim::internal::{Outcome, RunSpec, run};
use sim::judge::{Linearizable, Progress, operations};
use sim::{After, Ask, Faults, Retries, Scenario, Strike, Turn, grade, ms};

const SEEDS: u64 = 60;
pub const JUDGE: (Linearizable<OneCopy>, Progress) = (
    Linearizable(OneCopy),
    Progress {
        invariant: "Progress",
        within: ms(1_000),
    },
);

pub fn scenario(design: Design, faults: Faults<Highest>) -> Scenario<Highest> {
    let mut scenario = Scenario::new("toy");
    for node in NODES {
        scenario = scenario.node(node, format!("server {}", node.0), "server", design);
    }
    let client = |op: fn(u64) -> Op| {
        move |turn: &Turn<'_, Highest>| {
            let (node, op) = (*turn.one_of(1, &NODES), op(turn.nth + 1));
            Some(Ask {
                node,
                op,
                after: ms(turn.draw.below(200)),
            })
        }
    };
    scenario
        .client("writer", client(Op::Raise))
        .client("reader", client(|_| Op::Read))
        .retrying(Retries::new(|_| false).among(&NODES))
        .lasting(ms(1_500), ms(1_500))
        .asking_after_faults(ms(300))
        .over_the_wire()
        .with_faults(faults)
}

fn with(change: impl FnOnce(&mut Faults<Highest>)) -> Faults<Highest> {
    let mut faults = Faults::none();
    change(&mut faults);
    faults
}

fn cut_after_answers() -> Faults<Highest> {
    Faults::none().after(After::Answer, Strike::PowerCut, 0.3)
}

fn seed(scenario: &Scenario<Highest>, seed: u64) -> Outcome<Highest> {
    run(
        scenario,
        JUDGE,
        &RunSpec {
            seed,
            ..RunSpec::default()
        },
    )
}

/// The invariant that the first failing seed breaks.
fn broken(design: Design, faults: Faults<Highest>) -> Option<String> {
    let scenario = scenario(design, faults);
    let failure = (0..SEEDS).find_map(|number| seed(&scenario, number).failure);
    failure.map(|failure| failure.violation.invariant)
}

#[test]
fn the_right_design_passes_under_every_fault() {
    let all = [
        Faults::all(),
        Faults {
            postponed_syncs: 1.0,
            ..cut_after_answers()
        },
        Faults {
            postponed_syncs: 0.5,
            power_cut: 0.1,
            ..Faults::all()
        },
        Faults {
            node_gone: 1.0,
            ..Faults::network()
        },
        Faults {
            link_gone: 1.0,
            ..Faults::network()
        }
        .after(After::Sync, Strike::Restart, 0.3),
    ];
    grade("Linearizable", |t| {
        let costs = t.judge(
            &all.map(|faults| scenario(Design::Right, faults)),
            JUDGE,
            300,
        );
        t.check_eq(costs.runs, 300, "runs");
    });
}

#[test]
fn only_a_postponed_sync_shows_an_acknowledgement_before_the_sync() {
    assert_eq!(broken(Design::AcksBeforeSync, cut_after_answers()), None);
    let postponed = Faults {
        postponed_syncs: 1.0,
        ..cut_after_answers()
    };
    assert_eq!(
        broken(Design::AcksBeforeSync, postponed).unwrap(),
        "Linearizable"
    );
}

#[test]
fn a_power_cut_shows_a_missing_sync() {
    assert_eq!(broken(Design::NeverSyncs, Faults::network()), None);
    let power = with(|faults| faults.power_cut = 0.1);
    assert_eq!(broken(Design::NeverSyncs, power).unwrap(), "Linearizable");
}

#[test]
fn only_a_node_that_is_gone_shows_a_design_that_needs_all_nodes() {
    assert_eq!(
        broken(Design::NeedsAll, with(|faults| faults.crash = 0.05)),
        None
    );
    let gone = with(|faults| faults.node_gone = 1.0);
    assert_eq!(broken(Design::NeedsAll, gone).unwrap(), "Progress");
}

#[test]
fn a_retired_node_never_restarts_and_clients_leave_it() {
    let retired = |op: &Op, _: &Ret| {
        if *op == Op::Raise(2) {
            vec![Addr(1)]
        } else {
            Vec::new()
        }
    };
    let outcome = seed(
        &scenario(Design::Right, Faults::none()).retiring(retired),
        1,
    );
    assert_eq!(outcome.failure, None);
    let all = operations(&outcome.calls, |_| false);
    let retiring = all.iter().find(|it| *it.op() == Op::Raise(2)).unwrap();
    let later: Vec<_> = all.iter().filter(|it| retiring.precedes(it)).collect();
    assert!(
        later
            .iter()
            .all(|it| it.last.node != Addr(1) && it.answer.is_some())
    );
    assert!(
        later
            .iter()
            .any(|it| it.first.asked.as_micros() > 1_500_000),
        "clients go on"
    );
}

#[test]
fn messages_bytes_and_syncs_are_counted() {
    let mut scenario = scenario(Design::Right, Faults::none());
    scenario.clients.truncate(1);
    grade("Costs", |t| {
        let costs = t.judge(&[scenario], JUDGE, 20);
        let total = costs.total();
        // Three merges and three answers of four bytes each, and a sync on each node.
        let seen =
            [total.messages, total.bytes, total.syncs].map(|count| costs.per_operation(count));
        t.check_eq(seen, [6.0, 24.0, 3.0], "per operation");
        t.check(
            (2.0..10.0).contains(&costs.latency_ms()),
            "two simulated delays",
        );
        t.cost("messages per operation", seen[0], 6.0, &[("majority", 6.0)]);
    });
}

pub fn failure_of(test: impl FnOnce(&mut sim::Test) + std::panic::UnwindSafe) -> String {
    let panic = std::panic::catch_unwind(|| grade("Linearizable", test)).unwrap_err();
    *panic.downcast::<String>().unwrap()
}

#[test]
fn a_cost_above_its_budget_fails() {
    let said = failure_of(|t| t.cost("syncs per operation", 3.5, 3.0, &[]));
    assert!(
        said.contains("syncs per operation: 3.5, but the budget is 3"),
        "{said}"
    );
}

#[test]
fn a_report_draws_only_the_retry_that_its_checker_names() {
    #[derive(Clone, PartialEq, Eq, Hash, Debug)]
    struct NoRetry;
    impl sim::Checker<Highest> for NoRetry {
        fn after(&mut self, step: &sim::Step<'_, Highest>) -> Result<(), sim::Violation> {
            let Some(retry) = step.calls().iter().find(|it| it.retry_of.is_some()) else {
                return Ok(());
            };
            Err(sim::Violation::new("NoRetry", retry.asked.to_string()).about([retry.id]))
        }
    }
    let lossy = || scenario(Design::NeverSyncs, Faults::network());
    let said = failure_of(|t| drop(t.judge(&[lossy()], NoRetry, SEEDS)));
    let asked = said.lines().next().unwrap().trim_start_matches("NoRetry: ");
    assert!(
        said.contains(&format!("asked at {asked}, a retry")),
        "{said}"
    );
}

#[test]
fn a_report_draws_the_two_operations_that_contradict_each_other() {
    let said = failure_of(|t| {
        t.judge(
            &[scenario(Design::NeverSyncs, cut_after_answers())],
            JUDGE,
            SEEDS,
        );
    });
    let lines: Vec<&str> = said.lines().collect();
    assert!(
        lines[1].starts_with("  [=]  ") && lines[1].contains("writer: Raise("),
        "{said}"
    );
    assert!(
        lines[2].starts_with("      [=]") && lines[2].contains("reader: Read → Value(0)"),
        "{said}"
    );
    assert_eq!(
        lines[3], "The faults that remain after shrinking:",
        "{said}"
    );
    assert!(
        lines[4].contains("ms, the power fails")
            && lines[5].ends_with("just after the answer to writer"),
        "{said}"
    );
    let mut lists = lines[1..=5].iter();
    assert!(lists.all(|it| it.chars().count() <= 80), "{said}");
    assert!(
        lines[8].starts_with("  replay: ") && lines.len() == 9,
        "{said}"
    );
}
