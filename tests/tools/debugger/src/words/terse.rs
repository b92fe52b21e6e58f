//! Writes a value in few columns, for a sentence. It leaves out whole fields and items, and never a part of one.

use super::{
    LOCAL_TIME_SUFFIX, columns, leading_words, outer_variant, outside_brackets, parse_pair,
    values_of,
};
use crate::parts::{Parts, entry, parts};

/// Variants that only carry a value. In a `Peer`, a design's own messages travel beside the given ones.
const WRAPPERS: [&str; 2] = ["Some", "Peer"];
/// What divides the parts of a text that is written by hand.
const SEPARATORS: [&str; 4] = [" · ", ", ", "; ", " + "];
/// Such a text has no name, so it always gets these columns.
const MIN_PHRASE: usize = 20;
/// The most fields or items that are tried.
const MAX_ITEMS: usize = 12;

/// Whether a field or an item should stay.
type Matters<'f> = &'f dyn Fn(&str) -> bool;

/// As much of a value as fits into `width` columns, and at least its name.
pub(crate) fn terse(value: &str, width: usize, matters: Matters<'_>) -> String {
    if let Some(text) = within(value, width, matters) {
        return text;
    }
    if let Some(body) = body(unwrapped(value)) {
        return terse(body, width, matters);
    }
    match parts(unwrapped(value)) {
        Some(value) if value.name.is_empty() && value.items.is_empty() => bracketed(&value, ""),
        Some(value) if value.name.is_empty() => bracketed(&value, "…"),
        Some(value) => value.name.into(),
        None => leading_phrases(&plain(unwrapped(value)), width.max(MIN_PHRASE)),
    }
}

/// `None` if nothing but the value's name would fit.
fn within(text: &str, width: usize, matters: Matters<'_>) -> Option<String> {
    let text = unwrapped(text);
    let short = match (parts(text), entry(text)) {
        // Half a ballot says nothing.
        (Some(value), _) if parse_pair(text).is_some() && columns(text) > width => {
            bracketed(&value, &Vec::from_iter(values_of(text)).join(", "))
        }
        (Some(value), _) => {
            let room = width.checked_sub(columns(&bracketed(&value, "")))?;
            bracketed(&value, &items_within(&value, room, matters)?)
        }
        (None, Some((key, value))) => {
            let room = width.checked_sub(columns(key) + ": ".len())?;
            format!(
                "{key}: {}",
                within(without_newtype(key, value), room, matters)?
            )
        }
        (None, None) => plain(text),
    };
    (columns(&short) <= width).then_some(short)
}

/// Plain variants and the items that matter get their room first, then the first fields of a struct or the last items of a collection or a sum.
fn items_within(value: &Parts<'_>, width: usize, matters: Matters<'_>) -> Option<String> {
    let items = Vec::from_iter(value.items.iter().flat_map(|it| summands(it)));
    let mut order = Vec::from_iter(0..items.len());
    let is_collection = value.name.is_empty() && value.open != b'(';
    if is_collection || items.len() > value.items.len() {
        order.reverse();
    }
    order.sort_by_cached_key(|&index| (!is_word(items[index]), !matters(items[index])));
    order.truncate(MAX_ITEMS);
    let mut kept = vec![None; items.len()];
    for index in order {
        kept[index] = Some(String::new());
        let room = width.saturating_sub(columns(&with_gaps(&kept)));
        kept[index] = within(items[index], room, matters).or_else(|| {
            variant_of(items[index]).filter(|it| !is_collection && columns(it) <= room)
        });
    }
    (items.is_empty() || kept.iter().any(Option::is_some)).then(|| with_gaps(&kept))
}

fn is_word(text: &str) -> bool {
    text.chars().all(char::is_alphabetic)
}

/// One `…` stands for all items between two that are kept.
fn with_gaps(items: &[Option<String>]) -> String {
    let chunks = items.chunk_by(|one, next| one.is_none() && next.is_none());
    Vec::from_iter(chunks.map(|chunk| chunk[0].as_deref().unwrap_or("…"))).join(", ")
}

/// `Commit(…)` for `Commit(7)`.
fn variant_of(item: &str) -> Option<String> {
    let value = parts(unwrapped(item)).filter(|it| !it.name.is_empty())?;
    Some(bracketed(&value, "…"))
}

/// A `Debug` that is written by hand may join its fields with a plus.
fn summands(item: &str) -> Vec<&str> {
    if item.contains(['(', '[', '{', '"']) {
        vec![item]
    } else {
        item.split(" + ").collect()
    }
}

/// The beginning of a text that is written by hand, up to the end of one of its parts.
fn leading_phrases(text: &str, width: usize) -> String {
    if columns(text) <= width {
        return text.into();
    }
    let ends = SEPARATORS.iter().flat_map(|it| outside_brackets(text, it));
    let ends = ends.chain(outside_brackets(text, ": ").into_iter().take(1));
    let starts = ends.map(|end| format!("{} …", &text[..end]));
    match starts
        .filter(|it| columns(it) <= width)
        .max_by_key(String::len)
    {
        Some(start) => start,
        None if is_word(text) => text.into(),
        None => leading_words(text, width),
    }
}

/// A time of a node's clock is rounded to milliseconds.
fn plain(text: &str) -> String {
    let time = text.strip_suffix(LOCAL_TIME_SUFFIX);
    let whole = time.and_then(|it| it.rsplit_once('.'));
    whole.map_or(text.into(), |(millis, _)| format!("{millis} ms"))
}

fn bracketed(value: &Parts<'_>, inner: &str) -> String {
    match value.open {
        b'{' => format!("{}{{{inner}}}", value.name),
        b'[' => format!("{}[{inner}]", value.name),
        _ => format!("{}({inner})", value.name),
    }
}

/// The value inside a wrapper, or inside a variant with the same name, as in `Vote(Vote { … })`.
fn unwrapped(text: &str) -> &str {
    let name = outer_variant(text);
    match only_item(text) {
        Some(only) if WRAPPERS.contains(&name) || outer_variant(only) == name => unwrapped(only),
        _ => text,
    }
}

/// Drops a type that only repeats the name of its field, as in `counter: Counter(1)`.
pub(crate) fn without_newtype<'v>(path: &str, value: &'v str) -> &'v str {
    let field = path.rsplit(['.', '_']).next().unwrap_or(path);
    let only = only_item(value).filter(|_| outer_variant(value).eq_ignore_ascii_case(field));
    only.unwrap_or(value)
}

fn only_item(text: &str) -> Option<&str> {
    let value = parts(text).filter(|it| it.open == b'(' && it.items.len() == 1)?;
    Some(value.items[0])
}

/// The `Vote` of `Msg(3, Vote)` or `(3, Vote)`, whose own name says nothing.
fn body(text: &str) -> Option<&str> {
    let is_envelope = text.starts_with('(') || matches!(outer_variant(text), "Msg" | "Message");
    let last = values_of(text).next_back()?;
    (is_envelope && last.starts_with(char::is_uppercase)).then_some(last)
}
