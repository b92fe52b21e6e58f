//! The window's support for the short course: offering it, switching to and from it, and presenting
//! its steps.
//!
//! A step can first ask for the *obvious version* of a task, which has a bug. The learner watches
//! it fail before the chapter explains the fix.

use super::question::Action;
use super::{Scope, Window, picture};
use crate::book::State;
use crate::short::fingerprint::fingerprint;
use crate::short::{self as command, texts};
use crate::untested::Untested;
use lab_base::chapter::{Chapter, Task};
use lab_base::error::Error;
use lab_base::notes;
use lab_base::style::{Color, paint};
use lab_core::report::readable::print_wrapped;
use lab_core::run::trace::failures_dir;
use lab_core::short::{self, Step};
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::progress::Progress;
use lab_core::workbook::verdict::TestResult;
use lab_core::workbook::{Workbook, standing};
use lab_source::route::Route;

impl<'w> Window<'w> {
    /// Returns the current stage's step, if we're on the short course and it has one.
    pub(super) fn short_course_step(&self) -> Option<&'w Step> {
        standing::short_course_step(self.workbook, self.lab, self.stage).map(|(_number, step)| step)
    }

    /// Returns the recommendation to take the short course once the first stage is done, and an
    /// empty string anywhere else.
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

    /// Handles the `s` key, which only works while the course is on offer.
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
                print_wrapped(&format!("  {error}\n"));
                return Ok(());
            }
        }

        self.reload_workbook()?;
        let (lab, stage) = command::go_to_open_step(self.workbook)?;
        self.switch_to(scope, lab, stage)
    }

    /// Reloads the workbook if another command has switched a route in `labs`, or has filled in or
    /// removed our code, and returns whether it did. With a stale workbook, the learner would earn
    /// points for the wrong code.
    pub(super) fn reload_if_stale(&mut self, labs: &[Lab]) -> Result<bool, Error> {
        let is_stale = |lab: &Lab| {
            // If we can't tell the route, the learner may be in the middle of an edit.
            self.workbook.learners_route(lab).is_some_and(|route| {
                route != lab.route || short::lent(self.workbook, lab) != lab.lent
            })
        };
        let has_changed = self.workbook.hunt.is_none() && labs.iter().any(is_stale);
        if has_changed {
            self.reload_workbook()?;
        }
        Ok(has_changed)
    }

    /// Reloads the workbook if the learner has chosen the route of an undecided lab, and returns
    /// whether it did.
    pub(super) fn reload_if_decided(&mut self) -> Result<bool, Error> {
        for name in &self.workbook.undecided {
            let lab = self.workbook.read_lab(name, Route::default())?;
            if self.workbook.learners_route(&lab).is_some() {
                self.reload_workbook()?;
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn reload_workbook(&mut self) -> Result<(), Error> {
        // A run in progress may still borrow the old workbook, so we never free one. This only
        // happens a few times in a session.
        let workbook = short::view(Workbook::open()?.on_learners_routes())?;
        self.workbook = Box::leak(Box::new(workbook));
        let progress = standing::load(self.workbook)?;
        (self.lab, self.stage) = standing::current(self.workbook, &progress)?;
        self.watched.set(self.workbook.lab_folder(&self.lab.name));
        self.untested = Untested::find(self.workbook, &progress);
        Ok(())
    }

    /// Appends the step's note on which provided and filled-in code `task` needs.
    pub(super) fn add_provided_code(&self, task: &mut Task) {
        if let Some(step) = self.short_course_step()
            && let Some(provided) = step.given.get(&task.number)
        {
            task.add(provided);
        }
    }

    /// Appends a note about the step's task after `task`, if it has one. Otherwise the learner
    /// might look that task up in the chapter's file, which gives away the fix.
    pub(super) fn announce_next_task(&self, task: &mut Task) {
        if let Some(step) = self.short_course_step()
            && let Some([_, next]) = step.tasks.windows(2).find(|pair| pair[0] == task.number)
        {
            task.add(&format!(
                "We'll show you task {next} here once you've finished this one."
            ));
        }
    }

    /// Returns the instructions for a task's obvious version. They replace the chapter's text,
    /// which gives away the fix.
    pub(super) fn obvious_version(&self, number: &str) -> Option<Task> {
        let instructions = self.short_course_step()?.obvious.get(number)?;
        let text = format!(
            "### Task {number}: try the obvious version first\n{instructions}\n\n\
             The doc comment describes the finished version. If you spot what's missing here, \
             leave it out anyway, and predict what will go wrong. Save, see what the tests say, \
             and then read on in the book."
        );
        Chapter::new(&text).task(number)
    }

    /// If a test fails, returns the last task before `open` that has an obvious version. The
    /// learner has to fix that one first.
    pub(super) fn task_to_fix(&self, open: &str) -> Option<&String> {
        let step = self.failure.as_ref().and(self.short_course_step())?;
        step.tasks
            .iter()
            .take_while(|task| *task != open)
            .filter(|task| step.obvious.contains_key(*task))
            .last()
    }

    /// Explains why the step's obvious version fails `test`. Returns an empty string unless the
    /// learner's code has just failed in the same way.
    pub(super) fn why_obvious_fails(&self, test: &TestResult) -> Result<String, Error> {
        let Some(step) = self.short_course_step() else {
            return Ok(String::new());
        };
        let Some(reason) = step.why.get(&test.name) else {
            return Ok(String::new());
        };

        let failures = failures_dir(self.workbook, &self.lab.name)?;
        match fingerprint(test, &failures) {
            Ok(found) if step.fingerprints.contains(&found) => {
                return Ok(format!("  In the obvious version, {reason}\n"));
            }
            Ok(_) => {}
            // This explanation is optional, so an unreadable trace mustn't close the window.
            Err(error) => notes::say(&format!("can't read this failure's trace: {error}")),
        }
        Ok(String::new())
    }

    /// Returns the page of the interactive diagram that runs the learner's code for this step.
    pub(super) fn diagram_page(&self) -> Option<&'w String> {
        self.short_course_step()?.ending.as_ref()
    }

    /// Returns true if the step has an interactive diagram that would work now. It would stop at a
    /// `todo!`, so every task has to be written.
    pub(super) fn offers_diagram(&self) -> bool {
        let is_served = matches!(self.book, Some(State::Serving(_)));
        self.diagram_page().is_some() && is_served && self.are_tasks_written
    }

    /// Returns the line that offers the step's interactive diagram below a failure, if any.
    pub(super) fn diagram_offer(&self) -> String {
        if !self.offers_diagram() {
            return String::new();
        }
        let offer = "Press w to watch your code in a diagram that follows every save.";
        format!("  {}\n", paint(Color::Bold, offer))
    }

    /// Handles the `w` key.
    pub(super) fn open_own_diagram(&self) {
        if let Some(page) = self.diagram_page()
            && let Some(State::Serving(book)) = &self.book
        {
            picture::open_in_browser(&format!("{book}{page}"));
        } else {
            print_wrapped("  the diagram is in the book, which isn't ready; press b to see why\n");
        }
    }

    /// Returns suggestions for what to do after finishing a step.
    pub(super) fn after_step(&self, progress: &Progress) -> String {
        let mut text = String::new();
        if let Some(page) = self.diagram_page() {
            let book = match &self.book {
                Some(State::Serving(address)) => address,
                _ => "the book's page ",
            };
            text += &format!("  see       Your code at work: {book}{page}\n");
        }

        match standing::following(self.workbook, progress, self.lab, self.stage) {
            Some((lab, stage)) => {
                let earlier = texts::earlier_step_reminder(self.workbook, progress, stage);
                text + &self.next_line(lab, stage) + &earlier
            }
            None => text + &texts::course_finished(),
        }
    }
}
