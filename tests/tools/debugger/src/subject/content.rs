//! Collects what a step mentions, so that it can be matched against a subject or a reader's filter.
//!
//! Only the part of a change that differs counts. For example, `stock: [3, 4] → [3]` mentions
//! `stock 4`, but not `stock 3`.

use super::mention::{Mention, mentions, mentions_after};
use crate::change::ChangeExt;
use crate::format::{Change, Event, Kind};
use crate::run::Run;
use crate::words::{has_phrase, is_ident_char};
use std::collections::HashSet;

/// Everything that a step receives, changes and sends.
#[derive(Default)]
pub(crate) struct Content {
    pub(super) mentions: Vec<Mention>,
    /// The step's messages, changed items and paths, one per line.
    pub(super) text: String,
}

impl Content {
    pub(crate) fn new(run: &Run, step: usize) -> Content {
        let mut content = Content::default();
        for event in run.events(step) {
            if has_searchable_text(event) {
                content.add_text(run.source(event).full_text());
            }

            // A step that ends a call is also about whatever that call asked for.
            let ended_call = match event.kind() {
                Kind::Ret => event.id,
                _ => event.abandoned_call(),
            };
            if let Some(request) = run.request(ended_call) {
                content.add_text(request.full_text());
            }

            for change in event.changes() {
                content.add_change(change);
            }
        }
        content
    }

    pub(crate) fn has_phrase(&self, phrase: &str) -> bool {
        has_phrase(&self.text, phrase)
    }

    /// Returns true if any of `keys` appears as a word. This is case-sensitive, so that the key
    /// `row` doesn't match the variant `Row`.
    pub(crate) fn has_key(&self, keys: &[&str]) -> bool {
        self.text
            .split(|ch| !is_ident_char(ch))
            .any(|word| keys.contains(&word))
    }

    fn add_text(&mut self, text: &str) {
        self.mentions.extend(mentions(text));
        self.add_line(text);
    }

    /// Adds the values that a change adds or removes, and the keys on its path.
    fn add_change(&mut self, change: &Change) {
        let field_name = change
            .path
            .rsplit(|ch| !is_ident_char(ch))
            .find(|word| word.starts_with(char::is_alphabetic))
            .unwrap_or_default();
        let [old, new]: [HashSet<Mention>; 2] = change
            .old_and_new()
            .map(|value| mentions_after(field_name, value).into_iter().collect());
        self.mentions
            .extend(old.symmetric_difference(&new).cloned());

        for item in change.differing_items() {
            self.add_line(item);
        }
        self.add_text(&change.path);
    }

    fn add_line(&mut self, line: &str) {
        self.text.push_str(line);
        self.text.push('\n');
    }
}

/// Returns false for text that would cause false matches. The numbers in the simulator's notes and
/// its disk and clock events are sizes and rates, and a whole file's contents mention everything.
fn has_searchable_text(event: &Event) -> bool {
    match event.kind() {
        Kind::Write | Kind::Sync | Kind::Clock | Kind::Found => false,
        _ => !event.details().begins,
    }
}
