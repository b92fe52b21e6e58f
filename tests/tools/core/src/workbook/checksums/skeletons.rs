//! Recognizes the files that a lab's directory started with in any release.
//!
//! A student submits a lab's directory without a list of hashes, and it may come from an earlier
//! release. With these hashes, a grader can still tell an untouched lab from a student's work.

use super::hash_of;
use crate::workbook::durable;
use lab_base::error::Error;
use lab_source::bundle::Release;
use lab_source::contents::{self, Files};
use std::collections::BTreeSet;
use std::path::Path;

const FILE: &str = "tests/earlier-skeletons.txt";

/// Hashes are truncated to this length, which is enough to notice a change.
const HASH_DIGITS: usize = 16;

/// A set of `(path, hash)` pairs. A path can have a different hash in each release.
pub struct Skeletons(BTreeSet<(String, String)>);

impl Skeletons {
    /// Reads the list of the workbook at `root`. A missing list counts as empty.
    pub fn read(root: &Path) -> Result<Skeletons, Error> {
        let path = root.join(FILE);
        super::parse(&path, &super::read_or_empty(&path)?).map(Skeletons)
    }

    /// Reads the list among the files of a release.
    pub fn from_release(release: &Files) -> Result<Skeletons, Error> {
        let bytes = release.get(FILE).map_or(&[][..], |file| &file.bytes);
        super::parse(Path::new(FILE), &String::from_utf8_lossy(bytes)).map(Skeletons)
    }

    /// Returns true if some release had a file with this hash at `path`.
    pub fn contains(&self, path: &str, hash: &str) -> bool {
        self.0.contains(&entry(path, hash))
    }
}

/// Adds today's skeletons to the list of the workbook at `root`.
///
/// They're derived from the references, so work in `labs` never gets into the list.
pub fn append(root: &Path) -> Result<(), Error> {
    let Skeletons(mut entries) = Skeletons::read(root)?;
    let release = Release::new(contents::of_folder(root).map_err(Error::file("read", root))?)?;
    for (path, file) in &release.files {
        let parts: Vec<&str> = path.split('/').collect();
        let is_starter = matches!(
            parts[..],
            [_, _, "src", ..] | [_, _, "tests", "mine.rs"] | [_, _, "Cargo.toml"]
        );
        if is_starter && release.is_learners(path) {
            entries.insert(entry(path, &hash_of(&file.bytes)));
        }
    }

    let lines = entries
        .iter()
        .map(|(path, hash)| format!("{hash}  {path}\n"));
    durable::replace(&root.join(FILE), lines.collect::<String>().as_bytes())
}

fn entry(path: &str, hash: &str) -> (String, String) {
    (path.to_string(), hash.chars().take(HASH_DIGITS).collect())
}
