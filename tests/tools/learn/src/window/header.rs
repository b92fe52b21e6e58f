//! The frame around the test results: a header with the learner's points, the book's status and the
//! current stage, and a footer with the keys.

use super::{Window, on_call};
use crate::book::State;
use crate::hunt::texts;
use crate::terminal;
use lab_base::browser;
use lab_base::error::Error;
use lab_base::notes;
use lab_base::style::{self, Color, paint};
use lab_core::report::readable::print_wrapped;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::standing;

pub(super) const NAME: &str = "Distributed systems patterns";
pub(super) const KEYS: &str = "p picture  r replay  i task  h hint  b book  l list  n next  q quit";

/// The rows for a blank line, the list of keys, and the cursor.
pub(super) const FOOTER_ROWS: usize = 3;

impl Window<'_> {
    /// Shows the book's new state, and opens any page that was waiting for it.
    pub(super) fn on_book_state(&mut self, state: State) -> Result<(), Error> {
        let changes_book_line = !matches!(state, State::Compiling);
        self.book = Some(state);
        self.open_book_once();

        if let Some(outcome) = self.outcome_on_screen.take_if(|_| changes_book_line) {
            // Redraw, because one more line would push the header off a full screen.
            self.draw_outcome(&outcome)?;
            self.outcome_on_screen = Some(outcome);
        } else if changes_book_line {
            self.show_book_line();
        }

        if self.awaits_diagram && self.running.is_none() {
            self.open_diagram();
        }
        Ok(())
    }

    /// Handles the `b` key. We also print the address, in case there's no browser.
    pub(super) fn on_book_key(&mut self) {
        self.open_book();
        self.show_book_line();
    }

    /// Opens the book without being asked, if that's allowed and it isn't open yet.
    pub(super) fn open_book_once(&mut self) {
        if self.may_open && !self.has_opened_book {
            self.open_book();
        }
    }

    /// Opens the stage's page or the waiting page in a browser.
    fn open_book(&mut self) {
        let address = match &self.book {
            Some(State::Serving(address)) => Some(format!("{address}{}", self.page())),
            Some(State::Failed(_)) => None,
            _ => self.waiting_address().cloned(),
        };
        if let Some(address) = address {
            self.has_opened_book = browser::open(&address);
        }
    }

    fn show_book_line(&self) {
        // Erase the compiler's progress, which may be on this row.
        if style::interactive() {
            style::put(terminal::ERASE_TO_END_OF_ROW);
        }
        print_wrapped(&format!("  book      {}\n", self.book_line()));
    }

    fn waiting_address(&self) -> Option<&String> {
        self.server.as_ref()?.address.as_ref()
    }

    /// Returns the path of the book's page for the current stage or hunt.
    fn page(&self) -> String {
        if self.workbook.hunt.is_some() {
            return "hunts.html".into();
        }
        let stage = self.stage;
        let name = stage.route.page(stage.number(), &stage.slug);
        format!("{}/{name}.html", self.lab.name)
    }

    fn book_line(&self) -> String {
        match &self.book {
            Some(State::Serving(address)) => {
                let suffix = if self.has_opened_book {
                    "   (opened)"
                } else {
                    ""
                };
                format!("{address}{}{suffix}", self.page())
            }
            Some(State::Failed(reason)) => reason.clone(),
            // On the short course, the waiting page doesn't show the chapter.
            _ if !self.workbook.steps.is_empty() => {
                "building; for now, press i to read your task".into()
            }
            _ => match self.waiting_address() {
                Some(address) if self.workbook.hunt.is_none() => {
                    format!("building; for now, read the chapter at {address}")
                }
                _ => "building (about a minute the first time); you don't have to wait".into(),
            },
        }
    }

    fn title(&self) -> String {
        if let Some(hunt) = &self.workbook.hunt {
            return texts::report(hunt);
        }
        let name = paint(Color::Bold, NAME);
        format!("{name} · {}\n", self.totals)
    }

    /// Prints the title again if the run changed the points, since the header was printed before
    /// it.
    pub(super) fn show_changed_points(&mut self) -> Result<(), Error> {
        let totals = standing::totals(self.workbook, &standing::load(self.workbook)?);
        if totals != self.totals && self.workbook.hunt.is_none() {
            self.totals = totals;
            print_wrapped(&self.title());
        }
        Ok(())
    }

    /// Starts the screen that's shown while the tests run.
    pub(super) fn show_header(&mut self) -> Result<(), Error> {
        let header = self.new_screen()?;
        // The chapter's file gives away a step's bug, so we only name it if there's no book.
        let read = if self.short_course_step().is_some() && self.server.is_some() {
            String::new()
        } else {
            format!("  read      {}\n", standing::page(self.lab, self.stage))
        };
        print_wrapped(&match &self.workbook.hunt {
            Some(hunt) => header + &texts::instructions(hunt),
            None => format!("{header}{read}  watching  save a file to run the tests\n"),
        });
        Ok(())
    }

    /// Clears the terminal if it's interactive, and returns the header for the caller to print.
    pub(super) fn new_screen(&mut self) -> Result<String, Error> {
        let progress = standing::load(self.workbook)?;
        self.task_on_screen = None;

        let mut text = String::new();
        if self.keys.is_some() {
            // Start at the top, so that the results always appear in the same place.
            style::put(&terminal::clear_screen());
            // Repeat the notes that we just scrolled out of sight.
            for note in notes::printed() {
                text.push_str(&format!("{} {note}\n", paint(Color::Yellow, "note:")));
            }
        }

        self.totals = standing::totals(self.workbook, &progress);
        text.push_str(&self.title());
        if self.server.is_some() {
            text.push_str(&format!("  book      {}\n", self.book_line()));
        }
        if let Some(moved) = &self.moved {
            text.push_str(&format!("  moved     {moved}\n"));
        }
        Ok(match &self.workbook.hunt {
            Some(hunt) => text + &texts::code_line(hunt),
            None => text + &stage_line(self.lab, self.stage),
        })
    }

    pub(super) fn show_keys(&self) {
        if self.keys.is_none() {
            return;
        }
        let keys = match self.workbook.hunt {
            Some(_) => on_call::KEYS,
            None if self.offers_diagram() => &format!("w watch  {KEYS}"),
            None => KEYS,
        };
        print_wrapped(&format!("\n  {}\n", paint(Color::Dim, keys)));
    }
}

/// Returns the header's line for a stage. Only its first file has a full path, as in
/// `labs/rpc/src/client.rs, server.rs`.
pub(super) fn stage_line(lab: &Lab, stage: &Stage) -> String {
    let prefix = format!(", labs/{}/src/", lab.name);
    let files = standing::files(lab, stage).replace(&prefix, ", ");
    format!(
        "  stage     {} {}: {} · {files}\n",
        lab.name,
        stage.number(),
        stage.title
    )
}
