//! `cargo lab test` runs the selected tests once, and tells the learner what to do next.

use crate::diagnosis::{self, Tested};
use crate::test_run::{self, Selection, select};
use crate::{
    after_challenge, args, common_mistakes, explore, longer_search, own_tests, ticker, unit_tests,
};
use lab_base::error::Error;
use lab_core::build::cargo::Built;
use lab_core::build::crates;
use lab_core::report::learner_tests;
use lab_core::report::readable::print_wrapped;
use lab_core::run::regressions;
use lab_core::run::testing::{self, Settings, Side};
use lab_core::source::learner_sources;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::standing;
use lab_core::workbook::verdict::{StageResult, Verdict};
use lab_source::skeleton;
use std::path::Path;
use std::sync::atomic::AtomicBool;

/// How often a long run with `--seeds` reminds the learner of `--seconds`.
const REMINDER_INTERVAL_SECS: u64 = 3 * ticker::PROGRESS_INTERVAL_SECS;

/// Runs the command, and returns true if it passes. A failed test for a star doesn't count.
pub fn test(workbook: &Workbook, args: &args::Test) -> Result<bool, Error> {
    if args.mine {
        return test_mine(workbook, select(workbook, &args.words)?.lab);
    }

    let selection = select(workbook, &args.words)?;
    args.run.note_unused_keep();
    let settings = args.run.settings(selection.test.clone());
    let tick = |elapsed: u64| {
        if settings.seeds.is_some() && elapsed.is_multiple_of(REMINDER_INTERVAL_SECS) {
            eprintln!(
                "  still running after {elapsed} s; use --seconds for a search with a time limit"
            );
        }
    };
    let never_cancel = AtomicBool::new(false);
    let package = testing::package(workbook, selection.lab, Side::Learner);
    let tested_code = package.code_hash();
    let (results, built) = ticker::every_second(tick, || {
        let print_results = true;
        test_run::run(
            workbook,
            &selection,
            &settings,
            print_results,
            &never_cancel,
        )
    })?;

    print_wrapped(&common_mistakes::render_hints(
        workbook,
        selection.lab,
        &selection.stages,
        &built,
    ));
    // If the learner has saved in the meantime, the results are about other code.
    if package.code_hash() == tested_code {
        print_diagnosis(workbook, &selection, &settings, &results, &built)?;
    }
    let is_partial = settings.is_partial() || selection.test.is_some();
    let paths_pass = is_partial || explore::test_saved_paths(workbook, selection.lab)?;
    if let Some(line) = starting_advice(workbook, &selection, &results) {
        print_wrapped(&format!("  {line}\n"));
    }

    let all_passed = results.iter().all(StageResult::all_passed) && paths_pass;
    match args.seconds {
        Some(seconds) if all_passed => {
            return longer_search::run(workbook, &selection, &results, &built, seconds);
        }
        Some(_) => {
            print_wrapped("  These tests have to pass before the longer search can start.\n")
        }
        None if all_passed && !is_partial => {
            print_wrapped(&next_steps(workbook, &selection, args.words.is_empty()))
        }
        None => {}
    }
    Ok(all_passed)
}

/// Names the function that makes the first failing stage fail, if we can find it.
fn print_diagnosis(
    workbook: &Workbook,
    selection: &Selection<'_>,
    settings: &Settings,
    results: &[StageResult],
    built: &Built,
) -> Result<(), Error> {
    let has_failure = |result: &&StageResult| !regressions::failures(result).is_empty();
    let Some(result) = results.iter().find(has_failure) else {
        return Ok(());
    };
    let tested = Tested {
        workbook,
        lab: selection.lab,
        stage: workbook.stage(selection.lab, &result.stage.to_string())?,
        settings,
        built,
        result,
    };
    let Some(diagnosis) = diagnosis::find(&tested, &AtomicBool::new(false)) else {
        return Ok(());
    };

    print_wrapped(&diagnosis.paragraph());
    if diagnosis.explained.is_some() && !settings.is_partial() {
        print_wrapped("  `cargo lab replay` starts at a step where our version differs.\n");
    }
    Ok(())
}

/// Runs the learner's unit tests and their `tests/mine.rs`, for `--mine`.
fn test_mine(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    if let Some(advice) = crates::how_to_restore(workbook, lab)? {
        print_wrapped(&format!("  {advice}\n"));
        return Ok(false);
    }

    let unit_tests_pass = unit_tests::run(workbook, lab)?;
    let others_pass = if own_tests::are_ungraded(workbook, lab) {
        own_tests::run(workbook, lab)?
    } else {
        learner_tests::command(workbook, lab)?
    };
    Ok(unit_tests_pass && others_pass)
}

/// Returns suggestions for what to do after the selected tests pass.
fn next_steps(workbook: &Workbook, selection: &Selection<'_>, is_current: bool) -> String {
    let mut text = String::new();
    if let [stage] = selection.stages[..]
        && let Some(steps) = after_challenge::next_steps(workbook, selection.lab, stage)
    {
        text += &format!("\n  The judge can miss bugs, so don't stop here:\n{steps}");
    }
    if is_current {
        text += "  This stage is done. Run `cargo lab next` to go to the next one.\n";
    }
    text
}

/// Says what to read and edit, if the learner hasn't started on the first failing stage yet.
fn starting_advice(
    workbook: &Workbook,
    selection: &Selection<'_>,
    results: &[StageResult],
) -> Option<String> {
    if workbook.hunt.is_some() {
        return None;
    }
    let failing = results.iter().find(|result| !result.all_passed())?;
    let stage = selection.lab.stage(failing.stage)?;

    // Some starter code has no `todo!`, so its tests fail like those of a wrong solution.
    let is_untouched = || {
        let name = &selection.lab.name;
        let skeletons = skeleton::derive(&workbook.solution_folder(name));
        let yours = learner_sources::texts(&workbook.lab_folder(name));
        let mut files = stage.files.iter().map(Path::new);
        skeletons.is_ok_and(|starter| files.all(|file| starter.get(file) == yours.get(file)))
    };
    let is_all_todo = failing.count(Verdict::Todo) >= failing.tests.len();
    if !is_all_todo && !is_untouched() {
        return None;
    }

    let files = standing::files(selection.lab, stage);
    let page = standing::page(selection.lab, stage);
    Some(format!(
        "Start by reading {page}, which `cargo lab` opens in your browser. The tasks are in \
         {files}."
    ))
}
