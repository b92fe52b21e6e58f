//! Applies a few lines of a diff to Rust source by matching tokens, so that comments and formatting
//! don't matter.
//!
//! For example, an edit that removes `send(a, b);` still applies after the call has been split
//! across several lines. Find the matches with [`Edit::find_matches`], and pass one to
//! [`Edit::apply`].

use lab_source::rust_text::{tokens, words};
use std::ops::Range;

/// The kind of a line in a diff, as given by its first character.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    Kept,
    Removed,
    Added,
}

impl Mark {
    /// Splits a line of a diff into its mark and its code, or returns `None` if it has no mark.
    pub fn split(line: &str) -> Option<(Mark, &str)> {
        let (mark, code) = match line.split_at_checked(1) {
            Some((" ", code)) => (Mark::Kept, code),
            Some(("-", code)) => (Mark::Removed, code),
            Some(("+", code)) => (Mark::Added, code),
            // Editors strip the single space from an empty context line.
            None if line.is_empty() => (Mark::Kept, ""),
            _ => return None,
        };
        Some((mark, code))
    }
}

/// Splits a diff's lines into runs, each of which is either all context or one change.
pub(super) fn split_into_runs<'a, 'l>(
    lines: &'a [(Mark, &'l str)],
) -> impl Iterator<Item = &'a [(Mark, &'l str)]> {
    lines.chunk_by(|(a, _), (b, _)| (*a == Mark::Kept) == (*b == Mark::Kept))
}

/// A run of consecutive lines from a diff.
#[derive(Debug, Default)]
pub struct Edit {
    /// The tokens of the kept and removed lines, which must be consecutive in the source.
    old: Vec<String>,
    changes: Vec<Change>,
    /// The text of those lines, so that we can report which one is missing.
    lines: Vec<String>,
}

/// Added lines that replace removed ones. Either side can be empty.
#[derive(Debug, Default)]
struct Change {
    /// The index in [`Edit::old`] at which the change starts.
    first: usize,
    /// How many tokens it removes.
    removed: usize,
    /// How many blank or comment lines separate it from the code above, if the edit has any.
    gap_above: Option<usize>,
    /// How many blank or comment lines come between its start and the next existing code.
    gap_below: usize,
    added: Vec<String>,
}

impl Edit {
    pub fn new<'l>(lines: impl IntoIterator<Item = (Mark, &'l str)>) -> Edit {
        let lines: Vec<(Mark, &str)> = lines.into_iter().collect();
        let mut edit = Edit::default();
        let mut start = 0;
        for run in split_into_runs(&lines) {
            let marked = |mark: Mark| -> Vec<&str> {
                run.iter()
                    .filter(|(kind, _)| *kind == mark)
                    .map(|(_, code)| *code)
                    .collect()
            };

            let first = edit.old.len();
            if let [(Mark::Kept, _), ..] = run {
                edit.push_old_lines(&marked(Mark::Kept));
            } else {
                edit.push_old_lines(&marked(Mark::Removed));
                let is_old = |(mark, _): &&(Mark, &str)| *mark != Mark::Added;
                let (before, rest) = lines.split_at(start);
                let gap_above = before
                    .iter()
                    .rev()
                    .filter(is_old)
                    .position(|(_, code)| has_code(code));
                let gap_below = rest
                    .iter()
                    .filter(is_old)
                    .take_while(|(_, code)| !has_code(code))
                    .count();
                edit.changes.push(Change {
                    first,
                    removed: edit.old.len() - first,
                    gap_above,
                    gap_below,
                    added: marked(Mark::Added).into_iter().map(String::from).collect(),
                });
            }
            start += run.len();
        }
        edit
    }

    fn push_old_lines(&mut self, lines: &[&str]) {
        // Tokenize the lines together, because a string literal can span several.
        let text = lines.join("\n");
        self.old.extend(words(&text).into_iter().map(String::from));
        self.lines.extend(lines.iter().map(ToString::to_string));
    }

    /// Returns true if the edit has no code to search for, and so would match anywhere.
    pub fn matches_anywhere(&self) -> bool {
        self.old.is_empty()
    }

    /// Finds the edit's kept and removed code in the byte range `within`. Returns the index of the
    /// first token of each match.
    pub fn find_matches(&self, source: &Tokens<'_>, within: &Range<usize>) -> Vec<usize> {
        // A string that continues on the next line may be indented differently.
        let is_same = |(found, old): (&Range<usize>, &String)| {
            let found = &source.text[found.clone()];
            found == *old || found.split_whitespace().eq(old.split_whitespace())
        };

        let begin = source
            .ranges
            .partition_point(|token| token.start < within.start);
        let end = source
            .ranges
            .partition_point(|token| token.end <= within.end);
        let inside = source.ranges.get(begin..end).unwrap_or_default();
        let matches = |found: &[Range<usize>]| found.iter().zip(&self.old).all(is_same);
        inside
            .windows(self.old.len().max(1))
            .zip(begin..)
            .filter(|(found, _)| matches(found))
            .map(|(_, index)| index)
            .collect()
    }

    /// Applies the edit at `position`, which must come from [`Edit::find_matches`], and returns the
    /// new text.
    pub fn apply(&self, source: &Tokens<'_>, position: usize) -> String {
        let mut text = String::with_capacity(source.text.len());
        let mut copied_to = 0;
        for change in &self.changes {
            let first = position + change.first;
            let mut added = change.added.join("\n");
            let range = source.whole_lines(first, change).unwrap_or_else(|| {
                added.insert(0, '\n');
                source.byte_range(first, change.removed)
            });
            if !change.added.is_empty() {
                added.push('\n');
            }

            text.push_str(&source.text[copied_to..range.start]);
            text.push_str(&added);
            copied_to = range.end;
        }
        text.push_str(&source.text[copied_to..]);
        text
    }

    /// Returns the first line whose code can't be found. When an edit stops matching, that's nearly
    /// always the line that changed.
    pub fn missing_line(&self, source: &Tokens<'_>, within: &[Range<usize>]) -> Option<&str> {
        let is_missing = |line: &&String| {
            let alone = Edit::new([(Mark::Kept, line.as_str())]);
            let is_found_in = |part| !alone.find_matches(source, part).is_empty();
            !alone.matches_anywhere() && !within.iter().any(is_found_in)
        };
        self.lines.iter().find(is_missing).map(|line| line.trim())
    }
}

