//! Our solution of a lab, stage by stage.
//!
//! No label says to which stage the code between markers belongs, so such a file is used whole. If several stages share it, the
//! right variant `after-stage-N` can have the file as it is after stage N. No handout has the variants.

use super::functions::{self, Function};
use lab::error::Error;
use lab::markers;
use lab::skeleton::{self, Sources};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

pub struct Reference<'w> {
    lab: &'w Lab,
    /// With their markers.
    sources: Sources,
    after_stage: BTreeMap<u32, Sources>,
}

/// Refuses a lab whose reference the course has withheld.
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
    /// In a handout without the reference, this reads the skeleton.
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
            sources: skeleton::read_sources(&workbook.solution_folder(&lab.name))?,
            after_stage,
        })
    }

    /// Whether the file has markers. A handout lacks the files that are the learner's alone.
    pub fn is_whole(&self, path: &Path) -> bool {
        self.sources.get(path).is_none_or(|text| markers::any(text))
    }

    /// The stage's files with markers. The files of a variant fit only each other, so the next stage replaces them all.
    pub fn whole_files(&self, stage: &Stage) -> BTreeSet<PathBuf> {
        // In a step of the short course, the other files only have our code.
        let listed = if stage.has_lent_tasks {
            &stage.own_files
        } else {
            &stage.files
        };
        let mut files: BTreeSet<PathBuf> = listed.iter().map(PathBuf::from).collect();

        for (_, variant) in self.after_stage.range(stage.number() - 1..=stage.number()) {
            files.extend(variant.keys().cloned());
        }
        files.retain(|path| self.is_whole(path));
        files
    }

    /// The file of the variant `after-stage-N`.
    pub fn after_stage(&self, stage: u32, path: &Path) -> Option<&String> {
        self.after_stage.get(&stage)?.get(path)
    }

    /// The last of `stages` that has this among its whole files.
    fn last_stage_with(&self, stages: &[&Stage], path: &Path) -> Option<u32> {
        stages
            .iter()
            .rfind(|stage| self.whole_files(stage).contains(path))
            .map(|stage| stage.number())
    }

    /// The stage whose variant stands in for this file of the reference, in the solution of `stages`.
    pub fn variant_of(&self, stages: &[&Stage], path: &Path) -> Option<u32> {
        let last = self.last_stage_with(stages, path)?;
        self.after_stage(last, path).map(|_| last)
    }

    /// All files without their markers. The whole files of `stages` solve no later stage, if a variant allows that.
    pub fn solution(&self, stages: &[&Stage]) -> Sources {
        let mut solution = Sources::new();
        for (path, text) in &self.sources {
            let variant = self.variant_of(stages, path);
            let earlier = variant.and_then(|stage| self.after_stage(stage, path));
            solution.insert(path.clone(), markers::strip(earlier.unwrap_or(text)));
        }
        solution
    }

    /// Whether this file of [`Reference::solution`] is a whole file that solves more than `stages` and what they build on.
    pub fn solves_more(&self, stages: &[&Stage], path: &Path) -> bool {
        if !self.is_whole(path) || self.variant_of(stages, path).is_some() {
            return false;
        }
        match self.last_stage_with(stages, path) {
            Some(last) => self.lab.stages_of(path).iter().any(|other| *other > last),
            None => stages.len() < self.lab.stages.len(),
        }
    }

    /// Whether the task's functions are all of its solution: their files have no marker outside of the tasks' bodies.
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
