//! The life cycle of a random run: setting up the world, running its events, and collecting the
//! outcome. Searches and stories reuse these steps.

use crate::check::Checker;
use crate::digest::Digest;
use crate::key::FaultKey;
use crate::panics;
use crate::runs::{Outcome, RunSpec};
use crate::scenario::Scenario;
use crate::time::micros;
use crate::world::World;
use crate::world::injector::FaultInjector;
use node::Node;
use std::sync::Arc;

impl<N: Node, C: Checker<N>> World<N, C> {
    /// Runs `scenario` to its end, or to the first broken invariant.
    pub(crate) fn run(scenario: &Arc<Scenario<N>>, checker: C, spec: &RunSpec) -> Outcome<N> {
        let mut world = World::for_random_run(scenario, checker, spec);
        world.begin();
        world.run_to_end();
        world.into_outcome(spec)
    }

    /// Creates the world for a random run. Its nodes haven't booted yet.
    pub(super) fn for_random_run(scenario: &Arc<Scenario<N>>, checker: C, spec: &RunSpec) -> Self {
        let injector = FaultInjector::new(spec.seed, spec.kept.clone());
        let mut world = World::new(scenario.clone(), checker, Some(spec.seed), injector);
        if spec.trace {
            world.start_recording(Some(spec.seed));
        }
        if spec.hash {
            world.core.net.digest = Some(Digest::default());
        }
        world
    }

    /// Plans the faults, boots the nodes and starts the clients.
    pub(super) fn begin(&mut self) {
        self.begin_chaos();
        self.boot_all();
        self.begin_clients();
    }

    /// Carries out the events up to `until`, stopping early if an invariant breaks.
    pub(super) fn run_until(&mut self, until: u64) {
        while !self.failed() && self.advance(until) {}
    }

    /// Runs through the quiet time, and then does the final checks.
    pub(super) fn run_to_end(&mut self) {
        let until = micros(self.core.scenario.horizon + self.core.scenario.quiet);
        self.run_until(until);
        if !self.failed() {
            // We can't use `skip_to`, because a story may have waited past this time. The final
            // checks should still see the scenario's own end.
            self.core.net.now = until;
            self.end();
        }
    }

    /// Drops the nodes of a failed run. They were stopped in the middle of their work, so a `Drop`
    /// may panic, and that mustn't replace the failure.
    pub(crate) fn discard_nodes(&mut self) {
        for host in std::mem::take(&mut self.core.hosts) {
            let _ = panics::keeping_backtrace(|| panics::catch_expected(|| drop(host)));
        }
    }

    pub(super) fn into_outcome(mut self, spec: &RunSpec) -> Outcome<N> {
        let failure = self.take_failure();
        let itemized = self.core.net.injector.itemized();
        let faults = std::mem::take(&mut self.core.net.injector.injected);

        let lists_keys =
            spec.trace && (spec.kept.is_some() || self.core.scenario.internal.detailed);
        let kept = if lists_keys {
            let keys = itemized.as_ref().unwrap_or(&faults);
            keys.iter().map(FaultKey::to_string).collect()
        } else {
            Vec::new()
        };
        let mut trace = self.take_trace(failure.as_ref(), kept);
        if let Some(trace) = &mut trace
            && itemized.is_some()
            && let Some(keys) = &spec.kept
        {
            trace.facts.phase_keys = Some(keys.iter().map(FaultKey::to_string).collect());
        }

        if failure.is_some() {
            self.discard_nodes();
        }

        let net = self.core.net;
        Outcome {
            failure,
            faults,
            hash: net.digest.map_or(0, Digest::value),
            delivered: net.delivered,
            handlers: self.core.handlers,
            answers: net.answers,
            counts: net.counts,
            calls: net.calls,
            trace,
            itemized,
        }
    }
}
