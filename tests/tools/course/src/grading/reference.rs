//! The reference solution in grading. It shows that all points can be reached, and students' own tests are tried on it.

use crate::options::Grade;
use lab::error::Error;
use lab_core::report::grade::Report;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::verdict::Verdict;
use lab_core::workbook::{Workbook, checksums};

/// Fails if the workbook lacks the reference, or has it although `--in-handout` says that students can read this workbook.
pub fn check_workbook(workbook: &Workbook, options: &Grade) -> Result<(), Error> {
    let is_handout = checksums::is_handed_out(&workbook.root);
    let reason = if options.in_handout && !is_handout {
        "--in-handout needs a handout, but this workbook has the reference solutions. Give students the directory that `cargo lab course handout` writes".into()
    } else if options.in_handout {
        let mut changed = checksums::changed(workbook)?;
        changed.retain(|file| file.starts_with("tests/"));
        match changed.first() {
            Some(file) => {
                format!("{file} has changed since it was handed out: restore it, then grade again")
            }
            None => return Ok(()),
        }
    } else if is_handout && !workbook.has_reference(&options.lab) && !options.dry_run {
        "this workbook is a handout, so it has no reference solutions. Grade in the full workbook that you made it from, or add --in-handout to leave out the points for students' own tests".into()
    } else {
        return Ok(());
    };
    Err(Error::Usage(reason))
}

/// What is wrong if the reference has failed a test.
pub fn failure(report: &Report, lab: &Lab) -> Option<String> {
    let stages = report.labs.iter().flat_map(|lab| &lab.stages);
    let mut tests = stages.flat_map(|stage| stage.tests.iter().map(|test| (stage.stage, test)));
    let (stage, test) =
        tests.find(|(_, test)| !test.is_own() && test.verdict != Verdict::Passed)?;
    let what = match lab.stage(stage) {
        Some(_) => "its own tests on this machine",
        None => "your hidden tests",
    };
    Some(format!(
        "the reference does not pass {what}: {}: {}",
        test.name, test.message
    ))
}

/// Removes the entries for a student's own tests, which cannot be judged without the reference.
pub fn remove_own_tests(report: &mut Report) {
    for lab in &mut report.labs {
        for stage in &mut lab.stages {
            for own in stage.tests.extract_if(.., |test| test.is_own()) {
                stage.points = stage.points - own.points;
                stage.max = stage.max - own.max;
            }
        }
        lab.points = lab.stages.iter().map(|stage| stage.points).sum();
        lab.max = lab.stages.iter().map(|stage| stage.max).sum();
    }
    report.points = report.labs.iter().map(|lab| lab.points).sum();
    report.max = report.labs.iter().map(|lab| lab.max).sum();
}
