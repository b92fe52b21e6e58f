//! The screen after a test run.
//!
//! In a terminal, it has to fit without scrolling, so it focuses on one thing: the first compiler
//! error, the clearest failure, the open task, or the recap of a finished stage.

use super::failure::{add_failure, add_printed, command_for_all_tests, indented};
use super::header::FOOTER_ROWS;
use super::layout::{Layout, Part};
use super::{Window, compile_error, guide, on_call};
use crate::hunt::texts;
use crate::{common_mistakes, terminal, test_run};
use lab_base::error::Error;
use lab_base::style;
use lab_core::build::cargo::Built;
use lab_core::console;
use lab_core::report::readable::print_wrapped;
use lab_core::report::screen;
use lab_core::run::regressions;
use lab_core::workbook::manifest::Stage;
use lab_core::workbook::standing;
use lab_core::workbook::verdict::{StageResult, TestResult, Verdict};
use lab_source::route::Route;
use std::slice;

/// How many passing tests go above the to-dos, so that a long list can't hide the first success.
const MAX_PASSED_ON_TOP: usize = 2;

/// The result of building and testing the window's stage.
pub(super) struct Outcome {
    pub(super) result: StageResult,
    pub(super) built: Built,
    /// The line that names the faulty function. It's empty until we've found that.
    pub(super) suspect: String,
}

impl Outcome {
    /// On the whole route, most tasks have no `todo!` to stop at, so their tests fail until they're
    /// written. While an earlier task is still a `todo!`, we show those tests as to-dos too.
    pub(super) fn new(stage: &Stage, mut result: StageResult, built: Built) -> Outcome {
        let open_task = regressions::open_task(&result);
        let is_at_todo = regressions::failures(&result).is_empty();
        for test in &mut result.tests {
            let is_for_later = test.may_be_unwritten && Some(test.task_index) > open_task;
            if is_at_todo && is_for_later && regressions::found_a_bug(test) && !test.untried {
                let task = format!("task {}", stage.tasks[test.task_index]);
                *test = TestResult {
                    title: test.title.clone(),
                    task_index: test.task_index,
                    ..TestResult::blank(&test.name, &test.invariant, test.max, Verdict::Todo, task)
                };
            }
        }
        Outcome {
            result,
            built,
            suspect: String::new(),
        }
    }

    /// Returns the failure that the window replays.
    pub(super) fn failure(&self) -> Option<&TestResult> {
        regressions::best_failure(slice::from_ref(&self.result)).map(|(_, test)| test)
    }

    /// Returns true if the code compiles, and no test reached a `todo!`.
    pub(super) fn are_tasks_written(&self) -> bool {
        self.is_built() && !self.has_todos()
    }

    pub(super) fn has_todos(&self) -> bool {
        self.result.count(Verdict::Todo) > 0
    }

    /// Returns the reason why no test ran, if the code breaks one of our rules.
    fn rejection(&self) -> Option<&str> {
        let is_rejected = |test: &&TestResult| test.untried && !test.was_skipped();
        Some(&self.result.all().find(is_rejected)?.message)
    }

    fn is_all_todo(&self) -> bool {
        self.result.all().all(|test| test.verdict == Verdict::Todo)
    }

    fn is_built(&self) -> bool {
        self.result.count(Verdict::NotBuilt) == 0
    }
}

