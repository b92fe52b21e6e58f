//! Tells the files that came with a release from those that the learner has changed or added.
//!
//! Most workbooks have a list of their files' hashes. A copy from between two releases only has the
//! last release's. When the list can't tell, the update goes ahead and points the learner to the
//! backup.

use crate::plan::Step;
use lab_base::error::Error;
use lab_core::workbook::checksums::skeletons::Skeletons;
use lab_core::workbook::checksums::{self, LAST_RELEASE, LIST, hash_of, is_hash_of};
use lab_source::bundle::Release;
use lab_source::contents::{self, File};
use lab_source::file_list::Hashes;
use std::path::Path;

// Notes for the learner about a file that's replaced or removed.
const CHANGED: &str = "you had changed it, so your version is in the backup";
pub const MAYBE_CHANGED: &str = "can't tell whether you changed it, so a copy is in the backup";

pub struct Originals {
    listed: Hashes,
    /// Whether the list describes this very workbook. Otherwise a difference may be our own change.
    is_own_list: bool,
    skeletons: Skeletons,
}

impl Originals {
    pub fn read(root: &Path, release: &Release) -> Result<Originals, Error> {
        let is_own_list = checksums::has_list(root);
        let list = if is_own_list { LIST } else { LAST_RELEASE };
        Ok(Originals {
            listed: checksums::read_list(&root.join(list))?,
            is_own_list,
            skeletons: Skeletons::from_release(&release.files)?,
        })
    }

    /// Returns true if we know that we shipped these `bytes` at `path`.
    pub fn is_unmodified(&self, path: &str, bytes: &[u8]) -> bool {
        let listed = self.listed.get(path);
        listed.is_some_and(|hash| is_hash_of(hash, bytes))
            || self.skeletons.contains(path, &hash_of(bytes))
    }

    /// Returns the paths at which we know that the workbook got a file from us.
    pub fn paths(&self) -> impl Iterator<Item = &String> {
        self.listed.keys()
    }

    /// Decides what to do with a file that's different in the new release. Except for the hash list
    /// and lock files, the step has a note if the learner may have changed the file.
    pub fn plan_replacement(&self, path: &str, old: &[u8], new: &File) -> Step {
        let step = Step::replace(new.clone());
        // A list can't contain its own hash, and cargo rewrites lock files.
        let is_expected_to_differ = path == LIST || Path::new(path).ends_with("Cargo.lock");
        if is_expected_to_differ || self.is_unmodified(path, old) {
            step
        } else if contents::EDITOR_SETTINGS.contains(&path) {
            Step::keep()
                .with_note("it may contain your settings. To get ours, delete it and update again")
        } else {
            step.with_note(self.note_for_difference(path))
        }
    }

    /// Decides what to do with a file at one of [`Originals::paths`] that the new release doesn't
    /// have.
    pub fn plan_removal(&self, path: &str, old: &[u8]) -> Step {
        if self.is_unmodified(path, old) {
            Step::remove()
        } else {
            Step::remove().with_note(self.note_for_difference(path))
        }
    }

    fn note_for_difference(&self, path: &str) -> &'static str {
        if self.is_own_list && self.listed.contains_key(path) {
            CHANGED
        } else {
            MAYBE_CHANGED
        }
    }
}
