//! [`Story`]: the events of a run, grouped into requests, calls and faults.

mod detailed;

use super::choice::Choice;
use super::words::{self, Words};
use crate::address::{Service, TESTER};
use crate::call::{Call, CallId, Reply};
use crate::machine::Machine;
use crate::message::{Envelope, Msg, Op, Ret};
use crate::trap::Fault;
use node::Addr;
use services::shop::{Answer, Request};
use sim::internal::Recording;
use sim::internal::trace::{Class, Event, Kind, Trace};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// What an event's label should describe. We only format labels for the events that are shown.
#[derive(Clone, Copy)]
enum Says<'r> {
    AsRecorded,
    Request(&'r Request),
    Answer(&'r Answer),
    Call,
    Result(&'r services::Result<Reply>),
    Effect(&'r Reply),
    GaveUp,
}

/// An event with its position in the run.
struct Placed<'r> {
    place: usize,
    event: Event,
    says: Says<'r>,
}

/// The events of one request, or of one call.
#[derive(Default)]
pub(super) struct Group<'r>(Vec<Placed<'r>>);

impl Group<'_> {
    pub(super) fn len(&self) -> usize {
        self.0.len()
    }
}

/// A call, from its start to its result.
pub(super) struct Told<'r> {
    pub(super) envelope: &'r Envelope,
    pub(super) events: Group<'r>,
    /// `None` if it has not taken effect.
    pub(super) reply: Option<&'r Reply>,
    /// When the call took effect: the time, and the position in the run.
    pub(super) took_effect: Option<(u64, usize)>,
    /// The value that a write to the store has replaced, or expects.
    pub(super) before: Option<&'r str>,
    /// Whether the caller has received an error, or no answer.
    pub(super) failed: bool,
}

pub(super) struct Story<'r> {
    /// The operations by their numbers. `Shop::leave` has no request.
    pub(super) requests: BTreeMap<u64, (Option<&'r Request>, Group<'r>)>,
    /// In the order in which they were sent.
    pub(super) calls: Vec<Told<'r>>,
    pub(super) faults: Group<'r>,
    prints: Group<'r>,
    places: BTreeMap<CallId, usize>,
    /// The store's values.
    values: BTreeMap<&'r str, &'r str>,
}

impl<'r> Story<'r> {
    pub(super) fn of(recording: &Recording<'r, Machine>, trace: &Trace) -> Self {
        let mut story = Story {
            requests: BTreeMap::new(),
            calls: Vec::new(),
            faults: Group::default(),
            prints: Group::default(),
            places: BTreeMap::new(),
            values: BTreeMap::new(),
        };
        // The sender and the receiver of each message.
        let mut links = BTreeMap::new();
        let until = trace.violation.as_ref().map_or(u64::MAX, |violation| violation.t);
        for (place, event) in trace.events.iter().take_while(|it| it.t <= until).enumerate() {
            let placed = || Placed { place, event: event.clone(), says: Says::AsRecorded };
            match (event.k, event.id) {
                (Kind::Op | Kind::Ret, Some(number)) => {
                    story.add_op(&recording.calls[number as usize], placed());
                }
                (Kind::Send | Kind::Recv | Kind::Drop, Some(id)) => {
                    if let Some(msg) = recording.message(id) {
                        let link = *links.entry(id).or_insert((event.n, event.to.unwrap_or(0)));
                        story.add_message(msg, (Addr(link.0), Addr(link.1)), placed());
                    }
                }
                (Kind::Print, _) => story.prints.0.push(placed()),
                (Kind::Up | Kind::Crash | Kind::Pause | Kind::Resume, _) => {
                    story.add_fault(trace, placed())
                }
                _ => {}
            }
        }
        story.calls.iter_mut().for_each(|call| call.tidy(until));
        let crashes = story.faults.0.iter().filter(|it| it.event.k == Kind::Crash);
        let crashed: BTreeSet<u32> = crashes.map(|it| it.event.n).collect();
        story.faults.0.retain(|it| it.event.t > 0 || crashed.contains(&it.event.n));
        story
    }

