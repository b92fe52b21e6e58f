//! Runs git to read a workbook's history, mainly to find out which commits came from upstream.

use lab::archive::{self, Files};
use lab::error::Error;
use std::collections::HashSet;
use std::path::Path;
use std::process::Command;

/// How many recent pulls we consider. Their hashes have to fit on a Windows command line.
const MAX_PULLS: usize = 200;

/// Runs git in `root`, and returns its trimmed standard output.
pub fn run(root: &Path, args: &[&str]) -> Result<String, Error> {
    let stdout = output(root, args)?;
    Ok(String::from_utf8_lossy(&stdout).trim().to_string())
}

/// Returns true if `root` is the top of a repository. Being inside one isn't enough, because a
/// download may have been unpacked there.
pub fn is_repository(root: &Path) -> bool {
    root.join(".git").exists()
}

/// Reads the files of a commit or tree whose paths satisfy `wanted`.
pub fn files(root: &Path, commit: &str, wanted: impl Fn(&str) -> bool) -> Result<Files, Error> {
    let tar = output(root, &["archive", "--format=tar", commit])?;
    archive::read(&tar, wanted).ok_or_else(|| {
        Error::Environment(format!("git wrote a damaged archive of commit {commit}"))
    })
}

/// Returns the newest ancestor of `HEAD` that a remote has too.
///
/// Returns `None` if there isn't one or git is missing. It's also `None` after pulls from two
/// repositories that have diverged, because we can't tell which of them is ours.
pub fn upstream_commit(root: &Path) -> Option<String> {
    if !is_repository(root) {
        return None;
    }

    let branches = run(root, &["rev-parse", "--remotes"]).ok()?;
    let mut args = vec!["merge-base", "--all", "HEAD"];
    args.extend(branches.lines());

    // `git pull URL` doesn't move a remote branch, so also check FETCH_HEAD. The next fetch
    // overwrites that, which leaves only the reflog.
    let fetched = run(root, &["rev-parse", "--verify", "FETCH_HEAD"]);
    args.extend(fetched.as_deref());
    let reflog = run(root, &["reflog", "--format=%H %P:%gs"]).unwrap_or_default();
    args.extend(reflog.lines().filter_map(pulled_commit).take(MAX_PULLS));

    run(root, &args)
        .ok()
        .filter(|bases| bases.lines().count() == 1)
}

/// Returns the commit that was pulled, if this reflog entry (`HASH PARENTS:SUBJECT`) is a pull. We
/// can match on the subject because git doesn't translate it.
fn pulled_commit(entry: &str) -> Option<&str> {
    let (commits, action) = entry.split_once(':')?;
    let action = action.strip_prefix("pull ")?;
    let mut commit_and_parents = commits.split_whitespace();
    if action.ends_with(": Fast-forward") || action.contains("(start): ") {
        commit_and_parents.next()
    } else {
        // A merge's second parent.
        commit_and_parents.nth(2)
    }
}

/// Returns the newest ancestor of `HEAD` that doesn't descend from the commit that added `path`.
pub fn newest_commit_without(root: &Path, path: &str) -> Option<String> {
    if !is_repository(root) {
        return None;
    }

    let args = ["log", "-1", "--diff-filter=A", "--format=%H", "--", path];
    let added = run(root, &args).ok().filter(|commit| !commit.is_empty())?;
    let since = format!("{added}..HEAD");
    let descendants = run(root, &["rev-list", "--ancestry-path", &since]).ok()?;
    let after_adding: HashSet<&str> = descendants.lines().chain([added.as_str()]).collect();

    let history = run(root, &["rev-list", "--date-order", "HEAD"]).ok()?;
    history
        .lines()
        .find(|commit| !after_adding.contains(commit))
        .map(str::to_string)
}

fn output(root: &Path, args: &[&str]) -> Result<Vec<u8>, Error> {
    let git_error = |reason: &str| Error::Environment(format!("git {}: {reason}", args.join(" ")));
    let output = Command::new("git")
        .current_dir(root)
        .args(args)
        .output()
        .map_err(|error| git_error(&error.to_string()))?;
    if output.status.success() {
        Ok(output.stdout)
    } else {
        Err(git_error(String::from_utf8_lossy(&output.stderr).trim()))
    }
}
