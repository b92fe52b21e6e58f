//! Lets a replay show a node's fields, even though [`Node`] doesn't require `Debug`.
//!
//! Rust prefers an inherent method to a trait's. A call to `showing_fields` therefore uses the real
//! method if the node implements `Debug`, and falls back to [`WithoutDebug`] otherwise.

use super::Scenario;
use node::Node;
use std::fmt::Debug;

impl<N: Node + Debug> Scenario<N> {
    /// Lets `cargo lab replay` show the node's fields at each event.
    pub fn showing_fields(mut self) -> Self {
        self.internal.fields = Some(|node| format!("{node:?}"));
        self
    }
}

/// Makes a call to [`Scenario::showing_fields`] compile for a node without `Debug`. Graded tests
/// import this because a learner may have removed the `derive`.
pub trait WithoutDebug: Sized {
    /// Does nothing.
    fn showing_fields(self) -> Self {
        self
    }
}

impl<N: Node> WithoutDebug for Scenario<N> {}
