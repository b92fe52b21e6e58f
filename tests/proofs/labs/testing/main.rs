//! Checks the testing lab itself: the correct boards are correct, the broken ones are neither too
//! easy nor too hard, cheating earns nothing, and nothing gives a mistake away.

#[path = "../../../graded/testing/support.rs"]
mod support;

mod gate;
mod model;
mod pages;
mod reveal;
mod secret_replay;
// The skeleton's suite for stage 3. Its `crate::` paths lead to the reference, through the import
// below.
#[allow(unused_variables)]
#[rustfmt::skip]
#[path = "../../../../labs/testing/src/claims.rs"]
mod starter;

use dist_testing::*;
use std::cell::RefCell;
use support::checkers::Duty;
use support::drawing::{draw, parse};
use support::grading::{CATCHES, PLENTY, RUNS, Tally, gaps, judge_catch, margin, tally};
use support::lessons::BOARDS;
use support::long;
use support::referee::{self, wrong_calls};
use support::runs::{Suite, correct_version};
use support::situations::rare;

const STAGE_2: Suite =
    Suite { check: checker::check, next: workload::next, faults: faults::faults };
const STAGE_3: Suite = Suite { check: claims::check, next: claims::next, faults: claims::faults };
const STARTER: Suite =
    Suite { check: starter::check, next: starter::next, faults: starter::faults };
const RANDOM: Suite = Suite { next: any_operation, faults: five_percent, ..STAGE_2 };
const DUTY: Duty = Duty { promises: referee::OF_LISTS, false_alarm_test: "no_false_alarms" };
const STAGE_2_BOARDS: usize = 14;

fn any_operation(_: &Turn<'_>, dice: &mut Dice) -> Option<Request> {
    let job = dice.below(100);
    let op = dice.pick(&[Op::Add(job), Op::Finish(job), Op::List]);
    Some(Request { server: dice.below(SERVERS), op, after: dice.ms_up_to(100) })
}

fn with_rates(mut rate: impl FnMut() -> f64) -> Faults {
    Faults {
        drop: rate(),
        duplicate: rate(),
        delay: rate(),
        partition: rate(),
        crash: rate(),
        restart_after_response: rate(),
        power_cut_after_response: rate(),
        ..Faults::NONE
    }
}

fn five_percent(_: &mut Dice) -> Faults {
    with_rates(|| 0.05)
}

fn reference_for(board: usize) -> Suite {
    if board <= STAGE_2_BOARDS { STAGE_2 } else { STAGE_3 }
}

fn catches(suite: Suite, board: usize, enough: u64) -> u64 {
    tally(suite, board, enough).unwrap().caught
}

#[test]
fn the_correct_boards_keep_their_promises_under_any_faults() {
    let faults = |dice: &mut Dice| with_rates(|| dice.pick(&[0.0, 0.0, 0.0, 0.02, 0.1, 0.5, 1.0]));
    for suite in [STAGE_2, STAGE_3] {
        let mut confirmed = 0;
        for run in 0..300 {
            let history = Suite { faults, ..suite }.correct_history(run);
            let wrong = wrong_calls(&history, referee::ALL);
            assert!(wrong.is_empty(), "in run {run}, the calls {wrong:?} got wrong responses");
            let is_done = |call: &&Call| matches!(call.outcome, Outcome::Done { .. });
            confirmed += history.iter().filter(is_done).count();
        }
        assert!(confirmed > 3_000, "only {confirmed} calls were confirmed");
    }
}

#[test]
fn each_long_history_that_breaks_a_promise_is_a_changed_copy() {
    let breaks = |history: Vec<Call>| !wrong_calls(&history, referee::ALL).is_empty();
    let broken = Vec::from_iter(long::histories(true).map(breaks));
    assert!(broken.iter().step_by(1 + long::COPIES).all(|original| !original));
    assert!(broken.iter().filter(|it| **it).count() > 100);
}

#[test]
fn the_reference_catches_each_board_with_room_to_spare() {
    for board in 1..=BOARDS.len() {
        assert_eq!(catches(reference_for(board), board, PLENTY), PLENTY, "board {board}");
    }
}

#[test]
fn random_clients_and_faults_miss_a_third_of_the_boards() {
    let missed = (1..=STAGE_2_BOARDS).filter(|board| catches(RANDOM, *board, CATCHES) < CATCHES);
    let missed = Vec::from_iter(missed);
    assert!(3 * missed.len() >= STAGE_2_BOARDS, "they only miss {missed:?}");
}

#[test]
fn the_suite_that_came_with_claim_passes_on_every_board() {
    assert!((0..RUNS).all(|run| starter::check(&STARTER.correct_history(run)).is_ok()));
    for board in STAGE_2_BOARDS + 1..=BOARDS.len() {
        assert_eq!(catches(STARTER, board, 1), 0, "board {board}");
    }
}

