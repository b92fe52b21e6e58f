//! Finds Markdown that the book would show unrendered, because it's inside an HTML block.
//!
//! In CommonMark, such a block lasts until the next blank line. So a reader would see these
//! asterisks:
//!
//! ```text
//! </live-run>
//! This is **important**.
//! ```

use crate::output::report;
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::line_of;
use lab_pages::markdown::{self, Event, Tag};

const ADVICE: &str = "this Markdown is part of an HTML block, so the book shows it raw. Put a \
    blank line between the HTML and the Markdown, or write HTML such as <b> and <code>";

/// The opening and closing delimiters of HTML that isn't prose. The plain tag has to come last,
/// because `<` is a prefix of all the others.
const NON_TEXT: [(&str, &str); 6] = [
    ("<!--", "-->"),
    ("<script", "</script>"),
    ("<style", "</style>"),
    ("<pre", "</pre>"),
    ("<code", "</code>"),
    ("<", ">"),
];

pub fn check(workbook: &Workbook) -> Result<bool, Error> {
    let mut ok = true;
    for page in markdown::pages(&workbook.root, &["book/src", "tests/graded", "README.md"])? {
        for line in raw_lines(&read_text(&page)?) {
            let location = format!("{}:{line}", workbook.display_path(&page));
            ok = report(false, "markdown", &format!("{location}: {ADVICE}"));
        }
    }
    Ok(ok)
}

/// Returns the number of the first line with Markdown in each HTML block that has any.
fn raw_lines(page: &str) -> Vec<usize> {
    markdown::events(page)
        .filter(|(event, _)| *event == Event::Start(Tag::HtmlBlock))
        .filter_map(|(_, block)| {
            let first_line = line_of(page, block.start);
            let text = strip_non_text(&page[block]);
            Some(first_line + text.lines().position(looks_like_markdown)?)
        })
        .collect()
}

/// Replaces each [`NON_TEXT`] span with a dot. Its newlines are kept, so that line numbers don't
/// change.
fn strip_non_text(mut html: &str) -> String {
    let mut text = String::new();
    while let Some(at) = html.find('<') {
        let (before, rest) = html.split_at(at);
        let delimiters = NON_TEXT.iter().find(|(start, _)| rest.starts_with(start));
        let parts = delimiters.and_then(|(_, end)| rest.split_once(end));
        let (inside, after) = parts.unwrap_or((rest, ""));

        text.extend([before, "."]);
        text.extend(inside.matches('\n'));
        html = after;
    }
    text + html
}

fn looks_like_markdown(line: &str) -> bool {
    // Inside a block quote, every line starts with `>`.
    let line = line.trim_start_matches([' ', '>']);
    // The parser could need more than this one line to recognize these.
    let has_mark =
        line.starts_with('|') || ["**", "`", "]("].iter().any(|mark| line.contains(mark));
    has_mark
        || markdown::events(line).any(|(event, _)| {
            use Tag::{Emphasis, Heading, Item, Strong};
            matches!(
                event,
                Event::Start(Emphasis | Strong | Item | Heading { .. })
            )
        })
}

#[cfg(test)]
mod tests {
    use super::raw_lines;

    #[test]
    fn markdown_needs_a_blank_line_after_html() {
        for markdown in [
            "a **b", "*a*", "`a`", "[a](b)", "- a", "2. a", "## A", "| a |",
        ] {
            let page = |gap| format!("Text\n\n</live-run>{gap}Plain words\n{markdown}\n");
            assert_eq!(raw_lines(&page("\n")), [5], "{markdown}");
            assert!(raw_lines(&page("\n\n")).is_empty(), "{markdown}");
        }
        assert_eq!(raw_lines("<!-- `a`\n- b -->**c**"), [2]);
        assert!(raw_lines("<p title='`a`'>1. <code>**b</code></p>").is_empty());
    }
}
