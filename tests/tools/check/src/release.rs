//! Implements `cargo lab check release`, which checks that the workbook has a new version number,
//! and that its file lists are up to date.
//!
//! - `tests/release.sha256` has the hashes of the current files. A commit between releases doesn't
//!   have this list.
//! - `tests/earlier-*.txt` are generated from the released commits, so you need a clone with their
//!   history to write or verify them.

pub mod make;

use crate::output::report;
use lab::error::Error;
use lab::style;
use lab_core::report::grade;
use lab_core::workbook::checksums::RELEASES;
use lab_core::workbook::checksums::earlier::{self, Earlier};
use lab_core::workbook::checksums::version::Version;
use lab_core::workbook::{Workbook, checksums, durable, git};
use std::path::Path;

struct Release {
    commit: String,
    version: Version,
}

impl Release {
    /// Parses a line of [`RELEASES`].
    fn parse(line: &str) -> Option<Release> {
        let (commit, version) = line.split_once(char::is_whitespace)?;
        let version = Version::parse(version.trim())?;
        let is_hash = commit.bytes().all(|byte| byte.is_ascii_hexdigit());
        is_hash.then(|| Release {
            commit: commit.to_string(),
            version,
        })
    }

    /// Returns true if the repository at `root` has this release's commit.
    fn exists_in(&self, root: &Path) -> bool {
        let tree = format!("{}^{{tree}}", self.commit);
        git::run(root, &["cat-file", "-e", &tree]).is_ok()
    }
}

/// Checks the version and all the lists. With `write`, regenerates the lists first.
pub fn check(workbook: &Workbook, write: bool) -> Result<bool, Error> {
    // This comes first, because `tests/release.sha256` has the hashes of the files that it writes.
    let ok = check_earlier_releases(workbook, write)?;
    if write {
        checksums::write(workbook)?;
    }

    if !workbook.root.join(checksums::LIST).is_file()
        && workbook.root.join(checksums::LAST_RELEASE).is_file()
    {
        report(
            true,
            "release",
            "a commit between releases doesn't need a list of its files",
        );
        return Ok(ok);
    }

    let changed = checksums::differing_from_list(workbook)?;
    let message = if changed.is_empty() {
        "the list of released files is up to date".to_string()
    } else {
        stale_list_message(&changed)
    };
    Ok(ok & report(changed.is_empty(), "release", &message))
}

/// Runs the release checks that are part of a plain `cargo lab check`. A stale
/// `tests/release.sha256` is only a warning here, because an instructor doesn't write it until
/// their lab is finished.
pub fn check_between_releases(workbook: &Workbook) -> Result<bool, Error> {
    if workbook.root.join(checksums::LIST).is_file() {
        let changed = checksums::differing_from_list(workbook)?;
        if !changed.is_empty() {
            warn("stale", &stale_list_message(&changed));
        }
    }
    check_earlier_releases(workbook, /* write */ false)
}

/// Prints a line in the layout of [`report`], for something that neither passed nor failed.
fn warn(status: &str, message: &str) {
    let status = style::paint(style::Color::Yellow, &format!("{status:<8}"));
    style::put(&format!("{status}{:<10} {message}\n", "release"));
}

fn stale_list_message(changed: &[String]) -> String {
    let first: Vec<&str> = changed.iter().take(3).map(String::as_str).collect();
    format!(
        "{} files differ from tests/release.sha256 ({}); run `cargo lab check release --write` to \
         update the list",
        changed.len(),
        first.join(", ")
    )
}

fn check_earlier_releases(workbook: &Workbook, write: bool) -> Result<bool, Error> {
    let releases = read_releases(workbook)?;
    match releases.iter().max_by_key(|release| &release.version) {
        Some(last) => {
            let version_ok = check_version(workbook, last);
            let history_ok = check_history(workbook, &releases, write)?;
            Ok(version_ok && history_ok)
        }
        None => Ok(true),
    }
}

