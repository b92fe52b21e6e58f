//! Parses and applies the diffs that describe a planted mistake.
//!
//! A hunk's header says where to look. A page that readers see uses a unified diff's headers, and
//! other files name a file in `src` and optionally a function:
//!
//! ```text
//! --- a/solutions/toy/src/counter.rs
//! +++ b/solutions/toy/src/counter.rs
//! @@ -12,5 +12,6 @@                     or     @@ counter.rs Counter::add
//! ```
//!
//! A diff should keep working as the reference solution changes. We therefore find a hunk by its
//! text, and only use a line number to choose among several matches. If there's no line number, or
//! the text isn't there, we ignore comments and formatting, and the code has to match exactly once.

use crate::text::edit::{Edit, Mark, Tokens, split_into_runs};
use crate::text::function_path;
use lab_base::portable::slashed;
use lab_source::skeleton::Sources;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

pub struct Patch {
    hunks: Vec<Hunk>,
}

/// Where a hunk applies.
#[derive(Clone)]
struct Location {
    file: PathBuf,
    function: Option<String>,
    /// The 0-based start line, according to a unified diff's header.
    line: Option<usize>,
}

struct Hunk {
    location: Location,
    /// Context and removed lines.
    old: Vec<String>,
    /// Context and added lines.
    new: Vec<String>,
    edit: Edit,
    changed_lines: usize,
}

/// A line number, counted from 1, and a message.
pub type ParseError = (usize, String);

impl Patch {
    /// Parses a diff. The paths in a unified diff start with `prefix`, such as `solutions/lock`, and
    /// are made relative to it.
    pub fn parse(text: &str, prefix: &str) -> Result<Patch, ParseError> {
        let lines: Vec<(&str, usize)> = text.lines().zip(1..).collect();
        let is_header = |line: &str| line.starts_with("@@ ") || line.starts_with("--- ");
        let mut hunks = Vec::new();
        let mut file = None;
        for section in lines.chunk_by(|_, (next, _)| !is_header(next)) {
            let ((header, number), body) = (section[0], &section[1..]);
            let fail = |message: &str| (number, message.to_string());

            if let Some(old) = header.strip_prefix("--- ") {
                file = Some(parse_path(old, body, prefix).ok_or_else(|| {
                    fail(&format!(
                        "expected `--- a/{prefix}/…` and `+++ b/{prefix}/…` with the same path"
                    ))
                })?);
            } else if let Some(numbers) = header.strip_prefix("@@ -") {
                let line = numbers
                    .split([',', ' '])
                    .next()
                    .and_then(|line| line.parse::<usize>().ok());
                let line =
                    line.ok_or_else(|| fail("expected a hunk header such as `@@ -12,5 +12,6 @@`"))?;
                let location = Location {
                    file: file
                        .clone()
                        .ok_or_else(|| fail("a hunk before any `---` line"))?,
                    function: None,
                    line: Some(line.saturating_sub(1)),
                };
                hunks.push(Hunk::parse(location, body, number)?);
            } else {
                let location = parse_location(header)
                    .ok_or_else(|| fail("expected `@@ FILE FUNCTION` above the changed lines"))?;
                // Here an empty line separates two changes.
                for change in body.split(|(line, _)| line.is_empty()) {
                    if let Some((_, first)) = change.first() {
                        hunks.push(Hunk::parse(location.clone(), change, *first)?);
                    }
                }
            }
        }

        if hunks.is_empty() {
            return Err((1, "the diff changes nothing".into()));
        }
        Ok(Patch { hunks })
    }

    /// Counts the changed lines. A removed line and its replacement count as one.
    pub fn changed_lines(&self) -> usize {
        self.hunks.iter().map(|hunk| hunk.changed_lines).sum()
    }

    /// Applies the patch in place. An error says what didn't match, and may leave `sources` partly
    /// patched.
    pub fn apply(&self, sources: &mut Sources) -> Result<(), String> {
        for hunk in &self.hunks {
            let file = &hunk.location.file;
            let Some(text) = sources.get_mut(file) else {
                return Err(format!("there is no {}", slashed(file)));
            };
            *text = hunk.apply(text)?;
        }
        Ok(())
    }

    /// Returns true if every hunk matches `sources` exactly, including comments.
    pub fn matches_exactly(&self, sources: &Sources) -> bool {
        self.hunks.iter().all(|hunk| {
            let text = sources.get(&hunk.location.file).map_or("", String::as_str);
            !hunk
                .exact_matches(&text.lines().collect::<Vec<_>>())
                .is_empty()
        })
    }

