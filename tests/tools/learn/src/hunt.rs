//! Bug hunts: the `cargo lab hunt` command, and other commands that name a hunt instead of a lab.
//!
//! *Entering* a hunt gives us a [`Workbook`] whose only lab is the buggy copy of our solution, so
//! `test`, `replay` and `watch` can treat it like any other lab. [`lab_core::hunt`] has the design.

pub mod overview;
pub mod texts;

use crate::args::{self, BookOptions};
use crate::terminal::ERASE_TO_END_OF_ROW;
use crate::test_run::{self, Selection};
use crate::{book, compare, part, replay, test_command, window};
use lab::command_line::CommandLine;
use lab::error::{Error, GOOD, code};
use lab::spelling::suggestion;
use lab::style;
use lab_core::build::cargo::Built;
use lab_core::hunt::{self, Hunt, folder};
use lab_core::names;
use lab_core::report::readable::print_wrapped;
use lab_core::run::testing::Settings;
use lab_core::workbook::progress::Progress;
use lab_core::workbook::verdict::StageResult;
use lab_core::workbook::{Workbook, standing};
use std::sync::atomic::{AtomicBool, Ordering};
use std::{env, slice};

/// The commands that [`redirect`] runs.
const COMMANDS: [&str; 8] = [
    "", "watch", "test", "replay", "hint", "reset", "diff", "solution",
];

/// Starts a hunt, or lists the hunts if the argument is a lab or is missing.
pub fn command(workbook: &Workbook, args: &args::Hunt) -> Result<u8, Error> {
    let Some(word) = &args.word else {
        return overview::print(workbook, &workbook.labs).map(|()| GOOD);
    };
    let hunt = match (find(workbook, word), names::find(workbook, word)) {
        (Err(_), Ok(named)) => {
            return overview::print(workbook, slice::from_ref(named.lab)).map(|()| GOOD);
        }
        (hunt, _) => hunt?,
    };

    let is_ready = hunt.is_ready(workbook.lab(&hunt.lab)?, &standing::load(workbook)?);
    let question = format!(
        "This hunt gives away our solution to {}, which you haven't finished. Start it anyway?",
        hunt.scope()
    );
    let may_start = args.yes || is_ready || hunt.is_started(&workbook.root);
    if !may_start && !confirm(&question, "hunt", &hunt)? {
        return Ok(GOOD);
    }

    window::run(&enter(workbook, hunt)?, Some(args.book))
}

fn find(workbook: &Workbook, name: &str) -> Result<Hunt, Error> {
    let all = hunt::all(workbook)?;
    let labs = workbook.labs.iter().map(|lab| &lab.name);
    let similar = suggestion(name, all.iter().map(|hunt| &hunt.name).chain(labs));
    all.into_iter()
        .find(|hunt| hunt.name == name)
        .ok_or_else(|| {
            Error::Usage(format!(
                "there is no hunt `{name}`; `cargo lab hunt` lists them{similar}"
            ))
        })
}

/// Asks `question`. Without a terminal, it fails and says to repeat `command` with `--yes`.
fn confirm(question: &str, command: &str, hunt: &Hunt) -> Result<bool, Error> {
    part::confirm(question, &format!("{command} {}", hunt.name))
}

fn enter(workbook: &Workbook, hunt: Hunt) -> Result<Workbook, Error> {
    let entered = hunt.enter(workbook)?;
    folder::note_if_outdated(workbook, hunt_of(&entered))?;
    Ok(entered)
}

fn hunt_of(entered: &Workbook) -> &Hunt {
    entered.hunt.as_ref().expect("a hunt was entered")
}

/// Returns the hunt that `line` applies to, if any. That's the one it names or, if it has no
/// arguments, the one given by the environment or the current directory.
pub fn target_of(workbook: &Workbook, line: &CommandLine) -> Result<Option<Hunt>, Error> {
    if !COMMANDS.contains(&line.command.name) {
        return Ok(None);
    }
    let Some(word) = line.word(0) else {
        let name = env::var(book::HUNT_VARIABLE)
            .ok()
            .or_else(|| name_from_current_dir(workbook));
        return name.map(|name| find(workbook, &name)).transpose();
    };
    if !hunt::is_valid_name(&word) || names::find(workbook, &word).is_ok() {
        return Ok(None);
    }
    Ok(hunt::all(workbook)?
        .into_iter()
        .find(|hunt| hunt.name == word))
}

fn name_from_current_dir(workbook: &Workbook) -> Option<String> {
    let current_dir = env::current_dir().ok()?;
    let inside = current_dir
        .strip_prefix(workbook.root.join(hunt::CODE))
        .ok()?;
    Some(inside.iter().next()?.to_str()?.to_string())
}

