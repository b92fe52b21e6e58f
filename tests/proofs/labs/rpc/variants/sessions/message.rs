//! The protocol.

use serde::{Deserialize, Serialize};

/// What the client and the server send each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[allow(missing_docs)]
pub enum Msg {
    Request { session: u64, id: u64, amount: u64, newest: u64, waiting: Vec<u64> },
    Reply { session: u64, id: u64, total: u64 },
}

/// The names of the timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[allow(missing_docs)]
pub enum Timer {
    Retry { id: u64, attempts: u32 },
    Deadline(u64),
}
