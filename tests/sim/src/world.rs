//! The simulated world of one run, which both random runs and scripts drive.
//!
//! [`World::advance`] takes the next event from a queue, runs the handler or injects the fault, and
//! shows the result to the checkers. Throughout this module, `i` is a node's index in the scenario,
//! and plain integer times are microseconds of true time.
//!
//! | file | contents |
//! |---|---|
//! | `run.rs` | a random run, from the first boot to its outcome |
//! | `control.rs`, `host_control.rs`, `link_script.rs` | the interface for scripts |
//! | `search.rs` | a run that a search directs, with phases, probes and redeliveries |
//! | `story.rs` | a seeded run that follows a test's outline |
//! | `steered.rs` | a seeded run whose caller injects the faults, for interactive diagrams |
//! | `by_hand.rs` | a replay that a reader takes over |
//! | `look.rs` | the interface for checkers |
//! | `queue.rs` | the event queue |
//! | `host.rs`, `random.rs` | one simulated computer, with its clocks, timers and randomness |
//! | `stream.rs` | the numbers of the random streams |
//! | `handlers.rs`, `cause.rs` | running a handler, and the stable key for its decisions |
//! | `effects.rs` | applying a handler's effects |
//! | `network.rs`, `delivery.rs` | links, messages in flight, and their faults |
//! | `injector.rs`, `chaos.rs` | deciding which faults happen, and planning them by time slot |
//! | `crashes.rs`, `partitions.rs` | crashes, pauses and cut links |
//! | `outages.rs` | power cuts, and permanent failures of nodes and links |
//! | `triggers.rs` | faults that follow an effect, and postponed syncs |
//! | `clients.rs` | the clients of random runs |
//! | `recorder.rs`, `lines.rs`, `details.rs`, `fault_words.rs` | recording the trace |
//! | `snapshot.rs` | the state from which an exploration starts |
//! | `variant.rs` | distinguishing kinds of messages without knowing their type |
//! | `self_check.rs` | the simulator's own invariants |

mod by_hand;
mod cause;
mod chaos;
mod clients;
mod control;
mod crashes;
mod delivery;
mod details;
mod effects;
mod fault_words;
mod handlers;
mod host;
mod host_control;
mod injector;
mod lines;
mod link_script;
mod look;
mod network;
mod outages;
mod partitions;
mod queue;
mod random;
mod recorder;
mod run;
pub(crate) mod search;
mod self_check;
mod snapshot;
pub mod steered;
pub(crate) mod story;
mod stream;
mod triggers;
mod variant;

use crate::breadcrumb;
use crate::call::{Call, EVERY_OPERATION_ANSWERED};
use crate::check::{Checker, Event, Step, Violation};
use crate::machine::count_effects;
use crate::panics::Panic;
use crate::referee::{self, Mode, Referee};
use crate::runs::Failure;
use crate::scenario::Scenario;
use crate::time::{SimTime, micros};
use crate::trace::Kind;
use crate::world::cause::CauseKind;
use crate::world::chaos::Chaos;
use crate::world::clients::Process;
use crate::world::host::Waiting;
use crate::world::injector::FaultInjector;
use crate::world::network::Network;
use crate::world::queue::Scheduled;
use crate::world::recorder::Recorder;
use crate::world::self_check::Stage;
use node::driver::Output;
use node::{Addr, Node, OpId};
use std::cell::{Cell, OnceCell};
use std::sync::Arc;

pub(crate) use host::Host;
pub(crate) use host_control::{HandlerScript, UnusedFaults};
pub use snapshot::Snapshot;

