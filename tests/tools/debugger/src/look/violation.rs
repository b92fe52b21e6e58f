//! The rules that start from what the violation itself names: steps, requests and responses. They
//! find something in almost any run, even if no other rule does.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding, MAX_POINTERS, Rank};
use crate::format::Kind;
use crate::words::{format_time, has_phrase, is_ident_char, with_names};
use std::collections::HashMap;

/// How many messages [`explain_without_operation`] follows backward from the failure.
const MAX_SUPPORTING_CAUSES: usize = 2;
/// How many messages [`history`] follows backward from a response.
const MAX_CAUSES: usize = 3;
/// How many steps [`history`] adds only because they're recent or mention the subject.
const MAX_RECENT_STEPS: usize = 30;
/// How many of those steps can have the same input.
const MAX_REPEATS: usize = 2;
/// Once this many steps mention one of the violation's IDs, [`history`] drops the unrelated ones.
const ENOUGH_STEPS_WITH_ID: usize = 10;

/// Reports the steps that the violation's message identifies by node and time.
///
/// For example, "it is gone (Unlock sent by S2 at 4.000 ms)" points to the step that sent `Unlock`.
pub(super) fn named_steps(case: &Case<'_>) -> Vec<Finding> {
    with_names(case.run.violation_message(), &case.run.trace().nodes)
        .split_inclusive(" ms")
        .filter_map(|clause| step_named_by(case, clause))
        .map(|step| Lead.at(step))
        .collect()
}

/// Finds the step for a clause of the form `DESCRIPTION NODE at TIME`.
fn step_named_by(case: &Case<'_>, clause: &str) -> Option<usize> {
    let run = case.run;
    let (prefix, time) = clause.rsplit_once(" at ")?;
    let (node, description) = run
        .trace()
        .nodes
        .iter()
        .find_map(|lane| Some((lane.id, prefix.strip_suffix(&lane.name)?)))?;

    // A node that resumes takes several steps at the same instant. Pick the one whose labels best
    // match the description, and the earliest in a tie.
    let words: Vec<&str> = description
        .split(|ch| !is_ident_char(ch))
        .filter(|word| !word.is_empty())
        .collect();
    let shared_words = |label| words.iter().filter(|word| has_phrase(label, word)).count();
    case.backwards_on(node)
        .filter(|&step| format_time(run.time(step)) == time)
        .max_by_key(|&step| {
            run.events(step)
                .map(|event| shared_words(run.source(event).label()))
                .sum::<usize>()
        })
}

/// Reports the wrong response and up to three earlier ones that it contradicts.
///
/// For example, if S1 answers `Write(700)` with `Done`, and S2 then answers `Read` with `Value(0)`,
/// this reports both steps.
pub(super) fn responses(case: &Case<'_>) -> Vec<Finding> {
    if case.is_waiting {
        return vec![Context.at(case.end)];
    }

    let mut findings = Vec::new();
    let contradicted = case.responses.iter().rev().skip(1);
    for (&step, rank) in contradicted.zip([Lead, Support, Context]) {
        findings.extend(explain_response(case, step, rank));
    }
    findings.extend(explain_response(case, case.end, Lead));

    if case.responses.is_empty() {
        findings.extend(explain_without_operation(case));
    }
    findings
}

/// Reports the messages that led to the failure, and the blamed nodes' last two responses. A
/// scripted test may not name any operations, but those are usually the responses that it checked.
fn explain_without_operation(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let mut findings: Vec<Finding> = run
        .causes(case.end)
        .take(MAX_SUPPORTING_CAUSES)
        .map(|step| Support.at(step))
        .collect();

    let blamed = run
        .violation()
        .map_or(&[][..], |violation| &violation.nodes);
    let is_blamed = |step| blamed.is_empty() || blamed.contains(&run.head(step).node());
    let last_responses = case
        .backwards()
        .filter(|&step| run.responds(step) && is_blamed(step));
    for (step, rank) in last_responses.zip([Lead, Support]) {
        findings.push(rank.at(step));
    }
    findings
}

