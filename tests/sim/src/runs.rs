//! Runs a scenario with a single seed. Swarms and the shrinker are built on this.

mod options;

use crate::call::Call;
use crate::check::{Checker, Violation};
use crate::erased::Erased;
use crate::judge::Counts;
use crate::key::FaultKey;
use crate::panics::Panic;
use crate::printed::Printed;
use crate::scenario::Scenario;
use crate::time::SimTime;
use crate::trace::{Facts, Trace};
use crate::world::World;
use node::{Addr, Node};
use std::sync::Arc;

pub use crate::protocol::DEFAULT_SEEDS;
pub use options::RunOptions;

/// Selects one run of a scenario, and what to record about it.
#[derive(Clone, Debug, Default)]
pub struct RunSpec {
    /// The seed.
    pub seed: u64,
    /// If set, only these of the seed's faults happen.
    pub kept: Option<Vec<FaultKey>>,
    /// Whether to record a trace, which makes the run several times slower.
    pub trace: bool,
    /// Whether to compute [`Outcome::hash`].
    pub hash: bool,
}

/// The result of a run.
pub struct Outcome<N: Node> {
    /// The first broken invariant.
    pub failure: Option<Failure>,
    /// The keys of the faults that happened, in order, along with any skipped operations and phases
    /// of a search.
    pub faults: Vec<FaultKey>,
    /// A hash of all messages, timers, responses and writes, or 0 unless [`RunSpec::hash`] was set.
    /// Equal runs have the same hash in every process and build.
    pub hash: u64,
    /// The number of messages delivered.
    pub delivered: u64,
    /// The number of handler calls. A search also counts its other work here, such as probes.
    pub handlers: u64,
    /// The number of responses that clients received.
    pub answers: u64,
    /// What each node has sent and written, in the scenario's order.
    pub counts: Vec<Counts>,
    /// The clients' calls and their responses.
    pub calls: Vec<Call<N::Op, N::Ret>>,
    /// The trace, if [`RunSpec::trace`] was set.
    pub trace: Option<Trace>,
}

/// An [`Outcome`] with additional results, as returned by [`run_with`].
#[non_exhaustive]
pub struct Finished<N: Node> {
    /// What [`run`] returns.
    pub outcome: Outcome<N>,
    /// The facts that go with the trace. They're empty if the run wasn't traced.
    pub facts: Facts,
    /// If the run replayed entire phases of a search, the keys that describe the same run as a
    /// schedule.
    pub(crate) itemized: Option<Vec<FaultKey>>,
}

/// Why a run failed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Failure {
    /// The broken invariant.
    pub violation: Violation,
    /// When the invariant was broken.
    pub at: SimTime,
    /// The node where the violation was detected.
    pub node: Addr,
    /// The panic, if the violation is that a handler or a script panicked.
    pub panic: Option<Panic>,
}

/// Runs `scenario` once.
pub fn run<N: Node, C: Checker<N>>(
    scenario: &Scenario<N>,
    checker: C,
    spec: &RunSpec,
) -> Outcome<N> {
    run_shared(&Arc::new(scenario.clone()), Erased::new(checker), spec)
}

/// Like [`run`], but doesn't clone the scenario.
pub fn run_shared<N: Node, C: Checker<N>>(
    scenario: &Arc<Scenario<N>>,
    checker: C,
    spec: &RunSpec,
) -> Outcome<N> {
    run_shared_with(scenario, checker, &spec.clone().into()).outcome
}

/// Like [`run`], but with option and result types that later releases can extend.
pub fn run_with<N: Node, C: Checker<N>>(
    scenario: &Scenario<N>,
    checker: C,
    options: &RunOptions,
) -> Finished<N> {
    run_shared_with(&Arc::new(scenario.clone()), Erased::new(checker), options)
}

/// Makes a plain or a directed run, and discards what the nodes printed. The other functions in
/// this module all call this one.
pub(crate) fn run_shared_with<N: Node, C: Checker<N>>(
    scenario: &Arc<Scenario<N>>,
    checker: C,
    options: &RunOptions,
) -> Finished<N> {
    let printed = Printed::from_here();
    let finished = match scenario.search {
        Some(search) => (search.run)(search, scenario, Erased::new_or_clone(checker), options),
        None => World::run(scenario, checker, options),
    };
    printed.discard();
    finished
}
