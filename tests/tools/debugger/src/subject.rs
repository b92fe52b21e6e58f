//! Tracks the values that a failure is about (its *subject*), and recognizes them in a run's steps.
//!
//! We don't know the protocol's types, so this works on text. An ID, such as the large number in
//! `trip 2082`, is assumed to mean the same thing wherever it appears. A small number only counts
//! after the right word: `voucher 4` matches `vouchers: [3, 4]`, but not `round: 4`.

mod content;
mod mention;

pub(crate) use content::Content;

use crate::change::ChangeExt;
use crate::format::Change;
use crate::run::Run;
use crate::words::{address, has_phrase, values_of, without_phrase};
use mention::{Mention, mentions};
use sim_trace::parts::{entry, parts};
use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};

/// Each round of [`Subject::learn_words`] can build on the words from the previous one.
const LEARNING_ROUNDS: usize = 2;
/// A word is only learned if at least one in this many of its steps also has a known word.
const MAX_STEPS_PER_CONFIRMATION: usize = 4;
/// A changed value that's no longer than this is assumed to be a counter.
const MAX_COUNTER_DIGITS: usize = 2;

/// The IDs and small numbers that a failure is about.
#[derive(Default)]
pub(crate) struct Subject {
    /// Values that count anywhere, such as large numbers and quoted strings.
    ids: HashSet<String>,
    /// IDs with several parts, such as `Id(3, 7)`.
    compound_ids: HashSet<String>,
    /// Values that only count after a particular word.
    small_numbers: HashSet<Mention>,
    /// What the operations work on: a request's first numeric field if it's small, such as
    /// `key: 3`, or else the ID at the start of the violation's message.
    key: Option<Mention>,
    /// The address and the name of a [`Claim`](crate::run::Claim)'s target.
    node_names: Vec<String>,
}

impl Subject {
    /// Adds the values in a request. If the request has a key, that becomes the subject's key.
    pub(crate) fn add_operation(&mut self, text: &str) {
        self.add_value(text);

        let fields = parts(text).map_or(Vec::new(), |request| request.items);
        let is_numeric =
            |field: &&str| entry(field).is_some_and(|(_, value)| value.parse::<u64>().is_ok());
        if let Some(field) = fields.into_iter().find(is_numeric)
            && let Some(key) = mentions(field).pop()
            && !key.is_id()
        {
            self.key = Some(key);
        }
    }

    /// Returns the map key under which a node might store the subject.
    pub(crate) fn key(&self) -> Option<&str> {
        let key = self.key.as_ref().map(|mention| &mention.value);
        self.node_names.first().or(key).map(String::as_str)
    }

    /// Returns true if any argument of `label` but the first is the key, like the 4 in `Put(9, 4)`.
    pub(crate) fn has_key_argument(&self, label: &str) -> bool {
        values_of(label)
            .skip(1)
            .any(|value| Some(value) == self.key())
    }

    /// Returns true if a step mentions other keys, but not the subject's.
    pub(crate) fn has_other_key_in(&self, content: &Content) -> bool {
        self.key.as_ref().is_some_and(|key| {
            !content.mentions.contains(key)
                && content
                    .mentions
                    .iter()
                    .any(|mention| mention.word == key.word)
        })
    }

    /// Adds the values in the `Debug` text of a request or a response.
    pub(crate) fn add_value(&mut self, text: &str) {
        let mut rest = text.to_string();
        for value in values_of(text).filter(|value| is_compound_id(value)) {
            self.compound_ids.insert(value.to_string());
            // The small numbers inside a compound ID mean nothing on their own.
            self.add(mentions(value).into_iter().filter(Mention::is_id));
            rest = rest.replace(value, "");
        }
        self.add(mentions(&rest));
    }

    /// Adds the values in a violation's message or a reader's filter. If the text starts with
    /// something like `trip 2082`, that becomes the key. Otherwise, the key is cleared.
    pub(crate) fn add_sentence(&mut self, run: &Run, text: &str) {
        // The 2 in `cache 2` isn't a value, so remove the nodes' names. Start with the longest,
        // because another node could be named `cache`.
        let mut names: Vec<&str> = run.trace().nodes.iter().map(|lane| &*lane.name).collect();
        names.sort_by_key(|name| Reverse(name.len()));
        let mut rest = text.to_string();
        for name in names {
            rest = without_phrase(&rest, name);
        }

        let is_key = |mention: &Mention| {
            mention.is_id() && rest.starts_with(&format!("{} {}", mention.word, mention.value))
        };
        self.key = mentions(&rest).into_iter().find(is_key);
        self.add(mentions(&rest));
    }

