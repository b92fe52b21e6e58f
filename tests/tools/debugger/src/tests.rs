//! Unit tests on small, hand-written traces. The tests in this file spell out their events as JSON,
//! and the submodules use the builder in [`sketch`].
//!
//! The tests on real simulated runs are in `tests/proofs/sim`.

mod authors;
mod rules;
mod sentences;
mod sketch;

use crate::{Opening, Row, Run, Selection, Story, TraceFile};
use serde_json::{Value, json};

/// Returns a trace file without facts, for a passing run of "server 1" and "server 12".
fn file(faults: Value, events: Value) -> Value {
    let nodes = [1, 12].map(|id| json!({"id": id, "name": format!("server {id}"), "role": ""}));
    json!({"v": 1, "lab": "", "title": "", "seed": 1, "kept": [], "violation": null,
        "nodes": nodes, "faults": faults, "events": events})
}

/// Returns the first line of each step that matches the filter `only`.
fn first_lines(file: &Value, only: &str) -> Vec<String> {
    let run = Run::new(TraceFile::from_json(&file.to_string()).unwrap());
    let selection = Selection {
        whole: true,
        only: only.into(),
        ..Selection::default()
    };

    let head = |row| match row {
        Row::Step(step) => Some(step.head.text),
        Row::Fold { .. } => None,
    };
    let rows = Story::of(&run, None, &selection).rows;
    rows.into_iter().filter_map(head).collect()
}

#[test]
fn filtering_by_a_node_name_ignores_the_digits_in_it() {
    let events = json!([
        {"k": "timer", "t": 0, "n": 1, "m": "2"},
        {"k": "timer", "t": 0, "n": 12, "m": "Tick"},
    ]);
    let shown = first_lines(&file(json!([]), events), "server 12");
    assert_eq!(shown, ["server 12: the timer Tick fires"]);
}

#[test]
fn a_fault_of_server_12_is_not_marked_on_server_1() {
    for (kind, verb, fact) in [
        ("crash", "crashes", "crashed"),
        ("pause", "is paused", "paused"),
    ] {
        let key = format!("{kind}:12@0");
        let faults = json!([{"key": key, "t": 5, "text": format!("server 12 {verb}")}]);
        let events = json!([{"k": kind, "t": 5, "n": 1}, {"k": kind, "t": 5, "n": 12}]);
        let expected = [
            format!("server 1 {verb}"),
            format!("server 12 {verb} (fault 1)"),
        ];

        let mut file = file(faults, events);
        file["facts"] = json!({"faults": [{"key": key, "time": 5, fact: [12]}]});
        assert_eq!(first_lines(&file, ""), expected);
    }
}

#[test]
fn two_runs_diverge_where_a_field_gets_another_value() {
    let run = |count: &str| {
        let mut run = sketch::Sketch::with_fields("Node { count: 0 }");
        run.step(1, "timer", "Tick").change("count", "0", count);
        run.run("")
    };
    let story = Story::of(&run("2"), Some(&run("1")), &Selection::default());
    assert_eq!(story.parting.map(|parting| parting.number), Some(4));
    assert!(!run("2").is_same_as(&run("1")));
    assert!(run("1").is_same_as(&run("1")));
}

#[test]
fn ignores_unknown_facts_but_rejects_malformed_ones() {
    let mut file = file(json!([]), json!([{"k": "up", "t": 0, "n": 1}]));
    file["facts"] = json!({"later": [1], "faults": [{"later": true}]});
    assert_eq!(first_lines(&file, ""), ["server 1 starts"]);

    file["facts"] = json!({"faults": 7});
    assert!(TraceFile::from_json(&file.to_string()).is_err());
}

/// Returns a run of "server 1" and "server 12" that fails at time 9.
fn failed_run(faults: Value, events: Value) -> Run {
    failed_run_with_facts(faults, events, json!({}))
}

fn failed_run_with_facts(faults: Value, events: Value, facts: Value) -> Run {
    let mut file = file(faults, events);
    file["facts"] = facts;
    file["violation"] = json!({"t": 9, "invariant": "I", "message": "ann-1 has paid", "nodes": []});
    Run::new(TraceFile::from_json(&file.to_string()).unwrap())
}

