//! Grades both halves of a test suite: it raises no false alarms, and it catches bugs.
//!
//! Most points come from catches, and a catch only counts if the suite passes the stage's
//! false-alarm test. Each test is a separate process, so each one checks that again.
//!
//! The runs on the broken boards always use the same seeds, because secret ones would add luck. A
//! seed key only adds histories that a correct checker can't get wrong.

use super::checkers::{Duty, MOST_CALLS, check_evidence, describe_false_alarm, rejects_histories};
use super::drawing::draw;
use super::lessons::BOARDS;
use super::runs::{Check, Suite, correct_version, plain_history};
use super::secret::Key;
use super::server::{Server, Version};
use super::situations::{self, Reach};
use super::{notes, referee, reveal};
use dist_testing::{Call, Violation};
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
/// How many of those run twice. The simulator repeats as many in the false-alarm test.
const REPEATED_RUNS: u64 = 16;

const ONLY_KNOWS_PUBLIC: &str = "this test doesn't count, because your checker finds wrong \
    responses in the public histories, but misses the same kind in those from the seed key";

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
        let text = describe_false_alarm(self.0, &history, &objection);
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
    /// The number and the history of each run that was caught.
    pub catches: Vec<(u64, Vec<Call>)>,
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
            tally.catches.push((tally.runs - 1, history));
        }
    }
    Ok(tally)
}

/// Passes if the suite catches this board, which is numbered from 1. A board that isn't caught has
/// no replay, because its runs would show its mistake.
#[track_caller]
pub fn catches(test: &mut Test, suite: Suite, duty: Duty, board: usize) {
    let verdict = judge_catch(suite, duty, board);
    test.check(verdict.is_ok(), verdict.as_ref().err().map_or("", String::as_str));
    accepts_secret_runs(test, suite);
    let Ok(tally) = verdict else { return };

    // `cargo lab replay` asks for details, and shows the run in which a test fails.
    if std::env::var_os("LAB_DETAILED").is_some() && !is_replaying_secret_run() {
        test.remark(format!("{}\n{}", reveal::lesson(board), reveal::code(board)));
        let (run, _) = tally.catches[0];
        let checker = reveal::WrongResponse::default();
        test.judge(&reveal::scenarios(suite, board, run), checker, run + 1);
    } else {
        test.remark(describe_catch(suite.check, board, &tally));
    }
}

/// The remark of a catch that counts. `cargo lab` leaves what follows the blank line out of a list
/// of tests, and keeps a line that starts with `Warning:` on the screen.
pub fn describe_catch(check: Check, board: usize, tally: &Tally) -> String {
    let mut lines = vec![reveal::lesson(board)];
    if tally.caught < PLENTY {
        lines.push(format!(
            "Warning: only {} runs caught board {board}. A harmless edit could lose it.",
            tally.caught
        ));
    }
    lines.push(format!("To replay this bug: `cargo lab replay testing catches_board_{board}`"));

    lines.push(String::new());
    lines.extend(reveal::objection(check, board, &tally.catches[0].1));
    lines.push(reveal::code(board));
    lines.push(margin(tally));
    lines.join("\n")
}

/// With a seed key, or when replaying one of its seeds, repeats the runs that the key adds to the
/// false-alarm test. Only the simulator knows their seeds.
#[track_caller]
fn accepts_secret_runs(test: &mut Test, suite: Suite) {
    if Key::from_env().is_some() || is_replaying_secret_run() {
        accepts_correct_boards(test, suite);
    }
}

/// A learner doesn't have the key, but their feedback has a command that replays one of its seeds.
/// The public seeds are all below [`RUNS`].
fn is_replaying_secret_run() -> bool {
    std::env::var("LAB_SEED").is_ok_and(|seed| seed.parse().is_ok_and(|seed: u64| seed >= RUNS))
}

/// Describes the margin by which a board was caught.
pub fn margin(&Tally { runs, caught, .. }: &Tally) -> String {
    if caught >= PLENTY {
        return format!("Caught in {caught} of the first {runs} runs.");
    }
    format!("Caught in only {caught} of {runs} runs. You need {CATCHES}.")
}

