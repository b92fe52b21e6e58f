//! Represents calls to the six service traits, and their results, as values that fit in a message.

use crate::address::Service;
use node::{Addr, OpId};
use serde::{Deserialize, Serialize};
use services::{Account, Cached, Instance, Mode, Offset, Posted, Receipt, Record, Token, Transfer};
use std::time::Duration;

/// A call to a service. See the trait method of the same name for what it does.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[allow(missing_docs)]
#[rustfmt::skip]
pub enum Call {
    Get { key: String },
    Put { key: String, value: String },
    Swap { key: String, from: Option<String>, to: String },
    Post { key: String, transfer: Transfer },
    Void { key: String },
    Receipt { key: String },
    Open { account: Account, balance: u32 },
    Balance { account: Account },
    Acquire { name: String, owner: String, ttl: Duration },
    Renew { name: String, token: Token, ttl: Duration },
    Release { name: String, token: Token },
    Publish { key: String, value: String },
    Fetch { from: Offset },
    CacheGet { key: String },
    CachePut { key: String, value: String, ttl: Duration, mode: Mode },
    CacheDelete { key: String },
    Register { instance: Instance, ttl: Duration },
    Beat { id: String },
    Deregister { id: String },
    Passing { service: String },
}

/// The result of a [`Call`] that has succeeded.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Reply {
    /// Returned by a method that returns `()`, except `publish`.
    Done,
    /// Returned by a method that returns `bool`.
    Whether(bool),
    /// Returned by [`Call::Get`].
    Value(Option<String>),
    /// Returned by [`Call::Post`].
    Posted(Posted),
    /// Returned by [`Call::Void`] and [`Call::Receipt`].
    Receipt(Option<Receipt>),
    /// Returned by [`Call::Balance`].
    Balance(Option<u64>),
    /// Returned by [`Call::Acquire`].
    Token(Option<Token>),
    /// Returned by [`Call::Publish`].
    Published(Offset),
    /// Returned by [`Call::Fetch`].
    Records(Vec<Record>),
    /// Returned by [`Call::CacheGet`].
    Cached(Option<Cached>),
    /// Returned by [`Call::Passing`].
    Instances(Vec<Instance>),
}

impl Call {
    /// The service that is called.
    pub fn service(&self) -> Service {
        use Call::*;
        match self {
            Get { .. } | Put { .. } | Swap { .. } => Service::Store,
            Post { .. } | Void { .. } | Receipt { .. } | Open { .. } | Balance { .. } => {
                Service::Ledger
            }
            Acquire { .. } | Renew { .. } | Release { .. } => Service::Locks,
            Publish { .. } | Fetch { .. } => Service::Log,
            CacheGet { .. } | CachePut { .. } | CacheDelete { .. } => Service::Cache,
            Register { .. } | Beat { .. } | Deregister { .. } | Passing { .. } => Service::Registry,
        }
    }

    /// Whether the call can change something.
    pub fn writes(&self) -> bool {
        use Call::*;
        !matches!(
            self,
            Get { .. }
                | Receipt { .. }
                | Balance { .. }
                | Fetch { .. }
                | CacheGet { .. }
                | Passing { .. }
        )
    }

    /// The key, name or ID that the call is about. It is empty for [`Call::Fetch`].
    pub fn key(&self) -> &str {
        use Call::*;
        match self {
            Get { key } | Put { key, .. } | Swap { key, .. } | Publish { key, .. } => key,
            Post { key, .. } | Void { key } | Receipt { key } => key,
            CacheGet { key } | CachePut { key, .. } | CacheDelete { key } => key,
            Open { account, .. } | Balance { account } => &account.name,
            Acquire { name, .. } | Renew { name, .. } | Release { name, .. } => name,
            Register { instance, .. } => &instance.id,
            Beat { id } | Deregister { id } => id,
            Passing { service } => service,
            Fetch { .. } => "",
        }
    }

    /// The value that the call wants to store or to publish.
    pub fn value(&self) -> Option<&str> {
        use Call::*;
        match self {
            Put { value, .. } | Publish { value, .. } | CachePut { value, .. } => Some(value),
            Swap { to, .. } => Some(to),
            _ => None,
        }
    }
}

/// Identifies a call within a run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct CallId(pub(crate) u64);

impl CallId {
    /// Returns the ID just before a process's first call. `life` is how many times the process has
    /// started.
    pub(crate) fn first(process: Addr, life: u16) -> CallId {
        CallId(u64::from(process.0) << 48 | u64::from(life) << 32)
    }

    /// Moves on to the next ID, and returns it.
    pub(crate) fn advance(&mut self) -> CallId {
        self.0 += 1;
        *self
    }

    /// The process that has made the call.
    pub(crate) fn caller(self) -> Addr {
        Addr((self.0 >> 48) as u32)
    }
}

/// Lets `Violation::about` refer to a call, which the trace then shows.
impl From<CallId> for OpId {
    fn from(id: CallId) -> OpId {
        OpId::inner(id.0)
    }
}
