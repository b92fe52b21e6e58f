//! Reconstructs a node's fields just before a step, and guesses which of them the step's decision
//! should have depended on.
//!
//! For example, if a node with `term: 5` accepts `Append { term: 4 }`, then `term` is the field
//! that shows the mistake. We only have `Debug` text to go on, so a field is matched with a value
//! in the message by its name or by its type's name.

use crate::change::ChangeExt;
use crate::change::{child_path, entries, is_empty_value, is_within, keys_of};
use crate::format::{Change, Kind};
use crate::run::Run;
use crate::state::fields_after;
use crate::words::{address, has_local_time, has_phrase, is_address, outer_variant, parse_pair};
use sim_trace::parts::parts;
use std::iter::successors;

/// A map with more text than this isn't worth showing as a whole.
const MAX_MAP_BYTES: usize = 40;

/// The usual names for a *generation*: a number that a protocol attaches to all of its messages,
/// like the 3 in `Msg(3, Vote)`.
const GENERATION_NAMES: [&str; 5] = ["term", "current_term", "epoch", "view", "view.number"];

/// A value inside a node or a message.
#[derive(Clone)]
pub(crate) struct Part {
    /// Its location, such as `slots[4].promised`. An item of a tuple or a list has its parent's
    /// path, so the path is empty if no named field leads to the value.
    pub(crate) path: String,
    /// Its `Debug` text.
    pub(crate) value: String,
}

impl Part {
    fn new(path: impl Into<String>, value: impl Into<String>) -> Part {
        Part {
            path: path.into(),
            value: value.into(),
        }
    }

    fn name(&self) -> &str {
        self.path.rsplit('.').next().unwrap_or_default()
    }

    /// Returns true if this is, or lies inside, a map's entry, like `slots[4].promised`.
    fn is_entry(&self) -> bool {
        keys_of(&self.path).next().is_some()
    }

    fn is_map_or_set(&self) -> bool {
        self.value.starts_with('{')
    }

    fn is_generation(&self) -> bool {
        GENERATION_NAMES.contains(&self.name()) || GENERATION_NAMES.contains(&self.path.as_str())
    }

    /// Returns true if this field and a value in a message measure the same thing: they're pairs of
    /// the same type (such as `Ballot`), generations, or numbers with the same name.
    fn corresponds_to(&self, received: &Part) -> bool {
        if parse_pair(&self.value).is_some() || parse_pair(&received.value).is_some() {
            outer_variant(&self.value) == outer_variant(&received.value)
        } else if received.path.is_empty() || received.is_generation() {
            self.is_generation()
        } else {
            let name = received.name();
            self.name() == name || self.path.ends_with(&format!("{name}.number"))
        }
    }

    /// Parses a number or a pair into a form that can be compared.
    fn ordinal(&self) -> Option<[u64; 2]> {
        // A term may print as `t3`, and an index as `#3`.
        let number = self.value.trim_start_matches(['t', '#']);
        parse_pair(&self.value).or_else(|| Some([number.parse().ok()?, 0]))
    }

    /// Returns all the numbers and pairs in this value, except for those inside collections.
    fn numbers(&self) -> Vec<Part> {
        let mut numbers = Vec::new();
        if self.ordinal().is_some() {
            numbers.push(self.clone());
        }
        let is_tuple_or_struct =
            parts(&self.value).is_some_and(|value| value.open == b'(' || !value.name.is_empty());
        if is_tuple_or_struct {
            numbers.extend(self.children().iter().flat_map(Part::numbers));
        }
        numbers
    }

    /// Returns the fields, entries or items directly inside this value.
    fn children(&self) -> Vec<Part> {
        let Some(parsed) = parts(&self.value) else {
            return Vec::new();
        };
        match entries(&parsed.items) {
            Some(entries) => entries
                .into_iter()
                .map(|(key, value)| Part::new(child_path(&self.path, parsed.name, key), value))
                .collect(),
            None => parsed
                .items
                .into_iter()
                .map(|item| Part::new(&self.path, item))
                .collect(),
        }
    }
}

