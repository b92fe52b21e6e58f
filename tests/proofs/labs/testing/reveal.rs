//! A catch shows its own board's bug, and nothing about any other board.

use crate::support::grading::{Tally, describe_catch, tally};
use crate::support::lessons::BOARDS;
use crate::support::mistakes::faulty_lines;
use crate::support::reveal::{WrongResponse, scenarios};
use crate::support::runs::plain_history;
use crate::{STAGE_2, reference_for};

#[test]
fn a_catch_draws_the_wrong_response_and_only_quotes_its_own_mistake() {
    for (board, (mistake, _)) in (1..).zip(BOARDS) {
        let suite = reference_for(board);
        let text = describe_catch(suite.check, board, &tally(suite, board, 1).unwrap());
        assert_eq!(text.matches('◀').count(), 1, "{text}");
        assert!(text.contains(&format!("replay testing catches_board_{board}`")), "{text}");
        for (other, lesson) in BOARDS {
            assert_eq!(text.contains(&format!("{other:?}")), other == mistake, "{text}");
            assert_eq!(text.contains(lesson), other == mistake, "{text}");
        }

        let code = faulty_lines(mistake);
        assert_eq!(code.matches('{').count(), code.matches('}').count(), "{code}");
        assert!(code.lines().count() <= 12, "{code}");
    }
}

#[test]
fn only_a_rare_catch_has_a_warning() {
    let describe = |tally| describe_catch(STAGE_2.check, 1, &tally);
    let plenty = tally(STAGE_2, 1, 8).unwrap();
    let rare = Tally { caught: 7, catches: plenty.catches.clone(), ..Tally::default() };
    assert!(!describe(plenty).contains("Warning"));
    assert!(describe(rare).contains("\nWarning: only 7 runs caught board 1."));
}

#[test]
fn a_replay_repeats_the_catch_and_stays_out_of_the_spoilers() {
    for board in 1..=BOARDS.len() {
        let suite = reference_for(board);
        let (run, history) = tally(suite, board, 1).unwrap().catches.remove(0);
        let mut scenario = scenarios(suite, board, run).pop().unwrap();
        // The second run would be different if the first one's notes were still there.
        sim::run(&scenario, WrongResponse::default(), &Default::default());

        scenario.detailed = true;
        let spec = sim::RunSpec { seed: run, trace: true, ..Default::default() };
        let outcome = sim::run(&scenario, WrongResponse::default(), &spec);
        assert_eq!(plain_history(&outcome.calls), history, "board {board}");
        assert!(outcome.failure.is_some(), "board {board}");

        let trace = outcome.trace.unwrap().to_json();
        assert!(trace.contains("board.rs"), "a detailed trace names lines of code");
        let names = BOARDS.map(|(mistake, _)| format!("{mistake:?}"));
        for word in names.iter().map(String::as_str).chain(["spoilers", "mistake", "planted"]) {
            assert!(!trace.contains(word), "board {board} shows `{word}`");
        }
        crate::support::notes::take();
    }
}
