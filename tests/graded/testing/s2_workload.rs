//! Stage 2: the workload and the faults, against three correct boards and fourteen broken ones.

use crate::support::checkers::{self, Duty};
use crate::support::grading::{self, BUG_CAUGHT, COVERAGE, NO_FALSE_ALARM};
use crate::support::referee;
use crate::support::runs::Suite;
use dist_testing::{checker, faults, workload};
use sim::grade;

const SUITE: Suite = Suite { check: checker::check, next: workload::next, faults: faults::faults };
const DUTY: Duty = Duty { promises: referee::OF_LISTS, false_alarm_test: "no_false_alarms" };

#[test]
fn no_false_alarms() {
    grade(NO_FALSE_ALARM, |t| {
        grading::accepts_correct_boards(t, SUITE);
        checkers::accepts_histories(t, SUITE.check, DUTY, &[]);
    });
}

#[test]
fn catches_board_1() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 1));
}

#[test]
fn catches_board_2() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 2));
}

#[test]
fn catches_board_3() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 3));
}

#[test]
fn catches_board_4() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 4));
}

#[test]
fn catches_board_5() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 5));
}

#[test]
fn catches_board_6() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 6));
}

#[test]
fn catches_board_7() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 7));
}

#[test]
fn catches_board_8() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 8));
}

#[test]
fn catches_board_9() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 9));
}

#[test]
fn catches_board_10() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 10));
}

#[test]
fn catches_board_11() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 11));
}

#[test]
fn catches_board_12() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 12));
}

#[test]
fn catches_board_13() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 13));
}

#[test]
fn catches_board_14() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 14));
}

#[test]
fn the_runs_reach_every_situation() {
    grade(COVERAGE, |t| grading::reaches_everything(t, SUITE, DUTY, 1..=14));
}
