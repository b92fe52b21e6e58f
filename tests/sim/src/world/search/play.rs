//! Plays one phase: starts its operations, watches each handler, and injects the faults that follow
//! a handler.

use super::SearchRun;
use super::node_set::NodeSet;
use super::phase::Phase;
use super::plan::{Action, Plan};
use super::schedule::Entry;
use crate::judge::Counts;
use crate::key::FaultKind;
use crate::time::micros;
use crate::world::cause::CauseKind;
use crate::world::outages::RESTART_MICROS;
use crate::world::stream;
use node::Node;
use std::ops::ControlFlow;

/// How many handler calls we charge for starting a phase, so that a search uses up its budget even
/// if the nodes do nothing.
const SETUP_COST: u64 = 10;
/// The [weight](Handler::fault_weight) of a handler that only sends messages, as for a heartbeat.
const SENDING_WEIGHT: f64 = 0.3;
/// The weight of a handler that doesn't even send.
const SILENT_WEIGHT: f64 = 0.1;

/// The state of a phase in progress. Times are true times in microseconds.
pub(super) struct Playing {
    phase: Phase,
    pub(super) plan: Plan,
    /// When it ends at the latest.
    deadline: u64,
    /// The number of operations started so far.
    operations: u32,
    /// The clients of those operations, in order. Once all have started, this only keeps the
    /// clients that are still waiting.
    clients: Vec<u32>,
    /// When the next operation starts, unless the previous one is answered earlier.
    next_operation_at: u64,
    /// The number of handlers that have run.
    handlers: u64,
    /// The number of handlers that count for [`Plan::stop_after`].
    stop_actions: u32,
}

impl Playing {
    fn has_run_last_handler(&self) -> bool {
        let stop = self.plan.stop_after;
        self.handlers >= self.plan.max_handlers
            || stop.is_some_and(|stop| self.stop_actions >= stop.count)
    }
}

/// Running totals for all nodes. We find out what a handler did by comparing them before and after
/// it.
#[derive(Clone, Copy)]
pub(super) struct Totals {
    handlers: u64,
    counts: Counts,
    successes: u64,
}

/// A handler that has just run, as seen from outside.
#[derive(Clone, Copy)]
struct Handler {
    node: usize,
    cause: CauseKind,
    /// Whether it wrote any bytes to a file.
    wrote: bool,
    /// Whether it sent a successful response.
    answered: bool,
    /// Whether it sent a message.
    sent: bool,
}

impl Handler {
    fn did(self, action: Action) -> bool {
        match action {
            Action::Write => self.wrote,
            Action::WriteForClient => self.wrote && self.cause == CauseKind::Client,
            Action::WriteForTimer => self.wrote && self.cause == CauseKind::Timer,
            Action::Answer => self.answered,
        }
    }

    fn made_progress(self) -> bool {
        self.wrote || self.answered
    }

    /// Returns the factor that scales the chance of a fault after this handler. Without it, most
    /// faults would follow heartbeats.
    fn fault_weight(self) -> f64 {
        if self.made_progress() || self.cause == CauseKind::Boot {
            1.0
        } else if self.sent {
            SENDING_WEIGHT
        } else {
            SILENT_WEIGHT
        }
    }
}

impl<N: Node> SearchRun<N> {
    /// Returns false if the run has failed, or if there isn't enough time left for a restart before
    /// the faults end.
    pub(super) fn can_begin_phase(&self) -> bool {
        !self.world.failed() && self.world.now() + RESTART_MICROS < self.world.horizon()
    }

    pub(super) fn play(&mut self, phase: Phase) {
        if !self.can_begin_phase() {
            return;
        }

        self.record_phase(phase);
        let mut playing = self.begin_phase(phase);
        while !self.world.failed() && !playing.has_run_last_handler() {
            let before = self.totals();
            if self.step(&mut playing).is_break() {
                return;
            }
            self.after_step(&mut playing, before);
        }
    }

    pub(super) fn record_phase(&mut self, phase: Phase) {
        self.world.core.net.injector.record(phase.key());
        self.record_entry(Entry::Start(phase, self.activity));
    }

    /// Plans the phase, and injects the faults that come before its first operation.
    pub(super) fn begin_phase(&mut self, phase: Phase) -> Playing {
        let start = self.world.now();
        let plan = self.planner.plan(phase, self.activity);
        self.world.core.handlers += SETUP_COST;
        self.count_from(phase.first_counter());

        self.begin_faults(phase, &plan);
        if !plan.restarted.is_empty() {
            self.world.run_until(start + RESTART_MICROS);
        }
        for _ in 0..plan.initial_redeliveries {
            for node in plan.targets.iter() {
                self.try_redelivery(&plan, node, 1.0);
            }
        }

        let planned_end = start.saturating_add(micros(plan.max_time));
        Playing {
            phase,
            plan,
            deadline: planned_end.min(self.world.horizon()),
            operations: 0,
            clients: Vec::new(),
            next_operation_at: start,
            handlers: 0,
            stop_actions: 0,
        }
    }

    /// Advances every counter that's used in fault keys. See [`Phase::first_counter`].
    fn count_from(&mut self, first: u64) {
        self.world.core.net.count_from(first);
        for host in &mut self.world.core.hosts {
            host.count_from(first);
        }
        for decision in &mut self.decisions {
            *decision = first.max(*decision);
        }
    }

