//! A seeded world in which the caller injects all the faults. The `live` package builds the book's
//! interactive diagrams on it.
//!
//! Unlike in a script, a violation doesn't unwind, so this also works in WebAssembly. Nodes are
//! identified by their index in the scenario, and times are microseconds of true time. The caller
//! has to check that an action is possible. For example, only a node that's up can crash.

use crate::call::Call;
use crate::check::Violation;
use crate::disk::Kept;
use crate::erased::Erased;
use crate::machine::Machine;
use crate::panics::{self, Panic};
use crate::scenario::Scenario;
use crate::trace::{self, Kind, Trace};
use crate::world::World;
use crate::world::host::Waiting;
use crate::world::injector::FaultInjector;
use crate::world::network::Packet;
use crate::world::queue::Scheduled;
use node::{LocalTime, Node};
use std::sync::Arc;

/// A run whose delays, draws and clients are determined by a seed, as in a random run.
pub struct Steered<N: Node> {
    world: World<N, Erased<N>>,
    /// The held messages, each with its remaining travel time.
    held: Vec<(Packet<N::Msg>, u64)>,
}

/// A message that its receiver has not handled yet.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Flight {
    /// Its ID in the trace.
    pub id: u64,
    /// The sender.
    pub from: usize,
    /// The receiver.
    pub to: usize,
    /// Where it is.
    pub place: Whereabouts,
}

/// Where a [`Flight`] is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Whereabouts {
    /// It arrives at this time.
    Flying(u64),
    /// [`Steered::hold`] has stopped it.
    Held,
    /// It has arrived at a paused node.
    Waiting,
}

/// Installs the simulator's panic hook right away. A hook that you set afterward replaces it, and
/// so sees the nodes' panics too.
pub fn install_panic_hook() {
    panics::install();
}

impl<N: Node> Steered<N> {
    /// Boots the nodes, and starts the scenario's clients. The scenario's faults aren't used.
    pub fn new(scenario: Arc<Scenario<N>>, checker: Erased<N>, seed: u64, record: bool) -> Self {
        let mut injector = FaultInjector::new(seed, None);
        injector.disabled = true;
        let mut world = World::new(scenario, checker, Some(seed), injector);
        if record {
            world.start_recording(Some(seed));
        }

        world.boot_all();
        world.begin_clients();
        Steered {
            world,
            held: Vec::new(),
        }
    }

    /// Returns the current true time.
    pub fn now(&self) -> u64 {
        self.world.now()
    }

    /// Returns the time of the next scheduled event. Such an event may turn out to do nothing.
    pub fn next_time(&self) -> Option<u64> {
        self.world.core.net.queue.next_time()
    }

    /// Carries out the next event. If there's none by `until`, skips to that time and returns
    /// false.
    pub fn advance(&mut self, until: u64) -> bool {
        let happened = self.world.advance(until);
        if !happened {
            self.world.skip_to(until);
        }
        happened
    }

    /// Returns whether an invariant broke or a node panicked. If so, don't continue the run.
    pub fn has_failed(&self) -> bool {
        self.world.failed()
    }

    /// Returns the violation that ended the run, if any.
    pub fn violation(&self) -> Option<Violation> {
        let mut violation = self.world.core.net.violation.clone()?;
        violation.message = self.world.scenario().with_names(&violation.message);
        Some(violation)
    }

    /// Returns the node's panic that ended the run, if any.
    pub fn panic(&self) -> Option<&Panic> {
        self.world.core.panic.as_ref()
    }

    /// Returns the recorded events from this index on.
    pub fn events(&self, from: usize) -> impl Iterator<Item = &trace::Event> {
        let recorder = self.world.core.net.recorder.iter();
        recorder.flat_map(move |recorder| recorder.lines.events(from))
    }

    /// Returns whether a recorded message is [dull](crate::Show::dull).
    pub fn is_dull(&self, message: u64) -> bool {
        let recorder = self.world.core.net.recorder.as_ref();
        recorder.is_some_and(|recorder| recorder.lines.is_dull(message))
    }

    /// Returns the trace so far, if the run is recorded.
    pub fn trace(&self) -> Option<Trace> {
        let recorder = self.world.core.net.recorder.clone()?;
        let violation = self.violation();
        let at_now = violation.as_ref().map(|violation| (self.now(), violation));
        let keeps_all_events = recorder.messages.is_some();
        let (trace, _) = recorder.lines.finish(at_now, Vec::new(), keeps_all_events);
        Some(trace)
    }

    /// Returns the calls so far.
    pub fn calls(&self) -> &[Call<N::Op, N::Ret>] {
        self.world.calls()
    }

    /// Returns a node's machine, which knows whether it's up, paused or syncing.
    pub fn machine(&self, node: usize) -> &Machine<N> {
        self.world.host(node).machine()
    }

    /// Returns a node's view, or `None` if it's down or in the middle of a step.
    pub fn view(&self, node: usize) -> Option<N::View> {
        self.world.host(node).view(self.now())
    }

    /// Reads a node's clock.
    pub fn local_time(&self, node: usize) -> LocalTime {
        self.world.host(node).local_time(self.now())
    }

    /// Returns the true time at which a node's clock reads `local`.
    pub fn true_time(&self, node: usize, local: LocalTime) -> u64 {
        self.world.host(node).true_time(local).as_micros()
    }

    /// Returns a node's pending timers, and when each is due.
    pub fn timers(&self, node: usize) -> impl Iterator<Item = (&N::Timer, u64)> {
        self.world
            .host(node)
            .timer_deadlines()
            .map(move |(timer, due)| (timer, self.true_time(node, due)))
    }

