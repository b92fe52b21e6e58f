//! A fault that a report lists matters, has an end and a step, and can be switched off alone.

use crate::highest::{Design, Highest, Op};
use crate::judge::{JUDGE, scenario};
use lab_debugger::TraceFile;
use sim::internal::trace::{Kind, Trace};
use sim::internal::{RunSpec, Takeover, parse_keys, print_keys, run, shrink};
use sim::judge::Search;
use sim::{After, FaultKey, Faults, Scenario, SimTime, Strike, ms};
use std::sync::Arc;

fn searched(design: Design, faults: Faults<Highest>) -> Scenario<Highest> {
    let search = Search::probing(|turn, _| (turn.client == 1).then_some(Op::Read));
    let mut scenario = scenario(design, faults);
    scenario.internal.search = Some(search.with_crashes());
    scenario.internal.focused = true;
    scenario
}

fn replay(scenario: &Scenario<Highest>, seed: u64, kept: Vec<FaultKey>) -> Trace {
    let spec = RunSpec::new(seed).keeping(kept).traced(true);
    run(scenario, JUDGE, &spec).trace.unwrap()
}

/// What each client asks in the phases, without retries.
fn operations(
    scenario: &Scenario<Highest>,
    seed: u64,
    kept: Vec<FaultKey>,
) -> Vec<(Option<u32>, Op)> {
    let mut calls = run(scenario, JUDGE, &RunSpec::new(seed).keeping(kept)).calls;
    calls.retain(|call| {
        call.retry_of.is_none() && call.asked < SimTime::default() + scenario.horizon
    });
    calls.sort_by_key(|call| call.client);
    calls.iter().map(|call| (call.client, call.op)).collect()
}

fn keys(trace: &Trace) -> Vec<FaultKey> {
    parse_keys(&trace.kept.join(",")).unwrap()
}

#[test]
fn a_schedule_is_the_same_run_as_its_phases() {
    for design in [Design::Right, Design::NeverSyncs] {
        let scenario = searched(design, Faults::all());
        for seed in 0..60 {
            let found = run(&scenario, JUDGE, &RunSpec::new(seed));
            let whole = replay(&scenario, seed, found.faults.clone());
            assert_ne!(keys(&whole), found.faults);
            let scheduled = replay(&scenario, seed, keys(&whole));
            assert!(scheduled.events == whole.events, "seed {seed}");
            assert_eq!(scheduled.faults, whole.faults, "seed {seed}");
        }
    }
}

#[test]
fn a_replayed_run_is_recognised_by_the_keys_of_its_phases_and_of_its_schedule() {
    let scenario = searched(Design::Right, Faults::all());
    let phases = run(&scenario, JUDGE, &RunSpec::new(0)).faults;
    let spec = RunSpec::new(0).keeping(phases.clone()).traced(true);
    let outcome = run(&scenario, JUDGE, &spec);
    let file = TraceFile::from_json(&outcome.trace.unwrap().to_json()).unwrap();
    assert!(file.trace.has_keys(&print_keys(&phases)));
    assert!(file.trace.has_keys(&file.trace.kept.join(",")));
    assert!(!file.trace.has_keys("none"));
}

#[test]
fn a_run_that_is_taken_over_lists_a_cut_before_its_first_loss() {
    let mut scenario = scenario(Design::Right, Faults::all());
    scenario.internal.detailed = true;
    let mut without_loss = 0;
    for seed in 0..10 {
        let spec = RunSpec::new(seed).traced(true);
        scenario.internal.takeover = None;
        let whole = run(&scenario, JUDGE, &spec).trace.unwrap();
        let Some(cut) = whole.events.iter().position(|it| it.k == Kind::Part) else {
            continue;
        };
        scenario.internal.takeover = Some(Takeover {
            after: cut + 1,
            choices: Vec::new(),
        });
        let trace = run(&scenario, JUDGE, &spec).trace.unwrap();
        for fault in &trace.faults {
            assert!(!fault.text.contains("rest of the run"), "{}", fault.text);
        }
        let listed = trace.facts.faults.iter().find(|it| it.cuts_links);
        without_loss += usize::from(listed.expect("the cut is listed").lost.is_empty());
    }
    assert!(without_loss > 0);
}

