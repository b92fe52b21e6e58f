//! Black-box testing for a node of any design.
//!
//! A *judge* looks at the responses that clients receive, at whether the system makes progress
//! after the faults, and at what it costs. It never interprets a node's messages, state or files.
//! You build one from these parts:
//!
//! | part | where |
//! |---|---|
//! | clients that retry, fail over, and continue after the faults | [`Scenario::retrying`], [`Scenario::asking_after_faults`] |
//! | faults that need no knowledge of the design | [`Faults::after`], [`Faults::power_cut`], [`Faults::postponed_syncs`], [`Faults::node_gone`], [`Faults::link_gone`] |
//! | a safety checker | [`Linearizable`], or your own based on [`operations`] |
//! | a liveness checker | [`Progress`] |
//! | many runs over several mixes of faults | [`Test::judge`] |
//! | runs that provoke a bug and expose it right away | [`Test::search`], [`Search`] |
//! | runs that follow an outline, for an unlikely chain of events | [`Test::stories`], [`Story`] |
//! | budgets | [`Costs`], [`Test::cost`] |
//!
//! Raising the fault rates rarely finds more bugs. It's much more effective to use several
//! scenarios, each with one or two kinds of faults.
//!
//! # When a run fails
//!
//! [`Test::judge`] shrinks both the faults and the operations. Its report draws the operations that
//! the checker named with [`Violation::about`], and lists the remaining faults. `cargo lab replay`
//! also shows the handlers that were involved.
//!
//! # Limits
//!
//! A judge misses a bug that has no visible effect in any of its runs, such as a wrong response, a
//! missing one, or a panic. A pass means "no failure found in N runs", not "correct".
//!
//! [`Scenario::retrying`]: crate::Scenario::retrying
//! [`Scenario::asking_after_faults`]: crate::Scenario::asking_after_faults
//! [`Faults::after`]: crate::Faults::after
//! [`Faults::power_cut`]: crate::Faults::power_cut
//! [`Faults::postponed_syncs`]: crate::Faults::postponed_syncs
//! [`Faults::node_gone`]: crate::Faults::node_gone
//! [`Faults::link_gone`]: crate::Faults::link_gone
//! [`Test::judge`]: crate::Test::judge
//! [`Test::search`]: crate::Test::search
//! [`Test::stories`]: crate::Test::stories
//! [`Test::cost`]: crate::Test::cost
//! [`Violation::about`]: crate::Violation::about

mod busy;
mod costs;
mod explain;
mod linearizable;
mod operation;
mod progress;
mod search;

pub use crate::world::story::{Plot, Story};
pub use costs::{Costs, Counts};
pub(crate) use explain::{FAULTS_HEADING, explain};
pub use linearizable::{Linearizable, Service};
pub use operation::{Operation, operations};
pub use progress::Progress;
pub(crate) use search::SearchSettings;
pub use search::{Question, Search};

/// Explains why this module's checkers can't fail in runs without any calls.
const NO_CALLS: &str = "no client asked for anything, and the checkers only look at requests and \
    responses. Add a client with `Scenario::client`, and give it time to ask";
