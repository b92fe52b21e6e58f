//! The record of a client's request and its responses. Checkers read these through
//! [`Step::calls`](crate::Step::calls).

use crate::time::SimTime;
use node::{Addr, OpId};

/// The invariant that [`crate::Scenario::must_answer`] checks.
pub(crate) const EVERY_OPERATION_ANSWERED: &str = "the kit: every operation is answered";

/// The bit of [`Call::process`] that marks a call made with [`crate::Script::independent_op`].
pub(crate) const INDEPENDENT: u64 = 1 << 33;

/// One request from a client to a node, along with the responses so far.
///
/// If the node crashes or the client gives up, the call stays open forever. Its operation may have
/// taken effect, or may still take effect later.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Call<O, R> {
    /// The operation's ID.
    pub id: OpId,
    /// The sequential process that made the call. After a call that was never answered, a client
    /// continues under a new process number.
    pub process: u64,
    /// The client's index in the scenario, or `None` if a script or an interactive diagram made the
    /// call.
    pub client: Option<u32>,
    /// If one of the scenario's clients is retrying, the first try of its operation. It's `None`
    /// for a script's retries.
    pub retry_of: Option<OpId>,
    /// The node that the request went to.
    pub node: Addr,
    /// The requested operation.
    pub op: O,
    /// When the call started.
    pub asked: SimTime,
    /// The request's position among all the requests and responses of the run. Unlike times,
    /// positions are never equal.
    pub asked_order: u64,
    /// The responses so far. A streaming operation, such as a watch, has several.
    pub rets: Vec<Ret<R>>,
    /// Whether the final response has arrived.
    pub done: bool,
    /// Whether the client has stopped waiting, because it gave up or the node crashed.
    pub gone: bool,
}

/// One response to a [`Call`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Ret<R> {
    /// What the node returned.
    pub value: R,
    /// When the response arrived.
    pub at: SimTime,
    /// The response's position among all the requests and responses of the run.
    pub order: u64,
}

impl<O, R> Call<O, R> {
    /// Returns the final response, if it has arrived.
    pub fn answer(&self) -> Option<&R> {
        if self.done {
            self.rets.last().map(|ret| &ret.value)
        } else {
            None
        }
    }

    /// Returns when the final response arrived, or `None` if the call is still open.
    pub fn answered(&self) -> Option<SimTime> {
        if self.done {
            self.rets.last().map(|ret| ret.at)
        } else {
            None
        }
    }
}
