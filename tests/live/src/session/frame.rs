//! Describes a session's world as a [`Frame`].

use super::{AnySession, Session, Way};
use crate::moves::{Action, Move};
use crate::protocol::{
    Broken, CallSeen, Frame, Invariant, Message, NodeSeen, Offer, Run, TimerSeen,
};
use node::Node;
use sim::internal::steered::{Flight, Whereabouts};
use sim::internal::trace::{self, Band, Class, Lane, Trace};
use sim::{BandLabel, Call};

/// How many calls a frame has.
const CALLS: usize = 12;

impl<N: Node> Session<N> {
    pub(super) fn describe(&self, run: Run, newest_events: usize) -> Frame {
        let (head, is_dull) = (self.head(), |id| self.world.is_dull(id));
        let tell = |from| self.history.tell(from, &head, is_dull);
        let broken = self.violation().map(|violation| Broken {
            invariant: violation.invariant,
            message: violation.message,
            nodes: violation.nodes.iter().map(|addr| addr.0).collect(),
            event: tell(self.history.last_cause()).swap_remove(0).text,
        });
        let flights = self.world.flights();
        let is_shown = |way: &Way| {
            let lost = way.stopped.filter(|_| way.is_lost);
            lost.is_none_or(|lost| self.now() <= lost + self.delay())
        };
        let ways = self.ways.iter().filter(|(_, way)| is_shown(way));
        let calls = self.world.calls();
        let calls = &calls[calls.len().saturating_sub(CALLS)..];
        Frame {
            run,
            link: String::new(),
            now: self.now(),
            end: self.scene.end(),
            nodes: self.nodes().map(|node| self.node_seen(node)).collect(),
            messages: ways
                .map(|(id, way)| self.message_seen(*id, way, &flights))
                .collect(),
            cuts: self.cuts(),
            calls: calls.iter().map(|call| self.call_seen(call)).collect(),
            invariants: self.invariants(broken.as_ref()),
            broken,
            events: tell(self.history.events.len().saturating_sub(newest_events)),
            skipped: self.skipped.iter().map(Move::to_string).collect(),
            changed: false,
        }
    }

    /// A trace that has only the names of the nodes.
    fn head(&self) -> Trace {
        let lanes = self.scene.scenario.places.iter().map(|place| Lane {
            id: place.addr.0,
            name: place.name.clone(),
            role: place.role.clone(),
        });
        Trace {
            v: trace::VERSION,
            lab: String::new(),
            title: String::new(),
            seed: None,
            kept: Vec::new(),
            nodes: lanes.collect(),
            violation: None,
            events: Vec::new(),
            ..Trace::default()
        }
    }

    fn node_seen(&self, node: usize) -> NodeSeen {
        let (place, show) = (&self.scene.scenario.places[node], &self.scene.scenario.show);
        let machine = self.world.machine(node);
        let view = self.world.view(node);
        let view = view.as_ref().or(self.last_views[node].as_ref());
        let bands = view.filter(|_| machine.is_up()).map(show.bands);
        let band = |band: BandLabel| Band {
            l: band.text,
            u: band.until.map(|until| self.world.true_time(node, until)),
        };
        let timer = |(timer, set, due): &(N::Timer, u64, u64)| TimerSeen {
            text: (show.timer)(timer),
            set: *set,
            due: *due,
        };
        NodeSeen {
            id: place.addr.0,
            name: place.name.clone(),
            role: place.role.clone(),
            state: match (machine.is_up(), machine.is_paused(), machine.is_syncing()) {
                (false, ..) => "down",
                (_, true, _) => "paused",
                (_, _, true) => "syncing",
                _ => "up",
            },
            view: serde_json::to_value(view).unwrap_or_default(),
            clock: self.world.local_time(node).as_micros(),
            bands: bands.into_iter().flatten().map(band).collect(),
            timers: self.timers[node].iter().map(timer).collect(),
            offers: self.offers(self.node_actions(node)),
        }
    }

    fn message_seen(&self, id: u64, way: &Way, flights: &[Flight]) -> Message {
        let send = self.history.send_of(id);
        let flight = flights.iter().find(|flight| flight.id == id);
        let actions = flight.map(|flight| self.message_actions(flights, flight));
        Message {
            id,
            from: send.n,
            to: send.to.unwrap_or(send.n),
            text: send.m.clone(),
            class: send.c.unwrap_or(Class::Gossip),
            dull: self.world.is_dull(id),
            state: match flight.map(|flight| flight.place) {
                Some(Whereabouts::Flying(_)) => "flying",
                Some(Whereabouts::Held) => "held",
                Some(Whereabouts::Waiting) => "waiting",
                None => "lost",
            },
            sent: way.sent,
            arrives: way.arrives,
            stopped: way.stopped,
            offers: self.offers(actions.unwrap_or_default()),
        }
    }

    fn offers(&self, candidates: Vec<Action>) -> Vec<Offer> {
        let offer = |action: Action| Offer {
            action: action.to_string(),
            label: match self.request(&action) {
                Some(request) => request.label.clone(),
                None => action.verb.label().to_owned(),
            },
        };
        let possible = candidates.into_iter().filter(|action| self.allows(action));
        possible.map(offer).collect()
    }

    fn cuts(&self) -> Vec<(u32, u32)> {
        let pairs = self.nodes().flat_map(|a| self.nodes().map(move |b| (a, b)));
        let cut = pairs.filter(|(a, b)| self.world.is_cut(*a, *b));
        let named = cut.map(|(a, b)| (self.address(a), self.address(b)));
        named.filter(|(a, b)| a < b).collect()
    }

    fn call_seen(&self, call: &Call<N::Op, N::Ret>) -> CallSeen {
        let (show, newest) = (&self.scene.scenario.show, call.rets.last());
        CallSeen {
            id: call.id.number(),
            node: call.node.0,
            text: (show.op)(&call.op),
            by_reader: call.client.is_none(),
            asked: call.asked.as_micros(),
            answer: newest.map(|ret| (show.ret)(&ret.value)),
            answered: newest.map(|ret| ret.at.as_micros()),
            gone: call.gone,
        }
    }

    /// The scene's invariants. A broken one that the scene does not list, such as one of the simulator's own, comes last.
    fn invariants(&self, broken: Option<&Broken>) -> Vec<Invariant> {
        let broken = broken.map(|broken| broken.invariant.as_str());
        let listed = &self.scene.invariants;
        let further = broken.filter(|broken| listed.iter().all(|(name, _)| name != broken));
        let all = listed.iter().copied().chain(further.map(|name| (name, "")));
        let invariant = |(name, words): (&str, &str)| Invariant {
            name: name.to_owned(),
            words: words.to_owned(),
            broken: Some(name) == broken,
        };
        all.map(invariant).collect()
    }
}
