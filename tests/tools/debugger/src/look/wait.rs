//! Two rules for something that never happened: an operation got no response
//! ([`unanswered_operation`]), or a value didn't reach a node ([`missing_value`]).
//!
//! The mistake is a missing step, so these rules point to where that step could have been, such as
//! a message that was ignored or a timer that wasn't set again.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::change::ChangeExt;
use crate::format::Kind;
use crate::run::Run;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// A node that handles the same input this many times is going in circles.
const MIN_REPEATS: usize = 3;
/// How many different messages [`ignored_without_operation`] reports.
const MAX_IGNORED_MESSAGES: usize = 2;
/// How many times in a row a timer has to be set, without firing, before we report it.
const MIN_POSTPONEMENTS: usize = 5;

/// Reports the places where an unanswered operation may have gotten stuck.
///
/// For example, a client waits for `Get { key: 5 }`, and the node's `Retry { key: 5 }` timer fires
/// without being set again. This reports that step with the note "It has no timer left".
pub(super) fn unanswered_operation(case: &Case<'_>) -> Vec<Finding> {
    let Some(operation) = case.waiting_operation() else {
        return ignored_without_operation(case);
    };
    let request = operation.first.asked_in;

    let mut findings = retired_key_holder(case);
    findings.extend(postponed_timers(case));
    findings.extend(stopped_timer(case));
    findings.extend(ignored_since(case, request));
    findings.extend(never_accepted(case));
    findings.extend(last_progress(case).map(|step| Support.at(step)));
    findings.push(Support.at(operation.last.asked_in));
    findings.push(Support.at(request));
    findings
}

/// Reports repeatedly ignored messages that mention one of the violation's IDs, if the run is stuck
/// but the violation names no operation.
fn ignored_without_operation(case: &Case<'_>) -> Vec<Finding> {
    if !case.is_stuck_without_operation() {
        return Vec::new();
    }

    let ignored = case
        .backwards()
        .filter(|&step| case.mentions_id(step) && case.is_ignored(step));
    group_by_input(case.run, ignored)
        .into_iter()
        .filter(|group| group.len() >= MIN_REPEATS)
        .take(MAX_IGNORED_MESSAGES)
        .map(|group| Finding {
            times: group.len(),
            ..Lead.at(group[0])
        })
        .collect()
}

/// Reports a node that was switched off while it still held the operation's key, such as a shard.
/// Also reports the last operation to finish before that, which presumably allowed it.
fn retired_key_holder(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    // The entry has to hold data, like `Shard { sum: 3 }`, and not only a number or a unit variant.
    let holds_key = |step| {
        case.prior_state(step)
            .entries()
            .iter()
            .any(|entry| entry.value.ends_with(['}', ')']))
    };
    let retirement = case
        .backwards()
        .find(|&step| run.kind(step) == Kind::Crash && run.is_retirement(step) && holds_key(step));
    let Some(retirement) = retirement else {
        return Vec::new();
    };

    let mut findings = vec![Lead.at(retirement).mark_decision()];
    if let Some(response) = (0..retirement).rfind(|&step| run.responds(step)) {
        let call = run
            .events_of_kind(response, Kind::Ret)
            .find_map(|event| run.calls.get(&event.id?));
        findings.extend(call.map(|call| Lead.at(call.asked_in)));
        findings.push(Lead.at(response));
    }
    findings
}

/// Reports timers that the failing node keeps resetting, so that they never fire.
fn postponed_timers(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let mut set_in: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for step in run
        .all_steps()
        .filter(|&step| case.is_on_failing_node(step))
    {
        for event in run.events(step) {
            let timer = (event.label(), event.full_text());
            match event.kind() {
                Kind::Set => set_in.entry(timer).or_default().push(step),
                Kind::Timer | Kind::Unset => _ = set_in.remove(&timer),
                Kind::Up => set_in.clear(),
                _ => {}
            }
        }
    }

    set_in
        .into_iter()
        .filter(|(_, steps)| steps.len() >= MIN_POSTPONEMENTS)
        .map(|((label, _), steps)| {
            let times = steps.len();
            let note = format!("Its timer {label} is set {times} times, and never fires");
            Lead.at(steps[times - 1]).with_note(note)
        })
        .collect()
}

/// Reports the last step that left a node without timers for good, apart from timers for other
/// keys.
fn stopped_timer(case: &Case<'_>) -> Option<Finding> {
    let run = case.run;
    let sets_timer = |step| run.has(step, Kind::Set) && !case.is_about_other_key(step);
    let step = case
        .backwards()
        .filter(|&step| run.steps[step].ends_timers && !case.after(step).any(sets_timer))
        .filter(|&step| !case.is_about_other_key(step))
        .find(|&step| run.changes_state(step) || case.is_on_failing_node(step))?;

    let is_suspect = run.changes_state(step) || run.is_restart(step) || case.mentions_subject(step);
    let rank = if is_suspect { Lead } else { Context };
    Some(rank.at(step).with_note("It has no timer left"))
}

/// Reports up to three kinds of message that were ignored since step `request`. Each is shown by
/// its last delivery and the step that sent it.
fn ignored_since(case: &Case<'_>, request: usize) -> Vec<Finding> {
    let run = case.run;
    let groups = ignored_groups(case, request);

    let mut findings = Vec::new();
    for (group, limit) in groups.iter().zip([Lead, Support, Context]) {
        let latest = group[0];
        let is_suspect = group.len() >= MIN_REPEATS && !case.is_about_other_key(latest);
        let lower_rank = Support.at_best(limit);
        let rank = if is_suspect { limit } else { lower_rank };
        let times = group
            .iter()
            .filter(|&&step| run.first_output(step) == run.first_output(latest))
            .count();
        findings.push(Finding {
            times,
            ..rank.at(latest)
        });
        findings.extend(run.cause(latest).map(|sent| lower_rank.at(sent)));
    }
    findings
}

