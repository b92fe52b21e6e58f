//! The keys that replay the last failure: `r` prints it as text, and `p` opens it as a diagram on
//! the book's replay page.
//!
//! Both start a replay in the background. The diagram opens once the replay has finished and the
//! book is being served, whichever comes last.

use super::{Event, Scope, Window};
use crate::book::State;
use crate::{args, replay};
use lab_base::browser;
use lab_base::error::Error;
use lab_core::report::readable::print_wrapped;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

impl<'w> Window<'w> {
    /// Handles the `r` key.
    pub(super) fn replay_as_text(&mut self, scope: Scope<'_, 'w>) {
        if self.running.is_some() {
            print_wrapped("  the tests are still running; press r when they're done\n");
        } else {
            let is_quiet = false;
            self.start_replay(scope, is_quiet);
        }
    }

    /// Handles the `p` key. If the book isn't being served, the run is printed as text.
    pub(super) fn show_diagram(&mut self, scope: Scope<'_, 'w>) -> Result<(), Error> {
        if self.running.is_some() {
            print_wrapped("  the tests are still running; press p when they're done\n");
        } else if !self.has_diagram {
            print_wrapped("  there's no diagram to show, because no simulated run has failed\n");
        } else {
            self.awaits_diagram = true;
            let is_quiet = matches!(self.book, Some(State::Serving(_)));
            self.start_replay(scope, is_quiet);
        }
        Ok(())
    }

    /// Opens the replay page if the book is being served, and prints its address.
    pub(super) fn open_diagram(&mut self) {
        if let Some(State::Serving(book)) = &self.book {
            open_in_browser(&format!("{book}replay.html"));
            self.awaits_diagram = false;
        }
    }

    /// Explains why `p` printed the run as text.
    fn text_fallback_notice(&self) -> String {
        match (&self.server, &self.book) {
            (Some(_), None | Some(State::Compiling)) => {
                "The book isn't built yet, so the run is shown above as text. The diagram will \
                 open when the book is ready."
                    .into()
            }
            _ => format!(
                "The book isn't running here, so the run is shown above as text. For a diagram, \
                 run `{} --open`.",
                replay::command_for(self.lab)
            ),
        }
    }

    /// Replays the last failure or a new catch in another thread. Nothing else may be running. A
    /// quiet replay updates the replay page without printing the run.
    fn start_replay(&mut self, scope: Scope<'_, 'w>, is_quiet: bool) {
        let cancel = Arc::new(AtomicBool::new(false));
        self.running = Some(Arc::clone(&cancel));
        let sender = self.sender.clone();
        let workbook = self.workbook;
        let failure = self.failure.clone();
        let test = self.catch_to_replay.clone();
        let args = args::Replay {
            lab: test.is_some().then(|| self.lab.name.clone()),
            test,
            open: self.awaits_diagram,
            is_quiet,
            ..args::Replay::default()
        };
        scope.spawn(move || {
            let result = replay::replay_for_key(workbook, &args, failure, &cancel);
            // The event loop may have ended.
            let _ = sender.send(Event::Replayed(result));
        });
    }

    pub(super) fn on_replayed(
        &mut self,
        scope: Scope<'_, 'w>,
        result: Result<(), Error>,
    ) -> Result<(), Error> {
        if self.restart_if_pending(scope)? {
            return Ok(());
        }

        if let Err(error) = result {
            print_wrapped(&format!("  {error}\n"));
            self.awaits_diagram = false;
        } else if self.awaits_diagram {
            self.open_diagram();
        }
        // `open_diagram` leaves this set if the book isn't being served.
        if self.awaits_diagram {
            print_wrapped(&format!("\n  {}\n", self.text_fallback_notice()));
        }
        self.show_keys();
        Ok(())
    }
}

/// Opens a diagram in a browser, and prints its address in case there is none.
pub(super) fn open_in_browser(address: &str) {
    let status = if browser::open(address) {
        "opened"
    } else {
        "open it in a browser"
    };
    print_wrapped(&format!("  diagram   {address}   ({status})\n"));
}
