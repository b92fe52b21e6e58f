//! Stage 3: the suite for `Claim`, against three correct boards and nine broken ones.

use crate::support::checkers::{self, Duty};
use crate::support::grading::{self, BUG_CAUGHT, COVERAGE, NO_FALSE_ALARM};
use crate::support::referee;
use crate::support::runs::Suite;
use dist_testing::claims;
use sim::grade;

const SUITE: Suite = Suite { check: claims::check, next: claims::next, faults: claims::faults };
const DUTY: Duty = Duty { promises: referee::ALL, false_alarm_test: "no_false_alarms_with_claims" };

#[test]
fn no_false_alarms_with_claims() {
    grade(NO_FALSE_ALARM, |t| {
        grading::accepts_correct_boards(t, SUITE);
        checkers::accepts_histories(t, SUITE.check, DUTY, &[]);
    });
}

#[test]
fn catches_board_15() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 15));
}

#[test]
fn catches_board_16() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 16));
}

#[test]
fn catches_board_17() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 17));
}

#[test]
fn catches_board_18() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 18));
}

#[test]
fn catches_board_19() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 19));
}

#[test]
fn catches_board_20() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 20));
}

#[test]
fn catches_board_21() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 21));
}

#[test]
fn catches_board_22() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 22));
}

#[test]
fn catches_board_23() {
    grade(BUG_CAUGHT, |t| grading::catches(t, SUITE, DUTY, 23));
}

#[test]
fn the_checker_misses_nothing() {
    grade(BUG_CAUGHT, |t| grading::misses_nothing(t, SUITE, DUTY, 15..=23));
}

#[test]
fn the_claims_reach_every_situation() {
    grade(COVERAGE, |t| grading::reaches_everything(t, SUITE, DUTY, 15..=23));
}
