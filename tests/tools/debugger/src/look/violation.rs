//! The steps of the verdict itself, and those that have led to them.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::format::Kind;
use crate::opening::MAX_POINTERS;
use crate::words::{address, format_time, has_phrase, is_ident_char, phrase_offsets, with_names};
use std::collections::HashMap;

/// The most messages that are followed backwards from an answer.
const CHAIN: usize = 3;
/// The most steps that are found only because they name the subject, or are recent.
const HISTORY: usize = 30;
/// If this number of steps names an id of the verdict, the steps for other ids are left out.
const OWN_STORY: usize = 10;

/// The steps that the verdict's sentence names by their node and time: `Unlock sent by teller 1 at 703.239 ms`.
pub(super) fn named_steps(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let sentence = run.violation().map_or("", |it| &it.message);
    let sentence = with_names(sentence, &run.trace().nodes);
    let clauses = sentence.split_inclusive(" ms");
    let steps = clauses.filter_map(|clause| step_at_end_of(case, clause));
    steps.map(|step| Lead.at(step)).collect()
}

/// A node that resumes takes several steps at one time. Of these, it is the first whose messages have most of the clause's words.
fn step_at_end_of(case: &Case<'_>, clause: &str) -> Option<usize> {
    let run = case.run;
    let (before, moment) = clause.rsplit_once(" at ")?;
    let mut nodes = run.trace().nodes.iter();
    let (node, what) = nodes.find_map(|it| Some((it.id, before.strip_suffix(&it.name)?)))?;
    let words = Vec::from_iter(
        what.split(|it| !is_ident_char(it))
            .filter(|it| !it.is_empty()),
    );
    let likeness = |step: &usize| {
        let labels = run.events(*step).map(|it| run.source(it).label());
        let shared = |label| words.iter().filter(|it| has_phrase(label, it)).count();
        labels.map(shared).sum::<usize>()
    };
    case.backwards()
        .filter(|it| run.node(*it) == Some(node) && format_time(run.head(*it).time()) == moment)
        .max_by_key(likeness)
}

/// The last step that matters of the node that the verdict blames, or else of the first node in its sentence.
pub(super) fn last_step_of_blamed(case: &Case<'_>) -> Option<usize> {
    let (run, violation) = (case.run, case.run.violation()?);
    let named = run.trace().nodes.iter().map(|it| it.id);
    let place = |node| phrase_offsets(&violation.message, &address(node)).next();
    let named = named.filter_map(|it| Some((place(it)?, it)));
    let blamed = violation
        .nodes
        .first()
        .copied()
        .or(named.min().map(|it| it.1))?;
    let steps = case.backwards().filter(|it| run.node(*it) == Some(blamed));
    steps.max_by_key(|it| (case.mentions_id(*it), case.makes_progress(*it), *it))
}

/// The wrong answer, and the answers that it contradicts.
pub(super) fn responses(case: &Case<'_>) -> Vec<Finding> {
    if case.is_waiting {
        return vec![Context.at(case.end)];
    }
    let run = case.run;
    let mut findings = Vec::new();
    let earlier = case
        .responses
        .iter()
        .rev()
        .skip(1)
        .zip([Lead, Support, Context]);
    for (step, rank) in earlier.chain([(&case.end, Lead)]) {
        findings.push(rank.at(*step));
        // The step that an earlier answer builds on may not have reached everyone.
        let setters = run
            .changes(*step)
            .iter()
            .filter_map(|it| Some(rank.at(case.setter(*step, it)?).about(it)));
        let loses = |it: &Finding| {
            run.events(it.step)
                .any(|it| run.message(it).is_some_and(|it| it.is_lost()))
        };
        let is_earlier_receipt = *step != case.end && case.is(*step, Kind::Recv);
        findings.extend(
            setters
                .filter(|it| is_earlier_receipt && loses(it))
                .max_by_key(|it| it.step),
        );
        let timer = run.timer_origin(*step);
        let has_stale = run.trace().faults.iter().any(|it| !it.messages.is_empty());
        let rank = if has_stale && *step != case.end {
            rank.max(Support)
        } else {
            rank
        };
        findings.extend(timer.map(|(set_in, _)| rank.at(set_in)));
    }
    if case.responses.is_empty() {
        let causes = std::iter::successors(run.cause(case.end), |step| run.cause(*step));
        findings.extend(causes.take(2).map(|step| Support.at(step)));
        // A script names no operation, and has usually checked the last answers.
        let blamed = run.violation().map_or(&[][..], |it| &it.nodes);
        let is_blamed = |step| blamed.is_empty() || blamed.contains(&run.head(step).node());
        let last = case
            .backwards()
            .filter(|step| run.has(*step, Kind::Ret) && is_blamed(*step));
        findings.extend(last.zip([Lead, Support]).map(|(step, rank)| rank.at(step)));
    }
    findings
}