    /// Returns whether the node's current or next sync hangs.
    pub fn is_stalled(&self, node: usize) -> bool {
        let host = self.world.host(node);
        host.next_slow_sync.is_some() || host.machine.is_syncing()
    }

    /// Crashes the node until [`Steered::restart`]. Its disk keeps what was synced, and is no
    /// longer stalled.
    pub fn crash(&mut self, node: usize) {
        self.world.crash_keeping(node, |_, _| Kept::SYNCED);
        self.world.host_mut(node).next_slow_sync = None;
        self.world.show_crash(node, "");
    }

    /// Restarts a crashed node.
    pub fn restart(&mut self, node: usize, with_empty_disk: bool) {
        if with_empty_disk {
            self.world.host_mut(node).lose_disk();
            self.note(node, "its disk is replaced by an empty one");
        }
        self.world.boot(node);
    }

    /// Pauses the node until [`Steered::resume`].
    pub fn pause(&mut self, node: usize) {
        self.world.pause(node);
    }

    /// Resumes the node, which then handles the input that was waiting.
    pub fn resume(&mut self, node: usize) {
        self.world.resume(node);
    }

    /// Makes the node's next sync hang until [`Steered::unstall`].
    pub fn stall(&mut self, node: usize) {
        self.world.host_mut(node).slow_next_sync();
        self.note(node, "its disk stalls, so its next sync does not end");
    }

    /// Ends a stall, and finishes the sync if one is hanging.
    pub fn unstall(&mut self, node: usize) {
        self.world.host_mut(node).next_slow_sync = None;
        if self.machine(node).is_syncing() {
            self.world.finish_sync(node);
        } else {
            self.note(node, "its disk works again");
        }
    }

    /// Fires a pending timer before it is due.
    pub fn fire(&mut self, node: usize, timer: &N::Timer) {
        self.world.fire(node, timer);
    }

    /// Sends a request to the node from a new, one-off client.
    pub fn ask(&mut self, node: usize, op: N::Op) {
        // Stay clear of the scenario's clients, whose process numbers start at 0.
        let process = (1 << 32) + self.calls().len() as u64;
        self.world.ask(node, op, None, process);
    }

    fn note(&mut self, node: usize, text: &str) {
        self.world.trace_event(node, Kind::Note, text.to_owned());
    }

    /// Returns whether the link is cut, in this direction.
    pub fn is_cut(&self, from: usize, to: usize) -> bool {
        self.world.net().is_cut(from as u16, to as u16)
    }

    /// Cuts or heals one direction of a link. Messages in flight still arrive.
    pub fn set_cut(&mut self, from: usize, to: usize, is_cut: bool) {
        match (self.is_cut(from, to), is_cut) {
            (false, true) => self.world.cut_link(from as u16, to as u16),
            (true, false) => self.world.heal_link(from as u16, to as u16),
            _ => {}
        }
    }

    /// Returns the messages that haven't been handled yet, oldest first.
    pub fn flights(&self) -> Vec<Flight> {
        let flight = |packet: &Packet<N::Msg>, place| Flight {
            id: packet.id,
            from: packet.from.into(),
            to: packet.to.into(),
            place,
        };

        let flying = self
            .flying()
            .map(|(at, _, packet)| flight(packet, Whereabouts::Flying(at)));
        let held = self
            .held
            .iter()
            .map(|(packet, _)| flight(packet, Whereabouts::Held));
        let inputs = self.world.core.hosts.iter().flat_map(|host| host.waiting());
        let waiting = inputs.filter_map(|input| match input {
            Waiting::Message(packet) => Some(flight(packet, Whereabouts::Waiting)),
            _ => None,
        });

        let mut all: Vec<Flight> = flying.chain(held).chain(waiting).collect();
        crate::sort::by_key(&mut all, |flight| flight.id);
        all
    }

    /// Loses a message that's in flight or held.
    pub fn lose(&mut self, message: u64) {
        if let Some((packet, _)) = self.take(message) {
            self.world.net_mut().lose(&packet);
        }
    }

    /// Stops a message in flight until [`Steered::release`].
    pub fn hold(&mut self, message: u64) {
        let taken = self.take(message);
        self.held.extend(taken);
    }

    /// Lets a held message travel the rest of the way.
    pub fn release(&mut self, message: u64) {
        if let Some((packet, remaining)) = self.take(message) {
            self.world.net_mut().schedule(packet, remaining);
        }
    }

    /// Duplicates a message in flight. The copy arrives after `delay`.
    pub fn copy(&mut self, message: u64, delay: u64) {
        let found = self.flying().find(|(.., packet)| packet.id == message);
        if let Some(packet) = found.map(|(.., packet)| packet.clone()) {
            let copy = self.world.net_mut().duplicate(&packet);
            self.world.net_mut().schedule(copy, delay);
        }
    }

    /// Iterates over the messages in flight, each with its arrival time and its slot.
    fn flying(&self) -> impl Iterator<Item = (u64, u32, &Packet<N::Msg>)> {
        let net = self.world.net();
        net.queue.iter().filter_map(|(at, event)| match event {
            Scheduled::Deliver(slot) => Some((at, slot, net.packets.get(slot)?)),
            _ => None,
        })
    }

    /// Removes a held or flying message, and returns it with its remaining travel time.
    fn take(&mut self, message: u64) -> Option<(Packet<N::Msg>, u64)> {
        if let Some(index) = self
            .held
            .iter()
            .position(|(packet, _)| packet.id == message)
        {
            return Some(self.held.remove(index));
        }

        let (at, slot, _) = self.flying().find(|(.., packet)| packet.id == message)?;
        let net = self.world.net_mut();
        net.queue.cancel(Scheduled::Deliver(slot));
        Some((net.packets.take(slot)?, at - net.now))
    }
}
