//! A learner's replay of a run that only the instructor's seed key adds. The replay's settings come
//! from the environment, so each graded test runs in a process of its own.

use crate::support::grading::{BUG_CAUGHT, catches, judge_catch};
use crate::support::runs::Suite;
use crate::{DUTY, STAGE_2};
use dist_testing::{Call, Violation, checker};
use std::collections::HashSet;
use std::process::Command;
use std::sync::{LazyLock, Mutex};

const FALSE_ALARM: &str = "this isn't a public run";

/// Every history that the checker gets while board 1 is graded without a key.
static PUBLIC_HISTORIES: LazyLock<HashSet<String>> = LazyLock::new(|| {
    static SEEN: Mutex<Vec<String>> = Mutex::new(Vec::new());
    let check = |history: &[Call]| {
        SEEN.lock().unwrap().push(format!("{history:?}"));
        checker::check(history)
    };
    judge_catch(Suite { check, ..STAGE_2 }, DUTY, 1).unwrap();
    SEEN.lock().unwrap().drain(..).collect()
});

#[test]
#[ignore = "run by `replay`"]
fn with_a_false_alarm() {
    let check = |history: &[Call]| {
        if !PUBLIC_HISTORIES.contains(&format!("{history:?}")) {
            return Err(Violation::new(FALSE_ALARM, [0]));
        }
        checker::check(history)
    };
    LazyLock::force(&PUBLIC_HISTORIES);
    sim::grade(BUG_CAUGHT, |test| catches(test, Suite { check, ..STAGE_2 }, DUTY, 1));
}

#[test]
#[ignore = "run by `replay`"]
fn after_the_fix() {
    sim::grade(BUG_CAUGHT, |test| catches(test, STAGE_2, DUTY, 1));
}

/// Runs one of the ignored tests with a secret seed but no key, and returns its output.
fn replay(test: &str) -> String {
    let output = Command::new(std::env::current_exe().unwrap())
        .args(["--ignored", "--exact", &format!("secret_replay::{test}")])
        .env("LAB_SEED", "4857220578035729")
        .env("LAB_DETAILED", "1")
        .output()
        .unwrap();
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn a_catch_replays_the_false_alarm_that_cost_its_points() {
    let stdout = replay("with_a_false_alarm");
    assert!(stdout.contains(FALSE_ALARM), "{stdout}");
}

#[test]
fn that_replay_passes_once_the_checker_is_fixed() {
    let stdout = replay("after_the_fix");
    assert!(stdout.contains("ok. 1 passed"), "{stdout}");
}
