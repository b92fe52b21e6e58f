//! Implements `cargo lab check short`, which walks through the short course the way a learner
//! would.
//!
//! A step's tests must be waiting for each of its tasks, and pass once they're all done. A task's
//! *obvious version*, the tempting mistake that we ask the learner to try first, must fail as soon
//! as it's written. The step must also catch every known mistake in its tasks.
//!
//! [`states`] produces the code for each of these situations. The tasks of later steps are always
//! left open, so a step can't get away with an extra test that needs one of them.

mod states;

use crate::chosen::Chosen;
use crate::output::{Outcome, report, summarize};
use crate::program::{Builds, not_passed};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::build::scratch::Scratch;
use lab_core::exec::temporary::PrivateDir;
use lab_core::report::screen;
use lab_core::run::regressions;
use lab_core::run::testing::{Filter, Settings};
use lab_core::short::{self, Step};
use lab_core::workbook::manifest::{self, Kind, Lab, Stage, Test};
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};
use lab_core::workbook::{Workbook, standing};
use lab_learn::fingerprint;
use states::Expected;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::slice;

pub fn check(workbook: &Workbook, chosen: &Chosen<'_>) -> Result<bool, Error> {
    let course = short::steps(&workbook.root)?;
    let mut ok = true;
    for lab in &chosen.labs {
        let steps: Vec<Step> = course
            .iter()
            .filter(|step| step.lab == lab.name)
            .cloned()
            .collect();
        if !steps.is_empty() {
            ok &= check_lab(workbook, &lab.name, &steps)?;
        }
    }
    Ok(ok)
}

fn check_lab(workbook: &Workbook, name: &str, steps: &[Step]) -> Result<bool, Error> {
    let mut lab = manifest::read_lab(&workbook.graded_folder(name).join("lab.toml"))?;
    let mut ok = check_borrowed_tests(&lab, steps);
    for step in steps {
        lab.add_extra_tests(step);
    }

    let scratch = Scratch::open(workbook, name)?;
    let states = states::derive(workbook, &lab, steps, scratch.reference())?;
    let copies = states.iter().map(|state| state.sources.clone());
    let builds = Builds::new(&scratch, &lab, copies)?;

    let traces_dir = PrivateDir::new()?;
    let failures = traces_dir.join("");
    let mut fingerprints: BTreeMap<u32, BTreeSet<String>> = BTreeMap::new();
    let mut previous_failure = None;
    for (index, state) in states.iter().enumerate() {
        let step = state.step;
        let stage = workbook.stage(&lab, &step.stage.to_string())?;
        let page = read_text(&workbook.root.join(standing::page(&lab, stage)))?;
        let outcome = match builds.program(index)? {
            Err(err) => Outcome::fail(format!("a state does not compile: {err}")),
            Ok(program) => {
                let settings = Settings {
                    failures: Some(failures.clone()),
                    ..select_tests(stage, &state.expected)
                };
                let result = &program.run(&[stage], &settings)?[0];
                if state.expected.has_obvious_version() {
                    let found = explained_failures(step, result, &failures)?;
                    fingerprints.entry(step.stage).or_default().extend(found);
                }

                let outcome = match &state.expected {
                    Expected::ToDo(task) => expect_todo(result, task),
                    Expected::Failure(task) => expect_failure(result, step, task, &page),
                    Expected::DifferentFailure => {
                        expect_different_failure(result, step, &page, previous_failure)
                    }
                    Expected::LeftUnfixed(task) => {
                        expect_caught(result, &format!("the obvious {task} at the end"))
                    }
                    Expected::Pass => expect_pass(result),
                    Expected::Caught(mistake) => expect_caught(result, mistake),
                };
                previous_failure = shown_failure(result).map(|test| test.name.clone());
                outcome
            }
        };

        let message = format!("{name} {}: {}", stage.number(), outcome.message);
        ok &= report(outcome.ok, "short", &message);
    }

    for step in steps {
        let found = fingerprints.remove(&step.stage).unwrap_or_default();
        if found != step.fingerprints {
            let message = format!(
                "{name} {}: check that `why` describes these failures, and then set \
                 `fingerprints = {:?}`",
                step.stage,
                found.iter().collect::<Vec<_>>()
            );
            ok &= report(false, "short", &message);
        }
    }
    Ok(ok)
}

/// Returns the fingerprints of the failures in `result` that the step's `why` has a text for.
fn explained_failures(
    step: &Step,
    result: &StageResult,
    failures: &Path,
) -> Result<Vec<String>, Error> {
    result
        .all()
        .filter(|test| test.verdict == Verdict::Failed && step.why.contains_key(&test.name))
        .map(|test| fingerprint(test, failures))
        .collect()
}

