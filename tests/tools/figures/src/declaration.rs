//! Cuts a declaration out of a Rust file, for the directives that quote code. That can be a type, a
//! function, a constant or a type's member.
//!
//! We don't really parse the source, so it has to be formatted with rustfmt. A declaration ends at
//! the first line with its own indentation that ends in `;`, `,` or `}`. If its own first line ends
//! in `=`, a `;` at the end of a more deeply indented line ends it too.

/// The width of a code block on a desktop screen.
pub const MAX_COLUMNS: usize = 80;

/// Returns the lines that declare `name`, including its comments and attributes. Only declarations
/// with exactly this `indent` count.
pub fn find<'l>(lines: &'l [&'l str], indent: &str, name: &str) -> Result<&'l [&'l str], String> {
    lines
        .iter()
        .position(|line| declared_name(code_at(line, indent)) == Some(name))
        .and_then(|head| around(lines, head))
        .ok_or_else(|| format!("the file doesn't declare `{name}`"))
}

/// Returns the declaration that starts at `lines[head]`, including the comments and attributes
/// above it, or `None` if it never ends.
pub fn around<'l>(lines: &'l [&'l str], head: usize) -> Option<&'l [&'l str]> {
    let indent = indentation(lines[head]);
    let is_end = |line: &str| code_at(line, indent).ends_with([';', ',', '}']);

    let lines_above = lines[..head]
        .iter()
        .rev()
        .take_while(|line| !line.is_empty() && !line.ends_with('{') && !is_end(line))
        .count();
    // rustfmt moves a constant's long value to the next line, and indents it.
    let is_wrapped = lines[head].ends_with('=');
    let lines_below = lines[head..]
        .iter()
        .position(|line| is_end(line) || (is_wrapped && line.ends_with(';')))?;
    Some(&lines[head - lines_above..=head + lines_below])
}

pub fn indentation(line: &str) -> &str {
    &line[..line.len() - line.trim_start().len()]
}

/// Returns `line` without `indent`. The result is empty for comments, attributes and lines at any
/// other depth.
fn code_at<'l>(line: &'l str, indent: &str) -> &'l str {
    line.strip_prefix(indent)
        .filter(|rest| !rest.starts_with([' ', '/', '#']))
        .unwrap_or_default()
}

/// Returns the first word in `code` that isn't one of a declaration's keywords.
fn declared_name(code: &str) -> Option<&str> {
    let keywords = [
        "pub", "crate", "super", "struct", "enum", "trait", "type", "const", "async", "fn",
    ];
    code.split(|c: char| !c.is_alphanumeric() && c != '_')
        .find(|word| !word.is_empty() && !keywords.contains(word))
}

/// Drops the attributes from `lines`, shortens each doc comment to its first paragraph, and wraps
/// whole-line comments to [`MAX_COLUMNS`].
pub fn simplify(lines: &[&str]) -> String {
    let is_same_comment =
        |a: &&str, b: &&str| comment_marker(a).is_some() && comment_marker(a) == comment_marker(b);

    let mut text = String::new();
    let mut in_attribute = false;
    for group in lines.chunk_by(is_same_comment) {
        let line = group[0];
        if let Some(marker) = comment_marker(line) {
            text += &wrap_comment(marker, group);
        } else if in_attribute || line.trim_start().starts_with("#[") {
            in_attribute = !line.ends_with(']');
        } else {
            text += &format!("{line}\n");
        }
    }
    text
}

/// Returns `///` or `//` if the whole line is a comment.
fn comment_marker(line: &str) -> Option<&str> {
    let first_word = line.split_whitespace().next();
    first_word.filter(|word| matches!(*word, "///" | "//"))
}

/// Returns `comment` as one wrapped paragraph, without bold type or the brackets of rustdoc's
/// links. A doc comment loses its later paragraphs.
fn wrap_comment(marker: &str, comment: &[&str]) -> String {
    let indent = indentation(comment[0]);
    let lines = comment.iter().take_while(|line| line.trim() != "///");

    let words: Vec<&str> = lines
        .flat_map(|line| line.split_whitespace().skip(1))
        .collect();
    let text = words
        .join(" ")
        .replace("[`", "`")
        .replace("`]", "`")
        .replace("**", "");

    let margin = format!("{indent}{marker} ");
    let options = textwrap::Options::new(MAX_COLUMNS)
        .initial_indent(&margin)
        .subsequent_indent(&margin)
        .break_words(false)
        .word_splitter(textwrap::WordSplitter::NoHyphenation);
    textwrap::fill(&text, options) + "\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_constant_with_its_value_on_the_next_line_ends_there() {
        let lines = ["const A: &str =", "    \"long\";", "", "const B: u8 = 1;"];
        assert_eq!(find(&lines, "", "A"), Ok(&lines[..2]));
    }
}
