//! Describes each event of a trace in an English sentence, and formats values for display.

use std::fmt::Debug;

use serde_json::Value;

use super::{Class, Event, Kind, Trace};
use crate::small::Map;
use crate::time::SimTime;

/// A field of a node's view that an event changed.
#[derive(Debug, Clone, PartialEq)]
pub struct ViewChange {
    /// The field's name.
    pub field: String,
    /// Its previous value, if that's known.
    pub before: Option<Value>,
    /// Its new value.
    pub now: Value,
}

/// Turns events into sentences. It has to see them in order, because a delivery refers to an
/// earlier send, and a change to an earlier value.
pub struct Narrator<'t> {
    trace: &'t Trace,
    /// The `Send` event of each message and duplicate, by ID.
    messages: Map<u64, &'t Event>,
    /// The label of each request, by ID.
    operations: Map<u64, &'t str>,
    views: Map<u32, Map<&'t str, &'t Value>>,
    booted: Vec<u32>,
}

impl<'t> Narrator<'t> {
    /// Creates a narrator at the start of `trace`.
    pub fn new(trace: &'t Trace) -> Self {
        Self {
            trace,
            messages: Map::new(),
            operations: Map::new(),
            views: Map::new(),
            booted: Vec::new(),
        }
    }

    /// Returns the sentence for each event of `trace`.
    pub fn sentences(trace: &Trace) -> Vec<String> {
        let mut narrator = Narrator::new(trace);
        trace
            .events
            .iter()
            .map(|event| narrator.tell(event).0)
            .collect()
    }

    /// Returns the sentence for the next event, and the changes to its node's view.
    pub fn tell(&mut self, event: &'t Event) -> (String, Vec<ViewChange>) {
        match (event.k, event.id) {
            (Kind::Send, Some(id)) => drop(self.messages.insert(id, event)),
            (Kind::Dup, Some(id)) => {
                if let Some(original) = event.of.and_then(|of| self.messages.get(&of).copied()) {
                    self.messages.insert(id, original);
                }
            }
            (Kind::Op, Some(id)) => drop(self.operations.insert(id, &event.m)),
            _ => {}
        }

        let sentence = self.sentence(event);
        (sentence, self.update_view(event))
    }

    /// Returns a node's display name.
    pub fn name(&self, id: u32) -> String {
        self.trace
            .nodes
            .iter()
            .find(|lane| lane.id == id)
            .map_or_else(|| format!("node {id}"), |lane| lane.name.clone())
    }

    fn update_view(&mut self, event: &'t Event) -> Vec<ViewChange> {
        let view = self.views.entry(event.n).or_default();
        if event.k == Kind::Crash {
            view.clear();
        }
        event
            .s
            .iter()
            .map(|(field, now)| ViewChange {
                field: field.clone(),
                before: view.insert(field, now).cloned(),
                now: now.clone(),
            })
            .collect()
    }

    fn sentence(&mut self, event: &Event) -> String {
        let who = capitalize(&self.name(event.n));
        let to = || {
            event
                .to
                .map_or_else(|| "nobody".to_owned(), |to| self.name(to))
        };
        let text = &event.m;

        match event.k {
            Kind::Send => match event.c {
                Some(Class::Request) => format!("{who} asks {}: “{text}”.", to()),
                Some(Class::Reply) => format!("{who} answers {}: “{text}”.", to()),
                Some(Class::Refusal) => format!("{who} refuses {}: “{text}”.", to()),
                Some(Class::Gossip) | None => format!("{who} tells {}: “{text}”.", to()),
            },
            Kind::Recv => match self.message(event.id) {
                Some(sent) => format!("{who} receives “{}” from {}.", sent.m, self.name(sent.n)),
                None => format!("{who} receives a message."),
            },
            Kind::Drop => match self.message(event.id) {
                Some(sent) => format!(
                    "The network loses “{}” from {} to {}.",
                    sent.m,
                    self.name(sent.n),
                    self.receiver_name(sent)
                ),
                None => format!("The network loses a message of {}.", self.name(event.n)),
            },
            Kind::Dup => match self.message(event.of) {
                Some(sent) => format!(
                    "The network copies “{}” from {} to {}: it will arrive once more.",
                    sent.m,
                    self.name(sent.n),
                    self.receiver_name(sent)
                ),
                None => format!("The network copies a message of {}.", self.name(event.n)),
            },
            Kind::Timer => format!("A timer of {} fires: {text}.", self.name(event.n)),
            Kind::Write => format!("{who} writes {text}; a crash could still lose it."),
            Kind::Sync => format!("{who} has the file {text} safely on disk."),
            Kind::Crash => format!(
                "{who} crashes{}",
                sentence_ending(text, "and loses what was not safely on disk")
            ),
            Kind::Up => self.boot_sentence(event, &who),
            Kind::Pause => format!(
                "{who} stands still{}",
                sentence_ending(text, "and does not notice")
            ),
            Kind::Resume => format!("{who} goes on, as if no time had passed."),
            Kind::Part => format!("The link from {} to {} is cut.", self.name(event.n), to()),
            Kind::Heal => format!(
                "The link from {} to {} carries messages again.",
                self.name(event.n),
                to()
            ),
            Kind::Clock => format!("The clock of {}: {text}.", self.name(event.n)),
            Kind::Note => format!("{who} notes: “{text}”."),
            Kind::Print => format!("{who} prints: {text}"),
            Kind::Set => format!("{who} starts the timer {text}."),
            Kind::Unset => format!("{who} stops the timer {text}."),
            Kind::Found => format!("{who} finds {text} on its disk."),
            Kind::Loss => format!("The crash {text}."),
            Kind::Op => format!("{who} is asked by its caller: “{text}”."),
            Kind::Ret => match event.id.and_then(|id| self.operations.get(&id)) {
                Some(asked) => format!("{who} answers its caller's “{asked}”: “{text}”."),
                None => format!("{who} answers its caller: “{text}”."),
            },
        }
    }

