//! The `cargo lab` commands for learners, such as `test`, `hint` and `replay`.
//!
//! `lab` hands these commands over to this program, where [`run`] dispatches them. `args` has their
//! arguments, and most commands have a module of their own. A bare `cargo lab` starts the `window`,
//! the interactive screen that reruns the tests on every save.

// Only the runner's own programs use this library.
#![allow(missing_docs)]

mod after_challenge;
mod args;
mod bench;
mod book;
mod cluster;
mod common_mistakes;
mod compare;
mod diagnosis;
mod doctor;
mod exercises;
mod explore;
mod hint;
mod hunt;
mod last_run;
mod list;
mod longer_search;
mod newer_rust;
mod opening;
mod own_tests;
mod part;
mod real;
mod replay;
mod reset;
mod route;
mod shop;
mod short;
mod take;
mod terminal;
mod test_command;
mod test_run;
mod ticker;
mod unit_tests;
mod untested;
mod watch;
mod window;

// `cargo lab check` uses these to test what a learner sees.
pub use args::CommandLine;
pub use hunt::judge as judge_hunt;
pub use opening::{Replayer, explain};
pub use short::fingerprint::fingerprint;
pub use window::failure_screen;

use args::Command;
use lab_base::error::{ENVIRONMENT, Error, GOOD, code};
use lab_core::workbook::Workbook;
use std::ffi::OsString;

/// Runs a command, and returns its exit code.
pub fn run(arguments: &[OsString]) -> Result<u8, Error> {
    let mut line: CommandLine = lab_core::program::parse(arguments);
    if line.command.is_some() && (line.book.port.is_some() || !line.book.may_open) {
        return Err(Error::Usage(
            "options go after the command, as in `cargo lab hunt --no-open`".into(),
        ));
    }

    let full_workbook = Workbook::open()?.on_learners_routes();
    if let Some(hunt) = hunt::target_of(&full_workbook, &line)? {
        return hunt::redirect(&full_workbook, hunt, line);
    }

    // On the short course, most commands only see the learner's tasks. Points and hunts belong to
    // the full course.
    let workbook = &match &line.command {
        Some(Command::Hunt(_) | Command::Short(_)) => full_workbook,
        Some(Command::Test(test)) if test.mine => full_workbook,
        _ => lab_core::short::view(full_workbook)?,
    };
    short::note_open_tasks(workbook);
    let Some(command) = &mut line.command else {
        return window::run(workbook, Some(line.book));
    };
    command.resolve_names(workbook)?;
    dispatch(workbook, command)
}

fn dispatch(workbook: &Workbook, command: &Command) -> Result<u8, Error> {
    let success = |()| GOOD;
    match command {
        Command::Watch { hunt: None } => window::run(workbook, None),
        Command::Watch { hunt: Some(word) } => Err(Error::Usage(format!(
            "`{word}` isn't a hunt. To watch another stage, choose it with `cargo lab goto` first"
        ))),
        Command::Short(args) => short::command(workbook, args).map(success),
        Command::List(args) => list::list(workbook, args).map(success),
        Command::Next => list::next(workbook).map(success),
        Command::Goto(args) => list::goto(workbook, args).map(success),
        Command::Route(args) => route::command(args).map(success),
        Command::Test(args) => test_command::test(workbook, args).map(code),
        Command::Hint(args) => hint::command(workbook, args).map(success),
        Command::Replay(args) => replay::replay(workbook, args).map(code),
        Command::Explore(args) => explore::command(workbook, args),
        Command::Hunt(args) => hunt::command(workbook, args),
        Command::Diff(part) => compare::diff(workbook, part).map(success),
        Command::Solution { part, write: true } => take::take(workbook, part).map(success),
        Command::Solution { part, .. } => compare::solution(workbook, part).map(success),
        Command::Reset {
            part,
            manifest: true,
        } => reset::restore_manifest(workbook, workbook.lab(&part.lab)?).map(success),
        Command::Reset { part, .. } => reset::reset(workbook, part).map(success),
        Command::Real(_) | Command::Shop(_) if !cfg!(unix) => Err(exercises::needs_unix()),
        Command::Real(args) if args.stage.is_some() && args.lab != exercises::CHALLENGES => {
            Err(Error::Usage(format!(
                "`real` runs a whole lab, so leave out the stage: `cargo lab real {}`",
                args.lab
            )))
        }
        Command::Real(args) if cluster::supports(&args.lab) => cluster::command(workbook, args),
        Command::Real(args) => real::command(workbook, args),
        Command::Shop(args) => shop::command(workbook, args),
        Command::Bench(args) => bench::command(workbook, args),
        Command::Doctor(args) => {
            let passed = doctor::command(workbook, args)?;
            Ok(if passed { GOOD } else { ENVIRONMENT })
        }
    }
}
