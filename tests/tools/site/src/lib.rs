//! Implements the two commands behind the book's interactive diagrams. `cargo lab site` writes the
//! book as a static site, with each lab's *live program* compiled to WebAssembly. `cargo lab live`
//! runs one of those programs natively.
//!
//! A lab's live program contains its reference solution, bugs, scenes and puzzles. One more,
//! `toys`, has the small systems that don't belong to any lab. The `live` package documents what
//! the programs do.
//!
//! `workspace` generates their sources, and `programs` compiles them. `yours` runs the learner's
//! code in place of the reference.

// Only the runner's own programs use this library.
#![allow(missing_docs)]

mod about;
mod folder;
mod live_program;
mod programs;
mod site;
mod workspace;
mod yours;

use lab_base::error::{Error, GOOD, code};
use lab_core::names;
use lab_core::workbook::Workbook;
use live_program::Program;
use programs::Platform;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Command;

#[derive(clap::Parser)]
pub enum CommandLine {
    Site {
        /// Where to write the site
        folder: PathBuf,
        /// Build the interactive diagrams from this full workbook. They contain the compiled
        /// reference solution, so a handout's site leaves them out by default
        #[arg(long, value_name = "FOLDER")]
        references: Option<PathBuf>,
    },
    Live {
        lab: String,
        /// `cargo lab live LAB help` lists the words
        words: Vec<String>,
    },
}

/// Runs `cargo lab site` or `cargo lab live`, and returns its exit code.
pub fn run(arguments: &[OsString]) -> Result<u8, Error> {
    let line = lab_core::program::parse(arguments);
    let workbook = Workbook::open()?;
    match line {
        CommandLine::Site { folder, references } => {
            site::write(&workbook, &folder, references.as_deref()).map(|()| GOOD)
        }
        CommandLine::Live { lab, words } => run_live(&workbook, &lab, words),
    }
}

/// Builds the lab's live program for this machine, and runs it with `args`. The single argument
/// `yours` serves the learner's code instead.
fn run_live(workbook: &Workbook, lab: &str, args: Vec<String>) -> Result<u8, Error> {
    if args == ["yours"] {
        yours::serve(workbook, names::find(workbook, lab)?.whole_lab())?;
        return Ok(GOOD);
    }

    let program = match Program::toys(workbook).filter(|toys| toys.name() == lab) {
        Some(toys) => toys,
        None => Program::Reference(names::find(workbook, lab)?.whole_lab()),
    };
    if let Program::Reference(lab) = program
        && let Some(reason) = programs::unavailable_reason(workbook, lab)
    {
        return Err(Error::Environment(reason));
    }

    let executable = programs::build(workbook, &[program], Platform::Native)?.remove(0);
    let status = Command::new(&executable)
        .args(args)
        .status()
        .map_err(Error::file("start", &executable))?;
    Ok(code(status.success()))
}
