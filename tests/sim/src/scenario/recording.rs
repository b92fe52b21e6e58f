//! Types for customizing a traced run: [`Recording`] for a lab that draws its own traces, and
//! [`Takeover`] for a reader who changes how a replay ends.

use crate::call::Call;
use crate::check::Violation;
use node::Node;
use std::collections::BTreeMap;

/// The typed values that a trace's events refer to. A scenario's `draw` function receives this.
#[non_exhaustive]
pub struct Recording<'a, N: Node> {
    /// The messages that aren't [dull](crate::Show::dull), by their IDs in the trace.
    pub(crate) messages: &'a BTreeMap<u64, N::Msg>,
    /// The clients' calls. A call's index is its ID in the trace.
    pub calls: &'a [Call<N::Op, N::Ret>],
    /// The broken invariant, if there is one.
    pub violation: Option<&'a Violation>,
    /// The scenario's `focused` flag. It's true in a judge's run,
    /// unless the entire run is wanted.
    pub focused: bool,
    /// If set, the trace has to keep everything that a reader may ask for, and mark the important
    /// events as [chosen](crate::trace::Detail::chosen).
    pub detailed: bool,
}

impl<'a, N: Node> Recording<'a, N> {
    /// Returns the message with this ID in the trace, unless it is [dull](crate::Show::dull).
    pub fn message(&self, id: u64) -> Option<&'a N::Msg> {
        self.messages.get(&id)
    }
}

/// The point at which a reader takes over a replay, and their choices from there on.
#[derive(Clone, Debug)]
pub struct Takeover {
    /// How many of the trace's events are replayed unchanged.
    pub after: usize,
    /// Each choice is a position, starting at 1, in the [offers](crate::trace::Trace::offers) that
    /// are available at that point.
    pub choices: Vec<usize>,
}
