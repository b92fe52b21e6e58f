//! The transactions that have begun at a bank, so that none begins there twice. Given.

use crate::names::Gid;
use node::Addr;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The file in which a bank keeps its [`Begun`], from stage 3 on.
pub(crate) const BEGUN_FILE: &str = "begun";

/// How many transactions of each coordinator a bank remembers.
const REMEMBERED: usize = 1_000;

/// The newest transactions of each coordinator that have begun at this bank.
///
/// Every older one counts as begun. That can abort a very slow transaction, but never repeats one.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Begun {
    newest: BTreeMap<Addr, BTreeSet<Gid>>,
    /// Those that have begun since the bank's start, and may still get a one-phase commit. If the
    /// bank no longer has such a transaction, it has given it up. That commit can be very late, so
    /// the identifier of an abandoned transaction stays here until a restart.
    #[serde(skip)]
    pub(crate) only_worked: BTreeSet<Gid>,
}

impl Begun {
    /// Remembers `gid`. Returns false if it may have begun before.
    pub(crate) fn insert(&mut self, gid: Gid) -> bool {
        // Coordinators count independently, so a busy one must not make another's numbers look old.
        let newest = self.newest.entry(gid.coordinator).or_default();
        let is_new = newest.insert(gid);
        if newest.len() > REMEMBERED
            && let Some(oldest) = newest.pop_first()
        {
            return oldest != gid;
        }
        is_new
    }

    /// Also remembers what `other` remembers.
    pub(crate) fn merge(&mut self, other: Begun) {
        for gid in other.newest.into_values().flatten() {
            self.insert(gid);
        }
    }
}
