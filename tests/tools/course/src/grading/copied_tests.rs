//! Detects graded tests that a student copied into `tests/mine.rs`, and copies of the testing lab's
//! referee in `src`.
//!
//! Students earn points when their own tests catch our bugs. The graded tests catch every bug, so a
//! copy of one must not count. Copying the book's examples is allowed. Likewise, the referee is the
//! part of the testing lab's tests that does what the students' checkers have to do.
//!
//! We compare tests by their *shingles*, which are overlapping runs of tokens. Comments, layout,
//! literals and variable names are ignored, so `w.run(ms(20))` and `world.run(ms(25))` both become
//! `_.run(ms(0))`.

use crate::submissions::skeleton::{OWN_TESTS, Work};
use crate::text::listed;
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::workbook::checksums;
use lab_source::rust_text;
use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;
use std::path::Path;

const SHINGLE_TOKENS: usize = 7;
/// A function is a copy if it has this share of a graded test's shingles.
const COPIED_PERCENT: usize = 80;
/// A test with fewer shingles can look like another one by chance. Only a literal copy of it
/// counts.
const MIN_SHINGLES: usize = 30;
/// Students solve the same problem as the referee, so they may well write one of its shorter
/// functions by themselves.
const MIN_REFEREE_SHINGLES: usize = 100;

/// The files among the graded tests that hold the book's examples.
const EXAMPLES: [&str; 2] = ["mine.rs", "own_tests.rs"];
/// The file among the graded tests that holds a referee.
const REFEREE: &str = "spoilers/referee.rs";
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
    tests: Vec<Fingerprint>,
    /// The referee's longer functions, if the lab has one.
    referee: Vec<Fingerprint>,
}

