//! `cargo lab replay`: one run again, with every event told.

use crate::args;
use crate::book;
use crate::explore;
use crate::last_run;
use crate::test_command::{self, Selection};
use lab::error::Error;
use lab::style::{self, Color, paint};
use lab_core::build::build_folder;
use lab_core::build::cargo::Package;
use lab_core::build::freshness;
use lab_core::report::screen;
use lab_core::run::regressions::{self, Failure};
use lab_core::run::testing::{self, Filter, Settings, Side};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{TestResult, Verdict};
use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};

/// Returns false if the failure is still there.
pub fn replay(workbook: &Workbook, args: &args::Replay) -> Result<bool, Error> {
    if let Some(holds) = explore::replay(workbook, args)? {
        return Ok(holds);
    }
    let result = match own(workbook, args)? {
        Some(result) => result,
        None => recorded_or_run(workbook, args, &AtomicBool::new(false))?,
    };
    if let Some(player) = args.player {
        book::open_replay(workbook, player)?;
    }
    Ok(result.verdict == Verdict::Passed)
}

/// One of the learner's own tests on the learner's code, if that is what the words name.
fn own(workbook: &Workbook, args: &args::Replay) -> Result<Option<TestResult>, Error> {
    let (Some(lab), Some(name)) = (&args.lab, args.test.as_deref()) else {
        return Ok(None);
    };
    let lab = workbook.lab(lab)?;
    let is_graded = |stage: &Stage| stage.all_tests().any(|test| test.name == name);
    let file = workbook.lab_folder(&lab.name).join("tests/mine.rs");
    // Reading a pipe would not end.
    let text = match file.is_file() {
        true => String::from_utf8_lossy(&fs::read(&file).map_err(Error::file("read", &file))?)
            .into_owned(),
        false => String::new(),
    };
    if lab.stages.iter().any(is_graded) || !text.contains(&format!("fn {name}(")) {
        return Ok(None);
    }
    let settings = args.run.settings(None);
    tell(workbook, lab, settings, |package, settings| {
        testing::run_own(package, lab, name, settings)
    })
}

/// Replays the last failure for the window's key `r`, until `cancel` is set.
pub fn replay_last(workbook: &Workbook, cancel: &AtomicBool) -> Result<(), Error> {
    let args = args::Replay::default();
    match recorded_or_run(workbook, &args, cancel) {
        Err(_) if cancel.load(Ordering::Relaxed) => Ok(()),
        done => done.map(|_result| ()),
    }
}

/// Shows the recorded failure if the arguments select it and it is available. Otherwise, runs the test that they select.
fn recorded_or_run(
    workbook: &Workbook,
    args: &args::Replay,
    cancel: &AtomicBool,
) -> Result<TestResult, Error> {
    if let Some(result) = recorded(workbook, args)? {
        return Ok(result);
    }
    let (lab, stage, mut settings) = choose(workbook, args)?;
    settings.whole = args.whole;
    run(workbook, lab, stage, &settings, cancel)
}

/// Shows the last failure from its record, which needs no build. If the code has changed since, it returns `None`, so that the
/// test runs again, unless that run would wait for another build.
fn recorded(workbook: &Workbook, args: &args::Replay) -> Result<Option<TestResult>, Error> {
    if args.run.seed.is_some()
        || args.run.schedule.is_some()
        || args.run.keep.is_some()
        || args.whole
    {
        return Ok(None);
    }
    let last = regressions::last(workbook).filter(|last| fits(last, args));
    let Some((last, result)) = last.and_then(|last| Some((last.clone(), last.result?))) else {
        return Ok(None);
    };
    let package = testing::package(workbook, workbook.lab(&last.lab)?, Side::Learner);
    let is_same = last.code.is_some() && last.code == freshness::number(&package.parts);
    let builder = package.target.as_deref().and_then(build_folder::builder);
    if !is_same && builder.is_none() {
        return Ok(None);
    }
    let has_trace = last_run::show_failure(workbook, &last.lab, &last.test)?;
    style::put(&screen::one(&result));
    if !has_trace {
        style::put(NO_TRACE);
    }
    if let (false, Some(builder)) = (is_same, builder) {
        style::put(&format!(
            "  this is the run as it was recorded: your code has changed since. {builder} is compiling; replay again when it is done\n"
        ));
    }
    Ok(Some(result))
}

