//! A fingerprint of what determines a class's points, apart from the lab, the stages and the seed
//! key.
//!
//! It's the same on every machine that has the same workbook, compiler and options. `merge` uses it
//! to check that its parts were graded alike, and `grade` to notice that a stored result is
//! outdated.

use crate::options::Grade;
use lab_base::error::Error;
use lab_core::workbook::{Workbook, checksums};
use lab_source::contents;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

const RELEASE: &str = "the release";
const COMPILER: &str = "the compiler";
/// The value for an option that wasn't given, or for an empty set of files.
const UNSET: &str = "none";

/// The code that runs and grades the tests. Even editing a comment in it changes the conditions.
const GRADER_SOURCES: [&str; 8] = [
    "labs/node",
    "labs/services",
    "tests/sim",
    "tests/tools/base/src",
    "tests/tools/core/src",
    "tests/tools/course/src",
    "tests/tools/grade/src",
    "tests/tools/source/src",
];

/// Maps the name of each condition to its value or to a hash of its files, as in
/// `"--tries": "last"`. The names are both stored and shown to the instructor.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Conditions {
    values: BTreeMap<String, String>,
}

impl Conditions {
    /// Computes this run's conditions. `dependencies` are the other labs whose references the lab
    /// is compiled with.
    ///
    /// The time limit isn't a condition, because it can't cost points. A student who reaches it is
    /// left for the instructor to decide.
    pub fn new(
        workbook: &Workbook,
        options: &Grade,
        dependencies: BTreeSet<String>,
        has_roster: bool,
    ) -> Result<Conditions, Error> {
        let root = &workbook.root;
        let grader_sources = checksums::files_below(&GRADER_SOURCES.map(|dir| root.join(dir)))?;

        let mut labs = dependencies;
        labs.insert(options.lab.clone());
        let dirs: Vec<PathBuf> = labs
            .iter()
            .map(|lab| workbook.solution_folder(lab))
            .collect();
        let solutions = checksums::files_below(&dirs)?;

        let tests = checksums::files_below(&[workbook.graded_folder(&options.lab)])?;
        let is_hidden =
            |file: &PathBuf| contents::is_hidden_test(file.strip_prefix(root).unwrap_or(file));
        let (hidden, graded) = tests.into_iter().partition(is_hidden);

        let names = options.names.as_ref().map_or(UNSET, |names| &names.text);
        let roster = if has_roster { "a roster" } else { UNSET };
        let entries = [
            (RELEASE, workbook.version()),
            (COMPILER, lab_grade::toolchain()),
            ("the simulator or the grader", hash(root, grader_sources)?),
            ("the reference solutions", hash(root, solutions)?),
            ("the graded tests", hash(root, graded)?),
            ("the hidden tests", hash(root, hidden)?),
            ("--tries", format!("{:?}", options.tries).to_lowercase()),
            ("--names", names.to_string()),
            ("--roster", roster.to_string()),
        ];
        let route = options.route.map(|route| ("--route", route.to_string()));
        Ok(Conditions {
            values: entries
                .into_iter()
                .chain(route)
                .map(|(name, value)| (name.to_string(), value))
                .collect(),
        })
    }

    /// Returns a short hash of the conditions and the seed key's ID, or `None` for results of
    /// release 0.1.0, which have no conditions.
    pub fn id(&self, seed_key_id: &str) -> Option<String> {
        if self.values.is_empty() {
            return None;
        }
        let text: String = self
            .values
            .iter()
            .flat_map(|(name, value)| [name, "\n", value, "\n"])
            .chain([seed_key_id])
            .collect();
        Some(short_hash(&text))
    }

    /// Returns an [`id`](Self::id) that ignores the options that only identify students.
    pub fn id_of_tests(&self, seed_key_id: &str) -> Option<String> {
        let mut tests = self.clone();
        tests
            .values
            .retain(|name, _| name != "--names" && name != "--roster");
        tests.id(seed_key_id)
    }

    /// Returns the value of an option such as `--names`, if it was set.
    pub fn option(&self, name: &str) -> Option<&String> {
        self.values.get(name).filter(|value| *value != UNSET)
    }

    /// Returns the output of `rustc --version`. Results of release 0.1.0 don't have it.
    pub fn compiler(&self) -> Option<&str> {
        self.values.get(COMPILER).map(String::as_str)
    }

    /// Describes each condition that differs, with both values. If the release differs, most other
    /// conditions do too, so we then only add the instructor's own choices: the options and the
    /// compiler.
    pub fn differences(&self, other: &Conditions) -> Vec<String> {
        let difference = |name: &str| {
            let unknown = if name == RELEASE { "0.1.0" } else { "unknown" };
            let ours = self.values.get(name);
            let theirs = other.values.get(name);
            let [a, b] = [ours, theirs].map(|value| value.map_or(unknown, String::as_str));
            (ours != theirs).then(|| format!("{name} ({a} and {b})"))
        };
        match difference(RELEASE) {
            Some(release) => {
                let is_choice = |name: &&String| {
                    (name.starts_with("--") || *name == COMPILER)
                        && other.values.contains_key(*name)
                };
                let choices = self
                    .values
                    .keys()
                    .filter(is_choice)
                    .filter_map(|name| difference(name));
                [release].into_iter().chain(choices).collect()
            }
            None => self
                .values
                .keys()
                .filter_map(|name| difference(name))
                .collect(),
        }
    }
}

/// Hashes the files' names and contents, in a way that doesn't depend on the operating system.
fn hash(root: &Path, files: Vec<PathBuf>) -> Result<String, Error> {
    let mut lines = Vec::new();
    for file in files {
        let bytes = fs::read(&file).map_err(Error::file("read", &file))?;
        let name = file.strip_prefix(root).unwrap_or(&file).to_string_lossy();
        lines.push(format!(
            "{} {}\n",
            name.replace('\\', "/"),
            checksums::hash_of(&bytes)
        ));
    }

    if lines.is_empty() {
        return Ok(UNSET.into());
    }
    lines.sort();
    Ok(short_hash(&lines.concat()))
}

fn short_hash(text: &str) -> String {
    checksums::hash_of(text.as_bytes())[..12].to_string()
}

#[cfg(test)]
mod tests {
    use super::{Conditions, RELEASE};

    fn conditions(release: &str, tries: &str) -> Conditions {
        let entries = [
            (RELEASE, release),
            ("the tests", release),
            ("--tries", tries),
        ];
        Conditions {
            values: entries
                .map(|(name, value)| (name.into(), value.into()))
                .into(),
        }
    }

    #[test]
    fn another_release_does_not_hide_a_changed_option() {
        assert_eq!(
            conditions("1", "best").differences(&conditions("2", "last")),
            ["the release (1 and 2)", "--tries (best and last)"]
        );
    }
}
