//! Describes a bug hunt, and where its files are.
//!
//! A workbook needs this to find its directories while the learner is in a hunt. [`crate::hunt`]
//! parses hunts and sets them up.

use crate::workbook::bugs::Bug;
use std::path::{Path, PathBuf};

/// The directory that holds the code of each hunt that the learner has started.
pub const CODE: &str = ".lab/hunts";

/// The directory for the hunts' other files. It's separate so that a search in the editor only
/// finds code.
const RUNS_DIR: &str = ".lab/hunt-runs";

pub struct Hunt {
    /// The name that commands accept in place of a lab. It describes the symptom, not the cause.
    pub name: String,
    pub lab: String,
    /// The code is complete up to this stage.
    pub last_stage: u32,
    /// Roughly how long the hunt takes.
    pub minutes: u32,
    /// The bug report, which says what the system's users noticed.
    pub report: String,
    pub hints: [String; 3],
    pub bug: Bug,
}

impl Hunt {
    /// Returns the directory that the learner edits, relative to the workbook's root.
    pub fn code_dir(&self) -> String {
        format!("{CODE}/{}", self.name)
    }

    /// Returns the directory that acts as the workbook's root while the hunt's tests run. The
    /// simulator looks for recorded failures relative to the package, so this directory has `labs`,
    /// `tests/graded` and `.lab` in their usual places.
    pub fn runs_dir(&self, root: &Path) -> PathBuf {
        root.join(RUNS_DIR).join(&self.name)
    }

    /// Returns the directory that the graded tests treat as their package's.
    pub(crate) fn package_dir(&self, root: &Path) -> PathBuf {
        self.runs_dir(root).join("labs").join(&self.lab)
    }

    /// Returns that package's name. As with all of a lab's packages, the part before the last
    /// hyphen is the name of the lab.
    pub(crate) fn package_name(&self) -> String {
        format!("{}-hunt_{}", self.lab, self.name.replace('-', "_"))
    }
}
