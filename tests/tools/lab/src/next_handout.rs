//! Avoids recompiling the updater for every handout of a course.
//!
//! A student runs `cargo lab update FOLDER` in the new handout. If their own workbook has the same
//! updater, we run that one instead, so it's only compiled once per release.

use lab_base::error::Error;
use lab_base::programs::{Invocation, RELEASE_VAR};
use lab_base::{cargo, root, stamp};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

/// The directories that the tools are built from.
const TOOL_SOURCES: [&str; 3] = [".cargo/config.toml", "tests/sim/trace", "tests/tools"];

/// Returns the `FOLDER` of `update FOLDER`. None of that command's options takes a value.
pub fn named_workbook(invocation: &Invocation) -> Option<&Path> {
    let mut words = invocation
        .arguments
        .iter()
        .filter(|argument| !argument.as_encoded_bytes().starts_with(b"-"));
    match (words.next(), words.next(), words.next()) {
        (Some(command), Some(dir), None) if command == "update" => Some(Path::new(dir)),
        _ => None,
    }
}

/// Returns a command that runs the update from the student's workbook. Returns `None` if this isn't
/// an update, or if this workbook has to run it.
pub fn delegated(invocation: &Invocation) -> Result<Option<Command>, Error> {
    let is_first_call = env::var_os(RELEASE_VAR).is_none();
    let Some(dir) = named_workbook(invocation).filter(|_| is_first_call) else {
        return Ok(None);
    };

    let handout = root::find()?;
    let workbook = root::named(dir)?;
    if !root::is_handed_out(&handout)
        || read_tools(&handout)? != read_tools(&workbook)?
        || !has_valid_manifests(&workbook)
    {
        return Ok(None);
    }

    let options = invocation
        .arguments
        .iter()
        .filter(|argument| argument.as_encoded_bytes().starts_with(b"-"));
    let mut command = cargo::command();
    command
        .args(["--quiet", "lab", "update", "."])
        .args(options)
        .current_dir(workbook)
        .env(RELEASE_VAR, handout);
    Ok(Some(command))
}

/// Returns the relative path and the contents of each file in [`TOOL_SOURCES`].
fn read_tools(root: &Path) -> Result<Vec<(PathBuf, Vec<u8>)>, Error> {
    let mut files = Vec::new();
    for (path, _, _) in stamp::below(TOOL_SOURCES.map(|name| root.join(name)).into()) {
        let bytes = fs::read(&path).map_err(Error::file("read", &path))?;
        files.push((path.trim_prefix(root).into(), bytes));
    }
    Ok(files)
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
