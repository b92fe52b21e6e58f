//! The rule that blames a lost message, and shows what its sender did instead of resending it.
//!
//! For example, a client asks S1 to `Add`, S1's `Append` messages are lost, and its next timer only
//! sends a `Ping`, so the client waits forever. This rule reports the step that sent the `Append`,
//! and the timer that could have sent it again.
//!
//! Correct code loses messages all the time, so we need a reason to single one out. Either it's the
//! only message that the run lost, or the run is stuck and has been shrunk to the faults it needs.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding, Rank};
use crate::change::ChangeExt;
use crate::format::{Change, Event, Kind};
use crate::words::is_address;
use std::collections::{HashMap, HashSet};

/// Reports the lost message that's most likely to matter.
pub(super) fn lost_message(case: &Case<'_>) -> Vec<Finding> {
    // The `news` rule covers a node that's wrong about another one.
    if case.run.is_about_wrong_claim() {
        return Vec::new();
    }
    let losses = find_losses(case);
    let Some(loss) = losses.iter().max_by_key(|loss| loss.priority(case)) else {
        return Vec::new();
    };

    let is_only_loss = losses
        .iter()
        .all(|other| other.send.label() == loss.send.label());
    let is_shrunk_stall = case.is_stuck && !case.run.is_scripted();
    if !is_only_loss && !is_shrunk_stall {
        vec![Context.at(loss.step)]
    } else if case.is_stuck && loss.is_final {
        explain_stall(case, loss, Lead)
    } else if case.is_stuck && loss.never_arrives && loss.is_injected {
        explain_stall(case, loss, Support)
    } else if !loss.is_injected || case.responses.len() > 1 {
        // If responses contradict each other, the loss only exposed a mistake made elsewhere.
        vec![Context.at(loss.step)]
    } else if case.run.fault_count() <= 1 && case.mentions_subject(loss.step) {
        vec![loss.finding(Lead)]
    } else {
        vec![loss.finding(Support)]
    }
}

/// A lost message, and the step that sent it.
struct Loss<'r> {
    step: usize,
    send: &'r Event,
    /// The step has one of the trace's listed faults, or the run is scripted.
    is_injected: bool,
    /// No message with the same label ever arrives over this link.
    never_arrives: bool,
    /// In addition, no later message of the same kind arrives that could replace it.
    is_final: bool,
}

impl Loss<'_> {
    /// Returns the evidence that this loss matters, strongest first.
    fn priority(&self, case: &Case<'_>) -> impl Ord + use<> {
        let subject = &case.focus.subject;
        let label = self.send.label();
        let makes_progress = case.makes_progress(self.step);
        let is_needed = case.is_stuck && self.never_arrives && makes_progress;
        (
            is_needed,
            is_needed && self.is_final,
            self.is_injected,
            subject.has_key_argument(label) || subject.may_be_in(label),
            makes_progress,
            self.step,
            label.len(),
        )
    }

    fn finding(&self, rank: Rank) -> Finding {
        Finding {
            lost_message: self.send.id,
            ..rank.at(self.step)
        }
    }
}

/// Returns the lost messages that could matter, newest step first.
fn find_losses<'r>(case: &Case<'r>) -> Vec<Loss<'r>> {
    let run = case.run;
    let mut delivered = HashSet::new();
    // For each link and kind of message, the step that sent the last one to arrive.
    let mut last_of_kind = HashMap::new();
    let mut retired_nodes = Vec::new();
    for step in run.all_steps() {
        let input = run.input(step);
        if run.is_delivery(step) {
            let link = (input.sender, input.node);
            delivered.insert((link, input.label));
            last_of_kind.insert((link, run.input_kind(step)), run.cause(step));
        } else if run.kind(step) == Kind::Crash && run.is_retirement(step) {
            retired_nodes.push(input.node);
        }
    }

    let mut losses = Vec::new();
    for step in case
        .backwards()
        .filter(|&step| !case.is_about_other_key(step))
    {
        let is_injected = run.has_listed_fault(step) || run.is_scripted();
        for send in run.sends(step).filter(|send| run.is_lost(send)) {
            let receiver = send.to.unwrap_or_default();
            // A node that was switched off on purpose is expected to miss messages.
            if retired_nodes.contains(&receiver) && !is_injected {
                continue;
            }

            let link = (send.node(), receiver);
            let never_arrives = !delivered.contains(&(link, send.label()));
            let is_superseded = last_of_kind
                .get(&(link, run.label_kind(send.label())))
                .is_some_and(|&sent| sent > Some(step));
            losses.push(Loss {
                step,
                send,
                is_injected,
                never_arrives,
                is_final: never_arrives && !is_superseded,
            });
        }
    }
    losses
}

/// Reports the loss and two steps after the sender's last attempt: the one that undid what the
/// sender had recorded when it sent the message, and the sender's next timer.
fn explain_stall(case: &Case<'_>, loss: &Loss<'_>, rank: Rank) -> Vec<Finding> {
    let run = case.run;
    let last_attempt = last_attempt(case, loss);
    let later_steps = || {
        case.after(last_attempt)
            .filter(|&step| !case.is_about_other_key(step))
    };

    let recorded: Vec<&Change> = run
        .changes(loss.step)
        .iter()
        .filter(|change| !change.is_about_calls() && !change.goes_back())
        .collect();
    let is_undo = |change: &&Change| {
        let is_same_field = recorded.iter().any(|record| change.touches(&record.path));
        let is_peer_entry = change.keys().any(is_address);
        is_same_field && (change.goes_back() || change.switches_variant() || is_peer_entry)
    };
    let undo = later_steps().find_map(|step| {
        let change = run.changes(step).iter().find(is_undo)?;
        Some(Support.at(step).about(change))
    });

    let timer_rank = if undo.is_some() { Context } else { rank };
    let mut findings = vec![loss.finding(rank)];
    findings.extend(undo);
    if let Some(timer) = later_steps().find(|&step| run.kind(step) == Kind::Timer) {
        findings.push(Finding {
            path: recorded.last().map(|record| record.path.clone()),
            ..timer_rank.at(timer).mark_decision()
        });
    }
    findings
}

/// Returns the last step in which the sender sent the lost message, counting resends.
fn last_attempt(case: &Case<'_>, loss: &Loss<'_>) -> usize {
    let is_resend = |send: &Event| send.to == loss.send.to && send.label() == loss.send.label();
    case.after(loss.step)
        .filter(|&step| case.run.sends(step).any(is_resend))
        .last()
        .unwrap_or(loss.step)
}
