//! Implements `{{#types …}}`, which quotes type definitions from the code that we give learners.
//!
//! `{{#types ../table.rs Lease
//! Table:leases,tokens}}` shows all of `Lease`, and two members of `Table`. Types are found by
//! name, so the learner's files don't need anchors. We don't really parse the source, so it has to
//! be formatted with rustfmt.

use crate::source::Source;

/// The width of a code block on a desktop screen.
pub const MAX_COLUMNS: usize = 80;

/// The indentation of a type's fields, variants or methods.
const MEMBER_INDENT: &str = "    ";
/// Starts a comment such as `// lab: yours`, which marks code that differs in the learner's copy.
const LEARNER_MARKER: &str = "// lab:";

/// Returns a code block with the types in `names`, which are separated by whitespace.
pub fn render(Source { path, text }: &Source, names: &str) -> Result<String, String> {
    let types = names
        .split_whitespace()
        .map(|name| render_type(text, name))
        .collect::<Result<Vec<_>, _>>()?
        .join("\n");
    Ok(format!(
        "```rust,ignore\n// Provided in {path}\n\n{types}```\n"
    ))
}

/// Renders one type. `spec` is either `Name` or `Name:member,member`.
fn render_type(source: &str, spec: &str) -> Result<String, String> {
    let (name, members) = spec.split_once(':').unwrap_or((spec, ""));
    let lines: Vec<&str> = source.lines().collect();
    let item = find_declaration(&lines, "", name)?;
    if item.iter().any(|line| line.contains(LEARNER_MARKER)) {
        return Err(format!("the learner writes part of `{name}`"));
    }
    if members.is_empty() {
        return Ok(simplify(item));
    }

    // Of the lines above the first member, only keep the one that opens the type.
    let first_member = item
        .iter()
        .take_while(|line| !line.starts_with(' '))
        .count();
    let mut text = simplify(&item[first_member - 1..first_member]);
    for member in members.split(',') {
        text += &simplify(find_declaration(item, MEMBER_INDENT, member)?);
    }
    Ok(text + "    // …\n}\n")
}

/// Returns the lines of the type or member `name`, including its comments and attributes. Only
/// declarations with exactly this `indent` count.
fn find_declaration<'l>(
    lines: &'l [&'l str],
    indent: &str,
    name: &str,
) -> Result<&'l [&'l str], String> {
    // This is empty for comments, attributes and lines at any other depth.
    let code = |line: &'l str| {
        line.strip_prefix(indent)
            .filter(|rest| !rest.starts_with([' ', '/', '#']))
            .unwrap_or_default()
    };
    let is_end = |line: &'l str| code(line).ends_with([';', ',', '}']);
    let missing = || format!("the file doesn't declare `{name}`");

    let head = lines
        .iter()
        .position(|line| declared_name(code(line)) == Some(name))
        .ok_or_else(missing)?;
    let lines_above = lines[..head]
        .iter()
        .rev()
        .take_while(|line| !line.is_empty() && !line.ends_with('{') && !is_end(line))
        .count();
    let lines_below = lines[head..]
        .iter()
        .position(|line| is_end(line))
        .ok_or_else(missing)?;
    Ok(&lines[head - lines_above..=head + lines_below])
}

/// Returns the first word in `code` that isn't one of a declaration's keywords.
fn declared_name(code: &str) -> Option<&str> {
    let keywords = [
        "pub", "crate", "super", "struct", "enum", "trait", "type", "async", "fn",
    ];
    code.split(|c: char| !c.is_alphanumeric() && c != '_')
        .find(|word| !word.is_empty() && !keywords.contains(word))
}

/// Drops the attributes from `lines`, and shortens each doc comment to its first paragraph.
fn simplify(lines: &[&str]) -> String {
    let is_comment = |line: &str| line.trim_start().starts_with("///");
    let mut text = String::new();
    let mut in_attribute = false;
    for group in lines.chunk_by(|a, b| is_comment(a) && is_comment(b)) {
        let line = group[0];
        if is_comment(line) {
            text += &first_paragraph(group);
        } else if in_attribute || line.trim_start().starts_with("#[") {
            in_attribute = !line.ends_with(']');
        } else {
            text += &format!("{line}\n");
        }
    }
    text
}

/// Returns the first paragraph of a doc comment, without its links, and wrapped to [`MAX_COLUMNS`].
fn first_paragraph(comment: &[&str]) -> String {
    let indent = comment[0].split("///").next().unwrap_or_default();
    let lines = comment.iter().take_while(|line| line.trim() != "///");

    let mut rows: Vec<String> = Vec::new();
    for word in lines.flat_map(|line| line.split_whitespace().skip(1)) {
        let word = word.replace("[`", "`").replace("`]", "`");
        match rows.last_mut() {
            Some(row) if row.len() + word.len() < MAX_COLUMNS => *row += &format!(" {word}"),
            _ => rows.push(format!("{indent}/// {word}")),
        }
    }
    rows.join("\n") + "\n"
}

#[cfg(test)]
mod tests {
    use super::render_type;

    const SOURCE: &str = "\
impl Row {}

/// A [`Row`]'s key.
///
/// More.
#[derive(
    Clone,
)]
pub struct RowKey(u8);

pub(crate) struct Row {
    /// Its key,
    /// or none.
    pub key: RowKey,
    value: u8,
}

struct Table {
    // lab: yours
    rows: u8,
}
";

    #[test]
    fn a_type_is_shown_whole_or_with_chosen_members() {
        for source in [SOURCE.to_string(), SOURCE.replace('\n', "\r\n")] {
            let whole = "/// A `Row`'s key.\npub struct RowKey(u8);\n";
            assert_eq!(render_type(&source, "RowKey").unwrap(), whole);
            let part = "pub(crate) struct Row {\n    /// Its key, or none.\n    pub key: \
                RowKey,\n    // …\n}\n";
            assert_eq!(render_type(&source, "Row:key").unwrap(), part);
        }
    }

    #[test]
    fn a_missing_name_and_the_learners_code_are_refused() {
        for spec in ["Key", "Row:rows", "Table"] {
            assert!(render_type(SOURCE, spec).is_err(), "{spec}");
        }
    }
}
