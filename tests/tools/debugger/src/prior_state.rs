//! The fields that a node could have decided by, such as its own term.

use crate::change::{child_path, entries, is_empty_value, is_within, keys_of};
use crate::format::Kind;
use crate::parts::parts;
use crate::run::Run;
use crate::state::fields_after;
use crate::words::{address, has_local_time, has_phrase, is_address, outer_variant, parse_pair};

/// A map with more bytes says little unless one of its entries is meant.
const SMALL: usize = 40;

/// What the field calls the number with which a design wraps all its messages, as in `Msg(3, Vote)`.
const GENERATIONS: [&str; 5] = ["term", "current_term", "epoch", "view", "view.number"];

/// A part of a node or of a message.
#[derive(Clone)]
pub(crate) struct Part {
    pub(crate) path: String,
    pub(crate) value: String,
}

impl Part {
    fn name(&self) -> &str {
        self.path.rsplit('.').next().unwrap_or_default()
    }

    fn is_generation(&self) -> bool {
        GENERATIONS
            .iter()
            .any(|it| self.name() == *it || self.path == *it)
    }

    /// Whether both are numbers of one name, or pairs of one type such as `Ballot`.
    fn is_like(&self, sent: &Part) -> bool {
        match (parse_pair(&self.value), parse_pair(&sent.value)) {
            (None, None) if sent.path.is_empty() || sent.is_generation() => self.is_generation(),
            (None, None) => {
                self.name() == sent.name()
                    || self.path.ends_with(&format!("{}.number", sent.name()))
            }
            _ => outer_variant(&self.value) == outer_variant(&sent.value),
        }
    }

    fn order(&self) -> Option<[u64; 2]> {
        // A term may print as `t3`, and an index as `#3`.
        let number = self.value.trim_start_matches(['t', '#']);
        parse_pair(&self.value).or_else(|| Some([number.parse().ok()?, 0]))
    }

    /// Its numbers and pairs, outside of collections.
    fn numbers(&self) -> Vec<Part> {
        let mut numbers = Vec::from_iter(self.order().map(|_| self.clone()));
        let is_record = parts(&self.value).is_some_and(|it| it.open == b'(' || !it.name.is_empty());
        if is_record {
            numbers.extend(self.parts().iter().flat_map(Part::numbers));
        }
        numbers
    }

    /// Its fields, entries or items.
    fn parts(&self) -> Vec<Part> {
        let Some(whole) = parts(&self.value) else {
            return Vec::new();
        };
        let part = |path, value: &str| Part {
            path,
            value: value.into(),
        };
        match entries(&whole.items) {
            Some(all) => all
                .iter()
                .map(|(key, it)| part(child_path(&self.path, whole.name, key), it))
                .collect(),
            None => whole
                .items
                .iter()
                .map(|it| part(self.path.clone(), it))
                .collect(),
        }
    }
}

/// The fields of a node before a step, and the numbers in the step's input.
pub(crate) struct PriorState<'r> {
    run: &'r Run,
    step: usize,
    /// Whether the verdict has a key, so that the entries of other keys do not matter.
    has_key: bool,
    node: Part,
    sent: Vec<Part>,
    /// Of a map, only the entry for the step's key or sender, if it has one.
    own: Vec<Part>,
}

impl<'r> PriorState<'r> {
    /// `key` is that of the verdict.
    pub(crate) fn before(run: &'r Run, step: usize, key: Option<&str>) -> Self {
        let whole = |value: &str| Part {
            path: String::new(),
            value: value.into(),
        };
        let source = run.source(run.head(step));
        let sent = whole(source.full_text()).numbers();
        let node = whole(&fields_after(
            run,
            run.head(step).node(),
            step.saturating_sub(1),
        ));
        // An unnamed first number is the key, as in `Prepare(4, …)`, unless the design has generations.
        let names = |key: &&str| match sent.first() {
            _ if run.is_fault_or_start(step) || run.is_about_news() => true,
            Some(first) if first.path.is_empty() => {
                first.value == *key && !node.numbers().iter().any(Part::is_generation)
            }
            _ => sent
                .iter()
                .any(|it| it.value == *key && !it.is_generation()),
        };
        let mut keys = Vec::from_iter(key.filter(names).map(String::from));
        keys.extend(run.cause(step).map(|_| address(source.node())));
        let mut prior_state = PriorState {
            run,
            step,
            has_key: key.is_some(),
            node: node.clone(),
            sent,
            own: Vec::new(),
        };
        prior_state.add(node, &keys);
        prior_state
    }

    fn add(&mut self, part: Part, keys: &[String]) {
        let has_key = |it: &&Part| {
            keys.iter()
                .any(|key| it.path.ends_with(&format!("[{key}]")))
        };
        let inner = part.parts();
        if part.value.starts_with('{') {
            let entry = inner.iter().find(has_key);
            self.own.push(entry.cloned().unwrap_or(part));
        } else if part.path.is_empty()
            || (part.value.ends_with('}') && part.order().is_none() && !self.is_role(&part))
        {
            inner.into_iter().for_each(|it| self.add(it, keys));
        } else {
            self.own.push(part);
        }
    }