/// Groups the ignored deliveries since step `request` by message. The most suspicious group comes
/// first, and each group starts with its latest step.
fn ignored_groups(case: &Case<'_>, request: usize) -> Vec<Vec<usize>> {
    let run = case.run;
    let ignored = case
        .backwards()
        .take_while(|&step| step >= request)
        .filter(|&step| case.is_ignored(step));
    let mut groups = group_by_input(run, ignored);

    // An exchange stalls at a message that gets no reply. That's most suspicious if other messages
    // of its kind did get one.
    let kinds_with_reply: BTreeSet<String> = case
        .backwards()
        .filter(|&step| run.is_delivery(step) && run.has(step, Kind::Send))
        .map(|step| run.input_kind(step))
        .collect();
    groups.sort_by_cached_key(|group| {
        let latest = group[0];
        let is_dead_end = !run.has(latest, Kind::Send);
        Reverse((
            group.len() >= MIN_REPEATS,
            is_dead_end && kinds_with_reply.contains(&run.input_kind(latest)),
            case.mentions_id(latest),
            is_dead_end,
            group.len(),
            latest,
        ))
    });

    // Keep one group for each kind. The sender's step is reported too, so its input is covered.
    let mut covered_kinds = BTreeSet::new();
    groups.retain(|group| {
        let is_new = covered_kinds.insert(run.input_kind(group[0]));
        covered_kinds.extend(run.cause(group[0]).map(|sent| run.input_kind(sent)));
        is_new
    });
    groups
}

/// For each kind of message that receivers usually act on, reports the first one that was ignored
/// every time it arrived.
fn never_accepted(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let deliveries = case.forwards().filter(|&step| run.is_delivery(step));
    let mut by_kind: BTreeMap<String, Vec<Vec<usize>>> = BTreeMap::new();
    for group in group_by_input(run, deliveries) {
        let kind = run.input_kind(group[0]);
        by_kind.entry(kind).or_default().push(group);
    }

    let mut findings = Vec::new();
    for groups in by_kind.values() {
        let ignored: Vec<usize> = groups
            .iter()
            .filter(|group| group.iter().all(|&step| case.is_ignored(step)))
            .map(|group| group[0])
            .collect();
        let is_usually_accepted = 2 * ignored.len() < groups.len();
        if is_usually_accepted && let Some(&first) = ignored.iter().min() {
            let is_overtaken = run.overtaker(first).is_some();
            let rank = if is_overtaken { Lead } else { Support };
            findings.push(rank.at(first));
        }
    }
    findings
}

/// Finds the last step that made progress, not counting inputs that are handled over and over.
fn last_progress(case: &Case<'_>) -> Option<usize> {
    let steps = case.backwards().filter(|&step| case.makes_progress(step));
    group_by_input(case.run, steps)
        .iter()
        .filter(|group| group.len() < MIN_REPEATS)
        .map(|group| group[0])
        .max()
}

/// Reports the failing node's chances to learn an ID from the violation that it never stored.
///
/// For example, S1 stores 700 and gossips it to S2, which ignores the message. When a read at S2
/// fails with "700 is missing", this reports where S1 stored the value, and where S2 ignored it.
pub(super) fn missing_value(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    if case.is_waiting || case.focus.subject.key().is_some() || !run.has_fields(case.end) {
        return Vec::new();
    }
    let stores: Vec<usize> = case
        .forwards()
        .filter(|&step| stores_id(case, step))
        .collect();
    let Some(&origin) = stores.first() else {
        return Vec::new();
    };
    if stores_id(case, case.end) || case.before(case.end).any(|step| stores_id(case, step)) {
        return Vec::new();
    }

    // Another node may have pushed the value to the failing node...
    let push = case
        .before(case.end)
        .find(|&step| run.is_delivery(step) && case.mentions_id(step));

    // ...or the failing node may have used a timer to poll a node that stored it.
    let holders: BTreeSet<_> = stores.iter().map(|&step| run.node(step)).collect();
    let is_own_timer = |step| run.kind(step) == Kind::Timer && case.is_on_failing_node(step);
    let poll = case
        .backwards()
        .take_while(|&step| step > origin)
        .find(|&step| {
            run.cause(step).is_some_and(is_own_timer) && holders.contains(&run.node(step))
        });
    let last_timer = case
        .before(case.end)
        .take_while(|&step| step > origin)
        .find(|&step| is_own_timer(step));

    let steps = [Some(origin), push, poll, last_timer];
    let mut findings = postponed_timers(case);
    findings.extend(steps.into_iter().flatten().map(|step| Lead.at(step)));
    findings
}

fn stores_id(case: &Case<'_>, step: usize) -> bool {
    case.mentions_id(step)
        && case
            .run
            .changes(step)
            .iter()
            .any(|change| case.has_id(change) && !change.is_about_calls())
}

/// Groups the steps in which the same node handles the same input. Each group keeps the order of
/// `steps`, and is never empty.
fn group_by_input(run: &Run, steps: impl Iterator<Item = usize>) -> Vec<Vec<usize>> {
    let mut groups: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for step in steps {
        groups.entry(run.input(step)).or_default().push(step);
    }
    groups.into_values().collect()
}
