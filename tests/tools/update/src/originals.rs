//! Tells the files that came with a release from those that the learner has changed or added.
//!
//! Most workbooks have a list of their files' hashes. A copy from between two releases doesn't, so
//! we fall back on its upstream commit and on the lists of earlier releases. When that isn't
//! enough, the update goes ahead and points the learner to the backup.

use crate::plan::Step;
use lab::archive::{self, File};
use lab::bundle::Release;
use lab::error::Error;
use lab::file_list::Hashes;
use lab_core::workbook::checksums::baseline::{Baseline, Source};
use lab_core::workbook::checksums::earlier::Earlier;
use lab_core::workbook::checksums::{self, LAST_RELEASE, LIST, RELEASES, hash_of, is_hash_of};
use std::collections::BTreeSet;
use std::path::Path;

// Notes for the learner about a file that's replaced or removed.
const CHANGED: &str = "you had changed it, so your version is in the backup";
pub const MAYBE_CHANGED: &str = "can't tell whether you changed it, so a copy is in the backup";
const MAYBE_ADDED: &str = "can't tell whether it's yours, so a copy is in the backup";

pub struct Originals {
    /// The workbook's files as the learner received them.
    pub baseline: Baseline,
    /// The previous release's list. It's empty if the workbook has a list of its own.
    last_release: Hashes,
    /// The new release's record of the files that earlier releases shipped without listing them.
    earlier: Earlier,
    /// If the baseline is unknown, every file in the directories that we provide. We may have added
    /// any of them since the last release.
    maybe_ours: BTreeSet<String>,
}

impl Originals {
    pub fn read(root: &Path, release: &Release) -> Result<Originals, Error> {
        let mut baseline = Baseline::find(root)?;
        let last_release = match baseline.source {
            Source::List => Hashes::new(),
            Source::Upstream | Source::Unknown => checksums::read_list(&root.join(LAST_RELEASE))?,
        };
        let earlier = Earlier::from_release(&release.files)?;

        // If a release shipped without a list, `earlier` has everything that's missing from
        // `last_release`.
        if baseline.source == Source::Unknown && is_release_without_list(root, &earlier)? {
            baseline = Baseline {
                source: Source::List,
                hashes: last_release.clone(),
            };
        }

        let mut maybe_ours = BTreeSet::new();
        if baseline.source == Source::Unknown && !last_release.is_empty() {
            let files = archive::of_folder(root).map_err(Error::file("read", root))?;
            maybe_ours.extend(
                files
                    .into_keys()
                    .filter(|path| checksums::is_provided(path)),
            );
        }

        Ok(Originals {
            baseline,
            last_release,
            earlier,
            maybe_ours,
        })
    }

    /// Returns true if we know that we shipped these `bytes` at `path`.
    pub fn is_unmodified(&self, path: &str, bytes: &[u8]) -> bool {
        let is_in = |list: &Hashes| list.get(path).is_some_and(|hash| is_hash_of(hash, bytes));
        is_in(&self.baseline.hashes)
            || is_in(&self.last_release)
            || self.earlier.contains(path, &hash_of(bytes))
    }

    /// Returns every path at which the workbook may have one of our files. There can be duplicates.
    pub fn paths(&self) -> impl Iterator<Item = &String> {
        let listed = self.baseline.hashes.keys().chain(self.last_release.keys());
        listed.chain(self.earlier.paths()).chain(&self.maybe_ours)
    }

    /// Decides what to do with a file that's different in the new release. Except for the hash list
    /// and lock files, the step has a note if the learner may have changed the file.
    pub fn plan_replacement(&self, path: &str, old: &[u8], new: &File) -> Step {
        let step = Step::replace(new.clone());
        // A list can't contain its own hash, and cargo rewrites lock files.
        let is_expected_to_differ = path == LIST || Path::new(path).ends_with("Cargo.lock");
        if is_expected_to_differ || self.is_unmodified(path, old) {
            step
        } else if archive::EDITOR_SETTINGS.contains(&path) {
            Step::keep()
                .with_note("it may contain your settings. To get ours, delete it and update again")
        } else if self.baseline.source == Source::Unknown {
            step.with_note(MAYBE_CHANGED)
        } else if self.paths().any(|known| known == path) {
            step.with_note(CHANGED)
        } else {
            step.with_note("the release has a file with the same name, so yours is in the backup")
        }
    }

    /// Decides what to do with a file at one of [`Originals::paths`] that the new release doesn't
    /// have.
    pub fn plan_removal(&self, path: &str, old: &[u8]) -> Step {
        let step = Step::remove();
        let was_released =
            self.last_release.contains_key(path) || self.earlier.contains(path, &hash_of(old));
        let source = self.baseline.source;

        if self.is_unmodified(path, old) {
            if source == Source::Upstream && !was_released {
                // The remote may be a fork, to which the user has pushed this file.
                step.with_note("it came from the upstream commit; a copy is in the backup")
            } else {
                step
            }
        } else if self.baseline.hashes.contains_key(path) {
            step.with_note(CHANGED)
        } else if source == Source::Unknown && was_released {
            step.with_note(MAYBE_CHANGED)
        } else if self.maybe_ours.contains(path) {
            // If it's one of our tests or modules, leaving it behind could break the new release.
            step.with_note(MAYBE_ADDED)
        } else {
            // It may be the learner's own file, with a name that an earlier release used.
            Step::keep().with_note("yours; it isn't part of the release")
        }
    }
}

/// Returns true if the workbook at `root` is one of the releases that shipped without a list of
/// their own, and only contain the previous release's.
fn is_release_without_list(root: &Path, earlier: &Earlier) -> Result<bool, Error> {
    let was_released = |path| -> Result<bool, Error> {
        let text = checksums::read_or_empty(&root.join(path))?;
        Ok(earlier.contains(path, &hash_of(text.as_bytes())))
    };
    // Later commits have the same `LAST_RELEASE`. We can only tell them from the release once they
    // list it in `RELEASES`.
    Ok(was_released(LAST_RELEASE)? && was_released(RELEASES)?)
}
