//! The simulator's own invariants. Breaking one is a bug in this crate, so the test ends as unknown
//! instead of blaming the learner.
//!
//! Learners pay for these checks on every event, so only those that take constant time are always
//! on. `LAB_SELF_CHECK=1` adds [`World::check_everything`], which our proofs use.

#[cfg(test)]
mod tests;

use crate::check::{Checker, Event};
use crate::panics::OUR_BUG;
use crate::time::SimTime;
use crate::world::World;
use crate::world::queue::Scheduled;
use node::Node;

const STAGE_ORDER_RULE: &str =
    "a handler goes through `step`, `settle`, `after` and `finish`, with nothing in between";

/// How far the current handler has been processed, along with its node's index.
///
/// The stages follow each other in this order, and nothing else happens in between. Effects that
/// waited for a pause or a slow sync skip `Handled`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// Between two events, or after `finish`.
    Idle,
    /// `step` or `boot` has called the handler.
    Handled(usize),
    /// `settle` has carried out its effects.
    Settled(usize),
    /// `after` has shown it to the checkers.
    Shown(usize),
}

/// Returns whether `LAB_SELF_CHECK` enables the expensive checks.
pub(super) fn wants_full_checks() -> bool {
    std::env::var_os("LAB_SELF_CHECK").is_some_and(|value| value == "1")
}

#[cold]
#[track_caller]
fn report(rule: &str, seed: Option<u64>, now: u64) -> ! {
    let run = seed.map_or("a script".to_string(), |seed| format!("seed {seed}"));
    panic!(
        "{OUR_BUG} It broke its own rule that {rule} ({run}, at {}). Please report this message, \
         along with the test's name",
        SimTime(now)
    )
}

impl<N: Node, C: Checker<N>> World<N, C> {
    /// Panics with `rule` unless `holds` is true. A failed run is exempt because it stops wherever
    /// it is. For example, a node may have panicked halfway through its boot.
    #[inline]
    #[track_caller]
    pub(super) fn ensure(&self, holds: bool, rule: &str) {
        if !holds && !self.failed() {
            let net = &self.core.net;
            report(rule, (!net.scripted).then_some(net.injector.seed), net.now);
        }
    }

    #[inline]
    #[track_caller]
    pub(super) fn enter(&mut self, from: Stage, to: Stage) {
        self.ensure(self.core.stage == from, STAGE_ORDER_RULE);
        self.core.stage = to;
    }

    #[inline]
    #[track_caller]
    pub(super) fn ensure_idle(&self) {
        self.ensure(self.core.stage == Stage::Idle, STAGE_ORDER_RULE);
    }

    /// Checks that node `i` can start a handler, and advances the stage.
    #[inline]
    pub(super) fn enter_handler(&mut self, i: usize) {
        self.enter(Stage::Idle, Stage::Handled(i));
        let out = &self.core.out;
        let is_clean = out.effects.is_empty() && out.timers.is_empty();
        self.ensure(is_clean, "no effect is left over from an earlier handler");
    }

    /// Checks that this is the right stage to show `event` to the checkers. For a handler's event,
    /// also advances the stage.
    #[inline]
    pub(super) fn enter_checkers(&mut self, i: usize, event: Event<'_, N>) {
        match event {
            Event::Crash => {
                self.ensure_idle();
                let is_down = !self.core.hosts[i].machine.is_up();
                self.ensure(is_down, "a node is down after its crash");
            }
            Event::Pause | Event::Clock | Event::Network => self.ensure_idle(),
            _ => self.enter(Stage::Settled(i), Stage::Shown(i)),
        }
    }

    /// Checks that the queue, the network, the hosts and the calls are consistent. It reads all of
    /// them, so it's slow.
    #[inline(never)]
    pub(super) fn check_everything(&self) {
        let net = &self.core.net;
        self.ensure(
            net.packets.has_exactly(net.queue.deliveries()),
            "each message in flight has exactly one time of arrival",
        );

        for (index, host) in (0..).zip(&self.core.hosts) {
            let is_up = host.machine.is_up();
            self.ensure(
                is_up || host.is_blank(),
                "a crash leaves no timer, input or effect behind",
            );
            self.ensure(
                host.machine.is_paused() || host.waiting.is_empty(),
                "input only waits for a paused node",
            );
            self.ensure(
                host.counts_its_overdue_timers(),
                "a node knows how many of its timers are overdue",
            );

            let is_queued = |at, entry| {
                let timer = Scheduled::Timer { host: index, entry };
                net.queue.iter().any(|event| event == (at, timer))
            };
            self.ensure(
                host.has_queued_its_timers(net.now, &is_queued),
                "the queue asks for each timer by the time that it's due",
            );

            let mut open = net.calls.iter().filter(|call| !call.done && !call.gone);
            self.ensure(
                is_up || open.all(|call| call.node != host.addr()),
                "no client waits for a node that's down",
            );
        }
    }
}
