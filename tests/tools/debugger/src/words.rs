//! Text helpers for the whole crate: formatting times, wrapping lines, searching for whole words,
//! and picking apart `Debug` text.
//!
//! There are two ways to shorten a value. [`abridge()`] is for the replay, which has room for most
//! of it, and [`terse()`] is for the two-line sentences under "Look at".

mod abridge;
mod terse;

pub(crate) use abridge::{abridge, change_text, decrease_note};
pub(crate) use terse::{terse, without_newtype};

use crate::format::Lane;
use sim_trace::parts::{end_of_string, entry, parts};

/// The end of a `node::LocalTime`'s `Debug` text.
const LOCAL_TIME_SUFFIX: &str = "(own clock)";
/// How many words [`first_words`] takes from a label.
const MAX_KIND_WORDS: usize = 2;
/// What [`first_words`] returns for a label that starts with a value, such as `a1 has 90`.
pub(crate) const UNNAMED_KIND: &str = "a value";
/// Words that [`first_words`] drops from the end of its result.
const FILLER_WORDS: [&str; 8] = ["the", "a", "an", "of", "to", "for", "by", "is"];

/// Formats microseconds as milliseconds: `402.500 ms`.
pub(crate) fn format_time(micros: u64) -> String {
    format!("{}.{:03} ms", micros / 1000, micros % 1000)
}

/// Formats microseconds as whole milliseconds, rounding down: `402 ms`.
pub(crate) fn format_millis(micros: u64) -> String {
    format!("{} ms", micros / 1000)
}

/// Strips everything up to the last `src/` from a `file:line`.
pub(crate) fn short_location(location: &str) -> &str {
    location
        .rsplit_once("src/")
        .map_or(location, |(_, rest)| rest)
}

/// Wraps each line at `width` characters, between words where possible.
pub(crate) fn wrap(text: &str, width: usize) -> String {
    let width = width.max(1);
    let mut output = String::new();
    for line in text.lines() {
        let indent = hanging_indent(line).min(width / 2);
        let spaces = " ".repeat(indent);
        let options = textwrap::Options::new(width)
            .subsequent_indent(&spaces)
            .word_splitter(textwrap::WordSplitter::NoHyphenation);
        output += &textwrap::fill(line, options);
        output.push('\n');
    }
    output
}

/// Returns how far to indent the continuation of `line`: past a leading step number like `#12`, or
/// otherwise two more columns than the line itself.
fn hanging_indent(line: &str) -> usize {
    let trimmed = line.trim_start();
    match trimmed.split_once(' ') {
        Some((_, rest)) if trimmed.starts_with('#') => line.len() - rest.trim_start().len(),
        _ => line.len() - trimmed.len() + 2,
    }
}

pub(crate) fn columns(text: &str) -> usize {
    text.chars().count()
}

/// Returns the byte offsets at which `pattern` occurs outside brackets, strings and backticks.
pub(crate) fn outside_brackets(text: &str, pattern: &str) -> Vec<usize> {
    let mut offsets = Vec::new();
    let mut is_quoted = false;
    let mut depth = 0_usize;
    let mut rest = text;
    while let Some((token, after)) = split_token(rest) {
        match token {
            "(" | "[" | "{" => depth += 1,
            "`" => is_quoted = !is_quoted,
            ")" | "]" | "}" => depth = depth.saturating_sub(1),
            _ if depth == 0 && !is_quoted && rest.starts_with(pattern) => {
                offsets.push(text.len() - rest.len())
            }
            _ => {}
        }
        rest = after;
    }
    offsets
}

/// Truncates `text` to `width` columns, without cutting through a word or a bracketed value.
pub(crate) fn leading_words(text: &str, width: usize) -> String {
    if columns(text) <= width {
        return text.to_string();
    }
    outside_brackets(text, " ")
        .into_iter()
        .rev()
        .map(|space| format!("{} …", &text[..space]))
        .find(|prefix| columns(prefix) <= width)
        .unwrap_or("…".into())
}

/// Formats a count with its noun: `1 step`, `2 steps`.
pub(crate) fn pluralize(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

pub(crate) fn is_ident_char(ch: char) -> bool {
    ch.is_alphanumeric() || ch == '_'
}

/// Splits `text` into words, keeping an ID like `ann-1` in one piece.
pub(crate) fn hyphenated_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|ch| !is_ident_char(ch) && ch != '-')
        .filter(|word| !word.is_empty())
}

/// Returns true if `text` contains `phrase` as whole words, ignoring case.
pub(crate) fn has_phrase(text: &str, phrase: &str) -> bool {
    let text = text.to_lowercase();
    let phrase = phrase.to_lowercase();
    phrase_offsets(&text, &phrase).next().is_some()
}

/// Removes every whole-word occurrence of `phrase`.
pub(crate) fn without_phrase(text: &str, phrase: &str) -> String {
    let mut output = String::new();
    let mut copied = 0;
    for start in phrase_offsets(text, phrase) {
        output += &text[copied..start];
        copied = start + phrase.len();
    }
    output + &text[copied..]
}

