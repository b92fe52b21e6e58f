//! A [`Plan`] describes what an update will do to each file. [`crate::planner`] makes one, and
//! [`crate::record`] carries it out.

use lab_base::error::Error;
use lab_core::workbook::checksums::hash_of;
use lab_source::contents::File;
use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

/// The step for each file, keyed by its path in the workbook (or in the lab, while a lab's sources
/// are merged). A file without a step is left alone.
pub type Plan = BTreeMap<String, Step>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    Kept,
    Merged,
    Replaced,
    Added,
    Removed,
}

impl Action {
    /// Returns the word that's shown to the learner, and stored in a backup's `files.txt`.
    pub fn as_str(self) -> &'static str {
        match self {
            Action::Kept => "kept",
            Action::Merged => "merged",
            Action::Replaced => "replaced",
            Action::Added => "added",
            Action::Removed => "removed",
        }
    }
}

pub struct Step {
    pub action: Action,
    /// The file's new contents, or `None` if it's kept or removed.
    pub file: Option<File>,
    /// An explanation for the learner. The update's output doesn't name the files without one.
    pub note: Option<String>,
}

impl Step {
    pub fn keep() -> Step {
        Self::new(Action::Kept, None)
    }

    pub fn merge(merged: File) -> Step {
        Self::new(Action::Merged, Some(merged))
    }

    pub fn replace(new: File) -> Step {
        Self::new(Action::Replaced, Some(new))
    }

    pub fn add(new: File) -> Step {
        Self::new(Action::Added, Some(new))
    }

    pub fn remove() -> Step {
        Self::new(Action::Removed, None)
    }

    fn new(action: Action, file: Option<File>) -> Step {
        Step {
            action,
            file,
            note: None,
        }
    }

    pub fn with_note(mut self, note: impl Into<String>) -> Step {
        self.note = Some(note.into());
        self
    }
}

/// Reads a file of the workbook at `root`. Returns `None` if there's no file at `path`.
pub fn read(root: &Path, path: &str) -> Result<Option<Vec<u8>>, Error> {
    let path = root.join(path);
    match fs::read(&path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if is_missing(&error) => Ok(None),
        Err(error) => Err(Error::file("read", &path)(error)),
    }
}

/// Returns true if `error` means that there's no file at the path. A directory counts as missing,
/// because it disappears along with its files.
pub fn is_missing(error: &io::Error) -> bool {
    use ErrorKind::{IsADirectory, NotADirectory, NotFound};
    matches!(error.kind(), NotFound | NotADirectory | IsADirectory)
}

/// Compares two files, ignoring line endings because git may have converted them.
pub fn same_contents(old: &[u8], new: &[u8]) -> bool {
    old == new || hash_of(old) == hash_of(new)
}
