//! Lists the successors of a state.
//!
//! [`Explorer::expand`] goes through everything that the scope and the remaining budget allow, and
//! passes each result to a callback. Steps that involve a node are executed in `run.rs`.

use super::draft::Draft;
use super::execution::Execution;
use super::fasthash::Already;
use super::run::{Base, Job};
use super::state::{HostState, PendingTimer, Setup, State};
use crate::check::{Checker, Violation};
use crate::panics::Panic;
use node::driver::{Effect, Input, Output};
use node::{Addr, Node, OpId};
use std::collections::HashSet;
use std::hash::BuildHasherDefault;
use std::ops::ControlFlow;

/// A step, expressed as indices into a state. [`Setup::choice`] turns it into text.
#[derive(Clone, Copy)]
pub(super) enum Pick {
    Deliver { packet: usize, stays: bool },
    Lose { packet: usize },
    Fire { host: usize, timer: usize },
    Tick,
    Ask { client: usize },
    Cancel { client: usize },
    Crash { host: usize },
    Restart { host: usize, erased: bool },
    Pause { host: usize },
    Resume { host: usize },
    FinishSync { host: usize },
}

impl Pick {
    /// Returns true for ordinary progress and for recovery from a fault. A state is final if it has
    /// no such step.
    pub(super) fn is_benign(self) -> bool {
        match self {
            Pick::Deliver { stays, .. } => !stays,
            Pick::Restart { erased, .. } => !erased,
            Pick::Fire { .. }
            | Pick::Tick
            | Pick::Ask { .. }
            | Pick::Resume { .. }
            | Pick::FinishSync { .. } => true,
            Pick::Lose { .. } | Pick::Cancel { .. } | Pick::Crash { .. } | Pick::Pause { .. } => {
                false
            }
        }
    }
}

/// A violation, and the node where it was detected.
#[derive(Clone)]
pub(super) struct Broken {
    pub(super) violation: Violation,
    pub(super) node: Addr,
    pub(super) panic: Option<Panic>,
}

/// A possible step and its result.
pub(super) struct Next<'a, N: Node, C> {
    pub(super) pick: Pick,
    pub(super) execution: &'a Execution,
    pub(super) draft: Draft<'a, N, C>,
    pub(super) broken: Option<Box<Broken>>,
    /// Whether the search can skip this step. See [`Explorer::is_idle`].
    pub(super) idle: bool,
}

/// A callback that receives each possible step until it returns `Break`. It's a trait object
/// because every learner's crate compiles the explorer, and one instantiation is enough.
pub(super) type Visit<'v, N, C> = dyn FnMut(&Setup<N>, Next<'_, N, C>) -> ControlFlow<()> + 'v;

/// Executes steps, reusing its buffers from one to the next.
pub(super) struct Explorer<N: Node> {
    pub(super) setup: Setup<N>,
    pub(super) out: Output<N>,
    /// A reusable buffer for the next handler's effects.
    pub(super) spare_effects: Vec<Effect<N::Msg, N::Ret>>,
    /// The messages that the current step sent.
    pub(super) sends: Vec<(Addr, N::Msg)>,
    /// The current step's responses, each with whether it's final.
    pub(super) rets: Vec<(OpId, N::Ret, bool)>,
    /// The fingerprints of the messages that have passed the encoding check.
    pub(super) encoded: HashSet<u64, BuildHasherDefault<Already>>,
    /// The number of steps executed so far.
    pub(super) steps: u64,
    /// The number of successful responses so far.
    pub(super) succeeded: u64,
    /// Whether to set [`Next::idle`].
    pub(super) skips_idle_steps: bool,
}

impl<N: Node> Explorer<N> {
    pub(super) fn new(setup: Setup<N>) -> Self {
        Explorer {
            setup,
            out: Output::default(),
            spare_effects: Vec::new(),
            sends: Vec::new(),
            rets: Vec::new(),
            encoded: HashSet::default(),
            steps: 0,
            succeeded: 0,
            skips_idle_steps: false,
        }
    }

