//! Detects graded tests that a student copied into `tests/mine.rs`.
//!
//! Students earn points when their own tests catch our bugs. The graded tests catch every bug, so a
//! copy of one must not count. Copying the book's examples is allowed.
//!
//! We compare tests by their *shingles*, which are overlapping runs of tokens. Comments, layout,
//! literals and variable names are ignored, so `w.run(ms(20))` and `world.run(ms(25))` both become
//! `_.run(ms(0))`.

use crate::submissions::skeleton::{OWN_TESTS, Work};
use crate::text::listed;
use lab::error::Error;
use lab::rust_text;
use lab_core::workbook::checksums;
use std::collections::BTreeSet;
use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;
use std::path::Path;

const SHINGLE_TOKENS: usize = 7;
/// A function is a copy if it has this share of a graded test's shingles.
const COPIED_PERCENT: usize = 80;
/// A test with fewer shingles can look like another one by chance. Only a literal copy of it
/// counts.
const MIN_SHINGLES: usize = 30;

/// The files among the graded tests that hold the book's examples.
const EXAMPLES: [&str; 2] = ["mine.rs", "own_tests.rs"];
/// The files and directories that a student's tests may include.
const HELPERS: [&str; 4] = ["support", "support.rs", "invariants", "own_tests.rs"];

pub struct Function {
    pub name: String,
    /// The byte range of the body, including its braces.
    body: Range<usize>,
    is_test: bool,
}

/// Returns the functions in `source` that have a `#[test]` attribute.
pub fn tests_in(source: &str) -> Vec<Function> {
    let mut tests = functions(source);
    tests.retain(|function| function.is_test);
    tests
}

fn functions(source: &str) -> Vec<Function> {
    let code = rust_text::code_only(source);
    let mut found = Vec::new();
    let mut previous_end = 0;
    for function in rust_text::functions(source) {
        let preamble = code.get(previous_end..function.start).unwrap_or_default();
        previous_end = function.end;

        let signature = &source[function.start + "fn".len()..];
        let name = signature.split(['(', '<']).next().unwrap_or_default();
        if let Some((start, end)) = function.body {
            found.push(Function {
                name: name.trim().to_string(),
                body: start..end,
                is_test: preamble.contains("#[test]"),
            });
        }
    }
    found
}

/// Returns the hashes of the shingles of a function's body.
fn shingles(body: &str) -> BTreeSet<u64> {
    let mut tokens = rust_text::words(body);
    // A formatter can add or remove trailing commas, and the braces around a closure's body.
    tokens.retain(|token| ![",", "{", "}", ";"].contains(token));

    let normalize = |i: usize| {
        let token = tokens[i];
        let is_call = matches!(tokens.get(i + 1), Some(&("(" | "!")));
        match token.chars().next() {
            Some('"') => "\"",
            Some('0'..='9') => "0",
            Some('a'..='z' | '_') if !is_call => "_",
            _ => token,
        }
    };
    let normalized: Vec<&str> = (0..tokens.len()).map(normalize).collect();

    let hash = |shingle: &[&str]| {
        let mut hasher = DefaultHasher::new();
        shingle.hash(&mut hasher);
        hasher.finish()
    };
    normalized.windows(SHINGLE_TOKENS).map(hash).collect()
}

struct Fingerprint {
    /// The body's tokens, concatenated, for detecting a literal copy.
    tokens: String,
    /// The body's shingles, except for those that the book's examples have too.
    shingles: BTreeSet<u64>,
}

/// The graded tests of one lab.
pub struct GradedTests {
    fingerprints: Vec<Fingerprint>,
}

impl GradedTests {
    /// Reads the public tests under `dir`, which is `tests/graded/LAB`.
    pub fn read(dir: &Path) -> Result<GradedTests, Error> {
        let mut examples = Vec::new();
        let mut graded = Vec::new();
        let hidden = dir.join("hidden");
        for path in checksums::files_below(&[dir.to_path_buf()])? {
            if path.extension().is_none_or(|extension| extension != "rs")
                || path.starts_with(&hidden)
            {
                continue;
            }
            let text = fs::read_to_string(&path).map_err(Error::file("read", &path))?;
            let bodies = tests_in(&text)
                .into_iter()
                .map(|test| text[test.body].to_string());
            if EXAMPLES.iter().any(|name| path.ends_with(name)) {
                examples.extend(bodies);
            } else {
                graded.extend(bodies);
            }
        }

        let allowed: BTreeSet<u64> = examples.iter().flat_map(|body| shingles(body)).collect();
        graded.retain(|body| !examples.contains(body));
        let fingerprint = |body: &String| Fingerprint {
            tokens: rust_text::words(body).concat(),
            shingles: &shingles(body) - &allowed,
        };
        Ok(GradedTests {
            fingerprints: graded.iter().map(fingerprint).collect(),
        })
    }

