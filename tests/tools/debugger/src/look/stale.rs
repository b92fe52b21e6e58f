//! The last late, copied, overtaken or outdated message that has changed its receiver.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::format::Kind;

/// In a run with more faults, many of them have only affected the timing.
const FEW_FAULTS: usize = 3;
/// The number of the last receipts whose values are compared with their receiver's.
const COMPARED: usize = 40;

/// The receipt, the step whose work it overwrites or repeats, and the sending.
pub(super) fn stale_message(case: &Case<'_>) -> Vec<Finding> {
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
    let outdated = outdated_messages(case);
    let mut receipts: Vec<usize> = case
        .backwards()
        .filter(|&step| {
            is_listed(step) || outdated.contains(&step) || (has_effect(step) && is_stale(step))
        })
        .collect();
    // Shrinking has kept a listed fault because the failure needs it.
    receipts.sort_by_key(|&step| {
        (
            !has_effect(step),
            !outdated.contains(&step),
            !is_listed(step),
            !case.mentions_id(step),
            !case.mentions_subject(step),
            !is_late(step),
        )
    });
    let mut findings = Vec::new();
    for (step, rank) in receipts.into_iter().zip([Lead, Support, Context]) {
        let faults = run.trace().faults.len();
        let is_about = case.mentions_subject(step) || run.node(step) == run.node(case.end);
        let best = if is_listed(step) || (is_late(step) && faults == 0) {
            if has_effect(step) && (is_about || outdated.contains(&step) || faults <= FEW_FAULTS) {
                Lead
            } else {
                Support
            }
        } else if outdated.contains(&step)
            || (faults == 0 && case.mentions_id(step) && !case.is_waiting && !run.is_about_load())
        {
            Lead
        } else if is_late(step) && case.mentions_subject(step) {
            Support
        } else {
            Context
        };
        let rank = rank.max(best);
        let below = if rank == Lead { Support } else { Context };
        findings.push(rank.at(step));
        let changes = run.changes(step).iter().filter(|it| !it.is_about_calls());
        let setters = changes.filter_map(|it| Some(below.at(case.setter(step, it)?).about(it)));
        let overwritten = setters.max_by_key(|it| it.step);
        findings.extend(overwritten.or(run.overtaker(step).map(|newer| below.at(newer))));
        let replies = run
            .events_of_kind(step, Kind::Send)
            .filter_map(|it| run.message(it)?.received_in);
        findings.extend(
            replies
                .filter(|it| case.mentions_id(*it) && case.makes_progress(*it))
                .take(1)
                .map(|it| rank.at(it)),
        );
        // The receipt says when the message was sent.
        findings.extend(run.cause(step).map(|send| Context.at(send)));
    }
    findings
}

/// The last messages that have changed their receiver, although one of its fields was ahead of its like in the message.
fn outdated_messages(case: &Case<'_>) -> Vec<usize> {
    let run = case.run;
    if run.is_about_load() || run.is_about_news() {
        return Vec::new();
    }
    let is_taken = |step: &usize| {
        case.is(*step, Kind::Recv)
            && (case.makes_progress(*step)
                || (run.changes_state(*step) && case.mentions_subject(*step)))
            && !case.is_about_other_key(*step)
    };
    let mut receipts = Vec::from_iter(case.backwards().filter(is_taken));
    receipts.sort_by_key(|step| {
        (
            run.steps[*step].faults.is_empty(),
            !case.mentions_subject(*step),
        )
    });
    receipts.truncate(COMPARED);
    receipts.retain(|step| case.prior_state(*step).ahead().is_some());
    receipts
}
