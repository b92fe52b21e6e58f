//! Looks for the faulty function in the background, and adds it to a failure that's on the screen.
//!
//! A save cancels the search. A replay waits for it, so that it can open on the right step.

use super::outcome::Outcome;
use super::{Event, Scope, Window};
use crate::diagnosis::{self, Diagnosis, Tested};
use lab_base::error::Error;
use lab_core::report::readable::print_wrapped;
use lab_core::run::testing::Settings;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// A search that hasn't ended yet.
pub(super) struct Search {
    cancel: Arc<AtomicBool>,
    /// The key for a replay that the learner has pressed meanwhile.
    pending_key: Option<u8>,
}

impl Search {
    pub(super) fn cancel(&self) {
        self.cancel.store(true, Ordering::Relaxed);
    }
}

impl<'w> Window<'w> {
    /// Starts the search if a test failed. Otherwise it only builds its program, which takes
    /// several times as long the first time in a stage, while the learner is reading their task.
    pub(super) fn start_search(&mut self, scope: Scope<'_, 'w>, outcome: &Outcome) {
        let has_failure = self.failure.is_some();
        let is_worth_preparing = !self.is_search_prepared && outcome.has_todos();
        if !has_failure && !is_worth_preparing {
            return;
        }

        let cancel = Arc::new(AtomicBool::new(false));
        self.search = Some(Search {
            cancel: Arc::clone(&cancel),
            pending_key: None,
        });
        let sender = self.sender.clone();
        let Window {
            workbook,
            lab,
            stage,
            ..
        } = *self;
        let built = outcome.built.clone();
        let result = outcome.result.clone();
        scope.spawn(move || {
            let tested = Tested {
                workbook,
                lab,
                stage,
                settings: &Settings::default(),
                built: &built,
                result: &result,
            };
            let found = diagnosis::find(&tested, &cancel).map(Box::new);
            // The event loop may have ended.
            let _ = sender.send(Event::Searched(found));
        });
    }

    /// Handles `key` once the search has ended. Without a failure, there's nothing to wait for.
    pub(super) fn press_after_search(&mut self, key: u8) {
        let Some(search) = &mut self.search else {
            return;
        };
        search.pending_key = Some(key);
        if self.failure.is_some() {
            print_wrapped("  the replay starts once we've looked for the faulty function\n");
        } else {
            search.cancel();
        }
    }

    pub(super) fn on_searched(
        &mut self,
        scope: Scope<'_, 'w>,
        found: Option<Box<Diagnosis>>,
    ) -> Result<(), Error> {
        let Some(search) = self.search.take() else {
            return Ok(());
        };
        if std::mem::take(&mut self.is_retest_pending) {
            return self.test(scope);
        }

        self.is_search_prepared |= !search.cancel.load(Ordering::Relaxed);
        if let Some(diagnosis) = found {
            self.show_diagnosis(*diagnosis)?;
        }
        // The key would answer a question that the learner has opened since.
        match search.pending_key.filter(|_| self.question.is_none()) {
            Some(key) => self.on_key(scope, key),
            None => Ok(()),
        }
    }

    fn show_diagnosis(&mut self, diagnosis: Diagnosis) -> Result<(), Error> {
        let Some(mut outcome) = self.outcome_on_screen.take() else {
            print_wrapped(&diagnosis.paragraph());
            return Ok(());
        };

        outcome.suspect = diagnosis.paragraph();
        if let Some(result) = diagnosis.explained {
            outcome.result = result;
        }
        self.draw_outcome(&outcome)?;
        self.outcome_on_screen = Some(outcome);
        Ok(())
    }
}
