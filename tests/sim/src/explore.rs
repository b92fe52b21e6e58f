//! The explorer: a model checker that tries every order of events in a small [`Scope`].
//!
//! A protocol bug usually needs only a few nodes and faults, but shows up in just one of thousands
//! of orders. The explorer therefore searches a small scope exhaustively. Each step delivers a
//! message, fires a timer, sends a client's request, or injects a fault from a limited [`Budget`].
//! The search is breadth first, so the first violation it finds has the shortest possible schedule.
//! Start it with [`Test::explore`](crate::Test::explore).
//!
//! # How it works
//!
//! A state has everything that can matter later: the nodes, their visible and durable files, the
//! messages in flight, the pending timers, the remaining budget and the checkers' own state. States
//! are compared by a 64-bit fingerprint, and share whatever a step didn't change. To find its way
//! back from a state, the explorer stores just 8 bytes: the predecessor and the number of the step.
//! It only turns steps into text when it prints a schedule.
//!
//! # Limits
//!
//! - A search that gives up before it has covered the scope doesn't pass.
//! - Equal messages on a link count as one, unless you use [`Scope::bag`].
//! - The first boot happens before the search, and each of its random draws returns the minimum.

// `search.rs` has the main loop. It asks `expand.rs` what can happen next, and `run.rs` and
// `settle.rs` execute each of those steps. `audit.rs` looks for states that a node's own `Hash`
// confuses. `replay.rs` plays a schedule in the simulator, and `walk.rs` lets tests compare the
// two.
//
// For `cargo lab explore`, where a person chooses the steps, see `crate::interactive`.

mod answers;
mod audit;
mod choice;
mod draft;
mod draws;
mod execution;
mod expand;
#[doc(hidden)]
pub mod fasthash;
mod keep;
mod outside;
mod replay;
mod run;
mod scope;
mod search;
mod settle;
mod state;
mod walk;
mod words;

use crate::check::{Checker, Violation};
use crate::panics::Panic;
use crate::scenario::Scenario;
use crate::script::Snapshot;
use crate::success::Tally;
use node::{Addr, Node};
use std::fmt;

#[doc(hidden)]
pub use choice::{Act, Choice, NotAChoice};
#[doc(hidden)]
pub use execution::{BadSync, Drawn, Execution};
#[doc(hidden)]
pub use outside::Outside;
#[doc(hidden)]
pub use replay::replay;
pub use scope::{Budget, STATES, Scope};
#[doc(hidden)]
pub use walk::{Sight, wander};

/// What an exploration found.
#[derive(Clone, PartialEq, Eq, Debug)]
#[doc(hidden)]
pub struct Explored {
    /// The number of distinct states.
    pub states: usize,
    /// The number of steps taken from those states.
    pub steps: u64,
    /// How many operations the scope's clients have, and how many responses were successes.
    pub tally: Tally,
    /// How many steps it takes to reach the most distant state.
    pub depth: usize,
    /// The result of the search.
    pub verdict: Verdict,
}

/// The result of a search.
#[derive(Clone, PartialEq, Eq, Debug)]
#[doc(hidden)]
pub enum Verdict {
    /// Every path in the scope was tried, and none breaks an invariant.
    Exhausted,
    /// A path breaks an invariant.
    Violated(Counterexample),
    /// The search gave up for this reason, which isn't a pass.
    Unknown(String),
}

/// A path to a violation, which is the shortest one after the scope's prefix.
#[derive(Clone, PartialEq, Eq, Debug)]
#[doc(hidden)]
pub struct Counterexample {
    /// The broken invariant.
    pub violation: Violation,
    /// The node where the violation was detected.
    pub node: Addr,
    /// The panic, if the violation is that a handler panicked.
    pub panic: Option<Panic>,
    /// The steps from the start, including the scope's prefix.
    pub schedule: Vec<Choice>,
}

impl Explored {
    /// Returns true if the entire scope was searched without a violation.
    pub fn passed(&self) -> bool {
        self.verdict == Verdict::Exhausted
    }

    /// Returns the counterexample, if there is one.
    pub fn counterexample(&self) -> Option<&Counterexample> {
        match &self.verdict {
            Verdict::Violated(found) => Some(found),
            Verdict::Exhausted | Verdict::Unknown(_) => None,
        }
    }
}

impl fmt::Display for Explored {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Explored { states, depth, .. } = self;
        match &self.verdict {
            Verdict::Exhausted => write!(
                f,
                "all {states} states, up to {depth} steps deep, are correct"
            ),
            Verdict::Unknown(reason) => write!(
                f,
                "unknown (not a pass): the search gave up after {reason}; make the scope smaller, \
                 start it from a prefix, or raise its limit"
            ),
            Verdict::Violated(found) => write!(f, "{found}"),
        }
    }
}

impl fmt::Display for Counterexample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Violation {
            invariant, message, ..
        } = &self.violation;
        write!(
            f,
            "{invariant}: {message}, after {} steps:",
            self.schedule.len()
        )?;
        for (i, choice) in self.schedule.iter().enumerate() {
            write!(f, "\n{:>4}  {choice}", i + 1)?;
        }
        Ok(())
    }
}

/// The error for a [prefix](Scope::after) that can't be followed.
#[derive(Clone, PartialEq, Eq, Debug)]
#[doc(hidden)]
pub struct BadPrefix {
    /// The first step that can't be taken.
    pub step: String,
    /// Why the step can't be taken.
    pub why: String,
}

impl fmt::Display for BadPrefix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the schedule ends at `{}`: {}", self.step, self.why)
    }
}

impl std::error::Error for BadPrefix {}

/// Explores `scenario`, starting right after all its nodes have booted. The scope replaces the
/// scenario's clients, faults and times.
#[doc(hidden)]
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
#[doc(hidden)]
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
