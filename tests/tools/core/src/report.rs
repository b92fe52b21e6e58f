//! Grades labs, and presents the results as text, JSON or JUnit XML.

pub mod costs;
pub mod grade;
pub mod junit;
pub mod learner_tests;
pub mod readable;
pub mod screen;
pub mod seed_key;

use crate::limits::Enforced;
use crate::workbook::points::Points;
use crate::workbook::verdict::LabResult;
use serde::{Deserialize, Serialize};

/// The output of `cargo lab grade --format json`. Readers ignore fields that they don't know.
#[derive(Serialize, Deserialize)]
pub struct Report {
    version: u32,
    workbook: Release,
    toolchain: String,
    seed_key_id: String,
    pub points: Points,
    pub max: Points,
    /// The provided files that were changed and that could affect a result.
    changed: Vec<String>,
    /// What the files were compared with to find `changed`.
    #[serde(default)]
    baseline: Baseline,
    limits: Enforced,
    pub labs: Vec<LabResult>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Baseline {
    /// The list of hashes that came with the workbook.
    #[default]
    List,
    /// A commit in the user's clone. Only stored results from 0.7 or earlier have this.
    Upstream,
    /// The workbook has no list, so we can't tell the user's changes from ours.
    Unknown,
}

impl Report {
    /// Removes `files` from the list of changed files.
    pub fn ignore_changes(&mut self, files: &[String]) {
        self.changed.retain(|file| !files.contains(file));
    }
}

#[derive(Serialize, Deserialize)]
struct Release {
    version: String,
    commit: Option<String>,
}
