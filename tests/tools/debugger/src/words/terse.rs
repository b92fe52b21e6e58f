//! Squeezes a value into a few columns, for a sentence under "Look at". It drops wrappers and whole
//! fields or items, but never cuts through a number or a word. For example, in 20 columns:
//!
//! | value | result |
//! |---|---|
//! | `Peer(Vote(Ballot { round: 2, node: 1 }))` | `Vote(Ballot{2, 1})` |
//! | `[Entry { term: 1 }, Entry { term: 4 }]` | `[…, Entry{term: 4}]` |
//! | `vote granted · term 1234567` | `vote granted …` |

use super::{
    LOCAL_TIME_SUFFIX, columns, leading_words, outer_variant, outside_brackets, parse_pair,
    values_of,
};
use sim_trace::parts::{Parts, entry, parts};

/// Variants that add no information. `Peer` wraps a learner's own messages, to separate them from
/// the provided ones.
const WRAPPERS: [&str; 2] = ["Some", "Peer"];
/// The places where a hand-written label can be cut.
const SEPARATORS: [&str; 4] = [" · ", ", ", "; ", " + "];
/// A hand-written label has no name to fall back on, so it always gets at least this width.
const MIN_PHRASE_COLUMNS: usize = 20;
/// How many of a value's fields or items we try to fit.
const MAX_ITEMS: usize = 12;

/// Returns true for the fields and items that should be kept first.
type Matters<'f> = &'f dyn Fn(&str) -> bool;

/// Returns as much of `value` as fits in `width` columns. If nothing fits, returns its name, its
/// brackets or its first words, which can be wider than that.
pub(crate) fn terse(value: &str, width: usize, matters: Matters<'_>) -> String {
    if let Some(text) = fit(value, width, matters) {
        return text;
    }

    let value = strip_wrappers(value);
    if let Some(body) = envelope_body(value) {
        return terse(body, width, matters);
    }
    match parts(value) {
        Some(parsed) if !parsed.name.is_empty() => parsed.name.into(),
        Some(parsed) if parsed.items.is_empty() => bracketed(&parsed, ""),
        Some(parsed) => bracketed(&parsed, "…"),
        None => leading_phrases(&shorten_timestamp(value), width.max(MIN_PHRASE_COLUMNS)),
    }
}

/// Shortens `text` to `width` columns, or returns `None` if none of its contents would fit.
fn fit(text: &str, width: usize, matters: Matters<'_>) -> Option<String> {
    let text = strip_wrappers(text);
    let short = match (parts(text), entry(text)) {
        // Half a ballot is useless, so drop a pair's field names and keep both numbers.
        (Some(value), _) if parse_pair(text).is_some() && columns(text) > width => {
            bracketed(&value, &values_of(text).collect::<Vec<_>>().join(", "))
        }
        (Some(value), _) => {
            let room = width.checked_sub(columns(&bracketed(&value, "")))?;
            bracketed(&value, &fit_items(&value, room, matters)?)
        }
        (None, Some((key, value))) => {
            let room = width.checked_sub(columns(key) + ": ".len())?;
            let value = fit(without_newtype(key, value), room, matters)?;
            format!("{key}: {value}")
        }
        (None, None) => shorten_timestamp(text),
    };
    (columns(&short) <= width).then_some(short)
}

