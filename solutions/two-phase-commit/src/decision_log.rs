//! The coordinator's log: decision records and end records. Stages 2 and 3.

use crate::coordinator::Coordinator;
use crate::names::{Gid, Past};
use node::{Addr, Ctx, read_records, record};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The log: [`node::append_record`] adds a [`DecisionRecord`], [`node::read_records`] reads all of them.
pub const DECISION_FILE: &str = "decisions";

/// A record of the log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum DecisionRecord {
    /// The decision record: the transaction is committed, and these participants must learn it.
    Committed(Gid, BTreeSet<Addr>),
    /// The end record: all of them have acknowledged it (stage 3).
    Ended(Gid),
    /// What `Coordinator::past` was when the log was made shorter (stage 3).
    Past(Past),
}

impl Coordinator {
    /// **Task 2.5** (read the log): fills [`Coordinator::committed`] and `Coordinator::past`, which
    /// are empty, from the log. After a crash they contain what they contained before, as far as it
    /// was on the disk.
    ///
    /// End records and `Past` records come from stage 3 on, and you read them now:
    /// [`Coordinator::move_to_past`] is what happens to a transaction that has ended. A torn record at the
    /// end of the log was never acted upon, and what is written from now on must be readable. A damaged
    /// record elsewhere may have been a commit: the coordinator must not start without it, and panics with
    /// a message that begins with `broken disk:`.
    pub(crate) fn recover(&mut self, cx: &mut Ctx<'_, Self>) {
        let found = read_records::<_, DecisionRecord>(&cx.disk(), DECISION_FILE);
        if found.damaged {
            panic!(
                "broken disk: the record at byte {} of file {DECISION_FILE:?} is damaged; it may be \
                 a commit. An old copy of the folder is not safe, because later commits would \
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

    /// Every participant knows that `gid` is committed: moves it from [`Coordinator::committed`] to
    /// `Coordinator::past`, in memory. Given.
    pub(crate) fn move_to_past(&mut self, cx: &Ctx<'_, Self>, gid: Gid) {
        self.committed.remove(&gid);
        self.past.add(gid, cx.cfg().remember);
    }

    /// **Task 3.6** (a shorter log): the log has become long, and most of it is about transactions that
    /// have ended. Afterwards it contains nothing that a restart does not need.
    ///
    /// A restart finds the same transactions in [`Coordinator::committed`] and `Coordinator::past` as without
    /// this call, also if the coordinator crashes in the middle of it. Participants that have acknowledged a
    /// commit may be missing there. [`node::record`] makes the bytes of one record, and
    /// [`node::DiskRef::replace`] exchanges the bytes of a file in one step.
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
