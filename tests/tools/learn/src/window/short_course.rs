//! The window on the short course: its offer, the way in and out, and what follows a step.

use super::question::Action;
use super::{Scope, Window};
use crate::book::State;
use crate::short::{self as command, texts};
use crate::untested::Untested;
use lab::chapter::{Chapter, Task};
use lab::error::Error;
use lab::notes;
use lab_core::report::readable::say;
use lab_core::short;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::progress::Progress;
use lab_core::workbook::verdict::TestResult;
use lab_core::workbook::{Workbook, standing};

impl<'w> Window<'w> {
    /// The offer at the end of the first step; empty elsewhere.
    pub(super) fn short_offer(&self, progress: &Progress) -> Result<String, Error> {
        let is_candidate = self.workbook.steps.is_empty()
            && self.is_first_stage()
            && progress.is_done(&self.lab.name, self.stage);
        if !is_candidate || short::steps(&self.workbook.root)?.is_empty() {
            return Ok(String::new());
        }
        Ok(texts::offer(match self.keys {
            Some(_) => "Press s to start",
            None => "Run `cargo lab short` to start",
        }))
    }

    /// The key `s`, which works only where the offer stands.
    pub(super) fn offer_short(&mut self) -> Result<(), Error> {
        let progress = standing::load(self.workbook)?;
        if self.short_offer(&progress)?.is_empty() {
            self.show_keys();
        } else {
            self.ask(
                "Start the short course? It fills in most tasks for now.",
                Action::BeginShortCourse,
            );
        }
        Ok(())
    }

    pub(super) fn begin_short(&mut self, scope: Scope<'_, 'w>) -> Result<(), Error> {
        match command::begin(self.workbook) {
            Ok(notices) => {
                for notice in notices.lines() {
                    notes::say(notice);
                }
            }
            Err(error) => {
                say(&format!("  {error}\n"));
                return Ok(());
            }
        }

        self.reload_workbook()?;
        let (lab, stage) = command::go_to_open_step(self.workbook)?;
        self.switch_to(scope, lab, stage)
    }

    /// Follows a command that has lent or taken back tasks of these labs. Otherwise lent code would earn points here.
    /// Returns whether there was such a command.
    pub(super) fn reload_if_lending_changed(&mut self, labs: &[Lab]) -> Result<bool, Error> {
        let is_stale = |lab: &Lab| short::lent(self.workbook, lab) != lab.lent;
        let has_changed = self.workbook.hunt.is_none() && labs.iter().any(is_stale);
        if has_changed {
            self.reload_workbook()?;
        }
        Ok(has_changed)
    }

    fn reload_workbook(&mut self) -> Result<(), Error> {
        // A run that is under way still borrows the old workbook. This happens a few times in a window's life.
        self.workbook = Box::leak(Box::new(short::view(Workbook::open()?)?));
        let progress = standing::load(self.workbook)?;
        (self.lab, self.stage) = standing::current(self.workbook, &progress)?;
        self.watched.set(self.workbook.lab_folder(&self.lab.name));
        self.untested = Untested::find(self.workbook, &progress);
        Ok(())
    }

    /// Adds to a step's task which given and lent code it needs.
    pub(super) fn add_provided_code(&self, task: &mut Task) {
        let step = short::step(self.workbook, self.lab, self.stage);
        if let Some(provided) = step.and_then(|(_, step)| step.given.get(&task.number)) {
            task.add(provided);
        }
    }

    /// The obvious version of a task. It stands in for the chapter's text, which has the fix.
    pub(super) fn obvious_version(&self, number: &str) -> Option<Task> {
        let (_, step) = short::step(self.workbook, self.lab, self.stage)?;
        let instructions = step.obvious.get(number)?;
        let text = format!(
            "### Task {number}: try the obvious version first\n{instructions}\n\n\
             Leave the doc comment for later, because it describes the finished version. Save, see \
             what the tests say, and then read on in the book."
        );
        Chapter::new(&text).task(number)
    }

    /// While a test fails, the task before `open` whose obvious version has to be fixed first.
    pub(super) fn task_to_fix(&self, open: &str) -> Option<&String> {
        let (_, step) = short::step(self.workbook, self.lab, self.stage)?;
        step.tasks
            .iter()
            .take_while(|task| *task != open)
            .filter(|task| step.obvious.contains_key(*task))
            .last()
            .filter(|_| self.has_failure)
    }

    /// Why the step's obvious version fails this test. It is empty if the steps to look at say enough.
    pub(super) fn why_obvious_fails(&self, test: &TestResult) -> String {
        short::step(self.workbook, self.lab, self.stage)
            .and_then(|(_, step)| step.why.get(&test.name))
            .map(|reason| format!("  In the obvious version, {reason}\n"))
            .unwrap_or_default()
    }

    /// What follows a finished step.
    pub(super) fn after_step(&self, progress: &Progress) -> String {
        let step = short::step(self.workbook, self.lab, self.stage);
        let mut text = String::new();
        if let Some(page) = step.and_then(|(_, step)| step.ending.as_ref()) {
            let book = match &self.book {
                Some(State::Serving(address)) => address,
                _ => "the book's page ",
            };
            text += &format!("  see       Your code at work: {book}{page}\n");
        }

        match standing::following(self.workbook, progress, self.lab, self.stage) {
            Some((lab, stage)) => {
                let earlier = texts::earlier_step(self.workbook, progress, stage);
                text + &self.next_line(lab, stage) + &earlier
            }
            None => text + &texts::course_finished(),
        }
    }
}
