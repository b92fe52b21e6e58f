//! The explorer: an exhaustive search over every order of events in a small scope.
//!
//! **Idea.** Bugs in these protocols need few nodes and few faults, but one order of events in thousands. Therefore a small
//! scope is searched completely, breadth first. Each step delivers a message, fires a timer, lets a client ask, or injects a
//! fault, and each kind of fault has a budget. The first violation that is found has the shortest schedule that exists.
//!
//! **How it works.** A state contains everything that can matter later: nodes, both images of their disks, messages in
//! flight, pending timers, budgets, the checkers' memory. States are compared by a fingerprint of 64 bits, and share what a
//! step did not change. For each state only its predecessor and the number of the step are kept, in 8 bytes. The words of a
//! step are made when a schedule is printed.
//!
//! **Trade-offs.** The scope is small, and the search in it is complete. A search that has
//! given up does not count as passed. Equal messages on one link are one
//! message (see [`Scope::bag`]). At their first boot, before the search, nodes draw the least values.

// A test writes a `Scope`. A `Choice` is one step in words. `expand.rs` lists what can happen next,
// `run.rs` and `settle.rs` do one step of one node, and `search.rs` searches. `audit.rs` looks for states that a node's own
// `Hash` confuses. `replay.rs` plays a schedule in the simulator, and `walk.rs` compares the two.
//
// `cargo lab explore`, where a person chooses the steps, is `crate::interactive`.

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
    /// Different states that were seen.
    pub states: usize,
    /// Steps that were taken from them.
    pub steps: u64,
    /// How many operations the scope's clients could ask, and how many answers were a success.
    pub tally: Tally,
    /// The longest shortest path to a state.
    pub depth: usize,
    /// The result of the search.
    pub verdict: Verdict,
}

/// The result of a search.
#[derive(Clone, PartialEq, Eq, Debug)]
#[doc(hidden)]
pub enum Verdict {
    /// Every path of the scope was tried, and none breaks an invariant.
    Exhausted,
    /// A path breaks an invariant.
    Violated(Counterexample),
    /// The search gave up, for this reason. This does not count as passed.
    Unknown(String),
}

/// A shortest path to a violation.
#[derive(Clone, PartialEq, Eq, Debug)]
#[doc(hidden)]
pub struct Counterexample {
    /// The broken invariant.
    pub violation: Violation,
    /// Where it was seen.
    pub node: Addr,
    /// The handler's panic, if that is what it was.
    pub panic: Option<Panic>,
    /// The steps from the start, the scope's prefix included.
    pub schedule: Vec<Choice>,
}

impl Explored {
    /// True only if the whole scope was tried and nothing was broken.
    pub fn passed(&self) -> bool {
        self.verdict == Verdict::Exhausted
    }

    /// The counterexample, if there is one.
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

/// A scope's prefix that cannot be followed.
#[derive(Clone, PartialEq, Eq, Debug)]
#[doc(hidden)]
pub struct BadPrefix {
    /// The first step that cannot be taken.
    pub step: String,
    /// Why the step cannot be taken.
    pub why: String,
}

impl fmt::Display for BadPrefix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the schedule ends at `{}`: {}", self.step, self.why)
    }
}

impl std::error::Error for BadPrefix {}

/// Explores `scenario` from the moment when all its nodes have booted. Its clients, faults and times are not used: the
/// scope has its own.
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

/// Explores from a script's current state. Use it to make a scope smaller that is too large.
#[doc(hidden)]
pub fn explore_from<N: Node, C: Checker<N>>(
    snapshot: Snapshot<N, C>,
    scope: &Scope<N>,
) -> Result<Explored, BadPrefix> {
    search::Search::from_snapshot(scope, snapshot).run()
}

/// The result if a node breaks an invariant or panics in its first boot.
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
