//! What the debugger asks of a [`Change`].

use crate::format::Change;
use crate::parts::{entry, parts};
use crate::words::{has_local_time, is_address, outer_variant, parse_pair, values_of};

impl Change {
    /// The old and the new value, as far as they exist.
    pub(crate) fn values(&self) -> impl Iterator<Item = &str> {
        self.was.iter().chain(&self.now).map(String::as_str)
    }

    /// The path without its keys: `trips.phase` for `trips[7].phase`.
    pub(crate) fn field(&self) -> String {
        // Every second piece stands in brackets.
        self.path.split(['[', ']']).step_by(2).collect()
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &str> {
        keys_of(&self.path)
    }

    /// Whether it changes the place `path`, a part of it, or the value around it.
    pub(crate) fn touches(&self, path: &str) -> bool {
        let (own, other) = (without_range(&self.path), without_range(path));
        is_within(own, other) || is_within(other, own)
    }

    /// Whether it notes which clients wait.
    pub(crate) fn is_about_calls(&self) -> bool {
        let mut texts = self.values().chain([self.path.as_str()]);
        texts.any(|text| text.contains("call#"))
    }

    /// Whether it holds a time of its node's clock.
    pub(crate) fn is_about_time(&self) -> bool {
        self.values().any(has_local_time)
    }

    /// Whether a field that has held one node, such as the known leader, holds none.
    pub(crate) fn forgets_node(&self) -> bool {
        let mut old = self.was.iter().flat_map(|it| values_of(it));
        self.now.as_deref() == Some("None") && old.any(is_address)
    }

    /// Whether one variant of an enum becomes another, such as a role or a phase.
    pub(crate) fn switches_variant(&self) -> bool {
        let is_variant =
            |name: &&str| name.starts_with(char::is_uppercase) && !matches!(*name, "Some" | "None");
        let names = Vec::from_iter(self.values().map(outer_variant).filter(is_variant));
        matches!(names[..], [was, now] if was != now)
    }

    /// By how much a number gets smaller, if it does.
    pub(crate) fn decrease(&self) -> Option<u64> {
        let number = |value: &Option<String>| value.as_ref()?.parse::<u64>().ok();
        let fall = number(&self.was)?.checked_sub(number(&self.now)?)?;
        (fall > 0).then_some(fall)
    }

    /// Whether a value that begins with a [`pair`] gets a lower one.
    pub(crate) fn lowers_pair(&self) -> bool {
        let leading = |value: &str| {
            std::iter::successors(Some(value), |it| values_of(it).next()).find_map(parse_pair)
        };
        matches!(Vec::from_iter(self.values().filter_map(leading))[..], [was, now] if now < was)
    }

    /// Whether a number gets smaller, or a value is removed.
    pub(crate) fn goes_back(&self) -> bool {
        self.decrease().is_some()
            || self.lowers_pair()
            || self.now.as_deref().is_none_or(is_empty_value)
    }

    /// The fields and entries that differ. The simulator records a short value whole.
    pub(crate) fn split(&self) -> Vec<Change> {
        self.of_parts().unwrap_or_else(|| vec![self.clone()])
    }

    fn of_parts(&self) -> Option<Vec<Change>> {
        let (old, new) = (parts(self.was.as_ref()?)?, parts(self.now.as_ref()?)?);
        let is_of_node = self.path.is_empty() || self.keys().any(is_address);
        let is_pair = !is_of_node && self.values().all(|it| parse_pair(it).is_some());
        if is_pair || (old.name, old.open) != (new.name, b'{') || new.items.is_empty() {
            return None;
        }
        let (was, now) = (entries(&old.items)?, entries(&new.items)?);
        let value = |all: &[(&str, &str)], key: &str| {
            let found = all.iter().find(|(other, _)| *other == key);
            found.map(|(_, value)| value.to_string())
        };
        let removed = was.iter().filter(|(key, _)| value(&now, key).is_none());
        let changes = now.iter().chain(removed).map(|(key, _)| Change {
            path: child_path(&self.path, old.name, key),
            was: value(&was, key),
            now: value(&now, key),
        });
        let differing = changes.filter(|change| change.was != change.now);
        Some(differing.flat_map(|change| change.split()).collect())
    }
}

/// The keys on a path, without ranges: `7` for `trips[7].legs[2..]`.
pub(crate) fn keys_of(path: &str) -> impl Iterator<Item = &str> {
    let keys = path.split(['[', ']']).skip(1).step_by(2);
    keys.filter(|key| !key.ends_with(".."))
}

/// The keys and values of a struct or a map; `None` for the items of anything else.
pub(crate) fn entries<'t>(items: &[&'t str]) -> Option<Vec<(&'t str, &'t str)>> {
    items.iter().map(|item| entry(item)).collect()
}

/// The path of a field of the struct `name`, or of an entry of a map, which has no name.
pub(crate) fn child_path(path: &str, name: &str, key: &str) -> String {
    match (path, name) {
        (_, "") => format!("{path}[{key}]"),
        ("", _) => key.to_string(),
        _ => format!("{path}.{key}"),
    }
}

pub(crate) fn is_empty_value(value: &str) -> bool {
    matches!(value, "None" | "null" | "[]" | "{}")
}

/// `log` for `log[3..]`.
pub(crate) fn without_range(path: &str) -> &str {
    let start = path.rfind('[').filter(|_| path.ends_with("..]"));
    &path[..start.unwrap_or(path.len())]
}

pub(crate) fn is_within(inner: &str, outer: &str) -> bool {
    let rest = inner.strip_prefix(outer);
    outer.is_empty() || rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}
