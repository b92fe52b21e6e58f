//! Asks for confirmation before a key has a lasting effect, because the learner may think that
//! they're typing in their shell or editor.
//!
//! It takes `y` or `yes`, followed by Enter, to confirm. A second letter alone wouldn't be enough,
//! since any two letters occur in some word.

use super::{Scope, Window};
use crate::hint;
use crate::terminal::{Input, Keys};
use lab_base::error::Error;
use lab_base::style;
use lab_core::report::readable::print_wrapped;
use lab_core::workbook::standing;

const ERASE_ROW: &str = "\r\x1b[K";
/// The answer is only echoed up to this length, so that the question stays on one row.
const MAX_ECHOED_CHARS: usize = 3;

/// What happens if the answer is yes.
#[derive(Clone, Copy)]
pub(super) enum Action {
    Hint { level: u8 },
    HintInHunt,
    Next,
    BeginShortCourse,
}

pub(super) struct Question {
    text: String,
    action: Action,
    /// What the learner has typed so far.
    answer: String,
}

impl<'w> Window<'w> {
    /// Opens a question, which the event loop then shows. `text` has to fit on one row.
    pub(super) fn ask(&mut self, text: &str, action: Action) {
        self.question = Some(Question {
            text: text.to_string(),
            action,
            answer: String::new(),
        });
    }

    /// Puts the open question on the cursor's row.
    pub(super) fn show_question(&self) {
        if let Some(Question { text, answer, .. }) = &self.question {
            style::put(&format!(
                "{ERASE_ROW}  {text} [y/N] {answer:.MAX_ECHOED_CHARS$}"
            ));
        }
    }

    /// Erases the open question from the screen, to make way for other output.
    pub(super) fn hide_question(&self) {
        if self.question.is_some() {
            style::put(ERASE_ROW);
        }
    }

    /// Handles a key, or adds it to the answer if a question is open.
    pub(super) fn on_input(&mut self, scope: Scope<'_, 'w>, input: Input) -> Result<(), Error> {
        let Input::Key(key) = input else {
            // A slow connection can deliver a typed answer in one burst, so we ask again.
            if let Some(question) = &mut self.question {
                question.answer.clear();
            }
            print_wrapped("  ignored pasted text or a burst of keys; press one key at a time\n");
            return Ok(());
        };
        let Some(mut question) = self.question.take() else {
            return self.on_key(scope, key);
        };

        match key {
            b' '..=b'~' => question.answer.push(key.into()),
            // Backspace sends one of these, depending on the terminal.
            b'\x08' | b'\x7f' => drop(question.answer.pop()),
            _ => {}
        }
        // A terminal that only sends whole lines has already had its Enter.
        let is_submitted =
            matches!(key, b'\n' | b'\r') || self.keys.as_ref().is_some_and(Keys::needs_enter);
        if !is_submitted {
            self.question = Some(question);
            return Ok(());
        }
        self.on_answer(scope, &question)
    }

    fn on_answer(&mut self, scope: Scope<'_, 'w>, question: &Question) -> Result<(), Error> {
        if !matches!(question.answer.to_lowercase().as_str(), "y" | "yes") {
            print_wrapped("  canceled\n");
            return Ok(());
        }
        self.outcome_on_screen = None;
        match question.action {
            Action::Hint { level } => self.show_hint(level),
            Action::HintInHunt => self.show_hint_in_hunt(),
            Action::Next => self.advance(scope),
            Action::BeginShortCourse => self.begin_short(scope),
        }
    }

    /// Handles the `h` key. We ask before a new hint for an unfinished stage, because it's recorded
    /// and may cost points.
    pub(super) fn offer_hint(&mut self) -> Result<(), Error> {
        let Window { lab, stage, .. } = *self;
        let progress = standing::load(self.workbook)?;
        let level = hint::next_level(&progress, lab, stage);
        let used = progress.stage(&lab.name, stage.number()).hints_used;
        if level <= used || progress.is_done(&lab.name, stage) {
            return self.show_hint(level);
        }

        let cost = hint::describe_cost(&progress, lab, stage, level)
            .unwrap_or_else(|| format!("Hint {level} is free"));
        self.ask(&format!("{cost}. Show it?"), Action::Hint { level });
        Ok(())
    }

    fn show_hint(&self, level: u8) -> Result<(), Error> {
        let shown = hint::reveal(self.workbook, self.lab, self.stage, level)?;
        style::put(&shown.render());
        Ok(())
    }

    /// Handles the `n` key. We ask before leaving an unfinished stage.
    pub(super) fn offer_next(&mut self, scope: Scope<'_, 'w>) -> Result<(), Error> {
        if standing::load(self.workbook)?.is_done(&self.lab.name, self.stage) {
            return self.advance(scope);
        }
        self.ask(&self.question_to_leave(), Action::Next);
        Ok(())
    }

    fn question_to_leave(&self) -> String {
        let stage = format!("{} {}", self.lab.name, self.stage.number());
        if self.running.is_some() {
            format!("A run is in progress. Leave {stage} without waiting?")
        } else {
            format!("You haven't finished {stage}. Skip it?")
        }
    }

    /// Updates an open question about leaving the stage, once the run has ended. If the stage is
    /// done, we drop the question but stay here, so that the learner gets to read the recap.
    pub(super) fn update_question_after_run(&mut self) -> Result<(), Error> {
        let is_about_leaving = |question: &mut Question| matches!(question.action, Action::Next);
        if let Some(question) = self.question.take_if(is_about_leaving)
            && !standing::load(self.workbook)?.is_done(&self.lab.name, self.stage)
        {
            let text = self.question_to_leave();
            self.question = Some(Question { text, ..question });
        }
        Ok(())
    }
}
