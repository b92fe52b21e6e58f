//! The steps of the verdict itself, and those that have led to them.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::format::Kind;
use std::collections::HashMap;

/// The most messages that are followed backwards from an answer.
const CHAIN: usize = 3;
/// The most steps that are found only because they name the subject, or are recent.
const HISTORY: usize = 30;
/// If this number of steps names an id of the verdict, the steps for other ids are left out.
const OWN_STORY: usize = 10;

/// The wrong answer, and the answers that it contradicts.
pub(super) fn answers(case: &Case<'_>) -> Vec<Finding> {
    if case.is_waiting {
        return vec![Context.at(case.end)];
    }
    let run = case.run;
    let mut findings = Vec::new();
    let earlier = case
        .answers
        .iter()
        .rev()
        .skip(1)
        .zip([Lead, Support, Context]);
    for (step, rank) in earlier.chain([(&case.end, Lead)]) {
        findings.push(rank.at(*step));
        let timer = run.start_of_timer(*step);
        findings.extend(timer.map(|(set_in, _)| rank.at(set_in)));
    }
    if case.answers.is_empty() {
        let causes = std::iter::successors(run.cause(case.end), |step| run.cause(*step));
        findings.extend(causes.take(2).map(|step| Support.at(step)));
        // A script names no operation, and has usually checked the last answers.
        let last = case.backwards().filter(|step| run.has(*step, Kind::Ret));
        findings.extend(last.zip([Lead, Support]).map(|(step, rank)| rank.at(step)));
    }
    // Such a request has joined work that had begun before it.
    let requests = case
        .focus
        .operations(run)
        .into_iter()
        .map(|it| it.last.asked_in);
    let silent = requests.filter(|step| !run.has(*step, Kind::Send) && !run.has(*step, Kind::Ret));
    findings.extend(
        silent
            .filter(|step| run.is_complete(*step))
            .map(|step| Lead.at(step)),
    );
    findings
}

/// The messages that have led to the answers, the requests, the last changes of the subject, and the last steps.
pub(super) fn history(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let mut steps = Vec::new();
    for &answer in [case.end].iter().chain(case.answers.iter().rev().nth(1)) {
        let causes = std::iter::successors(run.cause(answer), |step| run.cause(*step));
        steps.extend(causes.take(CHAIN));
    }
    for operation in case.focus.operations(run).iter().rev() {
        steps.push(operation.last.asked_in);
    }
    let mut others = Vec::from_iter(case.backwards().filter(|step| !run.is_fault(*step)));
    // Of rounds that repeat each other, the last two are enough.
    let mut rounds = HashMap::new();
    others.retain(|step| {
        *rounds
            .entry(run.input(*step))
            .and_modify(|it| *it += 1)
            .or_insert(1)
            <= 2
    });
    if others.iter().filter(|step| case.names_id(**step)).count() >= OWN_STORY {
        others.retain(|step| case.concerns(*step));
    }
    others.sort_by_cached_key(|&step| {
        let is_idle = run.shows_state(step) && !run.changes_state(step);
        (!case.names_id(step), is_idle, !case.concerns(step))
    });
    steps.extend(others.into_iter().take(HISTORY));
    steps.into_iter().map(|step| Context.at(step)).collect()
}
