//! Which files of a workbook are as a release has brought them, and which contain something of the learner.

use crate::plan::{Action, Step};
use lab::archive::File;
use lab::bundle::Release;
use lab::error::Error;
use lab_core::workbook::checksums::earlier::Earlier;
use lab_core::workbook::checksums::{self, hash_of};
use std::collections::BTreeMap;
use std::path::Path;

pub struct Originals {
    /// Path → hash, by the workbook's own list.
    pub listed: BTreeMap<String, String>,
    /// What that list may lack, by the new release.
    earlier: Earlier,
}

impl Originals {
    pub fn of(root: &Path, release: &Release) -> Result<Originals, Error> {
        Ok(Originals {
            listed: checksums::listed(root)?,
            earlier: Earlier::of(&release.files)?,
        })
    }

    /// Whether a release has brought these bytes to this path.
    pub fn have(&self, path: &str, bytes: &[u8]) -> bool {
        let hash = hash_of(bytes);
        self.listed.get(path) == Some(&hash) || self.earlier.has(path, &hash)
    }

    /// Every path at which the workbook can have a file of a release.
    pub fn paths(&self) -> impl Iterator<Item = &String> {
        self.listed.keys().chain(self.earlier.paths())
    }

    /// The step that puts `new` in the place of `old`. It names the file if only the backup will have something of the learner.
    pub fn replace(&self, path: &str, old: &[u8], new: &File) -> Step {
        let step = Step::new(Action::Replaced, Some(new.clone()));
        // No list has its own hash. Without a list, the learner's changes cannot be recognised.
        if path == checksums::LIST || self.listed.is_empty() || self.have(path, old) {
            return step;
        }
        match self.paths().any(|known| known == path) {
            true => step.because(CHANGED),
            false => step.because("the release has a file of this name: yours is in the backup"),
        }
    }

    /// The step for a file at one of [`Originals::paths`] that the new release does not have.
    pub fn remove(&self, path: &str, old: &[u8]) -> Step {
        match (self.have(path, old), self.listed.contains_key(path)) {
            (true, _) => Step::new(Action::Removed, None),
            (false, true) => Step::new(Action::Removed, None).because(CHANGED),
            // It may be the learner's own file, with a name that an earlier release used.
            (false, false) => {
                Step::new(Action::Kept, None).because("yours; the release has no such file")
            }
        }
    }
}

const CHANGED: &str = "you had changed it: your version is in the backup";
