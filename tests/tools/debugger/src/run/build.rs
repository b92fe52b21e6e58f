//! Builds a [`Run`] from a trace.
//!
//! One pass over the events groups them into steps, and links each send to its delivery and each
//! call to its responses. The passes in [`super::marks`] then add what depends on the whole run.

use super::{Call, Message, Run, Step};
use crate::TraceFile;
use crate::format::{Event, Kind, Splice};
use crate::words::{has_local_time, inner_variant, outer_variant};
use std::collections::{HashMap, HashSet};

impl Run {
    /// Groups the trace's events into steps. Everything after the violation is discarded.
    pub fn new(mut file: TraceFile) -> Run {
        let trace = &mut file.trace;
        if let Some(violation) = &trace.violation {
            trace.events.retain(|event| event.time() <= violation.t);
            trace.faults.retain(|fault| fault.t <= violation.t);
            trace
                .facts
                .held_calls
                .retain(|call| call.time <= violation.t);
        }

        let events = &trace.events;
        let mut builder = Builder::default();
        for (index, event) in events.iter().enumerate() {
            builder.add_to_step(index, events);
            builder.connect(index, event);
        }

        let mut run = Run {
            steps: builder.steps,
            messages: builder.messages,
            calls: builder.calls,
            nodes_with_fields: nodes_where(events, |event| !event.details().splices.is_empty()),
            nodes_with_drift: nodes_with_drift(events),
            envelopes: envelopes(events),
            saved_fields: Default::default(),
            checked_stems: Default::default(),
            file,
        };
        run.number_tries();
        run.set_vector_clocks();
        run.mark_late_messages();
        run.mark_last_timers();
        run.mark_faults();
        run.mark_functions();
        run
    }
}

/// The steps, messages and calls in the events seen so far.
#[derive(Default)]
struct Builder {
    /// The last step may still get more events.
    steps: Vec<Step>,
    messages: HashMap<u64, Message>,
    calls: HashMap<u64, Call>,
    /// The `(from, to)` links that are currently cut.
    cut_links: Vec<(u32, u32)>,
}

impl Builder {
    /// Adds the event at `index` to the last step, or starts a new step with it. Drops and
    /// duplications happen in the network, so they aren't part of any step.
    fn add_to_step(&mut self, index: usize, events: &[Event]) {
        let event = &events[index];
        let link = (event.node(), event.to.unwrap_or_default());
        match event.kind() {
            Kind::Drop | Kind::Dup => return,
            Kind::Part => self.cut_links.push(link),
            Kind::Heal => self.cut_links.retain(|other| *other != link),
            _ => {}
        }

        let mut step = self
            .steps
            .pop_if(|last| is_same_step(&events[last.events[0]], event))
            .unwrap_or_default();
        if let Some(previous) = self.steps.last() {
            step.last_link_change = if previous.cut_links.is_some() {
                Some(self.steps.len() - 1)
            } else {
                previous.last_link_change
            };
        }

        step.events.push(index);
        if event.changes_link() {
            step.cut_links = Some(self.cut_links.clone());
        }
        self.steps.push(step);
    }

    /// Records `event` in its message or call. Call this after [`Builder::add_to_step`].
    ///
    /// A lab can remove events from its traces, so the send or the request may be missing.
    fn connect(&mut self, index: usize, event: &Event) {
        let Some(id) = event.id else { return };
        // A copy refers to the original message, and a retry to the first try.
        let original = event.of.unwrap_or(id);
        let step = self.steps.len().saturating_sub(1);

        match event.kind() {
            Kind::Send => {
                let message = Message {
                    send_event: index,
                    sent_in: step,
                    ..Message::default()
                };
                self.messages.insert(id, message);
            }
            Kind::Dup => self.add_copy(id, original),
            Kind::Recv => {
                if let Some(message) = self.messages.get_mut(&original) {
                    message.received_in = Some(step);
                }
            }
            Kind::Drop => {
                if let Some(message) = self.messages.get_mut(&original) {
                    message.drop_event = Some(index);
                }
            }
            Kind::Op => self.add_call(id, original, step),
            Kind::Ret => {
                if let Some(call) = self.calls.get_mut(&id) {
                    call.responses.push(index);
                    call.answered_in = Some(step);
                }
            }
            _ => {}
        }
    }

    fn add_copy(&mut self, id: u64, original: u64) {
        let Some(original) = self.messages.get_mut(&original) else {
            return;
        };
        original.copies.push(id);

        let copy = Message {
            send_event: original.send_event,
            sent_in: original.sent_in,
            is_copy: true,
            ..Message::default()
        };
        self.messages.insert(id, copy);
    }

    fn add_call(&mut self, id: u64, first_try: u64, step: usize) {
        let call = Call {
            first_try,
            // `Run::number_tries` fills this in.
            try_number: 0,
            asked_in: step,
            responses: Vec::new(),
            answered_in: None,
        };
        self.calls.insert(id, call);
    }
}

/// Returns true if `event` belongs to the step that starts with `head`. Consecutive link changes at
/// the same instant form one step, even if they involve different nodes.
fn is_same_step(head: &Event, event: &Event) -> bool {
    if head.time() != event.time() || head.changes_link() != event.changes_link() {
        return false;
    }
    event.changes_link() || (head.node() == event.node() && !event.begins_step())
}

/// Returns the nodes that have at least one matching event.
fn nodes_where(events: &[Event], predicate: impl Fn(&Event) -> bool) -> HashSet<u32> {
    events
        .iter()
        .filter(|event| predicate(event))
        .map(Event::node)
        .collect()
}

/// Returns the nodes that store timestamps in their fields and have a faulty clock.
fn nodes_with_drift(events: &[Event]) -> HashSet<u32> {
    let stores_time = |Splice(_, _, text): &Splice| has_local_time(text);
    let with_timestamps = nodes_where(events, |event| {
        event.details().splices.iter().any(stores_time)
    });
    let with_clock_faults = nodes_where(events, |event| event.kind() == Kind::Clock);
    &with_timestamps & &with_clock_faults
}

/// Returns the message variants that wrap more than one other variant. For example, `Raft` is an
/// envelope if the run has both `Raft(Vote { … })` and `Raft(Append { … })`.
fn envelopes(events: &[Event]) -> HashSet<String> {
    let mut first_inner = HashMap::new();
    let mut envelopes = HashSet::new();
    for send in events.iter().filter(|event| event.kind() == Kind::Send) {
        let outer = outer_variant(send.label());
        let Some(inner) = inner_variant(send.label()) else {
            continue;
        };
        let first = *first_inner.entry(outer).or_insert(inner);
        if inner != first {
            envelopes.insert(outer.to_string());
        }
    }
    envelopes
}