/// Checks that no step borrows a test with random runs from a later stage. Those would slow down
/// every save, and their failures have no room for the step's note.
fn check_borrowed_tests(lab: &Lab, steps: &[Step]) -> bool {
    let mut ok = true;
    for test in lab.stages.iter().flat_map(Stage::tests) {
        let is_borrowed = steps
            .iter()
            .any(|step| step.borrows.contains_key(&test.name));
        if is_borrowed && is_random(test) {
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

/// Chooses the tests to run. A lucky seed must not count as catching a mistake, so swarm tests are
/// left out for those. A judge's tests do count, because random runs are all that it has.
fn select_tests(stage: &Stage, expected: &Expected<'_>) -> Settings {
    let Expected::Caught(_) = expected else {
        return Settings::default();
    };
    let tests = stage.tests().iter().filter(|test| test.kind != Kind::Swarm);
    Settings {
        filter: Filter::Among(tests.map(|test| test.name.clone()).collect()),
        fail_fast: true,
        ..Settings::default()
    }
}

/// Returns the failure that `cargo lab` would show the learner.
fn shown_failure(result: &StageResult) -> Option<&TestResult> {
    regressions::best_failure(slice::from_ref(result)).map(|(_, test)| test)
}

fn expect_todo(result: &StageResult, task: &str) -> Outcome {
    if let Some(test) = shown_failure(result) {
        return Outcome::fail(format!("correct code fails: {}", summarize(&[test])));
    }
    let todo = result.count(Verdict::Todo);
    Outcome {
        ok: todo > 0,
        message: format!("{todo} tests are to do before {task}"),
    }
}

fn expect_pass(result: &StageResult) -> Outcome {
    let failed = not_passed(&result.tests);
    if failed.is_empty() {
        Outcome::pass(format!("{} tests pass at the end", result.tests.len()))
    } else {
        Outcome::fail(format!(
            "with later steps open, correct code doesn't pass {}",
            summarize(&failed)
        ))
    }
}

fn expect_failure(result: &StageResult, step: &Step, task: &str, page: &str) -> Outcome {
    let subject = format!("the obvious {task}");
    let Some(test) = shown_failure(result) else {
        return Outcome::fail(format!("{subject} doesn't fail any test"));
    };

    let last_obvious = step
        .tasks
        .iter()
        .rfind(|task| step.obvious.contains_key(*task));
    let needs_why = last_obvious.is_some_and(|last| last == task) && !step.why.is_empty();
    expect_explained(test, step, needs_why, page, &subject)
}

/// Checks that all the obvious versions together don't show `previous_failure`, which the last one
/// shows on its own. The learner fixes the first task first, and has to see the screen change.
fn expect_different_failure(
    result: &StageResult,
    step: &Step,
    page: &str,
    previous_failure: Option<String>,
) -> Outcome {
    let subject = "all obvious versions at once";
    match shown_failure(result).filter(|test| previous_failure.as_ref() != Some(&test.name)) {
        Some(test) => expect_explained(test, step, !step.why.is_empty(), page, subject),
        None => Outcome::fail(format!(
            "{subject} hide the first mistake: move its test up in lab.toml"
        )),
    }
}

/// Checks that the learner can make sense of the failure. The page must name the broken invariant,
/// and if `needs_why` is set, the step's `why` table must have an entry for the test.
fn expect_explained(
    test: &TestResult,
    step: &Step,
    needs_why: bool,
    page: &str,
    subject: &str,
) -> Outcome {
    let invariant = screen::invariant(test);
    if needs_why && !step.why.contains_key(&test.name) {
        return Outcome::fail(format!(
            "{subject} shows {}, which `why` does not name",
            test.name
        ));
    }
    if !page.contains(&invariant) {
        return Outcome::fail(format!(
            "{subject} breaks {invariant}, which the step's page does not name"
        ));
    }
    Outcome {
        ok: test.verdict == Verdict::Failed,
        message: format!("{subject}: {}", summarize(&[test])),
    }
}

fn expect_caught(result: &StageResult, mistake: &str) -> Outcome {
    match shown_failure(result) {
        Some(test) if test.verdict != Verdict::Unknown && !test.was_machine_busy() => {
            Outcome::pass(format!("{} catches {mistake}", test.name))
        }
        _ => Outcome::fail(format!("no test catches {mistake}")),
    }
}
