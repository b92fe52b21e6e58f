//! Collects a run's events, and turns them into a [`Trace`] at the end.
//!
//! This is the non-generic half of the recorder, so all values arrive here as text. Events come in
//! *groups*. A group starts with a handler's input or a fault, and includes the effects that
//! follow.

mod fold;

use crate::check::Violation;
use crate::clock::Clock;
use crate::printed::Printed;
use crate::scenario::{BandLabel, Label, Takeover};
use crate::small::{self, Set};
use crate::trace::{self, Band, Event, EventId, Facts, Kind, Offer, Trace, Truncation};
use crate::world::by_hand::TAKEN_OVER;
use crate::world::details::Details;
use crate::world::fault_words::InjectedFault;
use fold::fold;
use node::driver::{DiskOp, FileName, take_probes};
use node::{Addr, OpId};
use serde_json::{Map, Value};

/// How much of one handler's printed output a trace keeps.
const MAX_PRINTED_BYTES: u64 = 2_000;

/// An event, and the number of its group.
#[derive(Clone)]
pub(super) struct Line {
    pub(super) event: Event,
    pub(super) group: u64,
}

/// A node's view, which is only serialized if an event needs it.
pub(super) struct View<'v> {
    pub(super) fields: &'v dyn Fn() -> serde_json::Result<Value>,
    pub(super) bands: &'v dyn Fn() -> Vec<BandLabel>,
}

/// A trace that's still being recorded.
#[derive(Clone)]
pub(super) struct Lines {
    /// The trace without its events.
    pub(super) head: Trace,
    /// The names of the scenario's clients.
    pub(super) clients: Vec<String>,
    pub(super) lines: Vec<Line>,
    /// `None` unless the trace is detailed.
    pub(super) details: Option<Details>,
    pub(super) faults: Vec<InjectedFault>,
    /// The indices of the crashes that were part of a power cut.
    pub(super) power_cuts: Vec<usize>,
    /// The facts so far. The faults' impacts are added at the end.
    pub(super) facts: Facts,
    /// The reader's choices, until the run reaches them.
    takeover: Option<Takeover>,
    /// How many lines belong to the trace. A script or a search can add more before it notices that
    /// the run has ended.
    pub(super) end: usize,
    /// Where the output of the running handler begins.
    printed: Printed,
    group: u64,
    /// The index of the current group's first event.
    pub(super) group_start: usize,
    /// Each node's latest view, so that events only have to list the changes.
    views: small::Map<Addr, Map<String, Value>>,
    bands: small::Map<Addr, Vec<Band>>,
    /// The IDs of the [dull](crate::Show::dull) messages.
    dull: Set<u64>,
    /// An offset that's added to every time. It spreads out the simultaneous steps of the
    /// explorer's schedules.
    pub(super) shift: u64,
}

impl Lines {
    pub(super) fn new(
        head: Trace,
        clients: Vec<String>,
        is_detailed: bool,
        takeover: Option<Takeover>,
    ) -> Self {
        Lines {
            head,
            clients,
            details: is_detailed.then(Details::default),
            faults: Vec::new(),
            power_cuts: Vec::new(),
            facts: Facts::default(),
            takeover,
            end: usize::MAX,
            printed: Printed::default(),
            lines: Vec::new(),
            group: 0,
            group_start: 0,
            views: small::Map::new(),
            bands: small::Map::new(),
            dull: Set::new(),
            shift: 0,
        }
    }

    pub(super) fn len(&self) -> usize {
        self.lines.len()
    }

    /// Takes the reader's choices, if the run has reached the event where they take over.
    pub(super) fn take_due_choices(&mut self) -> Option<Vec<usize>> {
        self.takeover
            .take_if(|takeover| takeover.after <= self.lines.len())
            .map(|takeover| takeover.choices)
    }

    /// Returns the event that sent the message with this ID or, for a copy, that made it.
    pub(super) fn departure(&self, id: u64) -> Option<&Event> {
        self.lines
            .iter()
            .map(|line| &line.event)
            .rfind(|event| matches!(event.k, Kind::Send | Kind::Dup) && event.id == Some(id))
    }

    /// Ends a run that the reader has taken over.
    pub(super) fn end_with(&mut self, chosen: Vec<Offer>, offers: Vec<Offer>) {
        self.head.chosen = chosen;
        self.head.offers = offers;
        self.end = self.len();
    }

    /// Adds an event to the current group.
    pub(super) fn push(&mut self, kind: Kind, time: u64, node: Addr) -> &mut Event {
        let mut event = Event::new(kind, time + self.shift, node.0);
        if let Some(details) = &mut self.details {
            details.attach_to(&mut event, self.group_start);
        }
        let group = self.group;
        self.lines.push(Line { event, group });
        let last = self.lines.len() - 1;
        &mut self.lines[last].event
    }

