//! [`Kv`]: keys and values. A session can hold a key. Pure.
//!
//! Each change has an index, and a key keeps the index of its last change, even after it was
//! deleted. So a query that waits for a change of this key is answered by exactly these changes.
//! Only the last [`MAX_TOMBSTONES`] deleted keys are remembered. All older ones were changed before
//! `floor`.

use super::refused::Refused;
use super::request::{Behavior, KvWhen};
use node::LocalTime;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// Deleted keys whose index is remembered.
const MAX_TOMBSTONES: usize = 16_384;

/// One key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct KvEntry {
    /// Its name.
    pub key: String,
    /// Its value.
    pub value: Arc<[u8]>,
    /// A number that the client chooses.
    pub flags: u64,
    /// The session that holds it.
    pub session: Option<String>,
    /// How often it was acquired since the last write without a session.
    pub locks: u64,
    /// The index at which it was created.
    pub created: u64,
    /// The index at which it last changed.
    pub modified: u64,
}

/// The keys of a read, which can wait for a change of them.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum KvRange {
    /// One key.
    Key(String),
    /// All keys with this prefix.
    Prefix(String),
}

/// The limits of the store.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct KvLimits {
    /// Keys.
    pub keys: usize,
    /// Bytes of all keys and values together.
    pub bytes: usize,
}

/// The keys.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Kv {
    entries: BTreeMap<String, KvEntry>,
    bytes: usize,
    tombstones: BTreeMap<String, u64>,
    /// The deleted keys, the oldest first.
    tombstones_by_age: BTreeSet<(u64, String)>,
    floor: u64,
    last_index: u64,
    keys_by_session: BTreeMap<String, BTreeSet<String>>,
    /// The keys whose session has ended a short time ago, and the time until which they cannot be
    /// acquired.
    lock_delays: BTreeMap<String, LocalTime>,
}

impl Kv {
    /// One entry.
    pub fn get(&self, key: &str) -> Option<&KvEntry> {
        self.entries.get(key)
    }

    /// The entries under a prefix, in order.
    pub fn under<'k>(&'k self, prefix: &'k str) -> impl Iterator<Item = &'k KvEntry> {
        self.entries
            .range(prefix.to_string()..)
            .map(|(_, entry)| entry)
            .take_while(move |entry| entry.key.starts_with(prefix))
    }

    /// The keys under a prefix. With a separator, each key is cut after the next separator, and
    /// each result comes once.
    pub fn keys(&self, prefix: &str, separator: &str) -> Vec<String> {
        let mut keys: Vec<String> = Vec::new();
        for entry in self.under(prefix) {
            let rest = &entry.key[prefix.len()..];
            let end = match separator {
                "" => entry.key.len(),
                separator => rest.find(separator).map_or(entry.key.len(), |offset| {
                    prefix.len() + offset + separator.len()
                }),
            };
            let key = &entry.key[..end];
            if keys.last().is_none_or(|last| last != key) {
                keys.push(key.into());
            }
        }
        keys
    }

    /// The index of the last change in the range, or a later one if this is not known any more.
    pub fn changed(&self, range: &KvRange) -> u64 {
        let (modified, deleted) = match range {
            KvRange::Key(key) => (
                self.entries.get(key).map(|entry| entry.modified),
                self.tombstones.get(key).copied(),
            ),
            KvRange::Prefix(prefix) => {
                let tombstones = self
                    .tombstones
                    .range(prefix.clone()..)
                    .take_while(|(key, _)| key.starts_with(prefix.as_str()));
                (
                    self.under(prefix).map(|entry| entry.modified).max(),
                    tombstones.map(|(_, index)| *index).max(),
                )
            }
        };
        modified.max(deleted).unwrap_or(self.floor)
    }

    /// The index of an answer about the range. Each later change in the range has a larger one.
    pub fn index(&self, range: &KvRange) -> u64 {
        let exists = match range {
            KvRange::Key(key) => self.entries.contains_key(key),
            KvRange::Prefix(prefix) => self.under(prefix).next().is_some(),
        };
        let index = if exists {
            self.changed(range)
        } else {
            self.last_index
        };
        index.max(1)
    }

    /// Whether the key cannot be acquired yet, because its session has ended a short time ago.
    pub fn delayed(&mut self, now: LocalTime, key: &str) -> bool {
        self.lock_delays.retain(|_, until| *until > now);
        self.lock_delays.contains_key(key)
    }

    /// Writes a key, if `when` allows it. Returns whether it did. `index` is the index of this
    /// change.
    pub fn put(&mut self, put: Put<'_>) -> Result<bool, Refused> {
        let old = self.entries.get(put.key);
        let holder = old.and_then(|entry| entry.session.clone());
        let (session, acquired) = match put.when {
            KvWhen::Always => (holder, false),
            KvWhen::Unchanged(index) => {
                if old.map_or(0, |entry| entry.modified) != *index {
                    return Ok(false);
                }
                (holder, false)
            }
            KvWhen::Acquire(session) => {
                let is_holder = holder.as_ref() == Some(session);
                if holder.is_some() && !is_holder {
                    return Ok(false);
                }
                if !is_holder && self.delayed(put.now, put.key) {
                    return Ok(false);
                }
                (Some(session.clone()), !is_holder)
            }
            KvWhen::Release(session) => {
                if holder.as_ref() != Some(session) {
                    return Ok(false);
                }
                (None, false)
            }
        };

        self.write(put, session, acquired)?;
        Ok(true)
    }

