//! Finds the fenced code blocks in Markdown.
//!
//! This is for the programs that have to compile before a learner sees their first test result,
//! which is why they don't depend on a real parser.

use std::ops::Range;

/// A fenced code block.
pub struct Fence<'t> {
    /// The text after the opening delimiter, which may be empty.
    pub language: &'t str,
    /// The block's byte range, including both delimiter lines. An unclosed block runs to the end of
    /// the text.
    pub range: Range<usize>,
    /// The byte range between the delimiter lines.
    pub code: Range<usize>,
}

/// Returns each line of `text` with its byte range. Both include the line ending.
pub fn lines(text: &str) -> impl Iterator<Item = (Range<usize>, &str)> {
    text.split_inclusive('\n').scan(0, |end, line| {
        *end += line.len();
        Some((*end - line.len()..*end, line))
    })
}

/// Returns the code blocks of `text`, in order.
pub fn all(text: &str) -> Vec<Fence<'_>> {
    let mut fences = Vec::new();
    let mut lines = lines(text).map(|(range, line)| (range, line.trim()));
    while let Some((opening, line)) = lines.next() {
        let language = line.trim_start_matches(['`', '~']);
        let delimiter = &line[..line.len() - language.len()];
        if delimiter.len() < 3 || language.contains('`') {
            continue;
        }

        let closing = lines
            .find(|(_, line)| line.starts_with(delimiter) && line.ends_with(delimiter))
            .map_or(text.len()..text.len(), |(range, _)| range);
        fences.push(Fence {
            language: language.trim(),
            range: opening.start..closing.end,
            code: opening.end..closing.start,
        });
    }
    fences
}

pub fn diffs(text: &str) -> impl Iterator<Item = Fence<'_>> {
    all(text)
        .into_iter()
        .filter(|fence| fence.language == "diff")
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_block_ends_at_a_mark_of_its_own_kind_and_length() {
        let text = "```a``` b\n~~~ diff \r\n```\r\n~~~~\r\n````md\n```diff\n```\n````\n```\nopen";
        let blocks: Vec<_> = super::all(text)
            .into_iter()
            .map(|fence| (fence.language, &text[fence.code]))
            .collect();
        assert_eq!(
            blocks,
            [("diff", "```\r\n"), ("md", "```diff\n```\n"), ("", "open")]
        );
    }
}
