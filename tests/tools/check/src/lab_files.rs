//! Checks that a lab's files agree with each other, without compiling anything.

use crate::output::report;
use crate::text::{read_chapter, task_in_heading};
use crate::{diffs, foreign, generated, hunts, invariants, layout, referee, routes, tasks};
use lab_base::error::Error;
use lab_core::source::{backup, learner_sources};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{self, Lab};
use lab_source::markers;
use lab_source::skeleton::{self, Sources};
use std::collections::BTreeSet;
use std::fs;

/// Runs this module's checks, except for [`check_skeleton`]. With `write`, stale diffs and
/// generated files are rewritten.
pub fn check(workbook: &Workbook, lab: &Lab, write: bool) -> Result<bool, Error> {
    let mut ok = diffs::check(workbook, lab, write)?;
    ok &= generated::check(workbook, lab, write)?;
    ok &= foreign::check_diffs(workbook, lab)?;
    ok &= referee::check_files(workbook, lab)?;
    ok &= hunts::check_files(workbook, lab)?;
    tasks::check_diffs(workbook, lab)?;
    ok &= check_points(workbook, lab);
    ok &= check_task_list(workbook, lab)?;
    ok &= invariants::check(workbook, lab)?;
    ok &= routes::check_manifest(workbook, lab)?;
    ok &= check_own_tests(workbook, lab);
    ok &= layout::check(workbook, lab)?;
    Ok(ok)
}

fn check_points(workbook: &Workbook, lab: &Lab) -> bool {
    let file = workbook.graded_folder(&lab.name).join("lab.toml");
    match manifest::check_points(&file) {
        Ok(()) => report(
            true,
            "points",
            &format!("{}: {} points", lab.name, lab.points()),
        ),
        Err(err) => report(false, "points", &err.to_string()),
    }
}

/// Checks that `lab.toml` lists exactly the tasks in the skeleton, the code that a learner starts
/// with.
fn check_task_list(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    let found = find_tasks(workbook, lab)?;
    let listed: BTreeSet<String> = lab
        .stages
        .iter()
        .flat_map(|stage| stage.tasks.iter().cloned())
        .collect();

    let differing: Vec<String> = found.symmetric_difference(&listed).cloned().collect();
    let message = if differing.is_empty() {
        format!(
            "{}: {} tasks, each named in lab.toml",
            lab.name,
            found.len()
        )
    } else {
        format!(
            "{}: lab.toml and the skeleton disagree about {}",
            lab.name,
            differing.join(", ")
        )
    };
    Ok(report(differing.is_empty(), "tasks", &message))
}

/// Returns the numbers of the skeleton's tasks.
fn find_tasks(workbook: &Workbook, lab: &Lab) -> Result<BTreeSet<String>, Error> {
    let solution = workbook.solution_folder(&lab.name);
    let reference = workbook.reference(lab)?;
    let mut found = BTreeSet::new();
    for text in skeleton::derive_sources(&reference, &solution)?.values() {
        found.extend(skeleton::labels(text).map(str::to_string));
    }

    // A task that changes a whole node has no function to label, so its heading in the chapter
    // counts instead.
    if reference.values().any(|text| markers::any(text)) {
        for stage in &lab.stages {
            let chapter = read_chapter(workbook, lab, stage).unwrap_or_default();
            let headings = chapter
                .lines()
                .filter_map(task_in_heading)
                .map(String::from);
            found.extend(headings.filter(|task| stage.tasks.contains(task)));
        }
    }
    Ok(found)
}

/// Checks that the lab's `mine.rs` matches the copy that the book shows, if there is one. The book
/// needs its own copy because learners edit theirs.
fn check_own_tests(workbook: &Workbook, lab: &Lab) -> bool {
    let Ok(in_book) = fs::read(workbook.graded_folder(&lab.name).join("mine.rs")) else {
        return true;
    };
    let in_lab = fs::read(workbook.lab_folder(&lab.name).join("tests/mine.rs"));
    if in_lab.is_ok_and(|bytes| bytes == in_book) {
        return true;
    }

    report(
        false,
        "own tests",
        &format!(
            "labs/{0}/tests/mine.rs differs from tests/graded/{0}/mine.rs, which the book shows. \
             That's expected in a learner's copy. If you're the author, copy the correct one over \
             the other",
            lab.name
        ),
    )
}

/// Checks that `labs/LAB/src` is the skeleton that the reference generates. With `write`,
/// regenerates it first.
pub fn check_skeleton(workbook: &Workbook, lab: &Lab, write: bool) -> Result<bool, Error> {
    let derived = skeleton::derive(&workbook.solution_folder(&lab.name))?;
    let dir = workbook.lab_folder(&lab.name);
    let read_lab = || {
        if dir.join("src").is_dir() {
            skeleton::read_sources(&dir)
        } else {
            Ok(Sources::new())
        }
    };
    if write && read_lab()? != derived {
        // The files that we overwrite may be a learner's work, so keep a backup.
        let files = learner_sources::to_files(&derived);
        let remove_others = true;
        backup::replace(workbook, &lab.name, &files, remove_others)?;
    }

    let actual = read_lab()?;
    let differing: Vec<String> = derived
        .keys()
        .chain(actual.keys().filter(|path| !derived.contains_key(*path)))
        .filter(|path| derived.get(*path) != actual.get(*path))
        .map(|path| format!("labs/{}/{}", lab.name, path.display()))
        .collect();
    let message = if differing.is_empty() {
        format!(
            "{}: {} files match what the reference generates",
            lab.name,
            actual.len()
        )
    } else {
        format!(
            "{0}: {1} differ from what the reference generates. That's expected in a learner's \
             copy. If you're the author, regenerate them with `cargo lab check {0} --write`",
            lab.name,
            differing.join(", ")
        )
    };
    Ok(report(differing.is_empty(), "skeleton", &message))
}
