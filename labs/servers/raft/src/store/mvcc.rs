//! The multi-version key-value map, which can be read at any revision that hasn't been compacted.
//!
//! Versions are indexed twice: by key for reads, and by revision for watches. A version never
//! changes once it's written, and only a compaction removes it.
//!
//! [`Mvcc::put`] and [`Mvcc::delete`] add changes to the next revision, and [`Mvcc::commit`]
//! completes it. That's how all the changes of one command share a revision.

use super::super::api::{Bytes, Event, KeyRange, KeyValue, LeaseId, Revision};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

/// A key's state from `revision` until its next version.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Version {
    pub revision: Revision,
    /// The position of this change within its revision.
    pub sub: u32,
    /// The revision that created the key.
    pub create: Revision,
    /// The number of puts since the key was created.
    pub version: i64,
    pub lease: LeaseId,
    /// `None` if this version is a deletion.
    pub value: Option<Bytes>,
}

/// An estimate of the memory that a version takes, apart from its key and its value.
const OVERHEAD: u64 = 96;

impl Version {
    fn size(&self, key: &[u8]) -> u64 {
        let value = self.value.as_ref().map_or(0, |value| value.len());
        (key.len() + value) as u64 + OVERHEAD
    }

    fn key_value(&self, key: &Bytes) -> KeyValue {
        KeyValue {
            key: Arc::clone(key),
            create_revision: self.create,
            mod_revision: self.revision,
            version: self.version,
            value: self.value.clone().unwrap_or_default(),
            lease: self.lease,
        }
    }
}

/// The multi-version map. A new store is at revision 1, as etcd's is.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Mvcc {
    /// The last completed revision.
    pub revision: Revision,
    /// Reads below this revision are rejected.
    pub compacted: Revision,
    /// Each key's versions, oldest first.
    keys: BTreeMap<Bytes, Vec<Version>>,
    /// The key that changed at each `(revision, sub)`, from `compacted` on.
    changes: BTreeMap<(Revision, u32), Bytes>,
    /// The number of changes in the next revision so far.
    pending_changes: u32,
    size: u64,
}

impl Mvcc {
    pub fn new() -> Self {
        Mvcc {
            revision: 1,
            compacted: 0,
            keys: BTreeMap::new(),
            changes: BTreeMap::new(),
            pending_changes: 0,
            size: 0,
        }
    }

    /// Returns the approximate memory use, in bytes.
    pub fn size(&self) -> u64 {
        self.size
    }

    /// Returns the number of keys, including deleted ones that haven't been compacted.
    pub fn keys(&self) -> u64 {
        self.keys.len() as u64
    }

    /// Returns the revision to read at, so that a command sees its own changes.
    pub fn read_revision(&self) -> Revision {
        self.revision + Revision::from(self.pending_changes > 0)
    }

    /// Turns the pending changes, if there are any, into one revision.
    pub fn commit(&mut self) {
        self.revision = self.read_revision();
        self.pending_changes = 0;
    }

    /// Returns a key's latest state, including pending changes.
    pub fn get(&self, key: &[u8]) -> Option<KeyValue> {
        let (key, versions) = self.keys.get_key_value(key)?;
        let last = versions.last().filter(|last| last.value.is_some())?;
        Some(last.key_value(key))
    }

