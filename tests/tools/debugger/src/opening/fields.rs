//! Chooses the field for a sentence's "It had …" remark, which shows what a node knew when it made
//! a decision.
//!
//! For example, "backup gets Update{version: 1}" only looks wrong once we add "It had version = 2".

use crate::describe::Describer;
use crate::format::Kind;
use crate::look::Finding;
use crate::prior_state::{Part, PriorState};
use crate::run::Run;

/// Returns the field that best explains the finding's step, or `None` if the step is routine.
pub(super) fn prior_field(describer: Describer<'_>, finding: &Finding) -> Option<Part> {
    let run = describer.run;
    let step = finding.step;
    if !run.has_fields(step) || finding.is_plain_response || run.is_provided_node(run.node(step)?) {
        return None;
    }
    let is_resend = run.kind(step) == Kind::Timer && run.has(step, Kind::Send);
    if is_resend && !finding.is_decision {
        return None;
    }

    // The best field is one that proves the message outdated, and then the one the rule asked for.
    let state = PriorState::before(run, step, describer.subject.key());
    if !run.is_about_news()
        && let Some(field) = state.newer_than_message()
    {
        return Some(field);
    }
    if is_idle(run, step)
        && let Some(field) = finding.path.as_ref().and_then(|path| state.at(path))
    {
        return Some(field);
    }

    // A vote depends on the voter's log, so prefer a list there. Elsewhere, lists come last, and a
    // list of records isn't worth showing at all.
    let may_be_vote = !is_idle(run, step) && run.cause(step).is_some();
    candidates(run, finding, &state)
        .into_iter()
        .filter(|field| is_worth_showing(run, step, field))
        .filter(|field| may_be_vote || !field.value.ends_with("}]"))
        .min_by_key(|field| may_be_log(&field.value) != may_be_vote)
}

/// Returns the fields to consider for this kind of step, best first.
fn candidates(run: &Run, finding: &Finding, state: &PriorState<'_>) -> Vec<Part> {
    let step = finding.step;
    let answers_retry = run.head(step).is_retry() && run.responds(step);
    if run.is_about_news() {
        if run.responds(step) {
            state.entries()
        } else {
            Vec::new()
        }
    } else if run.is_fault_or_start(step) && finding.is_decision {
        state.entries()
    } else if is_idle(run, step) || finding.is_decision || answers_retry {
        state.relevant_fields()
    } else {
        Vec::new()
    }
}

fn is_worth_showing(run: &Run, step: usize, field: &Part) -> bool {
    if field.value == "{}" && run.responds(step) {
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

fn is_idle(run: &Run, step: usize) -> bool {
    !run.is_fault_or_start(step) && !run.changes_state(step)
}

/// Returns true for a non-empty list, unless it looks like a list of addresses (`[n1, n2]`).
fn may_be_log(value: &str) -> bool {
    value.starts_with('[') && value != "[]" && !value.starts_with("[n")
}
