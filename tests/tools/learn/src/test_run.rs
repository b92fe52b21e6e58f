//! Selects graded tests, runs them on the learner's code, and saves the results.
//!
//! `cargo lab test`, the window, hunts and the short course all test through [`run`].

use crate::opening;
use crate::part::finished;
use lab_base::error::Error;
use lab_base::style;
use lab_core::build::cargo::Built;
use lab_core::build::crates;
use lab_core::report::readable::print_wrapped;
use lab_core::report::screen;
use lab_core::run::regressions;
use lab_core::run::testing::{self, Referee, Settings, Side};
use lab_core::run::trace;
use lab_core::source::rules::Violations;
use lab_core::text::spelling::suggestion;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage, Test};
use lab_core::workbook::progress::Progress;
use lab_core::workbook::results;
use lab_core::workbook::stage_set::StageSet;
use lab_core::workbook::standing;
use lab_core::workbook::verdict::{StageResult, TestResult};
use lab_source::route::Route;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

/// The tests to run: all those in `stages`, or only the one named `test`.
pub struct Selection<'w> {
    pub lab: &'w Lab,
    pub stages: Vec<&'w Stage>,
    pub test: Option<String>,
}

impl<'w> Selection<'w> {
    /// Selects all tests of one stage.
    pub fn stage(lab: &'w Lab, stage: &'w Stage) -> Self {
        Selection {
            lab,
            stages: vec![stage],
            test: None,
        }
    }
}

/// Resolves the arguments `[LAB [STAGE [TEST]]]` or `LAB TEST`. The default is the current stage.
pub fn select<'w>(workbook: &'w Workbook, words: &[String]) -> Result<Selection<'w>, Error> {
    let Some(name) = words.first() else {
        let (lab, stage) = standing::current(workbook, &standing::load(workbook)?)?;
        return Ok(Selection::stage(lab, stage));
    };
    let lab = workbook.lab(name)?;
    let (stages, test) = match (words.get(1), words.get(2)) {
        (None, _) => (lab.stages.iter().collect(), None),
        (Some(word), None) if lab.find_stage(word).is_none() => {
            (vec![stage_with_test(lab, word)?], Some(word))
        }
        (Some(word), test) => (vec![workbook.stage(lab, word)?], test),
    };
    let test = match (test, &stages[..]) {
        (Some(word), [stage]) => Some(find_test(lab, stage, word)?.name.clone()),
        _ => None,
    };
    Ok(Selection { lab, stages, test })
}

fn find_test<'l>(lab: &Lab, stage: &'l Stage, word: &str) -> Result<&'l Test, Error> {
    reject_ambiguous(word, stage.all_tests())?;
    stage
        .all_tests()
        .find(|test| test.is_called(word))
        .ok_or_else(|| {
            let names: Vec<&str> = stage.all_tests().map(|test| &*test.name).collect();
            Error::Usage(format!(
                "{} {} has no test `{word}`; its tests are {}{}",
                lab.name,
                stage.number(),
                names.join(", "),
                suggestion(word, &names)
            ))
        })
}

fn stage_with_test<'l>(lab: &'l Lab, name: &str) -> Result<&'l Stage, Error> {
    reject_ambiguous(name, lab.stages.iter().flat_map(Stage::all_tests))?;
    let has_test = |stage: &&Stage| stage.all_tests().any(|test| test.is_called(name));
    lab.stages.iter().find(has_test).ok_or_else(|| {
        let slugs = lab.stages.iter().map(|stage| &stage.slug);
        let tests = lab.stages.iter().flat_map(Stage::all_tests);
        let similar = suggestion(name, slugs.chain(tests.map(|test| &test.name)));
        Error::Usage(format!(
            "the lab `{}` has no stage or test `{name}`; `cargo lab list` shows the \
             stages{similar}{}",
            lab.name,
            lab.why_missing()
        ))
    })
}

/// Fails if `word` was cut off by the screen, and what's left of it matches several `tests`.
fn reject_ambiguous<'l>(word: &str, tests: impl Iterator<Item = &'l Test>) -> Result<(), Error> {
    let names: Vec<&str> = tests
        .filter(|test| test.is_called(word))
        .map(|test| &*test.name)
        .collect();
    if word.ends_with('…') && names.len() > 1 {
        return Err(Error::Usage(format!(
            "`{word}` could mean several tests; use one of these names: {}",
            names.join(", ")
        )));
    }
    Ok(())
}

/// Returns the lab's tests that have passed on its current route, since the last reset.
pub fn passed_before(workbook: &Workbook, lab: &Lab) -> Result<BTreeSet<String>, Error> {
    let progress = standing::load(workbook)?;
    let passed = |stage: &Stage| {
        progress
            .stage(&lab.name, stage.number())
            .passed_since_reset()
    };
    Ok(lab.stages.iter().flat_map(passed).collect())
}

