//! Runs a scenario with a single seed. Swarms and the shrinker are built on this.

use crate::call::Call;
use crate::check::{Checker, Violation};
use crate::erased::Erased;
use crate::judge::Counts;
use crate::key::FaultKey;
use crate::panics::Panic;
use crate::printed::Printed;
use crate::scenario::Scenario;
use crate::time::SimTime;
use crate::trace::Trace;
use crate::world::World;
use node::{Addr, Node};
use std::sync::Arc;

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

impl RunSpec {
    /// Selects the run with this seed and all of its faults, without a trace or a hash.
    pub fn new(seed: u64) -> Self {
        RunSpec {
            seed,
            ..RunSpec::default()
        }
    }

    /// Restricts the run to these of the seed's faults.
    pub fn keeping(self, faults: impl IntoIterator<Item = FaultKey>) -> Self {
        let kept = Some(faults.into_iter().collect());
        RunSpec { kept, ..self }
    }

    /// Sets [`RunSpec::trace`].
    pub fn traced(self, trace: bool) -> Self {
        RunSpec { trace, ..self }
    }
}

/// The result of a run.
#[non_exhaustive]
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
    /// If the run replayed entire phases of a search, the keys that describe the same run as a
    /// schedule.
    pub(crate) itemized: Option<Vec<FaultKey>>,
}

/// Why a run failed.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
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

/// Makes a plain or a directed run without cloning the scenario, and discards what the nodes printed.
pub(crate) fn run_shared<N: Node, C: Checker<N>>(
    scenario: &Arc<Scenario<N>>,
    checker: C,
    spec: &RunSpec,
) -> Outcome<N> {
    let printed = Printed::from_here();
    let outcome = match scenario.internal.search {
        Some(search) => (search.run)(search, scenario, Erased::new_or_clone(checker), spec),
        None => World::run(scenario, checker, spec),
    };
    printed.discard();
    outcome
}
