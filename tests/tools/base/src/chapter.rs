//! Renders parts of a chapter as plain text, so that a learner can read a task in the terminal
//! before the book is built.
//!
//! This crate can't depend on a Markdown parser, so we only handle what the chapters use. Most
//! `{{#…}}` directives become a pointer to the book or to the learner's file.

use crate::style::{self, Color, paint};
use crate::{fences, html, wrap};
use std::fs;
use std::path::Path;

/// The tag that opens text which the short course leaves out.
const FULL_ONLY: &str = "<span class=\"full-only\">";

/// Stands in for anything that we can't or mustn't show.
const SEE_THE_BOOK: &str = "(See the book for this part.)";

/// The Markdown of a stage's chapter.
pub struct Chapter(String);

/// A chapter's section `### Task N.M: title`.
pub struct Task {
    pub number: String,
    /// The heading: "Task 1.1: retry a lost request".
    pub title: String,
    blocks: Vec<Block>,
}

enum Block {
    /// A paragraph or a list item, joined into one line.
    Prose(String),
    /// A line of code or of a table, which keeps its layout.
    Verbatim(String),
    /// A blank line.
    Gap,
}

impl Chapter {
    /// Joins these pages of the workbook at `root`. A page that can't be read counts as empty.
    pub fn read(root: &Path, pages: &[String]) -> Chapter {
        let read = |page| fs::read_to_string(root.join(page)).unwrap_or_default();
        let texts: Vec<String> = pages.iter().map(read).collect();
        Chapter::new(&texts.join("\n"))
    }

    /// Creates a chapter from Markdown, escaping any control characters.
    pub fn new(text: &str) -> Chapter {
        Chapter(style::visible(text))
    }

    /// Returns the short course's version, which has no checkpoints and no `full-only` text.
    pub fn short(&self) -> Chapter {
        let mut parts = self.0.split(FULL_ONLY);
        let mut text = parts.next().unwrap_or_default().to_string();
        text.extend(parts.filter_map(|part| Some(part.split_once("</span>")?.1)));
        Chapter(text).without_checkpoints()
    }

    pub fn without_checkpoints(&self) -> Chapter {
        // A checkpoint is a block quote, so it lasts as long as the lines start with `>`.
        let mut is_checkpoint = false;
        let lines = self.0.split_inclusive('\n').filter(|line| {
            is_checkpoint &= line.starts_with('>');
            is_checkpoint |= line.starts_with("> **Checkpoint**");
            !is_checkpoint
        });
        Chapter(lines.collect())
    }

    /// Returns the task with this number, such as `1.1`.
    pub fn task(&self, number: &str) -> Option<Task> {
        let (title, blocks) = self.section(|heading| {
            let rest = heading.strip_prefix("Task ").unwrap_or_default();
            rest.split([':', ' ']).next() == Some(number)
        })?;
        Some(Task {
            number: number.to_string(),
            title,
            blocks,
        })
    }

    /// Returns the text of the item under "Recap" that starts with `label`, such as `Rule`.
    pub fn recap(&self, label: &str) -> Option<String> {
        let (_, blocks) = self.section(|heading| heading == "Recap")?;
        blocks.iter().find_map(|block| match block {
            Block::Prose(text) => {
                let (name, item) = text.strip_prefix("- ")?.split_once(": ")?;
                name.starts_with(label).then(|| item.to_string())
            }
            _ => None,
        })
    }

    /// Returns the title and the contents of the first section whose heading `is_wanted`. The
    /// section ends at the next heading of level 2 or deeper, or at a `<details>` element.
    fn section(&self, is_wanted: impl Fn(&str) -> bool) -> Option<(String, Vec<Block>)> {
        let fences = fences::all(&self.0);
        let fence_at = |offset| fences.iter().find(|fence| fence.range.contains(&offset));
        let mut lines = fences::lines(&self.0).map(|(range, line)| (range.start, line.trim_end()));
        let mut prose = lines
            .by_ref()
            .filter(|(offset, _)| fence_at(*offset).is_none());
        let title = prose.find_map(|(_, line)| heading(line).filter(|text| is_wanted(text)))?;

        let mut blocks = Vec::new();
        while let Some((offset, line)) = lines.next() {
            let text = line.trim().trim_start_matches(FULL_ONLY);
            if let Some(fence) = fence_at(offset).filter(|_| !text.starts_with("{{#")) {
                if fence.code.contains(&offset) {
                    blocks.push(Block::Verbatim(line.to_string()));
                }
            } else if text.starts_with("<!--") && !text.contains("-->") {
                // Skip the rest of a multi-line comment.
                lines.find(|(_, line)| line.contains("-->"));
            } else if let Some(directive) = text.strip_prefix("{{#") {
                blocks.push(describe_directive(directive));
            } else if text.starts_with('|') {
                blocks.push(Block::Verbatim(html::strip(line)));
            } else if heading(line).is_some() {
                break;
            } else if text.to_lowercase().starts_with("<details") {
                // A collapsed section contains an answer, which we mustn't give away.
                blocks.push(Block::Verbatim(SEE_THE_BOOK.into()));
                break;
            } else if !text.starts_with('<') && !text.starts_with("![") {
                let indent = &line[..line.len() - line.trim_start().len()];
                add_prose(&mut blocks, indent, text.trim_start_matches("> "));
            }
        }

        for block in &mut blocks {
            if let Block::Prose(text) = block {
                *text = without_markup(text);
            }
        }
        Some((without_markup(title), blocks))
    }
}