    /// Empties each copied function in the student's tests, so that the remaining tests still
    /// count. If the file includes other code, all of it is emptied. Returns a note if anything was
    /// removed.
    pub fn remove_from(&self, work: &mut Work) -> Option<String> {
        let bytes = work.files.get_mut(Path::new(OWN_TESTS))?;
        let mut text = String::from_utf8_lossy(bytes).into_owned();
        if includes_other_code(&text) {
            *bytes = Vec::new();
            return Some(
                "tests/mine.rs includes a file other than the lab's `support`, so its tests earn \
                 no points"
                    .into(),
            );
        }

        let mut copied = functions(&text);
        copied.retain(|function| self.is_copy(&text[function.body.clone()]));
        if copied.is_empty() {
            return None;
        }

        // Going backward keeps the remaining ranges valid.
        for function in copied.iter().rev() {
            let newlines = "\n".repeat(text[function.body.clone()].matches('\n').count());
            text.replace_range(function.body.clone(), &format!("{{{newlines}}}"));
        }
        *bytes = text.into_bytes();

        let names: Vec<&str> = copied
            .iter()
            .map(|function| function.name.as_str())
            .collect();
        let names = listed(&names);
        Some(format!(
            "copies of graded tests in tests/mine.rs earn no points: {names}"
        ))
    }

    fn is_copy(&self, body: &str) -> bool {
        let tokens = rust_text::words(body).concat();
        let shingles = shingles(body);
        self.fingerprints.iter().any(|original| {
            let total = original.shingles.len();
            let shared = original.shingles.intersection(&shingles).count();
            tokens == original.tokens
                || (total >= MIN_SHINGLES && 100 * shared >= COPIED_PERCENT * total)
        })
    }
}

/// Returns true if `source` pulls in code with `include!` or `#[path]`, other than the graded
/// tests' helpers and the book's examples.
fn includes_other_code(source: &str) -> bool {
    let is_allowed = |path: &str| {
        let path = Path::new(path.trim_matches('"'));
        // The path has to reach a helper, and not leave it again like `support/../s1.rs`.
        let mut from_helper = path
            .iter()
            .skip_while(|part| !HELPERS.iter().any(|name| part == name));
        from_helper.next().is_some() && from_helper.all(|part| part != "..")
    };

    rust_text::words(source)
        .windows(4)
        .any(|window| match window {
            ["include", "!", _, path] | ["[", "path", "=", path] => !is_allowed(path),
            // This form occurs in `cfg_attr`. The extension rules out a named argument of
            // `format!`.
            [",", "path", "=", path] => path.ends_with(".rs\"") && !is_allowed(path),
            _ => false,
        })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::PathBuf;

    fn workbook(path: &str) -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR"))
            .join("../../..")
            .join(path)
    }

    /// Returns the note, and what remains of `own_tests`.
    fn check(lab: &str, own_tests: &str) -> (Option<String>, String) {
        let graded = GradedTests::read(&workbook("tests/graded").join(lab)).unwrap();
        let mut work = Work {
            files: [(OWN_TESTS.into(), own_tests.into())].into(),
            handed_in: BTreeSet::new(),
            doubts: Vec::new(),
        };
        let note = graded.remove_from(&mut work);
        let text = work.files.into_values().next().unwrap();
        (note, String::from_utf8(text).unwrap())
    }

    fn read(path: &str) -> String {
        fs::read_to_string(workbook(path)).unwrap()
    }

    #[test]
    fn a_disguised_copy_is_emptied_and_an_own_test_stays() {
        let stage = checksums::files_below(&[workbook("tests/graded/lock/s3_fencing")]).unwrap();
        let stage = stage.iter().map(|file| fs::read_to_string(file).unwrap());
        let copy = stage
            .collect::<String>()
            .replace("fn ", "fn my_")
            .replace("|w|", "|world| // mine\n")
            .replace("(w,", "(world,")
            .replace(" w.", " world.")
            .replace("ms(20)", "ms(25)")
            .replace("D-I2 Fencing", "mine");
        let own = read("tests/graded/lock/mine.rs");
        let (note, left) = check("lock", &format!("{own}{copy}"));
        assert!(note.unwrap().contains("earn no points: my_"));
        assert!(left.starts_with(&own));
        let tests = tests_in(&left[own.len()..]);
        let long = |test: &&Function| shingles(&left[own.len()..][test.body.clone()]).len() > 60;
        assert_eq!(tests.iter().filter(long).count(), 0);
    }

    #[test]
    fn a_graded_file_cannot_be_included() {
        for line in [
            "#[path = \"../../../tests/graded/lock/s3_fencing.rs\"] mod mine;",
            "#[path = \"../../../tests/graded/lock/support/../s3_fencing.rs\"] mod mine;",
            "include!(concat!(\"../s3\", \"_fencing.rs\"));",
        ] {
            assert_eq!(check("lock", line).1, "", "{line}");
        }
        let helpers = "#[path = \"../../../tests/graded/lock/support.rs\"] mod support;";
        assert_eq!(check("lock", helpers).0, None);
    }

    #[test]
    fn an_include_is_found_before_broken_text_with_wide_characters() {
        let include = "include!(\"../s3_fencing.rs\");";
        for broken in ["\"\\é", "'\\→'", "'é", "r#\"é\"", "/*é*", "→→'é'→"] {
            let (_, left) = check("lock", &format!("{include}{broken}"));
            assert_eq!(left, "", "{broken}");
        }
    }

    #[test]
    fn examples_and_independently_written_tests_are_not_flagged() {
        for lab in ["lock", "raft", "cache", "hash-ring"] {
            let first = read(&format!("tests/graded/{lab}/mine.rs"));
            let written = read(&format!("tests/proofs/scripts/install/{lab}.rs"));
            assert_eq!(check(lab, &(first + &written)).0, None, "{lab}");
        }
        assert_eq!(
            check("lock", &read("tests/graded/lock/own_tests.rs")).0,
            None
        );
    }
}