    fn write(
        &mut self,
        put: Put<'_>,
        session: Option<String>,
        acquired: bool,
    ) -> Result<(), Refused> {
        let old = self.entries.get(put.key);
        let entry = KvEntry {
            key: put.key.into(),
            value: put.value.into(),
            flags: put.flags,
            session,
            // A write without a session resets the number of acquisitions.
            locks: match put.when {
                KvWhen::Always | KvWhen::Unchanged(_) => 0,
                _ => old.map_or(0, |old| old.locks) + u64::from(acquired),
            },
            created: old.map_or(put.index, |old| old.created),
            modified: old.map_or(put.index, |old| old.modified),
        };
        if old == Some(&entry) {
            return Ok(()); // the same value again is not a change, so no query is answered
        }

        let freed = old.map_or(0, size);
        let bytes = self.bytes - freed + size(&entry);
        if bytes > put.limits.bytes || (old.is_none() && self.entries.len() >= put.limits.keys) {
            return Err(Refused::failed(format!(
                "the store is full ({} keys, {} bytes): delete some keys first",
                put.limits.keys, put.limits.bytes
            )));
        }

        self.bytes = bytes;
        if let Some(old) = old.cloned() {
            self.untrack_holder(&old);
        }
        self.track_holder(&entry);
        self.clear_tombstone(put.key);
        self.last_index = put.index;
        let modified = KvEntry {
            modified: put.index,
            ..entry
        };
        self.entries.insert(put.key.into(), modified);
        Ok(())
    }

    fn track_holder(&mut self, entry: &KvEntry) {
        if let Some(session) = &entry.session {
            let keys = self.keys_by_session.entry(session.clone()).or_default();
            keys.insert(entry.key.clone());
        }
    }

    fn untrack_holder(&mut self, entry: &KvEntry) {
        if let Some(session) = &entry.session
            && let Some(keys) = self.keys_by_session.get_mut(session)
        {
            keys.remove(&entry.key);
            if keys.is_empty() {
                self.keys_by_session.remove(session);
            }
        }
    }

    /// Deletes a key, if it was last changed at `cas`. Returns false only if it was changed at
    /// another index.
    pub fn delete(&mut self, index: u64, key: &str, cas: Option<u64>) -> bool {
        let Some(entry) = self.entries.get(key) else {
            return true;
        };
        if cas.is_some_and(|cas| cas != entry.modified) {
            return false;
        }
        self.remove(index, key);
        true
    }

    /// Deletes all keys under a prefix, and returns them.
    pub fn delete_under(&mut self, index: u64, prefix: &str) -> Vec<String> {
        let keys: Vec<String> = self.under(prefix).map(|entry| entry.key.clone()).collect();
        for key in &keys {
            self.remove(index, key);
        }
        keys
    }

    fn remove(&mut self, index: u64, key: &str) {
        let Some(entry) = self.entries.remove(key) else {
            return;
        };
        self.untrack_holder(&entry);
        self.bytes -= size(&entry);
        self.last_index = index;

        self.tombstones.insert(key.into(), index);
        self.tombstones_by_age.insert((index, key.into()));
        while self.tombstones_by_age.len() > MAX_TOMBSTONES {
            if let Some((index, key)) = self.tombstones_by_age.pop_first() {
                self.tombstones.remove(&key);
                self.floor = self.floor.max(index);
            }
        }
    }

    fn clear_tombstone(&mut self, key: &str) {
        if let Some(index) = self.tombstones.remove(key) {
            self.tombstones_by_age.remove(&(index, key.into()));
        }
    }

    /// A session has ended. Its keys are free again, or are deleted. Returns these keys.
    pub fn session_ended(&mut self, ended: Ended<'_>) -> Vec<String> {
        let keys = self
            .keys_by_session
            .remove(ended.session)
            .unwrap_or_default();
        for key in &keys {
            match ended.behavior {
                Behavior::Delete => self.remove(ended.index, key),
                Behavior::Release => {
                    if let Some(entry) = self.entries.get_mut(key) {
                        entry.session = None;
                        entry.modified = ended.index;
                        self.last_index = ended.index;
                    }
                }
            }
            if !ended.delay.is_zero() {
                self.lock_delays
                    .insert(key.clone(), ended.now + ended.delay);
            }
        }
        keys.into_iter().collect()
    }
}

/// A write.
#[derive(Clone, Copy)]
pub struct Put<'p> {
    /// The index of this change.
    pub index: u64,
    /// The present time.
    pub now: LocalTime,
    /// The key.
    pub key: &'p str,
    /// The new value.
    pub value: &'p [u8],
    /// The new number that the client chooses.
    pub flags: u64,
    /// The condition for the write.
    pub when: &'p KvWhen,
    /// The limits of the store.
    pub limits: &'p KvLimits,
}

/// The end of a session.
#[derive(Clone, Copy)]
pub struct Ended<'e> {
    /// The index of this change.
    pub index: u64,
    /// The present time.
    pub now: LocalTime,
    /// The session.
    pub session: &'e str,
    /// What happens to its keys.
    pub behavior: Behavior,
    /// The time for which its keys cannot be acquired.
    pub delay: Duration,
}

fn size(entry: &KvEntry) -> usize {
    entry.key.len() + entry.value.len()
}

#[cfg(test)]
mod tests;
