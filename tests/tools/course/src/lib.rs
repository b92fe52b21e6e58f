//! `cargo lab course`: hands the workbook out to a class, and grades what comes back.
//!
//! Grading has three steps. `submissions` finds out who has handed in what and which copy counts, with the help of the
//! `roster`. `grading` runs the tests on that copy. `results` writes the table, the feedback and the files for other systems.
//! The grader does not guess: where the files do not decide a question, the student's row needs a look.
//!
//! `handout` writes the workbook that students get, and `new_lab` the start of an instructor's own lab.
//! `options` reads the command line, and `syllabus` the course file.
//! `compiler` keeps the course on one version of Rust.

mod compiler;
mod grading;
mod handout;
mod new_lab;
mod options;
mod results;
mod roster;
mod submissions;
mod syllabus;
mod text;

use lab::command_line::CommandLine;
use lab::error::Error;
use lab::style;
use lab_core::report::grade;
use lab_core::workbook::Workbook;
use options::Command;

/// Runs a command line, and returns its exit code.
pub fn run(line: &CommandLine) -> Result<u8, Error> {
    // The grader starts this program again for each student, as `cargo lab grade`.
    if line.command.name == "grade" {
        return grade::command(&Workbook::open()?, line).map(lab::error::code);
    }

    let succeeded = match Command::parse(&line.rest)? {
        Command::Help(text) => {
            style::put(text);
            true
        }
        Command::Grade(options) => grading::command(&Workbook::open()?, *options)?,
        Command::Merge(options) => results::merge::command(options)?,
        Command::NewLab(name) => {
            new_lab::command(&Workbook::open()?, &name)?;
            true
        }
        Command::Rust(version) => {
            compiler::command(&Workbook::open()?.root, &version)?;
            true
        }
        Command::Handout(options) => {
            handout::command(&Workbook::open()?, &options)?;
            true
        }
    };
    Ok(lab::error::code(succeeded))
}
