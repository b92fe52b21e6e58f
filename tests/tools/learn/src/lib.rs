//! The `cargo lab` commands for learners, such as `test`, `hint` and `replay`.
//!
//! `lab` hands these commands over to this program, where [`run`] dispatches them. `args` has their
//! arguments, and most commands have a module of their own. A bare `cargo lab` starts the `window`,
//! the interactive screen that reruns the tests on every save.

mod after_challenge;
mod args;
mod bench;
mod book;
mod cluster;
mod common_mistakes;
mod compare;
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
pub use hunt::judge as judge_hunt;
pub use opening::{Replayer, explain};
pub use short::fingerprint::fingerprint;
pub use window::failure_screen;

use args::BookOptions;
use lab::command_line::CommandLine;
use lab::error::{ENVIRONMENT, Error, GOOD, code};
use lab_core::report::grade;
use lab_core::workbook::Workbook;

/// Runs a command, and returns its exit code.
pub fn run(line: &CommandLine) -> Result<u8, Error> {
    let full_workbook = Workbook::open()?.on_learners_routes();
    if let Some(hunt) = hunt::target_of(&full_workbook, line)? {
        return hunt::redirect(&full_workbook, hunt, line);
    }

    // On the short course, most commands only see the learner's tasks. Points and hunts belong to
    // the full course.
    let workbook = &match line.command.name {
        "grade" | "hunt" | "short" => full_workbook,
        "test" if line.flag("mine") => full_workbook,
        _ => lab_core::short::view(full_workbook)?,
    };
    short::note_open_tasks(workbook);
    let line = &args::with_exact_names(workbook, line)?;

    let success = |()| GOOD;
    match line.command.name {
        "" => window::run(workbook, Some(line.read(BookOptions::parse)?)),
        "watch" => {
            line.read(args::nothing)?;
            window::run(workbook, None)
        }
        "short" => short::command(workbook, &line.read(args::Short::parse)?).map(success),
        "list" => list::list(workbook, &line.read(args::List::parse)?).map(success),
        "next" => {
            line.read(args::nothing)?;
            list::next(workbook).map(success)
        }
        "goto" => list::goto(workbook, &line.read(args::Goto::parse)?).map(success),
        "route" => route::command(workbook, &line.read(args::Route::parse)?).map(success),
        "test" => test_command::test(workbook, &line.read(args::Test::parse)?).map(code),
        "hint" => hint::command(workbook, &line.read(args::Hint::parse)?).map(success),
        "replay" => replay::replay(workbook, &line.read(args::Replay::parse)?).map(code),
        "explore" => explore::command(workbook, &line.read(args::Explore::parse)?),
        "hunt" => hunt::command(workbook, &line.read(args::Hunt::parse)?),
        "diff" => compare::diff(workbook, &line.read(args::Part::parse)?).map(success),
        "solution" if line.flag("write") => {
            take::take(workbook, &line.read(args::Part::parse)?).map(success)
        }
        "solution" => compare::solution(workbook, &line.read(args::Part::parse)?).map(success),
        "reset" => reset::reset(workbook, &line.read(args::Reset::parse)?).map(success),
        "grade" => grade::command(workbook, line).map(code),
        "real" | "shop" if !cfg!(unix) => Err(exercises::needs_unix()),
        "real" if line.word(0).is_some_and(|lab| cluster::supports(&lab)) => {
            cluster::command(workbook, &line.read(args::Cluster::parse)?)
        }
        "real" => real::command(workbook, &line.read(args::Real::parse)?),
        "shop" => shop::command(workbook, &line.read(args::Shop::parse)?),
        "bench" => bench::command(workbook, &line.read(args::Bench::parse)?),
        "doctor" => {
            let passed = doctor::command(workbook, &line.read(args::Doctor::parse)?)?;
            Ok(if passed { GOOD } else { ENVIRONMENT })
        }
        _ => Err(Error::Usage(format!(
            "run this command as `{}`",
            line.command.title()
        ))),
    }
}
