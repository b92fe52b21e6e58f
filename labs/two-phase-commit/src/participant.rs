//! Stage 1: a bank as a participant. The bank does a transaction's work, promises to commit it, and
//! carries out the decision.
//!
//! We provide the handlers in `participant/given.rs`. They call your functions and send the
//! replies.

mod given;

use crate::account::{Accounts, Refused, Statement};
use crate::locks::Waiting;
use crate::names::{Account, Decision, Gid, Vote};
use crate::write_ahead_log::{BankRecord, LOG_FILE};
use node::{Addr, Ctx, OpId, append_record};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
#[allow(unused_imports, reason = "your code may name the type of a timeout")]
use std::time::Duration;

pub(crate) use crate::config::ParticipantConfig;

/// What a transaction has done at this participant.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Branch {
    /// The new balance of each account that the transaction changed, or `None` if it closed the
    /// account.
    pub writes: BTreeMap<Account, Option<i64>>,
    /// The accounts that it has read with [`crate::Action::Share`] (stage 4).
    pub reads: BTreeSet<Account>,
    /// The transaction's participants. The bank learns them from [`crate::Request::Prepare`].
    pub participants: BTreeSet<Addr>,
    /// Whether this participant has promised to commit the transaction and is waiting for the
    /// decision.
    pub prepared: bool,
    /// Text that the server wrapping this participant keeps with the transaction. It's empty in the
    /// simulator.
    pub label: String,
    /// The latest step of the transaction's work (see [`crate::Request::Work`]).
    pub(crate) step: u32,
}

/// Who gets a reply.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Caller {
    /// Another node, which gets the reply as a message.
    Peer(Addr),
    /// A client of this node, which gets the reply as the result of its operation.
    Client(OpId),
}

/// A bank.
///
/// Invariant: an account is in the `writes` of at most one branch. That entry is the account's
/// lock, so a lock lasts exactly as long as its branch.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Participant {
    /// The committed balances, and nothing else.
    pub(crate) accounts: Accounts,
    /// The transactions that have done work here and haven't ended here yet.
    pub(crate) branches: BTreeMap<Gid, Branch>,
    /// Work that is waiting for a lock, in the order it arrived (stage 4). It has no limit of its
    /// own, because a server already limits its clients, and a copy of a request isn't added.
    pub(crate) waiting: Vec<Waiting>,
}

impl Participant {
    /// **Task 1.1** (find the holder of a lock): returns the *other* transaction that holds the
    /// lock on `account`, if there is one. That's a transaction other than `gid` that has changed
    /// `account` at this bank and hasn't ended here yet.
    pub(crate) fn holder(&self, gid: Gid, account: &Account) -> Option<Gid> {
        todo!("task 1.1")
    }

    /// **Task 1.2** (carry out a statement): executes `statement` as part of the transaction `gid`.
    /// Returns the account's balance afterward, as this transaction sees it, or `None` if the
    /// transaction has closed the account.
    ///
    /// - The transaction sees its own changes. Other transactions don't see them before the commit,
    ///   and an abort leaves no trace of them.
    /// - If another transaction has changed the account, this one can read the account but can't
    ///   change it. Trying to change it fails with [`Refused::Locked`].
    /// - [`crate::Action::apply`] knows the other reasons to reject a statement. A rejected
    ///   statement doesn't change anything.
    ///
    /// For example, if an account has 100 and a transaction withdraws 10, that transaction now
    /// reads 90, while all the others still read 100.
    pub(crate) fn execute(
        &mut self,
        gid: Gid,
        statement: &Statement,
    ) -> Result<Option<i64>, Refused> {
        todo!("task 1.2")
    }

    /// **Task 1.3** (vote): says whether this bank will be able to commit `gid`, no matter what
    /// happens from now on. The caller sends the vote after this function returns.
    ///
    /// [`Vote::Yes`] is a promise. The bank keeps the transaction's changes and its locks until it
    /// learns the decision, even if it crashes in the meantime.
    ///
    /// The vote is [`Vote::No`] in two cases:
    ///
    /// - The bank doesn't know the transaction. It may have crashed since it did the work.
    /// - [`ParticipantConfig::max_prepared`] other transactions are already prepared.
    ///
    /// After a no vote, nothing of the transaction remains at this bank, because the bank won't get
    /// another message about it.
    ///
    /// A coordinator can ask twice. The second request gets the same vote and doesn't change
    /// anything.
    ///
    /// A yes vote costs one forced write (`sync`), and a no vote costs none.
    pub(crate) fn prepare(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) -> Vote {
        todo!("task 1.3")
    }

    /// **Task 1.4** (carry out the decision): ends the transaction `gid` at this bank. The caller
    /// sends the acknowledgment after this function returns, and then the coordinator may forget
    /// the transaction.
    ///
    /// - After [`Decision::Commit`], the transaction's changes are the accounts' balances from now
    ///   on, even after a crash.
    /// - After [`Decision::Abort`], the balances are what they were before the transaction.
    /// - Either way, other transactions can change the accounts again.
    /// - If the bank doesn't know the transaction, nothing changes. Either the transaction already
    ///   ended here, or its unprepared work was lost in a crash. The caller sends the
    ///   acknowledgment in this case too.
    ///
    /// A crash may undo an abort. The transaction is then prepared again, and the bank asks for the
    /// decision again. But once another transaction that changed the same account is prepared or
    /// committed, a crash must no longer undo the abort.
    ///
    /// A transaction that did all its work at this one bank is committed without being prepared
    /// first. If the bank crashes before it acknowledges that commit, then afterward it has either
    /// all of the transaction's changes or none of them, and the transaction isn't prepared.
    ///
    /// A commit costs one forced write, and an abort costs none.
    pub(crate) fn finish(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid, decision: Decision) {
        todo!("task 1.4")
    }

    /// Applies a committed transaction's changes to the balances, in memory only. Provided.
    pub(crate) fn apply(&mut self, gid: Gid, branch: &Branch) {
        for (account, balance) in &branch.writes {
            self.accounts.commit(account, *balance, gid);
        }
        // If the transaction only read, this is the only way to recognize a repeated commit.
        self.accounts.begun.note_commit(gid, None);
    }
}
