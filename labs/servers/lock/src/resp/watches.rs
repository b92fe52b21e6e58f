//! Tracks changes for `WATCH`, so that `EXEC` can tell whether a name has changed since the client
//! started watching it.

use super::turn::Turn;
use dist_lock::Name;
use std::collections::BTreeMap;

/// The memory limit for all the names in [`Changes`].
const MAX_BYTES: usize = 8 << 20;
/// Roughly what it costs to track a name, on top of its bytes.
const NAME_OVERHEAD_BYTES: usize = 64;

/// A name that a client watches.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Watch {
    name: Name,
    /// The value of [`Changes::version`] when the watch started.
    since: u64,
    /// Whether the name had a value at that time.
    existed: bool,
}

impl Watch {
    pub fn size(&self) -> usize {
        self.name.as_bytes().len() + size_of::<Watch>()
    }
}

/// Records when each watched name last changed.
///
/// We don't find out when a client disconnects, so names are never removed one by one. Instead, we
/// forget all of them when we reach [`MAX_BYTES`]. Every existing watch then counts as changed, and
/// its client retries the transaction.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Changes {
    /// A counter that goes up with every change to a watched name, and when we forget the names.
    version: u64,
    changed_at: BTreeMap<Name, u64>,
    bytes: usize,
}

impl Changes {
    /// Returns true if no name is being tracked. A name stays tracked after its watches end.
    pub fn is_empty(&self) -> bool {
        self.changed_at.is_empty()
    }

    /// Records a change to `name`, if it's being watched.
    pub fn record(&mut self, name: &Name) {
        if let Some(changed_at) = self.changed_at.get_mut(name) {
            self.version += 1;
            *changed_at = self.version;
        }
    }

    /// Starts tracking `name`, and returns the current version.
    fn watch(&mut self, name: &Name) -> u64 {
        if !self.changed_at.contains_key(name) {
            let bytes = name.as_bytes().len() + NAME_OVERHEAD_BYTES;
            if self.bytes + bytes > MAX_BYTES {
                // We'll miss changes to the forgotten names. The new version keeps an old watch
                // from passing if its name is added again later.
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
    pub fn watch(&mut self, name: Name) -> Watch {
        Watch {
            since: self.server.changes.watch(&name),
            existed: self.exists(&name),
            name,
        }
    }

    /// Returns true if we know that the name hasn't been written, and its value hasn't expired,
    /// since the watch started.
    pub fn is_unchanged(&self, watch: &Watch) -> bool {
        self.server.changes.is_unchanged(watch) && (!watch.existed || self.exists(&watch.name))
    }

    fn exists(&self, name: &Name) -> bool {
        let table = &self.server.lock.table;
        table.get(self.cx.now(), name).is_some()
    }
}
