//! Which actions are possible in a session, and what they do.

use super::{AnySession, Session};
use crate::moves::{Action, Verb};
use crate::scene::{Fault, Request};
use node::{Addr, Node};
use sim::internal::steered::{Flight, Whereabouts};

/// In the order of a node's menu.
const OF_NODES: [Verb; 9] = [
    Verb::Crash,
    Verb::Restart,
    Verb::Wipe,
    Verb::Pause,
    Verb::Resume,
    Verb::Isolate,
    Verb::Rejoin,
    Verb::Stall,
    Verb::Unstall,
];
const OF_MESSAGES: [Verb; 4] = [Verb::Drop, Verb::Hold, Verb::Release, Verb::Copy];

impl<N: Node> Session<N> {
    /// The actions that name something in the world. Not all of them are possible.
    pub(super) fn candidates(&self) -> impl Iterator<Item = Action> {
        let mut all = Vec::new();
        let flights = self.world.flights();
        for node in self.nodes() {
            all.extend(self.node_actions(node));
            for (verb, peer) in (0..node).flat_map(|peer| [(Verb::Cut, peer), (Verb::Heal, peer)]) {
                let peer = Some(self.address(peer));
                all.push(Action {
                    peer,
                    ..Action::new(verb, self.address(node))
                });
            }
        }
        for flight in &flights {
            all.extend(self.message_actions(&flights, flight));
        }
        all.into_iter()
    }

    /// The candidates of one node.
    pub(super) fn node_actions(&self, node: usize) -> Vec<Action> {
        let of = |verb| Action::new(verb, self.address(node));
        let mut all = OF_NODES.map(of).to_vec();
        let timers = 0..self.world.timers(node).count();
        all.extend(timers.map(|nth| Action {
            nth,
            ..of(Verb::Fire)
        }));
        let requests = self.scene.requests.iter();
        for request in requests.filter(|request| request.node.0 == self.address(node)) {
            all.push(Action {
                request: request.name.to_owned(),
                ..of(Verb::Ask)
            });
        }
        all
    }

    /// The candidates of one of the `flights`.
    pub(super) fn message_actions(&self, flights: &[Flight], flight: &Flight) -> Vec<Action> {
        let mut link = under_way(flights, flight.from, flight.to);
        let Some(nth) = link.position(|other| other == *flight) else {
            return Vec::new();
        };
        let (from, peer) = (self.address(flight.from), Some(self.address(flight.to)));
        OF_MESSAGES
            .map(|verb| Action {
                peer,
                nth,
                ..Action::new(verb, from)
            })
            .to_vec()
    }

    pub(super) fn allows(&self, action: &Action) -> bool {
        let Some((node, peer)) = self.ends(action).filter(|_| !self.is_over()) else {
            return false;
        };
        let only = &self.scene.about.only;
        if !only.is_empty() && only.iter().all(|kind| kind != action.verb.word()) {
            return false;
        }
        let (addr, machine) = (Addr(action.node), self.world.machine(node));
        let (is_up, is_paused) = (machine.is_up(), machine.is_paused());
        let may_stop = is_up && !self.scene.spared.contains(&addr);
        let has = |fault| self.scene.faults.contains(&fault);
        let place = || self.message(action).map(|flight| flight.place);
        let is_flying = || matches!(place(), Some(Whereabouts::Flying(_)));
        let mut others = self.nodes().filter(|other| *other != node);
        match action.verb {
            Verb::Crash => may_stop,
            Verb::Restart => !is_up,
            Verb::Wipe => !is_up && has(Fault::Wipe(addr)),
            Verb::Pause => may_stop && !is_paused,
            Verb::Resume => is_paused,
            Verb::Stall => is_up && has(Fault::Stall(addr)) && !self.world.is_stalled(node),
            Verb::Unstall => !is_paused && self.world.is_stalled(node),
            Verb::Cut => node != peer && !self.world.is_cut(node, peer),
            Verb::Heal => self.world.is_cut(node, peer),
            Verb::Isolate => others.any(|other| !self.world.is_cut(node, other)),
            Verb::Rejoin => others.any(|other| self.world.is_cut(node, other)),
            Verb::Drop => place().is_some(),
            Verb::Copy => has(Fault::Copy) && is_flying(),
            Verb::Hold => has(Fault::Hold) && is_flying(),
            Verb::Release => place() == Some(Whereabouts::Held),
            Verb::Fire => !is_paused && self.timer(node, action).is_some_and(self.scene.may_fire),
            Verb::Ask => is_up && self.request(action).is_some(),
        }
    }

