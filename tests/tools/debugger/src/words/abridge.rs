//! Shortens long `Debug` text for the replay, while keeping its structure.
//!
//! A struct keeps all of its fields, each shortened in turn. A collection drops items instead, as
//! in `[1, …40 more…, 42, 43]`. Widths are in bytes, and the result can exceed them.

use crate::change::ChangeExt;
use crate::format::Change;
use sim_trace::parts::{entry, parts};

/// At this width or less, we cut out the middle of a value instead of shortening its parts.
const MAX_UNPARSED_WIDTH: usize = 24;
/// The width that's reserved for a value's name and brackets.
const BRACKETS_WIDTH: usize = 12;
/// A long field gets at least this width, as long as its whole struct has that much.
const MIN_FIELD_WIDTH: usize = 48;
/// If a change adds or removes more items than this, its description includes their count.
const MAX_UNCOUNTED_ITEMS: usize = 5;
const SEPARATOR: &str = ", ";

/// Returns true for the items of a collection that should be kept first.
type Matters<'f> = &'f dyn Fn(&str) -> bool;

/// Shortens a value, or a `key: value` entry, to about `width`.
pub(crate) fn abridge(text: &str, width: usize, matters: Matters<'_>) -> String {
    if text.len() <= width {
        return text.to_string();
    }
    if let Some((key, value)) = entry(text)
        && key.len() < width / 2
    {
        return format!("{key}: {}", abridge(value, width - key.len(), matters));
    }

    let value = match parts(text) {
        Some(value) if !value.items.is_empty() && width > MAX_UNPARSED_WIDTH => value,
        _ => return elide_middle(text, width),
    };
    let name = value.name;
    let is_record = !name.is_empty() || value.open == b'(';
    let items = if is_record {
        abridge_fields(&value.items, width - BRACKETS_WIDTH, matters)
    } else {
        abridge_items(&value.items, width - BRACKETS_WIDTH, matters)
    };

    match value.open {
        b'{' if is_record => format!("{name} {{ {items} }}"),
        b'{' => format!("{{{items}}}"),
        b'[' => format!("{name}[{items}]"),
        _ => format!("{name}({items})"),
    }
}

/// Replaces the middle of `text` with `…`, keeping twice as much of the start as of the end.
fn elide_middle(text: &str, width: usize) -> String {
    if text.len() <= width {
        return text.to_string();
    }
    let start = &text[..text.floor_char_boundary(width * 2 / 3)];
    let end = &text[text.ceil_char_boundary(text.len() - width / 3)..];
    format!("{start} … {end}")
}

/// Joins all the fields. The long ones share the room that the short ones leave over.
fn abridge_fields(fields: &[&str], width: usize, matters: Matters<'_>) -> String {
    let fair_share = width / fields.len();
    let lengths = fields.iter().map(|field| field.len());
    let (short, long): (Vec<usize>, Vec<usize>) = lengths.partition(|length| *length <= fair_share);
    let room = width - short.iter().sum::<usize>();
    let share = room / long.len().max(1);
    let field_width = share.max(MIN_FIELD_WIDTH.min(width));

    let fields: Vec<String> = fields
        .iter()
        .map(|field| abridge(field, field_width, matters))
        .collect();
    fields.join(SEPARATOR)
}

/// Joins as many items as fit, and replaces each gap with a count. The items that matter get room
/// first, then the last and the first item, and then the rest from back to front.
fn abridge_items(items: &[&str], width: usize, matters: Matters<'_>) -> String {
    // Hiding one of two items saves little, and may hide the one that matters.
    let may_hide = items.len() > 2;
    let last = items.len() - 1;
    let wanted = (0..=last).rev().filter(|index| matters(items[*index]));
    let by_priority = wanted.chain([last, 0]).chain((0..last).rev());

    let mut shown = vec![None; items.len()];
    let mut used = 0;
    for index in by_priority {
        if shown[index].is_some() {
            continue;
        }
        let item = abridge(items[index], width, matters);
        if may_hide && used > 0 && used + item.len() > width {
            break;
        }
        used += item.len() + SEPARATOR.len();
        shown[index] = Some(item);
    }

    let pieces: Vec<String> = shown
        .chunk_by(|a, b| a.is_none() && b.is_none())
        .map(|chunk| match chunk {
            [Some(item)] => item.clone(),
            hidden => format!("…{} more…", hidden.len()),
        })
        .collect();
    pieces.join(SEPARATOR)
}

/// Describes a change without its path, such as `Held → Booked` or `adds 4, 5`.
pub(crate) fn change_text(change: &Change, shorten: &dyn Fn(&str) -> String) -> String {
    match (change.was.as_deref(), change.now.as_deref()) {
        (Some(was), Some(now)) => {
            format!(
                "{} → {}{}",
                shorten(was),
                shorten(now),
                decrease_note(change)
            )
        }
        (Some(was), None) => format!("removes {}", items_text(was, shorten)),
        (None, now) => format!("adds {}", items_text(now.unwrap_or_default(), shorten)),
    }
}

/// Returns a suffix like ` (down by 723)` if a number decreased, but has too many digits for a
/// reader to notice. Otherwise, returns an empty string.
pub(crate) fn decrease_note(change: &Change) -> String {
    const MAX_READABLE_DIGITS: usize = 4;
    let is_long = change
        .values()
        .all(|value| value.len() > MAX_READABLE_DIGITS);
    match change.decrease() {
        Some(amount) if is_long => format!(" (down by {amount})"),
        _ => String::new(),
    }
}

/// Shortens comma-separated items that have no brackets around them.
fn items_text(items: &str, shorten: &dyn Fn(&str) -> String) -> String {
    // Add brackets so that `shorten` treats the items as a collection.
    let list = format!("[{items}]");
    let count = parts(&list).map_or(1, |list| list.items.len());
    let short_list = shorten(&list);
    if count > MAX_UNCOUNTED_ITEMS {
        return format!("{count} items {short_list}");
    }

    match short_list.trim_start_matches('[').strip_suffix(']') {
        Some(short_items) if !items.starts_with('[') => short_items.to_string(),
        _ => shorten(items),
    }
}
