//! Notices that a learner has probably moved to another computer.
//!
//! Git brings their code along, but not their progress. The sign is a stage that has never been
//! tested here, even though the `todo!`s of its starter code are gone.

use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::progress::{Progress, StageId};
use lab_core::workbook::standing;
use lab_source::route::Route;
use lab_source::skeleton;
use std::fs;
use std::path::Path;

/// The stages that are written, but had never been tested when we looked.
pub struct Untested {
    stages: Vec<StageId>,
    /// How the learner gets their progress back.
    remedy: &'static str,
}

impl Untested {
    /// Searches the assigned stages of all labs. This reads many files, so don't call it on every
    /// save.
    ///
    /// The current stage doesn't count, because the learner may have written it here, before its
    /// tests could run.
    pub fn find(workbook: &Workbook, progress: &Progress) -> Untested {
        let current = standing::current(workbook, progress).ok();
        Untested::find_except(current, workbook, progress)
    }

    /// Returns true if any assigned stage is written but untested, including the current one.
    pub fn any(workbook: &Workbook, progress: &Progress) -> bool {
        !Untested::find_except(None, workbook, progress)
            .stages
            .is_empty()
    }

    fn find_except(
        except: Option<(&Lab, &Stage)>,
        workbook: &Workbook,
        progress: &Progress,
    ) -> Untested {
        let except = except.map(|(lab, stage)| (&lab.name, stage.number()));
        let mut found = Vec::new();
        for lab in &workbook.labs {
            let yours = workbook.lab_folder(&lab.name);
            let reference = workbook.solution_folder(&lab.name);
            let assigned = workbook.assigned(lab);
            let mut previous_is_untested = false;
            // On the whole route, a learner may remove a later stage's `todo!` at any time.
            let is_telling = |stage: &&Stage| lab.route == Route::Guided || stage.number() == 1;
            for stage in lab.stages.iter().filter(is_telling) {
                // A stage that only changes earlier code never had a `todo!`, so it counts if the
                // stage before it does.
                let is_untested = !progress.has_record(&lab.name, stage.number())
                    && except != Some((&lab.name, stage.number()))
                    && has_no_todo(&yours, stage)
                    && (previous_is_untested || skeleton_has_todo(&reference, stage));
                previous_is_untested = is_untested;
                if is_untested && assigned.contains(stage.number()) {
                    found.push(StageId {
                        lab: lab.name.clone(),
                        stage: stage.number(),
                    });
                }
            }
        }

        Untested {
            stages: found,
            remedy: if workbook.steps.is_empty() {
                "Run `cargo lab grade` to restore your points"
            } else {
                "Run `cargo lab short` to restore your steps"
            },
        }
    }

    /// Returns a line on how to restore the progress, or `None` once all the stages have been
    /// tested.
    pub fn advice(&self, progress: &Progress) -> Option<String> {
        let has_run = |id: &StageId| progress.has_record(&id.lab, id.stage);
        let line = format!("  Moved from another computer? {}.\n", self.remedy);
        (!self.stages.iter().all(has_run)).then_some(line)
    }
}

fn todo_prefix(stage: &Stage) -> String {
    format!("todo!(\"task {}.", stage.number())
}

/// Returns true if none of the stage's tasks is still a `todo!`. Returns false if all of its files
/// are missing, as in a lab from a release without this stage.
pub fn has_no_todo(package: &Path, stage: &Stage) -> bool {
    let mut texts = read_stage_files(package, stage).peekable();
    texts.peek().is_some() && texts.all(|text| !text.contains(&todo_prefix(stage)))
}

fn skeleton_has_todo(reference: &Path, stage: &Stage) -> bool {
    read_stage_files(reference, stage)
        .filter_map(|text| skeleton::derive_file(&text).ok()?)
        .any(|skeleton| skeleton.contains(&todo_prefix(stage)))
}

/// Reads those of the stage's files that exist in `package`.
fn read_stage_files(package: &Path, stage: &Stage) -> impl Iterator<Item = String> {
    stage
        .files
        .iter()
        .filter_map(|file| fs::read_to_string(package.join(file)).ok())
}