#[test]
fn lists_a_fault_with_its_step_number() {
    let crash = ["crash", "up"].map(|kind| json!({"k": kind, "t": 5, "n": 1}));
    let faults = json!([{"key": "crash:1@0", "t": 5, "text": "server 1 crashes"}]);
    let facts = json!({"faults": [{"key": "crash:1@0", "time": 5, "crashed": [1]}]});
    let opening = Opening::of(&failed_run_with_facts(faults, json!(crash), facts));
    assert_eq!(opening.faults[0].step, Some(1));
}

#[test]
fn describes_async_code_by_one_requests_service_calls() {
    let mut events = [
        json!({"k": "op", "n": 1, "id": 0, "m": "buy"}),
        json!({"k": "send", "n": 1, "to": 12, "id": 1, "m": "void pay/1 (for ann-1)"}),
        json!({"k": "send", "n": 1, "to": 12, "id": 2, "m": "get plan (for bob-1)"}),
        json!({"k": "recv", "n": 12, "id": 1}),
        json!({"k": "send", "n": 12, "to": 1, "id": 3, "m": "Paid"}),
        json!({"k": "recv", "n": 1, "id": 3}),
        json!({"k": "ret", "n": 1, "id": 0, "m": "Failed"}),
    ];
    for event in &mut events {
        event["t"] = json!(9);
        event["d"] = json!({"chosen": true});
    }

    let text = Opening::of(&failed_run(json!([]), json!(events))).look_at_text();
    assert!(
        text.contains("for ann-1: void pay/1 → Paid; it answers Failed"),
        "{text}"
    );
}

#[test]
fn terse_drops_wrappers_and_whole_items() {
    for (value, short) in [
        (
            "Peer(Vote(Ballot { round: 2, node: 1 }))",
            "Vote(Ballot{2, 1})",
        ),
        (
            "[Entry { term: 1 }, Entry { term: 4 }]",
            "[…, Entry{term: 4}]",
        ),
        ("Write(account 0 if rev 12345, Unlock)", "Write(…, Unlock)"),
        ("vote granted · term 1234567", "vote granted …"),
    ] {
        assert_eq!(crate::words::terse(value, 20, &|_| false), short);
    }
}

#[test]
fn explains_how_a_duplicate_got_past_a_cut_link() {
    let cut = json!({"k": "part", "t": 0, "n": 1, "to": 12});
    let send = json!({"k": "send", "t": 0, "n": 1, "to": 12, "id": 1, "m": "Vote"});
    let heal = json!({"k": "heal", "t": 1, "n": 1, "to": 12});
    let copy = json!({"k": "dup", "t": 1, "n": 1, "id": 2, "of": 1});
    let arrival = json!({"k": "recv", "t": 1, "n": 12, "id": 2});

    for (events, expected) in [
        (json!([cut, send, copy, arrival]), "a detour"),
        (json!([send, cut, copy, arrival]), "already past"),
        (
            json!([cut, send, heal, copy, arrival]),
            "the original was lost",
        ),
    ] {
        let delivery = first_lines(&file(json!([]), events), "").pop().unwrap();
        assert!(delivery.contains(expected), "{delivery}");
    }
}

#[test]
fn a_call_stays_in_flight_through_periods_without_events() {
    let events = json!([
        {"k": "op", "t": 0, "n": 1, "id": 0, "m": "buy"},
        {"k": "ret", "t": 3000, "n": 1, "id": 0, "m": "Ok"},
        {"k": "op", "t": 5000, "n": 1, "id": 1, "m": "buy"},
        {"k": "ret", "t": 5500, "n": 1, "id": 1, "m": "Ok"},
    ]);
    let run = Run::new(TraceFile::from_json(&file(json!([]), events).to_string()).unwrap());
    assert_eq!(crate::Chart::new(&run).series[0].values, [1, 1, 1, 1, 0, 1]);
}

#[test]
fn an_arrow_shows_the_start_of_a_label_that_has_no_name() {
    let mut run = sketch::Sketch::default();
    for label in ["prepare · 1.1", "a1 -10 · 1.1", "a1 has 90 · 1.1"] {
        run.step(1, "timer", "Tick").send(2, label).deliver();
    }
    let selection = Selection {
        whole: true,
        ..Selection::default()
    };

    let arrows = Story::of(&run.run(""), None, &selection).diagram.arrows;
    let kinds: Vec<&str> = arrows.iter().map(|arrow| arrow.kind.as_str()).collect();
    assert_eq!(kinds, ["prepare", "a1 -10 · 1.1", "a1 has 90 …"]);
}
