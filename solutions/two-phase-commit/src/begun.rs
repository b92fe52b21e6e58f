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
pub(crate) struct Begun(BTreeMap<Addr, BTreeSet<Gid>>);

impl Begun {
    /// Remembers `gid`. Returns false if it may have begun before.
    pub(crate) fn insert(&mut self, gid: Gid) -> bool {
        // Coordinators count independently, so a busy one must not make another's numbers look old.
        let newest = self.0.entry(gid.coordinator).or_default();
        let is_new = newest.insert(gid);
        let is_too_old = newest.len() > REMEMBERED && newest.pop_first() == Some(gid);
        is_new && !is_too_old
    }

    /// Also remembers what `other` remembers.
    pub(crate) fn merge(&mut self, other: Begun) {
        for gid in other.0.into_values().flatten() {
            self.insert(gid);
        }
    }
}
