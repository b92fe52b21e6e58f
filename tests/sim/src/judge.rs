//! Judges a node of any design from outside: by the answers that its clients received, by its progress after the faults,
//! and by counted costs.
//!
//! Nothing here reads a node's messages, state or files. A judge needs these parts:
//!
//! | part | where |
//! |---|---|
//! | clients that retry, leave a dead node, and go on after the faults | [`Scenario::retrying`], [`Scenario::asking_after_faults`] |
//! | faults that need no knowledge of the design | [`Faults::after`], [`Faults::power_cut`], [`Faults::postponed_syncs`], [`Faults::node_gone`], [`Faults::link_gone`] |
//! | a checker of safety | [`Linearizable`], or your own over [`operations`] |
//! | a checker of progress | [`Progress`] |
//! | many runs over several mixes of faults | [`Test::judge`] |
//! | runs that provoke a mistake, and expose it at once | [`Test::search`], [`Search`] |
//! | runs that follow an outline, for a chain of events that chance seldom makes | [`Test::stories`], [`Story`] |
//! | budgets | [`Costs`], [`Test::cost`] |
//!
//! Higher rates of faults find few more mistakes. Several scenarios that each have one or two kinds of faults find many more.
//!
//! **A failure.** [`Test::judge`] shrinks the faults and the operations. Its report draws the operations that the checker has named
//! ([`Violation::about`]), and lists the faults that remain. `cargo lab replay` shows these operations, the faults, and the
//! handlers that concern them.
//!
//! **What a judge cannot see.** It finds a mistake only if some client gets a wrong answer, or none, in one of its runs. So a pass
//! means "no failure found in N runs", and not "correct".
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

/// Why the checkers of this module can't fail in runs without a call.
const NO_CALLS: &str = "no client asked for anything, and the checkers only look at requests and \
    responses. Add a client with `Scenario::client`, and give it time to ask";
