//! The reference solution's role in grading.
//!
//! We need it to show that full points are possible, and to try out students' own tests. A
//! *handout*, which is the students' copy of the workbook, normally doesn't have it. `--in-handout`
//! therefore grades without the points for those tests.

use crate::options::Grade;
use lab_base::error::Error;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::verdict::Verdict;
use lab_core::workbook::{Workbook, checksums};
use lab_grade::Report;

/// Checks that this is the right kind of workbook to grade in. With `--in-handout`, students can
/// read it, so it must be a handout, with its tests unchanged. Otherwise a real run needs the
/// reference.
pub fn check_workbook(workbook: &Workbook, options: &Grade) -> Result<(), Error> {
    let is_handout = checksums::is_handed_out(&workbook.root);
    if options.in_handout {
        if !is_handout {
            return Err(Error::Usage(
                "--in-handout needs a handout, but this workbook has the reference solutions. \
                 Give students the directory that `cargo lab course handout` writes"
                    .into(),
            ));
        }
        let changed = checksums::changed(workbook)?;
        if let Some(file) = changed.iter().find(|file| file.starts_with("tests/")) {
            return Err(Error::Usage(format!(
                "{file} has changed since it was handed out: restore it, then grade again"
            )));
        }
    } else if is_handout && !workbook.has_reference(&options.lab) && !options.dry_run {
        return Err(Error::Usage(
            "this workbook is a handout, so it has no reference solutions. Grade in the full \
             workbook that you made it from, or add --in-handout to leave out the points for \
             students' own tests"
                .into(),
        ));
    }
    Ok(())
}

/// Describes the first graded test that didn't pass in the reference's `report`, if there is one.
pub fn describe_failure(report: &Report, lab: &Lab) -> Option<String> {
    let (stage, test) = report
        .labs
        .iter()
        .flat_map(|lab| &lab.stages)
        .flat_map(|stage| stage.tests.iter().map(|test| (stage.stage, test)))
        .find(|(_, test)| !test.is_own() && test.verdict != Verdict::Passed)?;

    // The hidden tests run as an extra stage that the lab doesn't have.
    let suite = match lab.stage(stage) {
        Some(_) => "its own tests on this machine",
        None => "your hidden tests",
    };
    Some(format!(
        "the reference does not pass {suite}: {}: {}",
        test.name, test.message
    ))
}

/// Removes a student's own tests from `report`, and recomputes the totals without them.
pub fn remove_own_tests(report: &mut Report) {
    for lab in &mut report.labs {
        for stage in &mut lab.stages {
            for own_test in stage.tests.extract_if(.., |test| test.is_own()) {
                stage.points = stage.points - own_test.points;
                stage.max = stage.max - own_test.max;
            }
        }
        lab.points = lab.stages.iter().map(|stage| stage.points).sum();
        lab.max = lab.stages.iter().map(|stage| stage.max).sum();
    }
    report.points = report.labs.iter().map(|lab| lab.points).sum();
    report.max = report.labs.iter().map(|lab| lab.max).sum();
}