    /// Adds an event that starts a new group.
    pub(super) fn begin(&mut self, kind: Kind, time: u64, node: Addr) -> &mut Event {
        self.group += 1;
        self.group_start = self.lines.len();
        self.push(kind, time, node)
    }

    pub(super) fn begin_text(&mut self, kind: Kind, time: u64, node: Addr, text: String) {
        let event = self.begin(kind, time, node);
        event.m = text;
        match kind {
            Kind::Note => event.detail().begins = true,
            Kind::Crash => self.record_losses(time, node),
            _ => {}
        }
    }

    pub(super) fn before_handler(&mut self) {
        self.printed = Printed::from_here();
        // Views and checkers call the learner's functions too.
        if self.is_detailed() {
            take_probes();
        }
    }

    /// Records the probes that the handler passed and the rules that it broke, and turns what it
    /// printed into events.
    pub(super) fn after_handler(&mut self, time: u64, node: Addr) {
        self.record_probes();
        self.record_findings();
        let printed = std::mem::take(&mut self.printed).take(MAX_PRINTED_BYTES);
        for line in printed.lines() {
            self.push(Kind::Print, time, node).m = line.to_string();
        }
        if printed.len() as u64 >= MAX_PRINTED_BYTES {
            self.push(Kind::Print, time, node).m = "… (the rest is left out)".into();
        }
    }

    /// Records that the client of call `id` gave up.
    pub(super) fn record_cancel(&mut self, time: u64, node: Addr, id: u64) {
        self.begin_text(
            Kind::Note,
            time,
            node,
            format!("the client of operation {id} goes away"),
        );
        if self.is_detailed() {
            self.lines[self.group_start].event.of = Some(id);
        }
    }

    pub(super) fn record_send(
        &mut self,
        time: u64,
        node: Addr,
        to: Addr,
        id: u64,
        label: Label,
        is_dull: bool,
    ) {
        if is_dull {
            self.dull.insert(id);
        }
        let event = self.push(Kind::Send, time, node);
        event.id = Some(id);
        event.to = Some(to.0);
        event.m = label.text;
        event.c = Some(label.class);
    }

    pub(super) fn record_duplicate(&mut self, time: u64, node: Addr, of: u64, id: u64) {
        if self.dull.contains(&of) {
            self.dull.insert(id);
        }
        let event = self.push(Kind::Dup, time, node);
        event.id = Some(id);
        event.of = Some(of);
    }

    pub(super) fn record_drop(&mut self, time: u64, node: Addr, id: u64) {
        self.push(Kind::Drop, time, node).id = Some(id);
    }

    pub(super) fn record_receive(&mut self, time: u64, node: Addr, id: u64) {
        self.begin(Kind::Recv, time, node).id = Some(id);
    }

    pub(super) fn record_request(
        &mut self,
        time: u64,
        node: Addr,
        id: OpId,
        text: String,
        client: Option<u32>,
        first_try: Option<OpId>,
    ) {
        let name = client
            .map(|client| self.clients[client as usize].clone())
            .filter(|_| self.is_detailed());
        let event = self.begin(Kind::Op, time, node);
        event.id = Some(id.number());
        event.m = text;
        if let Some(name) = name {
            event.of = first_try.map(OpId::number);
            event.detail().name = name;
        }
    }

    pub(super) fn record_response(&mut self, time: u64, node: Addr, id: u64, text: String) {
        let event = self.push(Kind::Ret, time, node);
        event.id = Some(id);
        event.m = text;
    }

    pub(super) fn record_write(&mut self, time: u64, node: Addr, file: &FileName, op: &DiskOp) {
        let count = |bytes: u64| format!("{bytes} byte{}", if bytes == 1 { "" } else { "s" });
        let text = match op {
            DiskOp::Append(bytes) => format!(
                "{} at the end of the file {file}",
                count(bytes.len() as u64)
            ),
            DiskOp::Replace(bytes) => {
                format!("the file {file} anew ({})", count(bytes.len() as u64))
            }
            DiskOp::Truncate(len) => format!("the file {file} cut down to {}", count(*len)),
            DiskOp::Remove => format!("that the file {file} is deleted"),
        };
        self.push(Kind::Write, time, node).m = text;

        if let DiskOp::Truncate(length) = op {
            self.facts.truncations.push(Truncation {
                event: self.last_event_id(),
                file: file.to_string(),
                length: *length,
            });
        }
    }

    fn last_event_id(&self) -> EventId {
        let (last, earlier) = self.lines.split_last().expect("an event was just added");
        EventId::of(&last.event, earlier.iter().map(|line| &line.event))
    }

    /// Marks the next event, which has to be a crash, as part of a power cut.
    pub(super) fn record_power_cut(&mut self) {
        self.power_cuts.push(self.len());
    }

    pub(super) fn record_sync(&mut self, time: u64, node: Addr, file: &FileName) {
        self.push(Kind::Sync, time, node).m = file.to_string();
    }

