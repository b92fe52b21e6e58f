//! After a node's step: builds the state with the node's new machine, and runs the checkers.

use super::draft::{Draft, is_plain};
use super::execution::{BadSync, Execution};
use super::expand::{Broken, Explorer, Pick, Visit};
use super::fasthash::fingerprint;
use super::run::{Job, Move};
use super::state::{HostState, Pending, Rest};
use crate::check::{Checker, Event, Step, Violation};
use crate::machine::{Interruption, Machine};
use crate::time::SimTime;
use node::driver::{Input, TimerChange};
use node::{Addr, LocalTime, Node};
use std::ops::ControlFlow;

impl<N: Node> Explorer<N> {
    /// Puts the machine back into the world, with what it sent and answered, and asks the checkers.
    pub(super) fn settle<C: Checker<N>>(
        &mut self,
        step: &Move<'_, N, C>,
        machine: Machine<N>,
        changes: &[TimerChange<N::Timer>],
        execution: &Execution,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        self.steps += 1;
        let mut rest = step.base.rest;
        pay(&mut rest, execution);
        let up = machine.is_up();
        let timers = match up {
            true => {
                let before = &step.state.hosts[step.host].timers;
                let mut timers = Vec::with_capacity(before.len() + changes.len());
                timers.extend_from_slice(before);
                if let Pick::Fire { timer, .. } = step.pick {
                    timers.remove(timer);
                }
                let ticks = self.ground.scope.tick.is_some();
                let now = ticks.then(|| step.clock.local(step.now));
                changed_timers(timers, changes, now)
            }
            false => Vec::new(),
        };
        let mut draft = Draft::new(step.state, step.base);
        draft.rest = rest;
        let past = step.state.hosts[step.host].past;
        let past = past.map(|past| if up { step.lived(past, execution) } else { 0 });
        let host = HostState::new(machine, step.clock, timers, step.now, past);
        draft.step(step.host, host);
        let node = self.ground.addrs[step.host];
        let result = self
            .ground
            .known(node, &self.sends)
            .and_then(|()| self.encode_sends(node))
            .and_then(|()| self.tell(step, &mut draft, execution));
        let broken = result.err().map(|violation| Broken {
            violation,
            node,
            panic: None,
        });
        if let Some(good) = self.ground.success {
            self.succeeded += self.rets.iter().filter(|(_, ret, _)| good(ret)).count() as u64;
        }
        let idle = self.thrifty && broken.is_none() && self.is_idle(step, &draft, execution);
        draft.send(&self.ground, node, &mut self.sends);
        self.offer(step, execution, draft, broken, idle, visit)
    }

    /// Checks each different message once, if the scenario runs over the wire.
    fn encode_sends(&mut self, sender: Addr) -> Result<(), Violation> {
        if !self.ground.wire {
            return Ok(());
        }
        for (_, msg) in &self.sends {
            let print = fingerprint(msg);
            if !self.encoded.contains(&print) {
                crate::wire::cross(sender, msg, &mut Vec::new())?;
                self.encoded.insert(print);
            }
        }
        Ok(())
    }

    /// True for a step that only removes a message, or a timer that no other step has to wait for. Everything that can
    /// happen after this step can also happen without it. So skipping it misses no violation, and makes no shortest
    /// schedule longer.
    fn is_idle<C: Checker<N>>(
        &self,
        step: &Move<'_, N, C>,
        after: &Draft<'_, N, C>,
        execution: &Execution,
    ) -> bool {
        let scope = &self.ground.scope;
        let optional = match step.pick {
            Pick::Deliver { .. } => !scope.prompt,
            Pick::Fire { .. } => scope.tick.is_none(),
            _ => false,
        };
        let Some((old, new)) = after.both() else {
            return false;
        };
        optional
            && !scope.at_end
            && self.sends.is_empty()
            && self.rets.is_empty()
            && is_plain(execution)
            && new.core == old.core
            && new.timers.iter().all(|timer| old.timers.contains(timer))
            && (new.timers.len() == old.timers.len() || matches!(step.pick, Pick::Fire { .. }))
            && *after.checker() == step.state.checker
    }

