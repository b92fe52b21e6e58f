//! What an update does with each file, before any is touched.

use lab::archive::File;
use lab::error::Error;
use lab_core::workbook::checksums::hash_of;
use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

/// Path below the workbook's folder → what becomes of the file. A file that is the same in both releases has no step.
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
    /// The file's new content, if it changes. `None` if the file is removed.
    pub file: Option<File>,
    /// An explanation, if the learner has changed or added the file.
    pub note: Option<String>,
}

impl Step {
    pub fn new(action: Action, file: Option<File>) -> Step {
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

pub fn read(root: &Path, path: &str) -> Result<Option<Vec<u8>>, Error> {
    let path = root.join(path);
    match fs::read(&path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if is_missing(&error) => Ok(None),
        Err(error) => Err(Error::file("read", &path)(error)),
    }
}

/// Whether the path is missing, or is a folder that disappears with its files.
pub fn is_missing(error: &io::Error) -> bool {
    use ErrorKind::{IsADirectory, NotADirectory, NotFound};
    matches!(error.kind(), NotFound | NotADirectory | IsADirectory)
}

/// Compares without line ends, because git may have converted them.
pub fn same_contents(old: &[u8], new: &[u8]) -> bool {
    old == new || hash_of(old) == hash_of(new)
}
