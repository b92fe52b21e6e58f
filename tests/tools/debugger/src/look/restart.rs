//! The rule that blames a restart: a node had something before it crashed, and doesn't afterward.
//!
//! For example, a primary handles `Write(700)`, crashes, restarts with the value 0, and returns
//! that to a reader. This rule reports the write and the restart. If the primary saved the value
//! but didn't sync it, [`lost_write`] finds those steps. If it never saved it, [`lost_field`] does.
//!
//! The *changes* of a restart are the differences between the node's fields before the crash and
//! after booting.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding, Rank};
use crate::change::ChangeExt;
use crate::format::{Change, Event, Kind};
use crate::run::Run;

/// How many restarts are reported as background. A single fault can cause hundreds.
const MAX_RESTARTS: usize = 2;
/// How many writes [`last_writes`] reports.
const MAX_WRITES: usize = 2;

/// Reports what went wrong on a restarted node's disk, if anything, and then what its fields lost.
pub(super) fn lost_in_restart(case: &Case<'_>) -> Vec<Finding> {
    let mut findings = restarts(case)
        .find_map(|restart| write_after_torn_record(case, restart))
        .or_else(|| lost_write(case))
        .unwrap_or_default();
    if findings.is_empty() && case.run.is_restart(case.end) {
        findings = last_writes(case);
    }

    // Rank missing fields as background if the disk or the `news` rule already explains the
    // failure.
    let is_explained = !findings.is_empty() || case.run.is_about_wrong_claim();
    findings.extend(lost_field(case, if is_explained { Context } else { Lead }));
    findings
}

/// Iterates over the restarts of all nodes, newest first.
fn restarts(case: &Case<'_>) -> impl Iterator<Item = usize> {
    case.backwards().filter(|&step| case.run.is_restart(step))
}

/// Checks whether `restart` left a torn record in a file that the node then wrote to. If so,
/// reports `restart`, such a write, and the next restart.
fn write_after_torn_record(case: &Case<'_>, restart: usize) -> Option<Vec<Finding>> {
    let run = case.run;
    let file = run.torn_file(restart)?;
    let writes_file = |&step: &usize| write_count(run, step, file) > 0;

    let first_write = case.after(restart).find(writes_file)?;
    let next_restart = case
        .after(first_write)
        .find(|&step| run.kind(step) == Kind::Up)?;
    let write = case
        .before(next_restart)
        .filter(|&step| step >= first_write)
        .filter(writes_file)
        .max_by_key(|&step| (case.mentions_subject(step), step))?;
    Some(
        [restart, write, next_restart]
            .map(|step| Lead.at(step))
            .into(),
    )
}

fn write_count(run: &Run, step: usize, file: &str) -> usize {
    run.events_of_kind(step, Kind::Write)
        .filter(|write| write.file() == Some(file))
        .count()
}

/// Reports a write that a crash destroyed even though others may have relied on it, the restart,
/// and the next change to the field that was lost.
fn lost_write(case: &Case<'_>) -> Option<Vec<Finding>> {
    let run = case.run;
    let (write, restart) = restarts(case)
        .filter(|&restart| !run.has_fields(restart) || !run.changes(restart).is_empty())
        .flat_map(|restart| {
            destroyed_writes(case, restart)
                .into_iter()
                .map(move |write| (write, restart))
        })
        .filter(|&(write, _)| may_be_relied_on(run, write))
        .max_by_key(|&(write, _)| (case.mentions_id(write), case.mentions_subject(write), write))?;

    let lost = run
        .changes(restart)
        .iter()
        .rev()
        .filter(|change| run.touches(write, &change.path))
        .max_by_key(|change| importance(case, restart, change));
    let Some(change) = lost else {
        return Some(vec![Lead.at(write), Lead.at(restart)]);
    };

    let mut findings = vec![Lead.at(write).about(change), Lead.at(restart).about(change)];
    findings.extend(next_setter(case, restart, change).map(|step| Support.at(step).about(change)));
    Some(findings)
}

/// Returns the steps whose writes were destroyed or prevented by the crash before `restart`.
fn destroyed_writes(case: &Case<'_>, restart: usize) -> Vec<usize> {
    let run = case.run;
    let mut steps = Vec::new();
    for damage in run.damages_before(restart) {
        let once_per_write = |step| vec![step; write_count(run, step, &damage.file)];
        let writes = case.before(restart).flat_map(once_per_write);
        steps.extend(writes.take(damage.lost_writes));
    }

    steps.extend(interrupted_save(case, restart));
    steps
}

/// Finds the step that changed a durable field, if the crash before `restart` kept it from writing.
fn interrupted_save(case: &Case<'_>, restart: usize) -> Option<usize> {
    let run = case.run;
    let crash = run.crash_before(restart)?;
    let last = case.before(crash).next()?;
    if !run.is_interrupted_by_crash(last) || run.has(last, Kind::Write) {
        return None;
    }

    run.changes(restart)
        .iter()
        .any(|change| run.touches(last, &change.path) && run.is_ever_saved(change))
        .then_some(last)
}

/// Returns true if `step` wrote without asking for a sync, or sent a message or a response.
fn may_be_relied_on(run: &Run, step: usize) -> bool {
    run.events(step)
        // A node that truncates a file while booting can do that again, so only saves count there.
        .filter(|event| run.kind(step) != Kind::Up || event.details().is_save)
        .any(|event| event.details().is_unsynced || event.is_output())
}

