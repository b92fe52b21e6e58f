//! Four rules that work backward from a wrong response. [`last_change`] and [`rollback`] ask where
//! the value came from. [`last_decision`] and [`first_update`] ask why the node thought that it was
//! allowed to respond.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::change::ChangeExt;
use crate::change::is_empty_value;
use crate::format::{Change, Event, Kind};
use crate::run::Run;
use crate::subject::values_in;
use crate::words::is_address;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::iter::once;

/// If a field advances more than this many times for each time it goes back, we assume that it's
/// only meant to advance.
const ADVANCES_PER_ROLLBACK: usize = 3;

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

/// Reports the first message that changed the responding node after another node's response, and
/// the reply to that message.
///
/// For example, S1 acknowledges a write. S2 then receives `View(2)`, replies `Ready(2)`, and
/// answers a read without the write. This reports the steps with `View(2)` and `Ready(2)`.
pub(super) fn first_update(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let source = response_source(case);
    let is_on_other_node = |step: &&usize| run.node(**step) != run.node(source);
    let Some(&other_response) = case.responses.iter().rfind(is_on_other_node) else {
        return Vec::new();
    };
    let between = case
        .before(source)
        .take_while(|&step| step > other_response);
    let Some(update) = between
        .filter(|&step| learns_from_message(case, step))
        .last()
    else {
        return Vec::new();
    };

    // An update from a node that has no clients, such as a new view, may be why this node
    // responded.
    let sender = run.input(update).sender;
    let sender_has_clients = run
        .calls
        .values()
        .any(|call| run.node(call.asked_in) == Some(sender));
    let rank = if sender_has_clients || run.is_about_time() {
        Support
    } else {
        Lead
    };

    let reply = once(update)
        .chain(case.after(update))
        .find(|&step| run.sends(step).any(|send| send.to == Some(sender)))
        .map(|step| rank.at(step).mark_decision());
    reply.into_iter().chain([Support.at(update)]).collect()
}

/// Reports a running node that lowers a number that normally rises, or shrinks a collection that
/// normally grows.
///
/// For example, if `commit` counts up from 0 to 4 and then drops to 2, this reports the drop.
pub(super) fn rollback(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    if run.is_about_load() || run.is_about_wrong_claim() {
        return Vec::new();
    }

    let is_relevant = |change| case.focus.subject.is_changed_by(change);
    let is_overtaken = |step| run.overtaker(step).is_some();
    let best = unusual_rollbacks(case)
        .into_iter()
        // What a node assumes about a peer is allowed to go back, unless an old message caused it.
        .filter(|&(step, change)| is_overtaken(step) || !change.keys().any(is_address))
        .max_by_key(|&(step, change)| (is_relevant(change), change.lowers_pair(), Reverse(step)));
    let Some((step, change)) = best else {
        return Vec::new();
    };

    let is_suspect = is_relevant(change) || is_overtaken(step);
    let rank = if is_suspect { Lead } else { Support };
    let mut findings = vec![rank.at(step).about(change)];
    if change.lowers_pair()
        && let Some(setter) = case.setter(step, change)
    {
        findings.push(rank.at(setter).about(change).mark_decision());
    }
    findings
}

/// Returns the changes that go against their field's usual direction. Lowering a pair, such as a
/// ballot, always counts.
fn unusual_rollbacks<'r>(case: &Case<'r>) -> Vec<StepChange<'r>> {
    let run = case.run;
    let mut by_field: BTreeMap<String, Vec<StepChange<'r>>> = BTreeMap::new();
    for step in case.backwards().filter(|&step| run.kind(step) != Kind::Up) {
        for change in run.changes(step) {
            if !change.is_about_calls() {
                by_field
                    .entry(change.field())
                    .or_default()
                    .push((step, change));
            }
        }
    }

    let is_rollback = |(_, change): &StepChange<'_>| {
        change.decrease().is_some() || change.lowers_pair() || change.now.is_none()
    };
    let mut unusual = Vec::new();
    for changes in by_field.into_values() {
        let (mut rollbacks, mut advances): (Vec<_>, Vec<_>) =
            changes.into_iter().partition(is_rollback);
        advances.dedup_by_key(|(step, _)| *step);
        if advances.len() <= ADVANCES_PER_ROLLBACK * rollbacks.len() {
            rollbacks.retain(|(_, change)| change.lowers_pair());
        }
        unusual.extend(rollbacks);
    }
    unusual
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
