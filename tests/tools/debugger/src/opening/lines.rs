//! [`Lines`]: a step's sentence and its place on at most two lines. A line ends only after a clause.

use super::Pointer;
use crate::words::{columns, outside_brackets};

/// A window of 80 columns has these for the list.
const COLUMNS: usize = 76;
/// What stands before and after a step's number, and at least before its place.
const GAP: &str = "  ";
/// Where a line can be broken, in order of preference.
const CLAUSE_ENDS: [&str; 2] = [". ", "; "];

/// The layout of one list of steps.
#[derive(Clone, Copy)]
pub(super) struct LineLayout {
    /// Those of the highest number.
    digits: usize,
}

impl LineLayout {
    pub(super) fn for_numbers(numbers: impl Iterator<Item = usize>) -> LineLayout {
        let digits = numbers.max().unwrap_or(0).to_string().len();
        LineLayout { digits }
    }

    /// The columns of a line after the number.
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
