//! Shows a learner the bug that they caught. Only call this once the catch counts.

use super::checkers::{check_evidence, jobs_in, with_jobs};
use super::drawing::{draw, end_of};
use super::lessons::BOARDS;
use super::long::job_of;
use super::mistakes::{faulty_lines, stored_id};
use super::runs::{Check, Suite, correct_version, plain_history};
use super::server::{Server, Version};
use super::{notes, referee};
use dist_testing::{Call, Op, Outcome, Violation};
use sim::{Checker, Scenario, Step};
use std::collections::BTreeSet;

/// We only add calls to a drawing up to this many rows, to leave room for the faulty lines.
const MAX_ROWS: usize = 4;

pub fn lesson(board: usize) -> String {
    format!("Board {board}: {}", BOARDS[board - 1].1)
}

pub fn code(board: usize) -> String {
    let lines = faulty_lines(BOARDS[board - 1].0);
    format!("The faulty lines:\n  {}", lines.replace('\n', "\n  "))
}

/// Draws what `check` objects to in a history that it has caught, or returns `None` if it no longer
/// objects. A run has hundreds of calls, so we only keep those about one job if that's enough.
pub fn objection(check: Check, board: usize, history: &[Call]) -> Option<String> {
    // IDs that the board can't tell apart count as one job.
    let stored = |job| stored_id(BOARDS[board - 1].0, job);
    let jobs: BTreeSet<_> = jobs_in(history).into_iter().map(stored).collect();

    let about_one_job = jobs.iter().find_map(|job| {
        let excerpt = with_jobs(history, |other| stored(other) == *job);
        let (message, drawing) = draw_objection(check, &excerpt)?;
        Some(format!("Your checker says \"{message}\" (some calls left out):\n{drawing}"))
    });
    about_one_job.or_else(|| {
        let (message, drawing) = draw_objection(check, history)?;
        Some(format!("Your checker says \"{message}\":\n{drawing}"))
    })
}

/// Returns the checker's message, and a drawing of the calls that it names. A checker needn't name
/// the call that set up the bug, so we add an `Add` and the latest writes before the wrong
/// response.
fn draw_objection(check: Check, history: &[Call]) -> Option<(String, String)> {
    let violation = check(history).err()?;
    let wrong = referee::wrong_calls(history, referee::ALL);
    check_evidence(&violation, history, &wrong).ok()?;
    let Violation { message, calls } = violation;
    // If a job was granted twice, both claims are wrong, but the second one shows it.
    let wrong_and_named = calls.iter().copied().filter(|index| wrong.contains(index));
    let culprit = wrong_and_named.max_by_key(|index| end_of(&history[*index]))?;

    let end = end_of(&history[culprit])?;
    let is_earlier_write =
        |index: &usize| job_of(&history[*index]).is_some() && history[*index].start < end;
    let writes = (0..history.len()).filter(is_earlier_write);
    let is_rejected = |index: usize| matches!(history[index].outcome, Outcome::Rejected { .. });
    // A rejected `Add` only matters if there's no other. If the board confused several IDs, the
    // largest is one that it changed.
    let adds = writes.clone().filter(|index| matches!(history[*index].op, Op::Add(_)));
    let add = adds.max_by_key(|index| (!is_rejected(*index), job_of(&history[*index])));

    let mut shown: BTreeSet<usize> = calls.into_iter().chain(add).collect();
    for index in writes.rev().filter(|index| !is_rejected(*index)) {
        if shown.len() < MAX_ROWS {
            shown.insert(index);
        }
    }

    let rows: Vec<Call> = shown.iter().map(|index| history[*index].clone()).collect();
    Some((message, draw(&rows, &[shown.range(..culprit).count()])))
}

/// Returns scenarios for a judge, of which only number `run` has the broken board. A judge counts
/// its seeds up from 0, so that's how it gets to the same run as the catch.
pub fn scenarios(suite: Suite, board: usize, run: u64) -> Vec<Scenario<Server>> {
    let earlier = (0..run).map(|run| suite.scenario(correct_version(run), run));
    earlier.chain([suite.scenario(Version::broken(BOARDS[board - 1].0), run)]).collect()
}

/// Fails a run at its first wrong response, so that the simulator shrinks and records it.
///
/// It asks the referee, because a replay has to fail the same way twice, and a correct checker that
/// uses a `HashMap` may not.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub struct WrongResponse {
    has_started: bool,
}

impl Checker<Server> for WrongResponse {
    fn after(&mut self, _: &Step<'_, Server>) -> Result<(), sim::Violation> {
        // Shrinking makes many runs, and the notes of one would change the next.
        if !std::mem::replace(&mut self.has_started, true) {
            notes::take();
        }
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Server>) -> Result<(), sim::Violation> {
        let calls = step.calls();
        let wrong = referee::wrong_calls(&plain_history(calls), referee::ALL);
        let Some(call) = wrong.first().map(|index| &calls[*index]) else { return Ok(()) };

        let message = "this is the bug that you caught, in a shorter run: the response is wrong";
        let violation = sim::Violation::new(super::grading::BUG_CAUGHT, message);
        Err(violation.about([call.id]).since(call.answered().unwrap_or(call.asked)))
    }
}
