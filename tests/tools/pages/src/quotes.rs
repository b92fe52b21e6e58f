//! Guesses which lines of a page quote a reference solution.
//!
//! A line is suspect if, apart from whitespace, it's a long enough line of code in the reference
//! that the starter code doesn't have. An author can overrule the guess by writing
//! `<!-- may stay -->` above a code block.

use crate::markdown::{self, Event, Tag};
use crate::marks;
use lab_base::error::Error;
use lab_base::fences;
use lab_source::skeleton;
use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;

/// Shorter lines occur in many programs, so they don't give anything away. Whitespace doesn't
/// count.
const MIN_LINE_LEN: usize = 24;

fn strip_whitespace(text: &str) -> String {
    text.split_whitespace().collect()
}

/// Returns the lines of code that would give away the reference in `solution`, without their
/// whitespace.
pub fn reference_lines(solution: &Path) -> Result<BTreeSet<String>, Error> {
    let provided: String = skeleton::derive(solution)?
        .values()
        .map(|text| strip_whitespace(text))
        .collect();

    let sources = skeleton::read_sources(solution)?;
    let lines = sources
        .values()
        .flat_map(|text| text.lines())
        .map(strip_whitespace);
    let is_spoiler = |line: &String| {
        line.len() >= MIN_LINE_LEN && !line.starts_with("//") && !provided.contains(line)
    };
    Ok(lines.filter(is_spoiler).collect())
}

/// Returns the byte range of each line of code in `page` that's in `spoilers`, a set from
/// [`reference_lines`]. Lines outside of code blocks count too.
pub fn suspects(page: &str, spoilers: &BTreeSet<String>) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    for (range, line) in fences::lines(page) {
        // The line may be part of a diff or a block quote.
        let code = line
            .trim_end()
            .trim_start_matches(['+', '-', '>', ' ', '\t']);
        let without_comment = code.split("//").next().unwrap_or(code);
        if spoilers.contains(&strip_whitespace(code))
            || spoilers.contains(&strip_whitespace(without_comment))
        {
            let end = range.start + line.trim_end().len();
            found.push(end - code.len()..end);
        }
    }

    for mark in marks::comments(page, "may stay") {
        let next = markdown::events(page)
            .find(|(_, range)| range.start >= mark.end && !page[range.clone()].trim().is_empty());
        if let Some((Event::Start(Tag::CodeBlock(_)), block)) = next {
            found.retain(|line| !block.contains(&line.start));
        }
    }
    found
}
