//! The messages, timers and operations of all nodes.

use crate::call::{Call, CallId, Reply};
use crate::trap::{Calls, Fault, Trap};
use node::Addr;
use serde::{Deserialize, Serialize};
use services::Result;
use services::shop::{Answer, Request};
use std::panic::Location;

/// A call on its way.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Envelope {
    pub id: CallId,
    pub call: Call,
    /// The number of the buyer's request whose task has made the call.
    pub request: Option<u64>,
    /// The fault that a script injects into this call.
    pub fault: Option<Fault>,
    /// The line of the shop's code that has made the call.
    #[serde(skip)]
    pub at: Option<&'static Location<'static>>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// From a process to a service's front, or from there to a replica.
    Call(Envelope),
    /// The result of a call, on its way back to the caller.
    Return(CallId, Result<Reply>),
    /// From a replica to the front: the replica has not accepted the call. It may know the leader.
    NotLeader(CallId, Option<Addr>),
    /// From a node to itself, for the history and the trace: the call has taken effect. Replicas
    /// repeat it.
    Effect(CallId, Reply),
    /// From a process to itself, for the trace: the call fails with `Unknown`.
    GaveUp(CallId),
    /// From the balancer to a shop, with the number of the request.
    Request(u64, Request),
    /// A shop's answer to the balancer, with the number of the request.
    Answer(u64, Answer),
    /// The labs' own messages.
    Raft(dist_raft::Msg),
    Commit(dist_commit::Msg),
    Lock(dist_lock::Msg),
    Log(dist_message_log::Msg),
    Ring(hash_ring::Msg),
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// A process moves tokio's clock, or the balancer asks the registry.
    Tick,
    /// The answer to this call has not come in time.
    Timeout(CallId),
    /// This call, or its answer, has waited long enough.
    Delayed(CallId),
    /// The front of the store or of the log sends this call to the next replica.
    Redirect(CallId),
    /// A service under load has finished the first call in its queue.
    Served,
    /// The labs' own timers.
    Raft(dist_raft::Timer),
    Commit(dist_commit::Timer),
    Lock(dist_lock::Timer),
    Log(dist_message_log::Timer),
    Ring(hash_ring::Timer),
}

/// What a test asks of a node.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Op {
    /// A buyer's request, to a shop or to the balancer.
    Ask(Request),
    /// The shop prepares for a planned stop.
    Leave,
    /// The shop sets a trap for its own calls. See [`crate::Run::arm`].
    Arm(Calls, Trap),
    /// The tester calls a service. See [`crate::Run::call`].
    Call(Call),
}

/// The answer to an [`Op`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Ret {
    /// The shop's answer.
    Answer(Answer),
    /// The balancer doesn't know of any passing shop.
    NoShop,
    /// `Shop::leave` has returned.
    Left,
    /// The trap is set.
    Armed,
    /// The result of the tester's call.
    Returned(Result<Reply>),
}
