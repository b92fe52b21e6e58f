//! The rule for async code, which has no fields for the other rules to inspect. It picks the
//! [`Task`]s that answered the violation's requests or changed a service.
//!
//! For example, a test fails with "ann-1 has no seat in hall". This rule finds the last step in
//! which a service dropped `ann-1`, and reports the background task that made that call. The step's
//! sentence then lists the task's last calls and their results.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::change::ChangeExt;
use crate::format::{Change, Kind};
use crate::run::Run;
use crate::task::Task;
use crate::words::{has_phrase, hyphenated_words};
use std::cmp::Reverse;
use std::collections::HashSet;

/// The maximum number of tasks to report.
const MAX_TASKS: usize = 4;
/// How many recent responses and writes, and how many recent calls, are searched for tasks.
const MAX_SEARCHED_STEPS: usize = 60;
/// How many of each task's last calls are reported as context.
const MAX_CALLS_PER_TASK: usize = 7;

/// A task up to `step`, and the evidence that it matters.
struct Suspect<'r> {
    step: usize,
    task: Task<'r>,
    /// The step made the call that removed one of the violation's IDs from a service.
    is_remover: bool,
    /// The violation points to this task: by its response, by its name, or by the ID it removed.
    is_named: bool,
    /// One of the task's calls changed a service.
    has_written: bool,
}

impl Suspect<'_> {
    fn is_lead(&self) -> bool {
        self.is_named || (!self.task.is_request && self.has_written)
    }

    /// Returns the evidence, strongest first.
    fn priority(&self) -> [bool; 5] {
        let is_background = !self.task.is_request;
        [
            self.is_remover,
            self.is_lead(),
            is_background || self.is_named,
            self.has_written,
            is_background,
        ]
    }
}

/// Reports one step of each suspicious task, followed by its calls. Finds nothing if the run has no
/// async code, or if none of the steps that we search has a [`Task`].
pub(super) fn tasks(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let message = run.violation_message().lines().next().unwrap_or_default();
    let removal = last_removal(run, message);

    let mut suspects = find_suspects(case, message, removal.and_then(|step| run.cause(step)));
    if suspects.is_empty() {
        return Vec::new();
    }
    suspects.sort_by_key(|suspect| Reverse(suspect.priority()));
    suspects.truncate(MAX_TASKS);

    let mut findings = Vec::new();
    for suspect in &suspects {
        let rank = if suspect.is_lead() { Lead } else { Context };
        findings.push(rank.at(suspect.step));
    }
    findings.extend(case.responses.last().map(|&step| Support.at(step)));
    findings.extend(removal.map(|step| Context.at(step)));

    // Every task's last call comes before any task's second-to-last call, and so on.
    for age in 0..MAX_CALLS_PER_TASK {
        for suspect in &suspects {
            if let Some(call) = suspect.task.calls.iter().nth_back(age) {
                findings.push(Context.at(call.served_in.unwrap_or(call.sent_in)));
            }
        }
    }
    findings
}

/// Returns each task once, at the first of its [`candidate_steps`]. `remover` is the step whose
/// call caused the [`last_removal`].
fn find_suspects<'r>(case: &Case<'r>, message: &str, remover: Option<usize>) -> Vec<Suspect<'r>> {
    let run = case.run;
    let mut seen = HashSet::new();
    let mut suspects = Vec::new();
    for step in candidate_steps(case, remover) {
        let Some(task) = Task::at(run, step) else {
            continue;
        };
        // Tasks can share a name, so tell them apart by their first call as well.
        if !seen.insert((task.name, task.calls[0].sent_in)) {
            continue;
        }

        let is_remover = Some(step) == remover;
        // This is the `ann-1` in `for ann-1`.
        let task_id = task.name.rsplit(' ').next().unwrap_or_default();
        let has_written = task
            .calls
            .iter()
            .filter_map(|call| call.served_in)
            .any(|served| run.changes_state(served));
        suspects.push(Suspect {
            step,
            task,
            is_remover,
            is_named: is_remover || case.responses.contains(&step) || has_phrase(message, task_id),
            has_written,
        });
    }
    suspects
}

/// Returns the steps at which a task could be shown, best first: the violation's responses,
/// `remover`, other recent responses and writes, and then any recent calls.
fn candidate_steps(case: &Case<'_>, remover: Option<usize>) -> Vec<usize> {
    let run = case.run;
    let responses = case.backwards().filter(|&step| run.responds(step));
    let writers = case
        .backwards()
        .filter(|&step| run.changes_state(step))
        .filter_map(|step| run.cause(step));
    let mut steps: Vec<usize> = responses.chain(writers).chain(remover).collect();
    steps.sort_by_key(|&step| {
        Reverse((case.responses.contains(&step), Some(step) == remover, step))
    });
    steps.truncate(MAX_SEARCHED_STEPS);

    let callers = case
        .backwards()
        .filter(|&step| !run.has_fields(step) && run.has(step, Kind::Send));
    steps.extend(callers.take(MAX_SEARCHED_STEPS));
    steps
}

/// Finds the last step in which a field lost a hyphenated ID from `message`, such as `ann-1`.
fn last_removal(run: &Run, message: &str) -> Option<usize> {
    let ids: Vec<&str> = hyphenated_words(message)
        .filter(|word| word.trim_matches('-').contains('-'))
        .collect();
    let removes_id = |change: &Change| {
        let [old, new] = change.old_and_new();
        ids.iter()
            .any(|id| has_phrase(old, id) && !has_phrase(new, id))
    };
    run.all_steps()
        .rfind(|&step| run.head(step).changes().iter().any(removes_id))
}
