//! Faults that react to a node's effects.
//!
//! A *trigger* schedules a fault right after a response or a sync. *Postponed syncs* stay
//! unfinished until a message or a response has to wait for them, which widens the window in which
//! a crash loses data.

use crate::check::Checker;
use crate::fault::After;
use crate::key::{FaultKey, FaultKind};
use crate::machine::{Interruption, Progress};
use crate::world::World;
use crate::world::queue::Scheduled;
use node::Node;
use node::driver::Effect;

/// The state of a host under [`crate::Faults::postponed_syncs`].
#[derive(Clone, Default)]
pub(super) struct Postponement {
    /// Whether this host postpones its syncs.
    pub(super) is_on: bool,
    /// Whether a postponed sync is in progress.
    pub(super) is_waiting: bool,
    /// The number of the last sync that a message or a response has to wait for. It's only set
    /// while a handler's effects are being carried out.
    last_needed: Option<u64>,
}

impl Postponement {
    /// Decides whether to postpone the sync with this number, and remembers that it's in progress
    /// if so.
    pub(super) fn try_postpone(&mut self, sync: u64) -> bool {
        self.is_waiting = self.last_needed.is_some_and(|last| sync > last);
        self.is_waiting
    }
}

impl<N: Node, C: Checker<N>> World<N, C> {
    /// Carries out the current handler's effects, and fires the triggers for its last sync.
    pub(super) fn execute(
        &mut self,
        i: usize,
        effects: &mut Vec<Effect<N::Msg, N::Ret>>,
        interruption: Interruption,
    ) -> Progress {
        let syncs_before = self.core.hosts[i].syncs;
        if self.core.hosts[i].postponement.is_on
            && let stop @ Progress::Stopped(_) = self.postpone(i, effects)
        {
            return stop;
        }

        let progress = self.with_sink(i, |machine, sink| {
            machine.execute(effects, interruption, sink)
        });

        let host = &mut self.core.hosts[i];
        host.postponement.last_needed = None;
        if host.syncs > syncs_before {
            let key = FaultKey::node(FaultKind::AfterSync, host.machine.addr().0, host.syncs);
            self.trigger(i, After::Sync, key);
        }
        progress
    }

    /// Finishes the postponed syncs if `effects` include a message or a response, and works out
    /// which of the new syncs can wait.
    fn postpone(&mut self, i: usize, effects: &[Effect<N::Msg, N::Ret>]) -> Progress {
        let is_output =
            |effect: &Effect<_, _>| matches!(effect, Effect::Send { .. } | Effect::Ret { .. });
        let last_output = effects.iter().rposition(is_output);
        let mut progress = Progress::Done;
        if last_output.is_some() && std::mem::take(&mut self.core.hosts[i].postponement.is_waiting)
        {
            progress = self.with_sink(i, |machine, sink| machine.finish_sync(sink));
        }

        let before = &effects[..last_output.unwrap_or(0)];
        let needed = before
            .iter()
            .filter(|effect| matches!(effect, Effect::Sync { .. }));
        let host = &mut self.core.hosts[i];
        let is_running = !matches!(progress, Progress::Stopped(_));
        host.postponement.last_needed = is_running.then(|| host.syncs + needed.count() as u64);
        progress
    }

    /// Handles node `i`'s final response to call `number`: retires any nodes that it makes
    /// unnecessary, and fires the triggers if it's a success.
    pub(super) fn after_answer(&mut self, i: usize, number: usize) {
        let scenario = &self.core.scenario;
        let net = &mut self.core.net;
        let call = &net.calls[number];
        let Some(answer) = call.answer() else { return };
        let retired = scenario
            .internal
            .retired
            .map(|nodes| nodes(&call.op, answer));
        let is_success = scenario.success.is_none_or(|is_success| is_success(answer));
        let client = call.client.filter(|_| is_success);
        net.successes += u64::from(is_success);

        for node in retired.into_iter().flatten() {
            if let Some(host) = net.index_of(node) {
                net.queue.push(net.now, Scheduled::Retire(host));
            }
        }
        if let Some(client) = client {
            let key = FaultKey::node(FaultKind::AfterAnswer, client, net.turns[number].into());
            self.trigger(i, After::Answer, key);
        }
    }

    /// Schedules the faults that this effect of node `i` triggers. Each gets `key`, with the
    /// trigger's index as `b`.
    fn trigger(&mut self, i: usize, effect: After, key: FaultKey) {
        for index in 0..self.core.scenario.faults.triggered.len() {
            let faults = &self.core.scenario.faults;
            let trigger = faults.triggered[index];
            let key = FaultKey {
                b: index as u32,
                ..key
            };
            if trigger.after == effect
                && self.core.net.injector.should_inject(key, trigger.rate)
                && faults.may_strike(key.kind, self.addr(i))
            {
                self.schedule_fault(key, Some(i as u16), self.core.net.now);
            }
        }
    }
}