impl GradedTests {
    /// Reads the public tests under `dir`, which is `tests/graded/LAB`.
    pub fn read(dir: &Path) -> Result<GradedTests, Error> {
        let mut examples = Vec::new();
        let mut graded = Vec::new();
        let mut referee = Vec::new();
        let hidden = dir.join("hidden");
        for path in checksums::files_below(&[dir.to_path_buf()])? {
            if path.extension().is_none_or(|extension| extension != "rs")
                || path.starts_with(&hidden)
            {
                continue;
            }
            let text = read_text(&path)?;
            if path.ends_with(REFEREE) {
                let bodies = functions(&text).into_iter().map(|function| function.body);
                referee.extend(bodies.map(|body| text[body].to_string()));
            }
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
        let is_long = |function: &Fingerprint| function.shingles.len() >= MIN_REFEREE_SHINGLES;
        Ok(GradedTests {
            tests: graded.iter().map(fingerprint).collect(),
            referee: referee.iter().map(fingerprint).filter(is_long).collect(),
        })
    }

    /// Empties each copied function in the student's tests, so that the remaining tests still
    /// count. If the file includes other code, all of it is emptied. Returns a note if anything was
    /// removed.
    pub fn remove_from(&self, work: &mut Work) -> Option<String> {
        let bytes = work.files.get_mut(Path::new(OWN_TESTS))?;
        if includes_other_code(&String::from_utf8_lossy(bytes)) {
            *bytes = Vec::new();
            return Some(
                "tests/mine.rs includes a file other than the lab's `support`, so its tests earn \
                 no points"
                    .into(),
            );
        }

        let names = replace_copies(bytes, &self.tests, "");
        (!names.is_empty()).then(|| {
            let names = listed(&names);
            format!("copies of graded tests in tests/mine.rs earn no points: {names}")
        })
    }

    /// Makes each function in `src` that's a copy of the referee's panic, so that only the tests
    /// that need it fail. Returns a note if there are any.
    pub fn remove_referee_from(&self, work: &mut Work) -> Option<String> {
        if self.referee.is_empty() {
            return None;
        }

        let panic = "panic!(\"this function is a copy of the tests' checker\")";
        let mut names = Vec::new();
        for (path, bytes) in &mut work.files {
            if path.starts_with("src") {
                names.extend(replace_copies(bytes, &self.referee, panic));
            }
        }
        (!names.is_empty()).then(|| {
            let names = listed(&names);
            format!("copies of the tests' checker in src earn no points: {names}")
        })
    }
}

/// Puts `code` in place of the body of each function in `file` that's a copy of one of the
/// `originals`, and returns their names. The line numbers don't change.
fn replace_copies(file: &mut Vec<u8>, originals: &[Fingerprint], code: &str) -> Vec<String> {
    let mut text = String::from_utf8_lossy(file).into_owned();
    let mut copied = functions(&text);
    copied.retain(|function| is_copy(&text[function.body.clone()], originals));
    if copied.is_empty() {
        return Vec::new();
    }

    // Going backward keeps the remaining ranges valid.
    for function in copied.iter().rev() {
        let newlines = "\n".repeat(text[function.body.clone()].matches('\n').count());
        text.replace_range(function.body.clone(), &format!("{{{code}{newlines}}}"));
    }
    *file = text.into_bytes();
    copied.into_iter().map(|function| function.name).collect()
}

fn is_copy(body: &str, originals: &[Fingerprint]) -> bool {
    let tokens = rust_text::words(body).concat();
    let shingles = shingles(body);
    originals.iter().any(|original| {
        let total = original.shingles.len();
        let shared = original.shingles.intersection(&shingles).count();
        tokens == original.tokens
            || (total >= MIN_SHINGLES && 100 * shared >= COPIED_PERCENT * total)
    })
}

/// Returns true if `source` pulls in code with `include!` or `#[path]`, other than the graded
/// tests' helpers and the book's examples, or if it includes a binary file.
fn includes_other_code(source: &str) -> bool {
    let is_allowed = |path: &str| {
        let path = Path::new(path.trim_matches('"'));
        // The path has to reach a helper, and not leave it again like `support/../s1.rs`.
        let mut from_helper = path
            .iter()
            .skip_while(|part| !HELPERS.iter().any(|name| part == name));
        from_helper.next().is_some() && from_helper.all(|part| part != "..")
    };

    // These tests are linked with the reference, so the compiler can read its compiled library.
    let tokens = rust_text::words(source);
    tokens.contains(&"include_bytes")
        || tokens.windows(4).any(|window| match window {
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
    use std::fs;
    use std::path::PathBuf;

    fn workbook(path: &str) -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR"))
            .join("../../..")
            .join(path)
    }

    /// Returns the note, and what remains of `own_tests`.
    fn check(lab: &str, own_tests: &str) -> (Option<String>, String) {
        let graded = GradedTests::read(&workbook("tests/graded").join(lab)).unwrap();
        let mut work = work_with(OWN_TESTS, own_tests);
        (graded.remove_from(&mut work), only_file(work))
    }

    fn work_with(path: &str, text: &str) -> Work {
        Work {
            files: [(path.into(), text.into())].into(),
            handed_in: BTreeSet::new(),
            doubts: Vec::new(),
        }
    }

    fn only_file(work: Work) -> String {
        String::from_utf8(work.files.into_values().next().unwrap()).unwrap()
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

    /// Returns the note for a testing lab whose checker is `code`, and what remains of it.
    fn check_checker(code: &str) -> (Option<String>, String) {
        let graded = GradedTests::read(&workbook("tests/graded/testing")).unwrap();
        let mut work = work_with("src/checker.rs", code);
        (graded.remove_referee_from(&mut work), only_file(work))
    }

    #[test]
    fn a_disguised_referee_panics_and_real_checkers_stay() {
        let referee = read("tests/graded/testing/support/common/spoilers/referee.rs");
        let disguised = referee.replace("too_early", "soon").replace("says_", "is_");
        let (note, left) = check_checker(&disguised);
        assert!(note.unwrap().ends_with("points: lives, breaks"));
        assert!(!left.contains("soon") && left.contains("panic!"));

        let dirs = [
            "solutions/testing/src",
            "tests/proofs/labs/testing/variants",
        ];
        for file in checksums::files_below(&dirs.map(workbook)).unwrap() {
            let code = fs::read_to_string(&file).unwrap();
            assert_eq!(check_checker(&code), (None, code), "{file:?}");
        }
    }

    #[test]
    fn a_graded_file_cannot_be_included() {
        for line in [
            "#[path = \"../../../tests/graded/lock/s3_fencing.rs\"] mod mine;",
            "#[path = \"../../../tests/graded/lock/support/../s3_fencing.rs\"] mod mine;",
            "include!(concat!(\"../s3\", \"_fencing.rs\"));",
            "use std::include_bytes as read; const OURS: &[u8] = read!(\"libdist_lock.rlib\");",
        ] {
            assert_eq!(check("lock", line).1, "", "{line}");
        }
        let ordinary = "fn offsets_include_bytes_of_header() {}";
        assert_eq!(check("lock", ordinary).1, ordinary);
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
