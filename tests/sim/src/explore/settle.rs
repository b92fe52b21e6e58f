//! The second half of a step in the explorer. After `run.rs` has executed the handler and its
//! effects, this module builds the successor state and runs the checkers on it.

use super::draft::{Draft, is_fault_free};
use super::execution::{BadSync, Execution};
use super::expand::{Broken, Explorer, Pick, Visit};
use super::fasthash::fingerprint;
use super::run::{Job, Move};
use super::state::{Counters, HostState, PendingTimer};
use crate::check::{Checker, Event, Step, Violation};
use crate::machine::{Interruption, Machine};
use crate::time::SimTime;
use node::driver::{Input, TimerChange};
use node::{Addr, LocalTime, Node};
use std::ops::ControlFlow;

impl<N: Node> Explorer<N> {
    /// Builds the successor in which the node has become `machine`, checks it, and visits it. The
    /// step's output has to be in `self.sends` and `self.rets`.
    pub(super) fn settle<C: Checker<N>>(
        &mut self,
        step: &Move<'_, N, C>,
        machine: Machine<N>,
        changes: &[TimerChange<N::Timer>],
        execution: &Execution,
        visit: &mut Visit<'_, N, C>,
    ) -> ControlFlow<()> {
        self.steps += 1;
        let mut counters = step.base.counters;
        charge_budget(&mut counters, execution);

        let is_up = machine.is_up();
        let timers = if is_up {
            self.timers_after(step, changes)
        } else {
            Vec::new()
        };

        let mut draft = Draft::new(step.state, step.base);
        draft.counters = counters;
        let input_hash = step.state.hosts[step.host].input_hash.map(|hash| {
            if is_up {
                step.next_input_hash(hash, execution)
            } else {
                0
            }
        });
        let host = HostState::new(machine, step.clock, timers, step.now, input_hash);
        draft.set_host(step.host, host);

        let node = self.setup.addrs[step.host];
        let result = self
            .setup
            .check_receivers(node, &self.sends)
            .and_then(|()| self.encode_sends(node))
            .and_then(|()| self.run_checkers(step, &mut draft, execution));
        let broken = result.err().map(|violation| Broken {
            violation,
            node,
            panic: None,
        });

        if let Some(is_success) = self.setup.success {
            self.succeeded += self
                .rets
                .iter()
                .filter(|(_, ret, _)| is_success(ret))
                .count() as u64;
        }
        let idle =
            self.skips_idle_steps && broken.is_none() && self.is_idle(step, &draft, execution);
        draft.send(&self.setup, node, &mut self.sends);
        self.visit_successor(step, execution, draft, broken, idle, visit)
    }

    /// Returns the node's sorted timers, without the one that fired and with the handler's
    /// `changes`.
    fn timers_after<C>(
        &self,
        step: &Move<'_, N, C>,
        changes: &[TimerChange<N::Timer>],
    ) -> Vec<PendingTimer<N::Timer>> {
        let before = &step.state.hosts[step.host].timers;
        let mut timers = Vec::with_capacity(before.len() + changes.len());
        timers.extend_from_slice(before);
        if let Pick::Fire { timer, .. } = step.pick {
            timers.remove(timer);
        }

        for change in changes {
            let (TimerChange::Set(timer, _) | TimerChange::Cancel(timer)) = change;
            timers.retain(|pending| pending.timer != *timer);
            if let TimerChange::Set(timer, after) = change {
                let due = match self.setup.scope.tick {
                    Some(_) => step.clock.local(step.now) + *after,
                    None => LocalTime::default(),
                };
                let timer = timer.clone();
                timers.push(PendingTimer { timer, due });
            }
        }

        crate::sort::insertion(&mut timers, PendingTimer::lt);
        timers
    }

    /// Checks that the step's messages survive encoding, if the scenario asks for that. Each
    /// distinct message is only checked once.
    fn encode_sends(&mut self, sender: Addr) -> Result<(), Violation> {
        if !self.setup.wire {
            return Ok(());
        }
        for (_, msg) in &self.sends {
            let hash = fingerprint(msg);
            if !self.encoded.contains(&hash) {
                crate::wire::round_trip(sender, msg, &mut Vec::new())?;
                self.encoded.insert(hash);
            }
        }
        Ok(())
    }

