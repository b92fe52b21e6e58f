//! Implements `cargo lab check tasks`, which makes sure that a learner sees progress early and
//! often.
//!
//! It adds the reference solution to the starter code one task at a time ([`states`]), and runs the
//! stage's tests after each. The results must match the chapter's [`checkpoints`], and the stage's
//! `groundwork` in `lab.toml`, which lists the tasks that don't make any test pass.

mod checkpoints;
mod states;

use crate::chosen::Chosen;
use crate::output::{report, summarize};
use crate::program::{Builds, TestProgram, not_passed};
use crate::text::read_chapter;
use lab_base::error::Error;
use lab_core::build::scratch::Scratch;
use lab_core::run::testing::{Filter, Settings};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{TestResult, Verdict};
use states::{Change, State};
use std::collections::BTreeSet;
use std::ops::Range;

/// How many tasks in a row may go by without making a test pass.
const MAX_GROUNDWORK_TASKS: usize = 2;

/// What a learner sees after one task.
struct TaskResult<'l> {
    task: &'l str,
    /// How many tests of the stage pass.
    passing: usize,
    /// Whether a test passes that did not pass before the task.
    passes_new_test: bool,
}

/// How solving a stage one task at a time turned out.
enum Walkthrough<'l> {
    /// All of the stage's tests pass at the end.
    Finished(Vec<TaskResult<'l>>),
    /// A learner would get stuck for this reason, even with correct code.
    Stuck(String),
}

/// Checks the chosen stages. A lab with independent stages is skipped unless it's the only one
/// chosen, because each of its tasks is a whole design.
pub fn check(workbook: &Workbook, chosen: &Chosen<'_>) -> Result<bool, Error> {
    let mut ok = true;
    for lab in &chosen.labs {
        if lab.independent && chosen.labs.len() > 1 {
            continue;
        }

        let scratch = Scratch::open(workbook, &lab.name)?;
        let states = states::derive(workbook, lab, scratch.reference())?;
        let sources = states.iter().map(|state| Ok(state.sources.clone()));
        let builds = Builds::new(&scratch, lab, sources)?;

        for stage in &lab.stages {
            if chosen.includes(&stage.number().to_string()) {
                let chapter = read_chapter(workbook, lab, stage)?;
                ok &= check_stage(lab, stage, &chapter, &states, &builds)?;
            }
        }
    }
    Ok(ok)
}

/// Checks that the diffs in the lab's `tasks.md` still apply, without compiling anything.
pub fn check_diffs(workbook: &Workbook, lab: &Lab) -> Result<(), Error> {
    let file = workbook.proofs_folder(&lab.name).join(states::FILE);
    if !file.is_file() {
        return Ok(());
    }
    let reference = workbook.reference(lab)?;
    states::derive(workbook, lab, &reference).map(drop)
}

