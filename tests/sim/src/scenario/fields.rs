//! How the replay of a failure gets the fields of a node, although [`Node`] does not demand `Debug`.

use super::Scenario;
use node::Node;
use std::fmt::Debug;

impl<N: Node + Debug> Scenario<N> {
    /// Lets `cargo lab replay` show the node's fields at each event.
    pub fn showing_fields(mut self) -> Self {
        self.fields = Some(|node| format!("{node:?}"));
        self
    }
}

/// With this trait in scope, [`Scenario::showing_fields`] also compiles for a node without `Debug`, and then does nothing. A graded
/// test needs that, because a learner may have removed the `derive`.
pub trait WithoutDebug: Sized {
    /// Does nothing.
    fn showing_fields(self) -> Self {
        self
    }
}

impl<N: Node> WithoutDebug for Scenario<N> {}