    /// Shows the checkers what happened, in the simulator's order.
    fn tell<C: Checker<N>>(
        &self,
        step: &Move<'_, N, C>,
        draft: &mut Draft<'_, N, C>,
        execution: &Execution,
    ) -> Result<(), Violation> {
        let ground = &self.ground;
        let node = ground.addrs[step.host];
        let (mut checker, mut rest) = (step.state.checker.clone(), draft.rest);
        let window = draft.window(ground, step.now);
        let up = draft.both().is_some_and(|(_, host)| host.machine.is_up());
        let stalled = up && matches!(execution.interruption, Interruption::PauseAfter(_));
        let mut look = |event| checker.after(&Step::new(SimTime(step.now), node, event, &window));
        match &step.job {
            Job::Boot { .. } => look(Event::Boot)?,
            Job::Input(Input::Message(from, msg)) => {
                let msg = ground.watches.then_some(msg);
                look(Event::Message { from: *from, msg })?;
            }
            Job::Input(Input::Timer(timer)) => look(Event::Timer(timer))?,
            Job::Input(Input::Op(id, op)) => look(Event::Op { id: *id, op })?,
            Job::Input(Input::Cancel(id)) => look(Event::Cancel(*id))?,
            Job::Pause => look(Event::Pause)?,
            Job::Resume | Job::FinishSync => look(Event::Resume)?,
            Job::Crash => {}
        }
        if ground.watches {
            for (to, msg) in &self.sends {
                look(Event::Sent { to: *to, msg })?;
            }
        }
        for (id, ret, last) in &self.rets {
            if *last {
                ground.refuse_retirement(&rest, *id, ret);
            }
            if ground.answered(&mut rest, node, *id, *last)? {
                look(Event::Ret {
                    id: *id,
                    ret,
                    last: *last,
                })?;
            }
        }
        if !up {
            look(Event::Crash)?;
            ground.hang_up(&mut rest, node);
        }
        if stalled {
            look(Event::Pause)?;
        }
        draft.looked(checker);
        draft.rest = rest;
        Ok(())
    }
}

impl<N: Node, C> Move<'_, N, C> {
    /// A hash of the node's history of inputs after this step. The node's state is a function of this history.
    fn lived(&self, past: u64, execution: &Execution) -> u64 {
        let disk = fingerprint(&self.state.hosts[self.host].machine.disk);
        let job = match &self.job {
            Job::Boot { erased } => fingerprint(&(*erased, disk)),
            Job::Input(input) => fingerprint(input),
            Job::Pause | Job::Resume | Job::FinishSync | Job::Crash => 0,
        };
        fingerprint(&(past, job, self.now, &execution.draws, execution.sync))
    }
}

/// Takes the faults of a handler from the budget.
fn pay(rest: &mut Rest, execution: &Execution) {
    match execution.interruption {
        Interruption::Never => {}
        Interruption::CrashAfter(_) => rest.left.crashes_in_handler -= 1,
        Interruption::PauseAfter(_) => rest.left.pauses -= 1,
    }
    match execution.sync {
        None => {}
        Some((_, BadSync::Slow)) => rest.left.slow_syncs -= 1,
        Some((_, BadSync::Failed)) => rest.left.failed_syncs -= 1,
    }
}

/// The pending timers after a handler's changes.
fn changed_timers<T: Ord + Clone>(
    mut timers: Vec<Pending<T>>,
    changes: &[TimerChange<T>],
    now: Option<LocalTime>,
) -> Vec<Pending<T>> {
    for change in changes {
        let (TimerChange::Set(timer, _) | TimerChange::Cancel(timer)) = change;
        timers.retain(|p| p.timer != *timer);
        if let TimerChange::Set(timer, after) = change {
            let due = now.map_or(LocalTime::default(), |now| now + *after);
            let timer = timer.clone();
            timers.push(Pending { timer, due });
        }
    }
    crate::sort::few(&mut timers, Pending::lt);
    timers
}
