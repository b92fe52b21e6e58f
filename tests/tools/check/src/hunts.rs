//! Checks the *hunts*, exercises in which the learner searches our solution for a planted bug. Each
//! one must fail as the learner gets it, must not give its bug away, and must pass with our fix.

use crate::chosen::Chosen;
use crate::output::{Outcome, report, summarize};
use crate::program::NEVER_CANCEL;
use lab_base::error::Error;
use lab_core::build::cargo::Built;
use lab_core::hunt::{self, Hunt, sources};
use lab_core::names;
use lab_core::report::screen;
use lab_core::run::regressions::best_failure;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{StageResult, Verdict};
use lab_core::workbook::{Workbook, durable};
use lab_source::skeleton;
use std::{fs, mem};

/// Every hunt is checked under this name. That leaves the author's own hunts alone, and lets the
/// hunts of a lab share a build.
const SCRATCH_NAME: &str = "under-check";

/// Checks that each hunt's code can be generated, and that its name is unambiguous. This doesn't
/// compile anything.
pub fn check_files(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    let hunts = hunt::all(workbook)?;
    let mut ok = true;
    for hunt in hunts.iter().filter(|hunt| hunt.lab == lab.name) {
        sources::with_bug(workbook, hunt)?;
        let name = &hunt.name;
        let with_same_name = hunts.iter().filter(|other| other.name == *name).count();
        if with_same_name > 1 || names::find(workbook, name).is_ok() {
            let message = format!("{name}: a lab, a stage or another hunt already has this name");
            ok = report(false, "hunt", &message);
        }
    }
    Ok(ok)
}

/// Runs `cargo lab check hunts`.
pub fn check(workbook: &Workbook, chosen: &Chosen<'_>) -> Result<bool, Error> {
    let _lock = durable::lock_for_long(&workbook.root.join(hunt::CODE))?;
    let mut ok = true;
    for lab in &chosen.labs {
        let hunts = hunt::of_lab(workbook, lab)?;
        chosen.require_found(hunts.iter().map(|hunt| hunt.name.as_str()))?;

        for mut hunt in hunts.into_iter().filter(|hunt| chosen.includes(&hunt.name)) {
            let name = mem::replace(&mut hunt.name, SCRATCH_NAME.into());
            remove_dirs(workbook, &hunt)?;
            let hunt_workbook = hunt.enter(workbook)?;
            let hunt = hunt_workbook.hunt.as_ref().expect("a hunt was entered");

            let with_bug = check_with_bug(&hunt_workbook, hunt)?;
            let with_fix = check_with_fix(workbook, &hunt_workbook, hunt)?;
            for outcome in [with_bug, with_fix] {
                ok &= report(outcome.ok, "hunt", &format!("{name}: {}", outcome.message));
            }
            remove_dirs(workbook, hunt)?;
        }
    }
    Ok(ok)
}

fn remove_dirs(workbook: &Workbook, hunt: &Hunt) -> Result<(), Error> {
    let root = &workbook.root;
    for dir in [root.join(hunt.code_dir()), hunt.runs_dir(root)] {
        if dir.exists() {
            fs::remove_dir_all(&dir).map_err(Error::file("remove", &dir))?;
        }
    }
    Ok(())
}

/// Tests the hunt's stages until one fails. Returns their results and the last build.
fn run_tests(hunt_workbook: &Workbook) -> Result<(Vec<StageResult>, Built), Error> {
    let print_results = false;
    lab_learn::judge_hunt(hunt_workbook, print_results, &NEVER_CANCEL)
}

/// Checks that the hunt builds without warnings, and fails without revealing its bug.
fn check_with_bug(hunt_workbook: &Workbook, hunt: &Hunt) -> Result<Outcome, Error> {
    let (results, built) = run_tests(hunt_workbook)?;
    let is_diagnostic = |line: &&str| line.starts_with("warning") || line.starts_with("error");
    if let Some(line) = built.output.lines().find(is_diagnostic) {
        return Ok(Outcome::fail(format!("its build says: {line}")));
    }

    // The bug's own stage is tested first.
    let Some((_, failure)) = best_failure(&results[..1]) else {
        return Ok(Outcome::fail("no test in the bug's stage fails".into()));
    };
    let visible = screen::stage(SCRATCH_NAME, &results[0]) + &hunt.report;
    if let Some(spoiler) = find_spoiler(hunt_workbook, hunt, visible)? {
        return Ok(Outcome::fail(format!("the learner can read `{spoiler}`")));
    }

    let description = screen::failure_message(failure);
    let headline = description.lines().next().unwrap_or_default();
    Ok(Outcome::pass(format!(
        "fails as given, with no warning: {headline}"
    )))
}

/// Searches the `visible` output and the hunt's code for the bug's ID, name or title, or a test's
/// name. The output must not mention a graded test's path either.
fn find_spoiler(
    hunt_workbook: &Workbook,
    hunt: &Hunt,
    mut visible: String,
) -> Result<Option<String>, Error> {
    let graded = format!("tests/graded/{}/", hunt.lab);
    if visible.contains(&graded) {
        return Ok(Some(graded));
    }

    visible.extend(skeleton::read_sources(&hunt_workbook.lab_folder(SCRATCH_NAME))?.into_values());
    let mut phrases = hunt.bug.name.iter().chain([&hunt.bug.title]);
    if let Some(phrase) = phrases.find(|phrase| visible.contains(*phrase)) {
        return Ok(Some(phrase.clone()));
    }

    let mut spoilers: Vec<&str> = hunt_workbook
        .lab(SCRATCH_NAME)?
        .stages
        .iter()
        .flat_map(Stage::tests)
        .map(|test| test.function())
        .collect();
    spoilers.push(&hunt.bug.id);
    let mut words = visible.split(|c: char| !c.is_alphanumeric() && c != '_');
    Ok(words.find(|word| spoilers.contains(word)).map(String::from))
}

/// Replaces the hunt's code with our fix, and checks that every test passes.
fn check_with_fix(
    workbook: &Workbook,
    hunt_workbook: &Workbook,
    hunt: &Hunt,
) -> Result<Outcome, Error> {
    let fixed = sources::formatted(&workbook.root, sources::fixed(workbook, hunt)?)?;
    skeleton::lay(&hunt_workbook.lab_folder(SCRATCH_NAME), &fixed)?;
    let (results, _) = run_tests(hunt_workbook)?;

    let (passed, failed): (Vec<_>, _) = results
        .iter()
        .flat_map(StageResult::all)
        .partition(|test| test.verdict == Verdict::Passed);
    Ok(if failed.is_empty() {
        Outcome::pass(format!("{} tests pass when fixed", passed.len()))
    } else {
        Outcome::fail(format!("when fixed, {}", summarize(&failed)))
    })
}