/// A node's fields before a step, together with the numbers in that step's input.
pub(crate) struct PriorState<'r> {
    run: &'r Run,
    step: usize,
    /// The failure is about one key, so the entries for other keys don't matter.
    has_key: bool,
    /// The whole node.
    node: Part,
    /// The numbers and pairs in the step's input.
    received: Vec<Part>,
    /// The node's fields, with nested structs flattened. If a map has an entry for the step's key
    /// or sender, that entry takes the map's place.
    fields: Vec<Part>,
}

impl<'r> PriorState<'r> {
    /// Reconstructs the state before `step`. `key` is the key that the failure is about, if any.
    pub(crate) fn before(run: &'r Run, step: usize, key: Option<&str>) -> Self {
        let head = run.head(step);
        let input = run.source(head);
        let mut state = PriorState {
            run,
            step,
            has_key: key.is_some(),
            node: Part::new("", fields_after(run, head.node(), step.saturating_sub(1))),
            received: Part::new("", input.full_text()).numbers(),
            fields: Vec::new(),
        };

        let mut keys = Vec::new();
        keys.extend(key.filter(|key| state.is_about_key(key)).map(String::from));
        if run.cause(step).is_some() {
            keys.push(address(input.node()));
        }
        state.add_fields(state.node.clone(), &keys);
        state
    }

    /// Returns true if the node's entry for `key` is relevant, which usually means that the step's
    /// input has that key.
    fn is_about_key(&self, key: &str) -> bool {
        if self.run.is_fault_or_start(self.step) || self.run.is_about_wrong_claim() {
            return true;
        }
        match self.received.first() {
            // An unnamed first number, as in `Prepare(4, …)`, is a key unless it's a generation.
            Some(first) if first.path.is_empty() => {
                first.value == key && !self.node.numbers().iter().any(Part::is_generation)
            }
            _ => self
                .received
                .iter()
                .any(|number| number.value == key && !number.is_generation()),
        }
    }

    /// Flattens `part` into `self.fields`, narrowing each map to its entry for one of `keys`.
    fn add_fields(&mut self, part: Part, keys: &[String]) {
        let has_key = |entry: &Part| {
            keys.iter()
                .any(|key| entry.path.ends_with(&format!("[{key}]")))
        };
        let is_plain_struct =
            || part.value.ends_with('}') && part.ordinal().is_none() && !self.is_role(&part);

        if part.is_map_or_set() {
            let entry = part.children().into_iter().find(has_key);
            self.fields.push(entry.unwrap_or(part));
        } else if part.path.is_empty() || is_plain_struct() {
            for child in part.children() {
                self.add_fields(child, keys);
            }
        } else {
            self.fields.push(part);
        }
    }

    /// Returns true if `field` is an enum that has changed its variant before.
    fn is_role(&self, field: &Part) -> bool {
        self.run
            .earlier_steps(self.step)
            .flat_map(|step| self.run.changes(step))
            .any(|change| change.path == field.path && change.switches_variant())
    }

    /// Finds a field that shows the step's message to be outdated, such as a higher term. Only the
    /// first number in the message that has a corresponding field is compared.
    pub(crate) fn newer_than_message(&self) -> Option<Part> {
        let message = self.run.message(self.run.head(self.step))?;
        let mut ours = self.comparable_numbers();
        let theirs = self
            .identifiable_numbers()
            // A reply to an earlier request isn't outdated.
            .filter(|number| number.name() != "request")
            .find(|number| ours.iter().any(|field| field.corresponds_to(number)))?;
        ours.retain(|field| field.corresponds_to(theirs));

        // A message that arrived on time is current if it agrees with any of these fields.
        let agrees = ours.iter().any(|field| field.ordinal() == theirs.ordinal());
        if agrees && !message.is_late_or_copy() {
            return None;
        }
        ours.into_iter()
            .rfind(|field| field.ordinal() > theirs.ordinal())
    }

    /// Returns the node's numbers that it makes sense to compare the message with.
    fn comparable_numbers(&self) -> Vec<Part> {
        let is_changed = |part: &Part| self.run.touches(self.step, &part.path);
        self.fields
            .iter()
            // A node that plays two roles has an entry for each, so only take the one in use.
            .filter(|field| !field.path.ends_with(']') || is_changed(field))
            .flat_map(Part::numbers)
            // Both ends of a link have counters with the same names.
            .filter(|number| !keys_of(&number.path).any(is_address) || is_changed(number))
            .collect()
    }

