//! Guides the learner through a stage. While it's unfinished, the window shows the *open task*, the
//! one to work on now. Afterward it shows a recap and what to do next.

use super::Window;
use crate::hunt::overview;
use crate::{exercises, terminal};
use lab_base::chapter::{Chapter, Task};
use lab_base::error::Error;
use lab_base::style::{self, Color, paint};
use lab_core::console;
use lab_core::report::readable::{self, print_wrapped};
use lab_core::source::learner_sources;
use lab_core::workbook::manifest::{Lab, Stage, Test};
use lab_core::workbook::points::Points;
use lab_core::workbook::progress::Progress;
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};
use lab_core::workbook::{bugs, standing};
use lab_source::route::Route;
use lab_source::skeleton::Sources;

/// A task's prose is hard to read in longer lines.
const MAX_TASK_COLUMNS: usize = 100;

/// The rows around a task while the tests are built: the header above, and the progress below.
const ROWS_AROUND_TASK: usize = 9;

/// The page that carries a lab's techniques over to the learner's own systems.
const AT_WORK: &str = "at-work.md";

impl Window<'_> {
    fn chapter(&self) -> Chapter {
        let pages = standing::pages(self.lab, self.stage);
        let chapter = Chapter::read(&self.workbook.root, &pages);
        match self.stage.route {
            // A shared task's checkpoint counts the tests that pass on the guided route.
            Route::Whole => chapter.without_checkpoints(),
            Route::Guided if self.workbook.steps.is_empty() => chapter,
            Route::Guided => chapter.short(),
        }
    }

    /// Returns the text of a task from the stage's chapter.
    fn task(&self, number: &str) -> Option<Task> {
        let mut task = self.chapter().task(number)?;
        self.add_provided_code(&mut task);
        Some(task)
    }

    /// Returns the task that states the rule that `failure` broke. If that's the test's own task and
    /// may not be written yet, a task without tests can still come before it, so this returns `None`.
    pub(super) fn task_to_revisit(&self, failure: &TestResult) -> Option<String> {
        let task = &failure.broken_rule.as_ref()?.task;
        let is_ahead = failure.may_be_unwritten && self.stage.tasks[failure.task_index] == *task;
        (!is_ahead).then(|| task.clone())
    }

    /// Returns the text of the task to revisit, which may be from an earlier stage.
    fn task_of_rule(&self) -> Option<Task> {
        let number = self.rule_task.as_ref()?;
        let mut stages = self.lab.stages.iter();
        let stage = stages.find(|stage| stage.tasks.contains(number))?;
        let pages = standing::pages(self.lab, stage);
        Chapter::read(&self.workbook.root, &pages)
            .without_checkpoints()
            .task(number)
    }

    /// Returns the text of the open task, if we can tell which one it is. The short course may
    /// first ask for its *obvious version*, a naive attempt with a bug, and then for the fix.
    pub(super) fn open_task(&self) -> Result<Option<Task>, Error> {
        if let Some(task) = self.task_of_rule() {
            return Ok(Some(task));
        }

        let stage_progress =
            standing::load(self.workbook)?.stage(&self.lab.name, self.stage.number());
        let fails = |test: &Test| !stage_progress.passed_last(&test.name);
        let sources = learner_sources::texts(&self.workbook.lab_folder(&self.lab.name));
        let Some(open) = first_open(self.stage, &sources, fails) else {
            return Ok(None);
        };

        let mut task = match self.task_to_fix(open) {
            Some(earlier) => self.task(earlier),
            None => self.obvious_version(open).or_else(|| self.task(open)),
        };
        if let Some(task) = &mut task {
            self.announce_next_task(task);
        }
        Ok(task)
    }

    /// Returns a warning if finishing `task` won't make any more tests pass, so that the learner
    /// doesn't go looking for a mistake. Otherwise returns an empty string.
    pub(super) fn outlook(&self, task: &Task) -> String {
        match self.stage.next_green_task(&task.number) {
            Some(next) if self.rule_task.is_none() => {
                format!("  This task won't make any more tests pass yet. Task {next} will.\n")
            }
            _ => String::new(),
        }
    }

    /// Returns a line for a `failure` whose task may not be written yet. Without it, that would look
    /// like a bug in the task that the learner has just finished.
    pub(super) fn task_of_failure(&self, result: &StageResult, failure: &TestResult) -> String {
        let index = failure.task_index;
        let mut earlier = result.tests.iter().filter(|test| test.task_index < index);
        let Some(previous) = earlier.clone().map(|test| test.task_index).max() else {
            return String::new();
        };
        let follows_passes = earlier.all(|test| test.verdict == Verdict::Passed);
        if !failure.may_be_unwritten || !follows_passes || self.task_to_revisit(failure).is_some() {
            return String::new();
        }

        let [previous, task] = [previous, index].map(|index| &self.stage.tasks[index]);
        format!("  The tests up to task {previous} pass, but not those of task {task}:\n")
    }

    /// Returns true at the first stage of the first lab.
    pub(super) fn is_first_stage(&self) -> bool {
        let first = self.workbook.labs.first();
        self.stage.number() == 1 && first.is_some_and(|lab| lab.name == self.lab.name)
    }

    /// Returns true if a newcomer may start at this stage. Their book may not be built yet, so we
    /// show tasks in full. Those of the whole route wouldn't fit.
    pub(super) fn is_entry_stage(&self) -> bool {
        let is_shop = self.lab.name == standing::SHOP && self.stage.number() == 1;
        (self.is_first_stage() || is_shop) && self.stage.route == Route::Guided
    }

    /// Prints the open task, unless it's already on the screen. Usually the heading is enough. We
    /// print all of it for a newcomer, and on the short course, whose obvious versions aren't in
    /// the chapter's file.
    pub(super) fn show_open_task(&mut self) -> Result<(), Error> {
        let Some(task) = self.open_task()? else {
            return Ok(());
        };
        if self.task_on_screen.as_ref() == Some(&task.title) {
            return Ok(());
        }

        let title = paint(Color::Bold, &task.title);
        let rows = match self.keys {
            Some(_) => terminal::height().saturating_sub(ROWS_AROUND_TASK),
            None => usize::MAX,
        };
        if self.is_entry_stage() || self.short_course_step().is_some() {
            style::put(&task.render_within(task_width(), rows));
        } else {
            print_wrapped(&format!("\n  {title}\n"));
        }
        print_wrapped(&self.outlook(&task));
        self.task_on_screen = Some(task.title);
        Ok(())
    }

    /// Handles the `i` key: prints the open task, or all of the stage's tasks if none is open.
    pub(super) fn show_instructions(&self) -> Result<(), Error> {
        let tasks: Vec<Task> = match self.open_task()? {
            Some(task) => vec![task],
            None => self
                .stage
                .tasks
                .iter()
                .filter_map(|number| self.task(number))
                .collect(),
        };
        if tasks.is_empty() {
            let page = standing::page(self.lab, self.stage);
            print_wrapped(&format!("  the tasks are in {page}\n"));
        }
        for task in &tasks {
            style::put(&task.render(task_width()));
        }
        self.show_keys();
        Ok(())
    }

    /// Returns the announcement that the stage is done, with the lessons from its chapter.
    pub(super) fn recap(&self) -> String {
        let Window { lab, stage, .. } = *self;
        let done = format!("{} {} is done", lab.name, stage.number());
        let mut text = format!("\n  {}: {}\n", paint(Color::Green, &done), stage.title);

        let chapter = self.chapter();
        // A recap sums up its chapter, which can teach more than the learner's tasks build. So
        // these lines claim nothing about the code.
        if let Some(rule) = chapter.recap("Rule") {
            text += &format!("  The rule to remember: {rule}\n");
        }
        if let Some(bug) = chapter.recap("Bug") {
            text += &format!("  It prevents this bug: {bug}\n");
        }
        text
    }

    /// Returns suggestions for what to do after finishing the stage.
    pub(super) fn next_steps(&self) -> Result<String, Error> {
        let progress = standing::load(self.workbook)?;
        let Window { lab, stage, .. } = *self;
        if self.short_course_step().is_some() {
            return Ok(format!("\n{}", self.after_step(&progress)));
        }

        let mut text = String::new();
        // A stage can be done while the points for the learner's own tests are still open.
        let own_tests = bugs::assigned_names(self.workbook, lab, stage);
        let remaining = progress.remaining_own_points(&lab.name, stage, &own_tests);
        if remaining > Points::default() {
            let command = format!("`cargo lab test {} --mine`", lab.name);
            text += &format!(
                "  points you can still earn with your own tests: {remaining} ({command})\n"
            );
        }
        text += "\n";

        text += &self.unlocked_extras(&progress);
        if lab.lent.is_empty() {
            text += &overview::offer(self.workbook, &progress, lab, stage)?;
        }
        text += &self.short_offer(&progress)?;
        if let Some((lab, stage)) = standing::following(self.workbook, &progress, lab, stage) {
            text += &self.next_line(lab, stage);
            if lab.name != self.lab.name {
                text.extend(self.postponed_stage_line(&progress));
            }
        }
        Ok(text)
    }

    pub(super) fn next_line(&self, lab: &Lab, stage: &Stage) -> String {
        let how = match self.keys {
            Some(_) => "Press n to go there",
            None => "Run `cargo lab next` to go there",
        };
        let title = &stage.title;
        let period = if title.ends_with(['?', '!']) { "" } else { "." };
        format!(
            "  next      {} {}: {title}{period} {how}.\n",
            lab.name,
            stage.number()
        )
    }

    /// Explains why `next` skips this lab's following stage, if that's postponed until a later lab.
    fn postponed_stage_line(&self, progress: &Progress) -> Option<String> {
        let name = &self.lab.name;
        let number = self.stage.number() + 1;
        let stage = self.lab.stage(number)?;
        let later = stage.before.as_ref()?;
        let line =
            format!("  later     {name} {number} can wait until you start the {later} lab.\n");
        (!progress.is_done(name, stage)).then_some(line)
    }

    /// Returns the extras that a finished lab unlocks: its real system and its challenges. The
    /// challenges don't require postponed stages. After a challenge, returns its own suggestions.
    fn unlocked_extras(&self, progress: &Progress) -> String {
        let lab = self.lab;
        let name = &lab.name;
        if let Some(steps) = crate::after_challenge::next_steps(self.workbook, lab, self.stage) {
            return steps;
        }
        let is_done = |stage: &Stage| progress.is_done(name, stage);
        if !lab.lent.is_empty() {
            return String::new();
        }
        let mut due = lab.stages.iter().filter(|stage| stage.before.is_none());
        if !due.all(is_done) {
            let has_server = lab
                .server_stage
                .is_some_and(|first| self.stage.number() >= first);
            return if has_server {
                self.real_line()
            } else {
                String::new()
            };
        }

        let mut text = String::new();
        if lab.stages.iter().all(is_done) {
            text += &self.finished_lab_lines();
        }

        for other in &self.workbook.labs {
            for stage in &other.stages {
                if stage.after.as_ref() == Some(name) && !progress.is_done(&other.name, stage) {
                    let command = format!("`cargo lab goto {} {}`", other.name, stage.number());
                    text += &format!("  challenge {}: {command}\n", stage.title);
                }
            }
        }
        text
    }

    /// Returns the offer of the lab's exercise with a real system, or an empty string if it has none.
    fn real_line(&self) -> String {
        let Lab { name, real, .. } = self.lab;
        if !exercises::has_exercise(self.workbook, name) {
            return String::new();
        }
        format!("  real      Try your code with {real}: `cargo lab real {name}`\n")
    }

    /// Returns the announcement that the lab is finished, and how to run it for real.
    fn finished_lab_lines(&self) -> String {
        let name = &self.lab.name;
        let finished = format!("You've finished the lab \"{}\".", self.lab.title);
        let mut text = format!("  {}\n", paint(Color::Green, &finished));
        text += &self.real_line();
        if name == exercises::SHARDS {
            text +=
                &format!("  real      Run your bank as nine processes: `cargo lab real {name}`\n");
        }
        if self.lab.pages.iter().any(|page| page == AT_WORK) {
            text += &format!("  read      Take it to work: book/src/{name}/{AT_WORK}\n");
        }
        text
    }
}

