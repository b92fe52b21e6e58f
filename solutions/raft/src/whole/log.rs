// lab: yours file
//! The log in memory. This is the only file that turns an index into a position in a `Vec`.

use crate::{Command, Entry, Index, Membership, Payload, Term};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Stands in for the entries up to `index`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Snapshot {
    pub index: Index,
    pub term: Term,
    pub membership: Membership,
    pub image: Command,
}

/// A snapshot and the entries after it. A new log has an empty snapshot at index 0 with term 0, so
/// there's always something before the first entry.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Log {
    snapshot: Snapshot,
    entries: Vec<Entry>,
    /// The memberships in `entries`, so that counting a majority doesn't search the log.
    changes: BTreeMap<Index, Membership>,
}

impl Log {
    pub fn new(membership: Membership) -> Log {
        Log::after(Snapshot {
            index: Index(0),
            term: Term(0),
            membership,
            image: Vec::new().into(),
        })
    }

    /// A log without entries, which continues after `snapshot`.
    pub fn after(snapshot: Snapshot) -> Log {
        Log {
            snapshot,
            entries: Vec::new(),
            changes: BTreeMap::new(),
        }
    }

    pub fn snapshot(&self) -> &Snapshot {
        &self.snapshot
    }

    pub fn last_index(&self) -> Index {
        self.snapshot.index + self.entries.len() as u64
    }

    pub fn last_term(&self) -> Term {
        self.entries.last().map_or(self.snapshot.term, |e| e.term)
    }

    /// Returns `None` after the last entry, and before the snapshot's last entry.
    pub fn term_at(&self, index: Index) -> Option<Term> {
        match index.0.checked_sub(self.snapshot.index.0)? {
            0 => Some(self.snapshot.term),
            nth => self.entries.get(nth as usize - 1).map(|entry| entry.term),
        }
    }

    /// The entries that come after `index` and aren't in the snapshot.
    pub fn since(&self, index: Index) -> impl Iterator<Item = (Index, &Entry)> {
        let first = index.max(self.snapshot.index).next();
        let entries = self.entries.iter().skip(self.position(first));
        (first.0..).map(Index).zip(entries)
    }

    /// Makes `entry` the last entry, at `index`. Whatever was at that index or after it is deleted.
    pub fn put(&mut self, index: Index, entry: Entry) {
        self.entries.truncate(self.position(index));
        self.changes.retain(|at, _| *at < index);
        if let Payload::Config(membership) = &entry.payload {
            self.changes.insert(index, membership.clone());
        }
        self.entries.push(entry);
    }

    /// Replaces the entries up to `snapshot.index`, which the log must have.
    pub fn compact(&mut self, snapshot: Snapshot) {
        self.entries.drain(..=self.position(snapshot.index));
        self.changes.retain(|at, _| *at > snapshot.index);
        self.snapshot = snapshot;
    }

    /// The latest members, whether or not their entry is committed (thesis §4.1).
    pub fn membership(&self) -> &Membership {
        self.membership_at(self.last_index())
    }

    pub fn membership_at(&self, index: Index) -> &Membership {
        let change = self.changes.range(..=index).next_back();
        change.map_or(&self.snapshot.membership, |(_, membership)| membership)
    }

    /// The index of the latest membership entry, or of the snapshot that has replaced it.
    pub fn last_change(&self) -> Index {
        let change = self.changes.last_key_value();
        change.map_or(self.snapshot.index, |(index, _)| *index)
    }

    fn position(&self, index: Index) -> usize {
        (index - self.snapshot.index.next()) as usize
    }
}
