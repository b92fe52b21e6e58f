//! `cargo lab grade`, and its report as text, JSON or JUnit XML.
//!
//! This is a program of its own so that a learner's first test result doesn't wait for it to
//! compile. `cargo lab course` links it too, and runs it on each student's code.

// Only the runner's own programs use this library.
#![allow(missing_docs)]

mod command;
pub mod junit;
pub mod seed_key;

pub use command::{ALL_STAGES_VAR, Args, LENT_MESSAGE, command, toolchain};

use lab_base::error::Error;
use lab_core::limits::Enforced;
use lab_core::workbook::points::Points;
use lab_core::workbook::verdict::LabResult;
use serde::{Deserialize, Serialize};
use std::ffi::OsString;

#[derive(clap::Parser)]
pub enum CommandLine {
    Grade(Args),
}

/// Runs `cargo lab grade`, and returns its exit code.
pub fn run(arguments: &[OsString]) -> Result<u8, Error> {
    let CommandLine::Grade(args) = lab_core::program::parse(arguments);
    command(&args)
}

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
