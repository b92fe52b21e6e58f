//! [`Subject`]: the values that a verdict is about, such as trip 2082, and whether a step names one of them.
//!
//! No design is known, so this compares texts. A large number or a compound id means the same wherever it stands. A small number
//! counts only after certain words: `voucher 4` is in `vouchers: [3, 4]`, and not in `round: 4`.

mod content;
mod mention;

pub(crate) use content::Content;

use crate::format::Change;
use crate::parts::{entry, parts};
use crate::run::Run;
use crate::words::{address, has_phrase, values_of, without_phrase};
use mention::{Mention, mentions};
use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};

/// How often the words that were learnt are used to learn further ones.
const LEARNING_ROUNDS: usize = 2;
/// A word is only learned if at least one in this many of its steps also has a known word.
const MAX_STEPS_PER_CONFIRMATION: usize = 4;

/// The ids and small numbers that a verdict is about.
#[derive(Default)]
pub(crate) struct Subject {
    /// Large numbers and quoted texts.
    ids: HashSet<String>,
    /// Ids of several parts: `Id(3, 7)`.
    compound_ids: HashSet<String>,
    /// The other values, each with a word after which it counts.
    small_numbers: HashSet<Mention>,
    /// What the operations work on: their first small number with a name, such as `key: 3`, or else the id that begins the verdict.
    key: Option<Mention>,
    /// The address and the name of the node that a [`Claim`](crate::look::Claim) is about.
    node_names: Vec<String>,
}

impl Subject {
    /// Adds the values of an operation, and takes its key.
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

    /// The key under which a node may keep the subject.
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

    /// Adds the values of an operation, or of a short answer.
    pub(crate) fn add_value(&mut self, text: &str) {
        let mut rest = text.to_string();
        for value in values_of(text).filter(|value| is_compound_id(value)) {
            self.compound_ids.insert(value.to_string());
            // The small parts of a compound id mean nothing by themselves.
            self.add(mentions(value).into_iter().filter(Mention::is_id));
            rest = rest.replace(value, "");
        }
        self.add(mentions(&rest));
    }

    /// Adds the values of a verdict or of a filter. The number in a node's name is no value.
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

    /// Adds a node. This decides which items of a long value are shown, and not which steps.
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

    /// Learns the design's words for the subject. A step that names `voucher 4` and removes a 4 from `stock` adds the word `stock`.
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

    /// Whether a step names any of the values.
    pub(crate) fn is_in(&self, content: &Content) -> bool {
        self.has_id_in(content) || self.has_number_in(content)
    }

    /// Whether a step names one of the ids.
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

    /// Whether an item of a collection may be about the subject.
    pub(crate) fn may_be_in(&self, item: &str) -> bool {
        mentions(item).iter().any(|mention| self.may_match(mention))
            || self.has_compound_id_in(item)
            || self.node_names.iter().any(|name| has_phrase(item, name))
    }

    /// Whether a key on the change's path, or an item that it adds or removes, may be about the subject.
    pub(crate) fn is_changed_by(&self, change: &Change) -> bool {
        // A counter passes through every small number, so matching one means nothing.
        let is_small_counter =
            |item: &str| item.len() <= 2 && change.values().any(|value| value == item);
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

/// The numbers and the quoted texts of a value.
pub(crate) fn values_in(text: &str) -> Vec<String> {
    mentions(text)
        .into_iter()
        .map(|mention| mention.value)
        .collect()
}

fn is_compound_id(value: &str) -> bool {
    parts(value).is_some_and(|parts| !parts.name.is_empty() && parts.items.len() > 1)
}