const NO_TRACE: &str =
    "  (no trace: the simulator has no run to tell of; what the test says is all there is)\n";

fn choose<'w>(
    workbook: &'w Workbook,
    args: &args::Replay,
) -> Result<(&'w Lab, &'w Stage, Settings), Error> {
    let chosen = args.run.seed.is_some() || args.run.schedule.is_some();
    let last = regressions::last(workbook).filter(|last| fits(last, args));
    if let (false, Some(last)) = (chosen, &last) {
        let lab = workbook.lab(&last.lab)?;
        let stage = workbook.stage(lab, &last.stage.to_string())?;
        let settings = Settings {
            seed: last.seed,
            keep: last.seed.map(|_| regressions::keep_of(&last.keep)),
            filter: Filter::Named(last.test.clone()),
            ..Settings::default()
        };
        return Ok((lab, stage, settings));
    }
    let (lab, test) = match (args.lab.as_ref().zip(args.test.clone()), last) {
        (Some((lab, test)), _) => (workbook.lab(lab)?, test),
        // `replay lock --seed 9` is about the test that failed last.
        (_, Some(last)) => (workbook.lab(&last.lab)?, last.test),
        _ => {
            return Err(Error::Usage(
                "no failure is recorded: `cargo lab test` records one, `cargo lab replay lock TEST --seed S` runs a chosen one".into(),
            ));
        }
    };
    let words = [lab.name.clone(), test];
    let Selection { lab, stages, test } = test_command::select(workbook, &words)?;
    match (&stages[..], test) {
        ([stage], Some(test)) => Ok((lab, stage, args.run.settings(Some(test)))),
        _ => Err(Error::Usage(format!(
            "`replay` takes a lab and a test; `cargo lab test {}` names them",
            lab.name
        ))),
    }
}

/// Whether the recorded failure is one that the words ask for.
fn fits(last: &Failure, args: &args::Replay) -> bool {
    args.lab.as_ref().is_none_or(|lab| *lab == last.lab)
        && args.test.as_ref().is_none_or(|test| *test == last.test)
}

fn run(
    workbook: &Workbook,
    lab: &Lab,
    stage: &Stage,
    settings: &Settings,
    cancel: &AtomicBool,
) -> Result<TestResult, Error> {
    let result = tell(workbook, lab, settings.clone(), |package, settings| {
        let (results, _) = testing::run_stages(package, lab, &[stage], settings, cancel, |_| ())?;
        Ok(results.iter().flat_map(|stage| stage.all()).next().cloned())
    })?;
    result.ok_or_else(|| {
        Error::Usage(format!(
            "{} {} no longer has this test: `cargo lab test {0}` shows what it has",
            lab.name,
            stage.number()
        ))
    })
}

/// Runs a test of the learner's code, and prints what happened and how it ended.
fn tell(
    workbook: &Workbook,
    lab: &Lab,
    settings: Settings,
    test: impl FnOnce(&Package, &Settings) -> Result<Option<TestResult>, Error>,
) -> Result<Option<TestResult>, Error> {
    workbook.require_lib(&lab.name)?;
    let package = testing::package(workbook, lab, Side::Learner);
    let (result, told) = last_run::of(workbook, |path| {
        let settings = Settings {
            trace: Some(path.to_path_buf()),
            ..settings
        };
        test(&package, &settings)
    })?;
    let Some(result) = result else {
        return Ok(None);
    };
    style::put(&screen::one(&result));
    if result.verdict == Verdict::Passed {
        style::put(&paint(
            Color::Green,
            "  the failure is gone: this run is as it should be\n",
        ));
    } else if !told {
        style::put(NO_TRACE);
    }
    Ok(Some(result))
}