    /// Visits every possible step from `state`. The order is always the same, so a step can be
    /// identified by its position.
    pub(super) fn expand<C: Checker<N>>(
        &mut self,
        state: &State<N, C>,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        for packet in 0..state.net.len() {
            self.expand_packet(state, packet, visit)?;
        }
        for client in 0..self.setup.scope.clients.len() {
            self.expand_client(state, client, visit)?;
        }
        for host in 0..state.hosts.len() {
            self.expand_timers(state, host, visit)?;
        }
        self.expand_tick(state, visit)?;
        for host in 0..state.hosts.len() {
            self.expand_lifecycle(state, host, visit)?;
        }
        ControlFlow::Continue(())
    }

    /// Visits the delivery, the duplication and the loss of a message.
    fn expand_packet<C: Checker<N>>(
        &mut self,
        state: &State<N, C>,
        packet: usize,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        let message = state.net[packet].clone();
        let without_packet = Base {
            consumed: Some(packet),
            counters: state.counters,
        };

        if state.hosts[message.to].is_ready() {
            let input = || Job::Input(Input::Message(message.from, message.msg.clone()));
            let deliver = Pick::Deliver {
                packet,
                stays: false,
            };
            self.run(state, deliver, message.to, input(), without_packet, visit)?;

            if state.counters.budget.duplicates > 0 {
                let mut base = Base::from_state(state);
                base.counters.budget.duplicates -= 1;
                let copy = Pick::Deliver {
                    packet,
                    stays: true,
                };
                self.run(state, copy, message.to, input(), base, visit)?;
            }
        }

        if state.counters.budget.drops > 0 {
            let mut base = without_packet;
            base.counters.budget.drops -= 1;
            self.visit_without_node(state, Pick::Lose { packet }, base, visit)?;
        }
        ControlFlow::Continue(())
    }

    /// Visits a client's next request, or its cancellation if it's still waiting for a response.
    fn expand_client<C: Checker<N>>(
        &mut self,
        state: &State<N, C>,
        client: usize,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        let client_state = state.counters.clients[client];
        let asks = &self.setup.scope.clients[client];
        let mut base = Base::from_state(state);

        if let Some(open) = client_state.open() {
            let (addr, _) = asks[usize::from(client_state.asked) - 1];
            let host = self
                .setup
                .index_of(addr)
                .expect("a client asks known nodes");
            if state.counters.budget.cancels == 0 || !state.hosts[host].is_ready() {
                return ControlFlow::Continue(());
            }
            base.counters.stop_waiting(client);
            base.counters.budget.cancels -= 1;
            let job = Job::Input(Input::Cancel(self.setup.op_id(open)));
            return self.run(state, Pick::Cancel { client }, host, job, base, visit);
        }

        let Some((addr, op)) = asks.get(usize::from(client_state.asked)).cloned() else {
            return ControlFlow::Continue(());
        };
        let host = self
            .setup
            .index_of(addr)
            .expect("a client asks known nodes");
        if !state.hosts[host].is_ready() {
            return ControlFlow::Continue(());
        }
        base.counters.ask(client);
        let job = Job::Input(Input::Op(self.setup.op_id(state.counters.asked), op));
        self.run(state, Pick::Ask { client }, host, job, base, visit)
    }

    fn expand_timers<C: Checker<N>>(
        &mut self,
        state: &State<N, C>,
        host: usize,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        let host_state = &state.hosts[host];
        if !host_state.is_ready() {
            return ControlFlow::Continue(());
        }
        for (timer, pending) in host_state.timers.iter().enumerate() {
            if !self.may_fire(state, host_state, pending) {
                continue;
            }
            let mut base = Base::from_state(state);
            if self.setup.scope.tick.is_none() {
                base.counters.budget.fires -= 1;
            }
            let job = Job::Input(Input::Timer(pending.timer.clone()));
            self.run(state, Pick::Fire { host, timer }, host, job, base, visit)?;
        }
        ControlFlow::Continue(())
    }

