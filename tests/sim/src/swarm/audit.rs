//! Checks the simulator's assumptions before a swarm reports a failure.
//!
//! If runs aren't deterministic, or if a clone shares state with its original, the failure may have
//! nothing to do with the protocol. In that case, we report the broken assumption instead.

use super::{SwarmRunner, TWICE};
use crate::assumption::{self, CLONE_ADVICE};
use crate::check::{Checker, Violation};
use crate::erased::Erased;
use crate::key::FaultKey;
use crate::runs::{Failure, Outcome, RunSpec, run_shared};
use crate::shrink::Shrunk;
use crate::time::SimTime;
use crate::trace::{self, Narrator, Trace};
use node::{Addr, Node};
use std::sync::Arc;

/// How many times we repeat the failing run, and also how many of the swarm's first runs we repeat
/// once.
const REPEATS: usize = 4;

impl<N: Node, C: Checker<N>> SwarmRunner<'_, N, C> {
    /// Returns the violation to report instead of `found`, if an assumption is broken. `replayed`
    /// is the failure in the traced replay of `found`.
    pub(super) fn broken_assumption(
        &self,
        found: &Shrunk,
        replayed: Option<&Failure>,
    ) -> Option<Violation> {
        let scenario = self.scenario(found.seed);
        let mut advice = scenario.internal.replay_advice.to_string();
        let repeat = || self.hash_of(found.seed, Some(found.kept.clone()));
        let first = repeat();
        let mut earlier = self.first_runs.iter().take(REPEATS);
        let invariant = &found.failure.violation.invariant;

        let evidence = if (1..REPEATS).any(|_| repeat() != first) {
            "a run failed, and repeating it gives different results."
        } else if earlier.any(|(seed, hash)| self.hash_of(*seed, None) != *hash) {
            "a run failed, and an earlier seed no longer gives the same run."
        } else if let Some(violation) = self.dependent_clones(found.seed) {
            return Some(violation);
        } else if replayed.is_none_or(|failure| failure.violation.invariant != *invariant) {
            if scenario.internal.search.is_some() {
                advice += &format!(". {CLONE_ADVICE}");
            }
            "a run failed, but it doesn't fail again with the same seed and faults."
        } else {
            return None;
        };
        Some(assumption::not_deterministic(evidence, &advice))
    }

    fn hash_of(&self, seed: u64, kept: Option<Vec<FaultKey>>) -> u64 {
        let spec = RunSpec {
            seed,
            kept,
            trace: false,
            hash: true,
        };
        self.run_uncounted(&spec).hash
    }

    /// Returns a violation if a clone behaves differently from its original. Only a search makes
    /// clones, so other scenarios aren't checked.
    pub(super) fn dependent_clones(&self, seed: u64) -> Option<Violation> {
        let scenario = self.scenario(seed);
        let clones_differ = scenario.internal.search?.clones_differ?;
        clones_differ(&scenario, Erased::new_or_clone(self.checker.clone()), seed)
            .then(assumption::dependent_clones)
    }

    /// Replaces the violation in `found` and in the swarm's trace, and makes it the swarm's result.
    pub(super) fn report_instead(&mut self, mut found: Shrunk, violation: Violation) {
        if let Some(trace) = &mut self.swarm.trace {
            trace.violation = Some(trace::Violation {
                t: found.failure.at.as_micros(),
                invariant: violation.invariant.clone(),
                message: violation.message.clone(),
                nodes: violation.nodes.iter().map(|node| node.0).collect(),
                calls: Vec::new(),
                is_about_load: false,
                is_about_news: false,
            });
        }
        found.failure.violation = violation;
        found.failure.panic = None;
        self.swarm.found = Some(found);
    }

    /// Reports that two runs of `spec` differed. This reruns it with tracing to find out where they
    /// diverge.
    pub(super) fn report_difference(&mut self, spec: &RunSpec, first: &Outcome<N>) {
        let traced = spec.clone().traced(true);
        let mut scenario = self.scenario(spec.seed);
        if scenario.internal.draw.is_some() {
            Arc::make_mut(&mut scenario).internal.focused = false;
        }
        let run = || {
            let outcome = run_shared(&scenario, self.checker.clone(), &traced);
            outcome.trace.expect("a trace was wanted")
        };

        // Even nondeterministic code can produce the same run twice, so try several times.
        let trace = run();
        let other = (0..TWICE)
            .map(|_| run())
            .find(|other| other.events != trace.events);

        let (evidence, node, at) = describe_divergence(&trace, other);
        let violation =
            assumption::not_deterministic(&evidence, scenario.internal.replay_advice).at([node]);
        self.swarm.hits += 1;
        self.swarm.found = Some(Shrunk {
            seed: spec.seed,
            // Keep all faults: shrinking is impossible if runs aren't deterministic.
            kept: first.faults.clone(),
            of: first.faults.len(),
            failure: Failure {
                violation,
                at,
                node,
                panic: None,
            },
            replays: 2,
            handlers: 0,
        });
        self.swarm.trace = Some(trace);
    }
}

/// Describes the first event in which two traces differ, and returns its node and time too.
/// `second` is `None` if we couldn't reproduce the difference.
fn describe_divergence(first: &Trace, second: Option<Trace>) -> (String, Addr, SimTime) {
    let Some(second) = second else {
        let evidence = "the same seed ran twice, and the two runs differed.";
        return (evidence.to_string(), Addr(0), SimTime(0));
    };

    let mismatch = first
        .events
        .iter()
        .zip(&second.events)
        .position(|(a, b)| a != b);
    let index = mismatch.unwrap_or(first.events.len().min(second.events.len()));
    let sentence = |trace: &Trace| {
        Narrator::sentences(trace)
            .get(index)
            .cloned()
            .unwrap_or("the end".to_string())
    };
    let a = sentence(first);
    let b = sentence(&second);
    let event = first.events.get(index).or(second.events.get(index));
    let (node, time) = event.map_or((0, 0), |event| (event.n, event.t));

    let comparison = if a == b {
        format!("Both runs have: {a} But the state after it differs.")
    } else {
        format!("First run: {a} Second run: {b}")
    };
    let evidence = format!(
        "the same seed ran twice, and the runs diverged at event {index}, {}. {comparison}",
        SimTime(time)
    );
    (evidence, Addr(node), SimTime(time))
}