/// The world without its checkers, so that they can borrow it.
struct Core<N: Node> {
    scenario: Arc<Scenario<N>>,
    hosts: Vec<Host<N>>,
    net: Network<N>,
    /// The effects and timers of the current handler. The buffers are reused.
    out: Output<N>,
    /// The views that the checkers have asked for since the last event. See `look.rs`.
    views: Vec<OnceCell<Option<N::View>>>,
    has_cached_views: Cell<bool>,
    /// The number of handler calls so far. A search adds its other work, such as probes.
    handlers: u64,
    /// The index of the node whose handler ran last, and why it ran.
    last_handler: (usize, CauseKind),
    events_this_ms: u32,
    this_ms: u64,
    /// The time of the last event, and the number of events at that time.
    last_events: (u64, u32),
    /// Whether the current handler was paused between two of its effects.
    paused_in_handler: bool,
    chaos: Chaos,
    clients: Vec<Process<N>>,
    /// The panic, if the violation is that a handler or a script panicked.
    panic: Option<Panic>,
    /// The node where the violation was detected.
    failed_at: Option<Addr>,
    stage: Stage,
    /// Whether [`World::check_everything`] runs before each event.
    checks_everything: bool,
}

impl<N: Node> Core<N> {
    /// Counts the effects of the current handler.
    fn effect_count(&self) -> usize {
        count_effects(&self.out.effects)
    }

    #[inline]
    fn invalidate_views(&mut self) {
        if self.has_cached_views.replace(false) {
            for view in &mut self.views {
                view.take();
            }
        }
    }
}

/// The simulated world of one run, with the checkers that see each of its events.
pub(crate) struct World<N: Node, C> {
    core: Core<N>,
    checker: C,
}

impl<N: Node, C: Checker<N>> World<N, C> {
    /// Creates a world whose nodes haven't booted yet. A script's world has no seed.
    fn new(
        scenario: Arc<Scenario<N>>,
        checker: C,
        seed: Option<u64>,
        injector: FaultInjector,
    ) -> Self {
        let mut net = Network::new(&scenario, injector, seed.is_none());
        net.watched = checker.watches_messages().then(Vec::new);
        let mut hosts: Vec<Host<N>> = scenario
            .places
            .iter()
            .map(|place| Host::new(place.addr, place.cfg.clone(), place.disk, seed))
            .collect();
        if *referee::MODE == Some(Mode::Audit) {
            for host in &mut hosts {
                host.machine.referee = Referee::appointed();
            }
        }

        breadcrumb::set_seed(seed);
        for place in &scenario.places {
            breadcrumb::set_node_name(place.addr, &place.name);
        }

        let views = hosts.iter().map(|_| OnceCell::new()).collect();
        let core = Core {
            scenario,
            hosts,
            net,
            out: Output::default(),
            views,
            has_cached_views: Cell::new(false),
            handlers: 0,
            last_handler: (0, CauseKind::Other),
            events_this_ms: 0,
            this_ms: 0,
            last_events: (0, 0),
            paused_in_handler: false,
            chaos: Chaos::default(),
            clients: Vec::new(),
            panic: None,
            failed_at: None,
            stage: Stage::Idle,
            checks_everything: self_check::wants_full_checks(),
        };
        World { core, checker }
    }

    /// Returns an independent copy of the world. Only call this between events.
    fn fork(&self) -> Self {
        self.ensure_idle();
        let core = &self.core;
        let core = Core {
            scenario: core.scenario.clone(),
            hosts: core.hosts.clone(),
            net: core.net.clone(),
            out: Output::default(),
            views: core.hosts.iter().map(|_| OnceCell::new()).collect(),
            has_cached_views: Cell::new(false),
            chaos: core.chaos.clone(),
            clients: core.clients.clone(),
            panic: None,
            ..*core
        };
        let checker = self.checker.clone();
        World { core, checker }
    }

    fn start_recording(&mut self, seed: Option<u64>) {
        let recorder = Recorder::new(&self.core.scenario, seed);
        self.core.net.recorder = Some(Box::new(recorder));
        for host in &mut self.core.hosts {
            host.machine.origins = self.core.scenario.internal.detailed.then(Vec::new);
        }

        if *referee::MODE == Some(Mode::Explain) {
            // An earlier run of the test must have passed.
            referee::forget_findings();
            for host in &mut self.core.hosts {
                host.machine.referee = Referee::appointed();
            }
        }
    }

    #[cold]
    fn stop_recording(&mut self) {
        let note = "the run goes on, but it's too long to record the rest";
        self.trace_event(0, Kind::Note, note.into());
        self.core.net.full_recorder = self.core.net.recorder.take();
        for host in &mut self.core.hosts {
            host.machine.origins = None;
        }
    }

