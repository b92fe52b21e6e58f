//! What git knows about the repository's files and commits.

use lab_base::error::Error;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

fn git(folder: &Path, arguments: &[&str]) -> Result<Vec<u8>, Error> {
    let failed = |why: &str| {
        Error::Environment(format!(
            "`git {}` failed: {}",
            arguments.join(" "),
            why.trim()
        ))
    };
    let output = Command::new("git")
        .args(arguments)
        .current_dir(folder)
        .output();
    let output = output.map_err(|error| failed(&error.to_string()))?;
    if !output.status.success() {
        return Err(failed(&String::from_utf8_lossy(&output.stderr)));
    }
    Ok(output.stdout)
}

fn line(folder: &Path, arguments: &[&str]) -> Result<String, Error> {
    Ok(String::from_utf8_lossy(&git(folder, arguments)?)
        .trim_end()
        .into())
}

fn paths(root: &Path, arguments: &[&str]) -> Result<BTreeSet<String>, Error> {
    Ok(line(root, arguments)?
        .split_terminator('\0')
        .map(String::from)
        .collect())
}

/// The top folder of the repository around the current folder.
pub fn root() -> Result<PathBuf, Error> {
    line(Path::new("."), &["rev-parse", "--show-toplevel"]).map(PathBuf::from)
}

/// Git's own folder for this working tree. Usually it is `.git`.
pub fn folder(root: &Path) -> Result<PathBuf, Error> {
    line(root, &["rev-parse", "--absolute-git-dir"]).map(PathBuf::from)
}

/// The full name of the commit that `revision` means.
pub fn commit(root: &Path, revision: &str) -> Result<String, Error> {
    let commit = format!("{revision}^{{commit}}");
    let arguments = ["rev-parse", "--verify", "--end-of-options", &commit];
    line(root, &arguments)
}

/// The first path in which the working tree differs from `HEAD`, if there is one.
pub fn uncommitted(root: &Path) -> Result<Option<String>, Error> {
    // Without the first option, git would lock the index, and a user's own command could fail.
    let arguments = ["--no-optional-locks", "status", "--porcelain", "-unormal"];
    let status = line(root, &arguments)?;
    // A line has two letters for the kind of change, a space, and the path.
    Ok(status.lines().next().map(|line| line[3..].into()))
}

/// The files that git tracks, and the new files that it does not ignore.
pub fn files(root: &Path) -> Result<BTreeSet<String>, Error> {
    paths(
        root,
        &[
            "ls-files",
            "-z",
            "--cached",
            "--others",
            "--exclude-standard",
        ],
    )
}

/// The last commit that `revision` and `HEAD` have in common.
pub fn merge_base(root: &Path, revision: &str) -> Result<String, Error> {
    line(root, &["merge-base", "--end-of-options", revision, "HEAD"])
}

/// The files in which the working tree differs from `commit`. A moved file counts under both names.
pub fn changed(root: &Path, commit: &str) -> Result<BTreeSet<String>, Error> {
    let mut changed = paths(
        root,
        &["diff", "-z", "--name-only", "--no-renames", commit, "--"],
    )?;
    changed.extend(paths(
        root,
        &["ls-files", "-z", "--others", "--exclude-standard"],
    )?);
    Ok(changed)
}

/// The content of a file in `commit`, if it has the file.
pub fn content(root: &Path, commit: &str, path: &str) -> Option<Vec<u8>> {
    git(root, &["cat-file", "blob", &format!("{commit}:{path}")]).ok()
}
