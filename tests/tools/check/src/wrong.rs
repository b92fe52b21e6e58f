//! Parses `further.md` and similar files. Each section describes a wrong
//! solution as a few changes to a correct one:
//!
//! ````text
//! ## T2 (stage 1): A counter stops at nine
//! ```diff
//! @@ counter.rs Counter::add
//! - self.count += step;
//! + self.count = (self.count + step).min(9);
//! ```
//! ````
//!
//! An `@@` line names a file in `src`, and optionally a function to search in instead of the whole
//! file. The lines without a `+` must appear there consecutively, and exactly once. Comments and
//! whitespace are ignored. An empty line separates two changes under the same `@@` line.

use lab_base::error::Error;
use lab_core::text::patch::{ParseError, Patch};
use lab_core::workbook::manifest::Lab;
use lab_source::skeleton::Sources;
use std::path::Path;

/// One section of the file. In `tasks.md`, it undoes a task instead of adding a mistake.
pub struct WrongSolution {
    pub id: String,
    pub stage: u32,
    pub title: String,
    /// The line of the heading, counted from 1.
    pub line: usize,
    patch: Patch,
}

/// Parses `text`, the contents of `file`, and checks that `lab` has every stage that it names.
pub fn parse_for_lab(text: &str, file: &Path, lab: &Lab) -> Result<Vec<WrongSolution>, Error> {
    let solutions = parse_file(text, file)?;
    for wrong in &solutions {
        if lab.stage(wrong.stage).is_none() {
            return Err(Error::Manifest {
                file: file.to_path_buf(),
                line: wrong.line,
                message: format!("the lab has no stage `{}`", wrong.stage),
            });
        }
    }
    Ok(solutions)
}

/// Parses the sections of `text`, in order. `file` is only used in errors.
pub fn parse_file(text: &str, file: &Path) -> Result<Vec<WrongSolution>, Error> {
    parse(text).map_err(|(line, message)| Error::Manifest {
        file: file.to_path_buf(),
        line,
        message,
    })
}

fn parse(text: &str) -> Result<Vec<WrongSolution>, ParseError> {
    let mut solutions: Vec<WrongSolution> = Vec::new();
    let mut diffs = lab_base::fences::diffs(text);
    for ((range, line), line_number) in lab_base::fences::lines(text).zip(1..) {
        let Some(heading) = line.trim_end().strip_prefix("## ") else {
            continue;
        };
        let Some((id, stage, title)) = parse_heading(heading) else {
            return Err((line_number, "expected `## ID (stage N): title`".into()));
        };
        if solutions.iter().any(|wrong| wrong.id == id) {
            return Err((line_number, format!("{id} is taken: choose another ID")));
        }

        let Some(diff) = diffs.find(|diff| diff.range.start == range.end) else {
            return Err((
                line_number + 1,
                format!("{id}: expected a ```diff block below the heading"),
            ));
        };
        // The diff's lines start after the heading and the opening fence.
        let patch = Patch::parse(&text[diff.code], "solutions")
            .map_err(|(line, err)| (line_number + 1 + line, format!("{id}: {err}")))?;

        solutions.push(WrongSolution {
            id: id.to_string(),
            stage,
            title: title.to_string(),
            line: line_number,
            patch,
        });
    }
    Ok(solutions)
}

/// Splits `ID (stage N): title` into its three parts.
fn parse_heading(heading: &str) -> Option<(&str, u32, &str)> {
    let (id, rest) = heading.split_once(" (stage ")?;
    let (stage, title) = rest.split_once("): ")?;
    Some((id, stage.parse().ok()?, title))
}

impl WrongSolution {
    /// Returns a copy of `reference` with the changes applied, or the reason that one of them
    /// doesn't apply.
    pub fn apply(&self, reference: &Sources) -> Result<Sources, String> {
        let mut sources = reference.clone();
        self.patch.apply(&mut sources).map(|()| sources)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::PathBuf;

    const SOURCE: &str = "\
/// Counts.
fn count(&self) -> u8 {
    // From one.
    let first = 1; // not 0
    first
        + 1
}

fn other() -> u8 {
    let first = 1;
    first
}
";

    fn apply(block: &str) -> Result<String, String> {
        let text =
            format!("# Title\n\n## T1 (stage 1): One (or two): more\n```diff\n{block}\n```\n");
        let solutions = parse(&text).map_err(|(line, err)| format!("{line}: {err}"))?;
        let reference = Sources::from([(PathBuf::from("src/a.rs"), SOURCE.to_string())]);
        let mut sources = solutions[0].apply(&reference)?;
        Ok(sources.remove(Path::new("src/a.rs")).unwrap())
    }

    #[test]
    fn matching_ignores_comments_and_line_breaks() {
        let changed =
            apply("@@ a.rs count\n-   let first = 1;\n+ let first = 2;\n  first + 1").unwrap();
        let expected = SOURCE.replacen("    let first = 1; // not 0", " let first = 2;", 1);
        assert_eq!(changed, expected);

        let two = "@@ a.rs other\n  let first = 1;\n+ drop(first); // and\n\n- first }\n+ 3 }";
        let changed = apply(two).unwrap();
        let expected = "    let first = 1;\n drop(first); // and\n 3 }\n";
        assert!(changed.ends_with(expected), "{changed}");

        let inline = apply("@@ a.rs count\n- + 1\n+ - 1").unwrap();
        assert!(inline.contains("    first\n - 1\n}"), "{inline}");

        let inline = apply("@@ a.rs other\n- first =\n+ mut first = // new").unwrap();
        assert!(
            inline.contains("    let \n mut first = // new\n 1;"),
            "{inline}"
        );
    }

    #[test]
    fn an_invalid_diff_gets_a_specific_error() {
        let errors = [
            ("@@ b.rs count\n- first", "there is no src/b.rs"),
            (
                "@@ a.rs A::count\n- first",
                "there is no `A::count` in src/a.rs",
            ),
            (
                "@@ a.rs other\n- let first = 1;\n- first + 1",
                "`other` in src/a.rs has no line `first + 1`",
            ),
            (
                "@@ a.rs\n- let first = 1;",
                "in src/a.rs, `let first = 1;…` fits 2 places: add a neighboring line as context",
            ),
            (
                "@@ a.rs other\n- first\n- let first = 1;",
                "`other` in src/a.rs has the lines of `first…`, but not consecutively",
            ),
            (
                "- first",
                "5: T1: expected `@@ FILE FUNCTION` above the changed lines",
            ),
            (
                "@@ a.rs other\n\n+ 2",
                "7: T1: added lines need an existing line of code next to them",
            ),
            (
                "@@ a.rs other\nfirst",
                "6: T1: each line of a hunk must start with a space, - or +",
            ),
            ("@@ a.rs other", "5: T1: the diff changes nothing"),
        ];
        for (block, expected) in errors {
            assert_eq!(apply(block).unwrap_err(), expected);
        }
    }

    #[test]
    fn a_heading_and_its_id_are_checked() {
        let error = |text: &str| parse(text).err().unwrap();
        assert_eq!(error("\n## T1: One").0, 2);
        let section = "## T1 (stage 1): One\n```diff\n@@ a.rs\n- a\n```\n";
        assert_eq!(
            error(&section.repeat(2)),
            (6, "T1 is taken: choose another ID".into())
        );
        assert_eq!(error("## T1 (stage 1): One\n\n").0, 2);
    }
}