fn check_stage(
    lab: &Lab,
    stage: &Stage,
    chapter: &str,
    states: &[State<'_>],
    builds: &Builds<'_>,
) -> Result<bool, Error> {
    let name = format!("{} {}", lab.name, stage.number());
    let mut problems = Vec::new();
    match walk_through(stage, states, builds)? {
        Walkthrough::Finished(results) => {
            let progress = describe_progress(&results);
            report(true, "passing", &format!("{name}: {progress}"));
            problems.extend(groundwork_problems(stage, &results));
            problems.extend(checkpoints::problems(chapter, stage, &results));
        }
        Walkthrough::Stuck(reason) => problems.push(reason),
    }

    for problem in &problems {
        report(false, "tasks", &format!("{name}: {problem}"));
    }
    Ok(problems.is_empty())
}

/// Runs the stage's tests before its first task and after each task. `states` covers the whole lab,
/// and `builds` has each state's program at the same index.
fn walk_through<'l>(
    stage: &Stage,
    states: &[State<'l>],
    builds: &Builds<'_>,
) -> Result<Walkthrough<'l>, Error> {
    let stuck = |reason| Ok(Walkthrough::Stuck(reason));
    let Some(indexes) = state_indexes(stage, states) else {
        return stuck("the stage has no task that changes code".into());
    };
    let all_tests: BTreeSet<String> = stage.tests().iter().map(|test| test.name.clone()).collect();

    let mut results = Vec::new();
    let mut not_passing: Vec<TestResult> = Vec::new();
    for (tasks_done, index) in indexes.clone().enumerate() {
        let state = &states[index];
        let program = match builds.program(index)? {
            Ok(program) => program,
            Err(err) => return stuck(format!("a state does not compile: {err}")),
        };

        // A test that passed never reached a `todo!`, so filling one in can't change its result.
        let pending: BTreeSet<String> = not_passing.iter().map(|test| test.name.clone()).collect();
        let only_fills_todo = tasks_done > 0 && state.change == Change::Todo;
        let to_run = if only_fills_todo {
            &pending
        } else {
            &all_tests
        };
        let tests = run_tests(&program, stage, to_run)?;
        let passes_new_test = tests
            .iter()
            .any(|test| test.verdict == Verdict::Passed && pending.contains(&test.name));
        not_passing = not_passed(&tests).into_iter().cloned().collect();

        let failed = unexpected_failures(&not_passing, &states[index + 1..indexes.end]);
        if !failed.is_empty() {
            return stuck(format!(
                "correct code fails with {tasks_done} of its tasks done: {}",
                summarize(&failed)
            ));
        }

        if tasks_done > 0 {
            results.push(TaskResult {
                task: state.last_task,
                passing: all_tests.len() - not_passing.len(),
                passes_new_test,
            });
        }
    }

    if !not_passing.is_empty() {
        let tests: Vec<&TestResult> = not_passing.iter().collect();
        return stuck(format!("after the last task: {}", summarize(&tests)));
    }
    Ok(Walkthrough::Finished(results))
}

/// Returns the range of `states` from just before the stage's first task through its last task.
fn state_indexes(stage: &Stage, states: &[State<'_>]) -> Option<Range<usize>> {
    let is_in_stage = |state: &State<'_>| stage.tasks.iter().any(|task| task == state.last_task);
    let first = states.iter().position(is_in_stage)?;
    let count = states.iter().filter(|state| is_in_stage(state)).count();
    // `first` isn't 0, because the lab's initial state doesn't belong to any stage.
    Some(first - 1..first + count)
}

fn run_tests(
    program: &TestProgram<'_>,
    stage: &Stage,
    names: &BTreeSet<String>,
) -> Result<Vec<TestResult>, Error> {
    let settings = Settings {
        filter: Filter::Among(names.clone()),
        ..Settings::default()
    };
    Ok(program.run(&[stage], &settings)?.remove(0).tests)
}

/// Returns the failures that the stage's `remaining` tasks can't explain. If they all stop at a
/// `todo!`, there's no wrong code left, so a test should either pass or reach a `todo!`.
fn unexpected_failures<'t>(
    not_passing: &'t [TestResult],
    remaining: &[State<'_>],
) -> Vec<&'t TestResult> {
    if remaining.iter().any(|state| state.change == Change::Other) {
        return Vec::new();
    }
    not_passing
        .iter()
        .filter(|test| test.verdict != Verdict::Todo)
        .collect()
}

/// Lists the number of passing tests after each task, as in "0 after 1.1, 4 after 1.2".
fn describe_progress(results: &[TaskResult<'_>]) -> String {
    results
        .iter()
        .map(|result| format!("{} after {}", result.passing, result.task))
        .collect::<Vec<_>>()
        .join(", ")
}

/// Checks the tasks that don't make any test pass. There can't be too many in a row, the stage
/// can't end with one, and `lab.toml` has to list them.
fn groundwork_problems(stage: &Stage, results: &[TaskResult<'_>]) -> Vec<String> {
    let mut problems = Vec::new();
    let mut groundwork = Vec::new();
    for streak in results.split(|result| result.passes_new_test) {
        let tasks: Vec<&str> = streak.iter().map(|result| result.task).collect();
        if tasks.len() > MAX_GROUNDWORK_TASKS {
            let tasks = tasks.join(", ");
            problems.push(format!(
                "tasks {tasks} don't make any test pass: add a small test that passes sooner"
            ));
        }
        groundwork.extend(tasks);
    }

    if let Some(last) = results.last().filter(|result| !result.passes_new_test) {
        problems.push(format!("no test needs task {}: add one", last.task));
    }
    if stage.groundwork != groundwork {
        problems.push(format!("write `groundwork = {groundwork:?}` in lab.toml"));
    }
    problems
}
