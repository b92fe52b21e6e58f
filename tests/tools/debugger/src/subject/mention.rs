//! Extracts the values from a sentence or from `Debug` text, each with the last word before it.
//!
//! For example, `Give { vouchers: [3, 4], to: "ann" }` has the mentions `voucher 3`, `voucher 4`
//! and `to "ann"`. Words are normalized, so that the first of those matches "Voucher 3" in a
//! violation's message.

use crate::words::is_ident_char;

/// Numbers this large are assumed to be IDs. So is a number with a dot, as in "transaction 1.3".
const MIN_NUMERIC_ID: u64 = 100;
/// Other values of at least this length, including any quotes, are assumed to be IDs.
const MIN_ID_BYTES: usize = 4;
/// The maximum length of a `char`. A single quote that isn't closed by then is an apostrophe.
const MAX_CHAR_BYTES: usize = 4;

/// A value with the word before it.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Mention {
    /// In lowercase, without a plural `s`. Empty if no word comes before the value.
    pub(super) word: String,
    /// A number, a request ID, or a string with its quotes.
    pub(super) value: String,
}

impl Mention {
    /// Returns true if the value is distinctive enough to identify something without its word.
    pub(super) fn is_id(&self) -> bool {
        match self.value.parse::<u64>() {
            Ok(number) => number >= MIN_NUMERIC_ID,
            Err(_) => self.value.len() >= MIN_ID_BYTES || self.value.contains('.'),
        }
    }

    /// Returns true for 0 and 1, which appear in most steps by coincidence.
    pub(super) fn is_too_common(&self) -> bool {
        matches!(self.value.as_str(), "0" | "1")
    }
}

/// Returns the values in `text`, except for times like `40 ms` and call IDs like `call#8`.
pub(super) fn mentions(text: &str) -> Vec<Mention> {
    mentions_after("", text)
}

/// Returns the values in `text` as if it came after `word`, such as a field's name.
pub(super) fn mentions_after(word: &str, text: &str) -> Vec<Mention> {
    let mut found = Vec::new();
    let mut word = stem(word);
    let mut rest = text;
    while let Some((token, after)) = next_token(rest) {
        if is_value(token, after) {
            found.push(Mention {
                word: word.clone(),
                value: token.to_string(),
            });
        } else if is_word(token) {
            word = stem(token);
        }
        rest = after;
    }
    found
}

/// Returns true if `token` is a value. `after` is the text that follows it.
fn is_value(token: &str, after: &str) -> bool {
    let is_quoted = token.starts_with(is_quote) && token.len() > 1;
    let is_number = token.split('.').all(|part| part.parse::<u64>().is_ok());
    let next_word = after.split(|ch| !is_ident_char(ch)).nth(1);
    let is_time = matches!(next_word, Some("ms" | "s"));
    // A request ID looks like `c3#1`.
    let is_request_id = token.contains('#') && !token.starts_with("call#");
    is_quoted || (is_number && !is_time) || is_request_id
}

/// Returns the first word, number or quoted string in `text`, and the text after it.
fn next_token(text: &str) -> Option<(&str, &str)> {
    let start = text.find(|ch| is_ident_char(ch) || is_quote(ch))?;
    let text = &text[start..];
    let first = text.chars().next()?;

    let length = if is_quote(first) {
        quoted_length(text, first)
    } else {
        // `call#8` and `1.5` are one token each.
        let is_number = first.is_ascii_digit();
        let is_in_token = |ch| is_ident_char(ch) || ch == '#' || (ch == '.' && is_number);
        text.find(|ch| !is_in_token(ch)).unwrap_or(text.len())
    };
    let (token, after) = text.split_at(length);
    Some((token.trim_end_matches('.'), after))
}

/// Returns the length of the quoted string at the start of `text`, including both quotes, or 1 if
/// the quote is never closed.
fn quoted_length(text: &str, quote: char) -> usize {
    match text[1..].find(quote) {
        Some(inner) if quote == '"' || inner <= MAX_CHAR_BYTES => inner + 2,
        _ => 1,
    }
}

fn is_quote(ch: char) -> bool {
    matches!(ch, '"' | '\'')
}

/// Returns true if `token` can name a value. `Some` can't, so the word in `holder: Some(4)` is
/// `holder`.
fn is_word(token: &str) -> bool {
    let is_alphabetic = |ch: char| ch.is_alphabetic() || ch == '_';
    token != "Some" && token.chars().all(is_alphabetic)
}

fn stem(word: &str) -> String {
    word.to_lowercase().trim_end_matches('s').to_string()
}
