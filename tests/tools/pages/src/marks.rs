//! The marks that keep text out of a handout. The book's page "Writing a lab" describes them for authors.

use crate::markdown;
use std::ops::Range;

/// The marker of text that describes a reference solution.
pub const DESIGN: &str = "design";
/// The marker of text that is useful only with a reference solution, such as a command that runs it.
pub const REFERENCE: &str = "reference";

/// Whether the page is for authors or instructors.
pub fn is_for_authors(page: &str) -> bool {
    page.lines()
        .map(str::trim)
        .any(|line| comments(line, "authors").next() == Some(0..line.len()))
}

/// Each `<!-- name -->`, in any letter case.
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

/// The text from each `<!-- name -->` to `<!-- /name -->`, or else to the page's end.
pub fn marked(page: &str, name: &str) -> impl Iterator<Item = Range<usize>> {
    comments(page, name).map(move |begin| {
        let end = comments(page, &format!("/{name}")).find(|end| end.start > begin.start);
        begin.start..end.map_or(page.trim_end().len(), |end| end.end)
    })
}

/// Each fold whose summary has the words "our solution".
pub fn solution_folds(page: &str) -> impl Iterator<Item = Range<usize>> {
    markdown::folds(page).into_iter().filter(|fold| {
        let fold = page[fold.clone()].to_lowercase().replace("&nbsp;", " ");
        let summary = lab::html::strip(fold.split("</summary").next().unwrap_or_default());
        let words: Vec<&str> = summary
            .split(|c: char| !c.is_alphabetic())
            .filter(|word| !word.is_empty())
            .collect();
        words.windows(2).any(|pair| pair == ["our", "solution"])
    })
}
