//! The journal, which lets keys, sessions and their index survive a crash.
//!
//! Each change appends the new state of the keys and sessions that it touched. The lab's catalog
//! saves its own part of the sessions in another file. Instances and checks aren't saved, except
//! that the catalog keeps the status and the TTL of a check that a session depends on.

use super::kv::KvEntry;
use super::node::Turn;
use super::request::SessionSpec;
use hash_ring::{Reply, Request, SessionId};
use node::{append_record, read_records, record};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::time::Duration;

/// The name of the journal's file.
pub const JOURNAL_FILE: &str = "journal";

/// While the server runs, it doesn't compact a journal that's shorter than this.
const MIN_COMPACTION_BYTES: u64 = 8 << 20;

#[derive(Serialize, Deserialize)]
struct Record {
    index: u64,
    salt: u64,
    unix_micros: i64,
    /// Each key, its entry unless it's deleted, and what's left of its lock-delay.
    keys: Vec<(String, Option<KvEntry>, Duration)>,
    /// Each session, with its spec and the index of its creation unless it has ended.
    sessions: Vec<(SessionId, Option<(SessionSpec, u64)>)>,
}

impl Turn<'_, '_> {
    /// Saves the current state of `keys` and `sessions`. Later replies wait until it's on disk.
    pub fn save(&mut self, keys: &[String], sessions: &[SessionId]) {
        if self.cx.cfg().catalog.snapshot_every.is_none() {
            return;
        }
        if !sessions.is_empty() {
            self.save_catalog_sessions();
        }

        if self.cx.disk().len(JOURNAL_FILE) >= Some(self.node.compact_at) {
            let all_keys: Vec<_> = self.node.kv.saved_keys().cloned().collect();
            let all_sessions: Vec<_> = self.node.sessions.keys().copied().collect();
            let compacted = record(&self.to_record(&all_keys, &all_sessions));
            self.node.compact_at = MIN_COMPACTION_BYTES.max(2 * compacted.len() as u64);
            self.cx.disk().replace(JOURNAL_FILE, compacted);
        }
        // We append even after a compaction, so that damage to it can't pass for a torn append.
        let change = self.to_record(keys, sessions);
        append_record(&mut self.cx.disk(), JOURNAL_FILE, &change);
        self.cx.disk().sync(JOURNAL_FILE);
    }

    fn to_record(&self, keys: &[String], sessions: &[SessionId]) -> Record {
        let kv = &self.node.kv;
        let key_state = |key: &String| {
            let delay = kv.delay_left(self.cx.now(), key);
            (key.clone(), kv.get(key).cloned(), delay)
        };
        let session_state = |id: &SessionId| (*id, self.node.sessions.get(id).cloned());
        Record {
            index: self.node.catalog.last_index().0,
            salt: self.node.salt,
            unix_micros: self.cx.wall().as_unix_micros(),
            keys: keys.iter().map(key_state).collect(),
            sessions: sessions.iter().map(session_state).collect(),
        }
    }

    /// Replays the journal into a node that has just booted. Panics if it's damaged in a way that a
    /// crash can't explain.
    pub fn recover(&mut self) {
        let log = read_records::<_, Record>(&self.cx.disk(), JOURNAL_FILE);
        assert!(
            !log.damaged,
            "broken disk: the record at byte {} of file {JOURNAL_FILE:?} is damaged. With an old \
             copy, the server could give a held lock to a second client, so stop all clients first",
            log.good_len
        );
        for record in log.records {
            self.replay(record);
        }

        // A crash can fall between the writes to the two files, so a session needs to be in both.
        let Some(Reply::Sessions(list)) = self.call_catalog(Request::Sessions) else {
            panic!("the catalog didn't list its sessions");
        };
        let in_catalog: BTreeSet<_> = list.iter().map(|session| session.id).collect();
        let in_journal: BTreeSet<_> = self.node.sessions.keys().copied().collect();
        for id in in_catalog.difference(&in_journal) {
            self.call_catalog(Request::DestroySession(*id));
        }
        // Even with no sessions, this saves. The first save compacts, which drops a torn record.
        let ended: Vec<_> = in_journal.difference(&in_catalog).copied().collect();
        self.sessions_ended(&ended);
    }

    fn replay(&mut self, record: Record) {
        self.node.salt = record.salt;
        while self.next_index() <= record.index {
            self.count_change();
        }

        // Only the wall clock knows a record's age, because the other one starts over at boot.
        let age = (self.cx.wall().as_unix_micros() - record.unix_micros).max(0);
        for (key, entry, delay) in record.keys {
            let left = delay.saturating_sub(Duration::from_micros(age as u64));
            let until = (!left.is_zero()).then(|| self.cx.now() + left);
            self.node.kv.restore(key, entry, until);
        }
        self.node.kv.forget_deletions(record.index);
        for (id, session) in record.sessions {
            match session {
                Some(session) => self.node.sessions.insert(id, session),
                None => self.node.sessions.remove(&id),
            };
        }
    }
}
