//! Everything that can happen to a few brokers, in scopes that are too large for [`sim::explore`].
//!
//! **Idea.** A cluster has many states, but each of its nodes has few. So the handlers of a node run once for each of its
//! states and each event (`nodes.rs`), and the search, breadth first, works with numbers. `judge.rs` has the invariants. A path that breaks one is
//! played in the simulator ([`play`]), which judges it again.
//!
//! **What is left out**, because nothing is missed without it:
//!
//! - Messages that their receiver ignores from now on. What differs only in them is one state.
//! - A leader's answer to "where does this epoch end?" is the same during its whole leadership, so it leaves at once.
//! - A broker that is down, or that has not received the answer to its registration, does nothing. It is as if it crashed
//!   later. So a crash, the restart and the registration are one step.
//! - When no more crashes can happen, the controller depends on no broker, so all elections come first. That a broker has not
//!   received the news is as if the election came later.
//! - Until the leader changes, all other brokers are alike. Of two runs that differ only in their names, one is enough.
//!
//! The controller does not crash, no session expires, and no timer fires: all brokers stay in sync. `compare.rs` checks in
//! small scopes that nothing is missed.

// Nothing depends on the order of these maps and sets, and they hold millions of numbers.
#![allow(clippy::disallowed_types)]

mod compare;
mod judge;
mod net;
mod nodes;

use crate::support::{CONTROLLER, produce_fast};
use dist_message_log::{Cast, Msg, Op};
use judge::Judge;
use net::Net;
use node::Addr;
use nodes::{Effect, Event, EventId, Nodes, Shown, StateId, plain};
use sim::internal::explore::{Already, fingerprint};
use sim::{Scenario, Script};
use std::collections::{HashSet, VecDeque};
use std::hash::BuildHasherDefault;

pub use compare::misses_nothing;

/// How often each of these can happen.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Budget {
    /// A leader appends a record.
    pub records: u8,
    /// The controller chooses a leader: by an election, or because the leader crashes.
    pub elections: u8,
    /// A broker crashes, and starts again. That begins a leader epoch, also if the leader stays.
    pub crashes: u8,
}

/// What a search has found.
pub struct Found {
    /// Different states.
    pub states: usize,
    /// The longest shortest path to one of them.
    pub depth: usize,
    /// The shortest path to a broken invariant, if there is one.
    pub broken: Option<Vec<(Addr, Event)>>,
}

/// The controller's place. The brokers follow.
const FIRST: usize = 0;
/// The controller and three brokers.
const PLACES: usize = 4;

/// The state of the whole cluster.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct World {
    nodes: [StateId; PLACES],
    net: Net,
    /// What is committed: see [`Judge`].
    committed: u32,
    left: Budget,
}

/// A search, breadth first.
pub struct Search<'v> {
    addrs: Vec<Addr>,
    nodes: Nodes,
    /// For each place: its node is asked to append a record.
    appends: Vec<EventId>,
    /// For each place: the controller is asked to make its node the leader.
    elects: Vec<EventId>,
    judge: Judge,
    first: World,
    seen: HashSet<u64, BuildHasherDefault<Already>>,
    /// For each state the one before it, and the event between them.
    from: Vec<(u32, EventId)>,
    later: Vec<(u32, World)>,
    /// What has happened since it was last emptied.
    done: Vec<EventId>,
    /// Is shown all brokers whenever one of them shows something new.
    visit: &'v mut dyn FnMut(&[&Shown]),
}