    /// Returns the message's numbers whose meaning we can guess: named fields, pairs, and a number
    /// at the very start, as in `Msg(3, Vote)`.
    fn identifiable_numbers(&self) -> impl Iterator<Item = &Part> {
        let label = self.run.input(self.step).label;
        let before_comma = label.split(',').next().unwrap_or_default();
        let first_argument = before_comma.rsplit('(').next().unwrap_or_default();
        let starts_with_number = first_argument.parse::<u64>().is_ok();

        self.received
            .iter()
            .enumerate()
            .filter(move |&(index, number)| {
                (index == 0 && starts_with_number)
                    || !number.path.is_empty()
                    || parse_pair(&number.value).is_some()
            })
            .map(|(_, number)| number)
    }

    /// Returns the map entries for the step's key or sender, best first.
    pub(crate) fn entries(&self) -> Vec<Part> {
        self.relevant_fields()
            .into_iter()
            .filter(Part::is_entry)
            .collect()
    }

    /// Returns the fields that could explain the step, best first. Roughly, those are the entries
    /// for its key or sender, and then the fields that changed most recently.
    pub(crate) fn relevant_fields(&self) -> Vec<Part> {
        let is_request = self.run.kind(self.step) == Kind::Op;
        let mut ranked = Vec::new();
        for field in &self.fields {
            let (age, last_change) = self.last_change(field).unzip();
            if self.is_noise(field, last_change) {
                continue;
            }

            let is_preferred =
                field.is_entry() || (is_request && (field.is_generation() || self.is_role(field)));
            let is_dull =
                field.value == "{}" || (has_local_time(&field.value) && !self.run.is_about_time());
            ranked.push(((!is_preferred, is_dull, !field.is_entry(), age), field));
        }

        ranked.sort_by_key(|(rank, _)| *rank);
        ranked.into_iter().map(|(_, field)| field.clone()).collect()
    }

    /// Returns how many of the node's steps ago `field` last changed, and that change.
    fn last_change(&self, field: &Part) -> Option<(usize, &'r Change)> {
        let run = self.run;
        let touches_field = |change: &&Change| change.touches(&field.path);
        run.earlier_steps(self.step)
            .enumerate()
            .find_map(|(age, step)| Some((age, run.changes(step).iter().find(touches_field)?)))
    }

    /// Returns true if showing `field` wouldn't tell a reader anything about the step.
    fn is_noise(&self, field: &Part, last_change: Option<&Change>) -> bool {
        let value = &field.value;
        let repeats_input = self
            .received
            .iter()
            .any(|number| number.value == *value && field.corresponds_to(number));
        let counts_requests = field.name().ends_with("request") && field.ordinal().is_some();
        let has_other_keys = || self.has_key && value[1..].starts_with(char::is_numeric);
        let is_unrelated_map = !field.is_entry()
            && field.is_map_or_set()
            && (value.len() > MAX_MAP_BYTES || has_other_keys());
        let tracks_clients = last_change.is_some_and(Change::is_about_calls)
            && !value.starts_with(char::is_uppercase);

        // A field that never changed still matters if the node tells a peer that it's empty.
        let is_reported_empty = is_empty_value(value)
            && self
                .run
                .sends(self.step)
                .any(|send| has_phrase(send.label(), field.name()));
        let is_constant = last_change.is_none() && !field.is_entry() && !is_reported_empty;

        repeats_input || counts_requests || is_unrelated_map || tracks_clients || is_constant
    }

    /// Finds the node's top-level field that has the same type as the struct `value`.
    pub(crate) fn field_with_type_of(&self, value: &str) -> Option<Part> {
        // The node's struct may be wrapped in a variant for its role: `Server(Node { … })`.
        let unwrap = |part: &Part| part.children().pop().filter(|child| child.path.is_empty());
        let node = successors(Some(self.node.clone()), unwrap).last()?;
        node.children()
            .into_iter()
            .find(|field| outer_variant(&field.value) == outer_variant(value))
    }

    /// Looks up the value at `path`.
    pub(crate) fn at(&self, path: &str) -> Option<Part> {
        let descend = |part: &Part| {
            part.children()
                .into_iter()
                .find(|child| is_within(path, &child.path))
        };
        successors(Some(self.node.clone()), descend).find(|part| part.path == path)
    }
}
