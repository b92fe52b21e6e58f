//! Avoids recompiling the updater for every handout of a course.
//!
//! A student runs `cargo lab update FOLDER` in the new handout. If their own workbook has the same
//! updater, we run that one instead, so it's only compiled once per release.

use crate::command_line::CommandLine;
use crate::commands::Program;
use crate::error::Error;
use crate::{archive, bundle, cargo, root};
use std::path::Path;
use std::process::Command;

/// The files that determine how the updater is built and started.
const UPDATER_SOURCES: [&str; 5] = [
    ".cargo/config.toml",
    "tests/sim/trace",
    "tests/tools/core",
    "tests/tools/lab",
    "tests/tools/update",
];

/// Returns a command that runs the update from the student's workbook. Returns `None` if `line`
/// isn't an update, or if this workbook has to run it.
pub fn delegated(line: &CommandLine) -> Result<Option<Command>, Error> {
    let is_first_call = line.command.program == Program::Update && bundle::unpacked().is_none();
    let Some(dir) = line.word(0).filter(|_| is_first_call) else {
        return Ok(None);
    };
    line.at_most(1)?;

    let handout = root::find()?;
    let workbook = root::named(Path::new(&dir))?;
    let sources = |root: &Path| {
        archive::read_paths(root, &UPDATER_SOURCES).map_err(Error::file("read", root))
    };
    if !root::is_handed_out(&handout)
        || sources(&handout)? != sources(&workbook)?
        || !has_valid_manifests(&workbook)
    {
        return Ok(None);
    }

    let mut command = cargo::command();
    command
        .args(["--quiet", "lab", "update", "."])
        .current_dir(workbook)
        .env(bundle::UNPACKED, handout);
    for flag in ["undo", "plain"] {
        command.args(line.flag(flag).then(|| format!("--{flag}")));
    }
    Ok(Some(command))
}

/// Returns true if cargo can load `workbook`. If it can't, `cargo lab` won't start there, and the
/// handout's updater has to fix it.
fn has_valid_manifests(workbook: &Path) -> bool {
    let mut command = cargo::command();
    command
        .args(["metadata", "--no-deps", "--format-version", "1"])
        .current_dir(workbook);
    command.output().is_ok_and(|output| output.status.success())
}
