//! The keys `p` and `r`: the last failure as a picture on the replay page, or as text.

use super::{Event, Scope, Window};
use crate::book::State;
use crate::replay;
use lab::browser;
use lab::error::Error;
use lab_core::report::readable::say;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

impl<'w> Window<'w> {
    /// Draws the failure of the last run. Without a book, prints it.
    pub(super) fn show_diagram(&mut self, scope: Scope<'_, 'w>) -> Result<(), Error> {
        if self.running.is_some() {
            say("  the tests are still running; press p when they're done\n");
        } else if !self.has_diagram {
            say("  there's no diagram to show, because no simulated run has failed\n");
        } else {
            self.awaits_diagram = true;
            let is_serving = matches!(self.book, Some(State::Serving(_)));
            self.replay(scope, is_serving);
        }
        Ok(())
    }

    /// Opens the replay page, if the book is served. Without a browser, the user can copy the address.
    pub(super) fn open_diagram(&mut self) {
        if let Some(State::Serving(book)) = &self.book {
            let address = format!("{book}replay.html");
            let status = if browser::open(&address) {
                "opened"
            } else {
                "open it in a browser"
            };
            say(&format!("  diagram   {address}   ({status})\n"));
            self.awaits_diagram = false;
        }
    }

    /// Why `p` has printed the run as text.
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

    /// Replays the last failure in another thread, unless something else is running.
    pub(super) fn replay(&mut self, scope: Scope<'_, 'w>, is_quiet: bool) {
        if self.running.is_some() {
            return say("  the tests are still running; press r when they're done\n");
        }

        let cancel = Arc::new(AtomicBool::new(false));
        self.running = Some(Arc::clone(&cancel));
        let sender = self.sender.clone();
        let workbook = self.workbook;
        scope.spawn(move || {
            let result = replay::replay_last(workbook, is_quiet, &cancel);
            // The loop may be over.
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
            say(&format!("  {error}\n"));
            self.awaits_diagram = false;
        } else if self.awaits_diagram {
            self.open_diagram();
        }
        if self.awaits_diagram {
            say(&format!("\n  {}\n", self.text_fallback_notice()));
        }
        self.show_keys();
        Ok(())
    }
}
