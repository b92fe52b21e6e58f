//! Classifies the changes that a step makes to its node's fields.
//!
//! A [`Change`] is a path, such as `trips[7].phase`, with the old and new `Debug` text at that
//! path. We don't know the field's type, so the methods here guess its meaning from the text.

use crate::format::Change;
use crate::words::{
    has_local_time, is_address, is_variant_name, outer_variant, parse_pair, values_of,
};
use sim_trace::parts::{entry, parts};

pub(crate) trait ChangeExt {
    /// Iterates over the old and the new value. An insertion or a removal only has one of them.
    fn values(&self) -> impl Iterator<Item = &str>;

    /// Returns the old and the new value, with an empty string in place of a missing one.
    fn old_and_new(&self) -> [&str; 2];

    /// Iterates over the values and the path.
    fn texts(&self) -> impl Iterator<Item = &str>;

    /// Returns the path without its keys: `trips.phase` for `trips[7].phase`.
    fn field(&self) -> String;

    fn keys(&self) -> impl Iterator<Item = &str>;

    /// Returns true if this changes the field at `path`, part of it, or a value that contains it.
    fn touches(&self, path: &str) -> bool;

    /// Returns true for the placeholder that ends a list of changes that the simulator cut short.
    fn is_ellipsis(&self) -> bool;

    /// Returns true if this involves an `OpId`, which nodes store to track waiting clients.
    fn is_about_calls(&self) -> bool;

    /// Returns true if either value contains a timestamp from the node's clock.
    fn is_about_time(&self) -> bool;

    /// Returns true if this involves a waiting client or a timestamp, which we don't count as
    /// progress.
    fn is_bookkeeping(&self) -> bool;

    /// Returns true for a change like `leader: Some(n2) → None`.
    fn forgets_node(&self) -> bool;

    /// Returns true if an enum other than `Option` changes its variant, as in `Held → Booked`.
    fn switches_variant(&self) -> bool;

    /// Returns true if a variant changes outside any collection, which we take to be the node's
    /// role.
    fn switches_role(&self) -> bool;

    /// If the value is a number that got smaller, returns by how much.
    fn decrease(&self) -> Option<u64>;

    /// Returns true if both values start with a [pair](parse_pair) and the new one is lower, as in
    /// `Some(Ballot(3, n1)) → Some(Ballot(2, n2))`.
    fn lowers_pair(&self) -> bool;

    /// Returns true if a number or a pair decreases, or if the value is emptied or removed.
    fn goes_back(&self) -> bool;

    /// Returns the items that were removed from or added to a collection. For any other type,
    /// returns the old and the new value.
    fn differing_items(&self) -> Vec<&str>;

    /// Splits this into one change for each field or map entry that differs. The simulator records
    /// a short value as a whole, so `votes: {1: No} → {1: Yes}` becomes `votes[1]: No → Yes` here.
    fn split(&self) -> Vec<Change>;
}

impl ChangeExt for Change {
    fn values(&self) -> impl Iterator<Item = &str> {
        self.was.iter().chain(&self.now).map(String::as_str)
    }

    fn old_and_new(&self) -> [&str; 2] {
        [&self.was, &self.now].map(|value| value.as_deref().unwrap_or_default())
    }

    fn texts(&self) -> impl Iterator<Item = &str> {
        self.values().chain([self.path.as_str()])
    }

    fn field(&self) -> String {
        // Every other piece is inside brackets.
        self.path.split(['[', ']']).step_by(2).collect()
    }

    fn keys(&self) -> impl Iterator<Item = &str> {
        keys_of(&self.path)
    }

    fn touches(&self, path: &str) -> bool {
        let changed = without_range(&self.path);
        let other = without_range(path);
        is_within(changed, other) || is_within(other, changed)
    }

    fn is_ellipsis(&self) -> bool {
        self.path == "…"
    }

    fn is_about_calls(&self) -> bool {
        self.texts().any(|text| text.contains("call#"))
    }

    fn is_about_time(&self) -> bool {
        self.values().any(has_local_time)
    }

    fn is_bookkeeping(&self) -> bool {
        self.is_about_calls() || self.is_about_time()
    }

    fn forgets_node(&self) -> bool {
        let [old, new] = self.old_and_new();
        new == "None" && values_of(old).any(is_address)
    }

