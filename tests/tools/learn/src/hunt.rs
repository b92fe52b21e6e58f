//! Bug hunts: the `cargo lab hunt` command, and other commands that name a hunt instead of a lab.
//!
//! *Entering* a hunt gives us a [`Workbook`] whose only lab is the buggy copy of our solution, so
//! `test`, `replay` and `watch` can treat it like any other lab. [`lab_core::hunt`] has the design.

pub mod overview;
pub mod texts;

use crate::args::{self, Command, CommandLine};
use crate::terminal::ERASE_TO_END_OF_ROW;
use crate::test_run::{self, Selection};
use crate::{book, compare, part, replay, test_command, window};
use lab_base::error::{Error, GOOD, code};
use lab_base::style;
use lab_core::build::cargo::Built;
use lab_core::hunt::{self, Hunt, folder};
use lab_core::names;
use lab_core::report::readable::print_wrapped;
use lab_core::run::testing::Settings;
use lab_core::text::spelling::suggestion;
use lab_core::workbook::progress::Progress;
use lab_core::workbook::verdict::StageResult;
use lab_core::workbook::{Workbook, standing};
use std::sync::atomic::{AtomicBool, Ordering};
use std::{env, slice};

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
    let word = match &line.command {
        None => None,
        Some(Command::Watch { hunt }) => hunt.as_ref(),
        Some(Command::Test(args)) => args.words.first(),
        Some(Command::Replay(args)) => args.lab.as_ref(),
        Some(Command::Hint(args)) => args.lab.as_ref(),
        Some(
            Command::Diff(part) | Command::Solution { part, .. } | Command::Reset { part, .. },
        ) => Some(&part.lab).filter(|word| !word.is_empty()),
        Some(_) => return Ok(None),
    };
    let Some(word) = word else {
        let name = env::var(book::HUNT_VARIABLE)
            .ok()
            .or_else(|| name_from_current_dir(workbook));
        return name.map(|name| find(workbook, &name)).transpose();
    };
    if !hunt::is_valid_name(word) || names::find(workbook, word).is_ok() {
        return Ok(None);
    }
    Ok(hunt::all(workbook)?
        .into_iter()
        .find(|hunt| hunt.name == *word))
}

fn name_from_current_dir(workbook: &Workbook) -> Option<String> {
    let current_dir = env::current_dir().ok()?;
    let inside = current_dir
        .strip_prefix(workbook.root.join(hunt::CODE))
        .ok()?;
    Some(inside.iter().next()?.to_str()?.to_string())
}

/// Runs `line` on its [target](target_of).
pub fn redirect(workbook: &Workbook, hunt: Hunt, line: CommandLine) -> Result<u8, Error> {
    let name = hunt.name.clone();
    if !hunt.is_started(&workbook.root) {
        return Err(Error::Usage(format!(
            "you haven't started this hunt yet: run `cargo lab hunt {name}`"
        )));
    }

    match line.command {
        Some(
            Command::Diff(part) | Command::Solution { part, .. } | Command::Reset { part, .. },
        ) if part.stage.is_some() || part.task.is_some() || part.stages.is_some() => {
            return Err(Error::Usage(format!(
                "`{name}` is a hunt, which has one bug and no tasks, so a stage, --task and \
                 --stages don't apply"
            )));
        }
        Some(Command::Reset { manifest: true, .. }) => {
            enter(workbook, hunt)?;
            print_wrapped("restored the hunt's Cargo.toml\n");
        }
        Some(Command::Reset { .. }) => reset(workbook, hunt)?,
        Some(Command::Diff(part)) => {
            if part.yes || may_reveal(workbook, &hunt, "diff")? {
                compare::hunt(workbook, &hunt)?;
            }
        }
        Some(Command::Solution { part, write }) => {
            if write {
                lab_base::notes::say(
                    "--write has no effect in a hunt, so your code stays as it is",
                );
            }
            if part.yes || may_reveal(workbook, &hunt, "solution")? {
                print_wrapped(&texts::story_with_sources(workbook, &hunt));
            }
        }
        Some(Command::Hint(_)) => {
            let entered = enter(workbook, hunt)?;
            print_wrapped(&texts::next_hint(&entered, hunt_of(&entered))?);
        }
        Some(command) => return run_code(&enter(workbook, hunt)?, command),
        None => return window::run(&enter(workbook, hunt)?, Some(line.book)),
    }
    Ok(GOOD)
}

fn may_reveal(workbook: &Workbook, hunt: &Hunt, command: &str) -> Result<bool, Error> {
    let question = "You haven't solved this hunt yet. Show the bug anyway?";
    Ok(hunt.is_solved(&workbook.root) || confirm(question, command, hunt)?)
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

/// Runs `test`, `replay` or `watch`, which build the hunt's code.
fn run_code(entered: &Workbook, mut command: Command) -> Result<u8, Error> {
    let name = &hunt_of(entered).name;
    match &mut command {
        Command::Test(args) if args.words.is_empty() => args.words.push(name.clone()),
        Command::Replay(args) => args.lab = Some(name.clone()),
        _ => {}
    }
    command.resolve_names(entered)?;

    match &command {
        Command::Test(args) => test(entered, args).map(code),
        Command::Replay(args) => replay::replay(entered, args).map(code),
        _ => window::run(entered, None),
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
