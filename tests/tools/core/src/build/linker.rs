//! Tries to link an empty program, with the user's cargo settings and our limits.
//!
//! If even that fails, it isn't the learner's fault that their lab doesn't link.

use crate::build::diagnostics::Messages;
use crate::build::rustc_wrapper;
use crate::exec::temporary;
use crate::limits::Limits;
use crate::workbook::generated;
use lab_base::cargo::BUILD_DIR_VAR;
use lab_base::error::Error;
use lab_base::machine::{self, Fault};
use std::fs;
use std::path::Path;

const MANIFEST: &str = "[package]\nname = \"empty\"\nedition = \"2024\"\n\n[workspace]\n";

/// Builds the empty program somewhere in `build_directory`, and returns the fault if that fails.
pub fn fault(build_directory: &Path, limits: &Limits) -> Result<Option<Fault>, Error> {
    let package = temporary::unique_path(build_directory);
    generated::write(&package, &("Cargo.toml".into(), MANIFEST.into()))?;
    generated::write(&package, &("src/main.rs".into(), "fn main() {}\n".into()))?;

    let target = package.join("target");
    let mut command = lab_base::cargo::command();
    command
        .args(["build", "--color=never", "--message-format=json"])
        .arg("--manifest-path")
        .arg(package.join("Cargo.toml"))
        .env("CARGO_TARGET_DIR", &target)
        .env(BUILD_DIR_VAR, &target);
    rustc_wrapper::install_wrapper(&mut command, Some(limits));
    let output = command.output();
    fs::remove_dir_all(&package).map_err(Error::file("remove", &package))?;

    let output = output.map_err(Error::file("start", Path::new("cargo")))?;
    if output.status.success() {
        return Ok(None);
    }

    let diagnostics = Messages::read(Some(&output.stdout[..]), Path::new(""), true).output;
    let errors = diagnostics + &String::from_utf8_lossy(&output.stderr);
    let fault = machine::fault(&errors, build_directory).unwrap_or_else(|| Fault {
        cause: format!("even an empty program doesn't link ({})", cause(&errors)),
        advice: "check `linker` and `rustflags` in your cargo config, and RUSTFLAGS",
    });
    Ok(Some(fault))
}

/// Returns the first line that the linker printed, or else the first error.
fn cause(errors: &str) -> &str {
    // rustc's first notes are the linker's command line and a remark that it was shortened.
    let is_command_line = |note: &str| note.contains(r#"" ""#); // As in `"cc" "-m64"`.
    let from_linker = errors
        .lines()
        .filter_map(|line| line.trim().strip_prefix("= note: "))
        .find(|note| !is_command_line(note) && !note.starts_with("some arguments are omitted"));
    let first_error = errors.lines().find(|line| line.starts_with("error"));
    match (from_linker, first_error) {
        (Some(note), Some(error)) if error.starts_with(machine::LINK_FAILED) => note.trim(),
        (_, error) => error.unwrap_or("cargo failed without an error message"),
    }
}
