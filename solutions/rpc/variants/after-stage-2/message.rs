//! Your protocol. Change these types as you like: the tests never look inside a message or a timer.

use serde::{Deserialize, Serialize};

/// What the client and the server send each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// From the client: add this amount.
    Request {
        /// The same in every attempt of one call.
        id: u64,
        /// What to add.
        amount: u64,
        /// The oldest call that this client is still waiting for. It never retries an older one.
        oldest: u64,
    },
    /// From the server: the total after the addition.
    Reply {
        /// The call that is answered.
        id: u64,
        /// The total right after the server executed the call.
        total: u64,
    },
}

/// The names of the timers. Setting a timer that is already running restarts it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// The client has waited long enough for the reply to this call.
    Retry(u64),
}
