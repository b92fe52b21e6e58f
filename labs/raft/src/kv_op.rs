//! The requests of the key-value store's clients, and the answers. Given.

use crate::entry::Index;
use crate::op::{Change, Refusal};
use crate::view::View;
use node::Addr;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// The name of a client. Each client chooses its own, and no name is ever used again.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ClientId(pub u64);

/// A request of a client to one server.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum KvOp {
    /// Changes a value exactly once. A client that gets no answer sends the write again with the
    /// same numbers, to any server (§8, thesis §6.3).
    Write(Write),
    /// Reads the value of a key, as it was at some moment between the request and the answer.
    Read {
        /// The key.
        key: String,
    },
    /// Changes the members of the cluster.
    Change(Change),
    /// Hands over the leadership to this server.
    Transfer(Addr),
}

/// A change of one value, with the number that identifies it. This is the content of a command.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Write {
    /// The client.
    pub client: ClientId,
    /// The number of the write: 1 for the client's first write, 2 for the next, and so on. A client
    /// has only one write under way at a time.
    pub seq: u64,
    /// The change.
    pub update: Update,
}

/// For traces and messages, such as `x += "b" (client 7, write 2)`.
impl fmt::Display for Write {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.update {
            Update::Put { key, value } => write!(f, "{key} = {value:?}"),
            Update::Append { key, text } => write!(f, "{key} += {text:?}"),
            Update::Swap { key, from, to } => write!(f, "{key}: {from:?} to {to:?}"),
            Update::Delete { key } => write!(f, "delete {key}"),
        }?;
        write!(f, " (client {}, write {})", self.client.0, self.seq)
    }
}

/// A change of one value.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Update {
    /// Sets the value.
    Put {
        /// The key.
        key: String,
        /// The new value.
        value: String,
    },
    /// Appends a text to the value. Without a value, the text becomes the value.
    Append {
        /// The key.
        key: String,
        /// The text.
        text: String,
    },
    /// Sets the value to `to` if it is `from`.
    Swap {
        /// The key.
        key: String,
        /// The expected value; `None` if there must be no value.
        from: Option<String>,
        /// The new value.
        to: String,
    },
    /// Deletes the value.
    Delete {
        /// The key.
        key: String,
    },
}

/// An answer to a client.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum KvRet {
    /// The write was applied, now or when it was sent before. This is the value from before it. (A
    /// swap took effect if this is its `from`.)
    Done(Option<String>),
    /// A later write of this client was already applied, so no client waits for this answer any
    /// more.
    OldWrite,
    /// The value of the key.
    Value(Option<String>),
    /// This server is not the leader, or no longer the leader. It is not known whether the write or
    /// the change takes effect. Send it again with the same numbers.
    NotLeader {
        /// The server that may be the leader.
        hint: Option<Addr>,
    },
    /// The members are changed.
    Changed,
    /// This server has stepped down. The target usually leads next, but it can lose the election.
    Transferred,
    /// The change or the transfer was refused.
    Refused(Refusal),
}

/// What tests and traces see of a server of the store.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct KvView {
    /// The view of its Raft.
    #[serde(flatten)]
    pub raft: View,
    /// The index of the last entry whose effect is in `store` and `sessions`.
    pub applied: Index,
    /// The values.
    pub store: BTreeMap<String, String>,
    /// For each client, the number of its last write that was applied here.
    pub sessions: BTreeMap<u64, u64>,
}

impl AsRef<View> for KvView {
    fn as_ref(&self) -> &View {
        &self.raft
    }
}
