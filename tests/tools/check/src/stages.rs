//! Implements `cargo lab check stages`, which makes sure that a learner can pass each stage without
//! solving any task of a later one.

use crate::chosen::Chosen;
use crate::output::{Outcome, report, summarize};
use crate::program::{Builds, TestProgram, not_passed};
use lab_base::error::Error;
use lab_core::build::scratch::Scratch;
use lab_core::run::testing::Settings;
use lab_core::source::later_stages;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Stage;

/// Tests each chosen stage on a copy of the reference from which the later stages' tasks have been
/// removed.
pub fn check(workbook: &Workbook, chosen: &Chosen<'_>) -> Result<bool, Error> {
    let mut ok = true;
    for lab in &chosen.labs {
        let stages: Vec<&Stage> = lab
            .stages
            .iter()
            .filter(|stage| chosen.includes(&stage.number().to_string()))
            .collect();

        let scratch = Scratch::open(workbook, &lab.name)?;
        let copies = stages
            .iter()
            .map(|stage| later_stages::remove(scratch.reference(), lab, stage.number()));
        let builds = Builds::new(&scratch, lab, copies.map(Ok))?;

        for (index, stage) in stages.iter().enumerate() {
            let outcome = match builds.program(index)? {
                Ok(program) => test_stage(&program, stage)?,
                Err(err) => Outcome::fail(err),
            };
            let message = format!("{} {}: {}", lab.name, stage.number(), outcome.message);
            ok &= report(outcome.ok, "stage", &message);
        }
    }
    Ok(ok)
}

fn test_stage(program: &TestProgram<'_>, stage: &Stage) -> Result<Outcome, Error> {
    let results = program.run(&[stage], &Settings::default())?;
    let failed = not_passed(results.iter().flat_map(|result| &result.tests));
    Ok(if failed.is_empty() {
        Outcome::pass("passes without the tasks of later stages".into())
    } else {
        Outcome::fail(format!(
            "without the tasks of later stages: {}",
            summarize(&failed)
        ))
    })
}
