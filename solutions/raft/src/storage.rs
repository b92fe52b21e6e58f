//! Stage 3: what survives a crash: the term and the vote, and the log as a write-ahead log.
//!
//! Every effect of a handler that comes after a `sync` waits until the file is on the disk. The
//! handler itself does not wait. The crate `node` reads and writes the files: [`node::save`] and
//! [`node::load`] work with a single value, [`node::append_record`] and [`node::read_records`] with
//! a file of records.

use crate::entry::{Entry, Index, Term};
use crate::log::Log;
use crate::raft::Raft;
use crate::view::Role;
use node::{Addr, Ctx, append_record, load, read_records, save};

/// The file with the current term and the vote in it: one value, the pair of both, so that a crash
/// cannot separate them.
pub const VOTE_FILE: &str = "vote";
/// The write-ahead log: a record `(index, entry)` for each entry, in the order in which the entries
/// were stored. The file only grows, until a snapshot replaces its beginning. A record also says
/// that earlier records about its index, and about all later ones, are no longer valid.
pub const LOG_FILE: &str = "log";

impl Raft {
    /// **Task 3.1** (save the term and the vote, Figure 2): makes the current term and the vote in
    /// it durable, in [`VOTE_FILE`]. What the server sends after this call leaves when both are on
    /// the disk. Whenever the server crashes, the file contains either the previous pair or the new
    /// one.
    pub(crate) fn save_vote(&self, cx: &mut Ctx<'_, Self>) {
        // With two writes, a crash could leave the old term with a cleared vote: a second vote.
        save(
            &mut cx.disk(),
            VOTE_FILE,
            &(self.current_term, self.voted_for),
        );
        cx.disk().sync(VOTE_FILE);
    }

    /// **Task 3.2** (save entries): makes the log from the entry at `first` to its end durable, in
    /// [`LOG_FILE`]. What the server sends after this call leaves when all these entries are on the
    /// disk.
    ///
    /// A sync takes milliseconds, and one request can contain many entries. The number of syncs
    /// does not depend on the number of entries.
    pub(crate) fn save_entries(&self, cx: &mut Ctx<'_, Self>, first: Index) {
        for (i, entry) in self.log.from(first).iter().enumerate() {
            append_record(&mut cx.disk(), LOG_FILE, &(first + i as u64, entry));
        }
        // Holds back our answer. Otherwise the leader counts a copy that a power cut can erase.
        cx.disk().sync(LOG_FILE);
    }

    /// **Task 3.3** (the leader's three steps, thesis §10.2.1): the leader has appended the entry
    /// at `index` to its log, in memory; it is the last one. When this returns, the entry is on its
    /// way to the other servers and to this server's disk, and the leader's own copy counts for the
    /// majority *as soon as it is durable*. The other servers should not have to wait for the
    /// leader's disk.
    ///
    /// You order the steps: [`Raft::count_own_copy`], [`Raft::persist`], [`Raft::replicate`].
    pub(crate) fn replicate_and_save(&mut self, cx: &mut Ctx<'_, Self>, index: Index) {
        // Before the sync, so that the followers' disks work while ours does.
        self.replicate(cx);
        self.save_entries(cx, index);
        // After the sync, or one fast follower could commit an entry that only its disk has.
        self.count_own_copy(cx);
    }

    /// **Task 3.4** (the disk is ready): the disk has confirmed this server's log up to `index`, as
    /// the log was when the server led `term`. If it still leads this term, its own copy counts up
    /// to there ([`Raft::own_copy_counts`]). Otherwise, the log may have changed since, and nothing
    /// happens.
    pub(crate) fn on_persisted(&mut self, cx: &mut Ctx<'_, Self>, term: Term, index: Index) {
        // A slow sync can outlast our term. By now, `index` may hold another, unsaved entry.
        if self.role == Role::Leader && term == self.current_term {
            self.own_copy_counts(cx, index);
        }
    }

