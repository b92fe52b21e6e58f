//! For a budget: where the time or the messages go.

use super::Rank::{Lead, Support};
use super::{Case, Finding};
use crate::duration::duration_text;
use crate::format::Kind;
use std::collections::BTreeMap;

pub(super) fn over_budget(case: &Case<'_>) -> Vec<Finding> {
    if case.run.file().facts.is_about_latency {
        slow_operation(case)
    } else if case.run.is_about_load() {
        most_frequent_message(case)
    } else {
        Vec::new()
    }
}

/// The slowest operation, the timer that it has waited for, and the message that had come before and was ignored.
fn slow_operation(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let operations = case.focus.operations(run);
    let Some(operation) = operations.first() else {
        return Vec::new();
    };
    let asked = operation.first.asked_in;
    let waited = |step: usize| {
        let time = duration_text(run.head(step).time() - run.head(asked).time());
        Lead.at(step)
            .with_note(format!("That is {time} after #{}", asked + 1))
    };
    let causes = std::iter::successors(Some(case.end), |step| run.cause(*step));
    let chain: Vec<usize> = causes.take_while(|step| *step > asked).collect();
    let mut findings = vec![Lead.at(asked), waited(case.end)];
    let Some(&trigger) = chain.last() else {
        return findings;
    };
    findings.push(waited(trigger));
    let ignored = (asked..trigger).filter(|step| case.is_ignored(*step));
    let is_sent_again = |step| {
        chain
            .iter()
            .any(|later| run.input(*later) == run.input(step))
    };
    let best = ignored.min_by_key(|&step| (!is_sent_again(step), !case.mentions_id(step)));
    findings.extend(best.map(|step| Lead.at(step)));
    findings.extend(chain.iter().map(|step| Support.at(*step)));
    findings
}

/// For any other budget: one sending and one receipt of each of the two most frequent kinds of messages.
fn most_frequent_message(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let mut by_kind: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for step in case.backwards().filter(|step| case.is(*step, Kind::Recv)) {
        let kind = run.label_kind(run.source(run.head(step)).label());
        by_kind.entry(kind).or_default().push(step);
    }
    let mut kinds = Vec::from_iter(by_kind.into_values());
    kinds.sort_by_key(Vec::len);
    let mut findings = Vec::new();
    for receipts in kinds.iter().rev().take(2) {
        let step = receipts[receipts.len() / 2];
        let all = receipts.len();
        let note = if run.trace().folded == 0 && receipts.iter().all(|it| run.has_fields(*it)) {
            let idle = receipts.iter().filter(|it| !run.changes_state(**it));
            format!("Of {all} such messages, {} change no state", idle.count())
        } else {
            format!("At least {all} such messages arrive")
        };
        findings.push(Lead.at(step).with_note(note));
        findings.extend(run.cause(step).map(|send| Lead.at(send)));
    }
    findings
}