    fn may_fire<C>(
        &self,
        state: &State<N, C>,
        host: &HostState<N>,
        pending: &PendingTimer<N::Timer>,
    ) -> bool {
        match self.setup.scope.tick {
            Some(_) => pending.due <= host.clock.local(self.setup.now(&state.counters)),
            None => {
                let addr = host.machine.addr();
                state.counters.budget.fires > 0 && (self.setup.scope.may_fire)(addr, &pending.timer)
            }
        }
    }

    /// Visits the next tick, unless a running node has a timer that's due, or a message has to
    /// arrive first.
    fn expand_tick<C: Checker<N>>(
        &mut self,
        state: &State<N, C>,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        let Some(tick) = self.setup.scope.tick else {
            return ControlFlow::Continue(());
        };
        let has_due_timer = state.hosts.iter().any(|host| {
            host.is_ready()
                && host
                    .timers
                    .iter()
                    .any(|timer| self.may_fire(state, host, timer))
        });
        if state.counters.tick >= tick.bound || has_due_timer {
            return ControlFlow::Continue(());
        }

        let mut base = Base::from_state(state);
        if self.setup.scope.prompt {
            // Each message that could arrive now is late if the tick comes first.
            let late = state
                .net
                .iter()
                .filter(|packet| state.hosts[packet.to].is_ready())
                .count();
            if late > usize::from(base.counters.budget.late) {
                return ControlFlow::Continue(());
            }
            base.counters.budget.late -= late as u8;
        }

        base.counters.tick += 1;
        self.visit_without_node(state, Pick::Tick, base, visit)
    }

    /// Visits the steps that stop a node or let it continue: crashes, restarts, pauses, resumptions
    /// and the end of a slow sync.
    fn expand_lifecycle<C: Checker<N>>(
        &mut self,
        state: &State<N, C>,
        host: usize,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        let machine = &state.hosts[host].machine;
        let left = state.counters.budget;
        let has_ticks = self.setup.scope.tick.is_some();
        let unchanged = Base::from_state(state);
        let mut run = |pick, job, base| self.run(state, pick, host, job, base, visit);

        if !machine.is_up() {
            let restart = Pick::Restart {
                host,
                erased: false,
            };
            run(restart, Job::Boot { erased: false }, unchanged)?;
            if left.amnesias > 0 {
                let mut base = unchanged;
                base.counters.budget.amnesias -= 1;
                let amnesia = Pick::Restart { host, erased: true };
                run(amnesia, Job::Boot { erased: true }, base)?;
            }
            return ControlFlow::Continue(());
        }

        if machine.is_paused() {
            run(Pick::Resume { host }, Job::Resume, unchanged)?;
        }
        if machine.is_syncing() {
            run(Pick::FinishSync { host }, Job::FinishSync, unchanged)?;
        }

        if left.pauses > 0 && !machine.is_paused() && has_ticks {
            let mut base = unchanged;
            base.counters.budget.pauses -= 1;
            run(Pick::Pause { host }, Job::Pause, base)?;
        }
        if left.crashes > 0 {
            let mut base = unchanged;
            base.counters.budget.crashes -= 1;
            run(Pick::Crash { host }, Job::Crash, base)?;
        }
        ControlFlow::Continue(())
    }

    /// Visits a step that doesn't involve a node, which is either a lost message or a tick.
    fn visit_without_node<C: Checker<N>>(
        &mut self,
        state: &State<N, C>,
        pick: Pick,
        base: Base,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        self.steps += 1;
        let now = self.setup.now(&base.counters);
        let mut draft = Draft::new(state, base);
        if matches!(pick, Pick::Tick) {
            draft.pass_time(now);
        }

        let execution = &Execution::default();
        visit(
            &self.setup,
            Next {
                pick,
                execution,
                draft,
                broken: None,
                idle: false,
            },
        )
    }
}
