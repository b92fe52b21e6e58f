//! `.lab/finished`: the learner's code at the end of a stage, where the next stage goes on in the same whole files. A reset of that
//! next stage returns to it.

use super::reference::Reference;
use lab::error::Error;
use lab::notes;
use lab::skeleton::{self, Sources};
use lab_core::source::learner_sources;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use std::path::PathBuf;

fn snapshot_dir(workbook: &Workbook, lab: &Lab, stage: u32) -> PathBuf {
    workbook
        .own_folder()
        .join(format!("finished/{}/{stage}", lab.name))
}

/// Keeps the code with which `stage` has just passed for the first time. A failure must not hide that result, so it is only a note.
pub fn save(workbook: &Workbook, lab: &Lab, stage: &Stage) {
    if let Err(error) = try_save(workbook, lab, stage) {
        notes::say(&format!(
            "`cargo lab reset` won't be able to restore this version of your code: {error}"
        ));
    }
}

fn try_save(workbook: &Workbook, lab: &Lab, stage: &Stage) -> Result<(), Error> {
    let Some(next) = lab.stage(stage.number() + 1) else {
        return Ok(());
    };
    let reference = Reference::read(workbook, lab)?;
    if reference
        .whole_files(stage)
        .is_disjoint(&reference.whole_files(next))
    {
        return Ok(());
    }

    let lab_dir = workbook.lab_folder(&lab.name);
    let mut code = learner_sources::with_unused_texts(&lab_dir);
    // An unreadable source file has to be an error, or the copy would silently lack it.
    code.extend(learner_sources::try_texts(&lab_dir)?);
    skeleton::lay(&snapshot_dir(workbook, lab, stage.number()), &code)
}

/// Empty if nothing was kept.
pub fn read(workbook: &Workbook, lab: &Lab, stage: u32) -> Sources {
    learner_sources::with_unused_texts(&snapshot_dir(workbook, lab, stage))
}
