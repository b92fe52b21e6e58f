//! Makes room under "Look at" for the learner's own code.
//!
//! The rules follow the failure wherever it leads, which is often through code that we provide. But
//! the bug is almost always in a function that the learner wrote for this stage. So a step that ran
//! none of those gives up its place to one that ran a function which isn't on the list yet.
//!
//! For example, a leader answers a read too early. The rules find the response and two heartbeats,
//! and we replace one heartbeat with the step in which `start_read` queued the read.

use super::{Case, Finding, MAX_POINTERS, Rank, shown_count};
use crate::outline::Function;
use std::collections::BTreeSet;

/// Adds steps to "Look at" until they cover the stage's functions, or there's no room left.
/// `findings` must be ordered best first.
pub(super) fn promote(case: &Case<'_>, findings: &mut Vec<Finding>) {
    let run = case.run;
    if run.has_steps_chosen_by_lab() {
        return;
    }

    loop {
        let shown = &findings[..shown_count(findings)];
        let covered = shown
            .iter()
            .flat_map(|finding| run.stage_functions(finding.step))
            .collect();
        let Some(step) = best_new_step(case, &covered) else {
            return;
        };

        let mut slot = shown.len();
        if slot == MAX_POINTERS {
            let Some(weakest) = shown.iter().rposition(|other| can_give_way(case, other)) else {
                return;
            };
            findings[weakest..slot].rotate_left(1);
            slot -= 1;
        }

        // A rule may have found this step too, and know what to say about it.
        let finding = match findings.iter().position(|finding| finding.step == step) {
            Some(index) => findings.remove(index),
            None => Rank::Support.at(step),
        };
        findings.insert(slot, finding);
        // `shown_count` stops at the first `Context` finding, so raise those up to the slot.
        for finding in &mut findings[..=slot] {
            finding.rank = finding.rank.min(Rank::Support);
        }
    }
}

/// Finds the step that adds the most to the `covered` functions. In a tie, we take the one that's
/// most closely related to the failure, and then the latest.
fn best_new_step(case: &Case<'_>, covered: &BTreeSet<&Function>) -> Option<usize> {
    let run = case.run;
    let new_functions = |step| {
        let functions = run.stage_functions(step);
        functions
            .filter(|function| !covered.contains(function))
            .count()
    };
    case.backwards()
        .filter(|&step| new_functions(step) > 0 && !case.is_about_other_key(step))
        .filter(|&step| !run.is_first_start(step) && !run.is_idle_timer(step))
        .max_by_key(|&step| (new_functions(step), case.mentions_subject(step), step))
}

/// Returns false for a step that ran one of the stage's functions, and for those without which the
/// failure makes no sense.
fn can_give_way(case: &Case<'_>, finding: &Finding) -> bool {
    let step = finding.step;
    step != case.end
        && !case.run.is_restart(step)
        && case.run.stage_functions(step).next().is_none()
}