/// Returns the first task that still has its `todo!`, or that a failing test names in `lab.toml`.
fn first_open<'s>(
    stage: &'s Stage,
    sources: &Sources,
    fails: impl Fn(&Test) -> bool,
) -> Option<&'s String> {
    stage.tasks.iter().find(|task| {
        let todo = format!("todo!(\"task {task}\")");
        let mut failing = stage.tests().iter().filter(|test| fails(test));
        sources.values().any(|text| text.contains(&todo))
            || failing.any(|test| test.task.as_ref() == Some(*task))
    })
}

/// Renders all of `task`, or returns `None` if it doesn't fit in `rows`.
pub(super) fn task_within(task: &Task, rows: usize) -> Option<String> {
    Some(task.render_within(task_width(), rows)).filter(|text| text.lines().count() <= rows)
}

/// Renders only the heading of `task`, with the key that shows the rest.
pub(super) fn task_heading(task: &Task) -> String {
    let title = paint(Color::Bold, &task.title);
    readable::wrap_to_terminal(&format!("\n  {title} (press i to read it)\n"))
}

fn task_width() -> usize {
    console::width().min(MAX_TASK_COLUMNS)
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab_core::workbook::Workbook;
    use std::path::Path;

    #[test]
    fn every_stage_names_its_first_task_on_the_skeleton() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        let workbook = Workbook::at(root.clone()).unwrap();
        for lab in &workbook.labs {
            let skeleton =
                lab_source::skeleton::derive(&workbook.solution_folder(&lab.name)).unwrap();
            for stage in &lab.stages {
                let page = standing::page(lab, stage);
                let open = first_open(stage, &skeleton, |_| true);
                assert_eq!(open, Some(&stage.tasks[0]), "{page}");
                let chapter = Chapter::read(&root, &standing::pages(lab, stage));
                assert!(
                    stage.tasks.iter().all(|task| chapter.task(task).is_some()),
                    "{page}"
                );
            }
        }
    }
}
