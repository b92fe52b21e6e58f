//! Finds the files that the user has changed, by comparing their hashes with a list.
//!
//! A release lists its hashes in [`LIST`], with a `HASH  PATH` line for each file. This detects
//! accidents rather than cheating, because a student who edits a test can edit the list too. An
//! instructor grades with their own copy.

pub mod skeletons;
pub mod version;

use crate::workbook::Workbook;
use crate::workbook::durable;
use lab_base::error::Error;
use lab_base::portable::read_text;
pub use lab_base::root::{HANDED_OUT, is_handed_out};
use lab_source::contents;
pub use lab_source::file_list::LIST;
use lab_source::file_list::{self, Hashes};
use skeletons::Skeletons;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// The directories that a learner isn't asked to edit.
const PROVIDED_DIRS: [&str; 5] = [
    "tests",
    "solutions",
    "labs/node",
    "labs/servers",
    "labs/services",
];

/// The files that configure cargo. Each of them could replace the tests or the simulator with other
/// code.
const CARGO_CONFIG_FILES: [&str; 4] = [
    "Cargo.toml",
    "build.rs",
    ".cargo/config",
    ".cargo/config.toml",
];

/// The previous release's list. If a file differs from it, we may have changed the file ourselves.
pub const LAST_RELEASE: &str = "tests/last-release.sha256";

/// The only record of the released commits. Each line looks like `40ba3967 0.1.0`.
pub const RELEASES: &str = "tests/releases.txt";

/// Releases up to 0.2.0 include this file, but don't list it.
const UNLISTED_LEGACY_FILE: &str = "tests/proofs/labs/recorded.toml";

/// Returns true if the file can affect a test result and isn't the learner's to edit. Other files
/// are listed so that an update can tell whether the learner changed them.
fn affects_results(path: &str) -> bool {
    let in_labs = path.strip_prefix("labs/");
    let in_lab = in_labs
        .and_then(|path| path.split_once('/'))
        .map(|(_lab, file)| file);
    let mut names = [Some(path), in_labs, in_lab].into_iter().flatten();
    is_provided(path) || names.any(|name| CARGO_CONFIG_FILES.contains(&name))
}

/// Returns true if the file is in a directory that a learner isn't asked to edit.
fn is_provided(path: &str) -> bool {
    PROVIDED_DIRS
        .iter()
        .any(|dir| Path::new(path).starts_with(dir))
}

/// Returns false for a clone or a download between two releases.
pub fn has_list(root: &Path) -> bool {
    root.join(LIST).is_file()
}

/// Reads the list of the workbook at `root`. A missing list counts as empty.
pub fn listed(root: &Path) -> Result<Hashes, Error> {
    read_list(&root.join(LIST))
}

/// Reads the list at `path`. A missing list counts as empty.
pub fn read_list(path: &Path) -> Result<Hashes, Error> {
    parse(path, &read_or_empty(path)?)
}

/// Returns true if the `listed` hash matches `bytes`. Up to release 0.2.0, lists used [`hash_of`]
/// even for binary files.
pub fn is_hash_of(listed: &str, bytes: &[u8]) -> bool {
    listed == hash_of(bytes) || listed == file_list::hash(bytes)
}

/// Reads a text file, or returns an empty string if it doesn't exist.
pub fn read_or_empty(path: &Path) -> Result<String, Error> {
    if path.is_file() {
        read_text(path)
    } else {
        Ok(String::new())
    }
}

/// Returns the sorted paths of the provided files and cargo settings that we know the user has
/// changed, added or removed. Between releases there's no list, so we don't know of any.
pub fn changed(workbook: &Workbook) -> Result<Vec<String>, Error> {
    let root = &workbook.root;
    if has_list(root) {
        let mut before = listed(root)?;
        before.retain(|path, _| affects_results(path));
        differing(workbook, &before, &hashes_affecting_results(root)?)
    } else if is_handed_out(root) {
        // Every handout comes with a list, so someone must have removed it.
        Ok(vec![LIST.to_string()])
    } else {
        Ok(Vec::new())
    }
}

/// Returns every file that differs from the list, even if it can't affect a test result.
pub fn differing_from_list(workbook: &Workbook) -> Result<Vec<String>, Error> {
    differing(
        workbook,
        &listed(&workbook.root)?,
        &all_hashes(&workbook.root)?,
    )
}