/// Builds and runs the selected tests, and saves the results unless [`Settings::is_partial`]. A
/// canceled run only keeps those of the stages that it had finished.
pub fn run(
    workbook: &Workbook,
    selection: &Selection<'_>,
    settings: &Settings,
    print_results: bool,
    cancel: &AtomicBool,
) -> Result<(Vec<StageResult>, Built), Error> {
    let lab = selection.lab;
    workbook.require_lib(&lab.name)?;
    let package = testing::package(workbook, lab, Side::Learner);
    let code_hash = package.code_hash();

    let mut settings = settings.clone();
    settings.on_first_failure = Some(screen::print_first_failure);
    settings.locates_fault = true;
    settings.referee = Referee::Explains;
    settings.passed_before = passed_before(workbook, lab)?;
    settings.stops_after_timeout = true;
    if !settings.is_partial() {
        settings.rejected = Violations::find(workbook, lab).by_stage();
        settings
            .rejected
            .extend(crates::rejected_stages(workbook, lab)?);
        settings.failures = Some(trace::failures_dir(workbook, &lab.name)?);
    }

    let saves_each_stage = selection.stages.len() > 1 && !settings.is_partial();
    let mut saved = Ok(());
    let on_result = |result: &StageResult| {
        if cancel.load(Ordering::Relaxed) {
            return;
        }
        if print_results && settings.is_partial() {
            style::put(&screen::stage(&lab.name, result));
        } else if print_results {
            style::put(&screen::stage(&lab.name, &with_short_replays(result)));
        }
        // Save as we go, so that Ctrl-C in a later stage doesn't lose this result.
        if saves_each_stage && saved.is_ok() {
            saved = save_results(workbook, selection, std::slice::from_ref(result), code_hash)
                .map(drop);
        }
    };
    let (results, built) = opening::run_stages(
        workbook,
        &package,
        lab,
        &selection.stages,
        &settings,
        cancel,
        on_result,
    )?;
    saved?;

    if !settings.is_partial() && !cancel.load(Ordering::Relaxed) {
        let progress = save_results(workbook, selection, &results, code_hash)?;
        if print_results {
            print_wrapped(&earlier_stage_advice(workbook, lab, &results, &progress));
        }
    }
    Ok((results, built))
}

/// Stores the progress, the failing seeds, and the results for the book's pages.
fn save_results(
    workbook: &Workbook,
    selection: &Selection<'_>,
    results: &[StageResult],
    code_hash: Option<u64>,
) -> Result<Progress, Error> {
    let lab = selection.lab;
    regressions::record(workbook, &lab.name, results, code_hash)?;
    let stage = selection.stages.first().copied();
    let before = standing::load(workbook)?;
    let progress = results::record(workbook, lab, stage, results)?;

    // Only take a snapshot after a single stage. Code that's tested on several at once may solve
    // the later ones too.
    if let [stage] = selection.stages[..]
        && workbook.hunt.is_none()
        && progress.is_done(&lab.name, stage)
        && !before.is_done(&lab.name, stage)
    {
        finished::save(workbook, lab, stage);
    }
    Ok(progress)
}

/// Drops the seed and the faults from a failure's replay command. They're redundant once the
/// failure has been recorded.
pub fn shorten_replay(test: &mut TestResult) {
    if let Some(command) = &mut test.replay {
        command.truncate(command.find(" --seed ").unwrap_or(command.len()));
    }
}

/// Returns a copy of `result` with [`shorten_replay`] applied to every test.
pub fn with_short_replays(result: &StageResult) -> StageResult {
    let mut result = result.clone();
    for test in result.tests.iter_mut().chain(&mut result.stars) {
        shorten_replay(test);
    }
    result
}

/// Returns a line that recommends an earlier stage, if the failing one builds on a stage that
/// doesn't pass. Otherwise returns an empty string.
pub fn earlier_stage_advice(
    workbook: &Workbook,
    lab: &Lab,
    results: &[StageResult],
    progress: &Progress,
) -> String {
    let missing = missing_stages(lab, results, progress);
    let Some(first) = missing.first() else {
        return String::new();
    };

    let name = &lab.name;
    let number = first.number();
    let state = if progress.is_done(name, first) {
        "used to pass, but failed its last run"
    } else {
        "isn't done yet"
    };
    let mut advice = format!("start with `cargo lab test {name} {number}`");
    // A learner who has never tested that stage has skipped it on purpose.
    let can_be_taken = workbook.has_reference(name) && lab.route == Route::Guided;
    if can_be_taken && !progress.has_record(name, number) {
        let numbers = missing.iter().map(|stage| stage.number());
        let stages = numbers.fold(StageSet::only(number), StageSet::with);
        advice += &format!(
            ", or use our solution: `cargo lab solution {name} --stages {stages} --write`"
        );
    }
    format!("  Stage {number} {state}. Later stages build on it, so {advice}.\n")
}

/// Returns the stages before the first failing one that don't pass. A stage with our solution
/// counts as passing, unless one of its tests has regressed. Independent stages need no others.
fn missing_stages<'l>(
    lab: &'l Lab,
    results: &[StageResult],
    progress: &Progress,
) -> Vec<&'l Stage> {
    // A hunt starts at its bug's stage, so its earlier stages haven't been tested yet.
    let is_hunt = lab.original.is_some();
    if lab.independent || is_hunt {
        return Vec::new();
    }
    let Some(failing) = results.iter().find(|result| !result.all_passed()) else {
        return Vec::new();
    };

    let is_missing = |stage: &&Stage| {
        let stage_progress = progress.stage(&lab.name, stage.number());
        let is_ours = stage_progress.taken && stage_progress.red.is_empty();
        stage.number() < failing.stage && !is_ours && !progress.is_passing(&lab.name, stage)
    };
    lab.stages.iter().filter(is_missing).collect()
}
