//! A stage can be completed with its own tasks and those before it: no learner is asked for what only comes later.

use super::{Chosen, ends, kills, report};
use lab::error::Error;
use lab_core::build::cargo::{Built, Package};
use lab_core::run::testing::{self, Settings};
use lab_core::source::later_stages;
use lab_core::source::scratch::Scratch;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{TestResult, Verdict};
use std::sync::atomic::AtomicBool;

/// Every stage of the chosen labs, on the reference without the tasks of the later stages; true if all pass.
pub fn check(workbook: &Workbook, chosen: &Chosen<'_>) -> Result<bool, Error> {
    let mut ok = true;
    for lab in &chosen.labs {
        let includes = |stage: &&Stage| chosen.includes(&stage.number().to_string());
        let stages: Vec<&Stage> = lab.stages.iter().filter(includes).collect();
        let scratch = Scratch::of(workbook, &lab.name)?;
        let changed = stages.iter().map(|stage| {
            Ok(later_stages::remove(
                scratch.reference(),
                lab,
                stage.number(),
            ))
        });
        let copies = kills::copies(&scratch, lab, changed)?;
        for (index, stage) in stages.iter().enumerate() {
            ok &= check_stage(copies.program(index)?, lab, stage)?;
        }
    }
    Ok(ok)
}

fn check_stage(
    program: Result<(Package, Built), String>,
    lab: &Lab,
    stage: &Stage,
) -> Result<bool, Error> {
    let (package, built) = match program {
        Ok(program) => program,
        Err(err) => {
            let text = format!("{} {}: {err}", lab.name, stage.number());
            return Ok(report(false, "stage", &text));
        }
    };
    let (settings, never) = (Settings::default(), AtomicBool::new(false));
    let results = testing::run_built(&package, lab, &[stage], &built, &settings, &never, |_| ())?;
    let failed: Vec<&TestResult> = results
        .iter()
        .flat_map(|stage| &stage.tests)
        .filter(|test| test.verdict != Verdict::Passed)
        .collect();
    let text = match failed.is_empty() {
        true => "passes without the tasks of later stages".into(),
        false => format!("without the tasks of later stages: {}", ends(&failed)),
    };
    let text = format!("{} {}: {text}", lab.name, stage.number());
    Ok(report(failed.is_empty(), "stage", &text))
}
