//! Two rules that work backward from a wrong response. [`last_change`] asks where the value came
//! from, and [`last_decision`] asks why the node thought that it was allowed to respond.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::change::ChangeExt;
use crate::change::is_empty_value;
use crate::format::{Change, Event, Kind};
use crate::run::Run;
use crate::subject::values_in;
use std::iter::once;

/// A change, and the step that made it.
type StepChange<'r> = (usize, &'r Change);

/// Reports the last change to the field that the response was read from, and that field's history.
///
/// For example, if `Get { key: 5 }` wrongly returns `Value(700)`, this reports the `Put` that
/// changed `values[5]` from 0 to 700, and the step that sent it.
pub(super) fn last_change(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    if case.is_waiting || run.is_about_load() || run.is_about_wrong_claim() {
        return Vec::new();
    }
    let returned = returned_values(case);
    let Some((step, change)) = last_relevant_change(case, &returned) else {
        return Vec::new();
    };

    let is_relevant = case.focus.subject.is_changed_by(change) || case.responses.is_empty();
    let rank = if is_relevant { Lead } else { Support };
    // A response that's wrong by itself points to bad state, not to the order of operations.
    let is_wrong_alone = case.responses.len() == 1;
    let history_rank = if is_wrong_alone { rank } else { Support };

    // What happened to the field on this node.
    let mut findings = Vec::new();
    let handover = find_handover(case, step, change);
    findings.extend(handover.map(|(step, change)| history_rank.at(step).about(change)));
    findings.push(rank.at(step).about(change));
    if change.was.is_some()
        && let Some(setter) = case.setter(step, change)
    {
        findings.push(history_rank.at(setter).about(change));
    }

    // Where the value first appeared on any node, and who sent it here.
    let origin = find_origin(case, &returned);
    findings.extend(origin.map(|(step, change)| Support.at(step).about(change)));
    let delivery = handover.map_or(step, |(step, _)| step);
    findings.extend(run.cause(delivery).map(|sent| Support.at(sent)));

    // A response without a value, such as `Done`, rests on what other nodes reported.
    if case.focus.subject.key().is_none()
        && let Some(report) = last_report(case)
    {
        let rests_on_report = is_wrong_alone && returned.is_empty();
        let rank = if rests_on_report { Lead } else { Support };
        findings.push(rank.at(report).mark_decision());
    }
    findings
}

/// Finds the first change on any node that introduces the `returned` values or has one of the
/// violation's IDs.
fn find_origin<'r>(case: &Case<'r>, returned: &[String]) -> Option<StepChange<'r>> {
    let steps = case
        .forwards()
        .filter(|&step| !case.is_about_other_key(step));
    find_change(case.run, steps, |change| {
        introduces(case, change, returned) || case.has_id(change)
    })
}

/// Returns the numbers and strings in the wrong response.
fn returned_values(case: &Case<'_>) -> Vec<String> {
    let is_in_violation = |response: &Event| response.id.is_some_and(|id| case.focus.has_call(id));
    case.run
        .events_of_kind(case.end, Kind::Ret)
        .find(|response| case.responses.is_empty() || is_in_violation(response))
        .map_or(Vec::new(), |response| values_in(response.full_text()))
}

/// Returns true if `change` is about the subject, and only its new value has all of `values`.
fn introduces(case: &Case<'_>, change: &Change, values: &[String]) -> bool {
    let [had_all, has_all] = change.old_and_new().map(|text| {
        let present = values_in(text);
        values.iter().all(|value| present.contains(value))
    });
    has_all && !had_all && case.focus.subject.is_changed_by(change)
}

/// Finds the last change to the field that held the `returned` values, on the node that computed
/// the response. If there's no such field, falls back on weaker and weaker links to the violation.
fn last_relevant_change<'r>(case: &Case<'r>, returned: &[String]) -> Option<StepChange<'r>> {
    let run = case.run;
    let node = run.node(response_source(case));
    // Steps after the response count too, since the violation may be about the final state.
    let find_last = |predicate: &dyn Fn(&Change) -> bool| {
        let steps = case
            .backwards()
            .filter(|&step| run.node(step) == node && !case.is_about_other_key(step));
        find_change(run, steps, predicate)
    };

    find_last(&|change| introduces(case, change, returned))
        .and_then(|(_, source)| find_last(&|change| change.touches(&source.path)))
        .or_else(|| find_last(&|change| case.has_id(change)))
        .or_else(|| find_last(&|change| case.focus.subject.is_changed_by(change)))
        .or_else(|| find_last(&|change| run.is_checked_field(change)))
        .or_else(|| find_last(&|change| run.is_suspect_field(change) && !change.goes_back()))
        .or_else(|| find_last(&|_| true))
}

