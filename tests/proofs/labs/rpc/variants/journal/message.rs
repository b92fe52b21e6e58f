//! The protocol.

use serde::{Deserialize, Serialize};

/// What the client and the server send each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[allow(missing_docs)]
pub enum Msg {
    Request { id: u64, amount: u64, done_below: u64 },
    Reply { id: u64, total: u64 },
}

/// The names of the timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[allow(missing_docs)]
pub enum Timer {
    Wake,
}