impl Window<'_> {
    /// Prints the hints and next steps when the window isn't interactive. The run has already
    /// printed its results.
    pub(super) fn print_outcome(&mut self, outcome: &Outcome) -> Result<(), Error> {
        self.show_changed_points()?;
        if let Some(advice) = self.untested.advice(&standing::load(self.workbook)?) {
            print_wrapped(&advice);
        }
        print_wrapped(&self.hints(outcome));

        if outcome.result.all_passed() {
            print_wrapped(&match &self.workbook.hunt {
                Some(hunt) => texts::solved() + &texts::story_with_sources(self.workbook, hunt),
                None => self.recap() + &self.next_steps()?,
            });
        } else if outcome.is_built() && outcome.rejection().is_none() {
            self.show_open_task()?;
        }
        Ok(())
    }

    /// Redraws the whole screen. The compiler's output moves up into the terminal's history.
    pub(super) fn draw_outcome(&mut self, outcome: &Outcome) -> Result<(), Error> {
        let room = terminal::height().saturating_sub(FOOTER_ROWS);
        let mut layout = Layout::new(console::width());
        layout.add_header(&self.new_screen()?);
        match &self.workbook.hunt {
            Some(hunt) if outcome.result.all_passed() => on_call::add_solved(&mut layout, hunt),
            _ => self.add_outcome(&mut layout, outcome, room)?,
        }

        style::put(&layout.render(room));
        self.show_keys();
        Ok(())
    }

    fn add_outcome(
        &self,
        layout: &mut Layout,
        outcome: &Outcome,
        room: usize,
    ) -> Result<(), Error> {
        // A failure needs every row.
        if outcome.failure().is_none() {
            let advice = self.untested.advice(&standing::load(self.workbook)?);
            layout.add_prose(Part::Top, advice.as_deref().unwrap_or("\n"));
        }
        layout.add_prose(Part::Top, &self.summary(outcome)?);
        layout.add_prose(Part::Hints, &self.hints(outcome));

        if let Some(reason) = outcome.rejection() {
            layout.add_prose(Part::Verdict, &indented(reason));
        } else if !outcome.is_built() {
            add_compile_error(layout, outcome);
        } else if outcome.result.all_passed() {
            add_tests(layout, &outcome.result);
            layout.add_prose(Part::Verdict, &self.recap());
            layout.add_prose(Part::Next, &self.next_steps()?);
        } else {
            match outcome.failure() {
                Some(replayed) => {
                    let test = self.failure_to_show(outcome).unwrap_or(replayed);
                    layout.add_prose(Part::Top, &self.task_of_failure(&outcome.result, test));
                    add_failure(layout, self.lab, self.stage, test, replayed);
                    layout.add_prose(Part::Suspect, &outcome.suspect);
                    layout.add_prose(Part::Hints, &self.why_obvious_fails(test)?);
                    layout.add_prose(Part::Diagram, &self.diagram_offer());
                }
                None => add_tests(layout, &outcome.result),
            }
            // On the short course, the learner has to fix a failure before they get the next task.
            let has_next_task = outcome.failure().is_none() || !self.stage.has_lent_tasks;
            if has_next_task && !self.is_task_a_guess(outcome) {
                self.add_task(layout, outcome, room)?;
            }
        }

        self.catches.add_to(layout, &self.lab.name, &outcome.result);
        if let Some(test) = self.catches.newest(&self.lab.name, &outcome.result)
            && layout.height() > room
        {
            let command = format!("cargo lab test {} {}", self.lab.name, test.name);
            let advice = format!("  `{command}` shows this catch in full.\n");
            layout.add_prose(Part::CatchNotes, &advice);
        }
        if layout.has(Part::Tests) && layout.height() > room {
            layout.add_prose(Part::Next, &command_for_all_tests(self.lab, self.stage));
        }
        Ok(())
    }

    /// Returns true if finished code on the whole route fails without a known rule. All we know then
    /// is the last task that the test needs, and the mistake may be in any other.
    fn is_task_a_guess(&self, outcome: &Outcome) -> bool {
        let is_finished = outcome.failure().is_some_and(|test| !test.may_be_unwritten);
        self.stage.route == Route::Whole && is_finished && self.rule_task.is_none()
    }

    /// Returns a failure that says more than the simulated run does, unless watching that run is
    /// the point of the exercise.
    pub(super) fn failure_to_show<'o>(&self, outcome: &'o Outcome) -> Option<&'o TestResult> {
        let step = self.short_course_step();
        let has_obvious_version = step.is_some_and(|step| !step.obvious.is_empty());
        if has_obvious_version || self.workbook.hunt.is_some() {
            return None;
        }
        regressions::direct_failure(&outcome.result)
    }

    fn summary(&self, Outcome { result, built, .. }: &Outcome) -> Result<String, Error> {
        let progress = standing::load(self.workbook)?;
        let earlier = test_run::earlier_stage_advice(
            self.workbook,
            self.lab,
            slice::from_ref(result),
            &progress,
        );
        // Don't count cargo's total, as in "warning: `lock` (lib) generated 2 warnings".
        let is_warning = |line: &&str| line.starts_with("warning") && !line.contains(" generated ");
        let warnings = match built.output.lines().filter(is_warning).count() {
            0 => String::new(),
            count => format!(" · {} above", style::count(count, "compiler warning")),
        };
        let heading = screen::heading(&self.lab.name, result);
        Ok(format!("{earlier}{heading}{warnings}\n"))
    }

    fn hints(&self, outcome: &Outcome) -> String {
        common_mistakes::render_hints(self.workbook, self.lab, &[self.stage], &outcome.built)
    }

    /// Adds the open task's heading. A newcomer has no book yet, and gets the whole task if it
    /// fits.
    fn add_task(&self, layout: &mut Layout, outcome: &Outcome, room: usize) -> Result<(), Error> {
        let Some(task) = self.open_task()? else {
            return Ok(());
        };
        layout.add_prose(Part::Outlook, &self.outlook(&task));

        let full_task = |other_rows| {
            guide::task_within(&task, room.saturating_sub(other_rows))
                .filter(|_| self.is_entry_stage())
        };
        let mut text = full_task(layout.height());
        // A list of nothing but to-dos says little more than the summary, so it makes room.
        if text.is_none() && outcome.is_all_todo() {
            text = full_task(layout.height() - layout.rows(Part::Tests));
            if text.is_some() {
                layout.remove(Part::Tests);
            }
        }

        let text = text.unwrap_or_else(|| guide::task_heading(&task));
        layout.add_verbatim(Part::Task, &text);
        Ok(())
    }
}

