//! Works out which parts of our solution belong to which stage.
//!
//! A task's label names its stage, but [`markers`] don't. A file with markers can therefore only be
//! shown or replaced in one piece, and we call it a *whole file*. If several stages share one, the
//! lab can have a variant `after-stage-N` with the file as it is after stage N. Handouts don't
//! include variants.

use super::functions::{self, Function};
use lab_base::error::Error;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_source::markers;
use lab_source::skeleton::{self, Sources};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

pub struct Reference<'w> {
    lab: &'w Lab,
    /// The finished solution, including its markers.
    sources: Sources,
    /// The files of each variant `after-stage-N`, by N.
    after_stage: BTreeMap<u32, Sources>,
}

/// Fails if this is a handout that doesn't include the reference solution to `lab`.
pub fn require(workbook: &Workbook, lab: &str) -> Result<(), Error> {
    if workbook.has_reference(lab) {
        Ok(())
    } else {
        Err(Error::Usage(format!(
            "this handout doesn't include the reference solution to `{lab}`: ask your instructor"
        )))
    }
}

impl<'w> Reference<'w> {
    /// Reads the lab's solution. In a handout without one, this reads the skeleton.
    pub fn read(workbook: &Workbook, lab: &'w Lab) -> Result<Reference<'w>, Error> {
        let mut after_stage = BTreeMap::new();
        for number in lab.stages.iter().map(Stage::number) {
            for dir in workbook.proofs(&lab.name, &format!("variants/after-stage-{number}")) {
                let mut files = skeleton::read_as_sources(&dir)?;
                files.remove(Path::new("src/README.md"));
                after_stage.insert(number, files);
            }
        }

        Ok(Reference {
            lab,
            sources: workbook.reference(lab)?,
            after_stage,
        })
    }

    /// Returns true if the file has markers. A missing file counts too, because a handout omits the
    /// files that the learner writes from scratch.
    pub fn is_whole(&self, path: &Path) -> bool {
        self.sources.get(path).is_none_or(|text| markers::any(text))
    }

    /// Returns the whole files that belong to `stage`.
    pub fn whole_files(&self, stage: &Stage) -> BTreeSet<PathBuf> {
        // In a step of the short course, the other files only have our code.
        let listed = if stage.has_lent_tasks {
            &stage.own_files
        } else {
            &stage.files
        };
        let mut files: BTreeSet<PathBuf> = listed.iter().map(PathBuf::from).collect();

        // A variant's files only work with each other, so the next stage replaces all of them.
        for (_, variant) in self.after_stage.range(stage.number() - 1..=stage.number()) {
            files.extend(variant.keys().cloned());
        }
        files.retain(|path| self.is_whole(path));
        files
    }

    /// Returns the file as it is after `stage`, if a variant has it.
    pub fn after_stage(&self, stage: u32, path: &Path) -> Option<&String> {
        self.after_stage.get(&stage)?.get(path)
    }

    /// Returns the last of `stages` that has `path` among its whole files, or is solved in it.
    fn last_stage_with(&self, stages: &[&Stage], path: &Path) -> Option<u32> {
        let has_file =
            |stage: &&&Stage| self.whole_files(stage).contains(path) || stage.is_solved_in(path);
        stages.iter().rfind(has_file).map(|stage| stage.number())
    }

    /// Returns N if the solution to `stages` takes this file from the variant `after-stage-N`.
    pub fn variant_of(&self, stages: &[&Stage], path: &Path) -> Option<u32> {
        let last = self.last_stage_with(stages, path)?;
        self.after_stage(last, path).map(|_| last)
    }

    /// Returns all files, without their markers. The whole files of `stages` come from a variant
    /// where there is one, so that they don't give away later stages.
    pub fn solution(&self, stages: &[&Stage]) -> Sources {
        let mut solution = Sources::new();
        for (path, text) in &self.sources {
            let variant = self.variant_of(stages, path);
            let earlier = variant.and_then(|stage| self.after_stage(stage, path));
            solution.insert(path.clone(), markers::strip(earlier.unwrap_or(text)));
        }
        solution
    }

    /// Returns true if this is a whole file whose version in [`Reference::solution`] solves more
    /// than `stages` and what they build on.
    pub fn solves_more(&self, stages: &[&Stage], path: &Path) -> bool {
        if !self.is_whole(path) || self.variant_of(stages, path).is_some() {
            return false;
        }
        match self.last_stage_with(stages, path) {
            Some(last) => self.lab.stages_of(path).iter().any(|other| *other > last),
            None => stages.len() < self.lab.stages.len(),
        }
    }

    /// Returns true if the task's functions are its entire solution, which is the case if their
    /// files have no markers outside of task bodies.
    pub fn stands_alone(&self, task: &str) -> bool {
        let has_outside_markers = |function: &Function| {
            let text = &self.sources[&function.file];
            let tasks = skeleton::tasks(text).unwrap_or_default();
            markers::any(&skeleton::empty(text, &tasks, |_| true))
        };
        let functions = functions::of_tasks(&self.sources, &[task.to_string()]);
        !functions.is_empty() && !functions.iter().any(has_outside_markers)
    }
}
