//! The transfers of a run. Transfer `n` moves 2ⁿ, so a balance shows which transfers have changed
//! it.

use crate::support::*;
use dist_commit::{Account, Action, Job};
use node::Addr;
use std::collections::BTreeSet;

/// The number of transfers. Together they move less than an account has.
pub const COUNT: u32 = 60;
const OPENING_BALANCE: i64 = 1 << 61;

/// An account: its participant, and which of that participant's two accounts it is.
pub type Place = (Addr, usize);
pub const PLACES: [Place; 6] = [(A, 0), (A, 1), (B, 0), (B, 1), (C, 0), (C, 1)];

pub fn opening_balances(participant: Addr) -> Vec<(Account, i64)> {
    accounts(participant).map(|account| (account, OPENING_BALANCE)).into()
}

/// The transfer with this number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Transfer(pub u32);

impl Transfer {
    /// The transfer that begins with this action.
    pub fn beginning_with(action: Action) -> Option<Transfer> {
        match action {
            Action::Add(amount @ ..0) => Some(Transfer(amount.trailing_zeros())),
            _ => None,
        }
    }

    /// The withdrawal and the deposit. Each pair of accounts occurs in both directions.
    fn changes(self) -> [(Place, i64); 2] {
        let (n, places) = (self.0 as usize, PLACES.len());
        let distance = 1 + n / places % (places - 1);
        let amount = 1 << self.0;
        [(PLACES[n % places], -amount), (PLACES[(n + distance) % places], amount)]
    }

    pub fn jobs(self) -> Vec<Job> {
        self.changes().map(|((bank, which), amount)| on(bank, which, Action::Add(amount))).into()
    }

    /// What it adds to this account, if it changes it.
    pub fn change_of(self, account: &Account) -> Option<i64> {
        let is_it = |((bank, which), _): &(Place, i64)| accounts(*bank)[*which] == *account;
        self.changes().into_iter().find(is_it).map(|(_, amount)| amount)
    }
}

/// The transfers that lead to this balance, each once; `None` if there are no such transfers.
pub fn explain(account: &Account, balance: i64) -> Option<BTreeSet<Transfer>> {
    let (mut rest, mut found) = (balance - OPENING_BALANCE, BTreeSet::new());
    while rest != 0 {
        let smallest = Some(Transfer(rest.trailing_zeros())).filter(|it| it.0 < COUNT)?;
        rest -= smallest.change_of(account)?;
        found.insert(smallest);
    }
    Some(found)
}