fn differing(workbook: &Workbook, before: &Hashes, current: &Hashes) -> Result<Vec<String>, Error> {
    let skeletons = Skeletons::read(&workbook.root)?;
    // A lab's directory from an earlier release has a different manifest, or none at all.
    let is_old_lab_manifest = |path: &str| match path.split('/').collect::<Vec<_>>()[..] {
        ["labs", lab, "Cargo.toml"] if workbook.lab(lab).is_ok() => current
            .get(path)
            .is_none_or(|hash| skeletons.contains(path, hash)),
        _ => false,
    };
    let is_same = |path: &str| match (before.get(path), current.get(path)) {
        (Some(before), Some(current)) => {
            before == current
                || read_regular_file(&workbook.root.join(path))
                    .is_some_and(|bytes| is_hash_of(before, &bytes))
        }
        _ => false,
    };

    let mut paths: BTreeSet<&String> = before.keys().chain(current.keys()).collect();
    paths.retain(|path| !is_same(path) && !is_old_lab_manifest(path));
    Ok(paths.into_iter().cloned().collect())
}

/// Regenerates the list from the current files.
pub fn write(workbook: &Workbook) -> Result<(), Error> {
    write_list(&workbook.root, &all_hashes(&workbook.root)?)
}

pub fn write_list(root: &Path, hashes: &Hashes) -> Result<(), Error> {
    durable::replace(&root.join(LIST), file_list::text(hashes).as_bytes())
}

/// Parses a list into `(path, hash)` pairs. `path` is only used in errors.
fn parse<T: FromIterator<(String, String)>>(path: &Path, text: &str) -> Result<T, Error> {
    let mut entries = Vec::new();
    for (index, line) in text.lines().enumerate() {
        let Some((hash, name)) = line.split_once("  ") else {
            return Err(Error::Manifest {
                file: path.to_path_buf(),
                line: index + 1,
                message: "expected a hash, two spaces and a path; `cargo lab check release \
                          --write` regenerates the list"
                    .into(),
            });
        };
        entries.push((name.to_string(), hash.to_string()));
    }
    Ok(entries.into_iter().collect())
}

fn all_hashes(root: &Path) -> Result<Hashes, Error> {
    let mut others = contents::of_folder(root).map_err(Error::file("read", root))?;
    others.retain(|path, _| !affects_results(path));
    let mut all = hashes_affecting_results(root)?;
    all.extend(file_list::hashes(&others));
    Ok(all)
}

fn hashes_affecting_results(root: &Path) -> Result<Hashes, Error> {
    let mut files = files_below(&PROVIDED_DIRS.map(|dir| root.join(dir)))?;
    let labs = fs::read_dir(root.join("labs"))
        .into_iter()
        .flatten()
        .flatten();
    let dirs = labs
        .map(|lab| lab.path())
        .chain([root.to_path_buf(), root.join("labs")]);
    let settings = dirs.flat_map(|dir| CARGO_CONFIG_FILES.map(|name| dir.join(name)));
    files.extend(settings.filter(|file| fs::symlink_metadata(file).is_ok()));

    let mut hashes = Hashes::new();
    for file in files {
        let Ok(relative) = file.strip_prefix(root) else {
            continue;
        };
        let parts: Vec<_> = relative.iter().map(|part| part.to_string_lossy()).collect();
        let name = parts.join("/");
        if name != LIST && name != UNLISTED_LEGACY_FILE && !contents::is_hidden_test(relative) {
            hashes.insert(name, hash_file(&file));
        }
    }
    Ok(hashes)
}

/// Recursively lists the files at `paths` that could be part of a release, which excludes what
/// tools leave behind.
pub fn files_below(paths: &[PathBuf]) -> Result<Vec<PathBuf>, Error> {
    let mut files = Vec::new();
    for path in paths {
        files.extend(contents::files_below(path).map_err(Error::file("read", path))?);
    }
    Ok(files)
}

/// Hashes a file. If it's unreadable, returns a placeholder that can't match any hash.
fn hash_file(file: &Path) -> String {
    read_regular_file(file)
        .map_or_else(|| "unreadable".to_string(), |bytes| file_list::hash(&bytes))
}

fn read_regular_file(file: &Path) -> Option<Vec<u8>> {
    // Reading a named pipe could block forever.
    file.is_file().then(|| fs::read(file).ok())?
}

/// Hashes `bytes` with CRLF replaced by LF, because git may have converted the line endings.
pub fn hash_of(bytes: &[u8]) -> String {
    if !bytes.contains(&b'\r') {
        return file_list::sha256(bytes);
    }
    let unix: Vec<u8> = (0..bytes.len())
        .filter(|index| !bytes[*index..].starts_with(b"\r\n"))
        .map(|index| bytes[index])
        .collect();
    file_list::sha256(&unix)
}