/// Reports the response in `step`, and up to two earlier steps on its node that led to it.
fn explain_response(case: &Case<'_>, step: usize, rank: Rank) -> Vec<Finding> {
    let run = case.run;
    let is_contradicted = step != case.end;
    let mut findings = vec![rank.at(step)];

    // The response may build on a step whose messages didn't reach everyone.
    if is_contradicted && run.is_delivery(step) {
        let setter = run
            .changes(step)
            .iter()
            .filter_map(|change| Some(rank.at(case.setter(step, change)?).about(change)))
            .filter(|setter| run.events(setter.step).any(|event| run.is_lost(event)))
            .max_by_key(|setter| setter.step);
        findings.extend(setter);
    }

    // If a timer triggered the response, show where it was set.
    if let Some((set_in, _)) = run.timer_origin(step) {
        let faults = &run.trace().faults;
        let has_message_fault = faults.iter().any(|fault| !fault.messages.is_empty());
        let rank = if is_contradicted && has_message_fault {
            rank.at_best(Support)
        } else {
            rank
        };
        findings.push(rank.at(set_in));
    }
    findings
}

/// Reports a request for which its node sent no messages: either a retry that was answered
/// immediately, or a request that joined work already in progress.
///
/// For example, S2 starts fetching a value, and then S1 acknowledges a write. A read now reaches
/// S2, waits for the same fetch, and gets the old value. This reports the arrival of that read.
pub(super) fn shortcut(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    if case.is_waiting {
        return Vec::new();
    }

    let is_shortcut = |request: usize| {
        if run.responds(request) {
            run.head(request).is_retry() && run.is_unchanged(request)
        } else {
            let follows_other_responses = case
                .responses
                .iter()
                .all(|&response| response == case.end || response < request);
            run.is_complete(request) && follows_other_responses
        }
    };
    case.focus
        .operations(run)
        .iter()
        .map(|operation| operation.last.asked_in)
        .filter(|&request| !run.has(request, Kind::Send) && is_shortcut(request))
        .map(|request| Lead.at(request))
        .collect()
}

/// Moves the step in which the failure shows far enough up in `findings` to be listed under "Look
/// at", unless the run is stuck or the lab picked the steps itself.
pub(super) fn promote_wrong_response(case: &Case<'_>, findings: &mut Vec<Finding>) {
    let run = case.run;
    if case.is_stuck || run.has_steps_chosen_by_lab() {
        return;
    }
    let Some(index) = findings.iter().position(|finding| finding.step == case.end) else {
        return;
    };

    let mut response = findings.remove(index);
    // Decide whether its sentence should only report the response, and not the node's state.
    let is_ordinary_delivery = run
        .message(run.head(case.end))
        .is_some_and(|message| !message.is_late_or_copy());
    let is_state_irrelevant = match case.responses.len() {
        0 => false,
        1 => response.path.is_none(),
        _ => true,
    };
    response.is_plain_response = index > 0 && is_ordinary_delivery && is_state_irrelevant;
    findings.insert(index.min(MAX_POINTERS - 1), response);
}

/// Returns background to fill the replay with: the messages that led to the last two responses, the
/// violation's requests, and other recent steps.
pub(super) fn history(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let mut steps: Vec<usize> = run.causes(case.end).take(MAX_CAUSES).collect();
    if let Some(&contradicted) = case.responses.iter().nth_back(1) {
        steps.extend(run.causes(contradicted).take(MAX_CAUSES));
    }
    for operation in case.focus.operations(run).iter().rev() {
        steps.push(operation.last.asked_in);
    }
    steps.extend(recent_steps(case));
    steps.into_iter().map(|step| Context.at(step)).collect()
}

/// Returns recent steps, preferring ones that mention the subject or change something.
fn recent_steps(case: &Case<'_>) -> Vec<usize> {
    let run = case.run;
    let mut steps = Vec::new();
    let mut repeats = HashMap::new();
    for step in case
        .backwards()
        .filter(|&step| !run.is_fault_or_start(step))
    {
        let count = repeats.entry(run.input(step)).or_insert(0);
        *count += 1;
        if *count <= MAX_REPEATS {
            steps.push(step);
        }
    }

    if steps.iter().filter(|&&step| case.mentions_id(step)).count() >= ENOUGH_STEPS_WITH_ID {
        steps.retain(|&step| case.mentions_subject(step));
    }
    steps.sort_by_cached_key(|&step| {
        (
            !case.mentions_id(step),
            run.is_unchanged(step),
            !case.mentions_subject(step),
        )
    });
    steps.truncate(MAX_RECENT_STEPS);
    steps
}