/// Reports the last writes from two different source lines, for a run that fails during a restart.
/// Writes to a file that the violation names come first.
fn last_writes(case: &Case<'_>) -> Vec<Finding> {
    let mut writes: Vec<(usize, &str, &Event)> = Vec::new();
    for step in case.before(case.end) {
        for write in case.run.events_of_kind(step, Kind::Write) {
            writes.extend(write.file().map(|file| (step, file, write)));
        }
    }

    let is_named = |name| case.violation_subject.has_id_in_text(&format!("{name:?}"));
    writes.sort_by_key(|&(step, file, _)| (file.split('/').any(is_named), step));
    writes.reverse();
    writes.dedup_by_key(|(_, _, write)| write.location());

    writes
        .into_iter()
        .take(MAX_WRITES)
        .map(|(step, file, _)| Finding {
            file: Some(file.into()),
            ..Lead.at(step)
        })
        .collect()
}

/// Reports the most important field that a restart of a learner's node changed, unless correct
/// nodes lose it too. Those findings rank no higher than `limit`. The last restarts follow them.
fn lost_field(case: &Case<'_>, limit: Rank) -> Vec<Finding> {
    let run = case.run;
    // What a provided node forgets is part of the exercise, not the learner's mistake.
    let learner_restarts: Vec<usize> = restarts(case)
        .filter(|&step| !run.is_provided_node(run.head(step).node()))
        .collect();
    let worst_loss = learner_restarts
        .iter()
        .flat_map(|&step| run.changes(step).iter().rev().map(move |lost| (step, lost)))
        .max_by_key(|&(restart, change)| (importance(case, restart, change), restart));

    let mut findings = Vec::new();
    if let Some((restart, change)) = worst_loss
        && !is_routine_loss(case, restart, change)
    {
        findings.push(limit.at(restart).about(change));
        findings.extend(explain_setter(case, restart, change, limit));
        if let Some(next) = next_setter(case, restart, change) {
            // Giving a saved field, such as a vote, a new value breaks the node's promise.
            let breaks_promise = run.is_ever_saved(change) && !case.is_stuck;
            let rank = if breaks_promise { Lead } else { Support };
            findings.push(rank.at_best(limit).at(next).about(change));
        }
    }

    // Even a node that lost nothing may fail to resume its work.
    if let Some(&last) = learner_restarts.first() {
        let is_suspect = case.is_stuck || worst_loss.is_none();
        let rank = if is_suspect { Support } else { Context };
        findings.push(rank.at(last).mark_decision());
    }
    for &restart in learner_restarts.iter().take(MAX_RESTARTS) {
        findings.push(Context.at(restart));
    }
    findings
}

/// Reports the step that set the value that `restart` lost, with a note if it wasn't saved.
fn explain_setter(
    case: &Case<'_>,
    restart: usize,
    change: &Change,
    limit: Rank,
) -> Option<Finding> {
    let run = case.run;
    let setter = case.setter(restart, change)?;

    let is_likely_cause = run.is_ever_saved(change)
        || case.has_id(change)
        || run.changes(restart).len() == 1
        || case.focus.subject.is_changed_by(change)
        || run.fault_count() <= 1;
    let rank = if change.is_about_calls() {
        Context
    } else if is_likely_cause {
        Lead
    } else {
        Support
    };
    let finding = rank.at_best(limit).at(setter).about(change);

    let mut until_crash = case.before(restart).take_while(|&step| step >= setter);
    if run.is_complete(setter) && !run.has(setter, Kind::Write) {
        Some(finding.with_note("It writes nothing to its disk"))
    } else if until_crash.all(|step| !run.has(step, Kind::Write)) {
        Some(finding.with_note("No write begins before the crash"))
    } else {
        Some(finding)
    }
}

/// Returns true if correct nodes lose such a field too: a role, a peer that the node will learn
/// about again, or a counter that starts over in a newly saved epoch.
fn is_routine_loss(case: &Case<'_>, restart: usize, change: &Change) -> bool {
    let run = case.run;
    if change.keys().next().is_some() || run.is_ever_saved(change) {
        return false;
    }

    let gets_different_value = next_setter(case, restart, change).is_some_and(|step| {
        run.changes(step)
            .iter()
            .any(|next| next.path == change.path && next.now != change.was)
    });
    let saves_epoch = run.events(restart).any(|event| event.details().is_save);
    change.switches_variant()
        || (change.forgets_node() && !gets_different_value)
        || (change.decrease().is_some() && saves_epoch)
}

/// Finds the first step after `restart` that changes the same field as `change`.
fn next_setter(case: &Case<'_>, restart: usize, change: &Change) -> Option<usize> {
    case.after(restart)
        .find(|&step| case.run.touches(step, &change.path))
}

/// Returns the evidence that a restart's change matters, strongest first.
fn importance(case: &Case<'_>, restart: usize, change: &Change) -> [bool; 9] {
    let run = case.run;
    let was_announced = case
        .setter(restart, change)
        .is_some_and(|step| run.first_output(step).is_some());
    [
        // Every design forgets its waiting clients and its timestamps.
        !change.is_bookkeeping(),
        case.has_id(change),
        run.is_checked_field(change),
        change.goes_back() && run.is_ever_saved(change),
        case.is_on_failing_node(restart),
        case.focus.subject.is_changed_by(change),
        change.switches_variant(),
        change.goes_back(),
        was_announced,
    ]
}