    /// Returns true if the step does nothing but consume a message or a timer that no other step
    /// has to wait for.
    ///
    /// Anything that can happen after such a step can also happen without it, so skipping it can't
    /// hide a violation or make the shortest schedule longer.
    fn is_idle<C: Checker<N>>(
        &self,
        step: &Move<'_, N, C>,
        after: &Draft<'_, N, C>,
        execution: &Execution,
    ) -> bool {
        let scope = &self.setup.scope;
        let is_optional = match step.pick {
            Pick::Deliver { .. } => !scope.prompt,
            Pick::Fire { .. } => scope.tick.is_none(),
            _ => false,
        };
        let Some((old, new)) = after.host_change() else {
            return false;
        };

        // With `at_end`, the search needs even these steps in order to reach the final states.
        if !is_optional || scope.at_end {
            return false;
        }

        let has_output = !self.sends.is_empty() || !self.rets.is_empty();
        if has_output || !is_fault_free(execution) || new.core_hash != old.core_hash {
            return false;
        }

        let sets_no_timer = new.timers.iter().all(|timer| old.timers.contains(timer));
        let keeps_timers = new.timers.len() == old.timers.len();
        let is_firing = matches!(step.pick, Pick::Fire { .. });
        sets_no_timer && (keeps_timers || is_firing) && *after.checker() == step.state.checker
    }

    /// Shows the step's events to the checkers, in the same order as the simulator would.
    fn run_checkers<C: Checker<N>>(
        &self,
        step: &Move<'_, N, C>,
        draft: &mut Draft<'_, N, C>,
        execution: &Execution,
    ) -> Result<(), Violation> {
        let setup = &self.setup;
        let node = setup.addrs[step.host];
        let mut checker = step.state.checker.clone();
        let mut counters = draft.counters;
        let view = draft.view(setup, step.now);
        let is_up = draft
            .host_change()
            .is_some_and(|(_, host)| host.machine.is_up());
        let is_paused = is_up && matches!(execution.interruption, Interruption::PauseAfter(_));
        let mut check = |event| checker.after(&Step::new(SimTime(step.now), node, event, &view));

        match &step.job {
            Job::Boot { .. } => check(Event::Boot)?,
            Job::Input(Input::Message(from, msg)) => {
                let msg = setup.watches_messages.then_some(msg);
                check(Event::Message { from: *from, msg })?;
            }
            Job::Input(Input::Timer(timer)) => check(Event::Timer(timer))?,
            Job::Input(Input::Op(id, op)) => check(Event::Op { id: *id, op })?,
            Job::Input(Input::Cancel(id)) => check(Event::Cancel(*id))?,
            Job::Pause => check(Event::Pause)?,
            Job::Resume | Job::FinishSync => check(Event::Resume)?,
            Job::Crash => {}
        }

        if setup.watches_messages {
            for (to, msg) in &self.sends {
                check(Event::Sent { to: *to, msg })?;
            }
        }
        for (id, ret, last) in &self.rets {
            if *last {
                setup.assert_no_retirement(&counters, *id, ret);
            }
            if setup.record_response(&mut counters, node, *id, *last)? {
                check(Event::Ret {
                    id: *id,
                    ret,
                    last: *last,
                })?;
            }
        }

        if !is_up {
            check(Event::Crash)?;
            setup.stop_waiting(&mut counters, node);
        }
        if is_paused {
            check(Event::Pause)?;
        }

        draft.set_checker(checker);
        draft.counters = counters;
        Ok(())
    }
}

impl<N: Node, C> Move<'_, N, C> {
    /// Adds this step to the hash of the node's inputs. Those inputs determine the node's state.
    fn next_input_hash(&self, input_hash: u64, execution: &Execution) -> u64 {
        let disk = fingerprint(&self.state.hosts[self.host].machine.disk);
        let job = match &self.job {
            Job::Boot { erased } => fingerprint(&(*erased, disk)),
            Job::Input(input) => fingerprint(input),
            Job::Pause | Job::Resume | Job::FinishSync | Job::Crash => 0,
        };
        fingerprint(&(input_hash, job, self.now, &execution.draws, execution.sync))
    }
}

/// Subtracts the faults inside a handler from the budget.
fn charge_budget(counters: &mut Counters, execution: &Execution) {
    match execution.interruption {
        Interruption::Never => {}
        Interruption::CrashAfter(_) => counters.budget.crashes_in_handler -= 1,
        Interruption::PauseAfter(_) => counters.budget.pauses -= 1,
    }
    match execution.sync {
        None => {}
        Some((_, BadSync::Slow)) => counters.budget.slow_syncs -= 1,
        Some((_, BadSync::Failed)) => counters.budget.failed_syncs -= 1,
    }
}