impl<'v> Search<'v> {
    /// Begins when the controller and all brokers have started, the first broker leads, and `stored` records are
    /// committed at all of them.
    pub fn new(
        scenario: &Scenario<Cast>,
        stored: u8,
        left: Budget,
        visit: &'v mut dyn FnMut(&[&Shown]),
    ) -> Search<'v> {
        let addrs: Vec<Addr> = scenario.places.iter().map(|place| place.addr).collect();
        assert!(
            addrs[FIRST] == CONTROLLER && addrs.len() <= PLACES,
            "a controller and up to three brokers"
        );
        let mut nodes = Nodes::new(scenario);
        let append = Event::Ask(produce_fast("pay"));
        let appends = (0..addrs.len()).map(|place| nodes.number(place, append.clone()));
        let appends = appends.collect();
        let elects = addrs.iter().map(|addr| nodes.number(FIRST, Event::Ask(Op::Elect(*addr))));
        let elects = elects.collect();
        let mut search = Search {
            nodes,
            appends,
            elects,
            judge: Judge::new(),
            first: World { nodes: [0; PLACES], net: Net::default(), committed: 0, left },
            seen: HashSet::default(),
            from: vec![(0, 0)],
            later: Vec::new(),
            done: Vec::new(),
            addrs,
            visit,
        };
        search.prepare(stored);
        search
    }

    fn prepare(&mut self, stored: u8) {
        let mut world = self.first;
        for (place, node) in world.nodes[..self.addrs.len()].iter_mut().enumerate() {
            *node = self.nodes.off(place);
        }
        for place in 0..self.addrs.len() {
            let start = self.nodes.number(place, Event::Start(place as u32));
            self.happen(&mut world, start);
        }
        self.calm(&mut world);
        for _ in 0..stored {
            self.happen(&mut world, self.appends[FIRST + 1]);
            self.calm(&mut world);
        }
        world.committed =
            self.judged(&world, FIRST + 1).expect("nothing is wrong before the search");
        self.first = world;
    }

    /// Delivers all messages, in the order in which they were sent.
    fn calm(&mut self, world: &mut World) {
        let mut waiting: VecDeque<EventId> = std::mem::take(&mut world.net).iter().collect();
        while let Some(message) = waiting.pop_front() {
            self.happen(world, message);
            waiting.extend(std::mem::take(&mut world.net).iter());
        }
    }

    /// Searches until all states are seen, or an invariant is broken.
    pub fn run(mut self) -> Found {
        self.seen.insert(fingerprint(&self.first));
        self.later.push((0, self.first));
        let mut depth = 0;
        loop {
            for (id, world) in std::mem::take(&mut self.later) {
                if let Some(event) = self.expand(id, &world) {
                    let broken = Some(self.path(id, event));
                    return Found { states: self.seen.len(), depth: depth + 1, broken };
                }
            }
            if self.later.is_empty() {
                return Found { states: self.seen.len(), depth, broken: None };
            }
            depth += 1;
        }
    }

    /// All that has happened up to this event in this state.
    fn path(&mut self, mut id: u32, event: EventId) -> Vec<(Addr, Event)> {
        let mut steps = vec![event];
        while id != 0 {
            let (before, event) = self.from[id as usize];
            steps.push(event);
            id = before;
        }
        self.done.clear();
        let mut world = self.first;
        for event in steps.into_iter().rev() {
            world = self.after(&world, event);
        }
        let event = |event: &EventId| {
            (self.addrs[self.nodes.place(*event)], self.nodes.event(*event).clone())
        };
        self.done.iter().map(event).collect()
    }

    /// Visits all that can happen next. Returns what breaks an invariant.
    fn expand(&mut self, id: u32, world: &World) -> Option<EventId> {
        let left = world.left;
        // The module's documentation says why this, and `is_first` below, misses nothing.
        let only_elections = left.crashes == 0 && left.elections > 0;
        if !only_elections {
            let broken = world.net.iter().find(|message| self.step(id, world, *message, left));
            if broken.is_some() {
                return broken;
            }
        }
        // By its version, the controller's state gives each start a larger number.
        let controller = self.nodes.shown(world.nodes[FIRST]);
        let (leader, changes, epoch) = (controller.leader, controller.changes, controller.epoch);
        let is_first = epoch == self.nodes.shown(self.first.nodes[FIRST]).epoch;
        for place in FIRST + 1..self.addrs.len() {
            let (addr, leads) = (self.addrs[place], self.nodes.shown(world.nodes[place]).leads);
            let is_leader = leader == Some(addr);
            let mut next = [None; 3];
            if left.records > 0 && leads && !only_elections {
                next[0] = Some((self.appends[place], Budget { records: left.records - 1, ..left }));
            }
            if left.elections > 0 && !is_leader && (!is_first || place == FIRST + 2) {
                let elections = left.elections - 1;
                next[1] = Some((self.elects[place], Budget { elections, ..left }));
            }
            if left.crashes > 0 && (!is_leader || left.elections > 0) {
                // A leader that starts again leads in a new epoch, or not at all.
                let elections = left.elections - u8::from(is_leader);
                let left = Budget { crashes: left.crashes - 1, elections, ..left };
                let start = Event::Start(changes + PLACES as u32);
                next[2] = Some((self.nodes.number(place, start), left));
            }
            for (event, left) in next.into_iter().flatten() {
                if self.step(id, world, event, left) {
                    return Some(event);
                }
            }
        }
        None
    }

    /// Goes to the state after an event. True if it breaks an invariant.
    fn step(&mut self, id: u32, world: &World, event: EventId, left: Budget) -> bool {
        self.done.clear();
        let mut next = World { left, ..self.after(world, event) };
        let mut rest = world.net;
        rest.remove(event);
        if next.nodes == world.nodes && next.net == rest {
            return false;
        }
        let place = self.nodes.place(event);
        if place != FIRST && !self.nodes.look_alike(next.nodes[place], world.nodes[place]) {
            match self.judged(&next, place) {
                Some(committed) => next.committed = committed,
                None => return true,
            }
        }
        if self.seen.insert(fingerprint(&next)) {
            self.later.push((self.from.len() as u32, next));
            self.from.push((id, event));
        }
        false
    }

    /// What is committed when the broker at this place has made a step; `None` if an invariant is broken.
    fn judged(&mut self, world: &World, place: usize) -> Option<u32> {
        let all = world.nodes.map(|state| self.nodes.shown(state));
        let brokers = &all[FIRST + 1..self.addrs.len()];
        (self.visit)(brokers);
        self.judge.judge(all[place], brokers, world.committed)
    }

    /// The state after an event, without the messages that are ignored from then on.
    fn after(&mut self, world: &World, event: EventId) -> World {
        let mut next = *world;
        next.net.remove(event);
        self.happen(&mut next, event);
        for message in next.net.iter() {
            if self.news(world, &next, message).is_some_and(|effect| effect.answers) {
                next.net.remove(message);
                self.happen(&mut next, message);
            }
        }
        for message in next.net.iter() {
            if self.news(world, &next, message).is_some_and(|effect| effect.dead) {
                next.net.remove(message);
            }
        }
        next
    }

    /// What a message would do to its receiver, if that can have changed since `before`.
    fn news(&mut self, before: &World, now: &World, message: EventId) -> Option<Effect> {
        let to = self.nodes.place(message);
        let changed = now.nodes[to] != before.nodes[to] || !before.net.has(message);
        changed.then(|| self.nodes.effect(now.nodes[to], message))
    }

    /// An event changes its node, and messages leave. Those of a registration arrive at once.
    fn happen(&mut self, world: &mut World, event: EventId) {
        self.done.push(event);
        let place = self.nodes.place(event);
        let effect = self.nodes.effect(world.nodes[place], event);
        world.nodes[place] = effect.state;
        for i in 0..self.nodes.sent(effect).len() {
            let message = self.nodes.sent(effect)[i];
            match self.nodes.event(message) {
                Event::Message(_, Msg::Register { .. } | Msg::Registered { .. }) => {
                    self.happen(world, message);
                }
                _ => world.net.insert(message),
            }
        }
    }
}

/// Plays a path in the simulator, from the moment at which the search began.
pub fn play(w: &mut Script<Cast>, path: &[(Addr, Event)]) {
    w.hold_all();
    for (at, event) in path {
        match event {
            Event::Message(from, Msg::Register { .. }) => {
                w.deliver(*from, *at, |msg| matches!(msg, Msg::Register { .. }));
            }
            Event::Message(from, Msg::Registered { .. }) => {
                w.deliver(*from, *at, |msg| matches!(msg, Msg::Registered { .. }));
            }
            Event::Message(from, wanted) => {
                w.deliver(*from, *at, |msg| plain(msg.clone()) == *wanted)
            }
            Event::Ask(op) => {
                w.op(*at, op.clone());
            }
            Event::Start(_) => {
                w.crash(*at);
                w.restart(*at);
            }
        }
    }
}