    fn switches_variant(&self) -> bool {
        let [old, new] = self.old_and_new().map(outer_variant);
        is_variant_name(old) && is_variant_name(new) && old != new
    }

    fn switches_role(&self) -> bool {
        self.switches_variant() && !self.path.contains('[')
    }

    fn decrease(&self) -> Option<u64> {
        let [old, new] = self.old_and_new().map(|value| value.parse::<u64>().ok());
        old?.checked_sub(new?).filter(|&amount| amount > 0)
    }

    fn lowers_pair(&self) -> bool {
        let pairs = self.old_and_new().map(|value| {
            std::iter::successors(Some(value), |outer| values_of(outer).next()).find_map(parse_pair)
        });
        matches!(pairs, [Some(old), Some(new)] if new < old)
    }

    fn goes_back(&self) -> bool {
        self.decrease().is_some()
            || self.lowers_pair()
            || self.now.as_deref().is_none_or(is_empty_value)
    }

    fn differing_items(&self) -> Vec<&str> {
        match self.old_and_new().map(parts) {
            [Some(old), Some(new)] if old.name.is_empty() && old.open == new.open => {
                let removed = old.items.iter().filter(|item| !new.items.contains(item));
                let added = new.items.iter().filter(|item| !old.items.contains(item));
                removed.chain(added).copied().collect()
            }
            _ => self.old_and_new().into(),
        }
    }

    fn split(&self) -> Vec<Change> {
        try_split(self).unwrap_or_else(|| vec![self.clone()])
    }
}

/// Returns `None` if the change should stay in one piece.
fn try_split(change: &Change) -> Option<Vec<Change>> {
    let old = parts(change.was.as_ref()?)?;
    let new = parts(change.now.as_ref()?)?;

    // A pair such as a ballot stays in one piece, unless it's a whole node or a peer's entry.
    let describes_node = change.path.is_empty() || change.keys().any(is_address);
    let is_pair = !describes_node && change.values().all(|value| parse_pair(value).is_some());
    if is_pair || old.name != new.name || old.open != b'{' || new.items.is_empty() {
        return None;
    }

    let old_entries = entries(&old.items)?;
    let new_entries = entries(&new.items)?;
    let lookup = |entries: &[(&str, &str)], key: &str| {
        let (_, value) = entries.iter().find(|(other, _)| *other == key)?;
        Some(value.to_string())
    };
    let removed = old_entries
        .iter()
        .filter(|(key, _)| lookup(&new_entries, key).is_none());

    let changes = new_entries
        .iter()
        .chain(removed)
        .map(|(key, _)| Change {
            path: child_path(&change.path, old.name, key),
            was: lookup(&old_entries, key),
            now: lookup(&new_entries, key),
        })
        .filter(|part| part.was != part.now)
        .flat_map(|part| part.split());
    Some(changes.collect())
}

/// Iterates over the keys in a path, skipping ranges: `7` for `trips[7].legs[2..]`.
pub(crate) fn keys_of(path: &str) -> impl Iterator<Item = &str> {
    path.split(['[', ']'])
        .skip(1)
        .step_by(2)
        .filter(|key| !key.ends_with(".."))
}

/// Parses each item as `key: value`, or returns `None` if they aren't from a struct or a map.
pub(crate) fn entries<'t>(items: &[&'t str]) -> Option<Vec<(&'t str, &'t str)>> {
    items.iter().map(|item| entry(item)).collect()
}

/// Extends `path` with a struct's field or, if `type_name` is empty, with a map's key.
pub(crate) fn child_path(path: &str, type_name: &str, key: &str) -> String {
    match (path, type_name) {
        (_, "") => format!("{path}[{key}]"),
        ("", _) => key.to_string(),
        _ => format!("{path}.{key}"),
    }
}

pub(crate) fn is_empty_value(value: &str) -> bool {
    matches!(value, "None" | "null" | "[]" | "{}")
}

/// Strips a trailing range from a path: `log` for `log[3..]`.
pub(crate) fn without_range(path: &str) -> &str {
    let start = path.rfind('[').filter(|_| path.ends_with("..]"));
    &path[..start.unwrap_or(path.len())]
}

/// Returns true if the path `inner` is `outer` or lies inside it. An empty path is the whole node.
pub(crate) fn is_within(inner: &str, outer: &str) -> bool {
    let rest = inner.strip_prefix(outer);
    outer.is_empty() || rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}
