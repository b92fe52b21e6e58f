//! Tools of other languages, and what they fetch from their registries.

use crate::outcome::{Outcome, fail};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

/// Where this check's sources are.
pub fn sources(language: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../proofs/real/clients")
        .join(language)
}

/// A folder of their own under the workspace's target folder.
pub fn folder(language: &str) -> Result<PathBuf, Outcome> {
    let target = std::env::var_os("CARGO_TARGET_DIR").map(PathBuf::from);
    let target =
        target.unwrap_or_else(|| Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../target"));
    let place = target.join("real").join(language);
    std::fs::create_dir_all(&place)?;
    Ok(place.canonicalize()?)
}

/// Copies a language's sources into its build folder, where packages may be installed, and returns that folder.
pub fn workplace(language: &str) -> Result<PathBuf, Outcome> {
    let place = folder(language)?;
    for entry in std::fs::read_dir(sources(language))? {
        let entry = entry?;
        std::fs::copy(entry.path(), place.join(entry.file_name()))?;
    }
    Ok(place)
}

/// Runs a tool. If the tool is not installed, the outcome is `NotRun`.
pub fn tool(command: &mut Command, get: &str) -> Result<Output, Outcome> {
    let name = command.get_program().to_string_lossy().into_owned();
    match command.output() {
        Ok(output) => Ok(output),
        Err(why) if why.kind() == ErrorKind::NotFound => Err(Outcome::not_run(name, get)),
        Err(why) => fail(format!("can't start {name}: {why}")),
    }
}

/// Whether a program is installed, and succeeds with this argument.
pub fn runs(program: &str, argument: &str) -> bool {
    let output = Command::new(program).arg(argument).output();
    output.is_ok_and(|output| output.status.success())
}

/// Returns `NotRun` unless the program [`runs`]. A file on the `PATH` isn't enough, because it may be a stub that only
/// prints an error.
pub fn require(program: &str, argument: &str, get: &str) -> Result<(), Outcome> {
    if runs(program, argument) {
        Ok(())
    } else {
        Err(Outcome::not_run(program, get))
    }
}

/// The last lines of what a tool printed.
pub fn text(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(bytes);
    let lines: Vec<&str> = text.trim().lines().collect();
    lines[lines.len().saturating_sub(4)..].join("; ")
}

/// Installs packages. If that fails, the check counts as not run, and not as failed.
pub fn install(command: &mut Command, what: &str, get: &str) -> Result<(), Outcome> {
    let output = tool(command, get)?;
    if output.status.success() {
        return Ok(());
    }
    let why = text(&output.stderr);
    Err(Outcome::not_run(format!("{what} ({why})"), get))
}