    /// **Task 3.5** (read the term and the vote): after a restart, the server has the term and the
    /// vote that [`Raft::save_vote`] has saved last. A server that starts for the first time has
    /// term 0 and no vote.
    pub(crate) fn recover_vote(&mut self, cx: &mut Ctx<'_, Self>) {
        let saved: Option<(Term, Option<Addr>)> = load(&cx.disk(), VOTE_FILE);
        (self.current_term, self.voted_for) = saved.unwrap_or_default();
    }

    /// **Task 3.6** (read the log): after a restart, returns the log that the records of
    /// [`LOG_FILE`] describe.
    ///
    /// A crash can leave a torn record at the end of the file. It was never acknowledged. It is
    /// removed from the file, because later records are appended there (the caller syncs the file),
    /// and a note in the trace ([`Ctx::note`]) says how many bytes were removed.
    ///
    /// A damaged record is different: the entry may have been acknowledged, so the server must not
    /// start without it. It panics, with a message for the operator that contains the name of the
    /// file, the byte at which the record begins, and what to do.
    ///
    /// The first record may have a later index than 1, because the entries before it are in a
    /// snapshot. The returned log then begins at this index, as after a snapshot whose last term is
    /// 0 ([`Log::behind`]). The caller adds the real term.
    pub(crate) fn recover_log(cx: &mut Ctx<'_, Self>) -> Log {
        let found = read_records::<_, (Index, Entry)>(&cx.disk(), LOG_FILE);
        if found.damaged {
            panic!(
                "broken disk: the record at byte {} of file {LOG_FILE:?} is damaged. It is not the torn end of the \
                 file, so its entry may have been acknowledged. An old copy of the folder is not safe: remove \
                 the server from the cluster and add a new one",
                found.good_len
            );
        }
        if found.bad_len > 0 {
            cx.note(format!("dropped {} bytes of a torn record", found.bad_len));
            // If the torn bytes stayed, the next restart would find records after them, and panic.
            cx.disk().truncate(LOG_FILE, found.good_len);
            cx.disk().sync(LOG_FILE);
        }
        let first = found.records.first().map_or(Index(1), |(index, _)| *index);
        let mut log = Log::behind(first.prev(), Term(0));
        for (index, entry) in found.records {
            // An index appears again where a later leader has replaced the end of our log.
            log.put(index, entry);
        }
        log
    }

    /// Reads the disk when the server boots. Given.
    pub(crate) fn boot_from_disk(&mut self, cx: &mut Ctx<'_, Self>) {
        self.recover_vote(cx);
        self.recover_snapshot(cx);
        self.recover_first_members(cx);
        let written = cx.disk().len(LOG_FILE).unwrap_or(0);
        let mut log = Raft::recover_log(cx);
        self.dropped_bytes = written.saturating_sub(cx.disk().len(LOG_FILE).unwrap_or(0));
        // What was read may have been only in the cache of the operating system. Now it is on the disk.
        cx.disk().sync(LOG_FILE);
        cx.disk().sync(VOTE_FILE);
        let (index, term) = (self.log.snapshot_index(), self.log.snapshot_term());
        if log.first_index() > index.next() {
            panic!(
                "broken disk: file {LOG_FILE:?} begins at entry {}, but the snapshot ends at entry {index}. If you \
                 are writing the lab, see tasks 5.2 and 5.5: the snapshot is saved first. Otherwise, remove the \
                 server from the cluster and add a new one, because an old copy of the folder is not safe",
                log.first_index()
            );
        }
        // After a crash between the writes of the two files, the log is still that from before the
        // snapshot. If the log does not contain the snapshot's last entry, the snapshot replaces all of it.
        if log.snapshot_index() == index || log.term_at(index) == Some(term) {
            log.compact(index, term);
            let entries = log.entries().to_vec();
            for entry in entries {
                self.push_entry(entry);
            }
        } else {
            cx.disk().replace(LOG_FILE, []);
            cx.disk().sync(LOG_FILE);
        }
    }
}
