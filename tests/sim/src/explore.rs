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
pub(crate) mod fasthash;
mod keep;
mod outside;
mod replay;
mod run;
mod scope;
mod search;
mod settle;
mod start;
mod state;
mod verdict;
mod walk;
mod words;

pub use scope::{Budget, STATES, Scope};

pub(crate) use internal::*;

/// What only the workbook's own crates need. They import it from `sim::internal::explore`.
pub(crate) mod internal {
    pub use super::choice::{Act, Choice, NotAChoice};
    pub use super::execution::{BadSync, Drawn, Execution};
    pub use super::fasthash::{Already, Fast, fingerprint};
    pub use super::outside::Outside;
    pub use super::replay::replay;
    pub use super::start::{explore, explore_from};
    pub use super::verdict::{BadPrefix, Counterexample, Explored, Verdict};
    pub use super::walk::{Sight, wander};
}
