//! [`Session`]: the world of one run, with the moves that have happened in it.

mod actions;
mod frame;

use crate::history::History;
use crate::moves::{Action, Move};
use crate::protocol::{Frame, Run};
use crate::scene::Scene;
use node::Node;
use sim::Violation;
use sim::internal::steered::{Steered, Whereabouts};
use sim::internal::trace::{Kind, Trace};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

thread_local! {
    /// The time of the event that is being carried out. It is kept here because the code that reports a panic has no access to the world.
    pub static EVENT_TIME: Cell<u64> = const { Cell::new(0) };
}

/// A [`Session`] without its node type.
pub trait AnySession {
    fn now(&self) -> u64;
    /// Whether the scene has ended, an invariant is broken, or a node has panicked.
    fn is_over(&self) -> bool;
    fn violation(&self) -> Option<Violation>;
    /// The message of a node's panic.
    fn panic(&self) -> Option<String>;
    /// The moves so far, also those that were not possible.
    fn moves(&self) -> &[Move];
    /// The moves so far that were not possible.
    fn skipped(&self) -> &[Move];
    fn history(&self) -> &History;
    /// The time of the next scheduled event, or else the scene's end.
    fn next_time(&self) -> u64;
    /// Plays up to `until`, unless the run is over before. `moves` begins with [`AnySession::moves`].
    fn play(&mut self, moves: &[Move], until: u64);
    /// All that the reader can do now.
    fn actions(&self) -> Vec<Action>;
    fn is_possible(&self, action: &Action) -> bool;
    /// The world now. The frame has no link yet.
    fn frame(&self, run: Run, newest_events: usize) -> Frame;
    fn trace(&self) -> Option<Trace>;
}

/// The way of a message, as a picture draws it.
#[derive(Clone, Copy)]
struct Way {
    sent: u64,
    arrives: u64,
    stopped: Option<u64>,
    is_lost: bool,
}

pub struct Session<N: Node> {
    scene: Rc<Scene<N>>,
    world: Steered<N>,
    moves: Vec<Move>,
    skipped: Vec<Move>,
    /// How many requests the moves have sent.
    requests: u64,
    is_recorded: bool,
    history: History,
    /// Of the messages that are under way or were just lost, by their ids.
    ways: BTreeMap<u64, Way>,
    /// For each node, its pending timers with the times at which they were set and are due.
    timers: Vec<Vec<(N::Timer, u64, u64)>>,
    /// For each node, the view to show while it has none.
    last_views: Vec<Option<N::View>>,
}

impl<N: Node> Session<N> {
    pub fn new(scene: Rc<Scene<N>>, seed: u32, is_recorded: bool) -> Self {
        EVENT_TIME.set(0);
        let scenario = Arc::new(scene.scenario.clone());
        let nodes = scenario.places.len();
        let mut session = Session {
            world: Steered::new(scenario, scene.checker.clone(), seed.into(), is_recorded),
            scene,
            moves: Vec::new(),
            skipped: Vec::new(),
            requests: 0,
            is_recorded,
            history: History::default(),
            ways: BTreeMap::new(),
            timers: vec![Vec::new(); nodes],
            last_views: vec![None; nodes],
        };
        session.observe();
        session
    }

    fn nodes(&self) -> std::ops::Range<usize> {
        0..self.scene.scenario.places.len()
    }

    fn address(&self, node: usize) -> u32 {
        self.scene.scenario.places[node].addr.0
    }

    /// The longest delay of a message.
    fn delay(&self) -> u64 {
        self.scene.scenario.delay.end.as_micros() as u64
    }

    fn pass_time(&mut self, until: u64) {
        while !self.world.has_failed() {
            EVENT_TIME.set(self.next_time().min(until));
            if !self.world.advance(until) {
                return;
            }
            self.observe();
        }
    }

