//! `WATCH`: whether a name has changed since a client looked at it.

use super::turn::Turn;
use dist_lock::Name;
use std::collections::BTreeMap;

/// The most bytes that watched names take here, together.
const MAX_BYTES: usize = 8 << 20;

/// A name that a client watches.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Watch {
    name: Name,
    /// The count of changes when it was watched.
    since: u64,
    /// Whether something lived there.
    existed: bool,
}

impl Watch {
    pub fn size(&self) -> usize {
        self.name.as_bytes().len() + size_of::<Watch>()
    }
}

/// When watched names last changed. Nobody tells it that a client has gone: when it is full it forgets all names, and each watch
/// from before counts as changed. A client has to retry a transaction then, as after a change.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Changes {
    version: u64,
    changed_at: BTreeMap<Name, u64>,
    bytes: usize,
}

impl Changes {
    /// Whether no name is watched.
    pub fn is_empty(&self) -> bool {
        self.changed_at.is_empty()
    }

    /// The name has changed.
    pub fn record(&mut self, name: &Name) {
        if let Some(changed_at) = self.changed_at.get_mut(name) {
            self.version += 1;
            *changed_at = self.version;
        }
    }

    fn watch(&mut self, name: &Name) -> u64 {
        if !self.changed_at.contains_key(name) {
            let bytes = name.as_bytes().len() + 64;
            if self.bytes + bytes > MAX_BYTES {
                // What changes while a name is forgotten is not counted: older watches must not match a later entry.
                *self = Changes {
                    version: self.version + 1,
                    ..Changes::default()
                };
            }
            self.bytes += bytes;
            self.changed_at.insert(name.clone(), self.version);
        }
        self.version
    }

    fn is_unchanged(&self, watch: &Watch) -> bool {
        self.changed_at
            .get(&watch.name)
            .is_some_and(|changed_at| *changed_at <= watch.since)
    }
}

impl Turn<'_, '_> {
    /// Watches a name from now on.
    pub fn watch(&mut self, name: Name) -> Watch {
        Watch {
            since: self.server.changes.watch(&name),
            existed: self.exists(&name),
            name,
        }
    }

    /// Whether what stood under the name when it was watched is still there. A value that has expired is not.
    pub fn is_unchanged(&self, watch: &Watch) -> bool {
        self.server.changes.is_unchanged(watch) && (!watch.existed || self.exists(&watch.name))
    }

    fn exists(&self, name: &Name) -> bool {
        let table = &self.server.lock.table;
        table.get(self.cx.now(), name).is_some()
    }
}
