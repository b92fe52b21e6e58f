//! Word wrapping for the terminal, which would otherwise break a line in the middle of a word or a
//! command.
//!
//! A wrapped line is indented to clear its label or list marker:
//!
//! ```text
//!   stage     one two
//!             three
//! ```

use crate::style::without_colors;

/// We only indent past a label if the text after it starts by this column.
const MAX_LABEL_COLUMNS: usize = 16;

/// Wraps each line of `text` at `width` columns. A word or a command that's too long for any line
/// is left intact.
pub fn lines(text: &str, width: usize) -> String {
    let wrapped: Vec<String> = text
        .split('\n')
        .map(|line| wrap_line(line, width))
        .collect();
    wrapped.join("\n")
}

/// Prefixes each line of `text` with `margin`, and ends it with a newline.
pub fn indented(margin: &str, text: &str) -> String {
    text.lines()
        .map(|line| format!("{margin}{line}\n"))
        .collect()
}

/// Breaks one line of somebody else's text into rows of at most `width` columns, each starting with
/// `margin`. Unlike [`lines`], it also breaks a word that's too long. Continued rows are indented,
/// and a tab becomes four spaces.
pub fn quoted(margin: &str, line: &str, width: usize) -> String {
    let line = line.replace('\t', "    ");
    let mut rows = String::new();
    let mut rest = line.as_str();
    let mut indent = "";
    loop {
        let room = width.saturating_sub(columns(margin) + indent.len()).max(1);
        let Some((edge, _)) = rest.char_indices().nth(room) else {
            return format!("{rows}{margin}{indent}{rest}\n");
        };

        // Breaking at an early space would waste most of the row.
        let gap = rest[..edge].rfind(' ').filter(|gap| *gap >= edge / 2);
        let (row, after) = rest.split_at(gap.map_or(edge, |gap| gap + 1));
        rows += &format!("{margin}{indent}{row}\n");
        rest = after;
        indent = "  ";
    }
}

fn wrap_line(text: &str, width: usize) -> String {
    if columns(text) <= width {
        return text.to_string();
    }

    let indent = hanging_indent(&without_colors(text)).min(width / 2);
    let mut wrapped = String::new();
    let mut used = 0;
    let mut rest = text.trim_end();
    while !rest.is_empty() {
        let start = rest.trim_start_matches(' ');
        let (word, after) = start.split_at(end_of_word(start));
        let length = columns(word);
        let mut gap = rest.len() - start.len();
        if used > 0 && used + gap + length > width {
            wrapped.push('\n');
            used = 0;
            gap = indent.min(width.saturating_sub(length));
        }

        wrapped.push_str(&" ".repeat(gap));
        wrapped.push_str(word);
        used += gap + length;
        rest = after;
    }
    wrapped
}

fn columns(text: &str) -> usize {
    without_colors(text).chars().count()
}

/// Returns the length of the first word in bytes. A cargo command in backticks counts as one word,
/// and so does an unquoted `cargo lab …`, up to the end of the line.
fn end_of_word(text: &str) -> usize {
    if text.starts_with("cargo lab ") {
        return text.len();
    }
    let unparenthesized = text.trim_start_matches('(');
    let from = match unparenthesized.strip_prefix("`cargo ") {
        Some(inside) => text.len() - inside.len() + inside.find('`').unwrap_or(0),
        None => 0,
    };
    text[from..]
        .find(' ')
        .map_or(text.len(), |offset| from + offset)
}

/// Returns the column at which the rest of `line` should continue.
fn hanging_indent(line: &str) -> usize {
    let text = line.trim_start_matches(' ');
    let margin = line.len() - text.len();
    let (first, rest) = text.split_at(text.find(' ').unwrap_or(text.len()));

    // After a list marker.
    let is_number = |word: &str| word.parse::<u8>().is_ok();
    if first == "-" || first.strip_suffix('.').is_some_and(is_number) {
        return margin + first.len() + 1;
    }

    // After the bar that draws an operation in a history, such as `[==]`.
    if first.starts_with('[') && first.chars().all(|c| "[=].".contains(c)) {
        return line.len() - rest.trim_start_matches(' ').len();
    }

    // After a label, which ends at two spaces.
    text.find("  ")
        .filter(|_| !rest.is_empty())
        .map(|gap| line.len() - text[gap..].trim_start_matches(' ').len())
        .filter(|column| *column <= MAX_LABEL_COLUMNS)
        .unwrap_or(margin)
}

#[cfg(test)]
mod tests {
    use super::{lines, quoted};

    #[test]
    fn wrapped_lines_are_indented_past_labels_and_list_markers() {
        let wrapped = lines("  stage     one two three\n  1. one two three eighty\n", 24);
        let expected = "  stage     one two\n            three\n  1. one two three\n     eighty\n";
        assert_eq!(wrapped, expected);
    }

    #[test]
    fn wrapped_lines_are_indented_past_history_bars() {
        let wrapped = lines(
            "  [=]   Ann: Read → 7 at 5 ms\n    [.. Bob: Read → no answer",
            24,
        );
        let expected =
            "  [=]   Ann: Read → 7 at\n        5 ms\n    [.. Bob: Read → no\n        answer";
        assert_eq!(wrapped, expected);
    }

    #[test]
    fn a_command_and_a_long_word_stay_whole() {
        let replay = lines("    seed 5 · cargo lab replay lock a_test", 20);
        assert_eq!(replay, "    seed 5 ·\ncargo lab replay lock a_test");
        let quoted = lines("then run (`cargo lab test`) again", 20);
        assert_eq!(quoted, "then run\n(`cargo lab test`)\nagain");
        assert_eq!(lines("a größenwahnsinnig b", 8), "a\ngrößenwahnsinnig\nb");
    }

    #[test]
    fn quoted_text_fits_and_keeps_every_character() {
        let rows = quoted("| ", "größe = 12 abcdefghijklm", 12);
        assert_eq!(rows, "| größe = \n|   12 abcde\n|   fghijklm\n");
        assert_eq!(quoted("| ", "\ta", usize::MAX), "|     a\n");
        assert_eq!(quoted("| ", "ab", 0), "| a\n|   b\n");
    }

    #[test]
    fn color_codes_have_no_width() {
        let red = "\x1b[1;31mFAILED\x1b[0m one";
        assert_eq!(lines(red, 10), red);
    }
}
