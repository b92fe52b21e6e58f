//! One step of one node: every result of its handler's draws, and every way in which its effects can be executed.

use super::draft::Draft;
use super::draws::Branches;
use super::execution::{BadSync, Execution};
use super::expand::{Broken, Explorer, Next, Pick, Visit};
use super::keep::ways_to_keep;
use super::state::{Rest, State};
use crate::assumption::too_many_effects;
use crate::check::{Checker, Violation};
use crate::clock::Clock;
use crate::disk::Kept;
use crate::machine::{EffectSink, Interruption, Machine, Progress, SyncOutcome, count_effects};
use crate::panics::{self, Panic};
use crate::scenario::stops;
use node::driver::{Effect, FileName, Input, TimerChange};
use node::{Addr, Node, OpId};
use std::ops::ControlFlow;

/// What one node is to do.
pub(super) enum Job<N: Node> {
    Boot { erased: bool },
    Input(Input<N::Msg, N::Timer, N::Op>),
    Pause,
    Resume,
    FinishSync,
    Crash,
}

/// What a step changes outside its node: the remaining budget, and perhaps a message that arrives.
#[derive(Clone, Copy)]
pub(super) struct Base {
    /// The index of the message that is no longer in flight.
    pub(super) gone: Option<usize>,
    pub(super) rest: Rest,
}

impl Base {
    pub(super) fn of<N: Node, C>(state: &State<N, C>) -> Self {
        Base {
            gone: None,
            rest: state.rest,
        }
    }
}

/// One step under way.
pub(super) struct Move<'a, N: Node, C> {
    pub(super) state: &'a State<N, C>,
    pub(super) pick: Pick,
    pub(super) host: usize,
    pub(super) job: Job<N>,
    pub(super) base: Base,
    pub(super) now: u64,
    pub(super) clock: Clock,
}

/// A machine after its handler, and how its effects are to go.
struct Ran<'a, N: Node> {
    machine: Machine<N>,
    effects: Vec<Effect<N::Msg, N::Ret>>,
    timers: &'a [TimerChange<N::Timer>],
}

struct Sink<'a, N: Node> {
    sends: &'a mut Vec<(Addr, N::Msg)>,
    rets: &'a mut Vec<(OpId, N::Ret, bool)>,
    syncs: usize,
    bad: Option<(usize, BadSync)>,
}