    /// Iterates over the keys that existed in the range at revision `at`, in order.
    pub fn range(&self, keys: &KeyRange, at: Revision) -> impl Iterator<Item = Found<'_>> {
        self.histories(keys).filter_map(move |(key, versions)| {
            let end = versions.partition_point(|version| version.revision <= at);
            let version = versions[..end].last()?;
            version.value.is_some().then_some(Found { key, version })
        })
    }

    fn histories(&self, keys: &KeyRange) -> impl Iterator<Item = (&Bytes, &Vec<Version>)> {
        let to = if keys.is_one() {
            Bound::Included(keys.key.as_slice())
        } else if keys.is_open() {
            Bound::Unbounded
        } else {
            Bound::Excluded(keys.end.as_slice())
        };

        // `BTreeMap::range` panics if the end is before the start.
        let is_empty = matches!(to, Bound::Excluded(end) if end <= keys.key.as_slice());
        let from = Bound::Included(keys.key.as_slice());
        let found = (!is_empty).then(|| self.keys.range::<[u8], _>((from, to)));
        found.into_iter().flatten()
    }

    /// Sets a key, and returns its previous lease, or 0.
    pub fn put(&mut self, key: &[u8], value: Bytes, lease: LeaseId) -> LeaseId {
        let last = self.keys.get(key).and_then(|versions| versions.last());
        let previous = last.filter(|last| last.value.is_some());
        let revision = self.revision + 1;
        let version = Version {
            revision,
            sub: self.pending_changes,
            create: previous.map_or(revision, |previous| previous.create),
            version: previous.map_or(0, |previous| previous.version) + 1,
            lease,
            value: Some(value),
        };
        let old_lease = previous.map_or(0, |previous| previous.lease);
        self.add_pending(key, version);
        old_lease
    }

    /// Deletes a key and returns its lease, or returns `None` if the key doesn't exist.
    pub fn delete(&mut self, key: &[u8]) -> Option<LeaseId> {
        let last = self
            .keys
            .get(key)?
            .last()
            .filter(|last| last.value.is_some())?;
        let old_lease = last.lease;
        let version = Version {
            revision: self.revision + 1,
            sub: self.pending_changes,
            create: 0,
            version: 0,
            lease: 0,
            value: None,
        };
        self.add_pending(key, version);
        Some(old_lease)
    }

    fn add_pending(&mut self, key: &[u8], version: Version) {
        self.pending_changes += 1;
        self.insert(key, version);
    }

    /// Appends a key's newest version without counting it as a pending change, which is what
    /// restoring a store needs.
    pub fn insert(&mut self, key: &[u8], version: Version) {
        self.size += version.size(key);
        let key = match self.keys.get_key_value(key) {
            Some((key, _)) => Arc::clone(key),
            None => Bytes::from(key),
        };
        if version.revision >= self.compacted {
            let position = (version.revision, version.sub);
            self.changes.insert(position, Arc::clone(&key));
        }
        self.keys.entry(key).or_default().push(version);
    }

    /// Discards the versions that a read at `at` or later can't see. A deletion at exactly `at`
    /// stays until the next compaction, for watches that start there.
    pub fn compact(&mut self, at: Revision) {
        let mut changes = std::mem::take(&mut self.changes);
        let mut kept = changes.split_off(&(at + 1, 0));
        let touched: BTreeSet<Bytes> = changes.values().cloned().collect();
        self.compacted = at;
        for key in touched {
            self.compact_key(&key, at);
        }

        for (position, key) in changes.split_off(&(at, 0)) {
            if self.version(&key, position).is_some() {
                kept.insert(position, key);
            }
        }
        self.changes = kept;
    }

    fn version(&self, key: &[u8], position: (Revision, u32)) -> Option<&Version> {
        let versions = self.keys.get(key)?;
        let index =
            versions.binary_search_by_key(&position, |version| (version.revision, version.sub));
        index.ok().map(|index| &versions[index])
    }

    fn compact_key(&mut self, key: &Bytes, at: Revision) {
        let Some(versions) = self.keys.get_mut(key) else {
            return;
        };
        let end = versions.partition_point(|version| version.revision <= at);
        let Some(last) = end.checked_sub(1) else {
            return;
        };

        let keep_last = versions[last].value.is_some() || versions[last].revision == at;
        let obsolete = if keep_last { last } else { end };
        for version in versions.drain(..obsolete) {
            self.size -= version.size(key);
        }
        if versions.is_empty() {
            self.keys.remove(key);
        }
    }

    /// Returns the changes to `keys` from revision `from` on, and the revision to continue from.
    /// Stops after `limit` revisions that have a matching change.
    pub fn events(
        &self,
        keys: &KeyRange,
        from: Revision,
        limit: usize,
        prev_kv: bool,
    ) -> (Vec<Event>, Revision) {
        let mut events = Vec::new();
        let mut revision_count = 0;
        let mut last_revision = 0;
        for (&(revision, sub), key) in self.changes.range((from, 0)..) {
            if !keys.contains(key) {
                continue;
            }
            if revision != last_revision {
                if revision_count == limit {
                    return (events, revision);
                }
                revision_count += 1;
                last_revision = revision;
            }
            events.extend(self.event(key, (revision, sub), prev_kv));
        }
        (events, self.revision + 1)
    }

    fn event(&self, key: &Bytes, position: (Revision, u32), prev_kv: bool) -> Option<Event> {
        let version = self.version(key, position)?;
        let (revision, _) = position;
        // The previous state is only available for changes after the last compaction.
        let wants_previous = prev_kv && revision > self.compacted;
        let versions = self.keys.get(key).filter(|_| wants_previous);
        let previous = versions.and_then(|versions| {
            let end = versions.partition_point(|version| version.revision < revision);
            versions[..end].last()
        });

        Some(Event {
            deleted: version.value.is_none(),
            kv: version.key_value(key),
            prev_kv: previous
                .filter(|previous| previous.value.is_some())
                .map(|previous| previous.key_value(key)),
        })
    }

    /// Iterates over all the versions, by key and then from oldest to newest.
    pub fn versions(&self) -> impl Iterator<Item = (&Bytes, &Version)> {
        self.keys
            .iter()
            .flat_map(|(key, versions)| versions.iter().map(move |version| (key, version)))
    }

    /// Returns a checksum of all the versions up to revision `at`.
    pub fn hash(&self, at: Revision) -> u32 {
        let mut hasher = crc32fast::Hasher::new();
        for (key, version) in self
            .versions()
            .filter(|(_, version)| version.revision <= at)
        {
            hasher.update(&(key.len() as u64).to_le_bytes());
            hasher.update(key);
            for number in [
                version.revision,
                i64::from(version.sub),
                version.create,
                version.version,
                version.lease,
                version
                    .value
                    .as_ref()
                    .map_or(-1, |value| value.len() as i64),
            ] {
                hasher.update(&number.to_le_bytes());
            }
            hasher.update(version.value.as_deref().unwrap_or_default());
        }
        hasher.finalize()
    }
}

/// A key and its version, borrowed from [`Mvcc::range`].
#[derive(Clone, Copy)]
pub(super) struct Found<'s> {
    pub key: &'s Bytes,
    pub version: &'s Version,
}

impl Found<'_> {
    pub fn key_value(self) -> KeyValue {
        self.version.key_value(self.key)
    }
}
