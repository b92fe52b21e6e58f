//! The search: what it finds is an ordinary run, and it stays within the world that its scenario allows.

use crate::highest::{Design, Highest, Op};
use crate::judge::{JUDGE, scenario};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use sim::explore::Scope;
use sim::internal::trace::Kind;
use sim::internal::{Outcome, RunSpec, parse_keys, print_keys, run, shrink};
use sim::judge::Search;
use sim::{
    Ask, Checker, Event, FaultKey, FaultKind, Faults, Retries, Scenario, Step, Turn, Violation,
    grade, ms,
};
use std::sync::Arc;

const SEEDS: u64 = 60;

fn search() -> Search<Highest> {
    Search::probing(|turn, _| (turn.client == 1).then_some(Op::Read))
}

/// No fault happens but those of the search.
fn searched(design: Design, search: Search<Highest>) -> Scenario<Highest> {
    let mut scenario = scenario(design, Faults::none());
    scenario.internal.search = Some(search);
    scenario
}

fn traced(
    scenario: &Scenario<Highest>,
    seed: u64,
    kept: Option<Vec<FaultKey>>,
) -> Outcome<Highest> {
    let spec = RunSpec {
        seed,
        kept,
        trace: true,
        hash: false,
    };
    run(scenario, JUDGE, &spec)
}

fn failures(scenario: &Scenario<Highest>) -> Vec<(u64, Outcome<Highest>)> {
    let outcome = |seed| {
        let spec = RunSpec {
            seed,
            ..RunSpec::default()
        };
        (seed, run(scenario, JUDGE, &spec))
    };
    let all = (0..SEEDS).map(outcome);
    all.filter(|(_, it)| it.failure.is_some()).collect()
}

#[test]
fn the_right_design_passes() {
    grade("Linearizable", |t| {
        let scenarios = [Faults::none(), Faults::all()].map(|it| scenario(Design::Right, it));
        t.search(&scenarios, JUDGE, search().with_crashes(), 60_000);
    });
}

#[test]
fn the_right_design_passes_comebacks() {
    grade("Linearizable", |t| {
        let search = search().aiming_at_old_answers().with_crashes();
        t.search(
            &[scenario(Design::Right, Faults::none())],
            JUDGE,
            search,
            20_000,
        );
    });
}

#[test]
fn a_lost_write_is_found_only_with_crashes() {
    assert!(failures(&searched(Design::NeverSyncs, search())).is_empty());
    let found = failures(&searched(Design::NeverSyncs, search().with_crashes()));
    let in_probes = found.iter().filter(|(_, outcome)| {
        let mut faults = outcome.faults.iter();
        faults.any(|key| key.kind == FaultKind::Probe)
    });
    assert!(in_probes.count() >= 5, "{} failures", found.len());
}

#[test]
fn a_failure_in_a_copy_replays_from_its_keys_and_shrinks() {
    let scenario = Arc::new(searched(Design::NeverSyncs, search().with_crashes()));
    let found = failures(&scenario);
    let mut lengths = Vec::new();
    for (seed, outcome) in found {
        let kept = parse_keys(&print_keys(&outcome.faults)).unwrap();
        let again = traced(&scenario, seed, Some(kept));
        assert_eq!(again.calls, outcome.calls, "seed {seed}");
        let at = |outcome: &Outcome<Highest>| outcome.failure.as_ref().map(|it| it.at);
        assert_eq!(at(&again), at(&outcome), "seed {seed}");
        let shrunk = shrink(&scenario, &JUDGE, seed, &outcome).unwrap();
        lengths.push(shrunk.faults());
        let trace = traced(&scenario, seed, Some(shrunk.kept)).trace.unwrap();
        assert!(trace.violation.is_some(), "seed {seed}");
    }
    // Shrinking ends where no single fault can be left out, so a few runs stay longer.
    lengths.sort_unstable();
    assert!(lengths[lengths.len() / 2] <= 4, "{lengths:?}");
}

