//! The part of a lab that `solution`, `diff` and `reset` work on: the whole lab, some stages, or
//! one task.

pub mod change;
pub mod finished;
pub mod functions;
pub mod reference;
pub mod replacement;

use crate::args;
use lab_base::error::Error;
use lab_base::{notes, style};
use lab_core::names::{self, Named};
use lab_core::report::readable::{print_wrapped, wrap_to_terminal};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::progress::Progress;
use lab_core::workbook::stage_set::StageSet;
use lab_core::workbook::standing;
use lab_source::route::Route;
use reference::Reference;
use std::collections::BTreeSet;
use std::path::PathBuf;

pub struct Part<'w> {
    pub lab: &'w Lab,
    /// `None` for the whole lab.
    stages: Option<StageSet>,
    /// If this is set, `stages` contains only this task's stage.
    pub task: Option<&'w String>,
}

impl<'w> Part<'w> {
    /// Returns the part that the arguments name, or `None` if we had to ask and the learner
    /// canceled.
    pub fn select(workbook: &'w Workbook, args: &args::Part) -> Result<Option<Part<'w>>, Error> {
        let lab = workbook.lab(&args.lab)?;
        let word = args.stage.as_deref();
        let stage = word.map(|word| names::stage(lab, word)).transpose()?;
        let mut part = Part {
            lab,
            stages: Named { lab, stage }.stages(args.stages.as_deref())?,
            task: None,
        };
        if let Some(task) = &args.task {
            return part.narrow_to_task(workbook, task).map(Some);
        }

        // Without `--task`, a number such as `2.3` can mean the task or all of stage 2.
        let bare_task = word.and_then(|word| names::find_task(lab, word));
        let Some((stage, task)) = bare_task.filter(|(stage, _)| stage.tasks.len() > 1) else {
            return Ok(Some(part));
        };
        let all = format!("all {} tasks of {}", stage.tasks.len(), part.title());
        if !style::interactive() {
            notes::say(&format!(
                "taking {task} to mean {all}; for this task alone, use `--task {task}`"
            ));
            return Ok(Some(part));
        }

        let question = format!("Do you mean only task {task} (t), or {all} (a)? [t/a]");
        match style::ask(&wrap_to_terminal(&question)).as_str() {
            "t" | "task" => part.task = Some(task),
            "a" | "all" => {}
            _ => {
                print_wrapped("canceled\n");
                return Ok(None);
            }
        }
        Ok(Some(part))
    }

    /// Narrows this part to the task that `word` names.
    fn narrow_to_task(self, workbook: &Workbook, word: &str) -> Result<Part<'w>, Error> {
        let found = names::find_task(self.lab, word);
        let Some((stage, task)) = found.filter(|(stage, _)| self.has_stage(stage.number())) else {
            return Err(Error::Usage(format!(
                "{} has no task `{word}`: its tasks are {}{}",
                self.title(),
                self.tasks().join(", "),
                self.lab.why_missing()
            )));
        };

        // If a stage's only task is a whole file, as in a challenge, treat it as the stage.
        let reference = Reference::read(workbook, self.lab)?;
        let is_stage = stage.tasks.len() == 1 && !reference.whole_files(stage).is_empty();
        Ok(Part {
            lab: self.lab,
            stages: Some(StageSet::only(stage.number())),
            task: (!is_stage).then_some(task),
        })
    }

    pub fn is_whole_lab(&self) -> bool {
        self.stages.is_none()
    }

    /// Returns false for stages of the whole route, where our design only works in one piece.
    pub fn can_be_taken(&self) -> bool {
        let is_guided = |stage: &&Stage| stage.route == Route::Guided;
        self.is_whole_lab() || self.task.is_some() || self.stages().iter().all(is_guided)
    }

    pub fn has_stage(&self, number: u32) -> bool {
        self.stages
            .as_ref()
            .is_none_or(|stages| stages.contains(number))
    }

    /// Returns the part's stages in order. There's always at least one.
    pub fn stages(&self) -> Vec<&'w Stage> {
        self.lab
            .stages
            .iter()
            .filter(|stage| self.has_stage(stage.number()))
            .collect()
    }

    pub fn first_stage(&self) -> &'w Stage {
        self.stages()[0]
    }

    pub fn tasks(&self) -> Vec<String> {
        match self.task {
            Some(task) => vec![task.clone()],
            None => self
                .stages()
                .iter()
                .flat_map(|stage| stage.tasks.clone())
                .collect(),
        }
    }

    /// Records that the part's stages now contain our solution, unless they have one of the `kept`
    /// files. Copying a single task doesn't count as taking its stage.
    pub fn mark_taken(&self, workbook: &Workbook, kept: &BTreeSet<PathBuf>) -> Result<(), Error> {
        if self.task.is_some() {
            return Ok(());
        }
        let mut stages = self.stages();
        for path in kept {
            stages.retain(|stage| !self.lab.stages_of(path).contains(&stage.number()));
        }
        self.update_progress(workbook, &stages, Progress::mark_taken)
    }

    /// Records that the part's stages are unfinished again, and no longer have all of our solution.
    pub fn start_over(&self, workbook: &Workbook) -> Result<(), Error> {
        self.update_progress(workbook, &self.stages(), Progress::start_over)
    }

    fn update_progress(
        &self,
        workbook: &Workbook,
        stages: &[&Stage],
        update: fn(&mut Progress, &str, u32),
    ) -> Result<(), Error> {
        standing::warn(Progress::update(workbook, |progress| {
            for stage in stages {
                update(progress, &self.lab.name, stage.number());
            }
        })?);
        Ok(())
    }

    /// Names the part for use in a sentence: `lock`, `lock 2` or `task 2.3 of lock`.
    pub fn title(&self) -> String {
        let name = &self.lab.name;
        match (self.task, &self.stages) {
            (Some(task), _) => format!("task {task} of {name}"),
            (None, Some(stages)) => format!("{name} {stages}"),
            (None, None) => name.clone(),
        }
    }

    /// Returns the command-line arguments that select this part, such as `lock --task 2.3`.
    pub fn to_args(&self) -> String {
        let name = &self.lab.name;
        match (self.task, &self.stages) {
            (Some(task), _) => format!("{name} --task {task}"),
            (None, Some(stages)) if self.stages().len() > 1 => format!("{name} --stages {stages}"),
            (None, _) => self.title(),
        }
    }

    /// Returns the command-line arguments that select all of the part's first stage.
    pub fn stage_args(&self) -> String {
        format!("{} {}", self.lab.name, self.first_stage().number())
    }

    /// Returns the error for a task that isn't a function. It suggests `command` instead.
    pub fn not_a_function(&self, command: &str) -> Error {
        Error::Usage(format!(
            "{} isn't a separate function, so use the whole stage: `cargo lab {command}`",
            self.title()
        ))
    }
}

/// Asks a yes-or-no question. Without a terminal, it fails and says to run `command` with `--yes`.
pub fn confirm(question: &str, command: &str) -> Result<bool, Error> {
    if style::interactive() {
        Ok(style::confirm(&wrap_to_terminal(question)))
    } else {
        Err(Error::Usage(format!(
            "{question} To confirm, run `cargo lab {command} --yes`"
        )))
    }
}