/// Returns the byte offsets at which `phrase` occurs as whole words. For example, `server 1`
/// doesn't occur in `server 12`, and `8` doesn't occur in `call#8`.
pub(crate) fn phrase_offsets(text: &str, phrase: &str) -> impl Iterator<Item = usize> {
    let continues_word = |ch| is_ident_char(ch) || ch == '#';
    let starts = text.match_indices(phrase).map(|(start, _)| start);
    starts.filter(move |&start| {
        let end = start + phrase.len();
        let begins_in_word =
            phrase.starts_with(is_ident_char) && text[..start].ends_with(continues_word);
        let ends_in_word =
            phrase.ends_with(is_ident_char) && text[end..].starts_with(continues_word);
        !begins_in_word && !ends_in_word
    })
}

/// Returns true if `value` contains a timestamp from a node's own clock.
pub(crate) fn has_local_time(value: &str) -> bool {
    value.contains(LOCAL_TIME_SUFFIX)
}

/// Returns the values directly inside `value`, without their field names or keys.
pub(crate) fn values_of(value: &str) -> impl DoubleEndedIterator<Item = &str> {
    let items = parts(value).map_or(Vec::new(), |parts| parts.items);
    items
        .into_iter()
        .map(|item| entry(item).map_or(item, |(_, value)| value))
}

/// Returns the name that a value starts with: `Reply` for `Reply(7, Booked)`.
pub(crate) fn outer_variant(value: &str) -> &str {
    let end = value.find(|ch| !is_ident_char(ch));
    &value[..end.unwrap_or(value.len())]
}

/// Returns true if `word` could be a variant of an enum other than `Option`.
pub(crate) fn is_variant_name(word: &str) -> bool {
    word.starts_with(char::is_uppercase) && !matches!(word, "Some" | "None")
}

/// Returns the last variant directly inside a value: `Booked` for `Reply(7, Booked)`.
pub(crate) fn inner_variant(value: &str) -> Option<&str> {
    values_of(value)
        // Look through plain tuples.
        .flat_map(|part| {
            if part.starts_with('(') {
                values_of(part).collect()
            } else {
                vec![part]
            }
        })
        .map(outer_variant)
        .rfind(|word| is_variant_name(word))
}

/// Returns the first words of a hand-written label, skipping a leading condition and stopping at
/// the first value. For example, `if rev 3: swap plan/hall` becomes `swap`.
pub(crate) fn first_words(label: &str) -> String {
    if label == "()" {
        return label.into();
    }

    let is_word = |word: &&str| !word.is_empty() && word.chars().all(char::is_alphabetic);
    let phrase = label
        .split([',', ':'])
        .map(str::trim_start)
        .find(|phrase| !phrase.starts_with("if "))
        .unwrap_or(label);
    let mut words: Vec<&str> = phrase
        .split(' ')
        .take(MAX_KIND_WORDS)
        .take_while(is_word)
        .collect();
    words.pop_if(|last| FILLER_WORDS.contains(last));

    if words.is_empty() {
        UNNAMED_KIND.into()
    } else {
        words.join(" ")
    }
}

/// Returns the `Debug` text of a node's address, such as `n3`.
pub(crate) fn address(node: u32) -> String {
    format!("n{node}")
}

pub(crate) fn is_address(text: &str) -> bool {
    text.strip_prefix('n')
        .is_some_and(|id| id.parse::<u32>().is_ok())
}

/// Parses a *pair*: a named value with exactly two numbers or addresses, such as `Ballot(2, n1)`.
/// The debugger treats a pair as a single ordered value.
pub(crate) fn parse_pair(value: &str) -> Option<[u64; 2]> {
    if outer_variant(value).is_empty() {
        return None;
    }
    let numbers: Vec<u64> = values_of(value)
        .map(|number| number.trim_start_matches('n').parse().ok())
        .collect::<Option<_>>()?;
    numbers.try_into().ok()
}

/// Replaces each address, such as `n3`, with its node's name, except inside strings.
pub(crate) fn with_names(text: &str, nodes: &[Lane]) -> String {
    let mut output = String::new();
    let mut rest = text;
    while let Some((token, after)) = split_token(rest) {
        rest = after;
        match node_name(token, nodes) {
            // Turn `hotel (n3)` into `hotel`, not `hotel (hotel)`.
            Some(name) if output.ends_with(&format!("{name} (")) && after.starts_with(')') => {
                output.truncate(output.len() - " (".len());
                rest = &after[")".len()..];
            }
            Some(name) => output += name,
            None => output += token,
        }
    }
    output
}

/// Splits off the first string, word or other character.
fn split_token(text: &str) -> Option<(&str, &str)> {
    let end = match text.chars().next()? {
        '"' => (end_of_string(text.as_bytes(), 0) + 1).min(text.len()),
        first if is_ident_char(first) => text.find(|ch| !is_ident_char(ch)).unwrap_or(text.len()),
        first => first.len_utf8(),
    };
    Some(text.split_at(end))
}

fn node_name<'n>(address: &str, nodes: &'n [Lane]) -> Option<&'n str> {
    let id: u32 = address.strip_prefix('n')?.parse().ok()?;
    let lane = nodes.iter().find(|lane| lane.id == id)?;
    Some(&lane.name)
}
