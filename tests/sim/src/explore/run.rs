//! Executes one step of one node, and enumerates its outcomes.
//!
//! A step branches three times: on the handler's random draws, on the fault that hits its effects,
//! and on what the disk keeps if the node crashes. `settle.rs` turns each branch into a successor
//! state.

use super::draft::Draft;
use super::draws::Branches;
use super::execution::{BadSync, Execution};
use super::expand::{Broken, Explorer, Next, Pick, Visit};
use super::keep::crash_outcomes;
use super::state::{Counters, State};
use crate::assumption::too_many_effects;
use crate::check::{Checker, Violation};
use crate::clock::Clock;
use crate::disk::kept_for;
use crate::machine::{EffectSink, Interruption, Machine, Progress, SyncOutcome, count_effects};
use crate::panics::{self, Panic};
use crate::scenario::is_deliberate_stop;
use node::driver::{Effect, FileName, Input, TimerChange};
use node::{Addr, Node, OpId};
use std::ops::ControlFlow;

/// What a node does in a step.
pub(super) enum Job<N: Node> {
    Boot { erased: bool },
    Input(Input<N::Msg, N::Timer, N::Op>),
    Pause,
    Resume,
    FinishSync,
    Crash,
}

/// The changes that a step makes outside its node, which are known before the handler runs.
#[derive(Clone, Copy)]
pub(super) struct Base {
    /// The index of the message that is no longer in flight.
    pub(super) consumed: Option<usize>,
    pub(super) counters: Counters,
}

impl Base {
    /// Returns a base that doesn't change anything yet.
    pub(super) fn from_state<N: Node, C>(state: &State<N, C>) -> Self {
        Base {
            consumed: None,
            counters: state.counters,
        }
    }
}

/// A step that's being executed.
pub(super) struct Move<'a, N: Node, C> {
    pub(super) state: &'a State<N, C>,
    pub(super) pick: Pick,
    pub(super) host: usize,
    pub(super) job: Job<N>,
    pub(super) base: Base,
    pub(super) now: u64,
    pub(super) clock: Clock,
}

/// A machine whose handler has returned, but whose effects haven't been carried out yet.
struct Handled<'a, N: Node> {
    machine: Machine<N>,
    effects: Vec<Effect<N::Msg, N::Ret>>,
    timers: &'a [TimerChange<N::Timer>],
}

/// Collects a step's messages and responses, and makes the chosen sync go wrong.
struct Sink<'a, N: Node> {
    sends: &'a mut Vec<(Addr, N::Msg)>,
    rets: &'a mut Vec<(OpId, N::Ret, bool)>,
    syncs: usize,
    bad_sync: Option<(usize, BadSync)>,
}

impl<N: Node> EffectSink<N> for Sink<'_, N> {
    fn sync_outcome(&mut self, _file: &FileName) -> SyncOutcome {
        let nth = self.syncs;
        self.syncs += 1;
        match self.bad_sync {
            Some((i, BadSync::Slow)) if i == nth => SyncOutcome::Slow,
            Some((i, BadSync::Failed)) if i == nth => SyncOutcome::Failed,
            _ => SyncOutcome::Durable,
        }
    }

    fn send(&mut self, to: Addr, msg: N::Msg) {
        self.sends.push((to, msg));
    }

    fn ret(&mut self, id: OpId, ret: N::Ret, last: bool) {
        self.rets.push((id, ret, last));
    }
}

impl<N: Node> Explorer<N> {
    /// Visits every outcome of running `job` on `host`.
    pub(super) fn run<C: Checker<N>>(
        &mut self,
        state: &State<N, C>,
        pick: Pick,
        host: usize,
        job: Job<N>,
        base: Base,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        let now = self.setup.now(&state.counters);
        let mut clock = state.hosts[host].clock;
        if let Job::Boot { .. } = job {
            clock.reset(now);
        }
        let step = Move {
            state,
            pick,
            host,
            job,
            base,
            now,
            clock,
        };

        let scope = &self.setup.scope;
        let seed = scope.one_draw.then_some(state.hosts[host].core_hash);
        let mut random = Branches::new(scope.tick.map(|tick| tick.len), seed);
        loop {
            random.rewind();
            self.run_handler(&step, &mut random, visit)?;
            if !random.advance() {
                return ControlFlow::Continue(());
            }
        }
    }

