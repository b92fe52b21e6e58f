//! Starts an exploration, either at the first boot or in the middle of a script.

use super::{BadPrefix, Counterexample, Explored, Scope, Verdict, expand, search};
use crate::check::Checker;
use crate::scenario::Scenario;
use crate::script::Snapshot;
use crate::success::Tally;
use node::Node;

/// Explores `scenario`, starting right after all its nodes have booted. The scope replaces the
/// scenario's clients, faults and times.
pub fn explore<N: Node, C: Checker<N>>(
    scenario: &Scenario<N>,
    checker: C,
    scope: &Scope<N>,
) -> Result<Explored, BadPrefix> {
    scope.budget.assert_within_limits(scenario);
    match search::Search::from_boot(scope, scenario, crate::erased::Erased::new(checker)) {
        Ok(search) => search.run(),
        Err(broken) => Ok(failed_at_boot(*broken)),
    }
}

/// Explores from a script's current state. Scripting the first steps helps when a scope is too
/// large.
pub fn explore_from<N: Node, C: Checker<N>>(
    snapshot: Snapshot<N, C>,
    scope: &Scope<N>,
) -> Result<Explored, BadPrefix> {
    search::Search::from_snapshot(scope, snapshot).run()
}

/// Returns the result for a node that breaks an invariant or panics during its first boot.
fn failed_at_boot(broken: expand::Broken) -> Explored {
    Explored {
        states: 0,
        steps: 0,
        tally: Tally::default(),
        depth: 0,
        verdict: Verdict::Violated(Counterexample {
            violation: broken.violation,
            node: broken.node,
            panic: broken.panic,
            schedule: Vec::new(),
        }),
    }
}
