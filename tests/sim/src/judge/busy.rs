//! Summarizes a busy node's traffic when an operation is stuck.
//!
//! A livelock has too many steps to list in a report, so we count the messages that the node keeps
//! sending and receiving instead.

use crate::trace::{Event, Kind, Trace};
use node::Addr;
use std::collections::BTreeMap;

const MICROS_PER_SECOND: u64 = 1_000_000;
/// A node counts as busy if it sends at least this many messages in a second.
const MIN_BUSY_MESSAGES: usize = 50;
/// The maximum number of message kinds on one line.
const MAX_KINDS: usize = 4;

/// Returns the report's lines about the second before the true time `until`. Returns none if the
/// node wasn't busy, or if the trace is missing events.
pub(super) fn busy_lines(trace: &Trace, node: Addr, name: &str, until: u64) -> Vec<String> {
    let last_second = until.saturating_sub(MICROS_PER_SECOND)..=until;
    let is_recent = |event: &&Event| event.k == Kind::Send && last_second.contains(&event.t);
    let messages = || trace.events.iter().filter(is_recent);
    let sent = || messages().filter(|event| event.n == node.0);
    if trace.folded + trace.left_out > 0 || sent().count() < MIN_BUSY_MESSAGES {
        return Vec::new();
    }

    let incoming = messages().filter(|event| event.to == Some(node.0));
    vec![
        format!("In the last second, {name} is busy:"),
        format!("  it sends {}", summarize_kinds(sent())),
        format!("  others send it {}", summarize_kinds(incoming)),
    ]
}

/// Counts messages by kind, most frequent first, as in `70 × Read, 12 × Write Unlock`.
fn summarize_kinds<'t>(messages: impl Iterator<Item = &'t Event>) -> String {
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    for message in messages {
        *counts.entry(kind_of(&message.m)).or_default() += 1;
    }
    if counts.is_empty() {
        return "nothing".into();
    }

    let mut kinds: Vec<_> = counts.into_iter().collect();
    kinds.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    let mut parts: Vec<_> = kinds
        .iter()
        .take(MAX_KINDS)
        .map(|(kind, count)| format!("{count} × {kind}"))
        .collect();
    if kinds.len() > MAX_KINDS {
        parts.push("…".into());
    }
    parts.join(", ")
}

/// Returns a label's first word and the first variant nested in it. For example,
/// `Write { op: Some(Unlock) }` becomes `Write Unlock`.
fn kind_of(label: &str) -> String {
    let mut words = label.split(|ch: char| !ch.is_alphabetic());
    let outer = words.find(|word| !word.is_empty()).unwrap_or("a value");
    match words
        .find(|word| word.starts_with(char::is_uppercase) && !["Some", "None"].contains(word))
    {
        Some(inner) => format!("{outer} {inner}"),
        None => outer.to_string(),
    }
}
