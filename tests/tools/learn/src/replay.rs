//! `cargo lab replay` shows what happened in a test's run, step by step.
//!
//! This module works out which run the arguments mean: a path saved in the explorer, one of the
//! learner's own tests, or a graded test, by default the one that failed last. [`detailed`] then
//! reruns the test and shows it.

mod detailed;

use crate::args;
use crate::book;
use crate::explore;
use crate::last_run;
use crate::test_run::{self, Selection};
use detailed::rerun;
use lab_base::build_folder;
use lab_base::error::Error;
use lab_base::style;
use lab_core::names;
use lab_core::report::readable::print_wrapped;
use lab_core::report::screen;
use lab_core::run::regressions::{self, Failure};
use lab_core::run::testing::{self, Filter, Settings, Side};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{TestResult, Verdict};
use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};

/// Replays the selected run, and returns true if it passes now.
pub fn replay(workbook: &Workbook, args: &args::Replay) -> Result<bool, Error> {
    let result = if let Some(result) = replay_saved_path(workbook, args)? {
        result
    } else if let Some(result) = replay_own_test(workbook, args)? {
        result
    } else {
        replay_graded_test(workbook, args, None, &AtomicBool::new(false))?
    };
    if opens_page(args, &result) {
        book::open_replay(workbook, args.book)?;
    }
    Ok(result.verdict == Verdict::Passed)
}

/// Returns the command that replays the last failure in `lab`. A hunt has to be named.
pub fn command_for(lab: &Lab) -> String {
    match lab.original {
        Some(_) => format!("cargo lab replay {}", lab.name),
        None => "cargo lab replay".into(),
    }
}

/// Replays a path that was saved in the explorer, as in `cargo lab replay lock path-1`. Returns
/// `None` if the arguments don't name one.
fn replay_saved_path(
    workbook: &Workbook,
    args: &args::Replay,
) -> Result<Option<TestResult>, Error> {
    let (Some(lab), Some(name)) = (&args.lab, &args.test) else {
        return Ok(None);
    };
    let lab = workbook.lab(lab)?;
    if !regressions::saved_paths(workbook, &lab.name).contains(name) {
        return Ok(None);
    }

    let result = rerun(
        workbook,
        lab,
        None,
        name,
        Settings::default(),
        args,
        |_package, settings| explore::play_path(workbook, lab, name, settings).map(Some),
    )?;
    // A path that can't be followed passes, and only its output says why.
    if let Some(result) = &result
        && result.verdict == Verdict::Passed
        && args.from.is_none()
    {
        style::put(&screen::printed(result));
    }
    Ok(result)
}

/// Replays a test from `tests/mine.rs`. Returns `None` if the arguments don't name one.
fn replay_own_test(workbook: &Workbook, args: &args::Replay) -> Result<Option<TestResult>, Error> {
    let (Some(lab), Some(name)) = (&args.lab, args.test.as_deref()) else {
        return Ok(None);
    };
    let lab = workbook.lab(lab)?;
    let is_graded = |stage: &Stage| stage.all_tests().any(|test| test.name == name);
    let file = workbook.lab_folder(&lab.name).join("tests/mine.rs");
    // Only read a regular file, because reading a pipe could block forever.
    if !file.is_file() {
        return Ok(None);
    }
    let bytes = fs::read(&file).map_err(Error::file("read", &file))?;
    let is_defined = String::from_utf8_lossy(&bytes).contains(&format!("fn {name}("));
    if !is_defined || lab.stages.iter().any(is_graded) {
        return Ok(None);
    }

    let settings = args.run.settings(None);
    rerun(
        workbook,
        lab,
        None,
        name,
        settings,
        args,
        |package, settings| testing::run_own(package, lab, name, settings),
    )
}

/// Replays a graded test for the `r` and `p` keys. `shown` is the failure on the screen, which
/// takes the place of the last recorded one. Setting `cancel` stops it without an error.
pub fn replay_for_key(
    workbook: &Workbook,
    args: &args::Replay,
    shown: Option<Failure>,
    cancel: &AtomicBool,
) -> Result<(), Error> {
    match replay_graded_test(workbook, args, shown, cancel) {
        Err(_) if cancel.load(Ordering::Relaxed) => Ok(()),
        result => result.map(|_result| ()),
    }
}

