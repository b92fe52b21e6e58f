//! The last late, copied or overtaken message that has changed its receiver.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::format::Kind;
use crate::standing::Standing;

/// In a run with more faults, many of them have only affected the timing.
const FEW_FAULTS: usize = 3;
/// The number of the last receipts whose values are compared with their receiver's.
const COMPARED: usize = 40;

/// The receipt, the step whose work it overwrites or repeats, and the sending.
pub(super) fn last_stale_message(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let is_late = |step: usize| {
        run.message(run.head(step))
            .is_some_and(|it| it.is_late_or_copy())
    };
    let has_effect = |step: usize| run.changes_state(step) || run.has(step, Kind::Ret);
    let is_listed = |step: usize| {
        let mut listed = run.trace().faults.iter().flat_map(|it| &it.messages);
        is_late(step) && listed.any(|id| run.head(step).id == Some(*id))
    };
    let is_stale = |step: usize| {
        is_late(step) || run.overtaker(step).is_some() || run.has_outlived_restart(step)
    };
    let mut receipts: Vec<usize> = case
        .backwards()
        .filter(|&step| is_listed(step) || (has_effect(step) && is_stale(step)))
        .collect();
    // Shrinking has kept a listed fault because the failure needs it.
    receipts.sort_by_key(|&step| {
        (
            !has_effect(step),
            !is_listed(step),
            !case.names_id(step),
            !case.concerns(step),
            !is_late(step),
        )
    });
    let mut findings = Vec::new();
    for (step, rank) in receipts.into_iter().zip([Lead, Support, Context]) {
        let faults = run.trace().faults.len();
        let is_about = case.concerns(step) || run.node(step) == run.node(case.end);
        let best = if is_listed(step) || (is_late(step) && faults == 0) {
            if has_effect(step) && (is_about || faults <= FEW_FAULTS) {
                Lead
            } else {
                Support
            }
        } else if faults == 0 && case.names_id(step) && !case.is_waiting && !run.is_about_load() {
            Lead
        } else if is_late(step) && case.concerns(step) {
            Support
        } else {
            Context
        };
        let rank = rank.max(best);
        let below = if rank == Lead { Support } else { Context };
        findings.push(rank.at(step));
        let change = run
            .changes(step)
            .iter()
            .min_by_key(|it| it.is_about_calls());
        let overwritten = change.and_then(|it| Some(below.at(case.setter(step, it)?).about(it)));
        findings.extend(overwritten.or(run.overtaker(step).map(|newer| below.at(newer))));
        findings.extend(run.cause(step).map(|sending| below.at(sending)));
    }
    findings
}

/// The last message that has changed its receiver, although a field of the receiver was ahead of its like in the message.
pub(super) fn outdated_message(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    if run.is_about_load() || run.is_about_news() {
        return Vec::new();
    }
    let is_taken = |step: &usize| {
        case.is(*step, Kind::Recv)
            && run
                .changes(*step)
                .iter()
                .any(|it| !it.is_about_time() || case.concerns(*step))
    };
    let is_outdated = |step: &usize| {
        // A field that takes the message's value is no guard.
        let is_set = |path: &str| {
            run.changes(*step)
                .iter()
                .any(|it| it.touches(path) && it.now.is_some())
        };
        Standing::before(run, *step)
            .ahead()
            .is_some_and(|field| !is_set(&field.path))
    };
    let mut receipts = Vec::from_iter(case.backwards().filter(is_taken));
    receipts.sort_by_key(|step| !case.concerns(*step));
    let found = receipts.into_iter().take(COMPARED).find(is_outdated);
    Vec::from_iter(found.map(|step| Lead.at(step)))
}
