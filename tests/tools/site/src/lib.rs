//! `cargo lab site` writes the book as a static site, and `cargo lab live` runs a lab's live program on this machine.
//!
//! Both build the same program for each lab: the reference with all its bugs, its scenes and its puzzles. `workspace.rs`
//! writes the sources, and `programs.rs` compiles them. The documentation of the package `live` says what the program does.
//! One more program, `toys`, has the small systems that belong to no lab. `yours.rs` runs the learner's code instead.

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

/// Runs a command, and returns its exit code.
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
        return live(&workbook, &first_arg("lab")?, args);
    }

    line.at_most(1)?;
    let references = line.read(|line| Ok(line.path("references")))?;
    let dir = PathBuf::from(first_arg("folder")?);
    site::write(&workbook, &dir, references.as_deref())?;
    Ok(GOOD)
}

/// Builds the lab's native program, and runs it with these words.
fn live(workbook: &Workbook, lab: &str, args: Vec<String>) -> Result<u8, Error> {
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
