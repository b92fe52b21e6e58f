//! Stage 4: making each client write take effect only once (§8, thesis §6.3).

use crate::kv_op::ClientId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What is stored about one client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Session {
    /// The number of the client's last applied write.
    pub seq: u64,
    /// The reply to that write.
    pub answer: Option<String>,
}

/// What the table knows about a write.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Known {
    /// The write hasn't been applied yet.
    New,
    /// The write was applied, and this was the reply.
    Done(Option<String>),
    /// A later write from the same client was applied, so this one must never be applied now.
    Old,
}

/// The session table. It's part of the state machine, so it's the same on every server, and every
/// snapshot contains it.
///
/// It keeps one reply for every client that has ever written, no matter how many there are. If it
/// forgot a client, that client's repeated write would be applied again.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Sessions {
    by_client: BTreeMap<ClientId, Session>,
}

impl Sessions {
    /// **Task 4.1** (recognize a repeated write, §8, thesis §6.3): returns what the table knows
    /// about write number `seq` from `client`.
    ///
    /// A client's numbers increase with each write. The table may never see some of them, because a
    /// client can give up on a lost write. A client has only one write in flight at a time, so
    /// it's never waiting for the reply to an earlier one.
    pub fn look_up(&self, client: ClientId, seq: u64) -> Known {
        todo!("task 4.1")
    }

    /// Stores write number `seq` as the last write from `client`, along with its reply. Provided.
    pub fn record(&mut self, client: ClientId, seq: u64, answer: Option<String>) {
        self.by_client.insert(client, Session { seq, answer });
    }

    /// For each client, the number of its last write. Provided.
    pub fn view(&self) -> BTreeMap<u64, u64> {
        let all = self.by_client.iter();
        all.map(|(client, session)| (client.0, session.seq))
            .collect()
    }
}
