//! [`Run`]: a trace as steps, with the messages and the calls that connect them.

mod authors;
mod build;
mod marks;
mod relations;

use crate::TraceFile;
use crate::facts::{EventId, HeldCall, Truncation};
use crate::format::{Change, Event, Kind, Trace, Violation};
use crate::words::{first_words, inner_variant, outer_variant};
use std::collections::{BTreeSet, HashMap, HashSet};
use std::ops::Range;
use std::sync::OnceLock;

/// A trace whose events are grouped into steps.
pub struct Run {
    /// The record, up to the violation.
    file: TraceFile,
    /// In order.
    pub(crate) steps: Vec<Step>,
    /// By their ids.
    pub(crate) messages: HashMap<u64, Message>,
    /// By their ids.
    pub(crate) calls: HashMap<u64, Call>,
    /// The nodes whose fields the trace has.
    pub(crate) nodes_with_fields: HashSet<u32>,
    /// The nodes whose fields hold times of a clock that is off.
    pub(crate) nodes_with_drift: HashSet<u32>,
    /// The kinds of messages that wrap several other kinds.
    envelopes: HashSet<String>,
    /// See [`Run::is_ever_saved`].
    saved_fields: OnceLock<BTreeSet<String>>,
}

/// One handler with its effects, one fault of a machine, or one change of the links.
#[derive(Default)]
pub(crate) struct Step {
    /// Indices of the trace's events. The first is its *head*.
    pub(crate) events: Vec<usize>,
    /// For a change of the links: those that are cut afterwards.
    pub(crate) cut_links: Option<Vec<(u32, u32)>>,
    /// The last earlier step that has changed the links.
    last_link_change: Option<usize>,
    /// Its vector clock: for each lane, the number of the last step there that has happened before it, or 0.
    pub(crate) clock: Vec<usize>,
    /// Whether its node had a pending timer before it or before its crash, and has none after it.
    pub(crate) ends_timers: bool,
    /// The numbers of the faults that show in it.
    pub(crate) faults: Vec<usize>,
    /// See [`Run::changes`].
    changes: OnceLock<Vec<Change>>,
}

/// The way of one message, or of one copy of it.
#[derive(Default)]
pub(crate) struct Message {
    /// The index of the event that sends it, or its original.
    pub(crate) send_event: usize,
    /// The step of that event.
    pub(crate) sent_in: usize,
    /// The step that receives it.
    pub(crate) received_in: Option<usize>,
    /// The index of the event that loses it.
    pub(crate) drop_event: Option<usize>,
    /// The ids of its copies.
    pub(crate) copies: Vec<u64>,
    /// Whether the network has made it from another message.
    pub(crate) is_copy: bool,
    /// Whether a fault has delayed it, or it has taken several times as long as most.
    pub(crate) is_late: bool,
}

impl Message {
    pub(crate) fn is_lost(&self) -> bool {
        self.drop_event.is_some()
    }

    pub(crate) fn is_late_or_copy(&self) -> bool {
        self.is_late || self.is_copy
    }
}

/// One try of an operation.
pub(crate) struct Call {
    /// The id of the operation's first call.
    pub(crate) first_try: u64,
    /// Which try it is, from 1.
    pub(crate) nth: usize,
    /// The step that receives it.
    pub(crate) asked_in: usize,
    /// The indices of the events that answer it.
    pub(crate) responses: Vec<usize>,
    /// The step of the last answer.
    pub(crate) answered_in: Option<usize>,
}

impl Run {
    /// The trace and its facts, up to the violation.
    pub fn file(&self) -> &TraceFile {
        &self.file
    }

    /// The trace, up to the violation.
    pub fn trace(&self) -> &Trace {
        &self.file.trace
    }

    /// The number of its steps.
    pub fn length(&self) -> usize {
        self.steps.len()
    }

    /// How many events of the trace have happened after the step with this number; `None` if there is no such step.
    pub fn events_until(&self, number: usize) -> Option<usize> {
        let step = self.step_with_number(number)?;
        Some(self.steps[step].events.last()? + 1)
    }

    pub(crate) fn step_with_number(&self, number: usize) -> Option<usize> {
        number.checked_sub(1).filter(|step| *step < self.length())
    }

    pub(crate) fn all_steps(&self) -> Range<usize> {
        0..self.length()
    }

    pub(crate) fn violation(&self) -> Option<&Violation> {
        self.trace().violation.as_ref()
    }

    /// Whether it has failed by a budget or an overload.
    pub(crate) fn is_about_load(&self) -> bool {
        self.violation()
            .is_some_and(|violation| violation.is_about_load)
    }

    /// Whether one node is wrong about another.
    pub(crate) fn is_about_news(&self) -> bool {
        self.violation().is_some_and(|it| it.is_about_news)
    }

    /// Whether the verdict is about news, or names a duration.
    pub(crate) fn is_about_time(&self) -> bool {
        let has_unit = |it: &Violation| {
            ["ms", "s"]
                .iter()
                .any(|unit| it.message.split([' ', ',']).any(|word| word == *unit))
        };
        self.violation()
            .is_some_and(|it| it.is_about_news || has_unit(it))
    }

    /// The calls that have reached a paused node, and that it has never handled.
    pub(crate) fn unhandled_calls(&self) -> impl Iterator<Item = &HeldCall> {
        let held = self.file.facts.held_calls.iter();
        held.filter(|call| !self.calls.contains_key(&call.id))
    }

    pub(crate) fn event(&self, index: usize) -> &Event {
        &self.trace().events[index]
    }

