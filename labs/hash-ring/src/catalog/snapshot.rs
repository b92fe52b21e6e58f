//! Provided: the snapshots that a catalog restarts from.

use super::{Catalog, Entries, Entry, Tombstone};
use crate::Member;
use crate::check::Check;
use crate::instance::{AgentName, By, CheckSpec, Incarnation, Instance, Service, Status};
use crate::message::Index;
use node::{Ctx, LocalTime, load, save};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The file with the last snapshot.
pub const SNAPSHOT_FILE: &str = "snapshot";

/// The state of the catalog at some time. After a restart from it, the index can be smaller than
/// the one that clients have already seen.
#[derive(Serialize, Deserialize)]
struct Snapshot {
    last: Index,
    indexes: BTreeMap<Service, Index>,
    entries: Vec<Saved>,
    /// The tombstones. An instance can have one from each of its agents.
    gone: Vec<(Member, (AgentName, Incarnation))>,
}

/// An entry without the times and counts of its check.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Saved {
    instance: Instance,
    check: Option<(CheckSpec, Status)>,
    by: By,
    created: Index,
    modified: Index,
}

impl Saved {
    pub(super) fn of(entry: &Entry) -> Saved {
        Saved {
            instance: entry.instance.clone(),
            check: entry.check.as_ref().map(|c| (c.spec.clone(), c.status)),
            by: entry.by.clone(),
            created: entry.created,
            modified: entry.modified,
        }
    }

    /// Rebuilds the entry. Its check's deadlines are measured from `now`.
    pub(super) fn restore(self, now: LocalTime) -> Entry {
        let check = self.check.map(|(spec, status)| {
            let mut check = Check::new(spec, now);
            check.set(now, status);
            check
        });
        Entry {
            instance: self.instance,
            check,
            by: self.by,
            created: self.created,
            modified: self.modified,
        }
    }
}

impl Catalog {
    /// Writes a snapshot.
    pub(super) fn write_snapshot(&self, cx: &mut Ctx<'_, Self>) {
        let gone = self.tombstones.iter();
        let snapshot = Snapshot {
            last: self.last,
            indexes: self.indexes.clone(),
            entries: self.entries.all.values().map(Saved::of).collect(),
            gone: gone
                .map(|(id, t)| (id.clone(), (t.agent.clone(), t.incarnation)))
                .collect(),
        };
        save(&mut cx.disk(), SNAPSHOT_FILE, &snapshot);
        cx.disk().sync(SNAPSHOT_FILE);
    }

    /// Restores the last snapshot, if there is one. The checks' deadlines are measured from now.
    pub(super) fn read_snapshot(&mut self, cx: &mut Ctx<'_, Self>) {
        let Some(snapshot) = load::<_, Snapshot>(&cx.disk(), SNAPSHOT_FILE) else {
            return;
        };
        let now = cx.now();
        self.last = snapshot.last;
        self.indexes = snapshot.indexes;
        let mut entries = Entries::default();
        for saved in snapshot.entries {
            entries.put(saved.restore(now));
        }
        let since = now;
        for (id, (agent, incarnation)) in snapshot.gone {
            let tombstone = Tombstone {
                agent,
                incarnation,
                since,
            };
            self.tombstones.add(id, tombstone);
        }
        self.entries = entries;
    }
}
