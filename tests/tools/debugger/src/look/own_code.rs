//! Makes room under "Look at" for the learner's own code.
//!
//! The rules follow the failure wherever it leads, which is often through code that we provide. But
//! the bug is almost always in a function that the learner wrote for this stage. So a step that ran
//! none of those gives up its place to one that ran a function which isn't on the list yet.
//!
//! For example, a leader answers a read too early. The rules find the response and two heartbeats,
//! and we replace one heartbeat with the step in which `start_read` queued the read.
//!
//! A step of ours that's left after that can still make way for a node that the failure names.

use super::{Case, Finding, MAX_POINTERS, Rank, shown_count};
use crate::outline::Function;
use crate::words::{has_phrase, with_names};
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

/// Lists the last response of each node that the violation's message names but "Look at" leaves
/// out, such as S2 in "S1 answered a read, although S2 had committed a newer value". It only takes
/// the place of a step that ran nothing but our code, and whose node stays on the list.
pub(super) fn promote_named_nodes(case: &Case<'_>, findings: &mut Vec<Finding>) {
    let run = case.run;
    let nodes = &run.trace().nodes;
    let message = with_names(run.violation_message(), nodes);
    // Any further lines list the run's operations and faults, which can name every node.
    let sentence = message.lines().next().unwrap_or_default();

    for lane in nodes.iter().filter(|lane| has_phrase(sentence, &lane.name)) {
        let shown = &findings[..shown_count(findings)];
        let count_on = |node| {
            shown
                .iter()
                .filter(|finding| run.node(finding.step) == node)
                .count()
        };
        let is_spare = |finding: &Finding| {
            run.runs_only_our_code(finding.step)
                && can_give_way(case, finding)
                && count_on(run.node(finding.step)) > 1
        };
        let is_relevant_response =
            |&step: &usize| run.responds(step) && !case.is_about_other_key(step);

        if count_on(Some(lane.id)) == 0
            && let Some(slot) = shown.iter().rposition(is_spare)
            && let Some(step) = case.backwards_on(lane.id).find(is_relevant_response)
        {
            findings.retain(|finding| finding.step != step);
            let mut response = findings[slot].rank.at(step);
            response.is_plain_response = true;

            // The replay should still show the step that gave way.
            let mut spare = std::mem::replace(&mut findings[slot], response);
            spare.rank = Rank::Context;
            findings.push(spare);
        }
    }
}

/// Returns false for a step that ran one of the stage's functions, and for those without which the
/// failure makes no sense.
fn can_give_way(case: &Case<'_>, finding: &Finding) -> bool {
    let step = finding.step;
    step != case.end
        && !case.run.is_restart(step)
        && case.run.stage_functions(step).next().is_none()
}