    /// Makes a node part of the subject. This affects [`Subject::key`] and [`Subject::may_be_in`],
    /// but not which steps count as mentioning the subject.
    pub(crate) fn add_node(&mut self, run: &Run, node: u32) {
        self.node_names = vec![address(node), run.name(node).to_string()];
    }

    fn add(&mut self, mentions: impl IntoIterator<Item = Mention>) {
        for mention in mentions {
            if mention.is_id() {
                self.ids.insert(mention.value);
            } else {
                self.small_numbers.insert(mention);
            }
        }
    }

    /// Learns the words that the protocol uses for the subject. For example, if a step mentions
    /// `voucher 4` and removes a 4 from `stock`, then `stock 4` becomes part of the subject.
    pub(crate) fn learn_words(&mut self, contents: &[Content]) {
        for _ in 0..LEARNING_ROUNDS {
            for (candidate, confirmations) in self.candidate_words(contents) {
                let appearances = contents
                    .iter()
                    .filter(|content| content.mentions.contains(candidate))
                    .count();
                if confirmations * MAX_STEPS_PER_CONFIRMATION >= appearances {
                    self.small_numbers.insert(candidate.clone());
                }
            }
        }
    }

    /// Counts how often each unknown mention shares a step with a known mention of the same number.
    fn candidate_words<'c>(&self, contents: &'c [Content]) -> HashMap<&'c Mention, usize> {
        let is_known = |mention: &Mention| self.small_numbers.contains(mention);
        let mut counts = HashMap::new();
        for Content { mentions, .. } in contents {
            let distinctive = mentions.iter().filter(|mention| !mention.is_too_common());
            for known in distinctive.filter(|mention| is_known(mention)) {
                for other in mentions {
                    if other.value == known.value && !is_known(other) {
                        *counts.entry(other).or_default() += 1;
                    }
                }
            }
        }
        counts
    }

    /// Returns true if a step mentions any of the subject's values.
    pub(crate) fn is_in(&self, content: &Content) -> bool {
        self.has_id_in(content) || self.has_number_in(content)
    }

    /// Returns true if a step mentions one of the IDs, simple or compound.
    pub(crate) fn has_id_in(&self, content: &Content) -> bool {
        let is_id = |mention: &Mention| self.ids.contains(&mention.value);
        content.mentions.iter().any(is_id) || self.has_compound_id_in(&content.text)
    }

    /// Returns true if `text` contains one of the simple IDs.
    pub(crate) fn has_id_in_text(&self, text: &str) -> bool {
        mentions(text)
            .iter()
            .any(|mention| self.ids.contains(&mention.value))
    }

    fn has_number_in(&self, content: &Content) -> bool {
        let is_number = |mention| self.small_numbers.contains(mention);
        content.mentions.iter().any(is_number)
    }

    fn has_compound_id_in(&self, text: &str) -> bool {
        self.compound_ids.iter().any(|id| text.contains(id))
    }

    /// Returns true if a fragment of a value might be about the subject. This is more lenient than
    /// [`Subject::is_in`], because a fragment may have lost the word before its number.
    pub(crate) fn may_be_in(&self, item: &str) -> bool {
        mentions(item).iter().any(|mention| self.may_match(mention))
            || self.has_compound_id_in(item)
            || self.node_names.iter().any(|name| has_phrase(item, name))
    }

    /// Returns true if a key in the change's path, or an item that it adds or removes, might be
    /// about the subject.
    pub(crate) fn is_changed_by(&self, change: &Change) -> bool {
        // A counter passes through every small number, so matching one means nothing.
        let is_small_counter = |item: &str| {
            item.len() <= MAX_COUNTER_DIGITS && change.values().any(|value| value == item)
        };
        change.keys().any(|key| self.may_be_in(key))
            || change
                .differing_items()
                .into_iter()
                .any(|item| !is_small_counter(item) && self.may_be_in(item))
    }

    fn may_match(&self, mention: &Mention) -> bool {
        if self.ids.contains(&mention.value) || self.small_numbers.contains(mention) {
            return true;
        }
        if !mention.word.is_empty() {
            return false;
        }

        // A bare number has no word to compare, so go by its value alone.
        let has_same_value = |known: &Mention| known.value == mention.value;
        match &self.key {
            Some(key) => has_same_value(key),
            None => self.small_numbers.iter().any(has_same_value),
        }
    }
}

/// Returns the numbers, IDs and quoted strings in `text`.
pub(crate) fn values_in(text: &str) -> Vec<String> {
    mentions(text)
        .into_iter()
        .map(|mention| mention.value)
        .collect()
}

fn is_compound_id(value: &str) -> bool {
    parts(value).is_some_and(|parts| !parts.name.is_empty() && parts.items.len() > 1)
}
