//! Recognizes files from earlier releases that a workbook's own list of hashes doesn't cover.
//!
//! A workbook lists its files in `tests/release.sha256`, which is how an update finds the ones that
//! a new release has dropped. This second list only fills the gaps. It has the files that a
//! released commit didn't list, plus each lab's manifest, because a student submits a lab's
//! directory without any list. It doesn't grow when a release moves or removes files.
//!
//! A commit that was released without a list still has the previous release's. For such a commit,
//! we record the files that changed since then.

use super::{LAST_RELEASE, LIST, hash_of, is_hash_of};
use lab::archive::Files;
use lab::error::Error;
use lab::file_list::Hashes;
use std::collections::BTreeSet;
use std::path::Path;

/// The path of the list, which `cargo lab release` generates from the git history.
pub const FILE: &str = "tests/earlier-files.txt";

/// A list of each release's starter code, in the same format. A grader uses it to tell an untouched
/// lab from a student's work. It's separate because an update deletes the dropped files in
/// [`FILE`].
pub const SKELETONS: &str = "tests/earlier-skeletons.txt";

/// Hashes are truncated to this length, which is enough to notice a change.
const HASH_DIGITS: usize = 16;

/// A set of `(path, hash)` pairs. A path can have a different hash in each release. Reading a list
/// that doesn't exist gives an empty set.
#[derive(Default, PartialEq, Eq)]
pub struct Earlier(BTreeSet<(String, String)>);

impl Earlier {
    /// Reads [`FILE`] from the workbook at `root`.
    pub fn read(root: &Path) -> Result<Earlier, Error> {
        Earlier::read_file(&root.join(FILE))
    }

    pub fn read_file(path: &Path) -> Result<Earlier, Error> {
        Earlier::parse(path, &super::read_or_empty(path)?)
    }

    /// Reads [`FILE`] from the files of a release.
    pub fn from_release(release: &Files) -> Result<Earlier, Error> {
        let bytes = release.get(FILE).map_or(&[][..], |file| &file.bytes);
        Earlier::parse(Path::new(FILE), &String::from_utf8_lossy(bytes))
    }

    fn parse(path: &Path, text: &str) -> Result<Earlier, Error> {
        super::parse(path, text).map(Earlier)
    }

    /// Adds the entries that [`FILE`] needs for a released commit with these `files`.
    pub fn add(&mut self, files: &Files) -> Result<(), Error> {
        let listed = list_in(files, LIST)?;
        let last_release = if listed.is_empty() {
            list_in(files, LAST_RELEASE)?
        } else {
            Hashes::new()
        };

        for (path, file) in files {
            let is_needed = match path.split('/').collect::<Vec<_>>()[..] {
                ["labs", lab, "Cargo.toml"] if is_lab(files, lab) => true,
                // An update derives the skeleton from the workbook's reference.
                ["labs", lab, "src", ..] if is_lab(files, lab) => false,
                // An update leaves this directory alone.
                [".github", ..] => false,
                _ => match last_release.get(path) {
                    Some(hash) => !is_hash_of(hash, &file.bytes),
                    None => !listed.contains_key(path),
                },
            };
            if is_needed {
                self.0.insert(entry(path, &hash_of(&file.bytes)));
            }
        }
        Ok(())
    }

    /// Adds the entries that [`SKELETONS`] needs for a released commit with these `files`.
    pub fn add_skeletons(&mut self, files: &Files) {
        for (path, file) in files {
            if let ["labs", lab, "src", ..] | ["labs", lab, "tests", "mine.rs"] =
                path.split('/').collect::<Vec<_>>()[..]
                && is_lab(files, lab)
            {
                self.0.insert(entry(path, &hash_of(&file.bytes)));
            }
        }
    }

    /// Returns true if this list has the hash for this path.
    pub fn contains(&self, path: &str, hash: &str) -> bool {
        self.0.contains(&entry(path, hash))
    }

    /// Returns the paths in order. A path with several hashes is repeated.
    pub fn paths(&self) -> impl Iterator<Item = &String> {
        self.0.iter().map(|(path, _)| path)
    }

    /// Formats the list for writing to its file.
    pub fn text(&self) -> String {
        self.0
            .iter()
            .map(|(path, hash)| format!("{hash}  {path}\n"))
            .collect()
    }
}

/// Parses the list at `path` among `files`. A missing list counts as empty.
fn list_in(files: &Files, path: &str) -> Result<Hashes, Error> {
    let bytes = files.get(path).map_or(&[][..], |file| &file.bytes);
    super::parse(Path::new(path), &String::from_utf8_lossy(bytes))
}

fn is_lab(files: &Files, name: &str) -> bool {
    files.contains_key(&format!("tests/graded/{name}/lab.toml"))
}

fn entry(path: &str, hash: &str) -> (String, String) {
    (path.to_string(), hash.chars().take(HASH_DIGITS).collect())
}
