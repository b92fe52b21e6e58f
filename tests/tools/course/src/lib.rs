//! `cargo lab course`: hands the workbook out to a class, and grades what comes back. The
//! instructors' manual is the book's page "Grade a class".
//!
//! # Modules
//!
//! Outside of tests, each module only uses the ones below it.
//!
//! | module | purpose |
//! |---|---|
//! | `grading` | `course grade` and `course sandbox`: run the tests on students' code |
//! | `handout` | `course handout`: writes the workbook that students get |
//! | `new_lab` | `course new-lab`: starts an instructor's own lab from `template/` |
//! | `compiler` | `course rust`: keeps the course on one version of Rust |
//! | `results` | the results directory, the exports, and `course merge` |
//! | `args`, `options` | the command line and its help, and what its names stand for |
//! | `syllabus` | the course file, which lists the assignments |
//! | `roster` | the class list, and matching uploads to it |
//! | `submissions` | who submitted what, and which copy counts |
//! | `text` | helpers for names and messages |
//!
//! # The path of one submission
//!
//! `grading::command` drives these steps for a file such as Canvas's `leeann_4711_98765_lock.zip`:
//!
//! 1. `submissions::inventory` lists it as an *upload*, and reads its *sender* from the name.
//! 2. `roster::matching` finds the sender on the roster, and `results::rows` finds the student's
//!    *row* in the results of earlier runs.
//! 3. `grading::plan` reuses the row's stored result if nothing has changed.
//! 4. Otherwise, `submissions::selection` unpacks the upload and picks the *copy* of the lab that
//!    counts. Missing files are filled in from the *skeleton*, which is the lab's starter code.
//! 5. `grading::grader` runs `cargo lab grade` on that copy in a sandbox, and `grading::assessment`
//!    turns the report into a *record*.
//! 6. `results::record` writes the record and the student's feedback, and `grading::run` prints a
//!    progress line. After the last student, `Course::finish` in `results::summary` writes the
//!    table and the gradebooks, and prints the closing summary. A dry run prints its own totals, in
//!    `grading::dry_run`.
//!
//! We never guess at a grade. If the files leave a question open, such as who sent an upload, the
//! row gets a *doubt*, which is a message for the instructor. Its status is then "needs a look",
//! and it stays out of the gradebooks until the instructor fixes the cause or makes a *decision*.
//!
//! Later releases read stored results, so don't rename serialized fields or variants.
//!
//! # Tests
//!
//! The parsers and some heuristics have unit tests: `cargo test -p lab-course`. Most behavior is
//! tested through the command line, on a toy workbook, in `tests/proofs/commands/tests/course*.rs`.
//! The scripts `course.sh` and `new-lab.sh` in `tests/proofs/scripts` use the real workbook.

// Only the runner's own programs use this library.
#![allow(missing_docs)]

mod args;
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

pub use args::CommandLine;

use args::Command;
use lab_base::error::{Error, GOOD, code};
use lab_core::workbook::Workbook;
use std::ffi::OsString;

/// Runs a command line, and returns its exit code.
pub fn run(arguments: &[OsString]) -> Result<u8, Error> {
    let command = match lab_core::program::parse(arguments) {
        CommandLine::Course(command) => command,
        CommandLine::Grade(args) => return lab_grade::command(&args),
    };

    match command {
        Command::Handout(args) => {
            let workbook = &Workbook::open()?;
            handout::command(workbook, &options::Handout::new(workbook, *args)?).map(|()| GOOD)
        }
        Command::Grade(args) => {
            let workbook = &Workbook::open()?;
            grading::command(workbook, options::Grade::new(workbook, *args)?).map(code)
        }
        Command::Merge(args) => results::merge::command(args.into()).map(code),
        // Other commands compile a student's code in ways that the sandbox doesn't cover.
        Command::Sandbox { arguments } if arguments[0] == "test" || arguments[0] == "replay" => {
            grading::isolation::command(&Workbook::open()?, &arguments)
        }
        Command::Sandbox { .. } => Err(Error::Usage(
            "`sandbox` needs `test` or `replay` as its first argument".into(),
        )),
        Command::NewLab { name } => new_lab::command(&Workbook::open()?, &name).map(|()| GOOD),
        Command::Rust { version } => {
            compiler::command(&Workbook::open()?.root, &version).map(|()| GOOD)
        }
    }
}
