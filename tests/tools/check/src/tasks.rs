//! Progress shows early: the reference is applied task by task, and the tests turn green where `lab.toml` and the chapter say so.

mod checkpoints;
mod states;

use super::{Chosen, ends, kills, read_chapter, report};
use lab::error::Error;
use lab_core::run::testing::{self, Filter, Settings};
use lab_core::source::schemata::Copies;
use lab_core::source::scratch::Scratch;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{TestResult, Verdict};
use states::{Change, State};
use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;

/// The most tasks in a row that don't make any test pass.
const MAX_GROUNDWORK_TASKS: usize = 2;

/// What a learner sees after one task.
struct Step<'l> {
    task: &'l str,
    /// How many tests of the stage pass.
    passing: usize,
    /// Whether a test passes that did not pass before the task.
    passes_new_test: bool,
}

/// Checks the chosen stages. Without a choice, it leaves out the labs of independent stages, where a task is a whole design.
pub fn check(workbook: &Workbook, chosen: &Chosen<'_>) -> Result<bool, Error> {
    let mut ok = true;
    let is_wanted = |lab: &&&Lab| !lab.independent || chosen.labs.len() == 1;
    for lab in chosen.labs.iter().filter(is_wanted) {
        let scratch = Scratch::of(workbook, &lab.name)?;
        let states = states::derive(workbook, lab, scratch.reference())?;
        let sources = states.iter().map(|state| Ok(state.sources.clone()));
        let copies = kills::copies(&scratch, lab, sources)?;
        for stage in &lab.stages {
            if !chosen.includes(&stage.number().to_string()) {
                continue;
            }
            let chapter = read_chapter(workbook, lab, stage)?;
            let name = format!("{} {}", lab.name, stage.number());
            let problems = match test_each_task(lab, stage, &states, &copies)? {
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

/// Whether each task can be taken out of the reference. This compiles nothing.
pub fn check_diffs(workbook: &Workbook, lab: &Lab) -> Result<(), Error> {
    let file = workbook.proofs_folder(&lab.name).join(states::FILE);
    if !file.is_file() {
        return Ok(());
    }
    let reference = lab::skeleton::read_sources(&workbook.solution_folder(&lab.name))?;
    states::derive(workbook, lab, &reference).map(drop)
}

/// Runs the stage's tests before its first task and after each task. The inner error says why the stage cannot be finished.
fn test_each_task<'l>(
    lab: &Lab,
    stage: &Stage,
    states: &[State<'l>],
    copies: &Copies<'_>,
) -> Result<Result<Vec<Step<'l>>, String>, Error> {
    let is_in_stage = |state: &State<'_>| stage.tasks.iter().any(|task| task == state.last_task);
    let Some(first) = states.iter().position(is_in_stage) else {
        return Ok(Err("the stage has no task that changes code".into()));
    };
    let count = states.iter().filter(|state| is_in_stage(state)).count();
    let all: BTreeSet<String> = stage.tests().iter().map(|it| it.name.clone()).collect();
    let (mut steps, mut open) = (Vec::new(), Vec::<TestResult>::new());
    for (index, state) in states.iter().enumerate().skip(first - 1).take(count + 1) {
        let (package, built) = match copies.program(index)? {
            Ok(program) => program,
            Err(err) => return Ok(Err(format!("a state does not compile: {err}"))),
        };
        let were_open: BTreeSet<String> = open.iter().map(|it| it.name.clone()).collect();
        // A test that has passed has reached no `todo!`, so code in the place of one cannot change its run.
        let wanted = match index >= first && state.change == Change::Todo {
            true => &were_open,
            false => &all,
        };
        let settings = Settings {
            filter: Filter::Among(wanted.clone()),
            ..Settings::default()
        };
        let never = AtomicBool::new(false);
        let mut ran =
            testing::run_built(&package, lab, &[stage], &built, &settings, &never, |_| ())?;
        let tests = ran.remove(0).tests;
        let has_passed = |test: &TestResult| test.verdict == Verdict::Passed;
        let passes_new_test = tests
            .iter()
            .any(|test| has_passed(test) && were_open.contains(&test.name));
        open = tests.into_iter().filter(|it| !has_passed(it)).collect();
        let lacks_only_todos = states[index + 1..first + count]
            .iter()
            .all(|it| it.change != Change::Other);
        let red = Vec::from_iter(open.iter().filter(|test| test.verdict != Verdict::Todo));
        if lacks_only_todos && !red.is_empty() {
            let done = index + 1 - first;
            return Ok(Err(format!(
                "correct code fails with {done} of its tasks done: {}",
                ends(&red)
            )));
        }
        if index >= first {
            steps.push(Step {
                task: state.last_task,
                passing: all.len() - open.len(),
                passes_new_test,
            });
        }
    }
    Ok(match open.is_empty() {
        true => Ok(steps),
        false => Err(format!(
            "after the last task: {}",
            ends(&Vec::from_iter(&open))
        )),
    })
}

/// "0 after 1.1, 4 after 1.2"
fn describe_progress(steps: &[Step<'_>]) -> String {
    let counts = steps
        .iter()
        .map(|step| format!("{} after {}", step.passing, step.task));
    Vec::from_iter(counts).join(", ")
}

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
