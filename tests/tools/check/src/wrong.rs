//! Parses and applies the diffs in `further.md` and similar files. Each section describes a wrong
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

use lab::error::Error;
use lab::portable::slashed;
use lab::skeleton::Sources;
use lab_core::text::edit::{Edit, Mark, Tokens};
use lab_core::text::function_path;
use lab_core::workbook::manifest::Lab;
use std::path::{Path, PathBuf};

/// One section of the file. In `tasks.md`, it undoes a task instead of adding a mistake.
pub struct WrongSolution {
    pub id: String,
    pub stage: u32,
    pub title: String,
    /// The line of the heading, counted from 1.
    pub line: usize,
    changes: Vec<Change>,
}

struct Change {
    file: PathBuf,
    function: Option<String>,
    edit: Edit,
}

/// A line number, counted from 1, and a message.
type ParseError = (usize, String);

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
    let mut diffs = lab::fences::diffs(text);
    for ((range, line), line_number) in lab::fences::lines(text).zip(1..) {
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
        let block = text[diff.code].lines().zip(line_number + 2..);
        let changes = parse_changes(block).map_err(|(line, err)| (line, format!("{id}: {err}")))?;
        if changes.is_empty() {
            return Err((line_number, format!("{id} changes nothing")));
        }

        solutions.push(WrongSolution {
            id: id.to_string(),
            stage,
            title: title.to_string(),
            line: line_number,
            changes,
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

/// Parses the lines of a diff block, each of which comes with its line number.
fn parse_changes<'t>(
    block: impl Iterator<Item = (&'t str, usize)>,
) -> Result<Vec<Change>, ParseError> {
    let lines: Vec<(&str, usize)> = block.collect();
    let mut changes = Vec::new();
    let mut location = None;
    // A hunk ends after an empty line, or before an `@@` line.
    let hunks = lines.chunk_by(|(line, _), (next, _)| !line.is_empty() && !next.starts_with("@@ "));
    for hunk in hunks {
        let mut hunk = hunk.iter().filter(|(line, _)| !line.is_empty()).peekable();
        if let Some((header, _)) = hunk.next_if(|(line, _)| line.starts_with("@@ ")) {
            location = parse_location(header);
        }
        let Some(&&(_, start)) = hunk.peek() else {
            continue;
        };
        let Some((file, function)) = &location else {
            return Err((
                start,
                "expected `@@ FILE FUNCTION` above the changed lines".into(),
            ));
        };

        let marked_lines = hunk
            .map(|(line, number)| Mark::split(line).ok_or(*number))
            .collect::<Result<Vec<_>, _>>()
            .map_err(|number| (number, "each line must start with a space, - or +".into()))?;
        let edit = Edit::new(marked_lines);
        if edit.matches_anywhere() {
            return Err((
                start,
                "added lines need an existing line next to them".into(),
            ));
        }
        changes.push(Change {
            file: file.clone(),
            function: function.map(String::from),
            edit,
        });
    }
    Ok(changes)
}

/// Parses `@@ FILE [FUNCTION]` into the file's path in the lab, and the function.
fn parse_location(header: &str) -> Option<(PathBuf, Option<&str>)> {
    let mut words = header.split_whitespace().skip(1);
    let file = Path::new("src").join(words.next()?);
    Some((file, words.next()))
}

impl WrongSolution {
    /// Returns a copy of `reference` with the changes applied, or the reason that one of them
    /// doesn't apply.
    pub fn apply(&self, reference: &Sources) -> Result<Sources, String> {
        let mut sources = reference.clone();
        for change in &self.changes {
            let Some(text) = sources.get_mut(&change.file) else {
                return Err(format!("there is no {}", slashed(&change.file)));
            };
            *text = change.apply(text)?;
        }
        Ok(sources)
    }
}

impl Change {
    fn apply(&self, text: &str) -> Result<String, String> {
        let file = slashed(&self.file);
        let (location, scopes) = match &self.function {
            None => (file.to_string(), std::iter::once(0..text.len()).collect()),
            Some(path) => (
                format!("`{path}` in {file}"),
                function_path::named(text, path),
            ),
        };
        if scopes.is_empty() {
            return Err(format!("there is no {location}"));
        }

        let tokens = Tokens::new(text);
        let matches = scopes
            .iter()
            .flat_map(|scope| self.edit.find_matches(&tokens, scope));
        match matches.collect::<Vec<usize>>()[..] {
            [only] => Ok(self.edit.apply(&tokens, only)),
            [] => Err(match self.edit.missing_line(&tokens, &scopes) {
                Some(line) => format!("{location} has no `{line}`"),
                None => format!("{location} has these lines, but not consecutively"),
            }),
            ref several => Err(format!(
                "{location} has these lines {} times: add a neighboring line as context",
                several.len()
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
                "`other` in src/a.rs has no `first + 1`",
            ),
            (
                "@@ a.rs\n- let first = 1;",
                "src/a.rs has these lines 2 times: add a neighboring line as context",
            ),
            (
                "@@ a.rs other\n- first\n- let first = 1;",
                "`other` in src/a.rs has these lines, but not consecutively",
            ),
            (
                "- first",
                "5: T1: expected `@@ FILE FUNCTION` above the changed lines",
            ),
            (
                "@@ a.rs other\n\n+ 2",
                "7: T1: added lines need an existing line next to them",
            ),
            (
                "@@ a.rs other\nfirst",
                "6: T1: each line must start with a space, - or +",
            ),
            ("@@ a.rs other", "3: T1 changes nothing"),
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
