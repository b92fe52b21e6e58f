//! Implements `cargo lab check release`, which checks that the workbook has a new version number,
//! and that `tests/release.sha256` has the hashes of the current files. A commit between releases
//! doesn't have that list.

pub mod make;

use crate::output::report;
use lab_base::error::Error;
use lab_base::style;
use lab_core::workbook::checksums::RELEASES;
use lab_core::workbook::checksums::skeletons;
use lab_core::workbook::checksums::version::Version;
use lab_core::workbook::{Workbook, checksums, git};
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

/// Checks the version and the list. With `write`, regenerates the list first.
pub fn check(workbook: &Workbook, write: bool) -> Result<bool, Error> {
    let ok = check_version(workbook)?;
    if write {
        skeletons::append(&workbook.root)?;
        checksums::write(workbook)?;
    }

    if !checksums::has_list(&workbook.root) && workbook.root.join(checksums::LAST_RELEASE).is_file()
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
    if checksums::has_list(&workbook.root) {
        let changed = checksums::differing_from_list(workbook)?;
        if !changed.is_empty() {
            warn("stale", &stale_list_message(&changed));
        }
    }
    check_version(workbook)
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

/// Checks that the version is higher than the last release's. It can't be equal: a commit can't
/// list itself as released, so the current files always differ from that release.
fn check_version(workbook: &Workbook) -> Result<bool, Error> {
    let releases = read_releases(workbook)?;
    let last = releases.iter().max_by_key(|release| &release.version);
    let Some(Release { commit, version }) = last else {
        return Ok(true);
    };

    let current = workbook.version();
    let is_new = Version::parse(&current).is_some_and(|current| current > *version);
    let message = if is_new {
        format!("{current} follows release {version}")
    } else {
        format!(
            "the version is {current}, but commit {commit} was released as {version} with \
             different files: raise the version in Cargo.toml"
        )
    };
    Ok(report(is_new, "release", &message))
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