    /// Starts the next operation or carries out the next event. Returns `Break` at the deadline.
    fn step(&mut self, playing: &mut Playing) -> ControlFlow<()> {
        if playing.operations == playing.plan.operations {
            self.linger_if_answered(playing);
            return self.advance(playing.deadline, playing);
        }

        let now = self.world.now();
        if let Some(client) = playing.clients.last()
            && self.world.is_idle(*client)
        {
            playing.next_operation_at = playing.next_operation_at.min(now);
        }
        if now < playing.next_operation_at {
            return self.advance(playing.next_operation_at, playing);
        }

        let Some(idle) = self.world.idle_clients() else {
            return self.advance(playing.deadline, playing);
        };
        self.begin_operation(playing, &idle);
        ControlFlow::Continue(())
    }

    /// Carries out the next event, or skips to `until` if there's none by then. Returns `Break` at
    /// the deadline.
    fn advance(&mut self, until: u64, playing: &Playing) -> ControlFlow<()> {
        let until = until.min(playing.deadline);
        if !self.world.advance(until) {
            self.world.skip_to(until);
            if until == playing.deadline {
                return ControlFlow::Break(());
            }
        }
        ControlFlow::Continue(())
    }

    /// Moves the deadline up once no client is waiting.
    fn linger_if_answered(&self, playing: &mut Playing) {
        playing
            .clients
            .retain(|client| !self.world.is_idle(*client));
        if playing.clients.is_empty() {
            let end = self.world.now().saturating_add(micros(playing.plan.linger));
            playing.deadline = playing.deadline.min(end);
        }
    }

    /// Starts the next operation. It counts as started even if no `idle` client has a request.
    fn begin_operation(&mut self, playing: &mut Playing, idle: &[u32]) {
        let phase = playing.phase;
        let nth = playing.operations;
        let draw = self.draw(phase.key()).again(stream::phase::operation(nth));
        if let Some(target) = self.target(phase, playing.plan.targets, nth)
            && let Some((operation, ask)) = self.choose_operation(phase, nth, target, idle)
        {
            self.record_entry(Entry::Operation(phase, operation));
            self.world.prompt(operation.client, ask);
            playing.clients.push(operation.client);
        }

        playing.operations += 1;
        let max_gap = micros(playing.plan.max_gap);
        let gap = draw.again(stream::operation::GAP).below(max_gap);
        playing.next_operation_at = self.world.now() + gap;
    }

    /// If a handler has run since `before`, may restart its node or redeliver a message to it. A
    /// redelivery runs another handler, so this repeats.
    pub(super) fn after_step(&mut self, playing: &mut Playing, mut before: Totals) {
        while !self.world.failed()
            && let Some(handler) = self.handler_since(before)
        {
            self.count_handler(playing, handler);
            if self.try_restart(&playing.plan, handler) {
                return;
            }
            before = self.totals();
            let chance = playing.plan.redelivery_rate * handler.fault_weight();
            if !self.try_redelivery(&playing.plan, handler.node, chance) {
                return;
            }
        }
    }

    pub(super) fn totals(&self) -> Totals {
        let core = &self.world.core;
        Totals {
            handlers: core.handlers,
            counts: core.net.counts.iter().copied().sum(),
            successes: core.net.successes,
        }
    }

    /// Describes the handler that has run since `before`, if any. If several have, all their
    /// actions are attributed to the last one.
    fn handler_since(&self, before: Totals) -> Option<Handler> {
        let after = self.totals();
        if after.handlers == before.handlers {
            return None;
        }
        let (node, cause) = self.world.core.last_handler;
        Some(Handler {
            node,
            cause,
            wrote: after.counts.written > before.counts.written,
            answered: after.successes > before.successes,
            sent: after.counts.messages > before.counts.messages,
        })
    }

    fn count_handler(&mut self, playing: &mut Playing, handler: Handler) {
        playing.handlers += 1;
        if handler.answered {
            self.activity.last_to_answer = NodeSet::single(handler.node);
        }

        if !playing.plan.participants().contains(handler.node) {
            return;
        }
        if let Some(stop) = playing.plan.stop_after
            && handler.did(stop.action)
        {
            playing.stop_actions += 1;
        }
        if playing.phase.is_main() && handler.made_progress() {
            self.activity.progress += 1;
            self.activity.last_active = NodeSet::single(handler.node);
        }
    }

    /// Randomly crashes and restarts the handler's node, and returns whether it did.
    fn try_restart(&mut self, plan: &Plan, handler: Handler) -> bool {
        let key = self.next_key(FaultKind::Reboot, handler.node);
        let may_crash = plan.crash_prone.contains(handler.node) && handler.cause != CauseKind::Boot;
        let chance = plan.crash_rate * handler.fault_weight();
        if !may_crash || !self.world.core.net.injector.should_inject(key, chance) {
            return false;
        }
        if !self.may_stop(handler.node, FaultKind::Crash)
            || !self.may_strike(handler.node, key.kind)
        {
            return false;
        }

        self.world.core.net.record_fault(key);
        self.restart(handler.node, self.draw(key));
        true
    }
}
