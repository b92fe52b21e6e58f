// lab: yours file
//! Stage 3: one journal holds everything that has to survive a crash, and a boot replays it.
//!
//! With a single file, no crash can leave two files that disagree. Each function here ends with a
//! sync, which holds back whatever the caller sends next.

use super::log::{Log, Snapshot};
use super::{Cx, Raft, State};
use crate::{Entry, Index, Msg, Term};
use node::{Addr, append_record, read_records, record};
use serde::{Deserialize, Serialize};

const JOURNAL: &str = "journal";

#[derive(Serialize, Deserialize)]
enum Record {
    /// In two records, a crash could leave the old term with a cleared vote: a second vote.
    Vote(Term, Option<Addr>),
    /// Also deletes the earlier entries from this index on.
    Entry(Index, Entry),
    /// Only ever the first record.
    Snapshot(Snapshot),
}

impl Raft {
    pub(super) fn set_vote(&mut self, cx: &mut Cx, term: Term, voted_for: Option<Addr>) {
        self.term = term;
        self.voted_for = voted_for;
        save(cx, [Record::Vote(term, voted_for)]);
    }

    /// Saves the entries from `first` to the end of the log.
    pub(super) fn save_entries(&self, cx: &mut Cx, first: Index) {
        save(cx, self.entry_records(first));
    }

    /// Saves the entry that we've just appended as the leader, and counts our copy once it's safe.
    pub(super) fn save_own_entry(&mut self, cx: &mut Cx, index: Index) {
        let term = self.term;
        self.save_entries(cx, index);
        if cx.cfg().durable {
            // If we counted it now, one fast follower could commit an entry that only its disk has.
            cx.send(self.me, Msg::Persisted { term, index });
        } else {
            self.on_persisted(term, index);
        }
    }

    pub(super) fn on_persisted(&mut self, term: Term, index: Index) {
        // A slow sync can outlast our term. By now, `index` may hold another, unsaved entry.
        if let State::Leader(leader) = &mut self.state
            && term == self.term
        {
            leader.saved = leader.saved.max(index);
        }
    }

    /// Replaces the journal with one that starts at the current snapshot. A crash leaves either the
    /// old journal or the new one.
    pub(super) fn rewrite_journal(&self, cx: &mut Cx) {
        if !cx.cfg().durable {
            return;
        }
        let mut bytes = record(&Record::Snapshot(self.log.snapshot().clone()));
        bytes.extend(
            self.entry_records(Index(0))
                .flat_map(|entry| record(&entry)),
        );
        bytes.extend(record(&Record::Vote(self.term, self.voted_for)));
        cx.disk().replace(JOURNAL, bytes);
        cx.disk().sync(JOURNAL);
    }

    pub(super) fn recover(&mut self, cx: &mut Cx) {
        if cx.cfg().durable {
            self.replay_journal(cx);
        }

        let initial_log = &cx.cfg().initial_log;
        if self.term == Term(0) && !initial_log.is_empty() {
            // The journal may already have these entries, if we crashed before we saved the term.
            for (index, entry) in (1..).zip(initial_log) {
                self.log.put(Index(index), entry.clone());
            }
            self.save_entries(cx, Index(1));
            self.set_vote(cx, self.log.last_term(), None);
        }
    }

    fn replay_journal(&mut self, cx: &mut Cx) {
        let journal = read_records(&cx.disk(), JOURNAL);
        // If we went on without this record, we could help elect a leader that lacks a committed
        // entry.
        assert!(
            !journal.damaged,
            "broken disk: the record at byte {} of file {JOURNAL:?} is damaged, and it may have \
             been acknowledged. Remove this server from the cluster and add a new one",
            journal.good_len
        );
        if journal.bad_len > 0 {
            cx.note(format!(
                "dropped {} bytes of a torn record",
                journal.bad_len
            ));
            self.dropped_bytes = journal.bad_len;
            // If the torn bytes stayed, the next boot would find records after them, and panic.
            cx.disk().truncate(JOURNAL, journal.good_len);
        }
        // After a `kill -9`, what we read may only be in the page cache, and we're about to
        // acknowledge it.
        cx.disk().sync(JOURNAL);

        for record in journal.records {
            match record {
                Record::Vote(term, voted_for) => (self.term, self.voted_for) = (term, voted_for),
                Record::Entry(index, entry) => self.log.put(index, entry),
                Record::Snapshot(snapshot) => self.log = Log::after(snapshot),
            }
        }
        self.commit_index = self.log.snapshot().index;
    }

    fn entry_records(&self, first: Index) -> impl Iterator<Item = Record> {
        let entries = self.log.since(first.prev());
        entries.map(|(index, entry)| Record::Entry(index, entry.clone()))
    }
}

fn save(cx: &mut Cx, records: impl IntoIterator<Item = Record>) {
    if cx.cfg().durable {
        for record in records {
            append_record(&mut cx.disk(), JOURNAL, &record);
        }
        cx.disk().sync(JOURNAL);
    }
}
