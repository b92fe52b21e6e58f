//! Where the answered value comes from.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::change::is_empty_value;
use crate::format::{Change, Event, Kind};
use crate::subject::values_in;
use crate::words::is_address;
use std::collections::BTreeMap;

/// A field that advances more than this many times as often as it goes back is meant to advance.
const ADVANCES_PER_ROLLBACK: usize = 3;

/// The last change of the answered value on the answering node, and the first step in which any node has that value.
pub(super) fn last_change(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    if case.is_waiting || run.is_about_load() || run.is_about_news() {
        return Vec::new();
    }
    let mut responses = run.events_of_kind(case.end, Kind::Ret);
    let answer = responses
        .find(|it| case.responses.is_empty() || it.id.is_some_and(|id| case.focus.has_call(id)));
    let answered = answer.map_or(Vec::new(), |it| values_in(it.full_text()));
    let holds = |value: &Option<String>| {
        let held = values_in(value.as_deref().unwrap_or_default());
        !answered.is_empty() && answered.iter().all(|it| held.contains(it))
    };
    let brings_value = |change: &Change| holds(&change.now) && !holds(&change.was);
    let is_about = |change: &Change| case.focus.subject.is_changed_by(change);
    let has_id = |change: &Change| case.has_id(change);
    // A verdict at the end of the run is also about what has followed the answer.
    let holder = run.node(answer_source(case));
    let own_steps = || {
        case.backwards()
            .filter(|step| run.node(*step) == holder && !case.is_about_other_key(*step))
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
    let rank = if is_about(change) || case.responses.is_empty() {
        Lead
    } else {
        Support
    };
    let mut findings = Vec::new();
    let last = rank.at(step).about(change);
    let creates =
        |it: &Change| it.touches(&change.path) && it.was.as_deref().is_none_or(is_empty_value);
    let receipts = case
        .before(step)
        .filter(|it| case.is(*it, Kind::Recv) && !run.has(*it, Kind::Ret));
    let handed_over = first_change(case, receipts, creates).filter(|_| !creates(change));
    // An answer that is wrong by itself points to the state, and not to the order of the operations.
    let rank = if case.responses.len() == 1 {
        rank
    } else {
        Support
    };
    findings.extend(handed_over.map(|(step, change)| rank.at(step).about(change)));
    findings.push(last);
    let setter = case.setter(step, change).filter(|_| change.was.is_some());
    findings.extend(setter.map(|it| rank.at(it).about(change)));
    let on_topic = case
        .steps
        .iter()
        .copied()
        .filter(|it| !case.is_about_other_key(*it));
    let first = first_change(case, on_topic, |it| is_source(it) || has_id(it));
    findings.extend(first.map(|(step, change)| Support.at(step).about(change)));
    let receipt = handed_over.map_or(step, |(step, _)| step);
    findings.extend(run.cause(receipt).map(|send| Support.at(send)));
    findings.extend(last_report(case, !answered.is_empty()));
    findings
}

/// The step in which another node has sent what the answering node has learnt last. An answer without a value rests on such reports.
fn last_report(case: &Case<'_>, has_value: bool) -> Option<Finding> {
    let run = case.run;
    let news = [case.end]
        .into_iter()
        .chain(case.before(case.end))
        .find(|it| {
            case.is(*it, Kind::Recv) && case.makes_progress(*it) && !case.is_about_other_key(*it)
        });
    let report = news
        .and_then(|it| run.cause(it))
        .filter(|_| case.focus.subject.key().is_none());
    let rank = if case.responses.len() == 1 && !has_value {
        Lead
    } else {
        Support
    };
    report.map(|it| rank.at(it).mark_decision())
}

/// The step that has computed the answer, which another node may only have passed on.
fn answer_source(case: &Case<'_>) -> usize {
    let run = case.run;
    let is_in_input = |answer: &Event| run.input(case.end).2.contains(answer.label());
    let is_passed_on =
        !case.makes_progress(case.end) && run.events_of_kind(case.end, Kind::Ret).any(is_in_input);
    run.cause(case.end)
        .filter(|_| is_passed_on)
        .unwrap_or(case.end)
}

/// How the answering node has come to decide: its last change of a role or a phase, and the vote for it.
pub(super) fn last_decision(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let is_own = |step| case.is_waiting || run.node(step) == run.node(case.end);
    let steps = case
        .backwards()
        .filter(|it| is_own(*it) && (*it < case.end || case.is_stuck) && !case.is(*it, Kind::Up));
    let is_decision = |it: &Change| {
        it.switches_variant() && (!it.path.contains('[') || case.focus.subject.is_changed_by(it))
    };
    // A node that steps down sends at most a reply.
    let steps =
        steps.filter(|it| !case.is_waiting || run.events_of_kind(*it, Kind::Send).count() > 1);
    let mut findings = Vec::new();
    if let Some((step, change)) = first_change(case, steps, is_decision) {
        let is_role = !change.path.contains('[');
        // The first election, and one before the answer that is contradicted, have overlooked nothing.
        let earlier = case.responses.iter().rev().nth(1);
        let is_after_fault = (0..step).any(|it| !run.steps[it].faults.is_empty());
        let rank = match earlier {
            Some(earlier) if is_role && step < *earlier => Context,
            Some(_) => Lead,
            None if is_role && case.is_waiting && is_after_fault => Lead,
            None if is_role => Context,
            None => Support,
        };
        // A vote says more than the counting of votes.
        let (counting, vote) = if is_role {
            (rank.max(Support), rank)
        } else {
            (rank, Context)
        };
        findings.extend(run.cause(step).map(|it| vote.at(it).mark_decision()));
        findings.push(counting.at(step).about(change));
    }
    findings
}

/// The first message that changes the answering node after another node's answer, and what the node then tells the sender.
pub(super) fn first_news(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let source = answer_source(case);
    let Some(&earlier) = case
        .responses
        .iter()
        .rfind(|it| run.node(**it) != run.node(source))
    else {
        return Vec::new();
    };
    let since = case.before(source).take_while(|it| *it > earlier);
    let Some(step) = since
        .filter(|it| {
            case.is(*it, Kind::Recv) && case.makes_progress(*it) && !case.is_about_other_key(*it)
        })
        .last()
    else {
        return Vec::new();
    };
    let (_, sender, _) = run.input(step);
    let tells = |step: &usize| {
        run.events_of_kind(*step, Kind::Send)
            .any(|it| it.to == Some(sender))
    };
    let reply = [step].into_iter().chain(case.after(step)).find(tells);
    // News from a node without clients, such as a view, may be what has made this node answer.
    let rank = if run
        .calls
        .values()
        .any(|it| run.node(it.asked_in) == Some(sender))
        || run.is_about_time()
    {
        Support
    } else {
        Lead
    };
    let mut findings = Vec::from_iter(reply.map(|it| rank.at(it).mark_decision()));
    findings.push(Support.at(step));
    findings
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
            .partition(|(_, it)| it.decrease().is_some() || it.lowers_pair() || it.now.is_none());
        ahead.dedup_by_key(|(step, _)| *step);
        let is_rare = ahead.len() > ADVANCES_PER_ROLLBACK * back.len();
        back.into_iter()
            .filter(move |(_, it)| is_rare || it.lowers_pair())
    });
    let is_about = |change| case.focus.subject.is_changed_by(change);
    // What a node assumes about another one may go back, unless an old message is the reason.
    let is_overtaken = |step| case.run.overtaker(step).is_some();
    let rollbacks =
        rollbacks.filter(|(step, it)| is_overtaken(*step) || !it.keys().any(is_address));
    let best = rollbacks.max_by_key(|&(step, change)| {
        (
            is_about(change),
            change.lowers_pair(),
            std::cmp::Reverse(step),
        )
    });
    let Some((step, change)) = best else {
        return Vec::new();
    };
    let rank = if is_about(change) || is_overtaken(step) {
        Lead
    } else {
        Support
    };
    let mut findings = vec![rank.at(step).about(change)];
    let setter = case.setter(step, change).filter(|_| change.lowers_pair());
    findings.extend(setter.map(|it| rank.at(it).about(change).mark_decision()));
    findings
}
