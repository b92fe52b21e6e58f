//! Accounts, and what a transaction does with them. Given.

use crate::begun::Begun;
use crate::names::{Account, Gid};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// What a statement does with one account.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// Reads the balance that was committed last (SQL: `select`). It takes no lock.
    Read,
    /// Reads the balance. From stage 4 on, no other transaction can change the account until this one
    /// has ended (SQL: `select … for share`). Before, it is the same as `Read`.
    Share,
    /// Adds this amount to the balance; a negative one is withdrawn. With 0 it changes nothing and
    /// locks the account all the same (SQL: `select … for update`).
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

    /// The balance after this action on an account with this `balance`; `None` is no account.
    ///
    /// # Errors
    /// A balance is never negative, only an account that exists can be read or changed, and only one
    /// that does not exist can be opened.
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
    /// Another transaction holds the lock, and no transaction waits here (55P03; stages 1 to 3).
    Locked,
    /// The transaction waited for a lock and gave up (40P01; stage 4).
    Deadlock,
    /// A transaction with this identifier is prepared here already (42710). That one has not ended.
    InUse,
    /// An earlier part of the transaction's work is gone: the participant has restarted since, or
    /// the transaction has ended there. From stage 3 on, a bank also refuses to begin a transaction
    /// after 1,000 newer ones of the same coordinator.
    Lost,
    /// A database refused it with this SQLSTATE (stage 5).
    Database(String),
}

/// An account as a statement left it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Row {
    /// The account.
    pub account: Account,
    /// Its balance; `None` if it was closed.
    pub balance: Option<i64>,
    /// The committed transaction that changed the account last, before this statement's own
    /// transaction (as PostgreSQL's `xmin`); `None` for an account that has not changed since the
    /// participant's first start.
    pub writer: Option<Gid>,
}

/// Committed balances.
// The hash includes `begun`, because the explorer tells states apart by their hashes.
#[allow(clippy::derived_hash_with_manual_eq)]
#[derive(Clone, Eq, Hash, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Accounts {
    balances: BTreeMap<Account, (i64, Option<Gid>)>,
    /// Only for the given handlers. It is here because a recovery replays its log through
    /// [`Accounts::commit`], and so remembers these commits, whatever the log's format is.
    #[serde(skip)]
    pub(crate) begun: Begun,
}

/// Compares the balances and their writers, so accounts equal their copy in a checkpoint.
impl PartialEq for Accounts {
    fn eq(&self, other: &Self) -> bool {
        self.balances == other.balances
    }
}

impl fmt::Debug for Accounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Accounts").field(&self.balances).finish()
    }
}

impl Accounts {
    /// Accounts as they are at a participant's first start.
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

    /// Whether an account names `gid` as its last writer: then it was committed here. If none does, it
    /// may have been committed all the same, and others have changed its accounts since.
    pub fn has_writer(&self, gid: Gid) -> bool {
        self.balances
            .values()
            .any(|(_, writer)| *writer == Some(gid))
    }

    /// Sets the committed balance, as `writer` left it; `None` closes the account.
    pub fn commit(&mut self, account: &Account, balance: Option<i64>, writer: Gid) {
        self.begun.insert(writer);
        match balance {
            Some(balance) => self
                .balances
                .insert(account.clone(), (balance, Some(writer))),
            None => self.balances.remove(account),
        };
    }

    /// All accounts, by name.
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
