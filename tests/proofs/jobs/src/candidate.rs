//! The candidate of a release: the earliest commit whose passes the release counts.

use crate::changes::Changes;
use crate::git;
use lab::error::Error;
use std::fs;
use std::path::{Path, PathBuf};

/// Each release replaces this file, and nothing else changes it. `tests/releases.txt` wouldn't do, because an older commit can
/// be added to it at any time.
const LAST_RELEASE: &str = "tests/last-release.sha256";

/// The commit that `named` means. Without a name, it is the remembered candidate while that one is
/// valid, and otherwise `HEAD`.
pub fn find(root: &Path, named: Option<&str>) -> Result<String, Error> {
    if let Some(revision) = named {
        return check(root, revision)
            .map_err(|why| Error::Usage(format!("`{revision}` cannot be the candidate: {why}")));
    }
    let remembered = fs::read_to_string(file(root)?).ok();
    match remembered.and_then(|commit| check(root, commit.trim()).ok()) {
        Some(commit) => Ok(commit),
        None => git::commit(root, "HEAD"),
    }
}

/// What has changed since the last release, if there was one.
pub fn unreleased(root: &Path) -> Result<Option<Changes>, Error> {
    // The commit that replaces the file also raises the version, which isn't a change to test.
    let base = git::last_change(root, LAST_RELEASE)?;
    base.map(|commit| Changes::since(root, &commit)).transpose()
}

/// Makes `commit` the candidate of later runs too.
pub fn remember(root: &Path, commit: &str) -> Result<(), Error> {
    let path = file(root)?;
    fs::write(&path, commit).map_err(Error::file("write", &path))
}

/// The revision's commit, or why it is no valid candidate.
fn check(root: &Path, revision: &str) -> Result<String, &'static str> {
    let commit = git::commit(root, revision).map_err(|_| "git knows no such commit")?;
    if !git::is_ancestor(root, &commit, "HEAD") {
        return Err("it is not in the history of HEAD");
    }
    // Otherwise the next release would count the passes of the last one.
    if git::content(root, &commit, LAST_RELEASE) != git::content(root, "HEAD", LAST_RELEASE) {
        return Err("a release has been made since");
    }
    Ok(commit)
}

fn file(root: &Path) -> Result<PathBuf, Error> {
    Ok(git::folder(root)?.join("jobs-candidate"))
}
