//! A stored failure still fails, and the debugger tells the same story of it.

use crate::cases::{JUDGE, scenario};
use crate::{assert_matches_fixture, fixture, read_fixture};
use lab_debugger::{Run, Story, Trace, Wish, states, states_text, step_text};
use sim::regress::{Regression, Regressions};
use sim::{KeptRun, grade};
use std::process::Command;
use std::{env, fs};

/// Each has the name of its scenario as the name of its test.
fn failures() -> Vec<Regression> {
    let stored = Regressions::read(&fixture("regressions.json")).unwrap();
    assert!(!stored.entries.is_empty());
    stored.entries
}

/// The default story, a filtered one, and one step with all fields.
fn story(trace: &str) -> String {
    let run = Run::new(Trace::from_json(trace).unwrap());
    let filtered = Wish {
        only: "writer".into(),
        ..Wish::default()
    };
    let middle = run.length() / 2;
    [
        Story::of(&run, None, &Wish::default()).text(),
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
fn a_stored_trace_has_its_story() {
    for Regression { test, .. } in failures() {
        let trace = read_fixture(&format!("{test}.trace.json"));
        assert_matches_fixture(&format!("{test}.story.txt"), &story(&trace));
    }
}

#[test]
fn a_kept_run_fails_with_its_story() {
    for Regression { test, .. } in failures() {
        assert_matches_fixture(&format!("{test}.story.txt"), &story(&replay(&test)));
    }
}
