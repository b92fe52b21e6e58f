//! A stored failure still fails, and the debugger tells the same story of it.

use crate::cases::{JUDGE, scenario};
use crate::{assert_matches_fixture, fixture};
use lab_debugger::{Run, Selection, Story, TraceFile, states, states_text, step_text};
use sim::internal::{Regression, read_regressions};
use sim::{KeptRun, grade};
use std::process::Command;
use std::{env, fs};

/// Each has the name of its scenario as the name of its test.
fn failures() -> Vec<Regression> {
    let stored = read_regressions(&fixture("regressions.json")).unwrap();
    assert!(!stored.entries.is_empty());
    stored.entries
}

/// The default story, a filtered one, and one step with all fields.
fn story(trace: &str) -> String {
    let run = Run::new(TraceFile::from_json(trace).unwrap());
    let filtered = Selection {
        only: "writer".into(),
        ..Selection::default()
    };
    let middle = run.length() / 2;
    [
        Story::of(&run, None, &Selection::default()).text(),
        Story::of(&run, None, &filtered).text(),
        step_text(&run, middle),
        states_text(&states(&run, middle).unwrap()),
    ]
    .join("\n")
}

/// A test as `cargo lab replay --save` writes it.
#[test]
#[ignore = "run in a process of its own by `replay`"]
fn kept_run() {
    fn graded_test() {
        let scenario = scenario(&env::var("LAB_TEST").unwrap());
        grade("Linearizable", |test| {
            drop(test.judge(&[scenario], JUDGE, 1))
        });
    }
    let name = env::var("LAB_TEST").unwrap();
    let failure = failures().into_iter().find(|it| it.test == name).unwrap();
    KeptRun::of(graded_test, 1, failure.seed)
        .with(&failure.keep.unwrap())
        .check();
}

/// Replays a failure as the runner does, and returns the file of its trace.
fn replay(name: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("trace.json");
    let output = Command::new(env::current_exe().unwrap())
        .args(["--exact", "stories::kept_run", "--ignored"])
        .env("LAB_TEST", name)
        .env("LAB_DETAILED", "1")
        .env("LAB_TRACE", &path)
        .output()
        .unwrap();
    assert!(!output.status.success(), "{name} no longer fails");
    fs::read_to_string(path).unwrap()
}

#[test]
fn a_kept_run_fails_with_its_story() {
    let mut listed = String::new();
    for Regression { test, .. } in failures() {
        let replayed = TraceFile::from_json(&replay(&test)).unwrap();
        for fault in &replayed.trace.faults {
            listed += &format!("{test}, {} µs, {}: {}\n", fault.t, fault.key, fault.text);
        }
        assert_matches_fixture(&format!("{test}.story.txt"), &story(&replayed.to_json()));
    }
    assert_matches_fixture("faults.txt", &listed);
}

/// The first line of each step of the default story, and every line about a truncation.
fn outline(file: TraceFile) -> Vec<String> {
    let run = Run::new(file);
    let story = Story::of(&run, None, &Selection::default()).text();
    let all_steps: String = (1..=run.length())
        .map(|number| step_text(&run, number))
        .collect();
    let heads = story.lines().filter(|line| line.starts_with("  #"));
    let truncations = all_steps.lines().filter(|line| line.contains("truncates"));
    heads.chain(truncations).map(String::from).collect()
}

#[test]
fn other_words_of_the_simulator_change_no_decision_of_the_debugger() {
    let mut seen = String::new();
    for Regression { test, .. } in failures() {
        let file = TraceFile::from_json(&replay(&test)).unwrap();
        let mut reworded = file.clone();
        for fault in &mut reworded.trace.faults {
            fault.text = "something goes wrong".into();
        }
        for event in &mut reworded.trace.events {
            event.m = event.m.replace("cut down to", "shortened to");
            event.m = event.m.replace("comes before", "rules out");
        }
        // The runner copies a trace's file, and the facts must survive that.
        let copied = TraceFile::from_json(&reworded.to_json()).unwrap();
        let expected = outline(file);
        assert_eq!(outline(copied), expected, "{test}");
        seen += &expected.concat();
    }
    for words in [
        "crashes (fault",
        "paused (fault",
        "work (fault",
        "truncates",
    ] {
        assert!(seen.contains(words), "no story has {words:?}");
    }
}