/// Checks that the version is higher than the last release's. It can't be equal: a commit can't
/// list itself as released, so the current files always differ from that release.
fn check_version(workbook: &Workbook, last: &Release) -> bool {
    let current = workbook.version();
    let Release { commit, version } = last;
    let is_new = Version::parse(&current).is_some_and(|current| current > *version);
    let message = if is_new {
        format!("{current} follows release {version}")
    } else {
        format!(
            "the version is {current}, but commit {commit} was released as {version} with \
             different files: raise the version in Cargo.toml"
        )
    };
    report(is_new, "release", &message)
}

/// Checks `tests/earlier-*.txt` against the released commits. Passes with a warning if the git
/// history isn't available.
fn check_history(workbook: &Workbook, releases: &[Release], write: bool) -> Result<bool, Error> {
    let (present, missing): (Vec<_>, Vec<_>) = releases
        .iter()
        .partition(|release| release.exists_in(&workbook.root));
    let is_clone = grade::commit(workbook).is_some();
    // A full clone that has some of the releases should have all of them.
    if is_clone
        && !present.is_empty()
        && let Some(Release { commit, .. }) = missing.first()
        && git::run(&workbook.root, &["rev-parse", "--is-shallow-repository"])? == "false"
    {
        let message = format!("{RELEASES} names {commit}, which isn't a commit in this repository");
        return Ok(report(false, "release", &message));
    }
    if !is_clone || !missing.is_empty() {
        warn(
            "NOT RUN",
            &format!(
                "{} wasn't verified or written: this workbook doesn't have the git history of all \
                 released commits",
                earlier::FILE
            ),
        );
        return Ok(true);
    }

    check_earlier_lists(workbook, releases, write)
}

/// Derives both `tests/earlier-*.txt` lists from the released commits, which must all be available,
/// and compares them with the files.
fn check_earlier_lists(
    workbook: &Workbook,
    releases: &[Release],
    write: bool,
) -> Result<bool, Error> {
    let mut unlisted = Earlier::default();
    let mut skeletons = Earlier::default();
    for Release { commit, version } in releases {
        let files = git::files(&workbook.root, commit, |_| true)?;
        let actual = files
            .get("Cargo.toml")
            .and_then(|file| Version::from_manifest(&file.bytes));
        if actual.as_ref() != Some(version) {
            let message = format!("{RELEASES}: commit {commit} doesn't have version {version}");
            return Ok(report(false, "release", &message));
        }
        unlisted.add(&files)?;
        skeletons.add_skeletons(&files);
    }

    let mut ok = check_list(workbook, earlier::FILE, &unlisted, write)?;
    ok &= check_list(workbook, earlier::SKELETONS, &skeletons, write)?;
    Ok(ok)
}

fn check_list(
    workbook: &Workbook,
    file: &str,
    expected: &Earlier,
    write: bool,
) -> Result<bool, Error> {
    let path = workbook.root.join(file);
    if write {
        durable::replace(&path, expected.text().as_bytes())?;
    }

    let is_current = Earlier::read_file(&path)? == *expected;
    let message = if is_current {
        "matches the released commits"
    } else {
        "differs from the released commits; run `cargo lab check release --write` to update it"
    };
    Ok(report(is_current, "release", &format!("{file} {message}")))
}

fn read_releases(workbook: &Workbook) -> Result<Vec<Release>, Error> {
    let file = workbook.root.join(RELEASES);
    let mut releases = Vec::new();
    for (index, line) in checksums::read_or_empty(&file)?.lines().enumerate() {
        // Skip a byte order mark.
        let line = line.trim_start_matches('\u{feff}').trim();
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        releases.push(Release::parse(line).ok_or_else(|| Error::Manifest {
            file: file.clone(),
            line: index + 1,
            message: "each line needs a commit hash and its version, as in `40ba3967 0.1.0`".into(),
        })?);
    }
    Ok(releases)
}
