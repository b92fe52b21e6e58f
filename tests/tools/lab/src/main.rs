//! The launcher, where every `cargo lab` command starts. It builds the program that implements the
//! command, shows a new learner their first task in the meantime, and hands over.
//!
//! [`lab_base::programs`] says which program that is. [`program`] builds it, or finds that it's up
//! to date without starting cargo.

mod first_screen;
#[cfg(feature = "installed")]
mod installed;
mod next_handout;
mod program;

use lab_base::error::{self, Error, GOOD};
use lab_base::programs::Invocation;
use lab_base::{root, style};
use program::Build;
use std::path::Path;
use std::process::{Command, ExitCode};

fn main() -> ExitCode {
    error::exit_code(run(&Invocation::from_env()))
}

/// Returns the command's exit code. On Unix, this doesn't return after a successful handover.
fn run(invocation: &Invocation) -> Result<u8, Error> {
    if cfg!(windows) {
        // An old console prints escape codes as text until they're enabled, which `std` can't do.
        style::set_colorless();
    }
    if invocation.has("--plain") {
        style::set_plain();
    }
    if invocation.has("--version") || invocation.has("-V") {
        style::put(concat!("workbook ", env!("CARGO_PKG_VERSION"), "\n"));
        return Ok(GOOD);
    }

    #[cfg(feature = "installed")]
    if let Some(release) = lab_new::embedded::release() {
        return installed::run(invocation, release);
    }
    if let Some(command) = next_handout::delegated(invocation)? {
        return hand_over(command);
    }

    let root = root::find()?;
    // With `--manifest-path`, the programs come from another workbook than the one we work on.
    let sources = root::from_cargo().unwrap_or_else(|| root.clone());
    let build = Build::new(invocation.program(), &sources, &sources);
    hand_over(command_for(&build, invocation, &root)?)
}

/// Returns a command that runs `invocation` with the program of `build`, which is built first if
/// necessary. `root` is the workbook that it will work on.
fn command_for(build: &Build, invocation: &Invocation, root: &Path) -> Result<Command, Error> {
    let mut command = match build.cached_executable() {
        Some(file) => Command::new(file),
        None => first_screen::while_building(build, invocation, root)?,
    };
    command.args(&invocation.arguments);
    Ok(command)
}

/// Replaces this process, so that keys and Ctrl-C reach only the other program.
#[cfg(unix)]
fn hand_over(mut command: Command) -> Result<u8, Error> {
    let error = std::os::unix::process::CommandExt::exec(&mut command);
    let program = Path::new(command.get_program());
    Err(Error::file("start", program)(error))
}

#[cfg(not(unix))]
fn hand_over(mut command: Command) -> Result<u8, Error> {
    let status = command
        .status()
        .map_err(Error::file("start", Path::new(command.get_program())))?;
    let code = status.code().and_then(|code| u8::try_from(code).ok());
    Ok(code.unwrap_or(error::ENVIRONMENT))
}
