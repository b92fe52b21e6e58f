//! The files of earlier releases that a workbook's own list of hashes cannot identify.
//!
//! A workbook lists its files in `tests/release.sha256`, and so an update sees which of them a new release has dropped. This
//! second list has only the rest: the files that a released commit did not list, and each lab's manifest, because a student
//! hands in a lab's folder without any list. It does not grow when a release moves or removes files.
//!
//! A commit that was released without a list has the list of the release before it. Then the rest is what has changed since.

use super::{LAST_RELEASE, LIST, hash_of, is_hash_of};
use lab::archive::Files;
use lab::error::Error;
use lab::file_list::Hashes;
use std::collections::BTreeSet;
use std::path::Path;

/// `cargo lab release` writes it from the git history.
pub const FILE: &str = "tests/earlier-files.txt";

/// The labs' sources as each release handed them out, in the same format. With it, a grader tells an earlier release's untouched lab
/// from a student's work. The list stands apart, because an update removes the dropped files of [`FILE`].
pub const SKELETONS: &str = "tests/earlier-skeletons.txt";

/// The digits of a hash that the list keeps: enough to notice a change.
const HASH_DIGITS: usize = 16;

/// Pairs of a path and a hash. A path can have one hash for each release.
#[derive(Default, PartialEq, Eq)]
pub struct Earlier(BTreeSet<(String, String)>);

impl Earlier {
    /// The list of the workbook at `root`; empty if the workbook has none.
    pub fn read(root: &Path) -> Result<Earlier, Error> {
        Earlier::read_file(&root.join(FILE))
    }

    /// The list in this file; empty if there is no such file.
    pub fn read_file(path: &Path) -> Result<Earlier, Error> {
        Earlier::parse(path, &super::read_if_there(path)?)
    }

    /// The list among the files of a release; empty if the release has none.
    pub fn of(release: &Files) -> Result<Earlier, Error> {
        let bytes = release.get(FILE).map_or(&[][..], |file| &file.bytes);
        Earlier::parse(Path::new(FILE), &String::from_utf8_lossy(bytes))
    }

    fn parse(path: &Path, text: &str) -> Result<Earlier, Error> {
        super::parse(path, text).map(Earlier)
    }

    /// Adds what the list needs of a released commit, which has these files.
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
                // An update leaves this folder alone.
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

    /// Adds what [`SKELETONS`] needs of a released commit, which has these files.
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

    /// Whether an earlier release had a file with this hash at this path.
    pub fn has(&self, path: &str, hash: &str) -> bool {
        self.0.contains(&entry(path, hash))
    }

    /// The paths in order. A path with several hashes is repeated.
    pub fn paths(&self) -> impl Iterator<Item = &String> {
        self.0.iter().map(|(path, _)| path)
    }

    /// The content of the list's file.
    pub fn text(&self) -> String {
        self.0
            .iter()
            .map(|(path, hash)| format!("{hash}  {path}\n"))
            .collect()
    }
}

/// Empty if there is no such file.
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
