//! The small types that all other files use. Given.

use node::Addr;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

/// The name of an account, such as `alice`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub struct Account(Arc<str>);

impl Account {
    /// The name as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}
impl From<&str> for Account {
    fn from(name: &str) -> Self {
        Account(name.into())
    }
}
impl From<String> for Account {
    fn from(name: String) -> Self {
        Account(name.into())
    }
}
impl From<Account> for String {
    fn from(account: Account) -> Self {
        account.0.to_string()
    }
}
impl fmt::Display for Account {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
impl fmt::Debug for Account {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The global identifier of a transaction. Of two transactions of one coordinator, the one that began
/// earlier has the smaller identifier.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Gid {
    /// Which start of the coordinator this was.
    pub epoch: u32,
    /// The transaction's number within the epoch, from 1.
    pub seq: u32,
    /// The coordinator, which knows the outcome.
    pub coordinator: Addr,
}

impl fmt::Display for Gid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}@{}", self.epoch, self.seq, self.coordinator)
    }
}
impl fmt::Debug for Gid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// How a transaction ends, everywhere.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Decision {
    /// All its changes take effect.
    Commit,
    /// None of its changes takes effect.
    Abort,
}

/// What a participant answers when it is asked to prepare.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Vote {
    /// It can commit, whatever happens, and waits for the decision.
    Yes,
    /// It cannot commit. The transaction has ended there, and it needs no further message about it.
    No,
    /// It has changed nothing, so both decisions suit it. The transaction has ended there, and it
    /// needs no further message about it (stage 4).
    ReadOnly,
}

/// What a coordinator says of a transaction.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Outcome {
    /// There is no decision yet.
    InProgress,
    /// It was committed.
    Committed,
    /// It was aborted, or never began, or it was committed and had only read.
    Aborted,
    /// It ended so long ago that the coordinator no longer knows how, or it belongs to another
    /// coordinator.
    Unknown,
}

/// Committed transactions that every participant has acknowledged. No participant asks about them any
/// more; a client that lost its connection during the commit may.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Past {
    /// The newest ones.
    pub committed: BTreeSet<Gid>,
    /// The largest one that is no longer in `committed`, because there were too many.
    pub dropped: Option<Gid>,
}

impl Past {
    /// Adds a transaction, and keeps the newest `keep`.
    pub fn add(&mut self, gid: Gid, keep: usize) {
        self.committed.insert(gid);
        while self.committed.len() > keep {
            let oldest = self.committed.pop_first();
            self.dropped = self.dropped.max(oldest);
        }
    }
}
