//! Writes a value in few columns, for a sentence. Its numbers stay longest, because they tell an old message from a new one.

use super::LOCAL_TIME_SUFFIX;
use crate::parts::{Parts, entry, parts};

/// What stays of a value.
#[derive(Clone, Copy)]
struct Detail {
    /// The levels of brackets.
    depth: usize,
    /// The items of each collection.
    items: usize,
    /// The levels of structs whose fields keep their names.
    names: usize,
}

/// From the richest form to the poorest, as the numbers of a [`Detail`].
const DETAILS: [[usize; 3]; 10] = [
    [9, 9, 9],
    [9, 3, 9],
    [9, 1, 9],
    [9, 1, 2],
    [9, 1, 1],
    [3, 1, 1],
    [2, 1, 1],
    [3, 1, 0],
    [2, 1, 0],
    [1, 1, 0],
];
/// More fields cannot be told apart without their names, so only the first ones stay.
const MAX_UNNAMED: usize = 5;
/// Items with this number of bytes in all are hardly longer than the `…` for them.
const SMALL: usize = 12;

/// The richest form within `width` characters, or else the poorest. Of a collection, the items that `matter` stay, then the last.
pub(crate) fn terse(value: &str, width: usize, matters: &dyn Fn(&str) -> bool) -> String {
    let mut text = String::new();
    for [depth, items, names] in DETAILS {
        text = written(
            value,
            Detail {
                depth,
                items,
                names,
            },
            matters,
        );
        if text.chars().count() <= width {
            return text;
        }
    }
    super::abridge::without_middle(&text, 2 * width)
}

fn written(text: &str, detail: Detail, matters: &dyn Fn(&str) -> bool) -> String {
    if let Some(time) = text.strip_suffix(LOCAL_TIME_SUFFIX)
        && let Some((whole, _)) = time.rsplit_once('.')
    {
        return format!("{whole} ms");
    }
    let Some(value) = parts(text) else {
        return match entry(text) {
            Some((key, value)) => format!(
                "{key}: {}",
                without_name(key, &written(value, detail, matters))
            ),
            None => text.to_string(),
        };
    };
    if let ("Some", [only]) = (value.name, &value.items[..]) {
        return written(only, detail, matters);
    }
    // A wrapper around one value is no level.
    let is_level = value.items.len() > 1 && value.items.concat().len() > SMALL;
    let inner = match detail.depth.checked_sub(is_level.into()) {
        Some(depth) => items_text(&value, Detail { depth, ..detail }, matters),
        None => "…".to_string(),
    };
    match value.open {
        b'{' => format!("{}{{{inner}}}", value.name),
        b'[' => format!("{}[{inner}]", value.name),
        _ => format!("{}({})", value.name, without_name(value.name, &inner)),
    }
}

fn items_text(value: &Parts<'_>, mut detail: Detail, matters: &dyn Fn(&str) -> bool) -> String {
    let mut items = value.items.clone();
    // An object of JSON is a struct without a name.
    let is_field = |item: &&str| {
        entry(item).is_some_and(|(key, _)| key.chars().all(|it| it.is_lowercase() || it == '_'))
    };
    if value.name.is_empty() && value.open != b'(' && !items.iter().all(is_field) {
        items = kept_items(&items, detail.items, matters);
    } else if value.open == b'{' && detail.names == 0 && items.len() > MAX_UNNAMED {
        items.splice(MAX_UNNAMED / 2.., ["…"]);
    } else if value.open == b'{' && detail.names == 0 {
        items = items
            .into_iter()
            .map(|it| entry(it).map_or(it, |(_, value)| value))
            .collect();
    } else if value.open == b'{' {
        detail.names -= 1;
    }
    Vec::from_iter(items.iter().map(|item| written(item, detail, matters))).join(", ")
}

/// Drops the name of a type that only repeats the name before it, as in `tag: Tag{…}`.
fn without_name<'v>(before: &str, value: &'v str) -> &'v str {
    match value.split_at_checked(before.len()) {
        Some((name, rest)) if name.eq_ignore_ascii_case(before) && rest.starts_with(['{', '(']) => {
            rest
        }
        _ => value,
    }
}

/// At most `most` items, with `…` for each gap.
fn kept_items<'t>(items: &[&'t str], most: usize, matters: &dyn Fn(&str) -> bool) -> Vec<&'t str> {
    if items.len() <= most || items.concat().len() <= SMALL {
        return items.to_vec();
    }
    let mut by_priority = Vec::from_iter((0..items.len()).rev());
    by_priority.sort_by_cached_key(|index| !matters(items[*index]));
    let mut kept = vec!["…"; items.len()];
    for &index in &by_priority[..most] {
        kept[index] = items[index];
    }
    kept.dedup_by(|one, other| *one == "…" && *other == "…");
    kept
}