/// Runs one of the [`COMMANDS`] on a hunt.
pub fn redirect(workbook: &Workbook, hunt: Hunt, line: &CommandLine) -> Result<u8, Error> {
    let name = hunt.name.clone();
    if !hunt.is_started(&workbook.root) {
        return Err(Error::Usage(format!(
            "you haven't started this hunt yet: run `cargo lab hunt {name}`"
        )));
    }

    let only_name = |line: &CommandLine| line.at_most(1);
    match line.command.name {
        "reset" | "diff" | "solution" if line.flag("task") || line.flag("stages") => {
            return Err(Error::Usage(format!(
                "`{name}` is a hunt, which has one bug and no tasks, so --task and --stages don't \
                 apply"
            )));
        }
        "reset" if line.flag("manifest") => {
            line.read(only_name)?;
            enter(workbook, hunt)?;
            print_wrapped("restored the hunt's Cargo.toml\n");
        }
        "reset" => {
            line.read(only_name)?;
            reset(workbook, hunt)?;
        }
        command @ ("diff" | "solution") => {
            let yes = line.read(|line| only_name(line).map(|()| line.flag("yes")))?;
            let question = "You haven't solved this hunt yet. Show the bug anyway?";
            if yes || hunt.is_solved(&workbook.root) || confirm(question, command, &hunt)? {
                match command {
                    "diff" => compare::hunt(workbook, &hunt)?,
                    _ => print_wrapped(&texts::story_with_sources(workbook, &hunt)),
                }
            }
        }
        "hint" => {
            line.read(only_name)?;
            let entered = enter(workbook, hunt)?;
            print_wrapped(&texts::next_hint(&entered, hunt_of(&entered))?);
        }
        _ => {
            let entered = enter(workbook, hunt)?;
            let mut line = line.clone();
            if line.words.is_empty() {
                line.words.push(name);
            }
            return run_code(&entered, &args::with_exact_names(&entered, &line)?);
        }
    }
    Ok(GOOD)
}

/// Restores the hunt's buggy code, and starts its hints over.
fn reset(workbook: &Workbook, hunt: Hunt) -> Result<(), Error> {
    folder::reset(workbook, &hunt)?;
    print_wrapped(&format!(
        "restored {}/src, including the bug\n",
        hunt.code_dir()
    ));

    let entered = enter(workbook, hunt)?;
    standing::warn(Progress::update(&entered, |progress| {
        progress.labs.clear()
    })?);
    Ok(())
}

/// Runs one of the commands that build the hunt's code.
fn run_code(entered: &Workbook, line: &CommandLine) -> Result<u8, Error> {
    match line.command.name {
        "test" => test(entered, &line.read(args::Test::parse)?).map(code),
        "replay" => replay::replay(entered, &line.read(args::Replay::parse)?).map(code),
        "watch" => {
            line.read(|line| line.at_most(1))?;
            window::run(entered, None)
        }
        _ => window::run(entered, Some(line.read(BookOptions::parse)?)),
    }
}

fn test(entered: &Workbook, args: &args::Test) -> Result<bool, Error> {
    if args.mine {
        return Err(Error::Usage(
            "a hunt doesn't use your own tests, so --mine doesn't apply".into(),
        ));
    }
    // Only a normal run of all tests can solve the hunt.
    if args.words.len() > 1 || args.seconds.is_some() || args.run != args::RunOptions::default() {
        return test_command::test(entered, args);
    }

    let print_results = true;
    let (results, _) = judge(entered, print_results, &AtomicBool::new(false))?;
    let is_solved = results.iter().all(StageResult::all_passed);
    if is_solved {
        print_wrapped(&(texts::solved() + &texts::story_with_sources(entered, hunt_of(entered))));
    }
    Ok(is_solved)
}

/// Tests the stages of an entered hunt until one fails or `cancel` is set, and marks the hunt as
/// solved if all of them pass. Returns their results and the last build.
///
/// The bug's stage goes first, so a save that doesn't fix the bug only has to build one stage.
pub fn judge(
    entered: &Workbook,
    print_results: bool,
    cancel: &AtomicBool,
) -> Result<(Vec<StageResult>, Built), Error> {
    let hunt = hunt_of(entered);
    let lab = entered.lab(&hunt.name)?;
    let mut stages: Vec<_> = lab.stages.iter().collect();
    stages.sort_by_key(|stage| stage.number() != hunt.bug.stage);

    let mut results = Vec::new();
    let mut last_built = Built::default();
    for stage in stages {
        let selection = Selection::stage(lab, stage);
        let (result, built) = test_run::run(
            entered,
            &selection,
            &Settings::default(),
            print_results,
            cancel,
        )?;
        results.extend(result);
        if cancel.load(Ordering::Relaxed) || !results.iter().all(StageResult::all_passed) {
            return Ok((results, built));
        }
        if !print_results && style::interactive() {
            print_wrapped(&format!(
                "{ERASE_TO_END_OF_ROW}  stage {} passes\n",
                stage.number()
            ));
        }
        last_built = built;
    }

    hunt.set_solved(&entered.root)?;
    Ok((results, last_built))
}
