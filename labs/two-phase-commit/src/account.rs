//! Accounts, and what a transaction can do with them. Provided.

use crate::begun::Begun;
use crate::names::{Account, Gid};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// What a statement does with one account.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// Reads the latest committed balance without taking a lock (`select` in SQL).
    Read,
    /// Reads the balance. From stage 4 on, no other transaction can change the account until this
    /// one has ended (`select … for share` in SQL). In earlier stages, it's the same as `Read`.
    Share,
    /// Adds this amount to the balance, so a negative amount is a withdrawal. Adding 0 doesn't
    /// change the balance but still locks the account (`select … for update` in SQL).
    Add(i64),
    /// Sets the balance.
    Set(i64),
    /// Opens an account with this balance.
    Open(i64),
    /// Closes the account.
    Close,
}

impl Action {
    /// Whether it changes the account.
    pub fn writes(self) -> bool {
        !matches!(self, Action::Read | Action::Share)
    }

    /// Returns the balance after this action is applied to an account with this `balance`. `None`
    /// means that the account doesn't exist.
    ///
    /// # Errors
    /// Fails if the balance would become negative or overflow, if the action reads or changes an
    /// account that doesn't exist, or if it opens one that already exists.
    pub fn apply(self, balance: Option<i64>) -> Result<Option<i64>, Refused> {
        let after = match (self, balance) {
            (Action::Open(_), Some(_)) => return Err(Refused::Exists),
            (Action::Open(new), None) => new,
            (_, None) => return Err(Refused::NoAccount),
            (Action::Read | Action::Share, Some(old)) => return Ok(Some(old)),
            (Action::Close, Some(_)) => return Ok(None),
            (Action::Set(new), Some(_)) => new,
            (Action::Add(amount), Some(old)) => {
                old.checked_add(amount).ok_or(Refused::OutOfRange)?
            }
        };
        match after {
            0.. => Ok(Some(after)),
            _ => Err(Refused::Overdrawn),
        }
    }
}

/// One step of a transaction's work at one participant.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Statement {
    /// The account.
    pub account: Account,
    /// What happens to it.
    pub action: Action,
}

/// Why a participant did not carry out a statement. The transaction has ended there.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Refused {
    /// The balance would be negative (SQLSTATE 23514).
    Overdrawn,
    /// There is no such account.
    NoAccount,
    /// The account exists already (23505).
    Exists,
    /// The balance would not fit into 64 bits (22003).
    OutOfRange,
    /// Another transaction holds the lock, and this bank doesn't let transactions wait (55P03;
    /// stages 1 to 3).
    Locked,
    /// The transaction waited for a lock and gave up (40P01; stage 4).
    Deadlock,
    /// A transaction with this ID is already prepared here (42710). The prepared transaction hasn't
    /// ended.
    InUse,
    /// An earlier part of the transaction's work is gone, because the participant restarted or the
    /// transaction ended there. From stage 3 on, a bank also refuses to start a transaction once it
    /// has seen 1,000 newer ones from the same coordinator.
    Lost,
    /// A database rejected the statement with this SQLSTATE (stage 5).
    Database(String),
}

/// The state of an account after a statement.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Row {
    /// The account.
    pub account: Account,
    /// Its balance; `None` if it was closed.
    pub balance: Option<i64>,
    /// The last committed transaction that changed the account before this statement's own
    /// transaction, like PostgreSQL's `xmin`. It's `None` if the account hasn't changed since the
    /// participant first started.
    pub writer: Option<Gid>,
}

/// Committed balances.
#[derive(Clone, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Accounts {
    balances: BTreeMap<Account, (i64, Option<Gid>)>,
    /// Only the handlers of the guided route use this.
    #[serde(skip)]
    pub(crate) begun: Begun,
}

impl fmt::Debug for Accounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Accounts").field(&self.balances).finish()
    }
}

impl Accounts {
    /// The accounts that a participant has when it first starts.
    pub fn new(initial: &[(Account, i64)]) -> Self {
        let all = initial.iter().cloned();
        Accounts {
            balances: all.map(|(name, balance)| (name, (balance, None))).collect(),
            begun: Begun::default(),
        }
    }

    /// The committed balance; `None` if there is no such account.
    pub fn balance(&self, account: &Account) -> Option<i64> {
        self.balances.get(account).map(|(balance, _)| *balance)
    }

    /// The committed transaction that changed the account last.
    pub fn writer(&self, account: &Account) -> Option<Gid> {
        self.balances.get(account).and_then(|(_, writer)| *writer)
    }

    /// Whether `gid` is the last writer of some account. If it is, `gid` was committed here. If it
    /// isn't, `gid` may still have been committed, because other transactions may have changed its
    /// accounts since.
    pub fn has_writer(&self, gid: Gid) -> bool {
        self.balances
            .values()
            .any(|(_, writer)| *writer == Some(gid))
    }

    /// Sets the committed balance to what `writer` wrote. `None` closes the account.
    pub fn commit(&mut self, account: &Account, balance: Option<i64>, writer: Gid) {
        self.begun.note_commit(writer, self.writer(account));
        match balance {
            Some(balance) => self
                .balances
                .insert(account.clone(), (balance, Some(writer))),
            None => self.balances.remove(account),
        };
    }

    /// All accounts, sorted by name.
    pub fn rows(&self) -> impl Iterator<Item = Row> {
        self.balances
            .iter()
            .map(|(account, (balance, writer))| Row {
                account: account.clone(),
                balance: Some(*balance),
                writer: *writer,
            })
    }
}
