//! [`Run`]: a trace as steps, with the messages and the calls that connect them.

mod authors;
mod build;
mod marks;
mod relations;
mod violation;

pub(crate) use violation::Claim;
pub use violation::name_of;

use crate::TraceFile;
use crate::facts::{EventId, HeldCall, Truncation};
use crate::format::{Change, Event, Kind, Trace};
use crate::words::{first_words, inner_variant, outer_variant};
use std::collections::{BTreeSet, HashMap, HashSet};
use std::ops::Range;
use std::sync::OnceLock;

/// A trace whose events are grouped into steps.
pub struct Run {
    /// The record, up to the violation.
    file: TraceFile,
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
    /// Which try this is, counting from 1.
    pub(crate) try_number: usize,
    /// The step in which the node received the call.
    pub(crate) asked_in: usize,
    /// The indices of the events that answer it.
    pub(crate) responses: Vec<usize>,
    /// The step of the last answer.
    pub(crate) answered_in: Option<usize>,
}

/// The message, request or timer that a step handles.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Input<'r> {
    pub(crate) node: u32,
    /// Equal to `node` if the input isn't a message.
    pub(crate) sender: u32,
    pub(crate) label: &'r str,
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

    /// Converts a number that a reader sees, which counts from 1, to a step index.
    pub(crate) fn step_with_number(&self, number: usize) -> Option<usize> {
        number.checked_sub(1).filter(|step| *step < self.length())
    }

    pub(crate) fn all_steps(&self) -> Range<usize> {
        0..self.length()
    }

    /// Returns true if the run has no seed, because a script or the explorer drove it.
    pub(crate) fn is_scripted(&self) -> bool {
        self.trace().seed.is_none()
    }

    /// Returns how many faults the trace lists. A script's faults aren't listed.
    pub(crate) fn fault_count(&self) -> usize {
        self.trace().faults.len()
    }

    /// Returns the calls that reached a paused node and were never handled.
    pub(crate) fn unhandled_calls(&self) -> impl Iterator<Item = &HeldCall> {
        self.file
            .facts
            .held_calls
            .iter()
            .filter(|call| !self.calls.contains_key(&call.id))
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

    pub(crate) fn sends(&self, step: usize) -> impl Iterator<Item = &Event> {
        self.events_of_kind(step, Kind::Send)
    }

    /// Returns true if the step responds to a client.
    pub(crate) fn responds(&self, step: usize) -> bool {
        self.has(step, Kind::Ret)
    }

    /// Returns the step's first event, which is normally what triggered it.
    pub(crate) fn head(&self, step: usize) -> &Event {
        self.event(self.steps[step].events[0])
    }

    pub(crate) fn kind(&self, step: usize) -> Kind {
        self.head(step).kind()
    }

    pub(crate) fn is_delivery(&self, step: usize) -> bool {
        self.kind(step) == Kind::Recv
    }

    /// Returns the step's true time, in microseconds.
    pub(crate) fn time(&self, step: usize) -> u64 {
        self.head(step).time()
    }

    pub(crate) fn input(&self, step: usize) -> Input<'_> {
        let head = self.head(step);
        let source = self.source(head);
        Input {
            node: head.node(),
            sender: source.node(),
            label: source.label(),
        }
    }

    /// Returns the [kind](Run::label_kind) of the step's input, such as `Prepare`.
    pub(crate) fn input_kind(&self, step: usize) -> String {
        self.label_kind(self.input(step).label)
    }

    /// Returns the ID of the step's node, or `None` if the step changes links.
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
        matches!(
            self.kind(step),
            Crash | Up | Pause | Resume | Part | Heal | Clock
        )
    }

    /// Returns true if one of the faults that the trace lists takes effect in this step.
    pub(crate) fn has_listed_fault(&self, step: usize) -> bool {
        !self.steps[step].faults.is_empty()
    }

    /// Returns true if the step changes its node's fields, its view or a file. Saving the same
    /// value again doesn't count.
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

    /// Follows the chain of messages backward: the cause of `step`, that step's cause, and so on.
    pub(crate) fn causes(&self, step: usize) -> impl Iterator<Item = usize> {
        std::iter::successors(self.cause(step), |&sent| self.cause(sent))
    }

    /// The event in which a call is asked.
    pub(crate) fn request(&self, call: Option<u64>) -> Option<&Event> {
        let call = self.calls.get(&call?)?;
        Some(self.head(call.asked_in))
    }

    /// The step of an event. What the network does to a message counts for the step before.
    pub(crate) fn step_of_event(&self, kind: Kind, id: EventId) -> Option<usize> {
        let (index, _) = self
            .trace()
            .events
            .iter()
            .enumerate()
            .filter(|(_, event)| {
                event.kind() == kind && event.time() == id.time && event.node() == id.node
            })
            .nth(id.nth)?;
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

    /// Strips the values from a label, so that similar ones can be grouped. For example,
    /// `Prepare(4)` becomes `Prepare`, and `Reply(7, Booked)` becomes `Reply Booked` if `Reply`
    /// also wraps other variants.
    pub(crate) fn label_kind(&self, label: &str) -> String {
        if !label.starts_with(char::is_uppercase) {
            return first_words(label);
        }
        let outer = outer_variant(label);
        if self.envelopes.contains(outer)
            && let Some(inner) = inner_variant(label)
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
