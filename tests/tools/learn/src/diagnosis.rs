//! Works out which of the learner's functions made their tests fail.
//!
//! Where we have our own version of a task, we find out by experiment. [`swaps`] builds a copy of
//! the lab with both versions of each task, and [`search`] reruns the failed tests on different
//! mixes of them. [`blame`] words the result, and [`first_step`] compares the failed run with one
//! that uses our version.
//!
//! All of this happens after the results have been shown and saved, and never changes them. Naming
//! a correct function would send the learner the wrong way, so when in doubt, we say nothing.

mod blame;
mod first_step;
mod own_code;
mod search;
pub mod stored;
mod swaps;

use crate::opening::Replayer;
use blame::Blame;
use lab_base::error::Error;
use lab_base::notes;
use lab_base::style::{Color, paint};
use lab_core::build::cargo::Built;
use lab_core::build::lab_copy::LearnerFiles;
use lab_core::exec::sandbox;
use lab_core::run::regressions;
use lab_core::run::testing::{self, Settings, Side};
use lab_core::source::authorship::Skeleton;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Kind;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};
use lab_source::modules;
use own_code::{Function, OwnCode};
use search::{Mix, Search};
use std::env;
use std::sync::atomic::{AtomicBool, Ordering};
use stored::Stored;
use swaps::Program;

/// With more faulty functions than this, their names would be a list to read, not a place to look.
const MAX_FAULTY: usize = 3;

/// How long a test may run while we're looking for an endless loop, which half of our experiments
/// will hit. Our own solutions need much less for any test.
const MAX_CPU_SECONDS_WITH_LOOP: u64 = 3;

/// What we found out about a stage's failures.
pub struct Diagnosis {
    /// Names the function, and says what we measured.
    text: String,
    /// The stage's result, with an explanation that starts where the function first goes wrong.
    /// It's `None` if we didn't find such a step.
    pub explained: Option<StageResult>,
}

impl Diagnosis {
    /// Returns the text as a line of a screen.
    pub fn paragraph(&self) -> String {
        format!("  {}\n", paint(Color::Bold, &self.text))
    }
}

/// A test run of one stage on the learner's code.
pub struct Tested<'a> {
    pub workbook: &'a Workbook,
    pub lab: &'a Lab,
    pub stage: &'a Stage,
    pub settings: &'a Settings,
    pub built: &'a Built,
    pub result: &'a StageResult,
}

/// Looks for the faulty function, and remembers it for the replay. Returns `None` if the evidence
/// is inconclusive, or if `cancel` was set. If no test failed, this only builds the program for the
/// experiments, which makes the next call faster.
pub fn find(tested: &Tested<'_>, cancel: &AtomicBool) -> Option<Diagnosis> {
    let found = investigate(tested, cancel);
    if cancel.load(Ordering::Relaxed) {
        return None;
    }
    // The results are still valid without a diagnosis.
    found
        .inspect_err(|error| notes::say(&format!("can't look for the faulty function: {error}")))
        .ok()?
}

fn investigate(tested: &Tested<'_>, cancel: &AtomicBool) -> Result<Option<Diagnosis>, Error> {
    let Tested { workbook, lab, .. } = *tested;
    let failed = regressions::failures(tested.result);
    // In a hunt, finding the function is the exercise.
    if workbook.hunt.is_some() {
        return Ok(None);
    }
    // An instructor is running a student's code, and the sandbox wouldn't confine our copy of it.
    if env::var_os(sandbox::VARIABLE).is_some() {
        return Ok(None);
    }

    let package = testing::package(workbook, lab, Side::Learner);
    let code_hash = package.code_hash();
    let files = LearnerFiles::read(&package.dir).map_err(Error::Environment)?;
    let sources = modules::compiled(files.sources.clone());
    let skeleton = Skeleton::read(&workbook.solution_folder(&lab.name))?;
    let code = OwnCode::new(&sources, &skeleton);
    let replayer = Replayer {
        workbook,
        lab,
        stage: tested.stage,
        package: &package,
        built: tested.built,
        cancel,
    };

    let program = Program::build(&replayer, &files, &code, &failed)?;
    let Some(program) = program.filter(|_| !failed.is_empty()) else {
        return Ok(None);
    };

    let Some(faulty) = experiment(tested, &program, &failed)? else {
        return Ok(None);
    };
    if faulty.iter().any(|&index| program.avoids_stuck_task(index)) {
        return Ok(None);
    }

    let functions: Vec<&Function> = faulty.iter().map(|&index| &code.functions[index]).collect();
    if functions.len() > 1 {
        let ours = OwnCode::new(&workbook.reference(lab)?, &skeleton);
        if code.share_a_convention(&functions, &ours, &skeleton) {
            return Ok(None);
        }
    }
    let Some(blame) = Blame::new(&code, functions) else {
        return Ok(None);
    };

    let mut stored = Stored::new(code_hash, &lab.name, &failed, &blame.suspects());
    let explained = first_step::find(&replayer, tested, &program, &faulty, &mut stored)?;
    stored.save(workbook)?;

    let text = blame.describe(failed.len(), program.fills_in(tested.stage));
    Ok(Some(Diagnosis { text, explained }))
}

/// Returns the indexes of the functions that make the `failed` tests fail, if we can tell.
fn experiment(
    tested: &Tested<'_>,
    program: &Program<'_>,
    failed: &[&TestResult],
) -> Result<Option<Vec<usize>>, Error> {
    // Tests with a fixed sequence of events are quick, and unlike random runs, can't pass by luck.
    let is_fixed = |result: &TestResult| {
        let mut tests = tested.stage.tests().iter();
        tests.any(|test| {
            test.name == result.name && matches!(test.kind, Kind::Unit | Kind::Scripted)
        })
    };
    // If the mistake is in code that we can't replace, our version of any other task may shift the
    // random runs enough to miss it.
    if program.keeps_learners_code() && !failed.iter().any(|test| is_fixed(test)) {
        return Ok(None);
    }

    let mut failed = failed.to_vec();
    failed.sort_by_key(|test| (test.verdict == Verdict::Timeout, !is_fixed(test)));
    let passed: Vec<&TestResult> = tested
        .result
        .all()
        .filter(|test| test.verdict == Verdict::Passed && !test.is_extra && is_fixed(test))
        .collect();

    let has_loop = failed.iter().any(|test| test.verdict == Verdict::Timeout);
    let settings = Settings {
        cpu_seconds: has_loop.then_some(MAX_CPU_SECONDS_WITH_LOOP),
        ..tested.settings.clone()
    };
    let search = Search {
        candidates: &program.candidates(),
        failed: &failed,
        passed: &passed,
        has_unfinished: program.fills_in(tested.stage),
        // With the shorter limit, a second function might only be slow.
        max_faulty: if has_loop { 1 } else { MAX_FAULTY },
    };
    search.run(|mix: &Mix, tests: &[_]| program.failing(mix, tests, &settings))
}