    fn recorder(&mut self) -> Option<&mut Recorder<N>> {
        self.core.net.recorder.as_deref_mut()
    }

    fn addr(&self, i: usize) -> Addr {
        self.core.net.addrs[i]
    }

    pub(crate) fn failed(&self) -> bool {
        self.core.net.violation.is_some()
    }

    pub(crate) fn fail(&mut self, at: Addr, violation: Violation) {
        self.core.net.fail(violation);
        self.core.failed_at.get_or_insert(at);
    }

    /// Takes the run's failure, if any, and replaces the addresses in its message with names.
    pub(crate) fn take_failure(&mut self) -> Option<Failure> {
        let mut violation = self.core.net.violation.take()?;
        violation.message = self.core.scenario.with_names(&violation.message);
        let at = violation.broken_at.unwrap_or(SimTime(self.core.net.now));
        let first = violation.nodes.first().copied();
        Some(Failure {
            violation,
            at,
            node: self.core.failed_at.or(first).unwrap_or(Addr(0)),
            panic: self.core.panic.take(),
        })
    }

    /// Shows the checkers an event of node `i`, followed by the messages and responses that they
    /// haven't seen yet. This also traces the node's view, and schedules what a final response
    /// triggers.
    fn after(&mut self, i: usize, event: Event<'_, N>) {
        self.enter_checkers(i, event);
        self.core.invalidate_views();
        if self.core.net.recorder.is_some() {
            self.record_view(i);
        }

        self.run_checkers(i, event);
        if let Some(sent) = self.core.net.watched.as_mut().map(std::mem::take) {
            for (from, to, msg) in &sent {
                self.run_checkers(usize::from(*from), Event::Sent { to: *to, msg });
            }
        }

        if self.core.net.unchecked_rets.is_empty() {
            return;
        }
        for unchecked in std::mem::take(&mut self.core.net.unchecked_rets) {
            let call = &self.core.net.calls[unchecked.call];
            let id = call.id;
            let last = call.done && unchecked.ret + 1 == call.rets.len();
            let ret = &call.rets[unchecked.ret].value.clone();
            self.run_checkers(i, Event::Ret { id, ret, last });
            if last {
                self.after_answer(i, unchecked.call);
            }
        }
    }

    fn run_checkers(&mut self, i: usize, event: Event<'_, N>) {
        if self.failed() {
            self.core.failed_at.get_or_insert(self.core.net.addrs[i]);
            return;
        }

        let addr = self.core.net.addrs[i];
        let step = Step::new(SimTime(self.core.net.now), addr, event, &self.core);
        let result = self.checker.after(&step);
        if let Err(violation) = result {
            self.fail(addr, violation);
        }
    }

    fn record_view(&mut self, i: usize) {
        let Core { hosts, net, .. } = &mut self.core;
        let host = &hosts[i];
        let view = host.machine.view(host.clock.local(net.now));
        if let Some(recorder) = &mut net.recorder {
            recorder.record_view(host.machine.addr(), view.as_ref(), &host.clock);
        }
    }

    /// Carries out the next event, or returns false if there's none at or before `until`.
    pub(crate) fn advance(&mut self, until: u64) -> bool {
        self.ensure_idle();
        if self.core.checks_everything {
            self.check_everything();
        }
        if self.try_take_over() {
            return true;
        }
        if let Some(recorder) = self.recorder()
            && recorder.lines.len() >= recorder.max_events
        {
            self.stop_recording();
        }

        let Some((at, event)) = self.core.net.queue.pop_until(until) else {
            return false;
        };
        self.skip_to(at);
        self.core.last_events = (at, self.events_now() + 1);
        self.detect_send_loop(at);

        match event {
            Scheduled::Deliver(slot) => {
                let packet = self.core.net.packets.take(slot);
                self.ensure(packet.is_some(), "a message arrives only once");
                if let Some(packet) = packet {
                    let i = usize::from(packet.to);
                    if self.core.hosts[i].is_ready() {
                        self.on_message(i, packet);
                    } else {
                        self.deliver(i, Waiting::Message(packet));
                    }
                }
            }
            Scheduled::Timer { host, entry } => {
                let i = usize::from(host);
                let Core { hosts, net, .. } = &mut self.core;
                let due = hosts[i].poll_timer(host, entry, at, &mut net.queue);
                if let Some(timer) = due {
                    self.deliver(i, Waiting::Timer(timer));
                }
            }
            other => self.handle_scheduled(other),
        }
        true
    }