#[test]
fn no_echo_is_too_old_and_no_fault_too_late() {
    let oldest = ms(80);
    let scenario = searched(Design::Right, search().with_crashes().echoes_within(oldest));
    let (horizon, mut echoes) = (scenario.horizon.as_micros() as u64, 0);
    for seed in 0..SEEDS {
        let events = traced(&scenario, seed, None).trace.unwrap().events;
        for event in &events {
            let is_fault = matches!(event.k, Kind::Dup | Kind::Crash | Kind::Part | Kind::Pause);
            assert!(!is_fault || event.t <= horizon, "seed {seed}: {event:?}");
            if event.k == Kind::Dup {
                let sent = events
                    .iter()
                    .find(|it| it.k == Kind::Send && it.id == event.of);
                let age = u128::from(event.t - sent.unwrap().t);
                assert!(
                    (1_000..=oldest.as_micros()).contains(&age),
                    "seed {seed}: {age}"
                );
                echoes += 1;
            }
        }
    }
    assert!(echoes > 0);
}

/// Stores a random number in two files, one after the other, and answers with it. It also sends itself ever larger numbers.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Gambler;

impl Node for Gambler {
    type Config = ();
    type Msg = u32;
    type Timer = ();
    type Op = ();
    type Ret = u32;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let [a, b] = ["a", "b"].map(|file| node::load::<_, u32>(&cx.disk(), file));
        assert_eq!(a, b, "the files differ");
        Gambler
    }
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, (): ()) {
        let number = cx.choose(u32::MAX);
        for file in ["a", "b"] {
            node::save(&mut cx.disk(), file, &number);
            cx.disk().sync(file);
        }
        cx.ret(id, number);
        cx.send(cx.me(), 0);
    }
    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, count: u32) {
        if count < 200 {
            cx.send(from, count + 1);
        }
    }
    fn on_timer(&mut self, _: &mut Ctx<'_, Self>, (): ()) {}
    fn view(&self, _: LocalTime) {}
}

fn gambler() -> Scenario<Gambler> {
    let (node, op, after) = (Addr(1), (), ms(100));
    Scenario::new("toy")
        .node(node, "gambler", "gambler", ())
        .client("client", move |_: &Turn<'_, Gambler>| {
            Some(Ask { node, op, after })
        })
        .retrying(Retries::new(|_| false))
        .lasting(ms(1_500), ms(100))
}

#[test]
fn a_handler_crashes_between_its_syncs() {
    let mut scenario = gambler();
    scenario.internal.search = Some(Search::probing(|_, _| Some(())).with_crashes());
    let failure = |seed| {
        let spec = RunSpec {
            seed,
            ..RunSpec::default()
        };
        run(&scenario, (), &spec).failure
    };
    let found = (0..SEEDS)
        .find_map(failure)
        .expect("a crash parts the files");
    assert!(found.violation.message.contains("the files differ"));
}

/// No answer is above this number.
#[derive(Clone, PartialEq, Eq, Hash)]
struct AtMost(u32);

impl Checker<Gambler> for AtMost {
    fn after(&mut self, step: &Step<'_, Gambler>) -> Result<(), Violation> {
        match step.event {
            Event::Ret { ret, .. } if *ret > self.0 => Err(Violation::new("AtMost", "too large")),
            _ => Ok(()),
        }
    }
}

fn search_orders(most: u32) {
    let scope = Scope::new().client([(Addr(1), ())]).limit(100);
    grade("AtMost", |t| {
        t.search_orders(&gambler(), AtMost(most), &scope)
    });
}

#[test]
fn more_states_than_the_limit_are_no_failure_of_a_design() {
    search_orders(u32::MAX);
}

#[test]
#[should_panic(expected = "AtMost: too large")]
fn the_replay_of_an_order_draws_the_same_number() {
    search_orders(0);
}
