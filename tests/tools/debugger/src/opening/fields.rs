//! Chooses the field for a sentence's "It had …" remark, which shows what a node knew when it made
//! a decision.
//!
//! For example, "backup gets Update{version: 1}" only looks wrong once we add "It had version = 2".
//! In order of preference, we show:
//!
//! 1. a field that's newer than the step's message, as in that example;
//! 2. the field that the [`Finding`] names, if the step changed nothing;
//! 3. a guess, such as the map entry for the message's sender, or a recently changed field.

use crate::describe::Describer;
use crate::format::Kind;
use crate::look::Finding;
use crate::prior_state::{Part, PriorState};
use crate::run::Run;

/// Returns the field that best explains the finding's step, or `None` if no field would help.
pub(super) fn prior_field(describer: Describer<'_>, finding: &Finding) -> Option<Part> {
    let run = describer.run;
    if !may_show_field(run, finding) {
        return None;
    }
    let state = PriorState::before(run, finding.step, describer.subject.key());

    if !run.is_about_wrong_claim()
        && let Some(newer) = state.newer_than_message()
    {
        return Some(newer);
    }
    if changes_nothing(run, finding.step)
        && let Some(path) = &finding.path
        && let Some(requested) = state.at(path)
    {
        return Some(requested);
    }
    guess_field(run, finding, &state)
}

/// Returns false if the trace lacks the node's fields, the learner didn't write the node, or the
/// step is only listed for its response or for a routine resend.
fn may_show_field(run: &Run, finding: &Finding) -> bool {
    let step = finding.step;
    if !run.has_fields(step) || finding.is_plain_response {
        return false;
    }

    let is_learner_node = run
        .node(step)
        .is_some_and(|node| !run.is_provided_node(node));
    let is_routine_resend =
        run.kind(step) == Kind::Timer && run.has(step, Kind::Send) && !finding.is_decision;
    is_learner_node && !is_routine_resend
}

/// Picks the first of the [`candidates`] that suits the step.
fn guess_field(run: &Run, finding: &Finding, state: &PriorState<'_>) -> Option<Part> {
    let step = finding.step;
    let mut fields = candidates(run, finding, state);
    fields.retain(|field| is_worth_showing(run, step, field));

    let acts_on_message = run.cause(step).is_some() && !changes_nothing(run, step);
    let preferred = if acts_on_message {
        // The step may be a vote, which depends on the voter's log.
        fields.iter().find(|field| may_be_log(&field.value))
    } else {
        fields.retain(|field| !is_list_of_structs(&field.value));
        fields.iter().find(|field| !may_be_log(&field.value))
    };
    preferred.or(fields.first()).cloned()
}

/// Returns the fields to consider for this kind of step, best first.
fn candidates(run: &Run, finding: &Finding, state: &PriorState<'_>) -> Vec<Part> {
    let step = finding.step;

    // A response like "S2 is dead" rests on the node's map entry for S2.
    if run.is_about_wrong_claim() {
        return if run.responds(step) {
            state.entries()
        } else {
            Vec::new()
        };
    }

    // For a shutdown or a restart, show what the node held for the failure's key.
    if run.is_fault_or_start(step) && finding.is_decision {
        return state.entries();
    }

    // The changes of these steps don't show why the node acted as it did.
    let answers_retry = run.head(step).is_retry() && run.responds(step);
    if changes_nothing(run, step) || finding.is_decision || answers_retry {
        return state.relevant_fields();
    }
    Vec::new()
}

fn is_worth_showing(run: &Run, step: usize, field: &Part) -> bool {
    let is_empty_map = field.value == "{}";
    if is_empty_map && run.responds(step) {
        return false;
    }
    // A restart's prior state is from before the crash, so the node may have lost this value.
    if run.is_restart(step) && (run.omits_changes(step) || run.touches(step, &field.path)) {
        return false;
    }
    // A change already shows its old value.
    run.changes(step)
        .iter()
        .all(|change| change.path != field.path)
}

/// Returns true for a step that leaves its node's state alone. Faults and starts don't count.
fn changes_nothing(run: &Run, step: usize) -> bool {
    !run.is_fault_or_start(step) && !run.changes_state(step)
}

/// Returns true for `Debug` text like `[Entry { term: 1 }]`.
fn is_list_of_structs(value: &str) -> bool {
    value.ends_with("}]")
}

/// Returns true for a non-empty list, unless it looks like a list of addresses (`[n1, n2]`).
fn may_be_log(value: &str) -> bool {
    value.starts_with('[') && value != "[]" && !value.starts_with("[n")
}
