//! Tracks how a value changes during a run, using only its `Debug` or JSON text.
//!
//! Each update is described twice. *Splices* are exact text edits, from which the debugger can
//! rebuild the value. *Changes* are for people. For example, going from `S { term: 1 }` to
//! `S { term: 2 }` is a change of `term` from `1` to `2`.

use super::format::{Change, Detail, Splice};
use super::parts::{Parts, entry, parts};
use std::collections::BTreeMap;

/// A nested value up to this long is shown as a whole, rather than compared part by part.
const MAX_UNSPLIT_BYTES: usize = 44;
/// A longer value has its middle cut out.
const MAX_VALUE_BYTES: usize = 2_000;
/// The limit for one event. A single gossip message can change several fields for each of 50
/// servers.
const MAX_CHANGES: usize = 400;

/// The latest text of a value, in `Debug` or JSON syntax.
#[derive(Clone, Default)]
pub struct Fields(String);

impl Fields {
    /// Returns true if no text has been recorded yet.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Records the value's new text, and stores the differences in `detail`. The first text has
    /// splices, but no [`Detail::changes`].
    pub fn update(&mut self, text: String, detail: &mut Detail) {
        if text != self.0 {
            splice(0, &self.0, &text, &mut detail.splices);
            if !self.0.is_empty() {
                detail.changes = changes(&self.0, &text);
            }
            self.0 = text;
        }
    }
}

pub(crate) fn changes(old: &str, new: &str) -> Vec<Change> {
    let mut found = Vec::new();
    compare("", old, new, &mut found);
    if found.len() > MAX_CHANGES {
        let more = format!("{} more changes", found.len() - MAX_CHANGES);
        found.truncate(MAX_CHANGES);
        found.push(change("…", None, Some(&more)));
    }
    found
}

/// Appends the edits that turn `old` into `new`, last one first. `old` starts at `offset` in the
/// full text.
///
/// Where possible, each changed field gets its own splice, because a large field between two small
/// ones usually hasn't changed.
fn splice(offset: usize, old: &str, new: &str, splices: &mut Vec<Splice>) {
    if let Some(item_splices) = splice_items(offset, old, new) {
        return splices.extend(item_splices);
    }

    // Otherwise, replace everything between the common prefix and the common suffix.
    let starts = old.bytes().zip(new.bytes());
    let head = old.floor_char_boundary(starts.take_while(|(a, b)| a == b).count());
    let ends = old[head..].bytes().rev().zip(new[head..].bytes().rev());
    let end = old.ceil_char_boundary(old.len() - ends.take_while(|(a, b)| a == b).count());
    let inserted = &new[head..new.len() - (old.len() - end)];
    splices.push(Splice(offset + head, end - head, inserted.to_string()));
}

/// Returns separate edits for the items of a struct or a variant, last one first. Returns `None` if
/// anything but the items' values differs, such as a name or the spacing.
fn splice_items(offset: usize, old: &str, new: &str) -> Option<Vec<Splice>> {
    let old_parts = parts(old)?;
    let new_parts = parts(new)?;
    if old_parts.name.is_empty()
        || !is_same_kind(&old_parts, &new_parts)
        || old_parts.items.len() != new_parts.items.len()
    {
        return None;
    }

    let offset_in = |whole: &str, item: &str| item.as_ptr().addr() - whole.as_ptr().addr();
    let mut splices = Vec::new();
    let mut old_end = old.len();
    let mut new_end = new.len();
    for (old_item, new_item) in old_parts.items.iter().zip(&new_parts.items).rev() {
        let old_start = offset_in(old, old_item);
        let new_start = offset_in(new, new_item);
        let old_separator = &old[old_start + old_item.len()..old_end];
        let new_separator = &new[new_start + new_item.len()..new_end];

        let (old_value, new_value) = match (entry(old_item), entry(new_item)) {
            (Some((_, old_value)), Some((_, new_value))) => (old_value, new_value),
            _ => (*old_item, *new_item),
        };
        let old_key = &old_item[..offset_in(old_item, old_value)];
        let new_key = &new_item[..offset_in(new_item, new_value)];
        if old_separator != new_separator || old_key != new_key {
            return None;
        }

        if old_value != new_value {
            let value_offset = offset + offset_in(old, old_value);
            splice(value_offset, old_value, new_value, &mut splices);
        }
        old_end = old_start;
        new_end = new_start;
    }
    (old[..old_end] == new[..new_end]).then_some(splices)
}

