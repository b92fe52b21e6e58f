//! Small traces that are written by hand. `tests/proofs/sim` tests the debugger on those of the simulator.

use crate::{Row, Run, Selection, Story, TraceFile};
use serde_json::{Value, json};

/// The file of a run of server 1 and server 12, without facts.
fn file(faults: Value, events: Value) -> Value {
    let nodes = [1, 12].map(|id| json!({"id": id, "name": format!("server {id}"), "role": ""}));
    json!({"v": 1, "lab": "", "title": "", "seed": 1, "kept": [], "violation": null,
        "nodes": nodes, "faults": faults, "events": events})
}

/// The first lines of the steps that pass this filter.
fn heads(file: &Value, only: &str) -> Vec<String> {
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
fn the_filter_server_12_does_not_follow_the_value_2() {
    let events = json!([
        {"k": "timer", "t": 0, "n": 1, "m": "2"},
        {"k": "timer", "t": 0, "n": 12, "m": "Tick"},
    ]);
    let shown = heads(&file(json!([]), events), "server 12");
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
        assert_eq!(heads(&file, ""), expected);
        file["facts"] = json!({"faults": [{"key": key, "time": 5, fact: [12]}]});
        assert_eq!(heads(&file, ""), expected);
    }
}

#[test]
fn facts_of_a_later_release_are_ignored_and_damaged_facts_are_refused() {
    let mut file = file(json!([]), json!([{"k": "up", "t": 0, "n": 1}]));
    file["facts"] = json!({"later": [1], "faults": [{"later": true}]});
    assert_eq!(heads(&file, ""), ["server 1 starts"]);
    file["facts"] = json!({"faults": 7});
    assert!(TraceFile::from_json(&file.to_string()).is_err());
}
