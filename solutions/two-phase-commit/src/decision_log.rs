//! Stages 2 and 3: the coordinator's log, which holds decision records and end records.

use crate::coordinator::Coordinator;
use crate::names::{Gid, Past};
use node::{Addr, Ctx, read_records, record};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The log file. [`node::append_record`] adds a [`DecisionRecord`], and [`node::read_records`]
/// reads them all.
pub const DECISION_FILE: &str = "decisions";

/// A record in the log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum DecisionRecord {
    /// The decision record: the transaction is committed, and these participants have to be told.
    Committed(Gid, BTreeSet<Addr>),
    /// The end record: all those participants have acknowledged the commit (stage 3).
    Ended(Gid),
    /// The value of `Coordinator::past` when the log was shortened (stage 3).
    Past(Past),
}

impl Coordinator {
    /// **Task 2.5** (read the log): restores [`Coordinator::committed`] and `Coordinator::past`
    /// from the log. Both start out empty. Afterward, they contain what they did before the crash,
    /// as far as it had reached the disk.
    ///
    /// End records and `Past` records are only written from stage 3 on, but you have to read them
    /// now. Only stage 3 tests that, so come back here if it finds `past` wrong after a restart.
    /// [`Coordinator::move_to_past`] is what happens to a transaction that has ended.
    ///
    /// The log may not be intact:
    ///
    /// - There can be a torn record at the end of the log. The coordinator never acted on that
    ///   record. Whatever it writes from now on must be readable.
    /// - A damaged record anywhere else may have been a commit, so the coordinator must not start
    ///   without it. The coordinator panics with a message that starts with `broken disk:`.
    pub(crate) fn recover(&mut self, cx: &mut Ctx<'_, Self>) {
        let found = read_records::<_, DecisionRecord>(&cx.disk(), DECISION_FILE);
        if found.damaged {
            panic!(
                "broken disk: the record at byte {} of file {DECISION_FILE:?} is damaged; it may be \
                 a commit. An old copy of the directory isn't safe, because later commits would \
                 count as aborted: keep this coordinator stopped until you have its complete log",
                found.good_len
            );
        }
        // A torn record that stays would hide our next commit from the next restart.
        if found.bad_len > 0 {
            cx.disk().truncate(DECISION_FILE, found.good_len);
        }
        for record in found.records {
            match record {
                DecisionRecord::Committed(gid, participants) => {
                    self.committed.insert(gid, participants);
                }
                DecisionRecord::Ended(gid) => self.move_to_past(cx, gid),
                DecisionRecord::Past(past) => self.past = past,
            }
        }
    }

    /// Moves `gid` from [`Coordinator::committed`] to `Coordinator::past`, in memory only. This is
    /// for a commit that every participant knows about. Provided.
    pub(crate) fn move_to_past(&mut self, cx: &Ctx<'_, Self>, gid: Gid) {
        self.committed.remove(&gid);
        self.past.add(gid, cx.cfg().remember);
    }

    /// **Task 3.6** (a shorter log): shortens the log, which has grown long and is mostly about
    /// transactions that have ended. Afterward, the log contains only what a restart needs.
    ///
    /// A restart finds the same transactions in [`Coordinator::committed`] and `Coordinator::past`
    /// as it would without this call, even if the coordinator crashes in the middle of it. A
    /// commit's set of participants may leave out the ones that have already acknowledged it.
    ///
    /// [`node::record`] encodes one record as bytes, and [`node::DiskRef::replace`] replaces the
    /// contents of a file in one step.
    pub(crate) fn shorten_log(&mut self, cx: &mut Ctx<'_, Self>) {
        // Without `past`, a client would receive "aborted" for an ended commit after a restart.
        let mut log = record(&DecisionRecord::Past(self.past.clone()));
        // Age does not matter: a bank that has been down for a week will still ask.
        for (gid, participants) in &self.committed {
            log.extend(record(&DecisionRecord::Committed(
                *gid,
                participants.clone(),
            )));
        }
        // One atomic step. A crash between a truncation and an append would lose every commit.
        cx.disk().replace(DECISION_FILE, log);
        cx.disk().sync(DECISION_FILE);
    }
}
