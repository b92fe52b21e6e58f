//! The rule that blames a stale message: one that arrived late, twice, out of order, after a
//! restart, or with an old term or version. It prefers one that its receiver acted on anyway.
//!
//! For example, a backup applies update 2, and then update 1 arrives and overwrites it. This rule
//! reports the step that received update 1, the step that had applied update 2, and the step that
//! sent update 1.
//!
//! Most runs are full of harmless stale messages, so most of this module is about choosing between
//! them.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding, Rank};
use crate::change::ChangeExt;
use crate::format::Change;
use crate::run::Run;
use std::cmp::Reverse;

/// In a run with at most this many faults, we assume that each one helped to cause the failure.
/// When there are more, many of them only shifted the timing.
const FEW_FAULTS: usize = 3;

/// The number of messages that [`find_outdated`] compares with their receiver's state.
const MAX_COMPARISONS: usize = 40;

/// Returns findings for the three most suspicious stale messages.
pub(super) fn stale_message(case: &Case<'_>) -> Vec<Finding> {
    let outdated = find_outdated(case);
    let mut suspects: Vec<Suspect> = case
        .backwards()
        .filter_map(|step| Suspect::new(case, step, outdated.contains(&step)))
        .collect();
    // The sort is stable, so the most recent message wins a tie.
    suspects.sort_by_key(|suspect| Reverse(suspect.priority()));

    let mut findings = Vec::new();
    for (suspect, limit) in suspects.iter().zip([Lead, Support, Context]) {
        let rank = suspect.rank(case).at_best(limit);
        findings.extend(explain(case, suspect.step, rank));
    }
    findings
}

/// A step that received a stale message, and the evidence against it.
struct Suspect {
    step: usize,
    /// The step changed its node's state or responded to a client.
    has_effect: bool,
    /// The receiver already had a newer term, version or similar. See [`find_outdated`].
    is_outdated: bool,
    /// The message took back what a newer one had done. See [`rollback`].
    is_rollback: bool,
    /// The message was delayed or is a duplicate.
    is_late: bool,
    /// One of the trace's faults made the message late. This is strong evidence, because shrinking
    /// removes the faults that the failure doesn't need.
    is_injected: bool,
    /// The step mentions an ID from the violation's message.
    mentions_id: bool,
    /// The step mentions a value that the failure is about. This says less than an ID does.
    mentions_subject: bool,
}

impl Suspect {
    /// Returns `None` unless `step` received a stale message that's worth reporting.
    fn new(case: &Case<'_>, step: usize, is_outdated: bool) -> Option<Suspect> {
        let run = case.run;
        let has_effect = run.changes_state(step) || run.responds(step);
        let is_late = run
            .message(run.head(step))
            .is_some_and(|message| message.is_late_or_copy());
        let is_injected = is_late && is_target_of_fault(run, step);
        let acted_on_stale_message = has_effect
            && (is_late || run.overtaker(step).is_some() || run.has_outlived_restart(step));

        if !(is_injected || is_outdated || acted_on_stale_message) {
            return None;
        }
        Some(Suspect {
            step,
            has_effect,
            is_outdated,
            is_rollback: rollback(run, step).is_some(),
            is_late,
            is_injected,
            mentions_id: case.mentions_id(step),
            mentions_subject: case.mentions_subject(step),
        })
    }

    /// Returns the evidence, strongest first. Each item only breaks ties between the ones before
    /// it.
    fn priority(&self) -> [bool; 6] {
        [
            self.has_effect,
            self.is_outdated || self.is_rollback,
            self.is_injected,
            self.mentions_id,
            self.mentions_subject,
            self.is_late,
        ]
    }