    fn boot_sentence(&mut self, event: &Event, who: &str) -> String {
        if self.booted.contains(&event.n) {
            return format!("{who} starts again, with what its disk kept.");
        }
        self.booted.push(event.n);
        format!("{who} starts.")
    }

    fn message(&self, id: Option<u64>) -> Option<&'t Event> {
        id.and_then(|id| self.messages.get(&id).copied())
    }

    fn receiver_name(&self, sent: &Event) -> String {
        sent.to
            .map_or_else(|| "nobody".to_owned(), |to| self.name(to))
    }
}

/// Returns everything that the nodes noted or printed, with one line per event.
pub(crate) fn notes(trace: &Trace) -> String {
    let mut narrator = Narrator::new(trace);
    let mut text = String::new();
    for event in &trace.events {
        let is_from_simulator = event.d.as_ref().is_some_and(|detail| detail.begins);
        if matches!(event.k, Kind::Note | Kind::Print) && !is_from_simulator {
            text += &format!("{:>12}  {}\n", clock_text(event.t), narrator.tell(event).0);
        }
    }
    text
}

fn sentence_ending(text: &str, otherwise: &str) -> String {
    if text.is_empty() {
        format!(" {otherwise}.")
    } else {
        format!(": {text}.")
    }
}

fn capitalize(name: &str) -> String {
    let mut chars = name.chars();
    chars
        .next()
        .map_or_default(|first| first.to_uppercase().chain(chars).collect())
}

/// Converts a value's `Debug` text to plain words. For example, `AddVoter(n4)` becomes
/// `add voter n4`.
pub fn in_words(value: &impl Debug) -> String {
    let mut text = String::new();
    for ch in format!("{value:?}").chars() {
        match ch {
            '(' => text.push(' '),
            ')' => {}
            _ if ch.is_uppercase() => {
                if text.ends_with(char::is_lowercase) {
                    text.push(' ');
                }
                text.extend(ch.to_lowercase());
            }
            _ => text.push(ch),
        }
    }
    text
}

/// Formats a time in milliseconds with three decimals, such as `402.500 ms` or `12004.000 ms`.
pub fn clock_text(micros: u64) -> String {
    SimTime(micros).to_string()
}

/// Formats a value from a node's view, without quotes and with a dash for `null`.
///
/// Inside a struct, every value but a string is prefixed with its field's name, as in
/// `job · A0 · token 33`. By convention, an integer in a field whose name ends with `until` is a
/// time on the node's own clock, in microseconds.
pub fn value_text(value: &Value) -> String {
    match value {
        Value::Null => "–".to_owned(),
        Value::String(text) => text.clone(),
        Value::Array(items) if items.is_empty() => "none".to_owned(),
        Value::Array(items) => items.iter().map(item_text).collect::<Vec<_>>().join("; "),
        Value::Object(fields) if fields.is_empty() => "none".to_owned(),
        Value::Object(fields) => {
            let fields: Vec<_> = fields
                .iter()
                .map(|(name, value)| field_text(name, value))
                .collect();
            fields.join(" · ")
        }
        Value::Bool(true) => "yes".to_owned(),
        Value::Bool(false) => "no".to_owned(),
        Value::Number(number) => number.to_string(),
    }
}

/// Formats an item of a list. A pair is assumed to be an entry of a map.
fn item_text(value: &Value) -> String {
    match value.as_array().map(Vec::as_slice) {
        Some([key, value]) => format!("{}: {}", value_text(key), value_text(value)),
        _ => value_text(value),
    }
}

pub(super) fn field_name(name: &str) -> String {
    name.replace('_', " ")
}

fn field_text(name: &str, value: &Value) -> String {
    let text = match value {
        Value::String(text) => return text.clone(),
        Value::Array(items) if items.len() > 1 => format!("[{}]", value_text(value)),
        Value::Object(fields) if !fields.is_empty() => format!("({})", value_text(value)),
        _ => match value.as_u64() {
            Some(micros) if name.ends_with("until") => {
                format!("{} on its clock", clock_text(micros))
            }
            _ => value_text(value),
        },
    };
    format!("{} {text}", field_name(name))
}