fn is_same_kind(a: &Parts<'_>, b: &Parts<'_>) -> bool {
    a.name == b.name && a.open == b.open
}

pub(crate) fn change(path: &str, was: Option<&str>, now: Option<&str>) -> Change {
    let shortened = |text: &str| {
        if text.len() <= MAX_VALUE_BYTES {
            return text.to_string();
        }
        let head_end = text.floor_char_boundary(MAX_VALUE_BYTES / 2);
        let tail_start = text.ceil_char_boundary(text.len() - MAX_VALUE_BYTES / 2);
        format!("{} … {}", &text[..head_end], &text[tail_start..])
    };
    Change {
        path: path.trim_start_matches('.').to_string(),
        was: was.map(shortened),
        now: now.map(shortened),
    }
}

/// Appends the changes between two versions of the value at `path`.
fn compare(path: &str, old: &str, new: &str, found: &mut Vec<Change>) {
    if old == new {
        return;
    }

    let is_short = old.len().max(new.len()) <= MAX_UNSPLIT_BYTES && !path.is_empty();
    let (old_parts, new_parts) = match (parts(old), parts(new)) {
        (Some(old), Some(new)) if !is_short && is_same_kind(&old, &new) => (old, new),
        _ => return found.push(change(path, Some(old), Some(new))),
    };

    if old_parts.open == b'{'
        && let Some(old_entries) = entries(&old_parts)
        && let Some(new_entries) = entries(&new_parts)
    {
        let is_struct = !old_parts.name.is_empty();
        compare_entries(path, is_struct, &old_entries, &new_entries, found);
    } else {
        compare_items(path, &old_parts, &new_parts, found);
    }
}

/// Appends the changes between two versions of a tuple, a list or a set.
fn compare_items(
    path: &str,
    old_parts: &Parts<'_>,
    new_parts: &Parts<'_>,
    found: &mut Vec<Change>,
) {
    let is_tuple = old_parts.open == b'(';
    let is_list = old_parts.open == b'[';
    let pairs = || old_parts.items.iter().zip(&new_parts.items);
    let removed = missing(&old_parts.items, &new_parts.items);
    let added = missing(&new_parts.items, &old_parts.items);

    // A list can be a table, whose items stay in their positions, or a queue, whose items all
    // shift. Only tables and tuples are compared by position.
    let items_stay_put = pairs()
        .filter(|(old_item, new_item)| old_item != new_item)
        .count()
        <= removed.len();
    if old_parts.items.len() == new_parts.items.len() && (is_tuple || (is_list && items_stay_put)) {
        for (index, (old_item, new_item)) in pairs().enumerate() {
            let child_path = match old_parts.open {
                b'(' if old_parts.items.len() == 1 => path.to_string(),
                b'(' => format!("{path}.{index}"),
                _ => format!("{path}[{index}]"),
            };
            compare(&child_path, old_item, new_item, found);
        }
        return;
    }

    // For a list that only grew, shrank or was reordered, show what follows the common prefix.
    let common_len = pairs().take_while(|(x, y)| x == y).count();
    let was = old_parts.items[common_len..].join(", ");
    let now = new_parts.items[common_len..].join(", ");
    let is_reordered = removed.is_empty() && added.is_empty();
    if is_list && (was.is_empty() || now.is_empty() || is_reordered) {
        let [was, now] =
            [&was, &now].map(|text| Some(text.as_str()).filter(|text| !text.is_empty()));
        let from = if common_len == 0 {
            String::new()
        } else {
            format!("[{common_len}..]")
        };
        return found.push(change(&format!("{path}{from}"), was, now));
    }

    if !removed.is_empty() {
        found.push(change(path, Some(&removed.join(", ")), None));
    }
    if !added.is_empty() {
        found.push(change(path, None, Some(&added.join(", "))));
    }
}

type Entries<'t> = Vec<(&'t str, &'t str)>;

/// Splits a struct or a map into keys and values. Returns `None` if an item has no key, as in a
/// set.
fn entries<'t>(parts: &Parts<'t>) -> Option<Entries<'t>> {
    parts
        .items
        .iter()
        .filter(|item| **item != "..")
        .map(|item| entry(item))
        .collect()
}