    /// Returns the rank that this suspect would get if it were the only one.
    fn rank(&self, case: &Case<'_>) -> Rank {
        let run = case.run;
        let fault_count = run.fault_count();

        // A script's faults aren't listed, so without any, treat every late message as injected.
        if self.is_injected || (self.is_late && fault_count == 0) {
            let is_relevant = self.mentions_subject
                || self.is_outdated
                || case.is_on_failing_node(self.step)
                || fault_count <= FEW_FAULTS;
            return if self.has_effect && is_relevant {
                Lead
            } else {
                Support
            };
        }

        let is_wrong_result = !case.is_waiting && !run.is_about_load();
        if self.is_outdated
            || self.is_rollback
            || (fault_count == 0 && self.mentions_id && is_wrong_result)
        {
            Lead
        } else if self.is_late && self.mentions_subject {
            Support
        } else {
            Context
        }
    }
}

/// If `step` received a message that a newer one overtook, finds a number that it lowered or a list
/// that it cut off.
fn rollback(run: &Run, step: usize) -> Option<&Change> {
    run.overtaker(step)?;
    run.changes(step).iter().find(|change| {
        let cuts_list = change.now.is_none() && change.path.ends_with("..]");
        (change.decrease().is_some() || cuts_list) && !change.is_about_calls()
    })
}

/// Returns true if one of the trace's faults names the message that `step` received.
fn is_target_of_fault(run: &Run, step: usize) -> bool {
    let Some(id) = run.head(step).id else {
        return false;
    };
    let faults = &run.trace().faults;
    faults.iter().any(|fault| fault.messages.contains(&id))
}

/// Returns a finding for `step`, followed by the steps that a reader needs to understand it.
fn explain(case: &Case<'_>, step: usize, rank: Rank) -> Vec<Finding> {
    let run = case.run;
    let mut findings = vec![Finding {
        path: rollback(run, step).map(|change| change.path.clone()),
        ..rank.at(step)
    }];

    let lower_rank = if rank == Lead { Support } else { Context };
    findings.extend(overwritten_step(case, step, lower_rank));

    let accepted_reply = run
        .sends(step)
        .filter_map(|event| run.message(event)?.received_in)
        .find(|&later| case.mentions_id(later) && case.makes_progress(later));
    if let Some(later) = accepted_reply {
        findings.push(rank.at(later));
    }

    // The description of `step` already says when the message was sent, so this adds little.
    if let Some(sent) = run.cause(step) {
        findings.push(Context.at(sent));
    }
    findings
}

/// Finds the step whose work `step` undid or repeated: the last one that wrote a field that `step`
/// changed or, failing that, the one that received a newer message from the same sender.
///
/// The learner's fields come first, because our code may update its own with every message.
fn overwritten_step(case: &Case<'_>, step: usize, rank: Rank) -> Option<Finding> {
    let run = case.run;
    run.changes(step)
        .iter()
        .filter(|change| !change.is_about_calls())
        .filter_map(|change| Some((case.setter(step, change)?, change)))
        .max_by_key(|&(writer, change)| (run.is_suspect_field(change), writer))
        .map(|(writer, change)| rank.at(writer).about(change))
        .or_else(|| run.overtaker(step).map(|newer| rank.at(newer)))
}

/// Returns the steps in which a node acted on a message even though its own state was newer, as
/// when a node in term 5 accepts a message from term 4.
///
/// This catches messages that are stale by their content, even if the network was on time.
fn find_outdated(case: &Case<'_>) -> Vec<usize> {
    let run = case.run;
    if run.is_about_load() || run.is_about_wrong_claim() {
        return Vec::new();
    }

    let has_relevant_change = |step| {
        case.makes_progress(step) || (run.changes_state(step) && case.mentions_subject(step))
    };
    let mut steps: Vec<usize> = case
        .backwards()
        .filter(|&step| run.is_delivery(step) && has_relevant_change(step))
        .filter(|&step| !case.is_about_other_key(step))
        .collect();

    // Each comparison has to reconstruct the node's state, so only try the most promising steps.
    steps.sort_by_key(|&step| Reverse((run.has_listed_fault(step), case.mentions_subject(step))));
    steps.truncate(MAX_COMPARISONS);
    steps.retain(|&step| case.prior_state(step).newer_than_message().is_some());
    steps
}