/// Joins as many of the value's items as fit in `width`, or returns `None` if none does.
fn fit_items(value: &Parts<'_>, width: usize, matters: Matters<'_>) -> Option<String> {
    let items: Vec<&str> = value.items.iter().flat_map(|item| summands(item)).collect();
    let is_collection = value.name.is_empty() && value.open != b'(';
    let is_sum = items.len() > value.items.len();

    // Unit variants get room first, and then the items that matter. After that, a struct is filled
    // from the front, and a collection or a sum from the back.
    let mut order: Vec<usize> = (0..items.len()).collect();
    if is_collection || is_sum {
        order.reverse();
    }
    order.sort_by_cached_key(|&index| (!is_word(items[index]), !matters(items[index])));
    order.truncate(MAX_ITEMS);

    let mut kept = vec![None; items.len()];
    for index in order {
        // Measure with an empty placeholder, so that the item's separator is counted.
        kept[index] = Some(String::new());
        let room = width.saturating_sub(columns(&join_with_gaps(&kept)));
        kept[index] = fit(items[index], room, matters).or_else(|| {
            elide_contents(items[index]).filter(|elided| !is_collection && columns(elided) <= room)
        });
    }
    (items.is_empty() || kept.iter().any(Option::is_some)).then(|| join_with_gaps(&kept))
}

fn is_word(text: &str) -> bool {
    text.chars().all(char::is_alphabetic)
}

/// Joins the items, with a single `…` for each run of missing ones.
fn join_with_gaps(items: &[Option<String>]) -> String {
    items
        .chunk_by(|a, b| a.is_none() && b.is_none())
        .map(|chunk| chunk[0].as_deref().unwrap_or("…"))
        .collect::<Vec<_>>()
        .join(", ")
}

/// Turns `Commit(7)` into `Commit(…)`.
fn elide_contents(item: &str) -> Option<String> {
    let value = parts(strip_wrappers(item)).filter(|value| !value.name.is_empty())?;
    Some(bracketed(&value, "…"))
}

/// Splits `a + b`, which is how some hand-written `Debug` implementations join their fields.
fn summands(item: &str) -> Vec<&str> {
    if item.contains(['(', '[', '{', '"']) {
        vec![item]
    } else {
        item.split(" + ").collect()
    }
}

/// Truncates a hand-written label at the last separator that fits, or else between words.
fn leading_phrases(text: &str, width: usize) -> String {
    if columns(text) <= width {
        return text.into();
    }

    let first_colon = outside_brackets(text, ": ").first().copied();
    let longest_prefix = SEPARATORS
        .iter()
        .flat_map(|separator| outside_brackets(text, separator))
        .chain(first_colon)
        .map(|end| format!("{} …", &text[..end]))
        .filter(|prefix| columns(prefix) <= width)
        .max_by_key(String::len);
    match longest_prefix {
        Some(prefix) => prefix,
        None if is_word(text) => text.into(),
        None => leading_words(text, width),
    }
}

/// Turns `402.500 ms (own clock)` into `402 ms`, and leaves any other text alone.
fn shorten_timestamp(text: &str) -> String {
    text.strip_suffix(LOCAL_TIME_SUFFIX)
        .and_then(|time| time.rsplit_once('.'))
        .map_or(text.into(), |(millis, _)| format!("{millis} ms"))
}

/// Puts the name and the brackets of `value` around `inner`.
fn bracketed(value: &Parts<'_>, inner: &str) -> String {
    match value.open {
        b'{' => format!("{}{{{inner}}}", value.name),
        b'[' => format!("{}[{inner}]", value.name),
        _ => format!("{}({inner})", value.name),
    }
}

/// Removes [`WRAPPERS`], and variants that repeat their contents' name, as in `Vote(Vote { … })`.
fn strip_wrappers(text: &str) -> &str {
    let name = outer_variant(text);
    match only_item(text) {
        Some(only) if WRAPPERS.contains(&name) || outer_variant(only) == name => {
            strip_wrappers(only)
        }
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
    let value = parts(text).filter(|value| value.open == b'(' && value.items.len() == 1)?;
    Some(value.items[0])
}

/// Returns the `Vote` in `Msg(3, Vote)` or `(3, Vote)`, where the outer name isn't informative.
fn envelope_body(text: &str) -> Option<&str> {
    let is_envelope = text.starts_with('(') || matches!(outer_variant(text), "Msg" | "Message");
    let last = values_of(text).next_back()?;
    (is_envelope && last.starts_with(char::is_uppercase)).then_some(last)
}
