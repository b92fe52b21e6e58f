//! Adapts a lab's manifest for the short course, by hiding the tasks that we filled in (the *lent*
//! tasks) and adding each step's extra tests.

use super::{Lab, Stage, Step, Test, own_tasks};
use crate::workbook::points::Points;
use lab_source::skeleton::{self, Sources};
use std::collections::BTreeSet;
use std::path::Path;

/// The command that ends the short course, quoted for use in a message.
pub const LEAVE: &str = "`cargo lab short --leave`";

/// A test that a step runs in addition to those of its stage. It's worth no points, and runs once
/// all the others pass.
#[derive(Debug)]
pub struct Extra {
    /// The test target that contains it.
    pub target: String,
    /// For a test borrowed from a later stage, text to append to a failure's message.
    pub note: Option<String>,
}

impl Lab {
    /// Hides the tasks that are lent in the learner's `sources`. A stage that has any is worth no
    /// points, and is dropped unless it's one of the `steps`.
    pub(crate) fn hide_lent_tasks(
        &mut self,
        lent: BTreeSet<String>,
        sources: &Sources,
        steps: &[Step],
    ) {
        let own = own_tasks(steps, self);
        let steps: Vec<_> = steps.iter().filter(|step| step.lab == self.name).collect();
        for step in &steps {
            // Extra tests run our code for later stages. If the learner has started one of those
            // tasks, a failure might not be the step's fault.
            let is_started = |task: &String| {
                own.as_ref().is_some_and(|own| !own.contains(task)) && !lent.contains(task)
            };
            let has_started_later_task = self
                .stages_after(step)
                .flat_map(|stage| &stage.tasks)
                .any(is_started);
            if !has_started_later_task {
                self.add_extra_tests(step);
            }
        }

        self.stages.retain_mut(|stage| {
            if stage.tasks.iter().all(|task| !lent.contains(task)) {
                return true;
            }
            let Some(step) = steps.iter().find(|step| step.stage == stage.number()) else {
                return false;
            };
            stage.hide_lent_tasks(&lent, step, sources);
            true
        });
        self.lent = lent;
    }

    /// Adds the step's extra and borrowed tests to its stage.
    pub fn add_extra_tests(&mut self, step: &Step) {
        let Some(index) = self.stages.iter().position(|stage| step.is(self, stage)) else {
            return;
        };

        let own_target = || self.stages[index].target();
        let mut tests = Vec::new();
        for name in &step.extra {
            tests.push(Test::extra(name, own_target(), None));
        }
        for (name, borrowed) in &step.borrows {
            let has_test = |stage: &&Stage| stage.tests().iter().any(|test| test.name == *name);
            // A name that no later stage has is reported when it runs, like any other missing test.
            let target = self
                .stages_after(step)
                .find(has_test)
                .map_or_else(own_target, Stage::target);
            tests.push(Test {
                title: Some(borrowed.title.clone()),
                ..Test::extra(name, target, Some(borrowed.note.clone()))
            });
        }
        self.stages[index].tests.get_mut().extend(tests);
    }

    fn stages_after(&self, step: &Step) -> impl Iterator<Item = &Stage> {
        self.stages
            .iter()
            .filter(|stage| stage.number() > step.stage)
    }

    /// Returns an explanation to append to a message about a missing stage or task. It's empty
    /// unless the lab has lent tasks.
    pub fn why_missing(&self) -> String {
        if self.lent.is_empty() {
            String::new()
        } else {
            format!(
                ". In the short course, we fill in the others. To write them yourself, run {LEAVE}"
            )
        }
    }
}

impl Test {
    fn extra(name: &str, target: String, note: Option<String>) -> Test {
        Test {
            points: Some(Points::default()),
            extra: Some(Extra { target, note }),
            ..Test::own(name)
        }
    }
}

impl Stage {
    fn hide_lent_tasks(&mut self, lent: &BTreeSet<String>, step: &Step, sources: &Sources) {
        self.has_lent_tasks = true;
        self.tasks.retain(|task| !lent.contains(task));
        let has_own_task = |text: &String| {
            let tasks = skeleton::tasks(text).unwrap_or_default();
            tasks.iter().any(|task| self.tasks.contains(&task.label))
        };
        self.own_files = self
            .files
            .iter()
            .filter(|file| sources.get(Path::new(file)).is_some_and(has_own_task))
            .cloned()
            .collect();

        self.groundwork.clear();
        self.own_tests = false;
        *self.points.get_mut() = Points::default();
        self.adapt_hints(lent, step);
    }

    /// Rewrites the stage's three hints so that they're about the learner's own tasks.
    fn adapt_hints(&mut self, lent: &BTreeSet<String>, step: &Step) {
        let hints = self.hints.get_mut();
        for (hint, replacement) in hints.iter_mut().zip([&step.question, &step.idea]) {
            if let Some(replacement) = replacement {
                hint.clone_from(replacement);
            }
        }

        // Each line of the third hint begins with its task.
        let is_lent = |line: &&str| {
            line.split(':')
                .next()
                .is_some_and(|task| lent.contains(task))
        };
        let own_lines: Vec<_> = hints[2].lines().filter(|line| !is_lent(line)).collect();
        hints[2] = own_lines.join("\n");
    }
}