    /// Runs the handler with the current combination of draws, and visits every outcome of its
    /// effects.
    fn run_handler<C: Checker<N>>(
        &mut self,
        step: &Move<'_, N, C>,
        random: &mut Branches,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        let host = &step.state.hosts[step.host];
        let mut machine = host.machine.clone();
        let mut out = std::mem::take(&mut self.out);
        out.effects = std::mem::take(&mut self.spare_effects);
        out.timers.clear();

        let mut at = host.moment(step.now);
        let result = match &step.job {
            Job::Boot { erased } => {
                if *erased {
                    machine.disk.erase();
                }
                at.now = step.clock.local(step.now);
                machine.boot(at, random, &mut out)
            }
            Job::Input(input) => machine.handle(at, random, input.clone(), &mut out),
            Job::Pause | Job::Resume | Job::FinishSync | Job::Crash => Ok(()),
        };

        let mut execution = Execution {
            draws: random.drawn(),
            ..Execution::default()
        };
        let flow = match result {
            Err(panic) if is_deliberate_stop(&self.setup.stops, &panic) => {
                panics::forgive(&panic);
                out.effects.clear();
                // These still hold the previous step's messages and responses.
                self.sends.clear();
                self.rets.clear();
                self.crash(step, &machine, &[], &mut execution, visit)
            }
            Err(panic) => {
                out.effects.clear();
                let violation = panic.violation(at.me, "");
                self.fail(step, &execution, violation, Some(panic), visit)
            }
            Ok(()) if out.effects.len() > self.setup.max_effects => {
                let violation = too_many_effects(at.me, out.effects.len());
                self.fail(step, &execution, violation, None, visit)
            }
            Ok(()) => {
                let handled = Handled {
                    machine,
                    effects: std::mem::take(&mut out.effects),
                    timers: &out.timers,
                };
                self.execute_with_each_fault(step, handled, &mut execution, visit)
            }
        };
        self.out = out;
        flow
    }

    /// Visits a step whose handler broke an invariant before any of its effects happened.
    fn fail<C: Checker<N>>(
        &mut self,
        step: &Move<'_, N, C>,
        execution: &Execution,
        violation: Violation,
        panic: Option<Panic>,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        let node = self.setup.addrs[step.host];
        let draft = Draft::new(step.state, step.base);
        let broken = Broken {
            violation,
            node,
            panic,
        };
        self.visit_successor(step, execution, draft, Some(broken), false, visit)
    }

    pub(super) fn visit_successor<C: Checker<N>>(
        &self,
        step: &Move<'_, N, C>,
        execution: &Execution,
        draft: Draft<'_, N, C>,
        broken: Option<Broken>,
        idle: bool,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        let next = Next {
            pick: step.pick,
            execution,
            draft,
            broken: broken.map(Box::new),
            idle,
        };
        visit(&self.setup, next)
    }

    /// Executes the effects without a fault, and then once for each single crash, pause, slow sync
    /// or failed sync that the budget allows. Faults aren't combined within a step.
    fn execute_with_each_fault<C: Checker<N>>(
        &mut self,
        step: &Move<'_, N, C>,
        handled: Handled<'_, N>,
        execution: &mut Execution,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        let left = step.base.counters.budget;
        let has_budget = left.crashes_in_handler > 0
            || left.pauses > 0
            || left.slow_syncs > 0
            || left.failed_syncs > 0;
        if !has_budget {
            return self.execute(step, handled, execution, visit);
        }

        let syncs = handled.syncs_started_by(&step.job);
        let effects = handled.interruption_points();
        let if_budgeted = |budget: u8, count: usize| if budget > 0 { count } else { 0 };
        let template = handled.copy();
        self.execute(step, handled, execution, visit)?;

        for k in 0..if_budgeted(left.crashes_in_handler, effects) {
            execution.interruption = Interruption::CrashAfter(k);
            self.execute(step, template.copy(), execution, visit)?;
        }
        for k in 0..if_budgeted(left.pauses, effects) {
            execution.interruption = Interruption::PauseAfter(k);
            self.execute(step, template.copy(), execution, visit)?;
        }
        execution.interruption = Interruption::Never;

        for i in 0..if_budgeted(left.slow_syncs, syncs) {
            execution.sync = Some((i, BadSync::Slow));
            self.execute(step, template.copy(), execution, visit)?;
        }
        for i in 0..if_budgeted(left.failed_syncs, syncs) {
            execution.sync = Some((i, BadSync::Failed));
            self.execute(step, template.copy(), execution, visit)?;
        }
        execution.sync = None;
        ControlFlow::Continue(())
    }

