//! Stage 1: the checker. Each promise is tried on a few drawn histories, and then on thousands of
//! random ones. The referee says which of them break it.

use crate::support::checkers::{self, Duty};
use crate::support::drawing::parse;
use crate::support::grading::{self, BUG_CAUGHT, NO_FALSE_ALARM};
use crate::support::referee::Promise;
use crate::support::runs::{Check, Suite};
use dist_testing::{Call, Dice, Faults, Op, Request, Turn, checker};
use sim::{Test, grade};

const NO_PHANTOM: Duty =
    Duty { promises: &[Promise::NoPhantom], false_alarm_test: "no_phantom_raises_no_false_alarm" };
const NO_COMEBACK: Duty = Duty {
    promises: &[Promise::NoComeback],
    false_alarm_test: "no_comeback_raises_no_false_alarm",
};
const NO_LOSS: Duty =
    Duty { promises: &[Promise::NoLoss], false_alarm_test: "no_loss_raises_no_false_alarm" };

const DRAWINGS: [&str; 24] = [
    "Ann [ add 1 ]
     Bob                [ list: 1 ]",
    "Ann [ add 1 ]
     Bob                [ list: 1 2 ]",
    "Ann [ add 1 ]
     Bob                [ list: none ]",
    "Ann [ add 1 ] [ finish 1 ]
     Bob                             [ list: 1 ]",
    "Ann [ add 1 ] [ finish 1 ]
     Bob                             [ list: none ]",
    "Ann [ add 1: rejected ]
     Bob                          [ list: 1 ]",
    "Ann [ add 1: rejected ]
     Bob                          [ list: none ]",
    "Ann [ add 1: timeout ]
     Bob                         [ list: 1 ]",
    "Ann [ add 1: timeout ]
     Bob                         [ list: none ] [ list: 1 ] [ list: none ]",
    "Ann [ add 1 ] [ finish 1: timeout ]
     Bob                                      [ list: none ] [ list: 1 ]",
    "Ann            [ add 1 ]
     Bob [---------- list: 1 ----------]",
    "Ann            [ add 1 ]
     Bob [--------- list: none --------]",
    "Ann                   [ add 1 ]
     Bob [ list: 1 ]",
    "Ann [ add 1 ]              [ finish 1 ]
     Bob                [--------- list: 1 ---------]",
    "Ann [ add 1 ]              [ finish 1 ]
     Bob                [-------- list: none -------]",
    "Ann [ add 1 ]                           [ finish 1 ]
     Bob                [ list: none ]",
    "Ann [ add 1 ] [ finish 1 ] [ add 1 ]
     Bob                                       [ list: 1 ]",
    "Ann [ add 1 ] [ add 1: rejected ]
     Bob                                    [ list: 1 ]",
    "Ann [---------------------- add 1 ----------------------]
     Bob           [ add 1 ] [ list: none ]",
    "Ann [ add 1 ] [------------------ finish 1 ------------------]
     Bob                    [ finish 1 ] [ list: 1 ]",
    // The three promises say nothing about a claim, so it neither adds a job nor finishes one.
    "Ann [ claim 1 ] [ list: none ]",
    "Ann [ claim 1 ] [ list: 1 ]",
    "Ann [ add 1 ] [ claim 1 ] [ list: 1 ]",
    "Ann [ add 1 ] [ claim 1 ] [ list: none ]",
];

/// The drawings, and then a few long histories with one job too many or too few in a list.
fn examples() -> Vec<Vec<Call>> {
    let adds: String = (1..=12).map(|job| format!("[ add {job} ] ")).collect();
    let long = [
        "[ list: 1 2 3 4 5 6 7 8 9 10 11 12 ]",
        "[ list: 1 2 3 4 5 6 7 8 9 10 11 ]",
        "[ list: 1 2 3 4 5 6 7 8 9 10 11 12 4294967295 ]",
        "[ finish 12 ] [ list: 1 2 3 4 5 6 7 8 9 10 11 12 ]",
    ];
    let long = long.map(|ending| parse(&format!("Ann {adds}{ending}")));
    // A drawing's first row starts right after its quote, and the others are indented.
    let drawn = DRAWINGS.map(|drawing| parse(&format!("     {drawing}")));
    drawn.into_iter().chain(long).collect()
}

#[test]
fn no_phantom_raises_no_false_alarm() {
    grade(NO_FALSE_ALARM, |t| {
        checkers::accepts_histories(t, checker::no_phantom, NO_PHANTOM, &examples());
    });
}

#[test]
fn no_phantom_catches_every_violation() {
    grade(BUG_CAUGHT, |t| catches_every_violation(t, checker::no_phantom, NO_PHANTOM));
}

#[test]
fn no_comeback_raises_no_false_alarm() {
    grade(NO_FALSE_ALARM, |t| {
        checkers::accepts_histories(t, checker::no_comeback, NO_COMEBACK, &examples());
    });
}

#[test]
fn no_comeback_catches_every_violation() {
    grade(BUG_CAUGHT, |t| catches_every_violation(t, checker::no_comeback, NO_COMEBACK));
}

#[test]
fn no_loss_raises_no_false_alarm() {
    grade(NO_FALSE_ALARM, |t| {
        checkers::accepts_histories(t, checker::no_loss, NO_LOSS, &examples());
    });
}

#[test]
fn no_loss_catches_every_violation() {
    grade(BUG_CAUGHT, |t| catches_every_violation(t, checker::no_loss, NO_LOSS));
}

#[test]
fn the_checker_accepts_real_runs() {
    grade(NO_FALSE_ALARM, |t| grading::accepts_correct_boards(t, simple_suite(checker::check)));
}

/// Passes if `check` finds every violation of its promise, without any false alarm.
#[track_caller]
fn catches_every_violation(t: &mut Test, check: Check, duty: Duty) {
    checkers::rejects_histories(t, check, duty, &examples());
    // `the_checker_accepts_real_runs` has no points of its own to lose.
    grading::accepts_correct_boards(t, simple_suite(check));
}

/// This workload is weak on purpose, because writing a good one is stage 2.
fn simple_suite(check: Check) -> Suite {
    fn next(turn: &Turn<'_>, dice: &mut Dice) -> Option<Request> {
        let job = 100 * turn.client + turn.nth / 3;
        let op = [Op::Add(job), Op::List, Op::Finish(job)][turn.nth as usize % 3];
        Some(Request { server: dice.below(3), op, after: dice.ms_up_to(200) })
    }
    let faults = |_: &mut Dice| Faults { drop: 0.5, ..Faults::NONE };
    Suite { check, next, faults }
}
