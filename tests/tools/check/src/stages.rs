//! A stage can be completed with its own tasks and those before it: no learner is asked for what only comes later.

use super::{Chosen, ends, kills, say};
use lab::error::Error;
use lab::markers;
use lab::skeleton::{self, Sources};
use lab_core::build::cargo::{Built, Package};
use lab_core::run::testing::{self, Settings};
use lab_core::source::scratch::Scratch;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{TestResult, Verdict};
use std::path::Path;
use std::sync::atomic::AtomicBool;

/// Every stage of the chosen labs, on the reference without the tasks of the later stages; true if all pass.
pub fn check(workbook: &Workbook, chosen: &Chosen<'_>) -> Result<bool, Error> {
    let mut good = true;
    for lab in &chosen.labs {
        let takes = |stage: &&Stage| chosen.takes(&stage.number().to_string());
        let stages: Vec<&Stage> = lab.stages.iter().filter(takes).collect();
        let scratch = Scratch::of(workbook, &lab.name)?;
        let changed = stages
            .iter()
            .map(|stage| Ok(without_later(scratch.reference(), lab, stage)));
        let copies = kills::copies(&scratch, lab, changed)?;
        for (index, stage) in stages.iter().enumerate() {
            good &= check_stage(copies.program(index)?, lab, stage)?;
        }
    }
    Ok(good)
}

fn check_stage(
    program: Result<(Package, Built), String>,
    lab: &Lab,
    stage: &Stage,
) -> Result<bool, Error> {
    let (package, built) = match program {
        Ok(program) => program,
        Err(why) => {
            let text = format!("{} {}: {why}", lab.name, stage.number());
            return Ok(say(false, "stage", &text));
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
    Ok(say(failed.is_empty(), "stage", &text))
}

fn without_later(reference: &Sources, lab: &Lab, stage: &Stage) -> Sources {
    let later = |label: &String| {
        let mut stages = lab.stages.iter();
        stages.any(|other| other.number() > stage.number() && other.tasks.contains(label))
    };
    let emptied = |path: &Path, text: &String| {
        if !markers::any(text) {
            let tasks = skeleton::tasks(text).ok()?;
            return Some(skeleton::empty(text, &tasks, |task| later(&task.label)));
        }
        // No label says to which stage a marked item belongs, so the file stays whole from its first stage on.
        let first = lab.stages_of(path).into_iter().min();
        first.filter(|first| *first > stage.number())?;
        // A `mod` line may name a file that the skeleton lacks.
        Some(skeleton::derive_file(text).ok()?.unwrap_or_default())
    };
    let files = reference.iter().map(|(path, text)| {
        // `check LAB` reports a file that cannot be read.
        let text = emptied(path, text).unwrap_or_else(|| text.clone());
        (path.clone(), text)
    });
    files.collect()
}