fn replay_graded_test(
    workbook: &Workbook,
    args: &args::Replay,
    shown: Option<Failure>,
    cancel: &AtomicBool,
) -> Result<TestResult, Error> {
    let last = shown
        .or_else(|| regressions::last_failure(workbook))
        .filter(|failure| is_selected(failure, args));
    if let Some(last) = &last
        && let Some(result) = show_recorded(workbook, args, last)?
    {
        return Ok(result);
    }

    args.run.note_unused_keep();
    let (lab, stage, settings) = select_run(workbook, args, last)?;
    let name = match &settings.filter {
        Filter::Named(name) => name.clone(),
        _ => String::new(),
    };
    let result = rerun(
        workbook,
        lab,
        Some(stage),
        &name,
        settings,
        args,
        |package, settings| {
            let (results, _) =
                testing::run_stages(package, lab, &[stage], settings, cancel, |_| ())?;
            Ok(results.iter().flat_map(|stage| stage.all()).next().cloned())
        },
    )?;
    result.ok_or_else(|| {
        Error::Usage(format!(
            "{} {} no longer has this test: run `cargo lab test {0}` to see the current ones",
            lab.name,
            stage.number()
        ))
    })
}

/// Shows the last failure as it was recorded, without details, if a rerun would have to wait for
/// another build or couldn't add anything. Returns `None` if the test should be rerun instead.
fn show_recorded(
    workbook: &Workbook,
    args: &args::Replay,
    last: &Failure,
) -> Result<Option<TestResult>, Error> {
    let needs_rerun = args.run.chooses_runs()
        || args.run.keep.is_some()
        || args.without.is_some()
        || args.from.is_some()
        || args.save.is_some();
    if needs_rerun {
        return Ok(None);
    }
    let Some(mut result) = last.result.clone() else {
        return Ok(None);
    };

    // Read these before hashing the code, so that a save in between shows up as an edit.
    let sources = last_run::read_sources(workbook, &last.lab);
    let package = testing::package(workbook, workbook.lab(&last.lab)?, Side::Learner);
    let is_same_code = last.code.is_some() && last.code == package.code_hash();
    let builder = build_folder::builder(&package.build_dir);
    let rerun_would_add_something = !is_same_code || result.replay.is_some();
    // After a save, the replay page asks for its test by name while `cargo lab` is still compiling.
    // It needs the new code's run, with all its details.
    let can_wait = builder.is_none() || args.test.is_some();
    if can_wait && rerun_would_add_something {
        return Ok(None);
    }

    let mut trace = last_run::read_failure(workbook, &last.lab, &last.test)?;
    // The page compares these sources with the learner's files, to tell if the run is outdated.
    if let Some(file) = &mut trace {
        file.sources = sources;
        if !is_same_code {
            for source in file.sources.values_mut() {
                *source = NO_SOURCE.into();
            }
        }
    }
    let has_trace = trace.is_some();
    if replaces_shown_run(args, &result, has_trace) {
        last_run::publish(workbook, trace.as_ref(), None)?;
    }
    if !args.is_quiet {
        if let Some(trace) = trace {
            last_run::print(trace, None, &args.steps)?;
        }
        test_run::shorten_replay(&mut result);
        style::put(&screen::single_test(&result));
    }
    if !has_trace {
        style::put(NO_TRACE);
    }
    if let Some(builder) = builder.filter(|_| has_trace || !is_same_code) {
        let caveat = if is_same_code {
            "without your fields and line numbers"
        } else {
            "but your code has changed since then"
        };
        print_wrapped(&format!(
            "  this is the run as it was recorded, {caveat}. {builder} is compiling; replay again \
             when it's done\n"
        ));
    }
    Ok(Some(result))
}

/// Returns whether the replay page is about to open. If the code doesn't compile, it isn't, because
/// the page still has an earlier run, maybe from another test.
fn opens_page(args: &args::Replay, result: &TestResult) -> bool {
    args.open && result.verdict != Verdict::NotBuilt
}

