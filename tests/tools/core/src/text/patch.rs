//! Parses and applies unified diffs.
//!
//! A bug's diff should keep working as the reference solution changes. We therefore find a hunk by
//! its text, and only use its line number to choose among several matches. If the text isn't there,
//! we ignore comments and formatting, and then the code has to match exactly once.
//! [`Patch::matches_exactly`] tells whether a diff still matches without that fallback.

use crate::text::edit::{Edit, Mark, Tokens, split_into_runs};
use lab::skeleton::Sources;
use std::path::{Path, PathBuf};

pub struct Patch {
    files: Vec<FilePatch>,
}

struct FilePatch {
    path: PathBuf,
    hunks: Vec<Hunk>,
}

struct Hunk {
    /// The 0-based start line, according to the header.
    line: usize,
    /// Context and removed lines.
    old: Vec<String>,
    /// Context and added lines.
    new: Vec<String>,
    edit: Edit,
    changed_lines: usize,
}

impl Patch {
    /// Parses a diff whose paths start with `prefix`, such as `solutions/lock`, and makes them
    /// relative to it. An error has a 1-based line number in `text` and a message.
    pub fn parse(text: &str, prefix: &str) -> Result<Patch, (usize, String)> {
        let mut files: Vec<FilePatch> = Vec::new();
        let lines: Vec<&str> = text.lines().collect();
        let mut index = 0;
        while let Some(line) = lines.get(index) {
            let fail = |message: &str| Err((index + 1, message.to_string()));
            if let Some(old) = line.strip_prefix("--- ") {
                let new = lines
                    .get(index + 1)
                    .and_then(|line| line.strip_prefix("+++ "));
                let Some(path) = new.and_then(|new| parse_path(old, new, prefix)) else {
                    return fail(&format!(
                        "expected `--- a/{prefix}/…` and `+++ b/{prefix}/…` with the same path"
                    ));
                };
                files.push(FilePatch {
                    path,
                    hunks: Vec::new(),
                });
                index += 2;
            } else if line.starts_with("@@ ") {
                let Some(file) = files.last_mut() else {
                    return fail("a hunk before any `---` line");
                };
                let (hunk, end) = parse_hunk(&lines, index)?;
                file.hunks.push(hunk);
                index = end;
            } else {
                return fail("expected `---`, `@@` or a line of a hunk");
            }
        }

        if files.iter().all(|file| file.hunks.is_empty()) {
            return Err((1, "the diff has no hunk".into()));
        }
        Ok(Patch { files })
    }

    /// Counts the changed lines. A removed line and its replacement count as one.
    pub fn changed_lines(&self) -> usize {
        self.files
            .iter()
            .flat_map(|file| &file.hunks)
            .map(|hunk| hunk.changed_lines)
            .sum()
    }

    /// Applies the patch in place. An error says what didn't match, and may leave `sources` partly
    /// patched.
    pub fn apply(&self, sources: &mut Sources) -> Result<(), String> {
        for file in &self.files {
            let Some(text) = sources.get_mut(&file.path) else {
                return Err(format!("there is no {}", file.path.display()));
            };
            for hunk in &file.hunks {
                *text = hunk.apply(text, &file.path)?;
            }
        }
        Ok(())
    }

    /// Returns true if every hunk matches `sources` exactly, including comments.
    pub fn matches_exactly(&self, sources: &Sources) -> bool {
        self.files.iter().all(|file| {
            let text = sources.get(&file.path).map_or("", String::as_str);
            let lines: Vec<&str> = text.lines().collect();
            file.hunks.iter().all(|hunk| {
                lines
                    .windows(hunk.old.len())
                    .any(|window| window == hunk.old)
            })
        })
    }

    /// Returns the files that the patch changes.
    pub fn paths(&self) -> impl Iterator<Item = &Path> {
        self.files.iter().map(|file| file.path.as_path())
    }
}

/// Returns the path that both file headers name, relative to `prefix`.
fn parse_path(old: &str, new: &str, prefix: &str) -> Option<PathBuf> {
    let path = old.trim_end().strip_prefix("a/")?;
    if new.trim_end().strip_prefix("b/")? != path {
        return None;
    }
    let inside = path.strip_prefix(prefix)?.strip_prefix('/')?;
    Some(PathBuf::from(inside))
}

/// Parses the hunk whose `@@` line is at index `header`. Also returns the index after its end.
fn parse_hunk(lines: &[&str], header: usize) -> Result<(Hunk, usize), (usize, String)> {
    let Some(line) = parse_start_line(lines[header]) else {
        return Err((
            header + 1,
            "expected a hunk header such as `@@ -12,5 +12,6 @@`".into(),
        ));
    };

    let body = lines[header + 1..]
        .iter()
        .take_while(|line| !line.starts_with("@@ ") && !line.starts_with("--- "));
    let mut marked = Vec::new();
    for (line, line_number) in body.zip(header + 2..) {
        let Some(part) = Mark::split(line) else {
            return Err((
                line_number,
                "each line of a hunk must start with a space, - or +".into(),
            ));
        };
        marked.push(part);
    }

    let edit = Edit::new(marked.iter().copied());
    if edit.matches_anywhere() {
        return Err((
            header + 1,
            "a hunk without context could match anywhere: add a line of code".into(),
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
    let hunk = Hunk {
        line: line.saturating_sub(1),
        old: without(Mark::Added),
        new: without(Mark::Removed),
        changed_lines: changed_lines.sum(),
        edit,
    };
    Ok((hunk, header + 1 + marked.len()))
}

fn parse_start_line(header: &str) -> Option<usize> {
    let numbers = header.strip_prefix("@@ -")?;
    numbers.split([',', ' ']).next()?.parse().ok()
}

impl Hunk {
    fn apply(&self, text: &str, path: &Path) -> Result<String, String> {
        let lines: Vec<&str> = text.lines().collect();
        let matches: Vec<usize> = (0..)
            .zip(lines.windows(self.old.len()))
            .filter(|(_, window)| *window == self.old)
            .map(|(start, _)| start)
            .collect();
        let start = match matches[..] {
            [] => return self.apply_by_tokens(text, path),
            [only] => only,
            _ if matches.contains(&self.line) => self.line,
            _ => return Err(self.ambiguity_error(path, matches.len())),
        };

        let new = self.new.iter().map(String::as_str);
        let before = lines[..start].iter().copied();
        let after = lines[start + self.old.len()..].iter().copied();
        let all: Vec<&str> = before.chain(new).chain(after).collect();
        Ok(all.join("\n") + "\n")
    }

    /// Applies the hunk by matching only its code, for when comments or formatting have changed.
    fn apply_by_tokens(&self, text: &str, path: &Path) -> Result<String, String> {
        let source = Tokens::new(text);
        let everywhere = 0..text.len();
        match self.edit.find_matches(&source, &everywhere)[..] {
            [only] => Ok(self.edit.apply(&source, only)),
            [] => Err(match self.edit.missing_line(&source, &[everywhere]) {
                Some(line) => format!("{} has no line `{line}`", path.display()),
                None => format!(
                    "{} has all lines of the hunk at line {}, but not in this order",
                    path.display(),
                    self.line + 1
                ),
            }),
            ref several => Err(self.ambiguity_error(path, several.len())),
        }
    }

    fn ambiguity_error(&self, path: &Path, matches: usize) -> String {
        format!(
            "{}: the hunk at line {} fits {matches} places: give it more context",
            path.display(),
            self.line + 1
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