/// Passes if the checker finds every violation in the made-up histories. One that it misses could
/// give away a board's mistake, so it's only drawn once the workload exposes all of `boards`.
#[track_caller]
pub fn misses_nothing(test: &mut Test, suite: Suite, duty: Duty, boards: RangeInclusive<usize>) {
    let misses = duty.histories(&[]).any(|history| duty.miss(suite.check, &history).is_some());
    // A false alarm can hide a wrong response in the same history, so it has to be fixed first.
    test.check(
        !misses || !duty.is_fair(suite.check, &[]) || exposes_all(suite, boards),
        "your checker misses some wrong responses. Once your runs get a wrong response from \
         every board, this test shows you one",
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
    accepts_secret_runs(test, suite);
}

/// Describes what the runs rarely or never reach, with one line per situation. Reaching a
/// situation is no use to a checker that objects to correct runs, so that's reported first.
pub fn gaps(suite: Suite, duty: Duty, boards: RangeInclusive<usize>) -> Option<String> {
    if let Err(reason) = qualify(suite, duty, Key::from_env()) {
        return Some(reason);
    }
    let rare = situations::rare(suite, duty.has_claims(), RUNS, CATCHES);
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

/// Whether the workload and the faults would catch all of `boards` with a perfect checker.
pub fn exposes_all(suite: Suite, boards: RangeInclusive<usize>) -> bool {
    let check = |history: &[Call]| match referee::wrong_calls(history, referee::ALL).first() {
        Some(&index) => Err(Violation::new("this response is wrong", [index])),
        None => Ok(()),
    };
    catches_all(Suite { check, ..suite }, boards)
}

/// The tally of a board that's caught, or why the suite doesn't get the points for it.
pub fn judge_catch(suite: Suite, duty: Duty, board: usize) -> Result<Tally, String> {
    judge_catch_with_key(suite, duty, board, Key::from_env())
}

pub fn judge_catch_with_key(
    suite: Suite,
    duty: Duty,
    board: usize,
    key: Option<Key>,
) -> Result<Tally, String> {
    let result = tally(suite, board, PLENTY);
    if let Ok(tally) = &result
        && tally.caught < CATCHES
    {
        return Err(why_it_survived(tally, duty));
    }
    qualify(suite, duty, key)?;

    // `qualify` lets an unfinished checker miss wrong responses, but even that one has to find its
    // own catches again.
    let tally = result?;
    if let Some(key) = key
        && tally.catches.iter().any(|(_, history)| (suite.check)(&key.retime(history)).is_ok())
    {
        return Err(ONLY_KNOWS_PUBLIC.to_string());
    }
    Ok(tally)
}

/// Checks what a suite has to get right before its catches and its coverage count.
fn qualify(suite: Suite, duty: Duty, key: Option<Key>) -> Result<(), String> {
    for number in 0..CORRECT_RUNS {
        let run = suite.run(correct_version(number), number);
        if (suite.check)(&run.history).is_err() {
            return Err(duty.does_not_count());
        }
        if number < REPEATED_RUNS && run != suite.run(correct_version(number), number) {
            let reason = "this test doesn't count while your workload or your faults aren't \
                          deterministic: the same seed gave two different runs. Only use `Dice` \
                          for random choices, and don't iterate over a `HashMap` or a `HashSet`";
            return Err(reason.to_string());
        }
    }

    let mut made_up = duty.public_histories().chain(duty.secret_histories(key));
    if made_up.any(|history| duty.false_alarm(suite.check, &history).is_some()) {
        return Err(duty.does_not_count());
    }

    // A checker that also misses a public history is unfinished, which costs points in another
    // test. The key must not take away the catches that its author saw.
    let is_missed = |history: Vec<Call>| duty.miss(suite.check, &history).is_some();
    if duty.secret_histories(key).any(is_missed) && !duty.public_histories().any(is_missed) {
        return Err(ONLY_KNOWS_PUBLIC.to_string());
    }
    Ok(())
}

/// Says which part of the suite to work on, and nothing about the mistake.
fn why_it_survived(tally: &Tally, duty: Duty) -> String {
    let Tally { runs, line_ran, wrong_response, caught, .. } = tally;
    if wrong_response > caught {
        let advice = if duty.has_claims() { ": see the_checker_misses_nothing" } else { "" };
        format!(
            "clients got a wrong response in {wrong_response} of {runs} runs, but your checker \
             only objected to {caught}{advice}"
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
