//! Grades both halves of a test suite: it raises no false alarms, and it catches bugs.
//!
//! Most points come from catches, and a catch only counts if the suite raises no false alarm.
//! Each test is a separate process, so each one checks that again. Those tests always use the
//! same seeds. A secret seed could only add luck, because the referee confirms every catch.

use super::checkers::{Duty, MOST_CALLS, check_evidence, rejects_histories};
use super::drawing::draw;
use super::lessons::BOARDS;
use super::referee::Promise;
use super::runs::{Check, Suite, correct_version, plain_history};
use super::server::{Server, Version};
use super::situations::{self, Reach};
use super::{notes, referee};
use sim::{Checker, Step, Test};
use std::ops::RangeInclusive;

pub const NO_FALSE_ALARM: &str = "NoFalseAlarm";
pub const BUG_CAUGHT: &str = "BugCaught";
pub const COVERAGE: &str = "Coverage";

/// How many runs a suite gets on each broken board, and how many of them have to catch it.
pub const RUNS: u64 = 100;
pub const CATCHES: u64 = 3;
/// With this many catches, a harmless change to the suite is unlikely to lose the board.
pub const PLENTY: u64 = 8;
/// If a faulty line runs in fewer runs than this, the suite only gets there by accident.
const RARELY: u64 = 10;
/// The runs on the correct boards, which take turns.
const CORRECT_RUNS: u64 = 30;

/// Runs the suite on the correct boards. An objection is shrunk, drawn and offered for replay.
#[track_caller]
pub fn accepts_correct_boards(test: &mut Test, suite: Suite) {
    let scenario = |run| suite.scenario(correct_version(run), run);
    let scenarios = Vec::from_iter((0..CORRECT_RUNS).map(scenario));
    test.judge(&scenarios, NoFalseAlarm(suite.check), CORRECT_RUNS);
}

/// A learner's checker as an invariant of the simulator.
#[derive(Clone)]
struct NoFalseAlarm(Check);

