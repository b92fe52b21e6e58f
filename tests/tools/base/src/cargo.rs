//! Sets up cargo commands, and follows the progress of a build.

use crate::build_folder::PROFILE;
use std::io::{BufRead, BufReader, Read};
use std::path::Path;
use std::process::Command;

/// The variable that tells cargo where to keep its intermediate files. The compiler inherits it.
pub const BUILD_DIR_VAR: &str = "CARGO_BUILD_BUILD_DIR";

/// Makes `command` build in `dir` with our profile, overriding the environment and any config.
pub fn build_in(command: &mut Command, dir: &Path) {
    command
        .args(["--profile", PROFILE, "--target-dir"])
        .arg(dir);
    command.env(BUILD_DIR_VAR, dir);
}

/// Returns a command for the cargo that started this program. It doesn't inherit the variables that
/// describe our own package, or the user's settings that would garble our output or override our
/// profiles.
pub fn command() -> Command {
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    for (name, _) in std::env::vars_os() {
        let is_unwanted = name.to_str().is_some_and(|name| {
            name.starts_with("CARGO_PKG_")
                || name.starts_with("CARGO_MANIFEST_")
                || name.starts_with("CARGO_BIN_")
                || name.starts_with("CARGO_TERM_")
                || name == "CARGO_LOG"
                || name == "CARGO_CRATE_NAME"
                || name == "CARGO_PRIMARY_PACKAGE"
        });
        if is_unwanted {
            command.env_remove(name);
        }
    }

    // Each of these turns incremental builds off, whatever the profile says.
    for name in ["CI", "TF_BUILD", "CARGO_INCREMENTAL"] {
        command.env_remove(name);
    }
    // A half-finished lab has warnings, and has to build even with `build.warnings = "deny"`.
    command.env("CARGO_BUILD_WARNINGS", "warn");

    // A cargo config could silence the output, or ask for a progress bar that overwrites our lines.
    command
        .env("CARGO_TERM_PROGRESS_WHEN", "never")
        .env("CARGO_TERM_QUIET", "false")
        .env("CARGO_TERM_VERBOSE", "false");
    command
}

/// Returns the minor version of the installed Rust, such as 100 for 1.100.1.
pub fn minor_version() -> Option<u32> {
    let output = command().arg("--version").output().ok()?;
    let text = String::from_utf8_lossy(&output.stdout);
    text.split('.').nth(1)?.parse().ok()
}

/// Makes cargo draw its progress bar even into a pipe, so that [`follow`] can read it.
pub fn with_progress(command: &mut Command) {
    command
        .env("CARGO_TERM_COLOR", "never")
        .env("CARGO_TERM_PROGRESS_WHEN", "always")
        .env("CARGO_TERM_PROGRESS_WIDTH", "100");
}

/// Reads cargo's standard error to the end, and returns it without the progress bars.
///
/// Calls `on_progress` for each download, and for each bar once compiling has started, with text
/// such as `12 of 45: serde, toml`.
pub fn follow(pipe: impl Read, mut on_progress: impl FnMut(&str)) -> String {
    let mut log = String::new();
    let mut is_compiling = false;

    // Cargo ends each bar with a carriage return.
    for chunk in BufReader::new(pipe).split(b'\r').map_while(Result::ok) {
        for line in String::from_utf8_lossy(&chunk).lines() {
            // A bar looks like `Building [==>  ] 12/45: syn, toml`.
            let (status, rest) = line.trim().split_once(' ').unwrap_or_default();
            match (status, rest.split_once("] ")) {
                ("Building", Some((_, step))) if is_compiling => {
                    on_progress(&step.replacen('/', " of ", 1))
                }
                ("Building" | "Fetch", Some(_)) => {}
                ("Downloading" | "Downloaded", _) => on_progress("downloading crates"),
                _ if line.trim().is_empty() => {}
                _ => {
                    is_compiling |= status == "Compiling";
                    log.extend([line, "\n"]);
                }
            }
        }
    }
    log
}

#[cfg(test)]
mod tests {
    #[test]
    fn bars_become_steps_and_the_other_lines_are_the_log() {
        let printed = "    Building [=>   ] 1/45: fresh\r   Compiling syn v3.0.10\n    Building \
            [==>  ] 12/45: syn, toml     \r      \rerror: no linker\n";
        let mut steps = Vec::new();
        let log = super::follow(printed.as_bytes(), |step| steps.push(step.to_string()));
        assert_eq!(steps, ["12 of 45: syn, toml"]);
        assert_eq!(log, "   Compiling syn v3.0.10\nerror: no linker\n");
    }
}
