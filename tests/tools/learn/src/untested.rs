//! Stages that are written, but have never run here. Git brings the code to a second computer, and leaves the progress behind.

use lab::skeleton;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::progress::{Progress, StageId};
use lab_core::workbook::standing;
use std::fs;
use std::path::Path;

pub struct Untested {
    stages: Vec<StageId>,
    /// How the learner gets their progress back.
    remedy: &'static str,
}

impl Untested {
    /// Reads the files of all labs, so the window calls it only once.
    ///
    /// The current stage doesn't count, because the learner may have written it here, before its tests could run.
    pub fn find(workbook: &Workbook, progress: &Progress) -> Untested {
        let current = standing::current(workbook, progress).ok();
        Untested::find_except(current, workbook, progress)
    }

    /// Whether any stage is written but has never run, including the current one.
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
            let mut is_untested = false;
            for stage in &lab.stages {
                // A stage that only changes earlier code has no `todo!`, and counts as the stage before it does.
                is_untested = !progress.knows(&lab.name, stage.number())
                    && except != Some((&lab.name, stage.number()))
                    && has_no_todo(&yours, stage)
                    && (is_untested || skeleton_has_todo(&reference, stage));
                if is_untested && assigned.has(stage.number()) {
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

    /// One line of advice, until each of the stages has run.
    pub fn advice(&self, progress: &Progress) -> Option<String> {
        let has_run = |id: &StageId| progress.knows(&id.lab, id.stage);
        let line = format!("  Moved from another computer? {}.\n", self.remedy);
        (!self.stages.iter().all(has_run)).then_some(line)
    }
}

fn todo_prefix(stage: &Stage) -> String {
    format!("todo!(\"task {}.", stage.number())
}

/// False if the files are missing, as in a lab from a release without this stage.
pub fn has_no_todo(package: &Path, stage: &Stage) -> bool {
    let mut texts = texts(package, stage).peekable();
    texts.peek().is_some() && texts.all(|text| !text.contains(&todo_prefix(stage)))
}

fn skeleton_has_todo(reference: &Path, stage: &Stage) -> bool {
    texts(reference, stage)
        .filter_map(|text| skeleton::derive_file(&text).ok()?)
        .any(|skeleton| skeleton.contains(&todo_prefix(stage)))
}

/// The stage's files that the package has.
fn texts(package: &Path, stage: &Stage) -> impl Iterator<Item = String> {
    stage
        .files
        .iter()
        .filter_map(|file| fs::read_to_string(package.join(file)).ok())
}
