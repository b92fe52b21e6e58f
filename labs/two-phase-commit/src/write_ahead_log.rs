//! Stage 1: what a participant has on its disk: a write-ahead log, and now and then a checkpoint.

use crate::account::Accounts;
use crate::names::{Decision, Gid};
use crate::participant::{Branch, Participant};
use node::{Ctx, load, read_records, save};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The log: [`node::append_record`] adds a [`BankRecord`], [`node::read_records`] reads all of them.
pub const LOG_FILE: &str = "log";
/// The checkpoint: [`node::save`] writes it, [`node::load`] reads it.
pub const CHECKPOINT_FILE: &str = "checkpoint";

/// A record of the log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum BankRecord {
    /// The transaction is prepared, with these changes.
    Prepared(Gid, Branch),
    /// The transaction, which was prepared, has ended here.
    Finished(Gid, Decision),
    /// The transaction is committed with these changes, without having been prepared.
    Committed(Gid, Branch),
}

impl Participant {
    /// **Task 1.5** (write a checkpoint): the log has become long. When this function has returned,
    /// it is short again: a restart reads no record that is older than this call.
    ///
    /// A restart finds the same balances and the same prepared transactions as without the checkpoint,
    /// also if the bank crashes in the middle of this function. What a checkpoint contains is your
    /// decision.
    pub(crate) fn checkpoint(&mut self, cx: &mut Ctx<'_, Self>) {
        todo!("task 1.5")
    }

    /// **Task 1.6** (recover): the bank as it is after a crash, from what is on its disk. At the
    /// first start there is nothing, and it has the accounts of its configuration.
    ///
    /// - The balances contain every commit that was acknowledged.
    /// - Each transaction for which the bank has voted yes, and whose end was not acknowledged, is
    ///   prepared, with its locks. A transaction that was not prepared is gone.
    /// - A crash can leave a torn record at the end of the log. It was never answered. What is written
    ///   from now on must be readable after the next crash.
    /// - A damaged record that is not the torn end ([`node::Records::damaged`]) may have been a promise.
    ///   The bank must not start without it: it panics with a message that begins with `broken disk:`
    ///   and names the file.
    pub(crate) fn recover(cx: &mut Ctx<'_, Self>) -> Participant {
        // The first start is given, so that the tests of the earlier tasks can run. Add your own fields here.
        if cx.disk().list().is_empty() {
            return Participant {
                accounts: Accounts::new(&cx.cfg().accounts),
                branches: BTreeMap::new(),
                waiting: Vec::new(),
            };
        }
        todo!("task 1.6")
    }
}