    fn add_op(&mut self, call: &'r sim::Call<Op, Ret>, placed: Placed<'r>) {
        let request = match &call.op {
            Op::Ask(request) if call.node != TESTER => Some(request),
            Op::Leave => None,
            _ => return,
        };
        let entry = self.requests.entry(call.id.number());
        entry.or_insert((request, Group::default())).1.0.push(placed);
    }

    /// Adds a fault to the story. The crash of a node behind a front becomes a note on the
    /// service's lane.
    fn add_fault(&mut self, trace: &Trace, mut placed: Placed<'r>) {
        let event = &mut placed.event;
        let front = Service::of(Addr(event.n)).map(|service| service.front().0);
        if let Some(front) = front.filter(|front| *front != event.n) {
            let lane = trace.nodes.iter().find(|lane| lane.id == event.n);
            let name = lane.map_or("a node", |lane| &lane.name);
            event.m = match event.k {
                Kind::Crash => format!("{name} crashes"),
                _ => return,
            };
            (event.k, event.n) = (Kind::Note, front);
        }
        self.faults.0.push(placed);
    }

    fn add_message(&mut self, msg: &'r Msg, (from, to): (Addr, Addr), mut placed: Placed<'r>) {
        let is_sent = placed.event.k == Kind::Send;
        let (id, says) = match msg {
            Msg::Request(number, request) => {
                return self.add_hop(*number, Says::Request(request), placed);
            }
            Msg::Answer(number, answer) => {
                return self.add_hop(*number, Says::Answer(answer), placed);
            }
            Msg::Call(envelope) if from == envelope.id.caller() => {
                if is_sent {
                    self.begin_call(envelope);
                }
                (envelope.id, Says::Call)
            }
            Msg::Return(id, result) if to == id.caller() => (*id, Says::Result(result)),
            Msg::Effect(id, reply) if is_sent => (*id, Says::Effect(reply)),
            Msg::GaveUp(id) if is_sent => (*id, Says::GaveUp),
            _ => return,
        };
        let call = &mut self.calls[self.places[&id]];
        match says {
            Says::Effect(_) if call.reply.is_some() => return,
            Says::Effect(reply) => {
                (call.reply, call.took_effect) =
                    (Some(reply), Some((placed.event.t, placed.place)));
                if let (Call::Put { key, value }, _)
                | (Call::Swap { key, to: value, .. }, Reply::Whether(true)) =
                    (&call.envelope.call, reply)
                {
                    call.before = self.values.insert(key, value);
                }
                placed.event =
                    Event::new(Kind::Note, placed.event.t, call.envelope.call.service().front().0);
            }
            Says::GaveUp => placed.event = Event::new(Kind::Note, placed.event.t, from.0),
            _ => {}
        }
        call.events.0.push(Placed { says, ..placed });
    }

    fn begin_call(&mut self, envelope: &'r Envelope) {
        self.places.insert(envelope.id, self.calls.len());
        self.calls.push(Told {
            envelope,
            events: Group::default(),
            reply: None,
            took_effect: None,
            before: match &envelope.call {
                Call::Swap { from, .. } => from.as_deref(),
                _ => None,
            },
            failed: false,
        });
    }

    /// Adds a message between the balancer and a shop.
    fn add_hop(&mut self, number: u64, says: Says<'r>, placed: Placed<'r>) {
        if let Some((_, events)) = self.requests.get_mut(&number) {
            events.0.push(Placed { says, ..placed });
        }
    }

    /// Returns the total number of events.
    pub(super) fn size(&self) -> usize {
        let requests = self.requests.values().map(|(_, events)| events.len());
        let calls = self.calls.iter().map(|call| call.events.len());
        self.faults.len() + self.prints.len() + requests.chain(calls).sum::<usize>()
    }