    /// Executes the effects, and crashes the machine if it reaches its crash point or stops.
    fn execute<C: Checker<N>>(
        &mut self,
        step: &Move<'_, N, C>,
        handled: Handled<'_, N>,
        execution: &mut Execution,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        self.sends.clear();
        self.rets.clear();
        let mut machine = handled.machine;
        let mut effects = handled.effects;
        let mut sink = Sink {
            sends: &mut self.sends,
            rets: &mut self.rets,
            syncs: 0,
            bad_sync: execution.sync,
        };

        let progress = match step.job {
            Job::Boot { .. } | Job::Input(_) => {
                machine.execute(&mut effects, execution.interruption, &mut sink)
            }
            Job::Resume => machine.resume(&mut sink),
            Job::FinishSync => machine.finish_sync(&mut sink),
            Job::Crash => Progress::CrashPoint,
            Job::Pause => {
                machine.pause();
                Progress::Done
            }
        };
        effects.clear();
        self.spare_effects = effects;

        if let Progress::Done | Progress::Held = progress {
            return self.settle(step, machine, handled.timers, execution, visit);
        }
        self.crash(step, &machine, handled.timers, execution, visit)
    }

    /// Crashes the machine, once for each combination of unsynced writes that can survive.
    fn crash<C: Checker<N>>(
        &mut self,
        step: &Move<'_, N, C>,
        machine: &Machine<N>,
        timers: &[TimerChange<N::Timer>],
        execution: &mut Execution,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        // Messages that were sent before the crash are in flight, no matter what the disk keeps.
        let sends = std::mem::take(&mut self.sends);
        for kept in crash_outcomes(&machine.disk, self.setup.scope.torn) {
            self.sends.clone_from(&sends);
            let mut machine = machine.clone();
            machine.crash(|file, _| kept_for(&kept, file));
            execution.kept = kept;
            self.settle(step, machine, timers, execution, visit)?;
        }
        execution.kept = Vec::new();
        ControlFlow::Continue(())
    }
}

impl<N: Node> Handled<'_, N> {
    /// Returns an upper bound on the syncs that this step starts.
    fn syncs_started_by(&self, job: &Job<N>) -> usize {
        let is_syncing = self.machine.is_syncing();
        let held_syncs = self.machine.held().filter(is_sync).count();
        match job {
            // The first held sync is the one that finishes.
            Job::FinishSync => held_syncs.saturating_sub(1),
            Job::Resume if !is_syncing => held_syncs,
            Job::Boot { .. } | Job::Input(_) if !is_syncing => {
                self.effects.iter().filter(is_sync).count()
            }
            _ => 0,
        }
    }

    /// Counts the distinct points at which a crash or a pause can interrupt the effects.
    fn interruption_points(&self) -> usize {
        let effects = count_effects(&self.effects);
        // Effects queue up behind a sync in progress, which makes all points equivalent.
        if self.machine.is_syncing() {
            effects.min(1)
        } else {
            effects
        }
    }

    fn copy(&self) -> Self {
        Handled {
            machine: self.machine.clone(),
            effects: self.effects.clone(),
            timers: self.timers,
        }
    }
}

fn is_sync<M, R>(effect: &&Effect<M, R>) -> bool {
    matches!(effect, Effect::Sync { .. })
}
