//! Random runs: one seed of a scenario.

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

/// Which run of a scenario.
#[derive(Clone, Debug, Default)]
pub struct RunSpec {
    /// The seed.
    pub seed: u64,
    /// Only these faults happen; `None`: all that the seed has.
    pub kept: Option<Vec<FaultKey>>,
    /// True if a readable trace is wanted; it makes the run several times slower.
    pub trace: bool,
    /// True if [`Outcome::hash`] is wanted.
    pub hash: bool,
}

/// What came of a run.
pub struct Outcome<N: Node> {
    /// The first broken invariant.
    pub failure: Option<Failure>,
    /// The faults that happened, in order.
    pub faults: Vec<FaultKey>,
    /// If it was wanted, a hash over all messages, timers, answers and writes: equal for equal
    /// runs, in every process and build.
    pub hash: u64,
    /// Messages delivered.
    pub delivered: u64,
    /// Handlers run.
    pub handlers: u64,
    /// Answers that clients got.
    pub answers: u64,
    /// What each node has sent and written, in the scenario's order.
    pub counts: Vec<Counts>,
    /// The clients' calls with their answers.
    pub calls: Vec<Call<N::Op, N::Ret>>,
    /// The trace, if [`RunSpec::trace`] was set.
    pub trace: Option<Trace>,
}

/// What [`run_with`] returns.
#[non_exhaustive]
pub struct Finished<N: Node> {
    /// What [`run`] returns.
    pub outcome: Outcome<N>,
    /// The facts beside the outcome's trace. They are empty if the run was not traced.
    pub facts: Facts,
    /// If the run has replayed whole phases of a search: the keys of the same run as a schedule.
    pub(crate) itemized: Option<Vec<FaultKey>>,
}

/// Why a run failed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Failure {
    /// The broken invariant.
    pub violation: Violation,
    /// When the invariant was broken.
    pub at: SimTime,
    /// Where it was seen.
    pub node: Addr,
    /// The handler's panic, if that is what it was.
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

/// As [`run`], without a copy of the scenario.
pub fn run_shared<N: Node, C: Checker<N>>(
    scenario: &Arc<Scenario<N>>,
    checker: C,
    spec: &RunSpec,
) -> Outcome<N> {
    run_shared_with(scenario, checker, &spec.clone().into()).outcome
}

/// As [`run`], with settings and a result to which a later release can add.
pub fn run_with<N: Node, C: Checker<N>>(
    scenario: &Scenario<N>,
    checker: C,
    options: &RunOptions,
) -> Finished<N> {
    run_shared_with(&Arc::new(scenario.clone()), Erased::new(checker), options)
}

/// Every random run begins here.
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
