//! Lost in a restart: what a node had before its crash, and does not have after it.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding, Rank};
use crate::facts::Damage;
use crate::format::{Change, Kind};

pub(super) fn lost_in_restart(case: &Case<'_>) -> Vec<Finding> {
    let mut findings = lost_write(case);
    if findings.is_empty() && case.run.is_restart(case.end) {
        findings = last_writes(case);
    }
    // A destroyed write already explains what the restart lacks.
    let is_explained = !findings.is_empty() || case.run.is_about_news();
    findings.extend(lost_field(case, if is_explained { Context } else { Lead }));
    findings
}

/// A crash has destroyed a write of which others already knew, or has left a torn record in front of later ones.
fn lost_write(case: &Case<'_>) -> Vec<Finding> {
    let restarts = || case.backwards().filter(|step| case.run.is_restart(*step));
    if let Some(findings) = restarts().find_map(|restart| behind_torn_record(case, restart)) {
        return findings;
    }
    let has_lost =
        |restart: &usize| !case.run.has_fields(*restart) || !case.run.changes(*restart).is_empty();
    let losses = restarts().filter(has_lost).flat_map(|restart| {
        let writes = announced_writes(case, restart).into_iter();
        writes.map(move |write| (write, restart))
    });
    let best = losses.max_by_key(|(write, _)| {
        (
            case.mentions_id(*write),
            case.mentions_subject(*write),
            *write,
        )
    });
    let Some((write, restart)) = best else {
        return Vec::new();
    };
    let mut findings = vec![Lead.at(write), Lead.at(restart)];
    let lost = case.run.changes(restart).iter().rev();
    let lost = lost.filter(|change| case.touches(write, &change.path));
    if let Some(change) = lost.max_by_key(|change| weight(case, restart, change)) {
        findings = findings.into_iter().map(|it| it.about(change)).collect();
        findings.extend(next_change(case, restart, change));
    }
    findings
}

/// For a verdict at a restart: the last writes of two lines of code. Those to a file that the verdict names come first.
fn last_writes(case: &Case<'_>) -> Vec<Finding> {
    let mut writes = Vec::new();
    for step in case.before(case.end) {
        let events = case.run.events_of_kind(step, Kind::Write);
        writes.extend(events.filter_map(|it| Some((step, it.file()?, &it.details().at))));
    }
    let is_named = |name| case.stated.has_id_in_text(&format!("{name:?}"));
    writes.sort_by_key(|(step, file, _)| (file.split('/').any(is_named), *step));
    writes.reverse();
    writes.dedup_by_key(|(_, _, line)| *line);
    let finding = |&(step, file, _): &(usize, &str, _)| Finding {
        file: Some(file.into()),
        ..Lead.at(step)
    };
    writes.iter().take(2).map(finding).collect()
}

/// The restart that leaves a torn record in its file, the last write behind that record, and the next restart.
fn behind_torn_record(case: &Case<'_>, restart: usize) -> Option<Vec<Finding>> {
    let file = case.run.torn_file(restart)?;
    let is_write = |step: &usize| writes_to(case, *step, file) > 0;
    let first = case.after(restart).find(is_write)?;
    let next = case.after(first).find(|step| case.is(*step, Kind::Up))?;
    let writes = case
        .before(next)
        .filter(|step| *step >= first)
        .filter(is_write);
    let write = writes.max_by_key(|step| (case.mentions_subject(*step), *step))?;
    Some(vec![Lead.at(restart), Lead.at(write), Lead.at(next)])
}

fn writes_to(case: &Case<'_>, step: usize, file: &str) -> usize {
    let writes = case.run.events_of_kind(step, Kind::Write);
    writes.filter(|write| write.file() == Some(file)).count()
}

/// The steps whose write the crash has destroyed or prevented, and which had asked for no sync, or had already sent or answered.
fn announced_writes(case: &Case<'_>, restart: usize) -> Vec<usize> {
    let run = case.run;
    let damages = run.damages_before(restart);
    let mut steps = Vec::from_iter(damages.flat_map(|damage| damaged_steps(case, restart, damage)));
    if let Some(crash) = run.crash_before(restart)
        && let Some(last) = case.before(crash).next()
        && run.prevented_effects(last).next().is_some()
        && !run.has(last, Kind::Write)
        && run
            .changes(restart)
            .iter()
            .any(|it| case.touches(last, &it.path) && run.is_ever_saved(it))
    {
        steps.push(last);
    }
    steps.retain(|step| {
        // A start that truncates its file can do so again.
        let mut events = run
            .events(*step)
            .filter(|it| !case.is(*step, Kind::Up) || it.details().is_save);
        events.any(|it| it.details().is_unsynced || matches!(it.kind(), Kind::Send | Kind::Ret))
    });
    steps
}

