//! The `main` function that all the runner's programs share.

use crate::build::rustc_wrapper;
use crate::console;
use crate::exec::launcher;
use lab::command_line::CommandLine;
use lab::error::{self, Error};
use std::ffi::OsString;
use std::process::ExitCode;

/// Parses the command line and calls `run`, which returns the exit code.
///
/// Each program also doubles as its own [`launcher`] and [`rustc_wrapper`]. If it was started in
/// one of those roles, `run` isn't called.
pub fn main(run: fn(&CommandLine) -> Result<u8, Error>) -> ExitCode {
    let arguments: Vec<OsString> = std::env::args_os().skip(1).collect();
    error::exit_code(match arguments.split_first() {
        Some((first, rest)) if first == launcher::SUBCOMMAND => Ok(launcher::main(rest)),
        Some(_) if rustc_wrapper::is_active() => Ok(rustc_wrapper::run(&arguments)),
        _ => {
            if console::enable_escape_codes().is_err() {
                lab::style::set_plain();
            }
            CommandLine::parse(arguments).and_then(|line| run(&line))
        }
    })
}
