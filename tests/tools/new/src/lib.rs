//! `lab new` and `lab new-system`, the two commands that work outside a workbook.
//!
//! In a clone, the launcher builds this program like any other. An installed `lab` links it
//! instead, together with the [`embedded`] workbook, so that it doesn't need a network.

// Only the workbook's own tools use this library.
#![allow(missing_docs)]

pub mod embedded;
mod system;
mod workbook;

use clap::{Parser, Subcommand};
use lab_base::error::{Error, GOOD};
use std::ffi::OsString;

/// Inside a workbook, `lab --help` lists the other commands.
#[derive(Parser)]
#[command(no_binary_name = true, bin_name = "lab")]
struct Args {
    #[command(subcommand)]
    command: Command,
    /// Turn off colors, keyboard shortcuts and prompts
    #[arg(long, global = true)]
    plain: bool,
}

#[derive(Subcommand)]
enum Command {
    /// Create a workbook in a new directory, with its own git history
    ///
    /// Inside another git repository, the workbook becomes part of that one instead.
    New { folder: String },
    /// Create a crate for your own system, with simulation tests
    ///
    /// The crate has a path dependency on this workbook's simulator. An installed `lab` copies the
    /// simulator into the crate.
    #[command(verbatim_doc_comment)]
    NewSystem(system::Args),
}

/// Runs the command, and returns its exit code. Without a `release`, the files come from the
/// current workbook.
pub fn run(arguments: &[OsString], release: Option<embedded::Release>) -> Result<u8, Error> {
    match Args::parse_from(arguments).command {
        Command::New { folder } => workbook::command(&folder, release)?,
        Command::NewSystem(args) => system::command(args, release)?,
    }
    Ok(GOOD)
}
