//! The `main` function and the command-line options that all the runner's programs share.

use crate::build::rustc_wrapper;
use crate::console;
use crate::exec::launcher;
use clap::{Arg, ArgAction, Parser};
use lab_base::error::{self, Error};
use lab_base::programs::OTHER_COMMANDS;
use lab_base::style;
use std::ffi::OsString;
use std::process::ExitCode;

const EXIT_CODES: &str = "Exit codes: 0 success, 1 didn't pass, 2 usage, 3 environment, 130 Ctrl-C";

/// Calls `run` with the arguments after the program's name. It returns the exit code.
///
/// Each program also doubles as its own [`launcher`] and [`rustc_wrapper`]. If it was started in
/// one of those roles, `run` isn't called.
pub fn main(run: fn(&[OsString]) -> Result<u8, Error>) -> ExitCode {
    let arguments: Vec<OsString> = std::env::args_os().skip(1).collect();
    error::exit_code(match arguments.split_first() {
        Some((first, rest)) if first == launcher::SUBCOMMAND => Ok(launcher::main(rest)),
        Some(_) if rustc_wrapper::is_active() => Ok(rustc_wrapper::run(&arguments)),
        _ => {
            if console::enable_escape_codes().is_err() {
                style::set_plain();
            }
            run(&arguments)
        }
    })
}

/// Parses a program's `arguments`, and applies `--plain`. After `--help` or a usage error, this
/// prints the message and exits.
pub fn parse<T: Parser>(arguments: &[OsString]) -> T {
    let mut command = command::<T>();
    let matches = command.clone().get_matches_from(without_labels(arguments));
    if matches.get_flag("plain") {
        style::set_plain();
    }
    T::from_arg_matches(&matches).unwrap_or_else(|error| error.format(&mut command).exit())
}

/// Drops the word "stage" or "task" before a number, so that `goto lock stage 3` works.
fn without_labels(arguments: &[OsString]) -> Vec<&OsString> {
    let mut kept: Vec<&OsString> = Vec::new();
    for argument in arguments {
        let is_number = argument
            .as_encoded_bytes()
            .first()
            .is_some_and(u8::is_ascii_digit);
        if is_number {
            kept.pop_if(|word| {
                word.eq_ignore_ascii_case("stage") || word.eq_ignore_ascii_case("task")
            });
        }
        kept.push(argument);
    }
    kept
}

/// Returns the command line of `T`, with what all programs have in common. Its help also lists
/// the commands that the launcher sends to other programs.
pub fn command<T: Parser>() -> clap::Command {
    let plain = Arg::new("plain")
        .long("plain")
        .global(true)
        .action(ArgAction::SetTrue)
        .display_order(usize::from(u8::MAX))
        .help("Turn off colors, keyboard shortcuts and prompts");
    let mut command = T::command()
        .name("workbook")
        .bin_name("cargo lab")
        .version(env!("CARGO_PKG_VERSION"))
        .no_binary_name(true)
        .args_override_self(true)
        .arg(plain);

    for (name, _, summary) in OTHER_COMMANDS {
        if command.find_subcommand(name).is_none() {
            command = command.subcommand(clap::Command::new(name));
        }
        command = command.mut_subcommand(name, |other| other.about(summary));
    }
    command
        .after_help(EXIT_CODES)
        .mut_subcommands(|other| other.after_help(EXIT_CODES))
}
