//! Helpers for the commands that start a program in `tests/exercises`: `real`, `shop` and `bench`.

use lab_base::error::Error;
use lab_base::style;
use lab_core::workbook::Workbook;
use std::fs;
use std::process::{Command, Stdio};

/// The lab in which every stage can run as a cluster.
pub const CHALLENGES: &str = "challenges";

/// The lab whose last stage can run as a cluster.
pub const SHARDS: &str = "shards";

/// The exit code of a program that Ctrl-C stopped.
pub const INTERRUPTED: i32 = 130;

/// Returns true if `tests/exercises/real` has a feature named `lab`.
pub fn has_exercise(workbook: &Workbook, lab: &str) -> bool {
    let manifest = fs::read_to_string(workbook.root.join("tests/exercises/real/Cargo.toml"));
    has_feature(&manifest.unwrap_or_default(), lab)
}

/// Returns true if the text of a `Cargo.toml` has a line that starts with `feature =`.
pub fn has_feature(manifest: &str, feature: &str) -> bool {
    manifest
        .lines()
        .any(|line| line.split('=').next().map(str::trim) == Some(feature))
}

/// Makes an exercise respect `--plain`. It only prompts if its standard input is a terminal.
pub fn disable_prompts_unless_interactive(command: &mut Command) {
    if !style::interactive() {
        command.stdin(Stdio::null());
    }
}

/// Replaces this process with `command`, and only returns if that fails.
#[cfg(unix)]
pub fn hand_over(mut command: Command) -> Result<u8, Error> {
    let error = std::os::unix::process::CommandExt::exec(&mut command);
    Err(cannot_start(command.get_program().display(), error))
}

#[cfg(not(unix))]
pub fn hand_over(_: Command) -> Result<u8, Error> {
    Err(needs_unix())
}

pub fn cannot_start_cargo(error: std::io::Error) -> Error {
    cannot_start("cargo", error)
}

fn cannot_start(program: impl std::fmt::Display, error: std::io::Error) -> Error {
    Error::Environment(format!(
        "cannot start {program} ({error}): run `cargo lab doctor`"
    ))
}

/// Returns the error for running `real` or `shop` on Windows.
pub fn needs_unix() -> Error {
    Error::Environment(
        "this command runs real servers and pauses them with signals, so it needs Linux or macOS. \
         On Windows, use WSL 2. You don't need it for any graded test"
            .into(),
    )
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn a_failed_hand_over_names_the_program() {
        // The NUL makes `exec` fail before it resets this process's signal handling.
        let mut command = Command::new("/missing/cluster");
        command.arg("\0");
        let message = hand_over(command).unwrap_err().to_string();
        assert!(
            message.contains("cannot start /missing/cluster"),
            "{message}"
        );
    }
}
