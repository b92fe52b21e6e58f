//! Helpers for comparing names, and for putting students' text into messages.

use lab_base::style;
use unicode_normalization::UnicodeNormalization;

/// Reduces `text` to lowercase letters and digits without accents, so that `Müller, Jörg` becomes
/// `mullerjorg`.
pub fn folded(text: &str) -> String {
    text.nfkd()
        .filter(|c| c.is_alphanumeric())
        .flat_map(char::to_lowercase)
        .collect()
}

/// Joins `names` with commas. A long list is cut short with "and 3 more".
pub fn listed<S: AsRef<str>>(names: &[S]) -> String {
    const MAX_NAMES: usize = 6;
    let shown: Vec<&str> = names.iter().take(MAX_NAMES).map(AsRef::as_ref).collect();
    match names.len().saturating_sub(MAX_NAMES) {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}

/// Truncates `text` to `max_chars` characters, adding an ellipsis if it was longer.
pub fn shortened(text: &str, max_chars: usize) -> String {
    match text.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{} …", &text[..end]),
        None => text.to_string(),
    }
}

/// Prints untrusted text, such as a student's file name, without letting it control the terminal.
pub fn print_escaped(text: &str) {
    style::put(&style::visible(text));
}