    /// Carries out an action that is possible.
    pub(super) fn carry_out(&mut self, action: &Action) {
        let Some((node, peer)) = self.ends(action) else {
            return;
        };
        self.remember_view(node);
        match action.verb {
            Verb::Crash => self.world.crash(node),
            Verb::Restart | Verb::Wipe => self.world.restart(node, action.verb == Verb::Wipe),
            Verb::Pause => self.world.pause(node),
            Verb::Resume => self.world.resume(node),
            Verb::Stall => self.world.stall(node),
            Verb::Unstall => self.world.unstall(node),
            Verb::Cut | Verb::Heal => self.set_cut(node, peer, action.verb == Verb::Cut),
            Verb::Isolate | Verb::Rejoin => {
                for other in self.nodes().filter(|other| *other != node) {
                    self.set_cut(node, other, action.verb == Verb::Isolate);
                }
            }
            Verb::Drop | Verb::Copy | Verb::Hold | Verb::Release => self.disturb(action),
            Verb::Fire => {
                if let Some(timer) = self.timer(node, action).cloned() {
                    self.world.fire(node, &timer);
                }
            }
            Verb::Ask => {
                if let Some(op) = self.request(action).map(|it| (it.op)(self.requests)) {
                    self.requests += 1;
                    self.world.ask(node, op);
                }
            }
        }
    }

    /// A cut loses the messages that are flying on the link, because a reader expects that. Held messages stay.
    fn set_cut(&mut self, node: usize, peer: usize, is_cut: bool) {
        let flights = self.world.flights();
        for (from, to) in [(node, peer), (peer, node)] {
            self.world.set_cut(from, to, is_cut);
            for flight in under_way(&flights, from, to) {
                if is_cut && flight.place != Whereabouts::Held {
                    self.world.lose(flight.id);
                }
            }
        }
    }

    fn disturb(&mut self, action: &Action) {
        let Some(Flight { id, .. }) = self.message(action) else {
            return;
        };
        let now = self.now();
        match action.verb {
            Verb::Hold => self.world.hold(id),
            Verb::Release => self.world.release(id),
            Verb::Copy => self.world.copy(id, self.delay()),
            _ => self.world.lose(id),
        }
        match (action.verb, self.ways.get_mut(&id)) {
            (Verb::Hold, Some(way)) => way.stopped = Some(now),
            (Verb::Release, Some(way)) => way.resume_at(now),
            _ => {}
        }
    }

    /// The indexes of an action's node and peer. Without a peer, both are the node.
    fn ends(&self, action: &Action) -> Option<(usize, usize)> {
        let index = |addr| self.nodes().find(|node| self.address(*node) == addr);
        index(action.node).zip(index(action.peer.unwrap_or(action.node)))
    }

    fn message(&self, action: &Action) -> Option<Flight> {
        let (from, to) = self.ends(action)?;
        under_way(&self.world.flights(), from, to).nth(action.nth)
    }

    fn timer(&self, node: usize, action: &Action) -> Option<&N::Timer> {
        Some(self.world.timers(node).nth(action.nth)?.0)
    }

    pub(super) fn request(&self, action: &Action) -> Option<&Request<N>> {
        let mut requests = self.scene.requests.iter();
        requests.find(|it| it.node.0 == action.node && it.name == action.request)
    }
}

/// The messages of a link that have not arrived.
fn under_way(flights: &[Flight], from: usize, to: usize) -> impl Iterator<Item = Flight> {
    let of_link = flights
        .iter()
        .filter(move |it| (it.from, it.to) == (from, to));
    of_link
        .filter(|it| it.place != Whereabouts::Waiting)
        .copied()
}
