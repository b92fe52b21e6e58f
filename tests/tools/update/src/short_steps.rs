//! Carries a learner on the short course over to the new release's steps. A finished step stays
//! finished until it's tested again, even if its stage gains tests. The matching changes to the
//! code are in [`crate::lent_code`].

use crate::any_release;
use lab_base::error::Error;
use lab_core::short::{self, Step};
use lab_core::workbook::points::Points;
use lab_core::workbook::progress::Progress;
use lab_core::workbook::{Workbook, standing};
use std::path::Path;

/// The learner's steps before the update.
pub struct OldCourse {
    /// Empty for a learner on the full course.
    steps: Vec<OldStep>,
}

struct OldStep {
    step: Step,
    is_done: bool,
}

impl OldCourse {
    pub fn read(root: &Path) -> Result<OldCourse, Error> {
        let view = read_short_view(root)?;
        let progress = Progress::load(&view)?.progress;
        let stages = standing::short_course_stages(&view);

        let mut steps = Vec::new();
        for step in &view.steps {
            let is_done = stages
                .iter()
                .any(|(lab, stage)| step.is(lab, stage) && progress.is_done(&lab.name, stage));
            steps.push(OldStep {
                step: step.clone(),
                is_done,
            });
        }
        Ok(OldCourse { steps })
    }

    /// Marks the finished steps as done in the updated workbook.
    pub fn preserve(&self, root: &Path) -> Result<(), Error> {
        if self.steps.is_empty() {
            return Ok(());
        }

        let view = read_short_view(root)?;
        Progress::update(&view, |progress| {
            for (lab, stage) in standing::short_course_stages(&view) {
                let was_done = self
                    .steps
                    .iter()
                    .any(|old| old.is_done && old.step.is(lab, stage));
                if was_done {
                    progress.keep(&lab.name, stage, Points::default(), was_done);
                }
            }
        })?;
        Ok(())
    }

    /// Returns a message about how the update changed the steps, or an empty string if there's
    /// nothing that the learner needs to know.
    pub fn describe_changes(&self, root: &Path) -> Result<String, Error> {
        if self.steps.is_empty() {
            return Ok(String::new());
        }
        let view = read_short_view(root)?;
        Ok(self.describe_new_order(&view)
            + &self.describe_new_steps(&view)
            + &self.describe_abandoned_work(&view))
    }

    fn describe_new_order(&self, view: &Workbook) -> String {
        let new_index = |old: &OldStep| {
            view.steps
                .iter()
                .position(|new| is_same_stage(&old.step, new))
        };
        if self.steps.iter().filter_map(new_index).is_sorted() {
            return String::new();
        }
        "The short course has a new order, which `cargo lab list` shows.\n\
         You keep your code and your finished steps.\n"
            .into()
    }

    fn describe_new_steps(&self, view: &Workbook) -> String {
        let mut names = Vec::new();
        for (number, step) in (1..).zip(&view.steps) {
            if !self.steps.iter().any(|old| is_same_stage(&old.step, step)) {
                names.push(format!("{number} ({} {})", step.lab, step.stage));
            }
        }
        if names.is_empty() {
            String::new()
        } else {
            format!("New steps in the short course: {}.\n", names.join(", "))
        }
    }

    /// Warns about unfinished code in a step that was dropped. The lab's other steps still run that
    /// code, but the learner can no longer test it.
    fn describe_abandoned_work(&self, view: &Workbook) -> String {
        let mut lines = String::new();
        for lab in &view.labs {
            let is_abandoned = |OldStep { step, is_done }: &OldStep| {
                let is_dropped = !view.steps.iter().any(|new| is_same_stage(new, step));
                // `lent` has the tasks that we filled in, and we leave a started task alone.
                let is_started = step.tasks.iter().any(|task| !lab.lent.contains(task));
                step.lab == lab.name && is_dropped && is_started && !is_done
            };
            if !lab.lent.is_empty() && self.steps.iter().any(is_abandoned) {
                lines += &format!(
                    "{0}: kept your unfinished code for a step that's no longer in the course.\n\
                     If it breaks the tests, `cargo lab reset {0}` backs it up and starts over.\n",
                    lab.name
                );
            }
        }
        lines
    }
}

fn is_same_stage(a: &Step, b: &Step) -> bool {
    a.lab == b.lab && a.stage == b.stage
}

/// Reads the workbook, cut down to the tasks of the short course.
fn read_short_view(root: &Path) -> Result<Workbook, Error> {
    short::view_with(any_release::read_workbook(root)?, any_release::read_steps)
}