fn compare_entries(
    path: &str,
    is_struct: bool,
    old: &Entries<'_>,
    new: &Entries<'_>,
    found: &mut Vec<Change>,
) {
    let child_path = |key: &str| {
        if is_struct {
            format!("{path}.{key}")
        } else {
            format!("{path}[{key}]")
        }
    };

    let mut unmatched = BTreeMap::new();
    for (index, (key, _)) in old.iter().enumerate() {
        unmatched.insert(*key, index);
    }
    for (key, now) in new {
        match unmatched.remove(key).map(|index| old[index].1) {
            Some(was) if was == *now => {}
            Some(was) => compare(&child_path(key), was, now, found),
            None => found.push(change(&child_path(key), None, Some(now))),
        }
    }
    for (key, was) in old.iter().filter(|(key, _)| unmatched.contains_key(key)) {
        found.push(change(&child_path(key), Some(was), None));
    }
}

/// Returns the items of `all` that aren't in `others`, treating both as multisets.
fn missing<'t>(all: &[&'t str], others: &[&'t str]) -> Vec<&'t str> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for item in others {
        *counts.entry(item).or_default() += 1;
    }

    let mut found = Vec::new();
    for item in all {
        match counts.get_mut(item) {
            Some(count) if *count > 0 => *count -= 1,
            _ => found.push(*item),
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn describe_changes(old: &str, new: &str) -> String {
        let text = |change: &Change| {
            let [was, now] = [&change.was, &change.now].map(|side| side.as_deref().unwrap_or("-"));
            format!("{}: {was} > {now}", change.path)
        };
        changes(old, new)
            .iter()
            .map(text)
            .collect::<Vec<_>>()
            .join("; ")
    }

    #[test]
    fn a_change_is_named_by_its_path() {
        let long = "\"a string with a comma, a colon: and a bracket }\"";
        for (old, new, expected) in [
            ("A(B { x: 1, y: '}' })", "A(B { x: 2, y: '}' })", "x: 1 > 2"),
            (
                "S { m: {(1, n2): T { s: $, p: Held }} }",
                "S { m: {(1, n2): T { s: $, p: Done }} }",
                "m[(1, n2)].p: Held > Done",
            ),
            (
                "S { m: {1: $, 2: A} }",
                "S { m: {1: $, 3: B} }",
                "m[3]: - > B; m[2]: A > -",
            ),
            (
                "S { log: [$, 1] }",
                "S { log: [$, 1, 1, 2] }",
                "log[2..]: - > 1, 2",
            ),
            (
                "S { queue: [1, $, 2] }",
                "S { queue: [$, 2, 3] }",
                "queue: 1 > -; queue: - > 3",
            ),
            (
                "S { table: [$, 2, 3] }",
                "S { table: [$, 2, 4] }",
                "table[2]: 3 > 4",
            ),
            (
                "S { order: [$, 2, 3] }",
                "S { order: [$, 3, 2] }",
                "order[1..]: 2, 3 > 3, 2",
            ),
            (
                "S { at: 1.000 ms (own clock) }",
                "S { at: 2.000 ms (own clock) }",
                "at: 1.000 ms (own clock) > 2.000 ms (own clock)",
            ),
            (
                r#"{"a":{"b":$,"c":1}}"#,
                r#"{"a":{"b":$,"c":2}}"#,
                r#"["a"]["c"]: 1 > 2"#,
            ),
            ("no { brackets", "at ) all", ": no { brackets > at ) all"),
        ] {
            assert_eq!(
                describe_changes(&old.replace('$', long), &new.replace('$', long)),
                expected
            );
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            rng_seed: proptest::test_runner::RngSeed::Fixed(1),
            cases: 2_000,
            ..ProptestConfig::default()
        })]

        #[test]
        fn splices_rebuild_each_text_from_the_previous_one(
            texts in prop::collection::vec(
                "S \\{ [ab]: [é1è\"'(),: ]{0,4}, ?c: T\\([é1è,]{0,3}\\) \\}",
                1..4,
            )
        ) {
            let mut fields = Fields::default();
            let mut rebuilt = String::new();
            for text in texts {
                let mut detail = Detail::default();
                fields.update(text.clone(), &mut detail);
                for Splice(from, len, inserted) in detail.splices {
                    rebuilt.replace_range(from..from + len, &inserted);
                }
                prop_assert_eq!(&rebuilt, &text);
            }
        }
    }
}
