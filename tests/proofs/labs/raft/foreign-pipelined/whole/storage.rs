//! The disk. One file of records holds the vote and the log, and another holds the snapshot.

use super::snapshot::Snapshot;
use super::{Cx, Raft};
use crate::{Entry, Index, Term};
use node::{Addr, append_record, read_records, record};
use serde::{Deserialize, Serialize};

const LOG_FILE: &str = "log";
const SNAPSHOT_FILE: &str = "snapshot";

/// One change to the durable state. Booting replays them in order.
#[derive(Serialize, Deserialize)]
pub enum Record {
    /// The file's entries come after this one.
    Base(Index, Term),
    Vote(Term, Option<Addr>),
    Entry(Entry),
    /// The entries from this index on were deleted.
    Deleted(Index),
}

pub fn sync_log(cx: &mut Cx) {
    if cx.cfg().durable {
        cx.disk().sync(LOG_FILE);
    }
}

impl Raft {
    /// Writes a change that was just made in memory. The caller syncs.
    pub(super) fn write(&self, cx: &mut Cx, change: Record) {
        if !cx.cfg().durable {
            return;
        }
        if cx.disk().len(LOG_FILE).unwrap_or(0) == 0 {
            // The first write also has to save the log that we started with.
            self.save_all(cx);
        } else {
            append_record(&mut cx.disk(), LOG_FILE, &change);
        }
    }

    /// Replaces both files. The snapshot has to be durable before the log loses its start.
    pub(super) fn save_all(&self, cx: &mut Cx) {
        if !cx.cfg().durable {
            return;
        }
        if let Some(snapshot) = &self.snapshot {
            cx.disk().replace(SNAPSHOT_FILE, record(snapshot));
            cx.disk().sync(SNAPSHOT_FILE);
        }
        self.rewrite_log(cx);
    }

    fn rewrite_log(&self, cx: &mut Cx) {
        let mut bytes = record(&Record::Base(self.log.base(), self.log.base_term()));
        bytes.extend(record(&Record::Vote(self.term, self.voted_for)));
        for entry in self.log.entries() {
            bytes.extend(record(&Record::Entry(entry.clone())));
        }
        cx.disk().replace(LOG_FILE, bytes);
        sync_log(cx);
    }

    /// Replays the log file, and returns whether it had any records.
    pub(super) fn recover_log(&mut self, cx: &mut Cx) -> bool {
        let found = read_records::<_, Record>(&cx.disk(), LOG_FILE);
        assert!(
            !found.damaged,
            "the file `{LOG_FILE}` is damaged at byte {}",
            found.good_len
        );
        if found.bad_len > 0 {
            cx.disk().truncate(LOG_FILE, found.good_len);
            cx.note(format!("dropped a torn record of {} bytes", found.bad_len));
            self.dropped_bytes = found.bad_len;
        }
        // What we've read may only be in the page cache.
        sync_log(cx);

        let saved = !found.records.is_empty();
        for change in found.records {
            match change {
                Record::Base(index, term) => self.log.start_after(index, term),
                Record::Vote(term, voted_for) => (self.term, self.voted_for) = (term, voted_for),
                Record::Entry(entry) => self.log.push(entry),
                Record::Deleted(from) => self.log.truncate(from),
            }
        }
        saved
    }

    /// Loads the snapshot, and catches the log file up if a crash came between the two writes.
    pub(super) fn recover_snapshot(&mut self, cx: &mut Cx) {
        let mut found = read_records::<_, Snapshot>(&cx.disk(), SNAPSHOT_FILE);
        assert!(
            found.bad_len == 0,
            "the file `{SNAPSHOT_FILE}` is damaged at byte {}",
            found.good_len
        );
        let Some(snapshot) = found.records.pop() else {
            return;
        };
        cx.disk().sync(SNAPSHOT_FILE);
        let log_is_older = self.log.base() < snapshot.index;
        self.adopt(snapshot);
        if log_is_older {
            self.rewrite_log(cx);
        }
    }
}
