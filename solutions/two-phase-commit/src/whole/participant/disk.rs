// lab: yours file
//! Stage 1: the bank's log.
//!
//! Every durable change is a [`Record`], and [`Participant::apply`] carries it out both the first
//! time and after a restart, so the two can't disagree. A checkpoint is a record too. It replaces
//! the log in one atomic step, which leaves no second file to keep in order with the first.

use super::super::log;
use super::{Branch, Participant, Writes};
use crate::{Accounts, Gid, LOG_FILE, Recent};
use node::{Ctx, append_record, record};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Serialize, Deserialize)]
pub(super) enum Record {
    Prepared(Gid, Branch),
    /// It has the changes even if they're in a `Prepared` too, so that a commit without a vote is
    /// also one record, which a crash can't split.
    Committed(Gid, Writes),
    Aborted(Gid),
    /// No copy of this transaction's work may start it again (stage 3).
    Started(Gid),
    Checkpoint {
        accounts: Accounts,
        prepared: BTreeMap<Gid, Branch>,
        started: Recent,
        committed: Recent,
    },
    /// Follows each checkpoint. As the last record, a damaged checkpoint could pass for a torn one,
    /// and we'd start over with the initial balances.
    Seal,
}

impl Participant {
    pub(super) fn recover(cx: &mut Ctx<'_, Self>) -> Participant {
        let mut bank = Participant {
            accounts: Accounts::new(&cx.cfg().accounts),
            branches: BTreeMap::new(),
            queue: Vec::new(),
            started: Recent::default(),
            committed: Recent::default(),
            checkpoint_len: 0,
        };
        for record in log::recover(cx, LOG_FILE) {
            bank.apply(record);
        }
        bank
    }

    /// Logs `record` and carries it out. Unless it's an abort, any message that we send afterward
    /// waits until the record is durable.
    pub(super) fn write(&mut self, cx: &mut Ctx<'_, Self>, record: Record) {
        append_record(&mut cx.disk(), LOG_FILE, &record);
        // A lost abort only costs an inquiry. A lost yes or commit could cost half a transfer.
        if !matches!(record, Record::Aborted(_)) {
            cx.disk().sync(LOG_FILE);
        }
        self.apply(record);

        // The checkpoint itself doesn't count, or a big bank would write one for every record.
        if log_len(cx) - self.checkpoint_len > cx.cfg().log_limit {
            self.checkpoint(cx);
        }
    }

    fn apply(&mut self, record: Record) {
        match record {
            Record::Prepared(gid, branch) => {
                self.branches.insert(gid, branch);
            }
            Record::Committed(gid, writes) => {
                for (account, balance) in writes {
                    self.accounts.commit(&account, balance, gid);
                }
                self.branches.remove(&gid);
                self.started.insert(gid);
                self.committed.insert(gid);
            }
            Record::Aborted(gid) => {
                self.branches.remove(&gid);
            }
            Record::Started(gid) => {
                self.started.insert(gid);
            }
            Record::Checkpoint {
                accounts,
                prepared,
                started,
                committed,
            } => {
                self.accounts = accounts;
                self.branches = prepared;
                self.started = started;
                self.committed = committed;
            }
            Record::Seal => {}
        }
    }

    fn checkpoint(&mut self, cx: &mut Ctx<'_, Self>) {
        // Unprepared work stays out. We don't log its abort, so a restart would bring it back.
        let mut prepared = self.branches.clone();
        prepared.retain(|_, branch| branch.prepared);
        let checkpoint = Record::Checkpoint {
            accounts: self.accounts.clone(),
            prepared,
            started: self.started.clone(),
            committed: self.committed.clone(),
        };

        let log = [record(&checkpoint), record(&Record::Seal)].concat();
        cx.disk().replace(LOG_FILE, log);
        cx.disk().sync(LOG_FILE);
        self.checkpoint_len = log_len(cx);
    }
}

fn log_len(cx: &mut Ctx<'_, Participant>) -> u64 {
    cx.disk().len(LOG_FILE).unwrap_or(0)
}
