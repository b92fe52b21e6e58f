//! Is a history linearizable: does it look as if every operation had happened at one moment between its request and its
//! answer?
//!
//! **How.** The search of Wing and Gong (1993) places operations one after another: next may be each operation that was
//! asked before the first answer still to be placed. Lowe's cache (2017) remembers which set of operations in which
//! state has failed before. Keys are independent of each other, so each is searched alone. The searches take turns,
//! so that one hard key cannot hide the contradiction in another. Operations without an answer
//! are tried last, and only where they change something: they may have happened at any time since, or never.
//!
//! **Trade-off.** The question is NP-complete, so there is a budget of steps. When it runs out the verdict is
//! [`Verdict::Unknown`], which does not count as passed, because a checker that gives up must not report success.
//!
//! **Where to look.** [`Model`] is what a lab writes, [`check`] judges; `linear/search.rs` searches one key.

mod search;

use crate::check::Violation;
use crate::history::{History, Operation};
use crate::small::Map;
use search::{Search, TurnResult};
use std::collections::VecDeque;
use std::fmt::{self, Debug};
use std::hash::Hash;

/// What one copy of the object would do: the specification.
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
    /// What clients ask.
    type Op: Debug;
    /// The answers that clients receive.
    type Ret: Debug;
    /// Operations on different keys do not affect each other. Use `()` if all operations may affect each other.
    type Key: Ord + Debug;
    /// The object's state, for one key.
    type State: Clone + Eq + Hash + Debug;

    /// The key that an operation touches.
    fn key(&self, op: &Self::Op) -> Self::Key;

    /// The state before the first operation.
    fn start(&self, key: &Self::Key) -> Self::State;

    /// The state after `op` has happened in `state` and was answered with `ret`; `None` if it cannot be answered so.
    /// Without an answer (`ret` is `None`) anything that the operation can do is right, doing nothing included.
    fn apply(
        &self,
        state: &Self::State,
        op: &Self::Op,
        ret: Option<&Self::Ret>,
    ) -> Option<Self::State>;

    /// True if `op` with this answer changes no state in which it can happen. The search then places it as early as it can, and
    /// tries no later place. Without this, 20 reads that overlap can use up the budget.
    fn only_reads(&self, _op: &Self::Op, _ret: &Self::Ret) -> bool {
        false
    }
}

/// The budget for one history, in steps of the search. 10,000 operations that overlap little take about 10,000.
pub const STEPS: u64 = 5_000_000;

/// The most steps of one key's search before the next key has its turn.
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
    /// The budget ran out. This does not count as passed.
    Unknown(Stuck),
}

/// How far the search came.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Stuck {
    /// The key that it searched.
    pub key: String,
    /// The operation that could not be placed when the most others were.
    pub operation: u64,
    /// How many answered operations of this key were placed then.
    pub placed: usize,
    /// The number of answered operations of this key.
    pub of: usize,
    /// The steps of the whole search.
    pub steps: u64,
    /// That operation, and the state that it met, in words.
    pub text: String,
}

impl Verdict {
    /// True only for an order that was found.
    pub fn passed(&self) -> bool {
        matches!(self, Verdict::Linearizable { .. })
    }

    /// The verdict as the result of a [`crate::Checker`] of `invariant`. A search that gave up is unknown: it neither
    /// passes nor blames a node.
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

/// Judges a history with at most `budget` steps; [`STEPS`] is a good one.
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
