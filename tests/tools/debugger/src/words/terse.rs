//! Writes a value in few columns, for a sentence. Its numbers stay longest, because they tell an old message from a new one.

use super::{LOCAL_TIME_SUFFIX, outer_variant, values_of};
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
    [9, 3, 2],
    [9, 2, 1],
    [9, 1, 2],
    [9, 1, 1],
    [3, 1, 1],
    [2, 1, 1],
    [3, 1, 0],
    [2, 1, 0],
];
/// The poorest form may have this number of characters, so that its numbers stay.
const MAX_POOREST: usize = 64;
/// More fields cannot be told apart without their names, so only the first ones stay.
const MAX_UNNAMED: usize = 6;
/// Items with this number of bytes in all are hardly longer than the `…` for them.
const SMALL: usize = 12;

/// The richest form within `width` characters, or else the poorest. Of a collection, the items that `matter` stay, then its ends.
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
    super::abridge::without_middle(&text, MAX_POOREST.max(2 * width))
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
    if let [only] = value.items[..]
        && value.open == b'('
        && (value.name == "Some"
            || parts(only).is_some_and(|it| it.name == value.name || is_envelope(&it)))
    {
        return written(only, detail, matters);
    }
    // A wrapper around one value is no level, and neither are a few numbers, such as a ballot.
    let bytes: usize = values_of(text).map(str::len).sum();
    let is_level = value.items.len() > 1 && bytes > SMALL && !is_envelope(&value);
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

/// Whether it has a number and a variant, as in `Msg { term: 3, body: Vote }`.
fn is_envelope(value: &Parts<'_>) -> bool {
    let values = Vec::from_iter(value.items.iter().map(|it| without_key(it)));
    let is_record = value.open == b'(' || !value.name.is_empty();
    matches!(values[..], [number, body] if is_record
        && number.parse::<u64>().is_ok()
        && body.starts_with(char::is_uppercase)
        && !matches!(outer_variant(body), "Some" | "None"))
}

fn without_key(item: &str) -> &str {
    entry(item).map_or(item, |(_, value)| value)
}

fn items_text(value: &Parts<'_>, mut detail: Detail, matters: &dyn Fn(&str) -> bool) -> String {
    let mut items = value.items.clone();
    // An object of JSON is a struct without a name.
    let is_field = |item: &&str| {
        entry(item).is_some_and(|(key, _)| key.chars().all(|it| it.is_lowercase() || it == '_'))
    };
    if value.name.is_empty() && value.open != b'(' && !items.iter().all(is_field) {
        return collection_text(&items, detail, matters);
    } else if is_envelope(value) {
        items[1] = without_key(items[1]);
    } else if value.open == b'{' && detail.names == 0 && items.len() > MAX_UNNAMED {
        items.splice(MAX_UNNAMED / 3.., ["…"]);
    } else if value.open == b'{' && detail.names == 0 {
        // A flag says nothing without its name.
        let is_flag = |item| matches!(without_key(item), "true" | "false");
        items = items
            .into_iter()
            .map(|it| if is_flag(it) { it } else { without_key(it) })
            .collect();
    } else if value.open == b'{' || items.len() > 1 {
        detail.names = detail.names.saturating_sub(1);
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

/// The items that stay, and the length of each gap.
fn collection_text(items: &[&str], mut detail: Detail, matters: &dyn Fn(&str) -> bool) -> String {
    let mut kept = Vec::from_iter((0..items.len()).rev());
    if items.len() > detail.items && items.concat().len() > 2 * SMALL {
        let end = if items.iter().any(|it| matters(it)) {
            0
        } else {
            items.len() - 1
        };
        kept.sort_by_cached_key(|&index| {
            (!matters(items[index])).then_some((index != end, index > 0))
        });
        kept.truncate(detail.items);
    }
    detail.names = detail.names.saturating_sub(1);
    let all = Vec::from_iter(0..items.len());
    let chunks = all.chunk_by(|one, next| !kept.contains(one) && !kept.contains(next));
    let texts = chunks.map(|chunk| match chunk {
        [index] if kept.contains(index) => written(items[*index], detail, matters),
        gap => format!("{} more", gap.len()),
    });
    Vec::from_iter(texts).join(", ")
}
