//! A linearizability checker.
//!
//! A history is linearizable if every operation appears to take effect at a single instant between
//! its request and its response. Describe the correct behavior as a [`Model`], and pass it to
//! [`check`].
//!
//! # How it works
//!
//! The search of Wing and Gong (1993) builds an order one operation at a time. An operation can
//! come next if it was requested before the earliest response that's still unplaced. Lowe's cache
//! (2017) skips combinations of placed operations and state that were already tried. Unanswered
//! operations may take effect late or never, so they're tried last, and only where they change the
//! state.
//!
//! Keys are independent, so each one gets its own search. The searches take turns, which keeps one
//! hard key from hiding a contradiction in another.
//!
//! The problem is NP-complete, so the search has a budget of steps. If that runs out, the result is
//! [`Verdict::Unknown`], which isn't a pass.

mod search;

use crate::check::Violation;
use crate::history::{History, Operation};
use crate::small::Map;
use search::{Search, TurnResult};
use std::collections::VecDeque;
use std::fmt::{self, Debug};
use std::hash::Hash;

/// A sequential specification, which says what a single copy of the object would do.
///
/// ```
/// # use sim::{*, example::*, judge::*};
/// struct Counter;
/// impl linear::Model for Counter {
///     type Op = u64;
///     type Ret = u64;
///     type Key = ();
///     type State = u64;
///     fn key(&self, _: &u64) {}
///     fn start(&self, _: &()) -> u64 { 0 }
///     fn apply(&self, sum: &u64, amount: &u64, ret: Option<&u64>) -> Option<u64> {
///         ret.is_none_or(|ret| *ret == sum + amount).then_some(sum + amount)
///     }
/// }
/// assert_eq!(linear::Model::apply(&Counter, &2, &3, Some(&6)), None, "2 + 3 is not 6");
/// ```
pub trait Model {
    /// A client's request.
    type Op: Debug;
    /// The response to a request.
    type Ret: Debug;
    /// Operations on different keys don't affect each other. Use `()` if all operations may affect
    /// each other.
    type Key: Ord + Debug;
    /// The object's state, for one key.
    type State: Clone + Eq + Hash + Debug;

    /// Returns the key that an operation touches.
    fn key(&self, op: &Self::Op) -> Self::Key;

    /// Returns the state before the first operation.
    fn start(&self, key: &Self::Key) -> Self::State;

    /// Returns the state after applying `op` to `state`, or `None` if the operation couldn't have
    /// returned `ret` there.
    ///
    /// If `ret` is `None`, the client never got a response, so any outcome of the operation is
    /// valid, including no change.
    fn apply(
        &self,
        state: &Self::State,
        op: &Self::Op,
        ret: Option<&Self::Ret>,
    ) -> Option<Self::State>;

    /// Returns true if `op` never changes the state when it returns `ret`. The search then only
    /// tries it in the earliest possible position. Without this hint, 20 overlapping reads can
    /// exhaust the budget.
    fn only_reads(&self, _op: &Self::Op, _ret: &Self::Ret) -> bool {
        false
    }
}

/// The recommended budget for one history, in search steps. If operations rarely overlap, each
/// takes about one step.
pub const STEPS: u64 = 5_000_000;

/// How long one key is searched before the next key gets a turn.
const MAX_STEPS_PER_TURN: u64 = 10_000;

/// What [`check`] found.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Verdict {
    /// A valid order of the operations exists.
    Linearizable {
        /// The number of steps that the search took.
        steps: u64,
    },
    /// No valid order exists.
    NotLinearizable(Stuck),
    /// The budget ran out. This doesn't count as passed.
    Unknown(Stuck),
}

/// The farthest point that an unsuccessful search reached.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Stuck {
    /// The `Debug` text of the key.
    pub key: String,
    /// The ID of the operation that couldn't be placed there.
    pub operation: u64,
    /// How many of the key's answered operations had been placed.
    pub placed: usize,
    /// How many answered operations the key has.
    pub of: usize,
    /// The number of steps taken for all keys together.
    pub steps: u64,
    /// A description of the operation and the state that it found.
    pub text: String,
}

impl Verdict {
    /// Returns true if a valid order was found.
    pub fn passed(&self) -> bool {
        matches!(self, Verdict::Linearizable { .. })
    }

    /// Converts this to the result of a [`crate::Checker`] for `invariant`. A search that gave up
    /// becomes [`Violation::unknown()`].
    pub fn judge(&self, invariant: &str) -> Result<(), Violation> {
        match self {
            Verdict::Linearizable { .. } => Ok(()),
            Verdict::NotLinearizable(_) => Err(Violation::new(invariant, self.to_string())),
            Verdict::Unknown(_) => Err(Violation::unknown(invariant, self.to_string())),
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Verdict::Linearizable { steps } => write!(f, "linearizable ({steps} steps)"),
            Verdict::NotLinearizable(stuck) => write!(
                f,
                "not linearizable: key {}: {} ({} of {} answered operations can be ordered)",
                stuck.key, stuck.text, stuck.placed, stuck.of
            ),
            Verdict::Unknown(stuck) => write!(
                f,
                "unknown (not a pass): the linearizability check ran out of budget after {} steps \
                 at key {}, with {} of {} answered operations ordered; {}; use fewer clients or \
                 operations, or a larger budget",
                stuck.steps, stuck.key, stuck.placed, stuck.of, stuck.text
            ),
        }
    }
}

/// Checks whether `history` is linearizable, in at most `budget` steps. [`STEPS`] is a good
/// default.
pub fn check<M: Model>(model: &M, history: &History<M::Op, M::Ret>, budget: u64) -> Verdict {
    type KeyOperations<'h, M> = Vec<&'h Operation<<M as Model>::Op, <M as Model>::Ret>>;
    let mut keys: Map<M::Key, KeyOperations<'_, M>> = Map::new();
    for operation in history.operations() {
        keys.entry(model.key(&operation.op))
            .or_default()
            .push(operation);
    }

    let steps_per_turn = (budget / keys.len().max(1) as u64).clamp(1, MAX_STEPS_PER_TURN);
    let mut unstarted = keys
        .iter()
        .map(|(key, operations)| (key, Search::new(model, model.start(key), operations)));
    let mut paused = VecDeque::new();
    let mut steps = 0;
    while let Some((key, mut search)) = unstarted.next().or_else(|| paused.pop_front()) {
        let (taken, result) = search.run(steps_per_turn.min(budget - steps));
        steps += taken;
        match result {
            TurnResult::Ordered => {}
            TurnResult::NoOrder => return Verdict::NotLinearizable(search.stuck(key, steps)),
            TurnResult::Paused if steps == budget => {
                return Verdict::Unknown(search.stuck(key, steps));
            }
            TurnResult::Paused => paused.push_back((key, search)),
        }
    }
    Verdict::Linearizable { steps }
}

#[cfg(test)]
mod tests;
