//! `cargo lab update` in a course's next handout. The student's own workbook runs the updater if it has the same one, so the updater
//! is compiled once for each release, not once for each handout.

use crate::command_line::CommandLine;
use crate::commands::Program;
use crate::error::Error;
use crate::{archive, bundle, cargo, root};
use std::path::Path;
use std::process::Command;

/// What the updater is built from, and started with.
const UPDATER_SOURCES: [&str; 5] = [
    ".cargo/config.toml",
    "tests/sim/src/protocol.rs",
    "tests/tools/core",
    "tests/tools/lab",
    "tests/tools/update",
];

/// The same command in the student's workbook. `None` if this workbook must do the work itself.
pub fn delegated(line: &CommandLine) -> Result<Option<Command>, Error> {
    let is_first_call = line.command.program == Program::Update && bundle::unpacked().is_none();
    let Some(dir) = line.word(0).filter(|_| is_first_call) else {
        return Ok(None);
    };
    line.at_most(1)?;

    let handout = root::find()?;
    let workbook = root::named(Path::new(&dir))?;
    let sources =
        |root: &Path| archive::below(root, &UPDATER_SOURCES).map_err(Error::file("read", root));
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

/// An update must also repair a workbook that cargo cannot load.
fn has_valid_manifests(workbook: &Path) -> bool {
    let mut command = cargo::command();
    command
        .args(["metadata", "--no-deps", "--format-version", "1"])
        .current_dir(workbook);
    command.output().is_ok_and(|output| output.status.success())
}
