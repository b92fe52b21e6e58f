//! The fenced code blocks of Markdown, for the programs that cannot wait for a parser's build.

use std::ops::Range;

pub struct Fence<'t> {
    pub language: &'t str,
    /// Its bytes with both marks. A block that is not closed lasts to the text's end.
    pub place: Range<usize>,
    /// The bytes between the marks.
    pub code: Range<usize>,
}

/// Each line with its position and its line end.
pub fn lines(text: &str) -> impl Iterator<Item = (Range<usize>, &str)> {
    text.split_inclusive('\n').scan(0, |end, line| {
        *end += line.len();
        Some((*end - line.len()..*end, line))
    })
}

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
            place: opening.start..closing.end,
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
