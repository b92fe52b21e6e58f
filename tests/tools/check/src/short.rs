//! `cargo lab check short`: each step of the short course is red before its tasks and green after
//! them, each obvious version fails as soon as the learner has written it, and the step catches
//! each mistake in its tasks.
//!
//! The tasks of later steps are open in every state. So a step can't pass with an extra test that
//! needs one of them.

mod states;

use super::{Chosen, ends, kills, read_text, report};
use lab::error::Error;
use lab_core::report::screen;
use lab_core::run::regressions;
use lab_core::run::testing::{self, Filter, Settings};
use lab_core::short::{self, Step};
use lab_core::source::scratch::Scratch;
use lab_core::workbook::manifest::{self, Kind, Lab, Stage, Test};
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};
use lab_core::workbook::{Workbook, standing};
use states::Expected;
use std::slice;
use std::sync::atomic::AtomicBool;

pub fn check(workbook: &Workbook, chosen: &Chosen<'_>) -> Result<bool, Error> {
    let (course, mut ok) = (short::steps(&workbook.root)?, true);
    for lab in &chosen.labs {
        let steps = Vec::from_iter(course.iter().filter(|step| step.lab == lab.name).cloned());
        if !steps.is_empty() {
            ok &= check_lab(workbook, &lab.name, &steps)?;
        }
    }
    Ok(ok)
}

fn check_lab(workbook: &Workbook, name: &str, steps: &[Step]) -> Result<bool, Error> {
    let mut lab = manifest::read_lab(&workbook.graded_folder(name).join("lab.toml"))?;
    let mut ok = check_borrowed_tests(&lab, steps);
    steps.iter().for_each(|step| lab.add_extra_tests(step));
    let (lab, scratch) = (&lab, Scratch::of(workbook, name)?);
    let states = states::derive(workbook, lab, steps, scratch.reference())?;
    let copies = kills::copies(&scratch, lab, states.iter().map(|it| it.sources.clone()))?;
    let mut shown_before = None;
    for (index, state) in states.iter().enumerate() {
        let stage = workbook.stage(lab, &state.step.stage.to_string())?;
        let page = read_text(&workbook.root.join(standing::page(lab, stage)))?;
        let (is_right, text) = match copies.program(index)? {
            Err(err) => (false, format!("a state does not compile: {err}")),
            Ok((package, built)) => {
                let (settings, never) = (settings(stage, &state.expected), AtomicBool::new(false));
                let ran =
                    testing::run_built(&package, lab, &[stage], &built, &settings, &never, |_| ())?;
                let judged = match &state.expected {
                    Expected::ToDo(task) => is_open(&ran[0], task),
                    Expected::Failure(task) => fails(&ran[0], state.step, task, &page),
                    Expected::DifferentFailure => {
                        fails_earlier(&ran[0], state.step, &page, shown_before)
                    }
                    Expected::Pass => is_green(&ran[0]),
                    Expected::Caught(mistake) => catches(&ran[0], mistake),
                };
                shown_before = shown_failure(&ran[0]).map(|test| test.name.clone());
                judged
            }
        };
        ok &= report(
            is_right,
            "short",
            &format!("{name} {}: {text}", stage.number()),
        );
    }
    Ok(ok)
}

/// Random runs would slow down a save, and their failures have no room for the step's note.
fn check_borrowed_tests(lab: &Lab, steps: &[Step]) -> bool {
    let mut ok = true;
    for test in lab.stages.iter().flat_map(Stage::tests) {
        if is_random(test)
            && steps
                .iter()
                .any(|step| step.borrows.contains_key(&test.name))
        {
            let message = format!(
                "{}: {} has random runs: borrow another test",
                lab.name, test.name
            );
            ok &= report(false, "short", &message);
        }
    }
    ok
}

fn is_random(test: &Test) -> bool {
    matches!(test.kind, Kind::Swarm | Kind::Judged)
}

/// A lucky seed must not count as catching a mistake. A judge has nothing but random runs, so those
/// do count.
fn settings(stage: &Stage, expected: &Expected<'_>) -> Settings {
    let Expected::Caught(_) = expected else {
        return Settings::default();
    };
    let tests = stage.tests().iter().filter(|test| test.kind != Kind::Swarm);
    Settings {
        filter: Filter::Among(tests.map(|test| test.name.clone()).collect()),
        until_one_fails: true,
        ..Settings::default()
    }
}

/// Whether a result is the expected one, and what it is.
type Judged = (bool, String);

/// The failure that the window shows.
fn shown_failure(result: &StageResult) -> Option<&TestResult> {
    regressions::most_telling(slice::from_ref(result)).map(|(_, test)| test)
}

fn is_open(result: &StageResult, task: &str) -> Judged {
    let open = result.count(Verdict::Todo);
    match shown_failure(result) {
        Some(test) => (false, format!("correct code fails: {}", ends(&[test]))),
        None => (open > 0, format!("{open} tests are to do before {task}")),
    }
}

fn is_green(result: &StageResult) -> Judged {
    let red = Vec::from_iter(
        result
            .tests
            .iter()
            .filter(|it| it.verdict != Verdict::Passed),
    );
    match red.is_empty() {
        true => (
            true,
            format!("{} tests pass at the end", result.tests.len()),
        ),
        false => (
            false,
            format!(
                "with later steps open, correct code doesn't pass {}",
                ends(&red)
            ),
        ),
    }
}

fn fails(result: &StageResult, step: &Step, task: &str, page: &str) -> Judged {
    let what = format!("the obvious {task}");
    let is_last = step
        .tasks
        .iter()
        .rfind(|it| step.obvious.contains_key(*it))
        .is_some_and(|it| it == task);
    match shown_failure(result) {
        Some(test) => is_explained(test, step, is_last && !step.why.is_empty(), page, &what),
        None => (false, format!("{what} doesn't fail any test")),
    }
}

/// The learner fixes the first task first, and has to see the screen change. `last_alone` is what
/// the last obvious version shows.
fn fails_earlier(
    result: &StageResult,
    step: &Step,
    page: &str,
    last_alone: Option<String>,
) -> Judged {
    let what = "all obvious versions at once";
    match shown_failure(result).filter(|test| last_alone.as_ref() != Some(&test.name)) {
        Some(test) => is_explained(test, step, !step.why.is_empty(), page, what),
        None => (
            false,
            format!("{what} hide the first mistake: move its test up in lab.toml"),
        ),
    }
}

/// Whether the step tells its reader what they need to understand this failure.
fn is_explained(test: &TestResult, step: &Step, needs_why: bool, page: &str, what: &str) -> Judged {
    let invariant = screen::invariant(test);
    let problem = if needs_why && !step.why.contains_key(&test.name) {
        format!("shows {}, which `why` does not name", test.name)
    } else if !page.contains(&invariant) {
        format!("breaks {invariant}, which the step's page does not name")
    } else {
        return (
            test.verdict == Verdict::Failed,
            format!("{what}: {}", ends(&[test])),
        );
    };
    (false, format!("{what} {problem}"))
}

fn catches(result: &StageResult, mistake: &str) -> Judged {
    let has_noticed =
        |test: &&TestResult| test.verdict != Verdict::Unknown && !test.was_machine_busy();
    match shown_failure(result).filter(has_noticed) {
        Some(test) => (true, format!("{} catches {mistake}", test.name)),
        None => (false, format!("no test catches {mistake}")),
    }
}
