//! The window during a bug hunt, in which the learner is "on call". The bug's report, hints and
//! story take the place of a stage's tasks and next steps.

use super::Window;
use super::layout::{Layout, Part};
use super::question::Action;
use crate::hunt::{overview, texts};
use lab_base::error::Error;
use lab_core::hunt::Hunt;
use lab_core::report::readable::print_wrapped;
use lab_core::workbook::{Workbook, standing};

pub(super) const KEYS: &str = "p picture  r replay  i info  h hint  b book  l list  q quit";

impl Window<'_> {
    /// Handles the keys that work differently in a hunt: `h`, `i`, and `l` or `n` to list the
    /// hunts.
    pub(super) fn on_key_in_hunt(&mut self, hunt: &Hunt, key: u8) -> Result<(), Error> {
        let root = &self.workbook.root;
        print_wrapped("\n");
        match key {
            b'h' => self.offer_hint_in_hunt(hunt)?,
            b'i' if hunt.is_solved(root) => {
                print_wrapped(&texts::story_with_sources(self.workbook, hunt))
            }
            b'i' => print_wrapped(&(texts::report(hunt) + &texts::instructions(hunt))),
            _ => {
                // Our own workbook only contains this hunt.
                let full_workbook = Workbook::at(root.clone())?.on_learners_routes();
                overview::print(&full_workbook, &full_workbook.labs)?;
            }
        }
        Ok(())
    }

    /// Asks before showing a new hint, because it gives away part of the hunt.
    fn offer_hint_in_hunt(&mut self, hunt: &Hunt) -> Result<(), Error> {
        let progress = standing::load(self.workbook)?.stage(&hunt.name, hunt.bug.stage);
        let level = usize::from(progress.hints_used) + 1;
        if level > hunt.hints.len() {
            return self.show_hint_in_hunt();
        }

        self.ask(
            &format!("Hint {level} is free. Show it?"),
            Action::HintInHunt,
        );
        Ok(())
    }

    pub(super) fn show_hint_in_hunt(&self) -> Result<(), Error> {
        if let Some(hunt) = &self.workbook.hunt {
            print_wrapped(&texts::next_hint(self.workbook, hunt)?);
        }
        Ok(())
    }
}

/// Adds the screen for a solved hunt.
pub(super) fn add_solved(layout: &mut Layout, hunt: &Hunt) {
    layout.add_prose(Part::Top, &texts::solved());
    layout.add_prose(Part::Verdict, &texts::story(hunt));
    layout.add_prose(
        Part::Next,
        "\n  Press i for the full story and its sources, or l for the other hunts.\n",
    );
}