/// Returns whether `result` takes the place of the run on the replay page. A page that's already
/// open keeps its run unless there's a new one, so that it can still follow the learner's saves. A
/// page that we're about to open mustn't show the run of some other test, though.
fn replaces_shown_run(args: &args::Replay, result: &TestResult, has_trace: bool) -> bool {
    has_trace || opens_page(args, result)
}

const NO_SOURCE: &str = "// The code of this run wasn't recorded.\n";
const NO_TRACE: &str =
    "  (no trace: this test didn't record a simulated run. To see more, add a `println!`)\n";

/// If `word` names a stage and not a test, returns the stage's first test with a recorded failure,
/// or fails if there's none. Otherwise returns `word`.
fn test_named_by(workbook: &Workbook, lab: &Lab, word: String) -> Result<String, Error> {
    let mut tests = lab.stages.iter().flat_map(Stage::all_tests);
    let is_test = tests.any(|test| test.is_called(&word));
    let Some(stage) = names::find_stage(lab, &word).filter(|_| !is_test) else {
        return Ok(word);
    };

    for test in stage.all_tests() {
        if last_run::failure(workbook, &lab.name, &test.name)?.is_some() {
            return Ok(test.name.clone());
        }
    }
    Err(Error::Usage(format!(
        "no failure has been recorded for {0} {1}: run `cargo lab test {0} {1}` first. It also \
         lists the tests that you can pass to `replay {0} TEST`",
        lab.name,
        stage.number()
    )))
}

/// Returns the lab, the stage and the settings of the graded test that the arguments select.
fn select_run<'w>(
    workbook: &'w Workbook,
    args: &args::Replay,
    last: Option<Failure>,
) -> Result<(&'w Lab, &'w Stage, Settings), Error> {
    let has_explicit_run = args.run.chooses_runs();
    if !has_explicit_run && let Some(last) = &last {
        let lab = workbook.lab(&last.lab)?;
        let stage = workbook.stage(lab, &last.stage.to_string())?;
        let settings = Settings {
            seed: last.seed,
            keep: last.seed.map(|_| regressions::keep_option(&last.keep)),
            filter: Filter::Named(last.test.clone()),
            ..Settings::default()
        };
        return Ok((lab, stage, settings));
    }

    let (lab, test) = match (args.lab.as_ref().zip(args.test.clone()), last) {
        (Some((lab, test)), _) => (workbook.lab(lab)?, test),
        // `replay lock --seed 9` is about the test that failed last.
        (_, Some(last)) => (workbook.lab(&last.lab)?, last.test),
        _ => return Err(no_failure_error(args)),
    };
    let words = [lab.name.clone(), test_named_by(workbook, lab, test)?];
    let Selection { lab, stages, test } = test_run::select(workbook, &words)?;
    let (&[stage], Some(test)) = (&stages[..], test) else {
        return Err(Error::Usage(format!(
            "`replay` takes a lab and a test; `cargo lab test {}` lists the tests",
            lab.name
        )));
    };

    // Unless the options say otherwise, repeat the run in which this test last failed.
    let mut settings = args.run.settings(Some(test.clone()));
    let has_options = has_explicit_run || settings.keep.is_some();
    if let Some(failed) = last_run::failure(workbook, &lab.name, &test)?
        && failed.seed.is_some()
        && !has_options
    {
        settings.seed = failed.seed;
        settings.keep = Some(regressions::keep_option(&failed.kept));
    }
    Ok((lab, stage, settings))
}

/// Returns true unless the arguments name another lab or test.
fn is_selected(failure: &Failure, args: &args::Replay) -> bool {
    args.lab.as_ref().is_none_or(|lab| *lab == failure.lab)
        && args.test.as_ref().is_none_or(|test| *test == failure.test)
}

fn no_failure_error(args: &args::Replay) -> Error {
    let (test, lab) = match &args.lab {
        Some(lab) => (format!("test {lab}"), lab.as_str()),
        None => ("test".to_string(), "LAB"),
    };
    Error::Usage(format!(
        "no failure has been recorded: run `cargo lab {test}` first, or choose a run with \
         `cargo lab replay {lab} TEST --seed S`"
    ))
}
