//! Implements `cargo lab check tasks`, which makes sure that a learner sees progress early and
//! often.
//!
//! It adds the reference solution to the skeleton one task at a time ([`states`]), and runs the
//! stage's tests after each. The results must match the chapter's [`checkpoints`], and the stage's
//! `groundwork` in `lab.toml`, which lists the tasks that don't make any test pass.

mod checkpoints;
mod states;

use crate::chosen::Chosen;
use crate::output::{report, summarize};
use crate::program::Builds;
use crate::text::read_chapter;
use lab::error::Error;
use lab_core::build::scratch::Scratch;
use lab_core::run::testing::{Filter, Settings};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{TestResult, Verdict};
use states::{Change, State};
use std::collections::BTreeSet;

/// How many tasks in a row may go by without making a test pass.
const MAX_GROUNDWORK_TASKS: usize = 2;

/// What a learner sees after one task.
struct Step<'l> {
    task: &'l str,
    /// How many tests of the stage pass.
    passing: usize,
    /// Whether a test passes that did not pass before the task.
    passes_new_test: bool,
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
            if !chosen.includes(&stage.number().to_string()) {
                continue;
            }
            let chapter = read_chapter(workbook, lab, stage)?;
            let name = format!("{} {}", lab.name, stage.number());
            let problems = match test_each_task(stage, &states, &builds)? {
                Ok(steps) => {
                    report(
                        true,
                        "passing",
                        &format!("{name}: {}", describe_progress(&steps)),
                    );
                    let mut problems = groundwork_problems(stage, &steps);
                    problems.extend(checkpoints::problems(&chapter, stage, &steps));
                    problems
                }
                Err(problem) => vec![problem],
            };
            for problem in problems {
                ok &= report(false, "tasks", &format!("{name}: {problem}"));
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
    let reference = lab::skeleton::read_sources(&workbook.solution_folder(&lab.name))?;
    states::derive(workbook, lab, &reference).map(drop)
}

/// Runs the stage's tests before its first task and after each task. The inner error says why the
/// stage cannot be finished.
fn test_each_task<'l>(
    stage: &Stage,
    states: &[State<'l>],
    builds: &Builds<'_>,
) -> Result<Result<Vec<Step<'l>>, String>, Error> {
    let is_in_stage = |state: &State<'_>| stage.tasks.iter().any(|task| task == state.last_task);
    let Some(first) = states.iter().position(is_in_stage) else {
        return Ok(Err("the stage has no task that changes code".into()));
    };
    let end = first + states.iter().filter(|state| is_in_stage(state)).count();
    let all_tests: BTreeSet<String> = stage.tests().iter().map(|test| test.name.clone()).collect();

    let mut steps = Vec::new();
    // The tests that don't pass yet.
    let mut pending: Vec<TestResult> = Vec::new();
    for (tasks_done, index) in (first - 1..end).enumerate() {
        let state = &states[index];
        let program = match builds.program(index)? {
            Ok(program) => program,
            Err(err) => return Ok(Err(format!("a state does not compile: {err}"))),
        };

        // A test that passed never reached a `todo!`, so filling one in can't change its result.
        let were_pending: BTreeSet<String> = pending.iter().map(|test| test.name.clone()).collect();
        let to_run = if tasks_done > 0 && state.change == Change::Todo {
            &were_pending
        } else {
            &all_tests
        };
        let settings = Settings {
            filter: Filter::Among(to_run.clone()),
            ..Settings::default()
        };
        pending = program.run(&[stage], &settings)?.remove(0).tests;
        let passes_new_test = pending
            .iter()
            .any(|test| test.verdict == Verdict::Passed && were_pending.contains(&test.name));
        pending.retain(|test| test.verdict != Verdict::Passed);

        // If every remaining task stops at a `todo!`, there's no wrong code left to fail a test.
        let only_todos_remain = states[index + 1..end]
            .iter()
            .all(|later| later.change != Change::Other);
        let failed: Vec<&TestResult> = pending
            .iter()
            .filter(|test| test.verdict != Verdict::Todo)
            .collect();
        if only_todos_remain && !failed.is_empty() {
            return Ok(Err(format!(
                "correct code fails with {tasks_done} of its tasks done: {}",
                summarize(&failed)
            )));
        }

        if tasks_done > 0 {
            steps.push(Step {
                task: state.last_task,
                passing: all_tests.len() - pending.len(),
                passes_new_test,
            });
        }
    }

    if !pending.is_empty() {
        let tests: Vec<&TestResult> = pending.iter().collect();
        return Ok(Err(format!("after the last task: {}", summarize(&tests))));
    }
    Ok(Ok(steps))
}

/// Lists the number of passing tests after each task, as in "0 after 1.1, 4 after 1.2".
fn describe_progress(steps: &[Step<'_>]) -> String {
    steps
        .iter()
        .map(|step| format!("{} after {}", step.passing, step.task))
        .collect::<Vec<_>>()
        .join(", ")
}

/// Checks the tasks that don't make any test pass. There can't be too many in a row, the stage
/// can't end with one, and `lab.toml` has to list them.
fn groundwork_problems(stage: &Stage, steps: &[Step<'_>]) -> Vec<String> {
    let mut problems = Vec::new();
    let mut groundwork = Vec::new();
    for streak in steps.split(|step| step.passes_new_test) {
        let tasks: Vec<&str> = streak.iter().map(|step| step.task).collect();
        if tasks.len() > MAX_GROUNDWORK_TASKS {
            let tasks = tasks.join(", ");
            problems.push(format!(
                "tasks {tasks} don't make any test pass: add a small test with `points = 0`"
            ));
        }
        groundwork.extend(tasks);
    }

    if let Some(last) = steps.last().filter(|step| !step.passes_new_test) {
        problems.push(format!("no test needs task {}: add one", last.task));
    }
    if stage.groundwork != groundwork {
        problems.push(format!("write `groundwork = {groundwork:?}` in lab.toml"));
    }
    problems
}
