//! [`History`]: the events of a run so far, and what a frame or a diagram takes from them.

use crate::protocol::Happened;
use sim::internal::mix;
use sim::internal::trace::{Event, Kind, Narrator, Trace};
use std::collections::{BTreeMap, BTreeSet};

/// The events of a run, without the changes of views.
#[derive(Default)]
pub struct History {
    pub events: Vec<Event>,
    /// Of the kinds, times and nodes of all events. It leaves out their words, so that a link survives a new label.
    pub hash: u64,
    /// For each message, the index of the event that has sent it, or its original.
    sends: BTreeMap<u64, usize>,
}

impl History {
    pub fn push(&mut self, event: &Event) {
        for number in [
            event.k as u64,
            event.t,
            event.n.into(),
            event.to.unwrap_or(0).into(),
        ] {
            self.hash = mix(self.hash ^ number).wrapping_add(1);
        }
        let send = match event.k {
            Kind::Send => Some(self.events.len()),
            _ => event
                .of
                .and_then(|original| self.sends.get(&original).copied()),
        };
        self.sends.extend(event.id.zip(send));
        self.events.push(Event {
            m: event.m.clone(),
            s: BTreeMap::new(),
            b: None,
            d: None,
            ..*event
        });
    }

    /// The event that has sent a message.
    pub fn send_of(&self, message: u64) -> &Event {
        &self.events[self.sends[&message]]
    }

    /// The events from this index on, as sentences. `head` is a trace with the names of the nodes.
    pub fn tell(&self, from: usize, head: &Trace, is_dull: impl Fn(u64) -> bool) -> Vec<Happened> {
        let (earlier, newest) = self.events.split_at(from);
        let boots = earlier.iter().take_while(|event| event.t == 0);
        let boots = boots.filter(|event| event.k == Kind::Up);
        let mut narrator = Narrator::new(head);
        for event in boots.chain(origins(earlier, newest)) {
            narrator.tell(event);
        }
        let told = |(index, event): (usize, _)| {
            let event: &Event = event;
            Happened {
                index,
                t: event.t,
                kind: event.k,
                node: event.n,
                dull: !is_call(event) && event.id.is_some_and(&is_dull),
                text: narrator.tell(event).0,
            }
        };
        (from..).zip(newest).map(told).collect()
    }

    /// The index of the newest event that is not an effect of a handler.
    pub fn last_cause(&self) -> usize {
        use Kind::{Dup, Note, Ret, Send, Sync, Write};
        let is_effect = |k| matches!(k, Send | Kind::Drop | Dup | Write | Sync | Note | Ret);
        let found = self.events.iter().rposition(|event| !is_effect(event.k));
        found.unwrap_or(0)
    }
}

/// Calls and messages are numbered separately.
fn is_call(event: &Event) -> bool {
    matches!(event.k, Kind::Op | Kind::Ret)
}

/// The events of `earlier` that have begun the messages and calls of `newest`, in their order.
fn origins<'e>(earlier: &'e [Event], newest: &[Event]) -> Vec<&'e Event> {
    let (mut wanted, mut found) = (BTreeSet::new(), Vec::new());
    for event in newest.iter().rev() {
        match (event.k, event.id) {
            (Kind::Send | Kind::Dup | Kind::Op, Some(id)) => wanted.remove(&(is_call(event), id)),
            (_, Some(id)) => wanted.insert((is_call(event), id)),
            (_, None) => false,
        };
        wanted.extend(event.of.map(|original| (false, original)));
    }
    for event in earlier.iter().rev() {
        if wanted.is_empty() {
            break;
        }
        let begins = matches!(event.k, Kind::Send | Kind::Dup | Kind::Op);
        if begins
            && event
                .id
                .is_some_and(|id| wanted.remove(&(is_call(event), id)))
        {
            wanted.extend(event.of.map(|original| (false, original)));
            found.push(event);
        }
    }
    found.reverse();
    found
}

/// Keeps the newest `most` events of a trace, and the earlier ones that a player needs for them: the origins of their messages
/// and calls, and the events that have stopped a node or cut a link. One note for each node has its view at that time.
pub fn shorten(trace: &mut Trace, most: usize) {
    let Some(from) = trace
        .events
        .len()
        .checked_sub(most)
        .filter(|from| *from > 0)
    else {
        return;
    };
    let newest = trace.events.split_off(from);
    let earlier = std::mem::take(&mut trace.events);
    let start = newest[0].t;
    let mut states: BTreeMap<u32, Event> = BTreeMap::new();
    let mut faults: BTreeMap<(u32, Option<u32>), &Event> = BTreeMap::new();
    for event in &earlier {
        let fresh = || Event::new(Kind::Up, start, event.n);
        let state = states.entry(event.n).or_insert_with(fresh);
        if event.k == Kind::Crash {
            state.s.clear();
        }
        state.s.extend(event.s.clone());
        state.b = event.b.clone().or(state.b.take());
        match event.k {
            Kind::Crash | Kind::Pause | Kind::Part => faults.insert((event.n, event.to), event),
            Kind::Up | Kind::Resume | Kind::Heal => faults.remove(&(event.n, event.to)),
            _ => None,
        };
    }
    let carried = origins(&earlier, &newest)
        .into_iter()
        .chain(faults.into_values());
    let carried = carried.map(|event| Event {
        t: start,
        s: BTreeMap::new(),
        b: None,
        ..event.clone()
    });
    let notes = states.into_values().map(|state| Event {
        k: Kind::Note,
        m: "earlier events are left out".to_owned(),
        ..state
    });
    trace.events = notes.chain(carried).collect();
    trace.folded = earlier.len();
    trace.events.extend(newest);
}