    fn is_role(&self, part: &Part) -> bool {
        let mut changes = self
            .run
            .earlier_steps(self.step)
            .flat_map(|it| self.run.changes(it));
        changes.any(|it| it.path == part.path && it.switches_variant())
    }

    /// The field that is ahead of the message's first number with a like. Unless the message is old, no such field may agree with it.
    pub(crate) fn ahead(&self) -> Option<Part> {
        let message = self.run.message(self.run.head(self.step))?;
        // A node in two roles has an entry for each.
        let changes = self.run.changes(self.step);
        let is_used = |part: &&Part| {
            !part.path.ends_with(']') || changes.iter().any(|it| it.touches(&part.path))
        };
        let mut own = Vec::from_iter(self.own.iter().filter(is_used).flat_map(Part::numbers));
        // Both ends of a link have counters with the same names.
        own.retain(|part| {
            !keys_of(&part.path).any(is_address) || changes.iter().any(|it| it.touches(&part.path))
        });
        let sent = self.sent.iter().enumerate();
        // Only a number that begins the message can be told without a name.
        let text = self.run.input(self.step).2;
        let is_leading = text.split(',').next().is_some_and(|it| {
            it.rsplit('(')
                .next()
                .is_some_and(|it| it.parse::<u64>().is_ok())
        });
        let mut named = sent.filter(|(nth, it)| {
            (*nth == 0 && is_leading) || !it.path.is_empty() || parse_pair(&it.value).is_some()
        });
        // A reply to an earlier request is not outdated.
        let (_, sent) = named
            .find(|(_, sent)| sent.name() != "request" && own.iter().any(|it| it.is_like(sent)))?;
        let likes = || own.iter().filter(|it| it.is_like(sent));
        let ahead = likes().rfind(|it| it.order() > sent.order());
        ahead
            .filter(|_| message.is_late_or_copy() || likes().all(|it| it.order() != sent.order()))
            .cloned()
    }

    /// The entries for the step's key or sender.
    pub(crate) fn entries(&self) -> Vec<Part> {
        let mut entries = self.telling();
        entries.retain(|it| keys_of(&it.path).next().is_some());
        entries
    }

    /// Those entries, and then the fields that have changed last. A number that the message repeats says nothing.
    pub(crate) fn telling(&self) -> Vec<Part> {
        let run = self.run;
        let is_asked = run.head(self.step).kind() == Kind::Op;
        let mut ranked = Vec::new();
        for part in &self.own {
            let is_entry = keys_of(&part.path).next().is_some();
            let is_reported = run
                .events_of_kind(self.step, Kind::Send)
                .any(|it| has_phrase(it.label(), part.name()));
            let is_repeated = self
                .sent
                .iter()
                .any(|it| it.value == part.value && part.is_like(it));
            let is_bulk = !is_entry
                && part.value.starts_with('{')
                && (part.value.len() > SMALL
                    || (self.has_key && part.value[1..].starts_with(char::is_numeric)));
            let last_change = run
                .earlier_steps(self.step)
                .enumerate()
                .find_map(|(age, step)| {
                    Some((
                        age,
                        run.changes(step).iter().find(|it| it.touches(&part.path))?,
                    ))
                });
            let is_routine = last_change.is_some_and(|(_, it)| it.is_about_calls())
                && !part.value.starts_with(char::is_uppercase);
            let counts_requests = part.name().ends_with("request") && part.order().is_some();
            if is_repeated
                || counts_requests
                || is_bulk
                || is_routine
                || (last_change.is_none()
                    && !is_entry
                    && !(is_reported && is_empty_value(&part.value)))
            {
                continue;
            }
            let is_first = is_entry || (is_asked && (part.is_generation() || self.is_role(part)));
            let is_last =
                part.value == "{}" || (has_local_time(&part.value) && !run.is_about_time());
            let rank = (
                !is_first,
                is_last,
                !is_entry,
                last_change.map(|(age, _)| age),
            );
            ranked.push((rank, part));
        }
        ranked.sort_by_key(|(rank, _)| *rank);
        ranked.into_iter().map(|(_, part)| part.clone()).collect()
    }

    /// The node's field with the same type as this struct.
    pub(crate) fn field_like(&self, value: &str) -> Option<Part> {
        // A variant for the node's role may be around its struct.
        let inner = |part: &Part| part.parts().pop().filter(|it| it.path.is_empty());
        let node = std::iter::successors(Some(self.node.clone()), inner).last()?;
        let mut fields = node.parts().into_iter();
        fields.find(|it| outer_variant(&it.value) == outer_variant(value))
    }

    pub(crate) fn at(&self, path: &str) -> Option<Part> {
        let inner = |part: &Part| {
            part.parts()
                .into_iter()
                .find(|it| is_within(path, &it.path))
        };
        std::iter::successors(Some(self.node.clone()), inner).find(|it| it.path == path)
    }
}
