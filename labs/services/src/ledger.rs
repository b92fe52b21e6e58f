//! The ledger: two banks behind the coordinator of the two-phase commit lab. A bank is that lab's participant, or PostgreSQL.

use crate::{Result, async_trait};
use serde::{Deserialize, Serialize};

/// One of the two banks.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Bank {
    /// The bank that has the buyers' accounts.
    Buyers,
    /// The bank that has the shop's accounts, and the receipts.
    Shop,
}

/// An account. The same name at the other bank is another account.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Account {
    /// The bank that has the account.
    pub bank: Bank,
    /// The account's name at that bank.
    pub name: String,
}

impl Account {
    /// The account `name` at `bank`.
    pub fn new(bank: Bank, name: impl Into<String>) -> Self {
        let name = name.into();
        Account { bank, name }
    }
}

/// A movement of money between two different accounts, at one bank or at both.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Transfer {
    /// The account that pays.
    pub from: Account,
    /// The account that receives.
    pub to: Account,
    /// The amount, at least 1.
    pub amount: u32,
}

impl Transfer {
    /// For implementations of [`Ledger`].
    ///
    /// # Panics
    /// If the amount is 0, the accounts are the same, or a name does not satisfy [`crate::is_name`].
    pub fn assert_valid(&self) {
        crate::assert_name(&self.from.name);
        crate::assert_name(&self.to.name);
        assert!(
            self.amount > 0 && self.from != self.to,
            "a transfer needs two different accounts and an amount of at least 1: {self:?}"
        );
    }
}

/// The result of [`Ledger::post`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Posted {
    /// This call has moved the money, and has used the key.
    Now,
    /// The key was used before, by a transfer or by [`Ledger::void`]. This call has moved nothing.
    /// [`Ledger::receipt`] says how the key was used.
    Before,
    /// The key is unused, but the payer has too little money or an account does not exist. This call has moved nothing, and
    /// the key stays unused, so another call with this key can still move money.
    Refused,
}

/// How a key was used. A receipt never changes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Receipt {
    /// A transfer has moved this amount.
    Paid(u32),
    /// The key was voided: no transfer has moved money under it, and none ever will.
    Void,
}

/// Accounts whose balances are never negative, and transfers between them.
///
/// - A transfer changes both accounts or neither, and survives crashes.
/// - Each transfer has an idempotency key, which the caller chooses. A key is used at most once, and stays used forever. Keys
///   and the names of accounts do not collide.
/// - Calls that touch the same account or key at the same time can fail with [`crate::Error::NotDone`].
#[async_trait]
pub trait Ledger: Send + Sync {
    /// Carries out `transfer` and uses `key`, in one transaction, unless the key is used already. The ledger does not compare
    /// `transfer` with the one that has used the key.
    #[track_caller]
    async fn post(&self, key: &str, transfer: &Transfer) -> Result<Posted>;

    /// Uses `key` without moving money, unless the key is used already. Returns the key's receipt, so the caller learns for
    /// certain whether a transfer under this key has happened or never will.
    #[track_caller]
    async fn void(&self, key: &str) -> Result<Receipt>;

    /// How `key` was used. After a call has returned [`Posted::Before`] for the key, there is a receipt.
    ///
    /// `None` proves nothing: a transfer may be on its way, and even one that has just succeeded can take a moment to show.
    #[track_caller]
    async fn receipt(&self, key: &str) -> Result<Option<Receipt>>;

    /// Opens `account` with `balance`. Returns `false`, and changes nothing, if the account exists. A new account can take a
    /// moment to show in other calls.
    #[track_caller]
    async fn open(&self, account: &Account, balance: u32) -> Result<bool>;

    /// The balance of `account`; `None` if there is no such account. A transfer that has just succeeded can take a moment to
    /// show.
    #[track_caller]
    async fn balance(&self, account: &Account) -> Result<Option<u64>>;
}
