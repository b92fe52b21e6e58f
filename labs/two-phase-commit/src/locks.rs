//! Stage 4: shared and exclusive locks, and transactions that wait for them.

use crate::account::{Action, Refused, Row, Statement};
use crate::message::Timer;
use crate::names::{Decision, Gid, Vote};
use crate::participant::{Branch, Caller, Participant};
use node::Ctx;
use std::collections::{BTreeSet, VecDeque};

/// A transaction's work that is in progress or waiting for a lock.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Waiting {
    /// Who gets the reply.
    pub caller: Caller,
    /// The transaction.
    pub gid: Gid,
    /// Which step of the transaction's work this is (see [`crate::Request::Work`]).
    pub step: u32,
    /// The remaining statements. If the work is waiting, it needs the lock for the first one.
    pub left: VecDeque<Statement>,
    /// The results of the statements that are already done.
    pub rows: Vec<Row>,
    /// Whether [`Timer::LockWait`] is set for this work.
    pub timed: bool,
}

impl Participant {
    /// **Task 4.2** (find what is in the way): returns the transactions that have to go first
    /// before `gid` can execute `statement`. If there aren't any, `gid` can execute it now.
    ///
    /// Each kind of action needs something different:
    ///
    /// - [`Action::Read`] never waits for another transaction.
    /// - [`Action::Share`] reads a committed balance, which stays true until the reading
    ///   transaction ends here. From this statement until then, no other transaction changes the
    ///   account.
    /// - An action that writes needs the account to itself. No other transaction that is still open
    ///   here has changed the account or read it under a lock.
    ///
    /// A steady stream of new transactions must not keep another one waiting forever. If earlier
    /// work is waiting for the account and couldn't run at the same time as `statement`, the
    /// earlier work goes first. However, a transaction that has already locked the account doesn't
    /// queue behind others for it.
    ///
    /// [`Branch::reads`] and [`Branch::writes`] say what each transaction has locked. The work of
    /// `gid` may itself be in [`Participant::waiting`], and work that arrived after it doesn't
    /// block it.
    pub(crate) fn blockers(&self, gid: Gid, statement: &Statement) -> BTreeSet<Gid> {
        todo!("task 4.2")
    }

    /// **Task 4.3** (work, or wait): executes the remaining statements of `work` in order, each one
    /// as soon as nothing blocks it. If the work has waited before, it continues where it stopped.
    ///
    /// The work gets its reply when all its statements are done ([`Participant::done`]), or when
    /// one of them is rejected ([`Participant::refuse`]).
    ///
    /// - [`Participant::next_statement`] executes one statement. An account that [`Action::Share`]
    ///   reads is in [`Branch::reads`] from then on.
    /// - Work that has to wait stays in [`Participant::waiting`] until [`Participant::wake`] takes
    ///   it out.
    /// - [`Timer::LockWait`] fires [`crate::ParticipantConfig::lock_patience`] after the work
    ///   *first* had to wait, even if the work was woken in between. For example, with a
    ///   `lock_patience` of 100 ms, if the work starts waiting at 10 ms and still can't get that
    ///   lock at 30 ms, the timer fires at 110 ms. Whether the time starts over when the work moves
    ///   on to another lock is up to you.
    pub(crate) fn go_on(&mut self, cx: &mut Ctx<'_, Self>, work: Waiting) {
        todo!("task 4.3")
    }

    /// **Task 4.4** (decide who gives up): decides whether `gid` gives up, now that its work has
    /// waited [`crate::ParticipantConfig::lock_patience`] for a lock.
    ///
    /// This may be a deadlock: `gid` may be waiting for a transaction that is in turn waiting for
    /// `gid`, here or at another bank. This bank can't see what happens at other banks.
    ///
    /// - When transactions are waiting for each other, at least one of them gives up. If they're
    ///   waiting only for each other, at least one of them doesn't give up.
    /// - The oldest transaction of all never gives up. [`Gid`] says how transactions are ordered.
    /// - A transaction that gives up is rejected with [`Refused::Deadlock`]
    ///   ([`Participant::refuse`]).
    /// - If the transaction doesn't give up, this function is called for it again after another
    ///   `lock_patience`.
    pub(crate) fn on_lock_wait(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        todo!("task 4.4")
    }

    /// **Task 4.5** (vote as a reader): votes on `gid`. From stage 4 on, this function replaces
    /// [`Participant::prepare`].
    ///
    /// A transaction that hasn't changed anything here doesn't need the decision, so the vote is
    /// [`Vote::ReadOnly`]. After that vote:
    ///
    /// - The transaction has ended here, and other transactions can take its locks.
    /// - Nothing was written to disk.
    /// - If the coordinator asks again, the bank no longer knows the transaction and votes
    ///   [`Vote::No`].
    ///
    /// Giving up the locks is safe now, though it wasn't earlier, because the coordinator asks for
    /// votes once the transaction has done *all* its work at all participants.
    ///
    /// Every other transaction is asked to prepare, as before.
    pub(crate) fn vote(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) -> Vote {
        todo!("task 4.5")
    }

    /// **Task 4.6** (wake the waiting transactions): resumes all the waiting work that can
    /// continue, in the order it arrived ([`Participant::go_on`]). It's called when a transaction
    /// may have ended here.
    ///
    /// - Waiting work is dropped if its transaction has ended here.
    /// - Work that continues can be rejected. That ends its transaction too, and other work may
    ///   have been waiting for that transaction.
    ///
    /// One thing is easy to miss. If the work that continues isn't in [`Participant::waiting`]
    /// itself, [`Participant::blockers`] treats everything in `waiting` as earlier work.
    pub(crate) fn wake(&mut self, cx: &mut Ctx<'_, Self>) {
        todo!("task 4.6")
    }
}
