//! [`World`]: the simulated world of one run. Random runs and scripts both drive it.
//!
//! | file | what is there |
//! |---|---|
//! | `run.rs` | a random run, from the first boot to its outcome |
//! | `control.rs`, `host_control.rs`, `link_script.rs` | what scripts read and order |
//! | `search.rs` | a run that a search directs: phases, probes and redeliveries |
//! | `story.rs` | a seeded run whose outline a test has written |
//! | `steered.rs` | a seeded run whose faults come from outside, for the book's live pictures |
//! | `by_hand.rs` | a replay that a reader takes over |
//! | `look.rs` | what checkers see |
//! | `queue.rs` | the scheduled events |
//! | `host.rs`, `random.rs` | one simulated computer: machine, clocks, timers, randomness |
//! | `stream.rs` | the names of the random streams |
//! | `handlers.rs`, `cause.rs` | the run of one handler, and the stable key of its decisions |
//! | `effects.rs` | what the effects of a handler do |
//! | `network.rs`, `delivery.rs` | links and messages in flight; the delivery of one message |
//! | `injector.rs`, `chaos.rs` | which faults happen; the faults that are planned by time slots |
//! | `crashes.rs`, `partitions.rs` | crashes and pauses; links that are cut |
//! | `outages.rs`, `triggers.rs` | power cuts, and nodes and links that are gone; faults that follow an effect, and postponed syncs |
//! | `clients.rs` | the clients of random runs |
//! | `recorder.rs`, `lines.rs`, `details.rs`, `fault_words.rs` | the trace: its labels, its events, what a replay adds, and its faults in words |
//! | `snapshot.rs` | a state from which an exploration can start |
//! | `self_check.rs` | the rules that all of these files have to keep |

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
use crate::runs::Failure;
use crate::scenario::Scenario;
use crate::time::{SimTime, micros};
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
pub(crate) use host_control::HandlerScript;
pub use snapshot::Snapshot;

/// The world without its checkers.
struct Core<N: Node> {
    scenario: Arc<Scenario<N>>,
    hosts: Vec<Host<N>>,
    net: Network<N>,
    out: Output<N>,
    views: Vec<OnceCell<Option<N::View>>>,
    has_cached_views: Cell<bool>,
    handlers: u64,
    /// The index of the node whose handler ran last, and why it ran.
    last_handler: (usize, CauseKind),
    events_this_ms: u32,
    this_ms: u64,
    /// The time of the last event, and the number of events at that time.
    last_events: (u64, u32),
    /// The handler that just ran was paused between two of its effects.
    paused_in_handler: bool,
    chaos: Chaos,
    clients: Vec<Process<N>>,
    /// The handler's panic, if that is the violation.
    panic: Option<Panic>,
    /// Where the violation was seen.
    failed_at: Option<Addr>,
    stage: Stage,
    /// Whether [`World::check_everything`] runs before each event.
    checks_everything: bool,
}

impl<N: Node> Core<N> {
    /// How many effects the handler that just ran asked for.
    fn effect_count(&self) -> usize {
        count_effects(&self.out.effects)
    }

    /// Clears the cached views, because something has changed.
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
    /// A world before its nodes have booted. Without a seed it is the world of a script.
    fn new(
        scenario: Arc<Scenario<N>>,
        checker: C,
        seed: Option<u64>,
        injector: FaultInjector,
    ) -> Self {
        let mut net = Network::new(&scenario, injector, seed.is_none());
        net.watched = checker.watches_messages().then(Vec::new);
        let hosts: Vec<Host<N>> = scenario
            .places
            .iter()
            .map(|place| Host::new(place.addr, place.cfg.clone(), place.disk, seed))
            .collect();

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

    /// An independent copy of the world between two events.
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
            host.machine.origins = self.core.scenario.detailed.then(Vec::new);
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

    /// Why the run failed, if it did.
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

    /// Shows the world to the checkers after an event of node `i`, then each fresh answer.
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

    /// Carries out the next event at or before `until`; false if there is none.
    pub(crate) fn advance(&mut self, until: u64) -> bool {
        self.ensure_idle();
        if self.core.checks_everything {
            self.check_everything();
        }
        if self.try_take_over() {
            return true;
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
                let due = hosts[i].timer_due(host, entry, at, &mut net.queue);
                if let Some(timer) = due {
                    self.deliver(i, Waiting::Timer(timer));
                }
            }
            other => self.handle_scheduled(other),
        }
        true
    }

    /// The number of events that have happened in the present microsecond.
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

    /// Starts a call, whose number is its id. `client` is the client's index and the number of its operation.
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

    /// Runs the checks of a run that is cut short.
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

    /// Fails if a client still waits for the first answer to a call, from the call with the number `first` on.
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
