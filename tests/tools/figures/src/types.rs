//! Implements `{{#types …}}`, which quotes type definitions from the code that we give learners.
//!
//! `{{#types ../table.rs Lease Table:leases,tokens}}` shows all of `Lease`, and two members of
//! `Table`. Types are found by name, so the learner's files don't need anchors.

use crate::declaration::{self, simplify};
use crate::source::{LEARNER_MARKER, Source};

/// The indentation of a type's fields, variants or methods.
const MEMBER_INDENT: &str = "    ";

/// Returns a code block with the types in `names`, which are separated by whitespace.
pub fn render(Source { path, text }: &Source, names: &str) -> Result<String, String> {
    let types = names
        .split_whitespace()
        .map(|name| render_type(text, name))
        .collect::<Result<Vec<_>, _>>()?
        .join("\n");
    let path = path.replace("solutions/", "labs/");
    Ok(format!(
        "```rust,ignore\n// Provided in {path}\n\n{types}```\n"
    ))
}

/// Renders one type. `spec` is either `Name` or `Name:member,member`.
fn render_type(source: &str, spec: &str) -> Result<String, String> {
    let (name, members) = spec.split_once(':').unwrap_or((spec, ""));
    let lines: Vec<&str> = source.lines().collect();
    let item = declaration::find(&lines, "", name)?;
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
        text += &simplify(declaration::find(item, MEMBER_INDENT, member)?);
    }
    Ok(text + "    // …\n}\n")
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