#[test]
fn without_a_listed_fault_the_same_operations_pass() {
    let scenario = Arc::new(searched(Design::NeverSyncs, Faults::none()));
    let mut tried = 0;
    for seed in 0..40 {
        let found = run(&scenario, JUDGE, &RunSpec::new(seed));
        let Some(shrunk) = shrink(&scenario, &JUDGE, seed, &found) else {
            continue;
        };
        let failed = replay(&scenario, seed, shrunk.kept);
        let asked = operations(&scenario, seed, keys(&failed));
        for fault in &failed.faults {
            let removed = parse_keys(&fault.key).unwrap();
            let mut kept = keys(&failed);
            kept.retain(|key| !removed.contains(key));
            let without = replay(&scenario, seed, kept.clone());
            assert_eq!(without.violation, None, "seed {seed}: {}", fault.text);
            assert_eq!(
                operations(&scenario, seed, kept),
                asked,
                "seed {seed}: {}",
                fault.text
            );
            tried += 1;
        }
    }
    assert!(tried >= 20, "{tried}");
}

#[test]
fn each_fault_has_its_end_and_its_event_and_each_cut_has_lost_a_message() {
    let faults = Faults {
        node_gone: 0.3,
        link_gone: 0.3,
        power_cut: 0.02,
        ..Faults::all()
    }
    .after(After::Answer, Strike::Isolate, 0.1);
    let mut texts = String::new();
    for scenario in [
        scenario(Design::Right, faults.clone()),
        searched(Design::Right, faults),
    ] {
        for seed in 0..40 {
            let outcome = run(&scenario, JUDGE, &RunSpec::new(seed).traced(true));
            let trace = outcome.trace.unwrap();
            for (fault, impact) in trace.faults.iter().zip(&trace.facts.faults) {
                let text = &fault.text;
                let lasts = ["crash", "paused", " cut ", "delays", "is slow", "is full"];
                if lasts.iter().any(|word| text.contains(word)) {
                    assert!(text.contains(" for"), "seed {seed}: {text}");
                }
                assert!(
                    impact.event.is_some() && !text.contains(&fault.key),
                    "seed {seed}: {text}"
                );
                if text.contains(" cut ") {
                    let first_lost = Some(impact.lost[0]);
                    assert!(
                        trace
                            .events
                            .iter()
                            .any(|it| it.k == Kind::Drop && it.id == first_lost)
                    );
                }
                texts += text;
            }
        }
    }
    for words in [
        "is down forever",
        "cut forever",
        " % too slow",
        "by a detour around the cut",
        "although the original was lost",
        "including its wait at the paused node",
        "other cuts lose no message",
    ] {
        assert!(texts.contains(words), "no fault has {words:?}");
    }
}

#[test]
fn the_delays_on_one_link_are_one_fault() {
    let faults = Faults {
        late: 1.0,
        ..Faults::none()
    };
    let spec = RunSpec::new(0).traced(true);
    let outcome = run(&scenario(Design::Right, faults), JUDGE, &spec);
    let listed = outcome.trace.unwrap().faults;
    let keys = listed
        .iter()
        .flat_map(|fault| parse_keys(&fault.key).unwrap());
    assert_eq!(keys.count(), outcome.faults.len());
    assert!(listed.len() <= 9, "three nodes have nine links: {listed:?}");
    assert!(listed[0].text.contains("more on this link until"));
}

#[test]
fn a_crash_at_each_retry_is_one_fault() {
    let faults = Faults {
        crash_in_handler: 0.5,
        down_for: ms(1)..ms(2),
        ..Faults::none()
    };
    let scenario = searched(Design::Right, faults);
    let mut recurring = 0;
    for seed in 0..10 {
        let spec = RunSpec::new(seed).traced(true);
        let trace = run(&scenario, JUDGE, &spec).trace.unwrap();
        for fault in &trace.faults {
            let entries = trace.faults.iter().filter(|it| it.key == fault.key);
            assert!(entries.count() < 3, "seed {seed}: {}", fault.text);
            recurring += usize::from(fault.text.contains("; it strikes "));
        }
    }
    assert!(recurring > 0);
}