// The simulator compares checkers by what they remember, and this one remembers nothing.
impl PartialEq for NoFalseAlarm {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for NoFalseAlarm {}

impl std::hash::Hash for NoFalseAlarm {
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

impl Checker<Server> for NoFalseAlarm {
    fn after(&mut self, _: &Step<'_, Server>) -> Result<(), sim::Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Server>) -> Result<(), sim::Violation> {
        let calls = step.calls();
        let history = plain_history(calls);
        let Err(objection) = (self.0)(&history) else { return Ok(()) };
        let (message, drawing) = (&objection.message, draw(&history, &objection.calls));
        let text = format!("this board is correct, but your checker says \"{message}\"\n{drawing}");
        let named = objection.calls.iter().filter_map(|index| calls.get(*index));
        let violation = sim::Violation::new(NO_FALSE_ALARM, text);
        let violation = violation.about(named.clone().map(|call| call.id));
        // The replay can stop once the last of these calls has ended.
        match named.map(|call| call.answered().unwrap_or(call.asked)).max() {
            Some(time) => Err(violation.since(time)),
            None => Err(violation),
        }
    }
}

/// Counts the runs that reached each step on the way to a catch.
#[derive(Default, Debug)]
pub struct Tally {
    pub runs: u64,
    pub line_ran: u64,
    pub wrong_response: u64,
    pub caught: u64,
}

/// Runs the suite on a broken board until it has `enough` catches or is out of runs. The error
/// describes an objection that the referee doesn't share.
pub fn tally(suite: Suite, board: usize, enough: u64) -> Result<Tally, String> {
    let version = Version::broken(BOARDS[board - 1].0);
    let mut tally = Tally::default();
    while tally.runs < RUNS && tally.caught < enough {
        let history = suite.history(version, tally.runs);
        let wrong = referee::wrong_calls(&history, referee::ALL);
        tally.runs += 1;
        tally.line_ran += u64::from(notes::take().faulty_line_ran);
        tally.wrong_response += u64::from(!wrong.is_empty());
        if let Err(violation) = (suite.check)(&history) {
            check_evidence(&violation, &history, &wrong).map_err(|problem| {
                let named = violation.calls.iter().filter_map(|index| history.get(*index));
                let named = Vec::from_iter(named.take(MOST_CALLS).cloned());
                format!("{problem}\n{}", draw(&named, &[]))
            })?;
            tally.caught += 1;
        }
    }
    Ok(tally)
}

/// Passes if the suite catches this board, which is numbered from 1. A failure has no replay,
/// because a run of a broken board would show its mistake.
#[track_caller]
pub fn catches(test: &mut Test, suite: Suite, duty: Duty, board: usize) {
    let verdict = judge_catch(suite, duty, board);
    test.check(verdict.is_ok(), verdict.as_ref().err().map_or("", String::as_str));
    if let Ok(tally) = verdict {
        test.remark(BOARDS[board - 1].1);
        test.remark(margin(&tally));
    }
}

/// Describes the margin by which a board was caught.
pub fn margin(&Tally { runs, caught, .. }: &Tally) -> String {
    if caught >= PLENTY {
        return format!("Caught in {caught} of the first {runs} runs.");
    }
    format!(
        "Caught in only {caught} of {runs} runs. You need {CATCHES}, so any change to your tests \
         could lose this board."
    )
}

/// Passes if the checker finds every violation in the made-up histories. One that it misses could
/// give away a board's mistake, so it's only drawn once the suite catches all of `boards`.
#[track_caller]
pub fn misses_nothing(test: &mut Test, suite: Suite, duty: Duty, boards: RangeInclusive<usize>) {
    let misses = duty.histories(&[]).any(|history| duty.miss(suite.check, &history).is_some());
    // A false alarm can hide a wrong response in the same history, so it has to be fixed first.
    test.check(
        !misses || !duty.is_fair(suite.check, &[]) || catches_all(suite, boards),
        "your checker misses some wrong responses. Once you've caught every board, this test \
         shows you one",
    );
    rejects_histories(test, suite.check, duty, &[]);
}

/// Passes if the runs get into every situation. A missing one could give away a board's mistake,
/// so it's only named once the suite catches all of `boards`.
#[track_caller]
pub fn reaches_everything(
    test: &mut Test,
    suite: Suite,
    duty: Duty,
    boards: RangeInclusive<usize>,
) {
    let gaps = gaps(suite, duty, boards);
    test.check(gaps.is_none(), gaps.unwrap_or_default());
}

/// Describes what the runs rarely or never reach, with one line per situation. Reaching a
/// situation is no use to a checker that objects to correct runs, so that's reported first.
pub fn gaps(suite: Suite, duty: Duty, boards: RangeInclusive<usize>) -> Option<String> {
    if raises_false_alarm(suite, duty) {
        return Some(duty.does_not_count());
    }
    let rare = situations::rare(suite, duty.promises.contains(&Promise::Claims), RUNS, CATCHES);
    if rare.is_empty() {
        return None;
    }
    if !catches_all(suite, boards) {
        let text = "your runs leave some situations untested. Once you've caught every board, \
                    this test names them";
        return Some(text.to_string());
    }
    let line = |same: &[Reach]| {
        let kinds = Vec::from_iter(same.iter().map(|reach| format!("`{:?}`", reach.kind)));
        let how_often = match same[0].runs {
            0 => "never".to_string(),
            runs => format!("only in {runs}"),
        };
        format!("\n  {how_often}: {} {}", kinds.join(" or "), same[0].situation)
    };
    let lines = rare.chunk_by(|a, b| (a.situation, a.runs) == (b.situation, b.runs)).map(line);
    Some(format!(
        "each of these calls has to happen in {CATCHES} of {RUNS} runs, with a successful `List` \
         later in the run:{}",
        String::from_iter(lines)
    ))
}

fn catches_all(suite: Suite, mut boards: RangeInclusive<usize>) -> bool {
    boards.all(|board| tally(suite, board, CATCHES).is_ok_and(|it| it.caught == CATCHES))
}

/// The tally of a board that's caught, or why the suite doesn't get the points for it.
pub fn judge_catch(suite: Suite, duty: Duty, board: usize) -> Result<Tally, String> {
    let result = tally(suite, board, PLENTY);
    if let Ok(tally) = &result
        && tally.caught < CATCHES
    {
        return Err(why_it_survived(tally));
    }
    if raises_false_alarm(suite, duty) {
        return Err(duty.does_not_count());
    }
    result
}

fn raises_false_alarm(suite: Suite, duty: Duty) -> bool {
    let objects = |run| (suite.check)(&suite.correct_history(run)).is_err();
    let is_false_alarm = |history: Vec<_>| duty.false_alarm(suite.check, &history).is_some();
    (0..CORRECT_RUNS).any(objects) || duty.small_histories().any(is_false_alarm)
}

/// Says which part of the suite to work on, and nothing about the mistake.
fn why_it_survived(tally: &Tally) -> String {
    let Tally { runs, line_ran, wrong_response, caught } = tally;
    if wrong_response > caught {
        format!(
            "clients got a wrong response in {wrong_response} of {runs} runs, but your checker \
             only objected to {caught}"
        )
    } else if *caught > 0 {
        format!(
            "the faulty line ran in {line_ran} of {runs} runs. You caught it in {caught}, and need \
             {CATCHES}"
        )
    } else if (1..RARELY).contains(line_ran) {
        format!("the faulty line rarely ran: in {line_ran} of {runs} runs, with no wrong response")
    } else if *line_ran > 0 {
        format!("the faulty line ran in {line_ran} of {runs} runs, but no response was ever wrong")
    } else {
        format!("the faulty line never ran in {runs} runs")
    }
}