    /// Returns the files that the patch changes.
    pub fn paths(&self) -> impl Iterator<Item = &Path> {
        let files = self.hunks.iter().map(|hunk| hunk.location.file.as_path());
        files.collect::<BTreeSet<_>>().into_iter()
    }
}

/// Returns the path that both file headers name, relative to `prefix`. `rest` has the `+++` line.
fn parse_path(old: &str, rest: &[(&str, usize)], prefix: &str) -> Option<PathBuf> {
    let [(new, _)] = rest else {
        return None;
    };
    let path = old.trim_end().strip_prefix("a/")?;
    if new.trim_end().strip_prefix("+++ b/")? != path {
        return None;
    }
    let inside = path.strip_prefix(prefix)?.strip_prefix('/')?;
    Some(PathBuf::from(inside))
}

/// Parses `@@ FILE [FUNCTION]`.
fn parse_location(header: &str) -> Option<Location> {
    let mut words = header.strip_prefix("@@ ")?.split_whitespace();
    Some(Location {
        file: Path::new("src").join(words.next()?),
        function: words.next().map(String::from),
        line: None,
    })
}

impl Hunk {
    /// Parses a hunk's numbered `lines`. An error about all of them is reported at `start`.
    fn parse(
        location: Location,
        lines: &[(&str, usize)],
        start: usize,
    ) -> Result<Hunk, ParseError> {
        let marked = lines
            .iter()
            .map(|(line, number)| Mark::split(line).ok_or(*number))
            .collect::<Result<Vec<_>, _>>()
            .map_err(|number| {
                (
                    number,
                    "each line of a hunk must start with a space, - or +".into(),
                )
            })?;
        let edit = Edit::new(marked.iter().copied());
        if edit.matches_anywhere() {
            return Err((
                start,
                "added lines need an existing line of code next to them".into(),
            ));
        }

        let without = |mark: Mark| -> Vec<String> {
            marked
                .iter()
                .filter(|(kind, _)| *kind != mark)
                .map(|(_, code)| code.to_string())
                .collect()
        };
        let changed_lines = split_into_runs(&marked).map(|run| {
            let count = |wanted| run.iter().filter(|(mark, _)| *mark == wanted).count();
            std::cmp::max(count(Mark::Removed), count(Mark::Added))
        });
        Ok(Hunk {
            location,
            old: without(Mark::Added),
            new: without(Mark::Removed),
            changed_lines: changed_lines.sum(),
            edit,
        })
    }

    /// Returns the index of the first line of each place where the hunk's text is in `lines`.
    fn exact_matches(&self, lines: &[&str]) -> Vec<usize> {
        (0..)
            .zip(lines.windows(self.old.len()))
            .filter(|(_, window)| *window == self.old)
            .map(|(start, _)| start)
            .collect()
    }

    fn apply(&self, text: &str) -> Result<String, String> {
        let Some(line) = self.location.line else {
            return self.apply_by_tokens(text);
        };
        let lines: Vec<&str> = text.lines().collect();
        let matches = self.exact_matches(&lines);
        let start = match matches[..] {
            [] => return self.apply_by_tokens(text),
            [only] => only,
            _ if matches.contains(&line) => line,
            _ => return Err(self.ambiguity_error(matches.len())),
        };

        let new = self.new.iter().map(String::as_str);
        let before = lines[..start].iter().copied();
        let after = lines[start + self.old.len()..].iter().copied();
        let all: Vec<&str> = before.chain(new).chain(after).collect();
        Ok(all.join("\n") + "\n")
    }

    /// Applies the hunk by matching only its code.
    fn apply_by_tokens(&self, text: &str) -> Result<String, String> {
        let location = self.describe_location();
        let scopes = match &self.location.function {
            None => std::iter::once(0..text.len()).collect(),
            Some(path) => function_path::named(text, path),
        };
        if scopes.is_empty() {
            return Err(format!("there is no {location}"));
        }

        let tokens = Tokens::new(text);
        let matches: Vec<usize> = scopes
            .iter()
            .flat_map(|scope| self.edit.find_matches(&tokens, scope))
            .collect();
        match matches[..] {
            [only] => Ok(self.edit.apply(&tokens, only)),
            [] => Err(match self.edit.missing_line(&tokens, &scopes) {
                Some(line) => format!("{location} has no line `{line}`"),
                None => format!(
                    "{location} has the lines of `{}`, but not consecutively",
                    self.summary()
                ),
            }),
            _ => Err(self.ambiguity_error(matches.len())),
        }
    }

