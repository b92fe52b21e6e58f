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

mod about;
mod folder;
mod live_program;
mod programs;
mod site;
mod workspace;
mod yours;

use lab::command_line::CommandLine;
use lab::error::{Error, GOOD, code};
use lab_core::names;
use lab_core::workbook::Workbook;
use live_program::Program;
use programs::Platform;
use std::path::PathBuf;
use std::process::Command;

/// Runs `cargo lab site` or `cargo lab live`, and returns its exit code.
pub fn run(line: &CommandLine) -> Result<u8, Error> {
    let workbook = Workbook::open()?;
    let first_arg = |what: &str| {
        let title = line.command.title();
        let missing = || Error::Usage(format!("name the {what}: {title} {}", line.command.words));
        line.word(0)
            .filter(|word| !word.is_empty())
            .ok_or_else(missing)
    };

    if line.command.name == "live" {
        let args = line.read(|line| Ok((1..).map_while(|index| line.word(index)).collect()))?;
        return run_live(&workbook, &first_arg("lab")?, args);
    }

    line.at_most(1)?;
    let references = line.read(|line| Ok(line.path("references")))?;
    let dir = PathBuf::from(first_arg("folder")?);
    site::write(&workbook, &dir, references.as_deref())?;
    Ok(GOOD)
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