/// A request that causes no work of its own: a retry that is answered at once, or one that joins work which had begun before it.
pub(super) fn shortcut(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let is_shortcut = |&step: &usize| match run.has(step, Kind::Ret) {
        true => run.head(step).of.is_some() && run.has_fields(step) && !run.changes_state(step),
        false => {
            run.is_complete(step)
                && case
                    .responses
                    .iter()
                    .all(|it| *it == case.end || *it < step)
        }
    };
    let operations = case.focus.operations(run);
    let requests = operations.iter().map(|it| it.last.asked_in);
    let silent = requests.filter(|step| !case.is_waiting && !run.has(*step, Kind::Send));
    silent
        .filter(is_shortcut)
        .map(|step| Lead.at(step))
        .collect()
}

/// Moves the step of a wrong answer among the steps to look at.
pub(super) fn include_answer(case: &Case<'_>, findings: &mut Vec<Finding>) {
    let run = case.run;
    let place = findings.iter().position(|it| it.step == case.end);
    let Some(place) = place.filter(|_| !case.is_stuck && !run.has_chosen_steps()) else {
        return;
    };
    let mut answer = findings.remove(place);
    let is_routine = run
        .message(run.head(case.end))
        .is_some_and(|it| !it.is_late_or_copy());
    answer.is_plain_response = is_routine
        && place > 0
        && (case.responses.len() > 1 || (answer.path.is_none() && !case.responses.is_empty()));
    findings.insert(place.min(MAX_POINTERS - 1), answer);
}

/// The messages that have led to the answers, the requests, the last changes of the subject, and the last steps.
pub(super) fn history(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let mut steps = Vec::new();
    for &answer in [case.end].iter().chain(case.responses.iter().rev().nth(1)) {
        let causes = std::iter::successors(run.cause(answer), |step| run.cause(*step));
        steps.extend(causes.take(CHAIN));
    }
    for operation in case.focus.operations(run).iter().rev() {
        steps.push(operation.last.asked_in);
    }
    let mut others = Vec::from_iter(
        case.backwards()
            .filter(|step| !run.is_fault_or_start(*step)),
    );
    // Of rounds that repeat each other, the last two are enough.
    let mut rounds = HashMap::new();
    others.retain(|step| {
        *rounds
            .entry(run.input(*step))
            .and_modify(|it| *it += 1)
            .or_insert(1)
            <= 2
    });
    if others
        .iter()
        .filter(|step| case.mentions_id(**step))
        .count()
        >= OWN_STORY
    {
        others.retain(|step| case.mentions_subject(*step));
    }
    others.sort_by_cached_key(|&step| {
        let is_idle = run.has_fields(step) && !run.changes_state(step);
        (
            !case.mentions_id(step),
            is_idle,
            !case.mentions_subject(step),
        )
    });
    steps.extend(others.into_iter().take(HISTORY));
    steps.into_iter().map(|step| Context.at(step)).collect()
}
