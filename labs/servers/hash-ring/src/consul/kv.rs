//! Consul's key-value store, in which a session can hold a key as a lock.
//!
//! Every change has an index, and a blocking query waits until its keys have a higher index than
//! the client has seen. For that to work with deletions, a deleted key leaves a tombstone with its
//! index. We only keep the newest [`MAX_TOMBSTONES`] of those.

use super::refused::Refused;
use super::request::{Behavior, KvWhen};
use node::LocalTime;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

const MAX_TOMBSTONES: usize = 16_384;

/// A key with its value and metadata.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct KvEntry {
    /// The key's full name.
    pub key: String,
    /// Its value.
    #[serde(serialize_with = "write_value", deserialize_with = "read_value")]
    pub value: Arc<[u8]>,
    /// An arbitrary number that the client stores with the value.
    pub flags: u64,
    /// The UUID of the session that holds the key.
    pub session: Option<String>,
    /// How many times it has been acquired since the last plain write (Consul's `LockIndex`).
    pub locks: u64,
    /// The index at which it was created.
    pub created: u64,
    /// The index at which it last changed.
    pub modified: u64,
}

fn write_value<S: Serializer>(value: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bytes(value)
}

fn read_value<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Arc<[u8]>, D::Error> {
    <&[u8]>::deserialize(deserializer).map(Arc::from)
}

/// The keys that a read covers.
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
    /// The maximum number of keys.
    pub keys: usize,
    /// The maximum total size of the keys and values.
    pub bytes: usize,
}

/// The key-value store. The caller supplies the index of each change.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Kv {
    entries: BTreeMap<String, KvEntry>,
    /// The total size of the keys and values in `entries`.
    bytes: usize,
    /// The index at which each deleted key was deleted.
    tombstones: BTreeMap<String, u64>,
    tombstones_by_age: BTreeSet<(u64, String)>,
    /// The highest index among the tombstones that we've dropped.
    floor: u64,
    last_index: u64,
    keys_by_session: BTreeMap<String, BTreeSet<String>>,
    /// The keys whose session ended recently, and when each can be acquired again.
    lock_delays: BTreeMap<String, LocalTime>,
}

impl Kv {
    /// Returns the entry for `key`, if it exists.
    pub fn get(&self, key: &str) -> Option<&KvEntry> {
        self.entries.get(key)
    }

    /// Iterates over the entries whose keys start with `prefix`, in order.
    pub fn under<'k>(&'k self, prefix: &'k str) -> impl Iterator<Item = &'k KvEntry> {
        self.entries
            .range(prefix.to_string()..)
            .map(|(_, entry)| entry)
            .take_while(move |entry| entry.key.starts_with(prefix))
    }

    /// Lists the keys that start with `prefix`. A non-empty `separator` makes this work like a
    /// directory listing: with the prefix `a/` and the separator `/`, the keys `a/b/1` and `a/b/2`
    /// give the one result `a/b/`.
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

    /// Returns the index of the last change in `range`, or an upper bound if that change may have
    /// been a deletion whose tombstone is gone. The result never goes down.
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
                // A tombstone that we dropped may have been under this prefix.
                let deleted = tombstones
                    .map(|(_, index)| *index)
                    .fold(self.floor, u64::max);
                let modified = self.under(prefix).map(|entry| entry.modified).max();
                (modified, Some(deleted))
            }
        };
        modified.max(deleted).unwrap_or(self.floor)
    }

    /// Returns the `X-Consul-Index` for a read of `range`. Any later change in the range has a
    /// higher index.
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

    /// Returns true if `key` can't be acquired yet, because the lock-delay of its last session is
    /// still running.
    pub fn delayed(&mut self, now: LocalTime, key: &str) -> bool {
        self.lock_delays.retain(|_, until| *until > now);
        self.lock_delays.contains_key(key)
    }

    /// Returns what's left of the lock-delay of `key`, which is zero if it has none.
    pub fn delay_left(&self, now: LocalTime, key: &str) -> Duration {
        let until = self.lock_delays.get(key);
        until.map_or(Duration::ZERO, |until| until.since(now))
    }

    /// Iterates over the keys that have an entry or a lock-delay. One with both comes up twice.
    pub fn saved_keys(&self) -> impl Iterator<Item = &String> {
        self.entries.keys().chain(self.lock_delays.keys())
    }

    /// Sets `key` to a saved state. Call [`Kv::forget_deletions`] afterward.
    pub fn restore(&mut self, key: String, entry: Option<KvEntry>, delay_end: Option<LocalTime>) {
        if let Some(old) = self.entries.remove(&key) {
            self.untrack_holder(&old);
            self.bytes -= size(&old);
        }
        if let Some(entry) = entry {
            self.track_holder(&entry);
            self.bytes += size(&entry);
            self.entries.insert(key.clone(), entry);
        }
        match delay_end {
            Some(until) => self.lock_delays.insert(key, until),
            None => self.lock_delays.remove(&key),
        };
    }

    /// Assumes that any missing key was deleted at `index`, because tombstones aren't saved.
    pub fn forget_deletions(&mut self, index: u64) {
        self.floor = index;
        self.last_index = index;
    }

    /// Writes a key if the condition `put.when` is met, and returns whether it was. Fails if the
    /// store is full.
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

    /// Stores the entry with `session` as its holder. `acquired` says whether that's a new holder.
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
            return Ok(()); // Nothing changed, so don't wake any queries.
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

    /// Deletes a key, unless `cas` is set and isn't the index of its last change. Returns false
    /// only in that case, so deleting a missing key succeeds.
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

    /// Releases or deletes the keys that a session held, and starts their lock-delay. Returns those
    /// keys.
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

/// The arguments of [`Kv::put`].
#[derive(Clone, Copy)]
pub struct Put<'p> {
    /// The index of this change.
    pub index: u64,
    /// The current time.
    pub now: LocalTime,
    /// The key.
    pub key: &'p str,
    /// The new value.
    pub value: &'p [u8],
    /// The new [`KvEntry::flags`].
    pub flags: u64,
    /// The condition for the write.
    pub when: &'p KvWhen,
    /// The limits of the store.
    pub limits: &'p KvLimits,
}

/// The arguments of [`Kv::session_ended`].
#[derive(Clone, Copy)]
pub struct Ended<'e> {
    /// The index of this change.
    pub index: u64,
    /// The current time.
    pub now: LocalTime,
    /// The session's UUID.
    pub session: &'e str,
    /// What happens to its keys.
    pub behavior: Behavior,
    /// The lock-delay: how long until its keys can be acquired again.
    pub delay: Duration,
}

fn size(entry: &KvEntry) -> usize {
    entry.key.len() + entry.value.len()
}

#[cfg(test)]
mod tests;
