// lab: yours file
//! Stage 2: the coordinator's log. It has no record for an abort, because any transaction that we
//! don't know counts as aborted.

use super::super::log;
use super::Coordinator;
use crate::{CoordinatorConfig, DECISION_FILE, Gid, Past};
use node::{Addr, Ctx, append_record};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Serialize, Deserialize)]
pub(super) enum Record {
    /// The coordinator has started with this epoch.
    Epoch(u32),
    /// The transaction is committed, and these participants have to be told.
    Committed(Gid, BTreeSet<Addr>),
    /// They have all acknowledged it (stage 3).
    Ended(Gid),
    /// What's left of the `Ended` records after the log was shortened (stage 3).
    Past(Past),
}

impl Coordinator {
    pub(super) fn recover(cx: &mut Ctx<'_, Self>) -> Coordinator {
        let mut coordinator = Coordinator {
            epoch: 0,
            seq: 0,
            undecided: BTreeMap::new(),
            committed: BTreeMap::new(),
            past: Past::default(),
        };
        for record in log::recover(cx, DECISION_FILE) {
            coordinator.apply(cx.cfg(), record);
        }
        coordinator
    }

    /// Logs `record` and carries it out. Unless it's an end record, any message that we send
    /// afterward waits until the record is durable.
    pub(super) fn write(&mut self, cx: &mut Ctx<'_, Self>, record: Record) {
        append_record(&mut cx.disk(), DECISION_FILE, &record);
        // If a crash loses an end record, we only repeat the commit.
        if !matches!(record, Record::Ended(_)) {
            cx.disk().sync(DECISION_FILE);
        }
        self.apply(cx.cfg(), record);
    }

    fn apply(&mut self, cfg: &CoordinatorConfig, record: Record) {
        match record {
            Record::Epoch(epoch) => self.epoch = epoch,
            Record::Committed(gid, waiting) => {
                self.committed.insert(gid, waiting);
            }
            Record::Ended(gid) => {
                self.committed.remove(&gid);
                self.past.add(gid, cfg.remember);
            }
            Record::Past(past) => self.past = past,
        }
    }
}
