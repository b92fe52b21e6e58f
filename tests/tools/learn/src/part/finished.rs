//! Snapshots of the learner's code at the end of a stage, in `.lab/finished/LAB/STAGE`.
//!
//! Some files can only be reset as a whole. If two consecutive stages share one, resetting the
//! second stage to the starter code would also wipe out the first. `reset` restores the snapshot
//! instead.

use super::reference::Reference;
use lab_base::error::Error;
use lab_base::notes;
use lab_core::source::learner_sources;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_source::route::Route;
use lab_source::skeleton::{self, Sources};
use std::path::PathBuf;

fn snapshot_dir(workbook: &Workbook, lab: &Lab, stage: u32) -> PathBuf {
    let route = match lab.route {
        Route::Guided => "",
        Route::Whole => "whole-",
    };
    let dir = format!("finished/{}/{route}{stage}", lab.name);
    workbook.own_folder().join(dir)
}

/// Takes a snapshot if the next stage needs one. Call this when `stage` passes for the first time.
/// An error only prints a note, so that it doesn't hide the test result.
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

/// Reads the snapshot from the end of `stage`, which is empty if none was saved.
pub fn read(workbook: &Workbook, lab: &Lab, stage: u32) -> Sources {
    learner_sources::with_unused_texts(&snapshot_dir(workbook, lab, stage))
}