fn damaged_steps(case: &Case<'_>, restart: usize, damage: &Damage) -> Vec<usize> {
    let once_per_write = |step| vec![step; writes_to(case, step, &damage.file)];
    let writes = case.before(restart).flat_map(once_per_write);
    writes.take(damage.lost_writes).collect()
}

/// The field that a restart has changed, the step that had set it, and the step that sets it next.
fn lost_field(case: &Case<'_>, rank: Rank) -> Vec<Finding> {
    let run = case.run;
    // What a given node forgets is a part of the problem.
    let is_own =
        |step: &usize| run.is_restart(*step) && !run.is_provided_node(run.head(*step).node());
    let restarts = || case.backwards().filter(is_own);
    let losses =
        restarts().flat_map(|step| run.changes(step).iter().rev().map(move |it| (step, it)));
    let best = losses.max_by_key(|(restart, change)| (weight(case, *restart, change), *restart));
    let mut findings = Vec::new();
    if let Some((restart, change)) = best.filter(|(step, it)| !is_routine(case, *step, it)) {
        findings.push(rank.at(restart).about(change));
        if let Some(setter) = case.setter(restart, change) {
            let is_needed = run.is_ever_saved(change)
                || case.has_id(change)
                || run.changes(restart).len() == 1
                || case.focus.subject.is_changed_by(change)
                || run.trace().faults.len() <= 1;
            let best = if change.is_about_calls() {
                Context
            } else if is_needed {
                Lead
            } else {
                Support
            };
            let mut finding = rank.max(best).at(setter).about(change);
            let mut until_crash = case.before(restart).take_while(|step| *step >= setter);
            if run.is_complete(setter) && !run.has(setter, Kind::Write) {
                finding = finding.with_note("It writes nothing to its disk");
            } else if until_crash.all(|step| !run.has(step, Kind::Write)) {
                finding = finding.with_note("No write begins before the crash");
            }
            findings.push(finding);
        }
        // A saved field that takes another value, such as a vote, breaks what the node had promised.
        let best = if run.is_ever_saved(change) && !case.is_stuck {
            Lead
        } else {
            Support
        };
        findings.extend(
            next_change(case, restart, change).map(|it| rank.max(best).at(it.step).about(change)),
        );
    }
    // A node that has lost nothing may still not go on with its work.
    let rank = if case.is_stuck || best.is_none() {
        Support
    } else {
        Context
    };
    findings.extend(restarts().next().map(|step| rank.at(step).mark_decision()));
    // One fault may strike hundreds of times.
    findings.extend(restarts().take(2).map(|step| Context.at(step)));
    findings
}

/// Whether every restart loses such a field: a role, a node that it learns of again, or a counter below a newly saved epoch.
fn is_routine(case: &Case<'_>, restart: usize, change: &Change) -> bool {
    let next = next_change(case, restart, change).map_or(&[][..], |it| case.run.changes(it.step));
    let is_replaced = next
        .iter()
        .any(|it| it.path == change.path && it.now != change.was);
    let is_relearnt = change.forgets_node() && !is_replaced;
    let has_epoch = case.run.events(restart).any(|it| it.details().is_save);
    (change.switches_variant() || is_relearnt || (change.decrease().is_some() && has_epoch))
        && change.keys().next().is_none()
        && !case.run.is_ever_saved(change)
}

fn next_change(case: &Case<'_>, restart: usize, change: &Change) -> Option<Finding> {
    let step = case
        .after(restart)
        .find(|step| case.touches(*step, &change.path))?;
    Some(Support.at(step).about(change))
}

/// Orders the changes of a restart. Every design forgets its waiting clients and its times.
fn weight(case: &Case<'_>, restart: usize, change: &Change) -> impl Ord + use<> {
    let has_told = |step| case.run.has(step, Kind::Send) || case.run.has(step, Kind::Ret);
    (
        !change.is_about_calls() && !change.is_about_time(),
        case.has_id(change),
        change.goes_back() && case.run.is_ever_saved(change),
        case.run.node(restart) == case.run.node(case.end),
        case.focus.subject.is_changed_by(change),
        change.switches_variant(),
        change.goes_back(),
        case.setter(restart, change).is_some_and(has_told),
    )
}
