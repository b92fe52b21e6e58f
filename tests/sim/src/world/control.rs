//! The methods through which scripts, including replays of the explorer's schedules, inspect and
//! control a world.

use crate::call::Call;
use crate::check::{Checker, Violation};
use crate::panics::Panic;
use crate::runs::Failure;
use crate::scenario::{Recording, Scenario};
use crate::success::Tally;
use crate::trace::Trace;
use crate::world::World;
use crate::world::host::{Host, Waiting};
use crate::world::injector::FaultInjector;
use crate::world::network::Network;
use node::{Addr, Node};
use std::collections::BTreeMap;
use std::sync::Arc;

impl<N: Node, C: Checker<N>> World<N, C> {
    /// Creates the world for a script, in which nothing is random and the trace is always recorded.
    /// Its nodes haven't booted yet.
    pub(crate) fn scripted(scenario: &Scenario<N>, checker: C) -> Self {
        let mut world = World::new(
            Arc::new(scenario.clone()),
            checker,
            None,
            FaultInjector::disabled(),
        );
        world.start_recording(None);
        world
    }

    pub(crate) fn scenario(&self) -> &Scenario<N> {
        &self.core.scenario
    }

    /// Returns the nodes' addresses, in the scenario's order.
    pub(crate) fn addrs(&self) -> &[Addr] {
        &self.core.net.addrs
    }

    /// Returns a node's index in the scenario's order.
    pub(crate) fn index_of(&self, addr: Addr) -> Option<usize> {
        self.core.net.index_of(addr).map(usize::from)
    }

    pub(crate) fn host(&self, i: usize) -> &Host<N> {
        &self.core.hosts[i]
    }

    pub(crate) fn host_mut(&mut self, i: usize) -> &mut Host<N> {
        &mut self.core.hosts[i]
    }

    pub(crate) fn net(&self) -> &Network<N> {
        &self.core.net
    }

    pub(crate) fn net_mut(&mut self) -> &mut Network<N> {
        &mut self.core.net
    }

    /// Marks the calls so far as disturbed if a fault is in effect. A script calls this before it
    /// lets time pass. Crashes and lost messages are noted when they happen.
    pub(crate) fn note_lasting_faults(&mut self) {
        if self.core.net.is_impaired() || self.core.hosts.iter().any(Host::is_impaired) {
            self.core.net.note_fault();
        }
    }

    pub(crate) fn calls(&self) -> &[Call<N::Op, N::Ret>] {
        &self.core.net.calls
    }

    /// Returns how many handlers have run.
    pub(crate) fn handlers(&self) -> u64 {
        self.core.handlers
    }

    /// Returns the true time in microseconds.
    pub(crate) fn now(&self) -> u64 {
        self.core.net.now
    }

    /// Advances the time without handling any events.
    #[track_caller]
    pub(crate) fn skip_to(&mut self, at: u64) {
        self.ensure(at >= self.now(), "time never goes back");
        self.core.net.now = at;
    }

    /// Fires a timer early. Returns false if it isn't pending.
    pub(crate) fn fire(&mut self, i: usize, timer: &N::Timer) -> bool {
        let is_pending = self.core.hosts[i].take_timer(timer);
        if is_pending {
            self.deliver(i, Waiting::Timer(timer.clone()));
        }
        is_pending
    }

    /// Delivers the link's first held message that satisfies `predicate`. Returns false if there is
    /// none.
    pub(crate) fn deliver_held(
        &mut self,
        from: u16,
        to: u16,
        predicate: &dyn Fn(&N::Msg) -> bool,
    ) -> bool {
        let Some(packet) = self.core.net.take_held(from, to, predicate) else {
            return false;
        };
        self.deliver(to.into(), Waiting::Message(packet));
        true
    }

    /// Loses the link's first held message that satisfies `predicate`. Returns false if there is
    /// none.
    pub(crate) fn lose_held(
        &mut self,
        from: u16,
        to: u16,
        predicate: &dyn Fn(&N::Msg) -> bool,
    ) -> bool {
        let Some(packet) = self.core.net.take_held(from, to, predicate) else {
            return false;
        };
        self.core.net.lose(&packet);
        true
    }

    /// Prepares to follow one of the explorer's schedules, where every delivery and timer is an
    /// explicit step. All messages are held from now on, including those waiting at a paused node,
    /// and that node's overdue timers become pending again.
    pub(crate) fn hold_all(&mut self) {
        self.core.net.hold_all();
        let now = self.core.net.now;
        for host in &mut self.core.hosts {
            for waiting in host.take_waiting() {
                match waiting {
                    Waiting::Message(packet) => self.core.net.hold_packet(packet),
                    Waiting::Timer(timer) => host.put_back_timer(&timer, now),
                    // The explorer only knows its own clients' calls, so this one is handled when
                    // the node resumes.
                    other => host.wait(other),
                }
            }
        }
    }

    /// Makes the trace show subsequent events `by` microseconds later than they happen.
    pub(crate) fn shift_trace(&mut self, by: u64) {
        if let Some(recorder) = self.recorder() {
            recorder.lines.shift = by;
        }
    }

    /// Ends the run because the test itself panicked.
    pub(crate) fn fail_by_panic(&mut self, violation: Violation, panic: Panic) {
        self.fail(self.addr(0), violation);
        self.core.panic = Some(panic);
    }

    /// Counts the clients' requests and successes.
    pub(crate) fn tally(&self) -> Tally {
        Tally::from_calls::<N>(self.core.scenario.success, &self.core.net.calls)
    }

    /// Finishes the trace, if the run was recorded. `kept` are the keys to list in it.
    pub(crate) fn take_trace(
        &mut self,
        failure: Option<&Failure>,
        kept: Vec<String>,
    ) -> Option<Trace> {
        let net = &mut self.core.net;
        let recorder = net.recorder.take().or(net.full_recorder.take())?;
        let scenario = &self.core.scenario;
        let violation = failure.map(|failure| (failure.at.as_micros(), &failure.violation));
        let keeps_all_events = scenario.internal.detailed || scenario.internal.draw.is_some();
        let (mut trace, facts) = recorder.lines.finish(violation, kept, keeps_all_events);

        if let Some(draw) = scenario.internal.draw {
            // `collect` would instantiate a sort for each lab.
            let mut messages = BTreeMap::new();
            for (id, message) in recorder.messages.unwrap_or_default() {
                messages.insert(id, message);
            }
            let recording = Recording {
                messages: &messages,
                calls: &self.core.net.calls,
                violation: failure.map(|failure| &failure.violation),
                focused: scenario.internal.focused,
                detailed: scenario.internal.detailed,
            };
            draw(&recording, &mut trace);
        }
        Some(Trace { facts, ..trace })
    }
}
