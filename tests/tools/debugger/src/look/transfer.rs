//! A node receives another node's state and reacts to it, but keeps its own.

use super::Rank::Lead;
use super::{Case, Finding};
use crate::format::Kind;
use crate::words::{outer_variant, terse, values_of};

/// The number of the last receipts that are compared with their receiver's fields.
const COMPARED: usize = 40;
/// The characters of the kept value.
const VALUE_WIDTH: usize = 36;

/// The last message that is a value for one field, and that changes only other fields. The answering node comes first.
pub(super) fn kept_state(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let mut receipts = Vec::from_iter(case.backwards());
    receipts.retain(|it| {
        case.is(*it, Kind::Recv) && case.makes_progress(*it) && !run.omits_changes(*it)
    });
    receipts.sort_by_key(|it| run.node(*it) != run.node(case.end));
    let offers = receipts
        .into_iter()
        .filter_map(|step| Some((step, payload(run.source(run.head(step)).full_text())?)));
    let first_fields = String::from_iter(
        case.backwards()
            .filter(|it| case.is(*it, Kind::Up))
            .filter_map(|it| run.head(it).initial_fields()),
    );
    let offers = offers.filter(|(_, value)| first_fields.contains(outer_variant(value)));
    let kept = offers.take(COMPARED).find_map(|(step, offered)| {
        let own = case.prior_state(step).field_like(offered)?;
        let mut stored = run.head(step).changes().iter().flat_map(|it| &it.now);
        let is_stored = own.value == offered || stored.any(|it| it.contains(offered));
        let is_kept = !is_stored && !case.touches(step, &own.path);
        let value = terse(&own.value, VALUE_WIDTH, &|_| false);
        is_kept.then(|| {
            Lead.at(step)
                .with_note(format!("It keeps {} = {value}", own.path))
        })
    });
    Vec::from_iter(kept)
}

/// The struct at the end of a message, if a variant has nothing else: the `Store` in `Peer(3, State(Store { … }))`.
fn payload(message: &str) -> Option<&str> {
    let levels = std::iter::successors(Some(message), |it| values_of(it).next_back());
    let only_values = levels
        .filter(|it| it.ends_with(')') && values_of(it).count() == 1)
        .flat_map(values_of);
    only_values
        .filter(|it| it.starts_with(char::is_uppercase) && it.ends_with('}'))
        .last()
}
