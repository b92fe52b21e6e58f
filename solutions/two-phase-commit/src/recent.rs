//! A set of transactions that doesn't grow forever. Provided.

use crate::names::Gid;
use node::Addr;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// How many transactions of each coordinator a [`Recent`] holds.
const REMEMBERED: usize = 1_000;

/// A set that keeps the newest 1,000 transactions of each coordinator. Coordinators count
/// independently, so a busy one must not make another's numbers look old.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Recent(BTreeMap<Addr, BTreeSet<Gid>>);

impl Recent {
    /// Adds `gid`. Returns false if it's already there, or so old that it may have been dropped.
    pub fn insert(&mut self, gid: Gid) -> bool {
        let newest = self.0.entry(gid.coordinator).or_default();
        let is_new = newest.insert(gid);
        if newest.len() > REMEMBERED {
            return newest.pop_first() != Some(gid);
        }
        is_new
    }

    /// Whether `gid` is there. If it isn't, it may still have been added long ago.
    pub fn contains(&self, gid: Gid) -> bool {
        self.0.values().any(|newest| newest.contains(&gid))
    }

    /// Whether `gid` is there, or so old that it may have been dropped. If this returns false,
    /// `gid` was never added.
    pub fn covers(&self, gid: Gid) -> bool {
        self.0.get(&gid.coordinator).is_some_and(|newest| {
            newest.contains(&gid) || newest.len() == REMEMBERED && newest.first() > Some(&gid)
        })
    }

    pub(crate) fn remove(&mut self, gid: Gid) {
        self.0.retain(|_, newest| {
            newest.remove(&gid);
            !newest.is_empty()
        });
    }

    pub(crate) fn into_gids(self) -> impl Iterator<Item = Gid> {
        self.0.into_values().flatten()
    }
}
