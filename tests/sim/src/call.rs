//! [`Call`]: one operation of one client, from its start to its answer.

use crate::time::SimTime;
use node::{Addr, OpId};

/// The invariant that [`crate::Scenario::must_answer`] checks.
pub(crate) const EVERY_OPERATION_ANSWERED: &str = "the kit: every operation is answered";

/// The bit of [`Call::process`] that marks a call of [`crate::Script::independent_op`].
pub(crate) const INDEPENDENT: u64 = 1 << 33;

/// One operation of one client. An operation that has no answer, because its node crashed or its client gave up, stays open
/// forever: it may have taken effect, or may still take effect.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Call<O, R> {
    /// The operation's id.
    pub id: OpId,
    /// The sequential process that asked. A client goes on under a new number after a call that
    /// was never answered.
    pub process: u64,
    /// The scenario's client, by its index; `None` for an operation of a script.
    pub client: Option<u32>,
    /// If this call is a retry, the first try of its operation.
    pub retry_of: Option<OpId>,
    /// The node that was asked.
    pub node: Addr,
    /// What was asked.
    pub op: O,
    /// When the call began.
    pub asked: SimTime,
    /// The position of the call's start among all starts and answers of the run. Times may be equal, but positions never
    /// are.
    pub asked_order: u64,
    /// The answers with their times and positions in the order. A watch has many.
    pub rets: Vec<Ret<R>>,
    /// True if the last answer has come.
    pub done: bool,
    /// True if the client no longer waits: it gave up, or the node crashed.
    pub gone: bool,
}

/// One answer of a [`Call`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Ret<R> {
    /// The answer's value.
    pub value: R,
    /// When the answer came.
    pub at: SimTime,
    /// The position of the answer among all starts and answers of the run.
    pub order: u64,
}

impl<O, R> Call<O, R> {
    /// The last answer, if it has come.
    pub fn answer(&self) -> Option<&R> {
        if self.done {
            self.rets.last().map(|ret| &ret.value)
        } else {
            None
        }
    }

    /// When the last answer came; `None` is infinity.
    pub fn answered(&self) -> Option<SimTime> {
        if self.done {
            self.rets.last().map(|ret| ret.at)
        } else {
            None
        }
    }
}