    /// Notes what a later frame cannot read from the world. It is called after every event and every move.
    fn observe(&mut self) {
        let known = self.history.events.len();
        for event in self.world.events(known) {
            self.history.push(event);
        }
        if self.history.events.len() == known {
            return;
        }
        self.observe_messages(known);
        let now = self.now();
        for node in self.nodes() {
            let before = std::mem::take(&mut self.timers[node]);
            for (timer, due) in self.world.timers(node) {
                let same = before.iter().find(|old| old.0 == *timer && old.2 == due);
                let set = same.map_or(now, |old| old.1);
                self.timers[node].push((timer.clone(), set, due));
            }
            if self.world.is_stalled(node) {
                self.remember_view(node);
            }
        }
    }

    /// Follows the messages of the events from this index on.
    fn observe_messages(&mut self, from: usize) {
        let (now, delay) = (self.now(), self.delay());
        let flights = self.world.flights();
        for event in &self.history.events[from..] {
            match (event.k, event.id) {
                (Kind::Send | Kind::Dup, Some(id)) => {
                    let flight = flights.iter().find(|flight| flight.id == id);
                    let (arrives, stopped) = match flight.map(|flight| flight.place) {
                        Some(Whereabouts::Flying(arrives)) => (arrives, None),
                        _ => (now + delay, Some(now + delay / 2)),
                    };
                    let way = Way {
                        sent: now,
                        arrives,
                        stopped,
                        is_lost: false,
                    };
                    self.ways.insert(id, way);
                }
                (Kind::Drop, Some(id)) => {
                    if let Some(way) = self.ways.get_mut(&id) {
                        // A held message is lost where it stands.
                        way.resume_at(now);
                        way.stopped.get_or_insert(now);
                        way.is_lost = true;
                    }
                }
                _ => {}
            }
        }
        self.ways.retain(|id, way| match way.is_lost {
            true => way.stopped.is_some_and(|lost| now <= lost + delay),
            false => flights.iter().any(|flight| flight.id == *id),
        });
    }

    fn remember_view(&mut self, node: usize) {
        if let Some(view) = self.is_recorded.then(|| self.world.view(node)).flatten() {
            self.last_views[node] = Some(view);
        }
    }
}

impl Way {
    /// A message that has stood still since an earlier time continues from the same place.
    fn resume_at(&mut self, now: u64) {
        if let Some(stopped) = self.stopped.take_if(|stopped| *stopped <= now) {
            self.sent += now - stopped;
            self.arrives += now - stopped;
        }
    }
}

impl<N: Node> AnySession for Session<N> {
    fn now(&self) -> u64 {
        self.world.now()
    }
    fn is_over(&self) -> bool {
        self.world.has_failed() || self.now() >= self.scene.end()
    }
    fn violation(&self) -> Option<Violation> {
        self.world.violation()
    }
    fn panic(&self) -> Option<String> {
        self.world.panic().map(|panic| panic.message.clone())
    }
    fn moves(&self) -> &[Move] {
        &self.moves
    }
    fn skipped(&self) -> &[Move] {
        &self.skipped
    }
    fn history(&self) -> &History {
        &self.history
    }
    fn next_time(&self) -> u64 {
        self.world.next_time().unwrap_or(self.scene.end())
    }

    fn play(&mut self, moves: &[Move], until: u64) {
        let until = until.min(self.scene.end());
        let coming = moves[self.moves.len()..].iter();
        for next in coming.take_while(|next| next.at <= until) {
            self.pass_time(next.at);
            if self.is_over() {
                break;
            }
            match self.is_possible(&next.action) {
                true => self.carry_out(&next.action),
                false => self.skipped.push(next.clone()),
            }
            self.moves.push(next.clone());
            self.observe();
        }
        self.pass_time(until);
    }

    fn actions(&self) -> Vec<Action> {
        self.candidates()
            .filter(|action| self.allows(action))
            .collect()
    }
    fn is_possible(&self, action: &Action) -> bool {
        self.allows(action)
    }
    fn frame(&self, run: Run, newest_events: usize) -> Frame {
        self.describe(run, newest_events)
    }
    fn trace(&self) -> Option<Trace> {
        self.world.trace()
    }
}