/// Finds the earlier message that created the entry that `change` modifies in `step`.
fn find_handover<'r>(case: &Case<'r>, step: usize, change: &Change) -> Option<StepChange<'r>> {
    let run = case.run;
    let creates_entry = |other: &Change| {
        other.touches(&change.path) && other.was.as_deref().is_none_or(is_empty_value)
    };
    if creates_entry(change) {
        return None;
    }

    let deliveries = case
        .before(step)
        .filter(|&earlier| run.is_delivery(earlier) && !run.responds(earlier));
    find_change(run, deliveries, creates_entry)
}

/// Finds the step that sent the last message that the failing node learned something from.
fn last_report(case: &Case<'_>) -> Option<usize> {
    let delivery = once(case.end)
        .chain(case.before(case.end))
        .find(|&step| learns_from_message(case, step))?;
    case.run.cause(delivery)
}

/// Reports the failing node's last change of role or phase, and the step that caused it. If an
/// operation is waiting, the change can be on any node.
///
/// For example, S1 acknowledges a write, and then S2 becomes the leader and answers a read without
/// it. This reports the step in which S3 voted for S2, and the one in which S2 counted that vote.
pub(super) fn last_decision(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let Some((step, change)) = find_decision(case) else {
        return Vec::new();
    };

    // An election can only have overlooked something if it came after the contradicted response, or
    // after a fault.
    let is_election = change.switches_role();
    let contradicted = case.responses.iter().nth_back(1);
    let is_after_fault = (0..step).any(|earlier| run.has_listed_fault(earlier));
    let rank = match contradicted {
        Some(&response) if is_election && step < response => Context,
        Some(_) => Lead,
        None if is_election && case.is_waiting && is_after_fault => Lead,
        None if is_election => Context,
        None => Support,
    };

    // Casting a vote is more revealing than counting it.
    let (sender_rank, receiver_rank) = if is_election {
        (rank, rank.at_best(Support))
    } else {
        (Context, rank)
    };
    let mut findings = Vec::new();
    if let Some(sent) = run.cause(step) {
        findings.push(sender_rank.at(sent).mark_decision());
    }
    findings.push(receiver_rank.at(step).about(change));
    findings
}

/// Finds the last change of a role, or of an enum that's about the subject, outside a node's start.
fn find_decision<'r>(case: &Case<'r>) -> Option<StepChange<'r>> {
    let run = case.run;
    let steps = case
        .backwards()
        .filter(|&step| (step < case.end || case.is_stuck) && run.kind(step) != Kind::Up)
        .filter(|&step| {
            if case.is_waiting {
                // Skip a node that steps down, which sends one reply at most.
                run.sends(step).count() > 1
            } else {
                case.is_on_failing_node(step)
            }
        });
    find_change(run, steps, |change| {
        change.switches_role()
            || (change.switches_variant() && case.focus.subject.is_changed_by(change))
    })
}

/// Returns the step that computed the wrong response, which the failing node may only have relayed.
fn response_source(case: &Case<'_>) -> usize {
    let run = case.run;
    let received = run.input(case.end).label;
    let is_relayed = !case.makes_progress(case.end)
        && run
            .events_of_kind(case.end, Kind::Ret)
            .any(|response| received.contains(response.label()));
    match run.cause(case.end) {
        Some(sent) if is_relayed => sent,
        _ => case.end,
    }
}

fn learns_from_message(case: &Case<'_>, step: usize) -> bool {
    case.run.is_delivery(step) && case.makes_progress(step) && !case.is_about_other_key(step)
}

/// Finds the first matching change in `steps`, skipping changes that track waiting clients.
fn find_change(
    run: &Run,
    steps: impl Iterator<Item = usize>,
    predicate: impl Fn(&Change) -> bool,
) -> Option<StepChange<'_>> {
    steps
        .flat_map(|step| run.changes(step).iter().map(move |change| (step, change)))
        .find(|(_, change)| !change.is_about_calls() && predicate(change))
}
