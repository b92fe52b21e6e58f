//! What survives a `kill -9`: each step's changes, written and synced before its replies.
//!
//! A record holds how the names that a step touched stand after it. A lease's end is written as a
//! date, since no monotonic clock survives a restart; read back, a lease lives until that date,
//! but never longer than it had left when it was written. So a wall clock that was set back while
//! the server was down cannot make a lease longer; one that was set forward can end it early.

use super::RespServer;
use dist_lock::Lease;
use dist_lock::LockServer;
use dist_lock::{Name, Owner, Token};
use node::{Ctx, append_record, read_records, record};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The journal's file.
pub const JOURNAL_FILE: &str = "journal";

/// Up to this size the journal is never written anew.
const MIN_COMPACTION_BYTES: u64 = 8 << 20;
/// Entries in one record when it is.
const ENTRIES_PER_RECORD: usize = 1024;

/// How one name stands.
#[derive(Serialize, Deserialize)]
enum Entry {
    Gone(Name),
    Held {
        name: Name,
        owner: Owner,
        token: Token,
        life: Option<Life>,
    },
}

/// How long a lease lasts, in both clocks.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct Life {
    left_micros: u64,
    ends_unix_micros: i64,
}

/// The journal of a server that has one.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Journal {
    enabled: bool,
    len: u64,
    /// At this length it is written anew.
    compact_at: u64,
}

impl Journal {
    /// Reads the journal into an empty lock server.
    ///
    /// # Panics
    /// If a record is damaged in a way that no crash explains. The disk is broken then, and going
    /// on without the rest would forget grants.
    pub fn boot(cx: &mut Ctx<'_, RespServer>, lock: &mut LockServer) -> Journal {
        let log = read_records::<_, Vec<Entry>>(&cx.disk(), JOURNAL_FILE);
        if log.bad_len > 0 {
            assert!(
                !log.damaged,
                "broken disk: the record at byte {} of file {JOURNAL_FILE:?} is damaged. An old \
                 copy or a shortened file is not safe: the server would forget grants, and could \
                 give a held lock to a second client. Stop all clients before you use one",
                log.good_len
            );
            cx.disk().truncate(JOURNAL_FILE, log.good_len);
            cx.disk().sync(JOURNAL_FILE);
        }

        let now = cx.now();
        let wall = cx.wall().as_unix_micros();
        for entry in log.records.into_iter().flatten() {
            match entry {
                Entry::Gone(name) => {
                    lock.table.delete(now, &name);
                }
                Entry::Held {
                    name,
                    owner,
                    token,
                    life,
                } => {
                    let left = life.map(|life| {
                        let left_by_wall_clock =
                            life.ends_unix_micros.saturating_sub(wall).max(0) as u64;
                        Duration::from_micros(left_by_wall_clock.min(life.left_micros))
                    });
                    let until = left.map(|left| now + left);
                    lock.table.set(
                        name,
                        Lease {
                            owner,
                            token,
                            until,
                        },
                    );
                }
            }
        }

        Journal {
            enabled: true,
            len: log.good_len,
            // How much of it still counts is known when it is written anew.
            compact_at: MIN_COMPACTION_BYTES,
        }
    }

    pub fn is_enabled(&self) -> bool {
        self.enabled
    }

    /// Makes the present state of these names durable: what comes behind this waits for it.
    /// Returns the number of bytes that it wrote.
    pub fn write<'n>(
        &mut self,
        cx: &mut Ctx<'_, RespServer>,
        lock: &LockServer,
        names: impl Iterator<Item = &'n Name>,
    ) -> u64 {
        let entries: Vec<Entry> = names.map(|name| current_entry(cx, lock, name)).collect();
        append_record(&mut cx.disk(), JOURNAL_FILE, &entries);

        let old_len = self.len;
        self.len = cx.disk().len(JOURNAL_FILE).unwrap_or(0);
        let mut written = self.len - old_len;
        if self.len > self.compact_at {
            self.compact(cx, lock);
            written += self.len;
        }
        cx.disk().sync(JOURNAL_FILE);
        written
    }

    /// Puts the living leases alone in the journal's place. Atomic, as every `replace`.
    fn compact(&mut self, cx: &mut Ctx<'_, RespServer>, lock: &LockServer) {
        let leases = lock.table.view(cx.now());
        let mut compacted = Vec::new();
        for chunk in leases.chunks(ENTRIES_PER_RECORD) {
            let entries: Vec<Entry> = chunk
                .iter()
                .map(|lease| current_entry(cx, lock, &lease.name))
                .collect();
            compacted.extend(record(&entries));
        }

        cx.disk().replace(JOURNAL_FILE, &compacted);
        self.len = compacted.len() as u64;
        self.compact_at = MIN_COMPACTION_BYTES.max(2 * self.len);
    }
}

fn current_entry(cx: &Ctx<'_, RespServer>, lock: &LockServer, name: &Name) -> Entry {
    let now = cx.now();
    let Some(lease) = lock.table.get(now, name) else {
        return Entry::Gone(name.clone());
    };

    let life = lease.until.map(|until| {
        let left_micros = u64::try_from((until - now).as_micros()).unwrap_or(u64::MAX);
        let left = i64::try_from(left_micros).unwrap_or(i64::MAX);
        Life {
            left_micros,
            ends_unix_micros: cx.wall().as_unix_micros().saturating_add(left),
        }
    });
    Entry::Held {
        name: name.clone(),
        owner: lease.owner.clone(),
        token: lease.token,
        life,
    }
}
