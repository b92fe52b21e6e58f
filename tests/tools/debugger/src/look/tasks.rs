//! For async code: the [`Task`]s that have answered the verdict's requests, or have changed a service.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::format::{Change, Kind};
use crate::task::Task;
use crate::words::{has_phrase, is_ident_char};
use std::collections::HashSet;

/// The most tasks that are followed.
const MAX_TASKS: usize = 4;
/// The number of the last answers and writes whose tasks are considered.
const MAX_ENDS: usize = 60;
/// The number of each task's last calls that belong to the story.
const LAST_CALLS: usize = 7;

/// One step of each task, whose sentence has the calls before it. It finds nothing in a run without tasks.
pub(super) fn tasks(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let verdict = run
        .violation()
        .and_then(|it| it.message.lines().next())
        .unwrap_or_default();
    let removal = last_removal(case, verdict);
    let remover = removal.and_then(|step| run.cause(step));
    let mut tasks = candidates(case, remover);
    let is_named = |step, task: &Task<'_>| {
        case.responses.contains(&step)
            || Some(step) == remover
            || task
                .name
                .rsplit(' ')
                .next()
                .is_some_and(|it| has_phrase(verdict, it))
    };
    let has_written = |task: &Task<'_>| {
        task.calls
            .iter()
            .filter_map(|it| it.served_in)
            .any(|it| run.changes_state(it))
    };
    let is_telling =
        |step, task: &Task<'_>| is_named(step, task) || (!task.is_request && has_written(task));
    tasks.sort_by_key(|(step, task)| {
        (
            Some(*step) != remover,
            !is_telling(*step, task),
            task.is_request && !is_named(*step, task),
            !has_written(task),
            task.is_request,
        )
    });
    tasks.truncate(MAX_TASKS);
    let finding = |(step, task): &(usize, Task<'_>)| {
        if is_telling(*step, task) {
            Lead.at(*step)
        } else {
            Context.at(*step)
        }
    };
    let mut findings = Vec::from_iter(tasks.iter().map(finding));
    if !tasks.is_empty() {
        findings.extend(case.responses.last().map(|step| Support.at(*step)));
        findings.extend(removal.map(|step| Context.at(step)));
    }
    for back in 0..LAST_CALLS {
        let calls = tasks
            .iter()
            .filter_map(|(_, task)| task.calls.iter().rev().nth(back));
        findings.extend(calls.map(|call| Context.at(call.served_in.unwrap_or(call.sent_in))));
    }
    findings
}

/// Each task up to its last answer or write. That of the step `remover` ends there, unless the verdict is about its answer.
fn candidates<'r>(case: &Case<'r>, remover: Option<usize>) -> Vec<(usize, Task<'r>)> {
    let run = case.run;
    let writes = case
        .backwards()
        .filter(|it| run.changes_state(*it))
        .filter_map(|it| run.cause(it));
    let responses = case.backwards().filter(|it| run.has(*it, Kind::Ret));
    let mut ends = Vec::from_iter(responses.chain(writes).chain(remover));
    ends.sort_by_key(|&step| {
        std::cmp::Reverse((case.responses.contains(&step), Some(step) == remover, step))
    });
    ends.truncate(MAX_ENDS);
    let callers = case
        .backwards()
        .filter(|it| !run.has_fields(*it) && run.has(*it, Kind::Send));
    let mut seen = HashSet::new();
    ends.into_iter()
        .chain(callers.take(MAX_ENDS))
        .filter_map(|step| Some((step, Task::at(run, step)?)))
        .filter(|(_, task)| seen.insert((task.name, task.calls[0].sent_in)))
        .collect()
}

/// The last step in which a service loses a value with an id of the verdict, such as `ann-1`.
fn last_removal(case: &Case<'_>, verdict: &str) -> Option<usize> {
    let words = verdict.split(|it| !is_ident_char(it) && it != '-');
    let ids = Vec::from_iter(words.filter(|word| word.trim_matches('-').contains('-')));
    let has = |value: &Option<String>, id| value.as_ref().is_some_and(|it| has_phrase(it, id));
    let removes = |it: &Change| ids.iter().any(|id| has(&it.was, id) && !has(&it.now, id));
    case.run
        .all_steps()
        .rfind(|step| case.run.head(*step).changes().iter().any(removes))
}
