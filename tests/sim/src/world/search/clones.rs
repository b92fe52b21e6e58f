//! Checks an assumption that probes rely on: a clone of a node behaves like its original, and
//! doesn't share any state with it.

use crate::erased::Erased;
use crate::printed::Printed;
use crate::runs::RunSpec;
use crate::scenario::Scenario;
use crate::world::World;
use node::Node;
use std::sync::Arc;

/// How many evenly spaced times we try forking the run at.
const FORK_POINTS: u64 = 3;

/// Forks a random run, finishes the original and then the copy, and returns true if they end
/// differently.
///
/// Because this compares behavior, it doesn't need a `Hash` that looks inside handles, and it
/// accepts a shared counter that no handler reads.
pub(crate) fn clones_differ<N: Node>(
    scenario: &Arc<Scenario<N>>,
    checker: Erased<N>,
    seed: u64,
) -> bool {
    let spec = RunSpec {
        seed,
        hash: true,
        ..RunSpec::default()
    };
    let final_result = |mut world: World<N, Erased<N>>| {
        world.run_to_end();
        let outcome = world.into_outcome(&spec);
        (outcome.hash, outcome.failure)
    };
    let booted = || {
        let mut world = World::for_random_run(scenario, checker.clone(), &spec);
        world.begin();
        world
    };

    let printed = Printed::from_here();
    let differ = (0..FORK_POINTS).any(|nth| {
        let mut original = booted();
        original.run_until(original.horizon() / FORK_POINTS * nth);
        let copy = original.fork();
        !original.failed() && final_result(original) != final_result(copy)
    });

    // Don't blame cloning for nondeterministic code, whose runs differ anyway.
    let is_due_to_clones =
        differ && (0..FORK_POINTS).all(|_| final_result(booted()) == final_result(booted()));
    printed.discard();
    is_due_to_clones
}
