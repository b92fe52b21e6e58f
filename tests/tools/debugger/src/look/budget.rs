//! The rule for a run that exceeded a budget. No single step is wrong in such a run, so this shows
//! where the time or the messages went.

use super::Rank::{Lead, Support};
use super::{Case, Finding};
use sim_trace::duration::duration_text;
use std::collections::BTreeMap;

/// How many kinds of message [`most_frequent_messages`] reports.
const MAX_KINDS: usize = 2;

/// Explains a failure that's about latency or load. Finds nothing for other failures.
pub(super) fn over_budget(case: &Case<'_>) -> Vec<Finding> {
    if case.run.file().trace.facts.is_about_latency {
        slow_operation(case)
    } else if case.run.is_about_load() {
        most_frequent_messages(case)
    } else {
        Vec::new()
    }
}

/// Follows a slow operation back from its response to whatever it was waiting for.
///
/// For example, a backup ignores update 2 because it arrives before update 1, so the write only
/// finishes after the primary's retry timer fires, 40 ms later. This reports the request, the
/// ignored update, the timer and the response.
fn slow_operation(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let operations = case.focus.operations(run);
    let Some(operation) = operations.first() else {
        return Vec::new();
    };
    let request = operation.first.asked_in;
    let with_delay = |step: usize| {
        let delay = duration_text(run.time(step) - run.time(request));
        Lead.at(step)
            .with_note(format!("That is {delay} after #{}", request + 1))
    };
    let mut findings = vec![Lead.at(request), with_delay(case.end)];

    // The trigger, typically a timer, starts the chain of messages that ends in the response.
    let chain: Vec<usize> = std::iter::once(case.end)
        .chain(run.causes(case.end))
        .take_while(|&step| step > request)
        .collect();
    let Some(&trigger) = chain.last() else {
        return findings;
    };
    findings.push(with_delay(trigger));

    // Prefer an ignored message that had to be sent again.
    let is_resent = |step| {
        chain
            .iter()
            .any(|&later| run.input(later) == run.input(step))
    };
    let ignored = (request..trigger)
        .filter(|&step| case.is_ignored(step))
        .min_by_key(|&step| (!is_resent(step), !case.mentions_id(step)));
    findings.extend(ignored.map(|step| Lead.at(step)));

    findings.extend(chain.iter().map(|&step| Support.at(step)));
    findings
}

/// Reports a sample delivery, and the step that sent it, for the two most frequent kinds of
/// message.
///
/// For example, if a node pings an idle peer nine times, this reports the fifth ping, with the note
/// "Of 9 such messages, 9 change no state".
fn most_frequent_messages(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let mut by_kind: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for step in case.backwards().filter(|&step| run.is_delivery(step)) {
        by_kind.entry(run.input_kind(step)).or_default().push(step);
    }
    let mut groups: Vec<_> = by_kind.into_values().collect();
    groups.sort_by_key(Vec::len);

    let mut findings = Vec::new();
    for deliveries in groups.iter().rev().take(MAX_KINDS) {
        let total = deliveries.len();
        let is_fully_recorded =
            run.trace().folded == 0 && deliveries.iter().all(|&step| run.has_fields(step));
        let note = if is_fully_recorded {
            let idle = deliveries.iter().filter(|&&step| !run.changes_state(step));
            format!("Of {total} such messages, {} change no state", idle.count())
        } else {
            format!("At least {total} such messages arrive")
        };

        let sample = deliveries[total / 2];
        findings.push(Lead.at(sample).with_note(note));
        findings.extend(run.cause(sample).map(|sent| Lead.at(sent)));
    }
    findings
}
