//! [`Recording`]: what a lab knows about a run when it draws the trace itself.

use crate::call::Call;
use crate::check::Violation;
use node::Node;
use std::collections::BTreeMap;

/// The values behind the events of a trace. See [`crate::Scenario::draw`].
#[non_exhaustive]
pub struct Recording<'a, N: Node> {
    /// The messages that are not [dull](crate::Show::dull), by their ids in the trace.
    #[deprecated(note = "use `Recording::message`")]
    pub messages: &'a BTreeMap<u64, N::Msg>,
    /// The clients' calls. A call's index is its id in the trace.
    pub calls: &'a [Call<N::Op, N::Ret>],
    /// The broken invariant, if there is one.
    pub violation: Option<&'a Violation>,
    /// False if the reader wants the whole run.
    pub focused: bool,
    /// If set, the trace must keep all that a reader may ask for, and mark what it [has chosen](crate::trace::Detail::chosen).
    pub detailed: bool,
}

impl<'a, N: Node> Recording<'a, N> {
    /// The message with this id in the trace, unless it is [dull](crate::Show::dull).
    #[expect(deprecated)]
    pub fn message(&self, id: u64) -> Option<&'a N::Msg> {
        self.messages.get(&id)
    }
}

/// Where a reader takes over a replay, and what the reader chooses there.
#[derive(Clone, Debug)]
pub struct Takeover {
    /// The number of the trace's events that happen as they did.
    pub after: usize,
    /// Each is a number among the [offers](crate::trace::Trace::offers) of its moment, from 1.
    pub choices: Vec<usize>,
}