impl Task {
    /// Appends a paragraph of Markdown.
    pub fn add(&mut self, paragraph: &str) {
        add_prose(&mut self.blocks, "", "");
        self.blocks.push(Block::Prose(without_markup(paragraph)));
    }

    /// Returns the heading and the text, wrapped at `width` columns.
    pub fn render(&self, width: usize) -> String {
        let title = format!("\n  {}\n", paint(Color::Bold, &self.title));
        let mut rendered = wrap::lines(&title, width);
        for block in &self.blocks {
            rendered += &match block {
                Block::Prose(text) => wrap::lines(&format!("  {text}\n"), width),
                Block::Verbatim(text) => format!("      {text}\n"),
                Block::Gap => "\n".to_string(),
            };
        }
        format!("{}\n", rendered.trim_end())
    }

    /// Like [`Task::render`], but drops the blank lines if the text would be longer than `rows`.
    pub fn render_within(&self, width: usize, rows: usize) -> String {
        let text = self.render(width);
        if text.lines().count() <= rows {
            text
        } else {
            text.replace("\n\n", "\n")
        }
    }
}

/// Returns the text of `line` if it's a heading of level 2 or deeper.
fn heading(line: &str) -> Option<&str> {
    let rest = line.strip_prefix("##")?.trim_start_matches('#');
    // Drop an explicit ID such as `{#old-title}`.
    let text = rest.split_once(" {#").map_or(rest, |(text, _)| text);
    text.strip_prefix(' ').map(str::trim)
}

/// Returns the text that stands in for a directive, given what follows its `{{#`.
fn describe_directive(directive: &str) -> Block {
    if let Some(arguments) = directive.strip_prefix("types ") {
        Block::Prose(describe_types(arguments))
    } else if let Some(arguments) = directive.strip_prefix("signature ") {
        let file = learners_file(arguments.split(' ').next().unwrap_or(arguments));
        Block::Verbatim(format!("(The code is in {file}.)"))
    } else {
        Block::Verbatim(SEE_THE_BOOK.into())
    }
}

/// Turns the arguments of `{{#types FILE NAME…}}` into a line that says where to find those types.
fn describe_types(arguments: &str) -> String {
    let (file, names) = arguments.split_once(' ').unwrap_or_default();
    let file = learners_file(file);
    let names: Vec<&str> = names
        .trim_end_matches('}')
        .split(' ')
        .filter_map(|name| name.split(':').next())
        .collect();
    format!("Provided in {file}: {}", names.join(", "))
}

/// Maps a path such as `../../solutions/rpc/src/lib.rs` to `labs/rpc/src/lib.rs`.
fn learners_file(reference: &str) -> String {
    reference
        .trim_start_matches("../")
        .replace("solutions/", "labs/")
}

/// Appends `line` to the current paragraph, or starts a new block. A new block keeps its `indent`,
/// so that nested lists stay nested.
fn add_prose(blocks: &mut Vec<Block>, indent: &str, line: &str) {
    let is_numbered = |(number, _): (&str, &str)| number.parse::<u8>().is_ok();
    let is_item = line.starts_with("- ") || line.split_once(". ").is_some_and(is_numbered);
    match blocks.last_mut() {
        None | Some(Block::Gap) if line.is_empty() => {}
        _ if line.is_empty() => blocks.push(Block::Gap),
        Some(Block::Prose(text)) if !is_item => *text += &format!(" {line}"),
        _ => blocks.push(Block::Prose(format!("{indent}{line}"))),
    }
}

/// Removes HTML, emphasis and the targets of links. Code between backticks stays as it is.
pub fn without_markup(text: &str) -> String {
    let plain = |(index, part): (usize, &str)| {
        let is_code = index % 2 == 1;
        if is_code {
            return part.to_string();
        }
        let mut pieces = part.split("](");
        let first = pieces.next().unwrap_or_default();
        let later = pieces.map(|piece| piece.split_once(')').map_or(piece, |(_, after)| after));
        let text: String = [first].into_iter().chain(later).collect();
        text.replace(['*', '['], "")
    };

    let parts: Vec<String> = html::strip(text)
        .split('`')
        .enumerate()
        .map(plain)
        .collect();
    parts.join("`")
}

