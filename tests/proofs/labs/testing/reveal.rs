//! A catch shows its own board's bug, and nothing about any other board.

use crate::support::checkers::describe_false_alarm;
use crate::support::drawing::parse;
use crate::support::grading::{Tally, describe_catch, tally};
use crate::support::lessons::BOARDS;
use crate::support::mistakes::faulty_lines;
use crate::support::reveal::{WrongResponse, objection, scenarios};
use crate::support::runs::plain_history;
use crate::{STAGE_2, reference_for};
use dist_testing::{Call, Outcome, Violation, checker};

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
fn a_catch_draws_the_id_that_the_board_confused_with_another() {
    let history = parse(
        "Ann [ add 65536 ] [ add 65537 ] [ add 0: rejected ] [ finish 65536 ] [ finish 65536 ] \
         [ finish 65536 ] [ list: 0 1 ]",
    );
    let text = objection(checker::check, 5, &history).unwrap();
    assert!(text.contains("Add(65536) → Done") && text.contains("Listed([0])  ◀"), "{text}");
    assert!(!text.contains("65537"), "{text}");

    // Another board's catch must not suggest that large IDs matter.
    let text = objection(checker::check, 3, &history).unwrap();
    assert!(!text.contains("65536"), "{text}");
}

#[test]
fn a_false_alarm_draws_the_add_that_explains_the_list() {
    // It forgets that an `Add` without a response can take effect.
    let check = |history: &[Call]| {
        let mut history = history.to_vec();
        for call in history.iter_mut().filter(|call| call.outcome == Outcome::Unknown) {
            call.outcome = Outcome::Rejected { end: call.start };
        }
        checker::no_phantom(&history)
    };
    let crowd = "[ add 1 ] [ add 2: rejected ] ".repeat(10);
    let history = parse(&format!("Ann {crowd}[ add 2: timeout ] [ list: 1 2 ]"));

    let text = describe_false_alarm(check, &history, &check(&history).unwrap_err());
    let rows: Vec<&str> = text.lines().skip(1).collect();
    assert_eq!(rows.len(), 2, "{text}");
    assert!(rows[0].ends_with("Add(2) → no response"), "{text}");
    assert!(rows[1].ends_with("Listed([2])  ◀"), "{text}");
}

#[test]
fn a_false_alarm_that_needs_two_jobs_draws_both() {
    let check = |history: &[Call]| {
        let lists = checker::lists(history);
        let long = lists.iter().find(|list| list.jobs.len() > 1);
        long.map_or(Ok(()), |list| Err(Violation::new("too many jobs", [list.index])))
    };
    let history = parse("Ann [ add 1 ] [ add 2 ] [ list: 1 2 ]");
    let text = describe_false_alarm(check, &history, &check(&history).unwrap_err());
    assert!(text.contains("Add(1)") && text.contains("Add(2)"), "{text}");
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
        sim::internal::run(&scenario, WrongResponse::default(), &Default::default());

        scenario.internal.detailed = true;
        let spec = sim::internal::RunSpec { seed: run, trace: true, ..Default::default() };
        let outcome = sim::internal::run(&scenario, WrongResponse::default(), &spec);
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