/// Returns true unless the line is blank or a comment.
fn has_code(line: &str) -> bool {
    let line = line.trim_start();
    !line.is_empty() && !line.starts_with("//")
}

/// Source text, indexed by token and by line.
pub struct Tokens<'s> {
    text: &'s str,
    /// The byte range of each token.
    ranges: Vec<Range<usize>>,
    /// The offset of each line, followed by the length of the text.
    line_starts: Vec<usize>,
}

impl<'s> Tokens<'s> {
    pub fn new(text: &'s str) -> Tokens<'s> {
        let ends = text.split_inclusive('\n').scan(0, |end, line| {
            *end += line.len();
            Some(*end)
        });
        Tokens {
            text,
            ranges: tokens(text),
            line_starts: std::iter::once(0).chain(ends).collect(),
        }
    }

    /// Returns the 0-based line that `token` starts on. Past the last token, that's the end of the
    /// text.
    fn line(&self, token: usize) -> usize {
        let start = self
            .ranges
            .get(token)
            .map_or(self.text.len(), |range| range.start);
        self.line_starts
            .partition_point(|line| *line <= start)
            .saturating_sub(1)
    }

    /// Returns the offset at which the token before `token` ends, or 0 if there isn't one.
    fn end_of_previous(&self, token: usize) -> usize {
        token
            .checked_sub(1)
            .map_or(0, |before| self.ranges[before].end)
    }

    /// Returns the first line after the end of the token before `token`.
    fn line_after_previous(&self, token: usize) -> usize {
        let end = self.end_of_previous(token);
        self.line_starts.partition_point(|line| *line < end)
    }

    /// Returns the bytes covered by `count` tokens from `first`. An empty range is placed right
    /// after the previous token.
    fn byte_range(&self, first: usize, count: usize) -> Range<usize> {
        match self.ranges.get(first..first + count) {
            Some([only]) => only.clone(),
            Some([from, .., to]) => from.start..to.end,
            _ => {
                let end = self.end_of_previous(first);
                end..end
            }
        }
    }

    /// Returns the byte range of the whole lines that `change` replaces, or `None` if there's other
    /// code on them.
    fn whole_lines(&self, first: usize, change: &Change) -> Option<Range<usize>> {
        let earliest = self.line_after_previous(first);
        let latest = self.line(first);
        // Among the blank and comment lines between two tokens, start where the diff does.
        let start = match change.gap_above {
            _ if change.removed > 0 && change.gap_below == 0 => latest,
            Some(comments) => (earliest + comments).min(latest),
            None => latest.saturating_sub(change.gap_below).max(earliest),
        };
        let end = match change.removed {
            0 => start,
            removed => self.line_after_previous(first + removed),
        };

        let is_alone = earliest <= start && end <= self.line(first + change.removed);
        is_alone.then(|| self.line_starts[start]..self.line_starts[end])
    }
}
