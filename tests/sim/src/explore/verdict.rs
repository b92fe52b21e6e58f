//! What an exploration found.

use super::Choice;
use crate::check::Violation;
use crate::panics::Panic;
use crate::success::Tally;
use node::Addr;
use std::fmt;

/// What an exploration found.
#[derive(Clone, PartialEq, Eq, Debug)]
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

/// The error for a [prefix](super::Scope::after) that can't be followed.
#[derive(Clone, PartialEq, Eq, Debug)]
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