    pub(crate) fn events(&self, step: usize) -> impl Iterator<Item = &Event> + Clone {
        self.steps[step]
            .events
            .iter()
            .map(|index| self.event(*index))
    }

    pub(crate) fn events_of_kind(&self, step: usize, kind: Kind) -> impl Iterator<Item = &Event> {
        self.events(step).filter(move |event| event.kind() == kind)
    }

    pub(crate) fn has(&self, step: usize, kind: Kind) -> bool {
        self.events_of_kind(step, kind).next().is_some()
    }

    /// The step's first event.
    pub(crate) fn head(&self, step: usize) -> &Event {
        self.event(self.steps[step].events[0])
    }

    /// The id of the step's node. A change of the links has none.
    pub(crate) fn node(&self, step: usize) -> Option<u32> {
        let head = self.head(step);
        (!head.changes_link()).then_some(head.node())
    }

    /// The index of the step's node among the lanes.
    pub(crate) fn lane(&self, step: usize) -> Option<usize> {
        let node = self.node(step)?;
        self.trace().nodes.iter().position(|lane| lane.id == node)
    }

    /// Whether the step is a fault of a machine or of the links, the end of such a fault, or a first start.
    pub(crate) fn is_fault_or_start(&self, step: usize) -> bool {
        use Kind::{Clock, Crash, Heal, Part, Pause, Resume, Up};
        let kind = self.head(step).kind();
        matches!(kind, Crash | Up | Pause | Resume | Part | Heal | Clock)
    }

    /// Whether the step changes its node's fields, its view or a file. Saving the same value again changes nothing.
    pub(crate) fn changes_state(&self, step: usize) -> bool {
        let head = self.head(step);
        let changes_file = |write: &Event| !write.details().is_save || !write.changes().is_empty();
        !head.changes().is_empty()
            || !head.view_changes().is_empty()
            || self.events_of_kind(step, Kind::Write).any(changes_file)
    }

    /// Whether the lab has chosen one of the step's events for the story.
    pub(crate) fn is_chosen_by_lab(&self, step: usize) -> bool {
        self.events(step).any(|event| event.details().chosen)
    }

    pub(crate) fn has_chosen_steps(&self) -> bool {
        self.all_steps().any(|step| self.is_chosen_by_lab(step))
    }

    /// The message that an event sends or receives.
    pub(crate) fn message(&self, event: &Event) -> Option<&Message> {
        match event.kind() {
            Kind::Send | Kind::Recv => self.messages.get(&event.id?),
            _ => None,
        }
    }

    /// The event that has the text of this one: for a receipt, that is the sending.
    pub(crate) fn source<'r>(&'r self, event: &'r Event) -> &'r Event {
        self.message(event)
            .map_or(event, |message| self.event(message.send_event))
    }

    /// The step that has sent the message which this step handles.
    pub(crate) fn cause(&self, step: usize) -> Option<usize> {
        let head = self.head(step);
        match head.kind() {
            Kind::Recv => Some(self.message(head)?.sent_in),
            _ => None,
        }
    }

    /// Whether the node has effects, and all come from a folder `given`. A learner cannot change such a node.
    pub(crate) fn is_provided_node(&self, node: u32) -> bool {
        let own = self.trace().events.iter().filter(|it| it.node() == node);
        let mut places = own
            .map(|it| &it.details().at)
            .filter(|it| !it.is_empty())
            .peekable();
        places.peek().is_some() && places.all(|at| at.split(['/', '\\']).any(|it| it == "given"))
    }

    /// The event in which a call is asked.
    pub(crate) fn request(&self, call: Option<u64>) -> Option<&Event> {
        let call = self.calls.get(&call?)?;
        Some(self.head(call.asked_in))
    }

    /// The step of an event. What the network does to a message counts for the step before.
    pub(crate) fn step_of_event(&self, kind: Kind, id: EventId) -> Option<usize> {
        let events = self.trace().events.iter().enumerate();
        let mut alike =
            events.filter(|(_, it)| (it.kind(), it.time(), it.node()) == (kind, id.time, id.node));
        let (index, _) = alike.nth(id.nth)?;
        self.steps
            .partition_point(|step| step.events[0] <= index)
            .checked_sub(1)
    }

    /// Whether the step is a planned switch-off, which the trace records as a crash.
    pub(crate) fn is_retirement(&self, step: usize) -> bool {
        let mut retirements = self.file.facts.retirements.iter();
        retirements.any(|id| self.step_of_event(Kind::Crash, *id) == Some(step))
    }

    /// What the write with this index truncates, if it does.
    pub(crate) fn truncation(&self, write: usize) -> Option<&Truncation> {
        let id = EventId::of(self.event(write), self.trace().events[..write].iter());
        let truncations = &self.file.facts.truncations;
        truncations.iter().find(|truncation| truncation.event == id)
    }

    /// The kind of a message, an operation, an answer or a timer, without its values: `Prepare`, `Reply Booked`, `not swapped`.
    pub(crate) fn label_kind(&self, text: &str) -> String {
        if !text.starts_with(char::is_uppercase) {
            return first_words(text);
        }
        let outer = outer_variant(text);
        if self.envelopes.contains(outer)
            && let Some(inner) = inner_variant(text)
        {
            return format!("{outer} {inner}");
        }
        outer.to_string()
    }

    pub(crate) fn name(&self, node: u32) -> &str {
        let lane = self.trace().nodes.iter().find(|lane| lane.id == node);
        lane.map_or("an unknown node", |lane| &lane.name)
    }
}
