//! Lays out an entry under "Look at". Its sentence gets at most two lines, and only breaks between
//! clauses. The source location is right-aligned on the first line that has room for it:
//!
//! ```text
//!   #4  server gets Request{amount: 1}; counter 0 → 1             server.rs:36
//!       Its Reply is lost.
//! ```

use super::Pointer;
use crate::words::{columns, outside_brackets};

/// The width that's left for the list in an 80-column terminal.
const COLUMNS: usize = 76;
/// The padding around a step's number, and the minimum padding before its location.
const GAP: &str = "  ";
/// Where a line can be broken, in order of preference.
const CLAUSE_ENDS: [&str; 2] = [". ", "; "];

/// The layout that all entries in a list share.
#[derive(Clone, Copy)]
pub(super) struct LineLayout {
    /// The number of digits in the highest step number.
    digits: usize,
}

impl LineLayout {
    pub(super) fn for_numbers(numbers: impl Iterator<Item = usize>) -> LineLayout {
        let digits = numbers.max().unwrap_or(0).to_string().len();
        LineLayout { digits }
    }

    /// Returns how many columns are left after the step's number.
    pub(super) fn width(self) -> usize {
        COLUMNS - self.label(0).len()
    }

    fn label(self, number: usize) -> String {
        format!("{GAP}#{number:<0$}{GAP}", self.digits)
    }

    /// Formats an entry. If it doesn't fit, it goes on one line, without its location.
    pub(super) fn text(self, pointer: &Pointer) -> String {
        let label = self.label(pointer.number);
        let lines = self
            .fit(&pointer.text, &pointer.place)
            .unwrap_or_else(|| vec![pointer.text.clone()]);

        let line_end = format!("\n{}", " ".repeat(label.len()));
        label + &lines.join(&line_end) + "\n"
    }

    /// Breaks `text` and `location` into one or two lines, or returns `None` if they need more.
    pub(super) fn fit(self, text: &str, location: &str) -> Option<Vec<String>> {
        // Only text with a second sentence ends in a period, and that always takes two lines.
        if !text.ends_with('.')
            && let Some(line) = self.line(text, location)
        {
            return Some(vec![line]);
        }

        // Try later breaks first. As a last resort, the location gets a line to itself.
        let breaks = CLAUSE_ENDS.iter().flat_map(|separator| {
            outside_brackets(text, separator)
                .into_iter()
                .rev()
                .map(|offset| offset + separator.len())
        });
        breaks.chain([text.len()]).find_map(|offset| {
            let first = text[..offset].trim_end_matches(['.', ' ']);
            let second = &text[offset..];
            match self.line(first, location) {
                Some(first) => Some(vec![first, self.line(second, "")?]),
                None => Some(vec![self.line(first, "")?, self.line(second, location)?]),
            }
        })
    }

    /// Puts `text` and a right-aligned `location` on one line, if they fit.
    fn line(self, text: &str, location: &str) -> Option<String> {
        let remaining = self.width().checked_sub(columns(text))?;
        if location.is_empty() {
            return Some(text.into());
        }
        (GAP.len() + columns(location) <= remaining)
            .then(|| format!("{text}{location:>remaining$}"))
    }
}
