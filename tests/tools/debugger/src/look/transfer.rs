//! The rule for a state transfer that the receiver acts on but doesn't install.
//!
//! For example, a node with `store: Store { applied: 6 }` receives `State(Store { applied: 3 })`.
//! It sets `has_state` to true, but leaves `store` alone. This rule reports that step with the note
//! "It keeps store = Store{applied: 6}".

use super::Rank::Lead;
use super::{Case, Finding};
use crate::format::Kind;
use crate::words::{outer_variant, terse, values_of};

/// The maximum number of messages that are compared with their receiver's fields.
const MAX_COMPARISONS: usize = 40;
/// The width of the kept value in the note.
const VALUE_COLUMNS: usize = 36;

/// Reports the last message that carried a value for one of its receiver's fields, but only changed
/// other fields. Messages to the failing node take priority.
pub(super) fn kept_state(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let mut deliveries: Vec<usize> = case
        .backwards()
        .filter(|&step| run.is_delivery(step) && case.makes_progress(step))
        .filter(|&step| !run.omits_changes(step))
        .collect();
    deliveries.sort_by_key(|&step| !case.is_on_failing_node(step));

    // A payload only counts as state if some node starts out with a value of its type.
    let initial_fields: String = case
        .backwards()
        .filter(|&step| run.kind(step) == Kind::Up)
        .filter_map(|step| run.head(step).initial_fields())
        .collect();

    let finding = deliveries
        .into_iter()
        .filter_map(|step| Some((step, payload(run.source(run.head(step)).full_text())?)))
        .filter(|(_, state)| initial_fields.contains(outer_variant(state)))
        .take(MAX_COMPARISONS)
        .find_map(|(step, state)| check_transfer(case, step, state));
    finding.into_iter().collect()
}

/// Returns a finding if the node has a different value of the same type as `received`, and `step`
/// neither changes that field nor stores `received` elsewhere.
fn check_transfer(case: &Case<'_>, step: usize, received: &str) -> Option<Finding> {
    let run = case.run;
    let field = case.prior_state(step).field_with_type_of(received)?;
    let is_stored = run
        .head(step)
        .changes()
        .iter()
        .flat_map(|change| &change.now)
        .any(|new| new.contains(received));
    if field.value == received || is_stored || run.touches(step, &field.path) {
        return None;
    }

    let value = terse(&field.value, VALUE_COLUMNS, &|_| false);
    let note = format!("It keeps {} = {value}", field.path);
    Some(Lead.at(step).with_note(note))
}

/// Returns the innermost struct at the end of `message` that's the only field of a tuple variant,
/// such as the `Store` in `Peer(3, State(Store { … }))`.
fn payload(message: &str) -> Option<&str> {
    std::iter::successors(Some(message), |outer| values_of(outer).next_back())
        .filter(|variant| variant.ends_with(')') && values_of(variant).count() == 1)
        .flat_map(values_of)
        .filter(|value| value.starts_with(char::is_uppercase) && value.ends_with('}'))
        .last()
}
