//! Turns a trace's flat list of events into *steps*, which the rest of the debugger works with.
//!
//! A step is one call of a handler, or one fault. For example, the events "S1 receives `Put`", "S1
//! writes its log" and "S1 sends `Ack`" form one step, whose *head* is the first of them.
//!
//! This file has the data and the basic lookups. [`build`] and [`marks`] construct a run, and the
//! other submodules answer more involved questions about it.

mod authors;
mod build;
mod checked;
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
    /// The trace and its facts, cut off at the violation.
    file: TraceFile,
    pub(crate) steps: Vec<Step>,
    /// Keyed by message ID.
    pub(crate) messages: HashMap<u64, Message>,
    /// Keyed by call ID.
    pub(crate) calls: HashMap<u64, Call>,
    /// The nodes whose `Debug` text the trace records.
    pub(crate) nodes_with_fields: HashSet<u32>,
    /// The nodes that store timestamps and have a faulty clock.
    pub(crate) nodes_with_drift: HashSet<u32>,
    /// The message variants that wrap several other variants, like `Raft` in `Raft(Vote { … })`.
    envelopes: HashSet<String>,
    /// The cache for [`Run::is_ever_saved`].
    saved_fields: OnceLock<BTreeSet<String>>,
    /// The cache for [`Run::is_checked_field`].
    checked_stems: OnceLock<BTreeSet<String>>,
}

/// One handler call with its effects, one machine fault, or one change to the network's links.
/// Effects that had to wait for a sync or a pause belong to a later step.
#[derive(Default)]
pub(crate) struct Step {
    /// Indices into the trace's events, starting with the head. Never empty.
    pub(crate) events: Vec<usize>,
    /// If this step changes links, every `(from, to)` link that's cut afterward.
    pub(crate) cut_links: Option<Vec<(u32, u32)>>,
    /// The last earlier step that changed links.
    last_link_change: Option<usize>,
    /// A vector clock: for each node, the number of its last step that happened before this one (or
    /// is this one), or 0.
    pub(crate) clock: Vec<usize>,
    /// The node had a pending timer before this step (or before its crash), and has none afterward.
    pub(crate) ends_timers: bool,
    /// The trace's faults that take effect in this step, numbered from 1.
    pub(crate) faults: Vec<usize>,
    /// The learner's functions that it ran, as indices into the outline, in the order in which we
    /// first saw each of them run.
    functions: Vec<usize>,
    /// The cache for [`Run::changes`].
    changes: OnceLock<Vec<Change>>,
}

/// What happened to a message. Each copy that the network makes is a message of its own.
#[derive(Default)]
pub(crate) struct Message {
    /// The index of the event that sent this message or, for a copy, the original.
    pub(crate) send_event: usize,
    /// The step that contains `send_event`.
    pub(crate) sent_in: usize,
    /// The step that received it, if it arrived.
    pub(crate) received_in: Option<usize>,
    /// The index of the event that dropped it, if it was lost.
    pub(crate) drop_event: Option<usize>,
    /// The IDs of its copies.
    pub(crate) copies: Vec<u64>,
    pub(crate) is_copy: bool,
    /// A fault delayed it, or it took several times as long as the median message.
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

/// One try of a client's operation. Each retry is a new call with a new ID.
pub(crate) struct Call {
    /// The ID of the operation's first call.
    pub(crate) first_try: u64,
    /// Which try this is, counting from 1.
    pub(crate) try_number: usize,
    /// The step in which the node received the call.
    pub(crate) asked_in: usize,
    /// The indices of the events that respond to it.
    pub(crate) responses: Vec<usize>,
    /// The step with the last response.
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
    /// Returns the trace and its facts, up to the violation.
    pub fn file(&self) -> &TraceFile {
        &self.file
    }

    /// Returns the trace, up to the violation.
    pub fn trace(&self) -> &Trace {
        &self.file.trace
    }

    /// Returns the number of steps.
    pub fn length(&self) -> usize {
        self.steps.len()
    }

    /// Returns how many events have happened by the end of step `number`, or `None` if there's no
    /// such step.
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
            .trace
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

    /// Returns the index of the step's node in the trace's list of nodes.
    pub(crate) fn lane(&self, step: usize) -> Option<usize> {
        let node = self.node(step)?;
        self.trace().nodes.iter().position(|lane| lane.id == node)
    }

    /// Returns true if the step is a machine or link fault, the end of one, or a node's first
    /// start.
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

    /// Returns true if the trace shows a change to the node's fields, its view or a file. Saving
    /// the same value again doesn't count. To be sure that nothing changed, use
    /// [`Run::is_unchanged`].
    pub(crate) fn changes_state(&self, step: usize) -> bool {
        let head = self.head(step);
        let changes_file = |write: &Event| !write.details().is_save || !write.changes().is_empty();
        !head.changes().is_empty()
            || !head.view_changes().is_empty()
            || self.events_of_kind(step, Kind::Write).any(changes_file)
    }

    /// Returns true if the lab marked one of the step's events as relevant, as the capstone does.
    pub(crate) fn is_chosen_by_lab(&self, step: usize) -> bool {
        self.events(step).any(|event| event.details().chosen)
    }

    pub(crate) fn has_steps_chosen_by_lab(&self) -> bool {
        self.all_steps().any(|step| self.is_chosen_by_lab(step))
    }

    /// Returns the message that `event` sends or receives.
    pub(crate) fn message(&self, event: &Event) -> Option<&Message> {
        match event.kind() {
            Kind::Send | Kind::Recv => self.messages.get(&event.id?),
            _ => None,
        }
    }

    /// Returns the event that has the text for `event`: the send for a delivery, and otherwise
    /// `event` itself.
    pub(crate) fn source<'r>(&'r self, event: &'r Event) -> &'r Event {
        self.message(event)
            .map_or(event, |message| self.event(message.send_event))
    }

    /// Returns the step that sent the message that `step` handles.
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

    /// Returns the event in which a node received the call with this ID.
    pub(crate) fn request(&self, call: Option<u64>) -> Option<&Event> {
        let call = self.calls.get(&call?)?;
        Some(self.head(call.asked_in))
    }

    /// Finds the step that contains an event. Drops and duplications aren't part of any step, so
    /// they map to the preceding one.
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

    /// Returns true if the step is a planned shutdown, which the trace records as a crash.
    pub(crate) fn is_retirement(&self, step: usize) -> bool {
        let mut retirements = self.file.trace.facts.retirements.iter();
        retirements.any(|id| self.step_of_event(Kind::Crash, *id) == Some(step))
    }

    /// Returns the truncation that the event at index `write` performs, if any.
    pub(crate) fn truncation(&self, write: usize) -> Option<&Truncation> {
        let id = EventId::of(self.event(write), self.trace().events[..write].iter());
        let truncations = &self.file.trace.facts.truncations;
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