impl<N: Node> EffectSink<N> for Sink<'_, N> {
    fn sync_outcome(&mut self, _file: &FileName) -> SyncOutcome {
        let nth = self.syncs;
        self.syncs += 1;
        match self.bad {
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
    pub(super) fn run<C: Checker<N>>(
        &mut self,
        state: &State<N, C>,
        pick: Pick,
        host: usize,
        job: Job<N>,
        base: Base,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        let now = self.ground.now(&state.rest);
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
        let scope = &self.ground.scope;
        let seed = scope.one_draw.then_some(state.hosts[host].core);
        let mut random = Branches::new(scope.tick.map(|tick| tick.len), seed);
        loop {
            random.rewind();
            self.once(&step, &mut random, visit)?;
            if !random.advance() {
                return ControlFlow::Continue(());
            }
        }
    }

    /// One way of drawing, and all ways of carrying out what the handler asks for.
    fn once<C: Checker<N>>(
        &mut self,
        step: &Move<'_, N, C>,
        random: &mut Branches,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        let host = &step.state.hosts[step.host];
        let mut machine = host.machine.clone();
        let mut out = std::mem::take(&mut self.out);
        out.effects = std::mem::take(&mut self.spare);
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
            Err(panic) if stops(&self.ground.stops, &panic) => {
                panics::forgive(&panic);
                out.effects.clear();
                // These still hold the messages and answers of the previous step.
                self.sends.clear();
                self.rets.clear();
                self.crash(step, &machine, &[], &mut execution, visit)
            }
            Err(panic) => {
                out.effects.clear();
                let violation = panic.violation(at.me, "");
                self.fail(step, &execution, violation, Some(panic), visit)
            }
            Ok(()) if out.effects.len() > self.ground.max_effects => {
                let violation = too_many_effects(at.me, out.effects.len());
                self.fail(step, &execution, violation, None, visit)
            }
            Ok(()) => {
                let ran = Ran {
                    machine,
                    effects: std::mem::take(&mut out.effects),
                    timers: &out.timers,
                };
                self.ways(step, ran, &mut execution, visit)
            }
        };
        self.out = out;
        flow
    }

    fn fail<C: Checker<N>>(
        &mut self,
        step: &Move<'_, N, C>,
        execution: &Execution,
        violation: Violation,
        panic: Option<Panic>,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        let node = self.ground.addrs[step.host];
        let draft = Draft::new(step.state, step.base);
        let broken = Broken {
            violation,
            node,
            panic,
        };
        self.offer(step, execution, draft, Some(broken), false, visit)
    }

    /// One successor of the state goes to the search.
    pub(super) fn offer<C: Checker<N>>(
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
        visit(&self.ground, next)
    }

    /// Executes the effects in each way that the budget allows: completely, with a crash, with a pause, or with a slow or
    /// failed sync.
    fn ways<C: Checker<N>>(
        &mut self,
        step: &Move<'_, N, C>,
        ran: Ran<'_, N>,
        execution: &mut Execution,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        let left = step.base.rest.left;
        if [
            left.crashes_in_handler,
            left.pauses,
            left.slow_syncs,
            left.failed_syncs,
        ] == [0; 4]
        {
            return self.execute(step, ran, execution, visit);
        }
        // While a sync is running, effects wait behind it, so all crash points of the list have the same result.
        let waits = ran.machine.is_syncing();
        let held = ran.machine.held().filter(is_sync).count();
        let own = ran.effects.iter().filter(is_sync).count();
        let syncs = match step.job {
            Job::FinishSync => held.saturating_sub(1),
            Job::Resume if !waits => held,
            Job::Boot { .. } | Job::Input(_) if !waits => own,
            _ => 0,
        };
        let effects = match waits {
            true => count_effects(&ran.effects).min(1),
            false => count_effects(&ran.effects),
        };
        let trouble = |on: u8, n: usize| if on > 0 { n } else { 0 };
        let again = Ran {
            machine: ran.machine.clone(),
            effects: ran.effects.clone(),
            timers: ran.timers,
        };
        self.execute(step, ran, execution, visit)?;
        for k in 0..trouble(left.crashes_in_handler, effects) {
            execution.interruption = Interruption::CrashAfter(k);
            self.execute(step, again.copy(), execution, visit)?;
        }
        for k in 0..trouble(left.pauses, effects) {
            execution.interruption = Interruption::PauseAfter(k);
            self.execute(step, again.copy(), execution, visit)?;
        }
        execution.interruption = Interruption::Never;
        for i in 0..trouble(left.slow_syncs, syncs) {
            execution.sync = Some((i, BadSync::Slow));
            self.execute(step, again.copy(), execution, visit)?;
        }
        for i in 0..trouble(left.failed_syncs, syncs) {
            execution.sync = Some((i, BadSync::Failed));
            self.execute(step, again.copy(), execution, visit)?;
        }
        execution.sync = None;
        ControlFlow::Continue(())
    }

    /// Executes the effects, and crashes the machine if it reaches its crash point or stops.
    fn execute<C: Checker<N>>(
        &mut self,
        step: &Move<'_, N, C>,
        ran: Ran<'_, N>,
        execution: &mut Execution,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        self.sends.clear();
        self.rets.clear();
        let (mut machine, mut effects) = (ran.machine, ran.effects);
        let mut sink = Sink {
            sends: &mut self.sends,
            rets: &mut self.rets,
            syncs: 0,
            bad: execution.sync,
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
        self.spare = effects;
        if let Progress::Done | Progress::Held = progress {
            return self.settle(step, machine, ran.timers, execution, visit);
        }
        self.crash(step, &machine, ran.timers, execution, visit)
    }

    /// Crashes the machine, in each way in which its disk can keep what is not durable.
    fn crash<C: Checker<N>>(
        &mut self,
        step: &Move<'_, N, C>,
        machine: &Machine<N>,
        timers: &[TimerChange<N::Timer>],
        execution: &mut Execution,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        // Messages that have left are under way whatever the disk keeps.
        let sends = std::mem::take(&mut self.sends);
        for kept in ways_to_keep(&machine.disk, self.ground.scope.torn) {
            self.sends.clone_from(&sends);
            let mut machine = machine.clone();
            machine.crash(|file, _| {
                let of = kept.iter().find(|(name, _)| name == file);
                of.map_or(Kept::SYNCED, |(_, kept)| *kept)
            });
            execution.kept = kept;
            self.settle(step, machine, timers, execution, visit)?;
        }
        execution.kept = Vec::new();
        ControlFlow::Continue(())
    }
}

impl<N: Node> Ran<'_, N> {
    fn copy(&self) -> Self {
        Ran {
            machine: self.machine.clone(),
            effects: self.effects.clone(),
            timers: self.timers,
        }
    }
}

fn is_sync<M, R>(effect: &&Effect<M, R>) -> bool {
    matches!(effect, Effect::Sync { .. })
}
