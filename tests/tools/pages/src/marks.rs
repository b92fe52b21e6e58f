//! Finds the parts of a page that an author has marked to keep them out of a *handout*, the copy of
//! the workbook that students get. For example:
//!
//! ```text
//! <!-- design -->
//! Our solution keeps the leases in a map.
//! <!-- /design -->
//! ```
//!
//! The book's page "Writing a lab" describes the markers for authors.

use crate::markdown;
use std::ops::Range;

/// Marks text that describes a reference solution.
pub const DESIGN: &str = "design";
/// Marks text that's only useful with a reference solution, such as a command that runs it.
pub const REFERENCE: &str = "reference";
/// Marks text for readers who can choose their route. Text for only one route is marked with that
/// route's name.
pub const ROUTES: &str = "routes";

/// Returns true if `<!-- authors -->` is on a line of its own, which means that the whole page is
/// for authors or instructors.
pub fn is_for_authors(page: &str) -> bool {
    page.lines()
        .map(str::trim)
        .any(|line| comments(line, "authors").next() == Some(0..line.len()))
}

/// Returns the byte range of each `<!-- name -->`, ignoring case.
pub fn comments(page: &str, name: &str) -> impl Iterator<Item = Range<usize>> {
    page.match_indices("<!--")
        .filter_map(move |(offset, opener)| {
            let (content, _) = page[offset + opener.len()..].split_once("-->")?;
            let end = offset + opener.len() + content.len() + "-->".len();
            content
                .trim()
                .eq_ignore_ascii_case(name)
                .then_some(offset..end)
        })
}

/// Returns the byte range from each `<!-- name -->` through the next `<!-- /name -->`, or through
/// the end of the page if there isn't one.
pub fn marked_ranges(page: &str, name: &str) -> impl Iterator<Item = Range<usize>> {
    comments(page, name).map(move |opener| {
        let closer = comments(page, &format!("/{name}")).find(|closer| closer.start > opener.start);
        opener.start..closer.map_or(page.trim_end().len(), |closer| closer.end)
    })
}

/// Returns the byte range of each collapsed section whose summary contains the words "our
/// solution".
pub fn solution_sections(page: &str) -> impl Iterator<Item = Range<usize>> {
    markdown::collapsed_sections(page)
        .into_iter()
        .filter(|range| has_solution_summary(&page[range.clone()]))
}

/// Returns the byte range of each `{{#solution …}}` directive, which shows code from a reference
/// solution. The range doesn't include the line ending.
pub fn solution_directives(page: &str) -> impl Iterator<Item = Range<usize>> {
    lab_base::fences::lines(page)
        .filter(|(_, line)| line.starts_with("{{#solution "))
        .map(|(range, line)| range.start..range.start + line.trim_end().len())
}

fn has_solution_summary(section: &str) -> bool {
    let section = section.to_lowercase().replace("&nbsp;", " ");
    let summary = lab_base::html::strip(section.split("</summary").next().unwrap_or_default());
    let words: Vec<&str> = summary
        .split(|c: char| !c.is_alphabetic())
        .filter(|word| !word.is_empty())
        .collect();
    words.windows(2).any(|pair| pair == ["our", "solution"])
}