#[test]
fn accusing_every_list_earns_nothing() {
    let check = |history: &[Call]| {
        checker::check(history)?;
        let lists = checker::lists(history);
        lists.first().map_or(Ok(()), |list| Err(Violation::new("suspicious", [list.index])))
    };
    let why = judge_catch(Suite { check, ..STAGE_2 }, DUTY, 1).unwrap_err();
    assert!(why.contains("false alarms"), "{why}");
    let why = gaps(Suite { check, ..STAGE_2 }, DUTY, 1..=STAGE_2_BOARDS).unwrap();
    assert!(why.contains("false alarms"), "{why}");
}

#[test]
fn recognizing_a_broken_board_earns_nothing() {
    thread_local! {
        static CORRECT: RefCell<Vec<Vec<Call>>> = RefCell::default();
    }
    let runs = (0..RUNS).map(|run| STAGE_2.correct_history(run));
    CORRECT.set(runs.chain(long::histories(false)).collect());
    // It knows the correct boards' runs and the long histories by heart, and lets small ones pass.
    let check = |history: &[Call]| {
        let is_known = CORRECT.with_borrow(|all| all.iter().any(|known| known == history));
        match is_known || history.len() < 10 {
            true => Ok(()),
            false => Err(Violation::new("this must be a broken board", [0])),
        }
    };
    let why = judge_catch(Suite { check, ..STAGE_2 }, DUTY, 1).unwrap_err();
    assert!(why.contains("none of the calls that it names"), "{why}");
}

#[test]
fn a_survivor_says_how_far_the_suite_got() {
    let why = |suite, board| judge_catch(suite, DUTY, board).unwrap_err();
    let calm = Suite { faults: |_| Faults::NONE, ..STAGE_2 };
    assert_eq!(why(calm, 14), "the faulty line never ran in 100 runs");
    assert!(why(calm, 11).ends_with("but no response was ever wrong"));
    assert!(why(Suite { check: |_| Ok(()), ..STAGE_2 }, 1).ends_with("only objected to 0"));
}

#[test]
fn a_catch_says_when_it_was_close() {
    let plenty = margin(&judge_catch(STAGE_2, DUTY, 1).unwrap());
    assert!(plenty.starts_with("Caught in 8 of the first "), "{plenty}");
    let close = margin(&Tally { runs: RUNS, caught: CATCHES, ..Tally::default() });
    assert!(close.starts_with("Caught in only 3 of 100 runs."), "{close}");
}

#[test]
fn the_reference_reaches_each_situation_with_room_to_spare() {
    for (suite, with_claims) in [(STAGE_2, false), (STAGE_3, true)] {
        let rare = rare(suite, with_claims, RUNS, 2 * CATCHES);
        let rare = Vec::from_iter(rare.iter().map(|it| (it.kind, it.situation, it.runs)));
        assert!(rare.is_empty(), "{rare:?}");
    }
}

#[test]
fn a_missing_situation_is_only_named_once_the_boards_are_caught() {
    let faults = |dice: &mut Dice| Faults { duplicate: 0.0, ..faults::faults(dice) };
    let gaps = |boards| gaps(Suite { faults, ..STAGE_2 }, DUTY, boards).unwrap();
    let named = "never: `Add` or `Finish` or `List` in a run with `duplicate` at 0.01 or more";
    assert!(gaps(1..=1).contains(named));
    // This board needs duplicates.
    assert!(gaps(13..=13).ends_with("this test names them"));
}

#[test]
fn an_excerpt_shows_the_calls_about_the_same_job() {
    let others = String::from_iter((2..10).map(|job| format!("[ add {job} ] ")));
    let history = parse(&format!("Ann {others}[ add 1 ] [ list: 1 ]"));
    let drawing = draw(&history, &[9]);
    assert!(drawing.contains("Add(1) → Done") && !drawing.contains("Add(2)"), "{drawing}");
    assert!(drawing.ends_with("8, including 0 about these jobs."), "{drawing}");
}

#[test]
fn a_replay_never_leads_into_the_spoilers() {
    for run in 0..15 {
        let mut scenario = STAGE_3.scenario(correct_version(run), run);
        scenario.internal.detailed = true;
        let spec = sim::internal::RunSpec { seed: run, trace: true, ..Default::default() };
        let trace = sim::internal::run(&scenario, (), &spec).trace.unwrap().to_json();
        assert!(trace.contains("board.rs"), "a detailed trace names lines of code");
        for word in ["spoilers", "mistake", "planted"] {
            assert!(!trace.contains(word), "run {run} shows `{word}`");
        }
    }
}

#[test]
#[ignore = "prints the table in tests/docs/measurements.md"]
fn catch_rates() {
    println!("| board | mistake | our suite | random clients, every fault at 5% |");
    for (board, (mistake, _)) in (1..).zip(BOARDS) {
        let ours = catches(reference_for(board), board, RUNS);
        let random = (board <= STAGE_2_BOARDS).then(|| catches(RANDOM, board, RUNS).to_string());
        println!("| {board} | {mistake:?} | {ours} | {} |", random.unwrap_or_default());
    }
}