    /// Returns how many events have happened in the current microsecond.
    fn events_now(&self) -> u32 {
        let (time, count) = self.core.last_events;
        if time == self.now() { count } else { 0 }
    }

    fn detect_send_loop(&mut self, at: u64) {
        if at / 1000 != self.core.this_ms {
            self.core.this_ms = at / 1000;
            self.core.events_this_ms = 0;
        }
        self.core.events_this_ms += 1;

        let max_events = self.core.scenario.max_events_per_ms;
        if self.core.events_this_ms > max_events {
            let addr = self.addr(0);
            let message = format!(
                "more than {max_events} events within one millisecond: a send loop, in which \
                 messages or timers keep triggering more of each other"
            );
            self.fail(addr, Violation::new("the kit: no send loop", message));
        }
    }

    /// Sends a request to node `i`, and returns its ID. If it's from one of the scenario's clients,
    /// `client` has that client's index and the number of its operation.
    pub(crate) fn ask(
        &mut self,
        i: usize,
        op: N::Op,
        client: Option<(u32, u32)>,
        process: u64,
    ) -> OpId {
        let retry_of =
            client.and_then(|(client, _)| self.core.clients[client as usize].first_try());
        let net = &mut self.core.net;
        let id = OpId::external(net.calls.len() as u64);
        net.order += 1;
        net.turns
            .push(client.map_or(net.turns.len() as u32, |(_, nth)| nth));
        net.calls.push(Call {
            id,
            process,
            client: client.map(|(client, _)| client),
            retry_of,
            node: net.addrs[i],
            op,
            asked: SimTime(net.now),
            asked_order: net.order,
            rets: Vec::new(),
            done: false,
            gone: false,
        });

        self.deliver(i, Waiting::Op(id));
        id
    }

    /// Has the checkers look at a run that isn't finished.
    fn check_so_far(&mut self) {
        self.ensure_idle();
        if self.failed() {
            return;
        }

        self.core.invalidate_views();
        let now = SimTime(self.core.net.now);
        let addr = self.addr(0);
        let step = Step::new(now, addr, Event::End, &self.core);
        if let Err(violation) = self.checker.so_far(&step) {
            self.fail(addr, violation);
        }
    }

    /// Fails the run if a client is still waiting for its first response. Calls before the index
    /// `first` are ignored.
    pub(crate) fn check_answers(&mut self, first: usize) {
        let mut calls = self.core.net.calls[first..].iter();
        if let Some(call) = calls.find(|call| !call.done && !call.gone && call.rets.is_empty()) {
            let Call {
                id,
                node,
                ref op,
                asked,
                ..
            } = *call;
            let message = format!("{node} was asked {op:?} at {asked} and never answered");
            let violation = Violation::new(EVERY_OPERATION_ANSWERED, message);
            self.fail(node, violation.at([node]).about([id]));
        }
    }

    /// Runs the checks at the end of the run.
    pub(crate) fn end(&mut self) {
        self.ensure_idle();
        self.core.invalidate_views();
        if self.failed() || self.core.hosts.is_empty() {
            return;
        }

        if self.core.scenario.must_answer && !self.core.net.scripted {
            self.check_answers(0);
            if self.failed() {
                return;
            }
        }

        let addr = self.addr(0);
        let step = Step::new(SimTime(self.core.net.now), addr, Event::End, &self.core);
        let result = self.checker.at_end(&step);
        if let Err(violation) = result {
            self.fail(addr, violation);
        }
    }

    pub(crate) fn horizon(&self) -> u64 {
        micros(self.core.scenario.horizon)
    }
}