/// Shows the first error, because later errors often follow from it.
fn add_compile_error(layout: &mut Layout, Outcome { result, built, .. }: &Outcome) {
    let not_built = result.all().find(|test| test.verdict == Verdict::NotBuilt);
    let reason = not_built.map_or("", |test| &test.message);
    let (first_line, advice) = reason.split_once('\n').unwrap_or((reason, ""));
    let Some(error) = built.rendered_error(first_line) else {
        return layout.add_prose(Part::Verdict, &indented(reason));
    };

    layout.add_verbatim(Part::Top, "\n");
    layout.add_verbatim(Part::Verdict, &compile_error::fit(error, console::width()));
    layout.add_prose(Part::Hints, &indented(advice));
    let errors = match built.errors().count() {
        1 => "the error".to_string(),
        count => format!("the {count} errors"),
    };
    let advice = format!("\n  Fix {errors} and save. Scroll up for the compiler's full output.\n");
    layout.add_prose(Part::Next, &advice);
}

/// Adds the list of tests. The most informative ones go first, because the end may be cut off.
fn add_tests(layout: &mut Layout, result: &StageResult) {
    let mut listed = test_run::with_short_replays(result);
    // Passing tests go last, and within each group, those with costs go first.
    listed
        .tests
        .sort_by_key(|test| (test.verdict == Verdict::Passed, test.costs.is_empty()));
    if !result.all_passed() {
        let passed = result.count(Verdict::Passed);
        listed.tests.rotate_right(passed.min(MAX_PASSED_ON_TOP));
    }

    layout.add_prose(Part::Tests, &screen::overview(&listed));
    for test in listed.tests.iter().rev() {
        add_printed(layout, test);
    }
}
