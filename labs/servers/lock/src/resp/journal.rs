//! The journal, which lets the lock table survive a crash. Each step's changes are written and
//! synced before its replies are sent.
//!
//! A record holds the new state of every name that one step changed. The monotonic clock doesn't
//! survive a restart, so we store a lease's expiry as a wall-clock time, along with the time it had
//! left. Recovery uses whichever ends first. If the wall clock is set back while the server is
//! down, a lease can't get more time than it had left. If the clock is set forward, the lease can
//! end early.

use super::RespServer;
use dist_lock::Lease;
use dist_lock::LockServer;
use dist_lock::{Name, Owner, Token};
use node::{Ctx, append_record, read_records, record};
use serde::{Deserialize, Serialize};
use std::time::Duration;

pub const JOURNAL_FILE: &str = "journal";

/// A journal is never compacted until it's larger than this.
const MIN_COMPACTION_BYTES: u64 = 8 << 20;
/// The number of entries in each record of a compacted journal.
const ENTRIES_PER_RECORD: usize = 1024;

/// The state of one name. A record is a `Vec<Entry>`.
#[derive(Serialize, Deserialize)]
enum Entry {
    Gone(Name),
    Held {
        name: Name,
        owner: Owner,
        token: Token,
        /// `None` if the lease never expires.
        life: Option<Life>,
    },
}

/// When a lease expires, both relative to the time of the write and by the wall clock.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct Life {
    left_micros: u64,
    ends_unix_micros: i64,
}

/// Tracks the journal's file. The default value is a disabled journal.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Journal {
    enabled: bool,
    len: u64,
    /// The length in bytes above which the file is next compacted.
    compact_at: u64,
}

impl Journal {
    /// Replays the journal into an empty lock server, and truncates a torn last record.
    ///
    /// # Panics
    ///
    /// Panics if a record is damaged in a way that a crash can't explain. That means the disk is
    /// broken, and carrying on without the later records would forget grants.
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
            // We don't know how much of the file is obsolete until we've compacted it.
            compact_at: MIN_COMPACTION_BYTES,
        }
    }

    pub fn is_enabled(&self) -> bool {
        self.enabled
    }

    /// Appends the current state of `names` and syncs it, so that the step's later effects wait
    /// until it's durable. Returns the number of bytes written, including any compaction.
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

    /// Atomically replaces the journal with one that only has the unexpired leases.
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