    pub(super) fn record_note(&mut self, time: u64, node: Addr, text: String) {
        self.push(Kind::Note, time, node).m = text;
    }

    pub(super) fn record_link(&mut self, kind: Kind, time: u64, from: Addr, to: Addr) {
        self.begin(kind, time, from).to = Some(to.0);
    }

    /// Attaches the changes in a node's view and bands to the current group's first event.
    pub(super) fn record_view(&mut self, node: Addr, view: Option<&View<'_>>, clock: &Clock) {
        let Some(line) = self.lines.get_mut(self.group_start) else {
            return;
        };
        if line.event.k == Kind::Crash {
            self.views.remove(&node);
            if self
                .bands
                .remove(&node)
                .is_some_and(|bands| !bands.is_empty())
            {
                line.event.b = Some(Vec::new());
            }
            return;
        }

        let Some(view) = view else { return };
        let fields = match (view.fields)() {
            Ok(Value::Object(fields)) => fields,
            Ok(Value::Null) => Map::new(),
            Ok(value) => {
                let mut fields = Map::new();
                fields.insert("view".to_string(), value);
                fields
            }
            Err(_) => return,
        };

        let before = self.views.entry(node).or_default();
        for (field, value) in &fields {
            if before.get(field) != Some(value) {
                line.event.s.insert(field.clone(), value.clone());
            }
        }
        for field in before.keys().filter(|field| !fields.contains_key(*field)) {
            line.event.s.insert(field.clone(), Value::Null);
        }
        *before = fields;

        let bands: Vec<Band> = (view.bands)()
            .into_iter()
            .map(|band| Band {
                l: band.text,
                u: band.until.map(|until| clock.true_time(until).as_micros()),
            })
            .collect();
        let open = self.bands.entry(node).or_default();
        if *open != bands {
            line.event.b = Some(bands.clone());
            *open = bands;
        }
    }

    /// Returns the events from this index on.
    pub(super) fn events(&self, from: usize) -> impl Iterator<Item = &Event> {
        self.lines[from..].iter().map(|line| &line.event)
    }

    pub(super) fn is_dull(&self, message: u64) -> bool {
        self.dull.contains(&message)
    }

    /// Builds the trace. Unless `keeps_all_events` is set, it omits dull messages that changed
    /// nothing, and folds repeated timers that did nothing.
    pub(super) fn finish(
        mut self,
        violation: Option<(u64, &Violation)>,
        kept: Vec<String>,
        keeps_all_events: bool,
    ) -> (Trace, Facts) {
        let is_detailed = self.is_detailed();
        (self.head.faults, self.facts.faults) = self.listed_faults();
        self.lines.truncate(self.end);
        self.shorten_ids();

        let violation = violation.filter(|(_, violation)| violation.invariant != TAKEN_OVER);
        self.head.violation = violation.map(|(t, violation)| trace::Violation {
            t: t + self.shift,
            invariant: violation.invariant.clone(),
            message: violation.message.clone(),
            nodes: violation.nodes.iter().map(|addr| addr.0).collect(),
            calls: violation
                .calls
                .iter()
                .filter(|_| is_detailed)
                .map(|id| id.number())
                .collect(),
            is_about_load: false,
            is_about_news: violation.is_about_news,
        });
        self.head.kept = kept;

        if keeps_all_events {
            self.head.events = self.lines.into_iter().map(|line| line.event).collect();
            return (self.head, self.facts);
        }

        let hidden = self.hidden_messages();
        let (shown, left_out): (Vec<Line>, Vec<Line>) = self
            .lines
            .into_iter()
            .partition(|line| is_shown(&line.event, &hidden));
        let sent = left_out.iter().filter(|line| line.event.k == Kind::Send);
        self.head.left_out = sent.count();
        self.head.events = fold(shown);
        (self.head, self.facts)
    }

    /// Returns the IDs of the dull messages whose delivery neither changed the view nor caused a
    /// visible event.
    fn hidden_messages(&self) -> Set<u64> {
        let mut hidden = self.dull.clone();
        // Go backward, because a delivery that only led to hidden messages can be hidden too.
        let mut visible_group = None;
        for line in self.lines.iter().rev() {
            let event = &line.event;
            let changes = !event.s.is_empty() || event.b.is_some();
            match (event.k, event.id) {
                (Kind::Recv, Some(id)) if changes || visible_group == Some(line.group) => {
                    hidden.remove(&id);
                }
                (Kind::Recv, _) => {}
                _ if is_shown(event, &hidden) => visible_group = Some(line.group),
                _ => {}
            }
        }
        hidden
    }
}

/// Returns true unless `event` is about one of the `hidden` messages.
fn is_shown(event: &Event, hidden: &Set<u64>) -> bool {
    let has_call_id = matches!(event.k, Kind::Op | Kind::Ret);
    has_call_id || event.id.is_none_or(|id| !hidden.contains(&id))
}