#[cfg(test)]
mod tests {
    use super::Chapter;
    use crate::style::without_colors;

    const TEXT: &str = "### Task 1.1: add\n\nRead **the [page](a.md)**, and\nwrite `a[0] * b`.\n\n\
        ```rust\n## let sum = first + second + third;\n```\n\n1. One\n   item.\n2. Two.\n\n\
        ![A picture](a.png)\n\n<details><summary>Answer</summary>\n\nSecret.\n\n\
        ### Task 1.10: other {#old}\n\n## Recap\n\n- **Rule:** add\n  them.\n";

    #[test]
    fn a_task_is_plain_text_without_its_folded_answer() {
        let shown = Chapter(TEXT.into()).task("1.1").unwrap().render(30);
        let expected = "\n  Task 1.1: add\n  Read the page, and write\n  `a[0] * b`.\n\n      \
            ## let sum = first + second + third;\n\n  1. One item.\n  2. Two.\n\n      \
            (See the book for this part.)\n";
        assert_eq!(without_colors(&shown), expected);
    }

    #[test]
    fn the_short_version_omits_checkpoints_and_full_only_text() {
        let text = "### Task 1.1: add\nAdd.\n<span class=\"full-only\">Then\nwait.</span> Save.\n\n\
            > **Checkpoint** after\n> an hour.\n\n> A rule.\n";
        let shown = |chapter: &Chapter| without_colors(&chapter.task("1.1").unwrap().render(80));
        let full = Chapter(text.into());
        let expected = "  Add. Then wait. Save.\n\n  Checkpoint after an hour.\n\n  A rule.\n";
        assert!(shown(&full).ends_with(expected), "{}", shown(&full));
        let expected = "\n  Task 1.1: add\n  Add. Save.\n\n  A rule.\n";
        assert_eq!(shown(&full.short()), expected);
    }

    #[test]
    fn given_types_are_named_with_the_learners_file() {
        let text = "### Task 1.1: add\n{{#types ../../solutions/a/src/b.rs Key Row:key}}\n";
        let shown = Chapter(text.into()).task("1.1").unwrap().render(80);
        assert!(
            shown.ends_with("  Provided in labs/a/src/b.rs: Key, Row\n"),
            "{shown}"
        );
    }

    #[test]
    fn a_signature_is_replaced_by_the_learners_file() {
        let text = "### Task 1.1: add\n{{#signature ../../solutions/a/src/b.rs 1.1}}\n";
        let shown = Chapter(text.into()).task("1.1").unwrap().render(80);
        assert!(
            shown.ends_with(" (The code is in labs/a/src/b.rs.)\n"),
            "{shown}"
        );
    }

    #[test]
    fn our_solution_is_left_to_the_book() {
        let text = "### Task 1.1: add\n{{#solution ../../solutions/a/src/b.rs 1.1}}\n";
        let shown = Chapter(text.into()).task("1.1").unwrap().render(80);
        assert!(
            shown.ends_with(" (See the book for this part.)\n"),
            "{shown}"
        );
    }

    #[test]
    fn sections_are_found_by_their_whole_number_and_by_label() {
        let chapter = Chapter(TEXT.into());
        assert_eq!(chapter.task("1.10").unwrap().title, "Task 1.10: other");
        assert!(chapter.task("1.2").is_none());
        assert_eq!(chapter.recap("Rule").unwrap(), "add them.");
    }

    #[test]
    fn html_is_shown_only_in_code() {
        let text = "~~~\n### Task 1.1: not this\n~~~\n### Task 1.1: add\r\n\
        Yours.<!-- design --> Press <KBD class=\"k\">i</KBD><!-- a > `b`\r\nc --> if 1 < 2 > 0:\n\
        `Vec<u8>`, <https://a.org>.\n<!--\nA note.\n-->\n| a<!-- b --> |\n~~~\n## <b>\n~~~\n";
        let shown = Chapter(text.into()).task("1.1").unwrap().render(80);
        let expected = "\n  Task 1.1: add\n  Yours. Press i if 1 < 2 > 0: `Vec<u8>`, \
            <https://a.org>.\n      | a |\n      ## <b>\n";
        assert_eq!(without_colors(&shown), expected);
    }

    #[test]
    fn a_nested_list_stays_nested() {
        let page = "### Task 1.1: add\n\n1. Steps:\n   - add\n     them\n2. Done.\n";
        let shown = Chapter(page.into()).task("1.1").unwrap().render(80);
        assert!(
            shown.ends_with("  1. Steps:\n     - add them\n  2. Done.\n"),
            "{shown}"
        );
    }
}
