//! The shape of a step or of a change: what remains of it without its values and its node.

use crate::format::{Change, Kind};
use crate::run::Run;
use std::collections::{BTreeSet, HashMap};

/// How a value changes.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Edit {
    /// A collection gains items.
    Adds,
    /// A collection loses items.
    Removes,
    /// A number gets smaller, or is no number any more.
    Falls,
    /// The new value is this variant or struct.
    Becomes(String),
    /// Anything else.
    Other,
}

/// A change without its values, such as "`log` removes" or "`term` falls".
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct ChangeShape {
    /// The path without its keys: `trips.phase` for `trips[7].phase`.
    pub(super) field: String,
    /// What happens there.
    pub(super) edit: Edit,
}

impl ChangeShape {
    pub(super) fn of(change: &Change) -> ChangeShape {
        let number = |text: &str| text.parse::<u64>().ok();
        let edit = match (&change.was, &change.now) {
            (None, _) => Edit::Adds,
            (_, None) => Edit::Removes,
            (Some(was), Some(now)) if number(now) < number(was) => Edit::Falls,
            (_, Some(now)) if now.starts_with(char::is_uppercase) => {
                let name = now.split([' ', '(']).next().unwrap_or_default();
                Edit::Becomes(name.to_string())
            }
            _ => Edit::Other,
        };
        // Every second piece stands in brackets.
        let field = change.path.split(['[', ']']).step_by(2).collect();
        ChangeShape { field, edit }
    }
}

/// What a step receives and does.
#[derive(Default, PartialEq, Eq, Hash)]
struct StepShape {
    /// Of each event, its [`Kind`] as a number, and the kind of its text.
    events: BTreeSet<(u8, String)>,
    /// The changes of fields and of saved values.
    changes: BTreeSet<ChangeShape>,
}

impl StepShape {
    fn of(run: &Run, step: usize) -> StepShape {
        let mut shape = StepShape::default();
        for event in run.events(step) {
            let text = match event.kind() {
                Kind::Write | Kind::Found | Kind::Print => String::new(),
                _ => run.kind_of(run.source(event).label()),
            };
            shape.events.insert((event.kind() as u8, text));
            shape
                .changes
                .extend(event.changes().iter().map(ChangeShape::of));
        }
        shape
    }
}

/// Groups the steps by their shapes. Each group is in order, and the groups are in no order.
pub(super) fn similar_steps(run: &Run) -> Vec<Vec<usize>> {
    let mut groups: HashMap<StepShape, Vec<usize>> = HashMap::new();
    for step in run.all_steps() {
        groups
            .entry(StepShape::of(run, step))
            .or_default()
            .push(step);
    }
    groups.into_values().collect()
}
