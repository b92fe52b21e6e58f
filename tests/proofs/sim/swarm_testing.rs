//! `Turn::run` is the same in every turn of a run, and only depends on the seed.

use sim::example::{Highest, SERVER, Server};
use sim::internal::{RunSpec, run};
use sim::prelude::*;
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU32, Ordering};

/// Each client sends the run's choice as its operation.
fn scenario(clients: &[&str], faults: Faults<Server>) -> Scenario<Server> {
    let mut scenario = Scenario::new("swarm").node(SERVER, "server", "server", ());
    for name in clients {
        scenario = scenario.client(*name, |turn| {
            Some(Ask {
                node: SERVER,
                op: turn.run.bits(),
                after: ms(100),
            })
        });
    }
    scenario
        .retrying(Retries::new(|_| false))
        .with_faults(faults)
}

fn crashing() -> Scenario<Server> {
    let faults = Faults {
        crash: 0.2,
        ..Faults::none()
    };
    scenario(&["Ann", "Bob", "Cem"], faults)
}

/// Returns the one operation that all the calls of a run have.
fn choice(scenario: &Scenario<Server>, spec: RunSpec) -> u64 {
    let calls = run(scenario, (), &spec).calls;
    assert!(calls.len() > 1 && calls.iter().all(|call| call.op == calls[0].op));
    calls[0].op
}

/// Fails once there are three calls, and lists their distinct operations.
#[derive(Clone, PartialEq, Eq, Hash)]
struct ListsChoices;

impl Checker<Server> for ListsChoices {
    fn after(&mut self, step: &Step<'_, Server>) -> Result<(), Violation> {
        if step.calls().len() < 3 {
            return Ok(());
        }
        let choices: BTreeSet<_> = step.calls().iter().map(|call| call.op).collect();
        Err(Violation::new("Choices", format!("{choices:?}")))
    }
}

#[test]
fn the_choice_only_depends_on_the_seed() {
    let alone = scenario(&["Ann"], Faults::none());
    let mut seen = BTreeSet::new();
    for seed in 0..20 {
        let spec = || RunSpec::new(seed);
        let wanted = choice(&alone, spec());
        assert_eq!(choice(&crashing(), spec()), wanted);
        assert_eq!(choice(&crashing(), spec().keeping([])), wanted);
        assert_eq!(choice(&crashing(), spec().traced(true)), wanted);
        assert!(seen.insert(wanted), "seed {seed} repeats a choice");
    }
}

#[test]
fn the_choices_key_is_frozen_because_stored_runs_depend_on_it() {
    let wanted = Draw::new(7, Draw::key(106, 0, 0, 0));
    assert_eq!(choice(&crashing(), RunSpec::new(7)), wanted.bits());
}

#[test]
fn a_shrunk_failure_has_the_choice_of_its_seed() {
    fn story(story: &mut Story<Server>) {
        story.ask(0, SERVER, &|turn| turn.run.bits());
        story.prompt(1);
        story.prompt(2);
    }
    let tests: [fn(&mut Test); 3] = [
        |test| drop(test.judge(&[crashing()], ListsChoices, 5)),
        |test| {
            let search = Search::probing(|turn, _| Some(turn.run.bits()));
            test.search(&[crashing()], ListsChoices, search, 1_000);
        },
        |test| test.stories(&[crashing()], ListsChoices, &[story], 1_000),
    ];

    for test in tests {
        let failure = catch_unwind(AssertUnwindSafe(|| grade("Choices", test))).unwrap_err();
        let report = failure.downcast_ref::<String>().unwrap();
        let (_, spec) = report.split_once("--seed ").expect(report);
        let seed = spec.split_whitespace().next().unwrap().parse().unwrap();
        let wanted = choice(&crashing(), RunSpec::new(seed));
        assert!(report.contains(&format!("{{{wanted}}}")), "{report}");
    }
}

#[test]
fn probes_get_the_same_choice_as_the_clients() {
    static PROBES: AtomicU32 = AtomicU32::new(0);
    let search = Search::probing(|turn, _| {
        let choice = turn.run.bits();
        assert!(turn.calls().iter().all(|call| call.op == choice));
        PROBES.fetch_add(u32::from(!turn.calls().is_empty()), Ordering::Relaxed);
        Some(choice)
    });
    grade("Linearizable", |test| {
        test.search(&[crashing()], Linearizable(Highest), search, 5_000);
    });
    assert!(PROBES.load(Ordering::Relaxed) > 0);
}

#[test]
fn scripts_and_the_explorer_never_give_a_client_a_turn() {
    let scenario = scenario(&[], Faults::none()).client("Ann", |_| panic!("Ann got a turn"));
    grade("No turns", |test| {
        test.script(&scenario, (), |script| {
            let call = script.op(SERVER, 7);
            script.run_for(ms(1_000));
            script.expect_eq(script.answer(call).copied(), Some(7), "the response");
        });
        test.explore(&scenario, (), &Scope::new().client([(SERVER, 7)]));
    });
}