    /// Each line that a shop has printed, with its position, and whether it belongs to a `shown`
    /// event or names one of the orders.
    fn printed<'e>(
        &self,
        shown: impl Iterator<Item = &'e Event>,
        words: &Words<'_>,
    ) -> Vec<(usize, Event, bool)> {
        let moments: BTreeSet<(u64, u32)> = shown.map(|it| (it.t, it.n)).collect();
        let belongs = |it: &Event| moments.contains(&(it.t, it.n)) || words.are_in(&it.m);
        self.prints.0.iter().map(|it| (it.place, it.event.clone(), belongs(&it.event))).collect()
    }

    /// The faults, and the events of the chosen requests and calls, in order and with their labels.
    pub(super) fn events(&self, chosen: &Choice<'_>) -> Vec<Event> {
        let words = Words::of(&chosen.orders);
        let requests = chosen.requests.iter().map(|number| (&self.requests[number].1, None));
        let calls = chosen
            .calls
            .iter()
            .map(|place| (&self.calls[*place].events, Some(&self.calls[*place])));
        let mut events = Vec::new();
        for (group, call) in requests.chain(calls).chain([(&self.faults, None)]) {
            events.extend(group.0.iter().map(|it| (it.place, it.labelled(call, &words))));
        }
        let printed = self.printed(events.iter().map(|it| &it.1), &words);
        events
            .extend(printed.into_iter().filter(|it| it.2).map(|(place, event, _)| (place, event)));
        events.sort_by_key(|(place, event)| (event.t, event.k != Kind::Resume, *place));
        events.into_iter().map(|(_, event)| event).collect()
    }
}

impl Told<'_> {
    /// Makes a scripted fault look like the real fault that it imitates. Drops the note about an
    /// effect if the reply already shows it.
    fn tidy(&mut self, until: u64) {
        let (fault, events) = (self.envelope.fault, &mut self.events.0);
        let micros = |time: Duration| time.as_micros() as u64;
        for Placed { event, says, .. } in events.iter_mut() {
            match (fault, *says, event.k) {
                (Some(Fault::LoseRequest | Fault::Unknown), Says::Call, Kind::Recv) => {
                    (event.k, event.n) = (Kind::Drop, self.envelope.id.caller().0);
                }
                (Some(Fault::LoseAnswer), Says::Result(_), Kind::Recv) => {
                    (event.k, event.n) = (Kind::Drop, self.envelope.call.service().front().0);
                }
                (Some(Fault::PauseBefore(time)), Says::Call, Kind::Send) => {
                    event.t += micros(time);
                }
                (Some(Fault::DelayAnswer(time)), Says::Result(_), Kind::Recv) => {
                    event.t += micros(time)
                }
                (Some(fault), Says::Call, Kind::Recv) => event.t += fault.delay().map_or(0, micros),
                _ => {}
            }
        }
        events.retain(|it| it.event.t <= until && !matches!(fault, Some(Fault::CrashBefore(_))));
        let time_of = |kind| {
            let is_it =
                |it: &&Placed<'_>| it.event.k == kind && matches!(it.says, Says::Result(Ok(_)));
            events.iter().find(is_it).map(|it| it.event.t)
        };
        let (answered, received) = (time_of(Kind::Send), time_of(Kind::Recv));
        self.failed = received.is_none() || events.iter().any(|it| matches!(it.says, Says::GaveUp));
        let writes = self.envelope.call.writes();
        events.retain(|it| !matches!(it.says, Says::Effect(_)) || (writes && answered.is_none()));
    }
}

impl Placed<'_> {
    fn labelled(&self, call: Option<&Told<'_>>, words: &Words<'_>) -> Event {
        let mut event = self.event.clone();
        if event.k == Kind::Note {
            // Every note here is ours. An unmarked one would be listed as the learner's output.
            event.detail().begins = true;
        }
        let asked = || call.map_or(String::new(), |it| words.call(&it.envelope.call, it.before));
        let result = |reply| call.map_or(String::new(), |it| words.reply(&it.envelope.call, reply));
        let (text, class) = match self.says {
            Says::AsRecorded => return event,
            _ if matches!(event.k, Kind::Recv | Kind::Drop) => return event,
            Says::Request(request) => (words::request_text(request), Class::Request),
            Says::Answer(answer) => (words::answer_text(answer), Class::Reply),
            Says::Call => (asked(), Class::Request),
            Says::Result(Ok(reply)) => (result(reply), Class::Reply),
            Says::Result(Err(error)) => (format!("{error:?}"), Class::Refusal),
            Says::Effect(reply) => {
                (format!("{} takes effect: {}", asked(), result(reply)), Class::Reply)
            }
            Says::GaveUp => (format!("Unknown: no answer to {}", asked()), Class::Refusal),
        };
        event.m = text;
        event.c = event.c.map(|_| class);
        event
    }
}
