//! Works out what a workbook's files looked like when the user got them.
//!
//! A release or a handout comes with a list of hashes. A clone made between two releases doesn't,
//! so there we look for the last commit that came from us.

use super::{LIST, is_handed_out};
use crate::workbook::git;
use lab::archive;
use lab::bundle::Release;
use lab::error::Error;
use lab::file_list::{self, Hashes};
use serde::{Deserialize, Serialize};
use std::path::Path;

/// Where a baseline comes from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Source {
    /// The list that came with the workbook.
    #[default]
    List,
    /// The upstream commit of a clone between two releases.
    Upstream,
    /// The workbook has neither, so we can't tell the user's changes from ours.
    Unknown,
}

pub struct Baseline {
    pub source: Source,
    /// Empty if the source is unknown.
    pub hashes: Hashes,
}

impl Baseline {
    pub fn find(root: &Path) -> Result<Baseline, Error> {
        let (source, hashes) = match (root.join(LIST).is_file(), upstream(root)) {
            (true, None) => (Source::List, super::listed(root)?),
            (true, Some(upstream)) => (Source::List, listed_or_pulled(root, &upstream)?),
            (false, Some(upstream)) => (Source::Upstream, upstream),
            (false, None) => (Source::Unknown, Hashes::new()),
        };
        Ok(Baseline { source, hashes })
    }

    /// Writes the hashes as the list of `copy`, a copy of the workbook that has no git history.
    pub fn write_into(&self, copy: &Path) -> Result<(), Error> {
        match self.source {
            Source::Unknown => Ok(()),
            Source::List | Source::Upstream => super::write_list(copy, &self.hashes),
        }
    }
}

/// Returns the hashes from the latest of our commits that this clone has received.
fn upstream(root: &Path) -> Option<Hashes> {
    if is_handed_out(root) {
        return None;
    }

    let from_remote = git::upstream_commit(root).and_then(|commit| hashes_if_ours(root, &commit));
    if from_remote.is_some() || !root.join(LIST).is_file() {
        return from_remote;
    }

    // An instructor committed a list, and may have merged newer commits of ours since then.
    hashes_if_ours(root, &git::newest_commit_without(root, LIST)?)
}

/// Returns the hashes of a commit's files, or `None` if the commit could be the user's. We
/// recognize ours because, between releases, they have no list and their labs are untouched.
fn hashes_if_ours(root: &Path, commit: &str) -> Option<Hashes> {
    let files = git::files(root, commit, archive::is_workbook_file).ok()?;
    if files.contains_key(LIST) {
        return None;
    }

    let fresh = Release::without_list(files.clone()).ok()?;
    let is_untouched = fresh.files.iter().all(|(path, fresh)| {
        files.get(path).is_some_and(|file| {
            archive::with_unix_line_ends(&file.bytes) == archive::with_unix_line_ends(&fresh.bytes)
        })
    });
    (is_untouched && !fresh.labs.is_empty()).then(|| file_list::hashes(&files))
}

/// Returns a clone's list, updated with the changes that were pulled after it was written.
fn listed_or_pulled(root: &Path, upstream: &Hashes) -> Result<Hashes, Error> {
    let current = super::all_hashes(root)?;
    let mut hashes = super::listed(root)?;
    hashes.retain(|path, _| current.contains_key(path) || upstream.contains_key(path));
    hashes.extend(
        current
            .into_iter()
            .filter(|(path, hash)| upstream.get(path) == Some(hash)),
    );
    Ok(hashes)
}
