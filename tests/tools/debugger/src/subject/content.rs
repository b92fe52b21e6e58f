//! [`Content`]: the texts and the values of one step.

use super::mention::{Mention, mentions, mentions_after};
use crate::format::{Change, Event, Kind};
use crate::parts::parts;
use crate::run::Run;
use crate::words::{has_phrase, is_ident_char};
use std::collections::HashSet;

/// All that a step receives, changes and sends. Of a change, only the part that differs counts.
#[derive(Default)]
pub(crate) struct Content {
    /// The values.
    pub(super) mentions: Vec<Mention>,
    /// The texts, each on a line of its own.
    pub(super) text: String,
}

impl Content {
    pub(crate) fn new(run: &Run, step: usize) -> Content {
        let mut content = Content::default();
        for event in run.events(step) {
            if has_text_of_design(event) {
                content.add_text(run.source(event).full_text());
            }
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

    /// The letter case counts here, because the key `row` is not the variant `Row`.
    pub(crate) fn has_key(&self, keys: &[&str]) -> bool {
        let mut words = self.text.split(|ch| !is_ident_char(ch));
        words.any(|word| keys.contains(&word))
    }

    fn add_text(&mut self, text: &str) {
        self.mentions.extend(mentions(text));
        self.add_line(text);
    }

    /// Adds the values that a change adds or removes, and the keys on its path.
    fn add_change(&mut self, change: &Change) {
        let mut words = change.path.rsplit(|ch| !is_ident_char(ch));
        let field = words
            .find(|word| word.starts_with(char::is_alphabetic))
            .unwrap_or_default();
        let values =
            |text| -> HashSet<Mention> { mentions_after(field, text).into_iter().collect() };
        let [before, after] = old_and_new(change).map(values);
        self.mentions
            .extend(before.symmetric_difference(&after).cloned());
        for item in differing_items(change) {
            self.add_line(item);
        }
        self.add_text(&change.path);
    }

    fn add_line(&mut self, line: &str) {
        self.text.push_str(line);
        self.text.push('\n');
    }
}

/// False for the simulator's own texts, whose numbers are sizes and rates, and for a whole saved value, which names everything.
fn has_text_of_design(event: &Event) -> bool {
    match event.kind() {
        Kind::Write | Kind::Sync | Kind::Clock | Kind::Found => false,
        _ => !event.details().begins,
    }
}

/// The items that a change adds to a collection or removes from it. For any other value, the old and the new value.
pub(crate) fn differing_items(change: &Change) -> Vec<&str> {
    let [was, now] = old_and_new(change);
    match (parts(was), parts(now)) {
        (Some(old), Some(new)) if old.name.is_empty() && old.open == new.open => {
            let removed = old.items.iter().filter(|item| !new.items.contains(item));
            let added = new.items.iter().filter(|item| !old.items.contains(item));
            removed.chain(added).copied().collect()
        }
        _ => vec![was, now],
    }
}

/// A value that does not exist is empty.
fn old_and_new(change: &Change) -> [&str; 2] {
    [&change.was, &change.now].map(|value| value.as_deref().unwrap_or_default())
}
