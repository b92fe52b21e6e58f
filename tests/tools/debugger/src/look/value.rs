//! Where the answered value comes from.

use super::Rank::{Lead, Support};
use super::{Case, Finding};
use crate::change::is_nothing;
use crate::format::{Change, Kind};
use crate::subject::values_in;
use std::collections::BTreeMap;

/// A field that advances more than this many times as often as it goes back is meant to advance.
const ADVANCES_PER_ROLLBACK: usize = 3;

/// The last change of the answered value on the answering node, and the first step in which any node has that value.
pub(super) fn last_change(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    if case.is_waiting || run.is_about_load() || run.is_about_news() {
        return Vec::new();
    }
    let mut answers = run.events_of_kind(case.end, Kind::Ret);
    let answer = answers
        .find(|it| case.answers.is_empty() || it.id.is_some_and(|id| case.focus.has_call(id)));
    let answered = answer.map_or(Vec::new(), |it| values_in(it.full_text()));
    let holds = |value: &Option<String>| {
        let held = values_in(value.as_deref().unwrap_or_default());
        !answered.is_empty() && answered.iter().all(|it| held.contains(it))
    };
    let brings_value = |change: &Change| holds(&change.now) && !holds(&change.was);
    let is_about = |change: &Change| case.focus.subject.is_changed_by(change);
    let has_id = |change: &Change| case.has_id(change);
    // A verdict at the end of the run is also about what has followed the answer.
    let own_steps = || {
        case.backwards()
            .filter(|step| run.node(*step) == run.node(case.end))
    };
    let is_source = |change: &Change| brings_value(change) && is_about(change);
    let last = first_change(case, own_steps(), is_source)
        .and_then(|(_, source)| first_change(case, own_steps(), |it| it.touches(&source.path)))
        .or_else(|| first_change(case, own_steps(), has_id))
        .or_else(|| first_change(case, own_steps(), is_about))
        .or_else(|| first_change(case, own_steps(), |_| true));
    let Some((step, change)) = last else {
        return Vec::new();
    };
    let rank = if is_about(change) || case.answers.is_empty() {
        Lead
    } else {
        Support
    };
    let mut findings = vec![rank.at(step).about(change)];
    let creates =
        |it: &Change| it.touches(&change.path) && it.was.as_deref().is_none_or(is_nothing);
    let receipts = case
        .before(step)
        .filter(|it| case.is(*it, Kind::Recv) && !run.has(*it, Kind::Ret));
    let handed_over = first_change(case, receipts, creates).filter(|_| !creates(change));
    // An answer that is wrong by itself points to the state, and not to the order of the operations.
    let rank = if case.answers.len() == 1 {
        rank
    } else {
        Support
    };
    findings.extend(handed_over.map(|(step, change)| rank.at(step).about(change)));
    let first = first_change(case, case.steps.iter().copied(), |it| {
        is_source(it) || has_id(it)
    });
    findings.extend(first.map(|(step, change)| Support.at(step).about(change)));
    let setter = case.setter(step, change).filter(|_| change.was.is_some());
    findings.extend(setter.map(|it| Support.at(it).about(change)));
    findings.extend(run.cause(step).map(|sending| Support.at(sending)));
    findings
}

/// The last change of a role or a phase on the answering node, and the step that has sent the message for it.
pub(super) fn last_decision(case: &Case<'_>) -> Vec<Finding> {
    let steps = case
        .before(case.end)
        .filter(|step| !case.is(*step, Kind::Up));
    let is_decision = |it: &Change| {
        it.is_of_variant() && (!it.path.contains('[') || case.focus.subject.is_changed_by(it))
    };
    let Some((step, change)) = first_change(case, steps, is_decision) else {
        return Vec::new();
    };
    // An answer that contradicts no other has not come from a change of the leader.
    let rank = if case.answers.len() > 1 {
        Lead
    } else {
        Support
    };
    let decision = rank.at(step).about(change);
    match case.run.cause(step) {
        // A vote says more than the counting of votes.
        Some(sending) if !change.path.contains('[') => {
            vec![rank.at(sending), Support.at(step).about(change)]
        }
        sending => [decision]
            .into_iter()
            .chain(sending.map(|it| Support.at(it)))
            .collect(),
    }
}

fn first_change<'r>(
    case: &Case<'r>,
    steps: impl Iterator<Item = usize>,
    is_wanted: impl Fn(&Change) -> bool,
) -> Option<(usize, &'r Change)> {
    let run = case.run;
    steps
        .flat_map(|step| run.changes(step).iter().map(move |change| (step, change)))
        .find(|(_, change)| !change.is_about_calls() && is_wanted(change))
}

/// A running node lowers a number that otherwise rises, or shortens a collection that otherwise grows.
pub(super) fn rollback(case: &Case<'_>) -> Vec<Finding> {
    if case.run.is_about_load() || case.run.is_about_news() {
        return Vec::new();
    }
    let mut by_field: BTreeMap<String, Vec<(usize, &Change)>> = BTreeMap::new();
    for step in case.backwards().filter(|step| !case.is(*step, Kind::Up)) {
        for change in case
            .run
            .changes(step)
            .iter()
            .filter(|it| !it.is_about_calls())
        {
            by_field
                .entry(change.field())
                .or_default()
                .push((step, change));
        }
    }
    let rollbacks = by_field.into_values().flat_map(|changes| {
        let (back, mut ahead): (Vec<_>, Vec<_>) = changes
            .into_iter()
            .partition(|(_, it)| it.fall().is_some() || it.now.is_none());
        ahead.dedup_by_key(|(step, _)| *step);
        let is_rare = ahead.len() > ADVANCES_PER_ROLLBACK * back.len();
        back.into_iter().filter(move |_| is_rare)
    });
    let is_about = |change| case.focus.subject.is_changed_by(change);
    let best = rollbacks.max_by_key(|&(step, change)| (is_about(change), std::cmp::Reverse(step)));
    let finding = best.map(|(step, change)| {
        let rank = if is_about(change) || case.run.overtaker(step).is_some() {
            Lead
        } else {
            Support
        };
        rank.at(step).about(change)
    });
    Vec::from_iter(finding)
}
