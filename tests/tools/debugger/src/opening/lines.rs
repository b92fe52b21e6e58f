//! [`Lines`]: a step's sentence and its place on at most two lines. A line ends only after a clause.

use super::Pointer;
use crate::words::{columns, outside_brackets};

/// A window of 80 columns has these for the list.
const COLUMNS: usize = 76;
/// What stands before and after a step's number, and at least before its place.
const GAP: &str = "  ";
/// Where a line may end, the best place first.
const JOINTS: [&str; 2] = [". ", "; "];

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

    pub(super) fn text(self, pointer: &Pointer) -> String {
        let label = self.label(pointer.number);
        let lines = self.broken(&pointer.text, &pointer.place);
        let lines = lines.unwrap_or_else(|| vec![pointer.text.clone()]);
        let line_end = format!("\n{}", " ".repeat(label.len()));
        label + &lines.join(&line_end) + "\n"
    }

    /// `None` if the text and its place need more than two lines. A second sentence gets its own line.
    pub(super) fn broken(self, text: &str, place: &str) -> Option<Vec<String>> {
        if let Some(line) = self.line(text, place).filter(|_| !text.ends_with('.')) {
            return Some(vec![line]);
        }
        let gaps = JOINTS.iter().flat_map(|joint| {
            let starts = outside_brackets(text, joint).into_iter().rev();
            starts.map(|start| start + joint.len())
        });
        gaps.chain([text.len()]).find_map(|gap| {
            let first = text[..gap].trim_end_matches(['.', ' ']);
            let second = &text[gap..];
            match self.line(first, place) {
                Some(first) => Some(vec![first, self.line(second, "")?]),
                None => Some(vec![self.line(first, "")?, self.line(second, place)?]),
            }
        })
    }

    /// The place stands at the right edge.
    fn line(self, text: &str, place: &str) -> Option<String> {
        let rest = self.width().checked_sub(columns(text))?;
        if place.is_empty() {
            return Some(text.into());
        }
        (GAP.len() + columns(place) <= rest).then(|| format!("{text}{place:>rest$}"))
    }
}