    fn describe_location(&self) -> String {
        let file = slashed(&self.location.file);
        match &self.location.function {
            Some(path) => format!("`{path}` in {file}"),
            None => file,
        }
    }

    /// Returns the hunk's first line, to tell it from the other hunks.
    fn summary(&self) -> String {
        format!("{}…", self.old.first().map_or("", |line| line.trim()))
    }

    fn ambiguity_error(&self, matches: usize) -> String {
        format!(
            "in {}, `{}` fits {matches} places: add a neighboring line as context",
            self.describe_location(),
            self.summary()
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DIFF: &str = "--- a/solutions/toy/src/lib.rs\n+++ b/solutions/toy/src/lib.rs\n\
        @@ -2,3 +2,3 @@\n two\n-three\n+THREE\n four\n";

    fn apply(diff: &str, text: &str) -> Result<String, String> {
        let patch = Patch::parse(diff, "solutions/toy")
            .map_err(|(line, message)| format!("{line}: {message}"))?;
        let mut sources = Sources::from([(PathBuf::from("src/lib.rs"), text.to_string())]);
        patch.apply(&mut sources)?;
        Ok(sources.remove(Path::new("src/lib.rs")).unwrap())
    }

    #[test]
    fn a_hunk_is_found_by_its_text() {
        assert_eq!(
            apply(DIFF, "one\ntwo\nthree\nfour\n").unwrap(),
            "one\ntwo\nTHREE\nfour\n"
        );
        assert_eq!(
            apply(DIFF, "0\n1\ntwo\nthree\nfour\n").unwrap(),
            "0\n1\ntwo\nTHREE\nfour\n"
        );
    }

    #[test]
    fn comments_and_line_numbers_may_change() {
        let patch = DIFF.replace(" two\n", " // 1.5\n two\n");
        let text = "one\ntwo // 2\n// 2.5\nthree // 3\nfour\n";
        assert_eq!(
            apply(&patch, text).unwrap(),
            "one\ntwo // 2\n// 2.5\nTHREE\nfour\n"
        );
        let matches_exactly = |text: &str| {
            let sources = Sources::from([(PathBuf::from("src/lib.rs"), text.to_string())]);
            Patch::parse(DIFF, "solutions/toy")
                .unwrap()
                .matches_exactly(&sources)
        };
        assert!(matches_exactly("0\n1\ntwo\nthree\nfour\n"));
        assert!(!matches_exactly(text));
    }

    #[test]
    fn comments_distinguish_between_matches_with_the_same_code() {
        let patch = DIFF.replace(" two\n-three\n+THREE\n four\n", " }\n+new\n // b\n");
        let text = "x\n}\n// a\n}\n// b\n";
        assert_eq!(apply(&patch, text).unwrap(), "x\n}\n// a\n}\nnew\n// b\n");
        // The line number would choose the wrong one.
        let error = apply(&patch, &text.replace("// b", "// c")).unwrap_err();
        assert!(error.contains("fits 2 places"), "{error}");
    }

    #[test]
    fn the_error_names_the_missing_line() {
        let error = apply(DIFF, "one\ntwo\nfour\n").unwrap_err();
        assert_eq!(error, "src/lib.rs has no line `three`");
    }

    #[test]
    fn the_line_number_decides_between_two_matches() {
        let twice = "x\ntwo\nthree\nfour\ntwo\nthree\nfour\n";
        assert_eq!(
            apply(DIFF, twice).unwrap(),
            "x\ntwo\nTHREE\nfour\ntwo\nthree\nfour\n"
        );
        let error = apply(&DIFF.replace("-2,", "-3,"), twice).unwrap_err();
        assert!(error.contains("fits 2 places"), "{error}");
    }

    #[test]
    fn a_replaced_line_counts_once() {
        let patch = Patch::parse(DIFF, "solutions/toy").unwrap();
        assert_eq!(patch.changed_lines(), 1);
    }

    #[test]
    fn a_path_outside_the_prefix_is_rejected() {
        assert!(
            apply(&DIFF.replace("toy", "raft"), "")
                .unwrap_err()
                .starts_with("1: ")
        );
    }

    #[test]
    fn a_line_that_starts_with_a_typographic_dash_is_rejected() {
        let error = apply(&DIFF.replace("-three", "–three"), "").unwrap_err();
        assert!(error.starts_with("5: each line of a hunk"), "{error}");
    }
}
