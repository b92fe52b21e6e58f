//! Closing Time: tellers without logs move money between rows, and audit all rows while the bank stays open.

mod nodes;
mod words;

pub use nodes::{Oracle, Rows, Store};

use super::checked;
use node::{Addr, Ctx, Node};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A lock expires after this time on its store's clock, or earlier if the store restarts. It stays in its row even then.
pub const LOCK_TTL: Duration = Duration::from_millis(100);
/// The first version of every row.
pub const OPENING: Version = Version {
    at: 0,
    balance: 100,
    transfer: 0,
};

/// The number of an account, and of its row.
pub type Account = u32;
/// The name of one transfer or audit, which is never 0. All its tries have the same name.
pub type Id = u32;
/// A number from the [`Oracle`], at least 1. It orders events, and measures no time.
pub type Timestamp = u64;

/// What every teller knows from the start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    /// The accounts have the numbers from 0 up to, but not including, this one.
    pub accounts: Account,
    /// Each row is at one [`Store`].
    pub stores: Vec<Addr>,
    /// The [`Oracle`].
    pub oracle: Addr,
}

impl Config {
    /// The node that answers this request: the store of its account, or else the oracle.
    pub fn receiver(&self, request: &Msg) -> Addr {
        match request {
            Msg::Read { account, .. } | Msg::Write { account, .. } => {
                self.stores[*account as usize % self.stores.len()]
            }
            _ => self.oracle,
        }
    }
}

/// Moves money between two different accounts. A balance may become negative, so no transfer is refused.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Transfer {
    /// Its name.
    pub id: Id,
    /// The account that pays.
    pub from: Account,
    /// The account that receives.
    pub to: Account,
    /// At least 1.
    pub amount: i64,
}

impl Transfer {
    /// What this transfer adds to the balance of an account.
    pub fn change_of(&self, account: Account) -> i64 {
        match account {
            _ if account == self.from => -self.amount,
            _ if account == self.to => self.amount,
            _ => 0,
        }
    }
}

/// What a client asks a teller.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Op {
    /// Makes a transfer, once for all tries. If its client leaves without an answer, it happens completely or not at all.
    Pay(Transfer),
    /// Reads all balances as of one moment.
    Audit(Id),
}

/// What the teller answers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Ret {
    /// Every audit that begins from now on includes the transfer.
    Paid,
    /// The balance of account 0, of account 1, and so on.
    Balances(Vec<i64>),
    /// The client retries at the next teller. This promises nothing.
    TryAgain,
}

/// A balance, as one transfer has left it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Version {
    /// The commit timestamp.
    pub at: Timestamp,
    /// The balance of the row's previous version, changed by the transfer.
    pub balance: i64,
    /// A row may have only one version for each transfer. The judge checks that, but the store does not.
    pub transfer: Id,
}

/// A note in a row for the other tellers. The store keeps it, and does not enforce it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Lock {
    /// The transfer that wants to change the row.
    pub transfer: Transfer,
    /// Any number, such as the timestamp at which this attempt began.
    pub start: Timestamp,
}

/// The version that a read looks for. If several fit, it finds the one that was added last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Find {
    /// A version whose timestamp is at most this one. There is always one.
    At(Timestamp),
    /// The version of this transfer.
    Of(Id),
}

/// A row at the moment of a read. Only `found` depends on the read's [`Find`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Row {
    /// The row's account.
    pub account: Account,
    /// The number of successful writes to this row.
    pub revision: u64,
    /// The balance of the version that was added last.
    pub balance: i64,
    /// The version that the read has looked for.
    pub found: Option<Version>,
    /// The row's lock, also if it has expired.
    pub lock: Option<Lock>,
    /// Whether there is a lock, and it has expired.
    pub expired: bool,
}

/// What a write does, whichever lock the row has. Each raises the row's revision by 1, even if nothing else changes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Change {
    /// Sets or replaces the lock, and starts its [`LOCK_TTL`].
    Lock(Lock),
    /// Removes the lock.
    Unlock,
    /// Adds a version forever, and removes the lock.
    Commit(Version),
}

/// Names a request, and returns in its reply. A trace shows `t2_7` for tag 7 after the teller's second start.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Tag(u32, u64);

/// A teller's source of tags.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Tags(Tag);

impl Tags {
    /// Counts this start in a file, which is the only one that a teller may have. Call it once, in `boot`.
    pub fn boot<N: Node>(cx: &mut Ctx<'_, N>) -> Tags {
        let starts = checked::load(&cx.disk(), "starts").unwrap_or(0u32) + 1;
        checked::save(&mut cx.disk(), "starts", &starts);
        cx.disk().sync("starts");
        Tags(Tag(starts, 0))
    }

    /// A tag that this teller has never used, not even before a restart.
    pub fn fresh(&mut self) -> Tag {
        self.0.1 += 1;
        self.0
    }
}

/// All messages on the network. The stores and the oracle remember no tags, so they treat each copy of a request as a new request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Msg {
    /// Asks the oracle for a timestamp.
    Now(Tag),
    /// Answers `Now`, with a timestamp above all that the oracle has handed out before.
    Time(Tag, Timestamp),
    /// Reads a row, also a locked one.
    Read {
        /// The request's name.
        tag: Tag,
        /// The row.
        account: Account,
        /// The version to look for.
        find: Find,
    },
    /// Answers `Read`.
    Row(Tag, Row),
    /// Changes a row, on one condition.
    Write {
        /// The request's name.
        tag: Tag,
        /// The row.
        account: Account,
        /// The row must have exactly this revision.
        if_revision: u64,
        /// What happens then.
        change: Change,
    },
    /// Answers `Write`: the change is on the store's disk, as revision `if_revision + 1`.
    Written(Tag),
    /// Answers `Write`: the row has another revision, perhaps because a copy of this very write has succeeded.
    Conflict(Tag),
}

impl Msg {
    /// The tag of this request or reply.
    pub fn tag(&self) -> Tag {
        match *self {
            Msg::Now(tag) | Msg::Read { tag, .. } | Msg::Write { tag, .. } => tag,
            Msg::Time(tag, _) | Msg::Row(tag, _) | Msg::Written(tag) | Msg::Conflict(tag) => tag,
        }
    }
}
