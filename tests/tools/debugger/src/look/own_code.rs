//! Makes room under "Look at" for the learner's own code.
//!
//! The rules follow the failure wherever it leads, which is often through code that we provide. If
//! the referee has found a step that breaks a rule, or an experiment has found the step in which the
//! faulty function first goes wrong, the list starts there. Otherwise we make sure that one of its
//! steps ran a suspect.
//!
//! A step of ours that's left after that can still make way for a node that the failure names.

use super::{Case, Finding, Rank, shown_count};
use crate::words::{has_phrase, with_names};

const DIFFERS: &str = "Our version differs here";

/// Adds the learner's most important step to "Look at". `findings` must be ordered best first.
pub(super) fn promote(case: &Case<'_>, findings: &mut Vec<Finding>) {
    let run = case.run;
    if let Some((step, _)) = run.broken_rule() {
        put_first(step, findings);
        return;
    }
    if let Some(step) = run.file().first_wrong_step {
        // The list won't show earlier steps, so they shouldn't take up its room.
        for earlier in findings.iter_mut().filter(|finding| finding.step < step) {
            earlier.rank = Rank::Context;
        }
        findings.sort_by_key(|finding| (finding.rank, finding.step < step));
        put_first(step, findings).note = Some(DIFFERS.into());
        return;
    }

    let shown = &findings[..shown_count(findings)];
    if run.has_steps_chosen_by_lab() || shown.iter().any(|finding| run.runs_suspect(finding.step)) {
        return;
    }
    let best = case
        .backwards()
        .filter(|&step| run.runs_suspect(step) && !case.is_about_other_key(step))
        .filter(|&step| !run.is_first_start(step) && !run.is_idle_timer(step))
        .max_by_key(|&step| (case.mentions_subject(step), step));
    if let Some(step) = best {
        put_first(step, findings);
    }
}

/// Makes `step` the best finding, and returns that.
fn put_first(step: usize, findings: &mut Vec<Finding>) -> &mut Finding {
    // A rule may have found this step too, and know what to say about it.
    let mut finding = match findings.iter().position(|finding| finding.step == step) {
        Some(index) => findings.remove(index),
        None => Rank::Lead.at(step),
    };
    finding.rank = Rank::Lead;
    findings.insert_mut(0, finding)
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
                // Without these two, the failure makes no sense.
                && finding.step != case.end
                && !run.is_restart(finding.step)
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
