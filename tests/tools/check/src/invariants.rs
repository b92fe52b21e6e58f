//! Checks that a learner can look up the invariant that a failed test names.
//!
//! A lab lists its invariants in `invariants.md`. The first column has the names that the terminal
//! shows. If there's a column "in reports", it has the codes:
//!
//! ```text
//! | invariant | in words | from stage | in reports |
//! |---|---|---|---|
//! | Fencing | … | 3 | <span id="d-i2">D-I2</span> |
//! ```
//!
//! A test then has to say `D-I2 Fencing` or `Fencing`, because the terminal doesn't translate
//! codes. In `lab.toml`, `D-I2` is enough.

use crate::output::report;
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::report::readable::is_code;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_source::skeleton;
use std::collections::BTreeSet;

/// The code that comes right before a string literal with an invariant.
const INTRODUCERS: [&str; 5] = [
    "grade(",
    "star(",
    "expect_of(",
    "Violation::new(",
    "invariant:",
];

/// The label of the test that replays a learner's saved paths, whichever invariants they break.
const SAVED_PATHS: &str = "saved paths";

struct Row<'t> {
    name: &'t str,
    code: Option<&'t str>,
}

impl Row<'_> {
    /// Returns true if `label` is this row's name, with or without its code.
    fn matches(&self, label: &str) -> bool {
        label == self.name
            || label
                .split_once(' ')
                .is_some_and(|(code, name)| Some(code) == self.code && name == self.name)
    }
}

/// Checks `lab.toml` and the graded tests against the lab's table. A lab without a table passes.
pub fn check(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    let dir = workbook.graded_folder(&lab.name);
    let table_file = dir.join("invariants.md");
    if !table_file.is_file() {
        return Ok(true);
    }
    let table = read_text(&table_file)?;
    let Some(rows) = parse_table(&table) else {
        return Ok(true);
    };

    let mut unknown = BTreeSet::new();
    let tests = lab
        .stages
        .iter()
        .flat_map(|stage| stage.tests().iter().chain(&stage.stars));
    for test in tests {
        for label in test.invariant.split(", ") {
            if !rows
                .iter()
                .any(|row| row.code == Some(label) || row.matches(label))
            {
                unknown.insert(format!("`{label}` in lab.toml"));
            }
        }
    }
    for (path, _) in skeleton::visible_entries(&dir)? {
        if path.extension().is_none_or(|extension| extension != "rs") {
            continue;
        }
        for label in find_labels(&read_text(&dir.join(&path))?) {
            if label != SAVED_PATHS && !rows.iter().any(|row| row.matches(label)) {
                unknown.insert(format!("`{label}` in {}", path.display()));
            }
        }
    }

    let message = if unknown.is_empty() {
        format!(
            "{}: the tests only name invariants from the table",
            lab.name
        )
    } else {
        format!(
            "{}: use a name from tests/graded/{0}/invariants.md, or add a row there, for {}",
            lab.name,
            unknown.iter().cloned().collect::<Vec<_>>().join(", ")
        )
    };
    Ok(report(unknown.is_empty(), "invariants", &message))
}

/// Returns `None` if the table lists something else, as the testing lab's lists the promises of the
/// system that the learner tests.
fn parse_table(text: &str) -> Option<Vec<Row<'_>>> {
    let mut lines = text
        .lines()
        .filter_map(|line| line.strip_prefix('|')?.split_once('|'));
    let (heading, _) = lines.next()?;
    if heading.trim() != "invariant" {
        return None;
    }

    let rows = lines.skip(1).map(|(name, rest)| Row {
        name: name.trim(),
        code: rest
            .rsplit(['|', '<', '>'])
            .map(str::trim)
            .find(|word| is_code(word)),
    });
    Some(rows.collect())
}

/// Returns the invariants that a file's string literals name. A literal counts if it follows one of
/// the [`INTRODUCERS`], or if it starts with a code and isn't only used to match a prefix.
fn find_labels(source: &str) -> Vec<&str> {
    let mut labels = Vec::new();
    for (offset, _) in source.match_indices('"') {
        let before = source[..offset].trim_end();
        let Some((literal, _)) = source[offset + 1..].split_once('"') else {
            break;
        };

        let is_introduced = INTRODUCERS.iter().any(|code| before.ends_with(code));
        let has_code = literal.split([' ', ',']).next().is_some_and(is_code);
        if is_introduced || (has_code && !before.ends_with("starts_with(")) {
            labels.extend(literal.split(", "));
        }
    }
    labels
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_label_needs_a_name_from_the_table() {
        let table = "| invariant | in words | in reports |\n|---|---|---|\n\
                     | WAL rule | Sync first. | <span id=\"f-i5\">F-I5</span> |\n";
        let rows = parse_table(table).unwrap();
        for label in ["F-I5 WAL rule", "WAL rule"] {
            assert!(rows[0].matches(label), "{label}");
        }
        for label in ["F-I5", "F-I6 WAL rule", "F-I5 Durability"] {
            assert!(!rows[0].matches(label), "{label}");
        }
    }

    #[test]
    fn labels_are_found_in_calls_and_constants() {
        let source = r#"
            const LABEL: &str = "G-I6 MatchIndex";
            grade("G-I8, G-I10", |t| t.check(name.starts_with("G-I1"), "a message"));
            Violation::new(
                "Progress", text)"#;
        assert_eq!(
            find_labels(source),
            ["G-I6 MatchIndex", "G-I8", "G-I10", "Progress"]
        );
    }
}
