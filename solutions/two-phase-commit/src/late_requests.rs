//! How a bank handles requests about a transaction whose work is gone (from stage 3 on). Provided
//! code, which no task needs.
//!
//! The tasks forget a transaction when it ends, and a crash makes them forget its unprepared work.
//! A late copy of that work would then look new, and a one-phase commit of it would look like a
//! repeated commit. The handlers keep a [`Begun`] to tell these cases apart.
//!
//! A [`Begun`] has to survive a restart, but the format of the log and the checkpoint is yours. It
//! therefore has a file of its own, and it's kept inside [`crate::Accounts`], where it sees each
//! commit that your recovery replays.
//!
//! A bank may also restore commits without replaying them, and then we can't tell lost work from a
//! repeated commit. We notice this from a missing log, or from an account whose writer we never saw
//! commit. Such a bank confirms every commit of a transaction from before its restart.
//!
//! A commit that isn't replayed can go unnoticed if it left nothing in the accounts, because it
//! only read or its accounts were closed. The bank then replies "aborted" if it's repeated.

use crate::account::Statement;
use crate::begun::Begun;
use crate::names::{Decision, Gid};
use crate::participant::Participant;
use crate::write_ahead_log::LOG_FILE;
use node::{Ctx, load, save};
use std::convert::identity;

/// The file in which a bank keeps its [`Begun`].
const BEGUN_FILE: &str = "begun";

/// The directory that task 1.6 gets as its disk when none of its own files exists.
const EMPTY_DISK: &str = "first-start/";

impl Participant {
    /// Whether this step of the work of `gid` may run. A late copy must not bring back a
    /// transaction that has ended here. A repeated commit would move its money again, and another
    /// bank that asks about it would be told to abort.
    pub(crate) fn admits_work(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        gid: Gid,
        step: u32,
        statements: &[Statement],
    ) -> bool {
        if !self.branches.contains_key(&gid) && !self.accounts.begun.start(gid) {
            return false;
        }
        // A request for a vote doesn't say how many steps there were. If a copy of step 1 could
        // start the transaction again after a crash, the bank would vote yes without this change.
        let writes = statements.iter().any(|statement| statement.action.writes());
        if step > 1 && writes {
            self.never_start_again(cx, gid);
        }
        true
    }

    /// How `gid` really ends when the bank is told `decision`. A one-phase commit can arrive after
    /// the bank has given up the work, or lost it in a crash. Call this before task 1.4.
    pub(crate) fn true_end(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        gid: Gid,
        decision: Decision,
    ) -> Decision {
        let is_unknown = !self.branches.contains_key(&gid);
        if decision == Decision::Commit && is_unknown && !self.accounts.has_writer(gid) {
            if !self.accounts.begun.misses_commits {
                // If the bank had committed `gid`, it would remember that it has started.
                self.accounts.begun.start(gid);
            }
            if self.accounts.begun.only_worked.contains(gid) {
                self.never_start_again(cx, gid);
                return Decision::Abort;
            }
        }
        self.accounts.begun.note_past_work(gid);
        decision
    }

    /// Makes sure that not even a crash lets a copy of its work start `gid` again. Costs one forced
    /// write, unless the file already has the transaction.
    pub(crate) fn never_start_again(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        if !self.accounts.begun.on_disk.contains(gid) {
            self.store_begun(cx);
        }
    }

    pub(crate) fn store_begun(&mut self, cx: &mut Ctx<'_, Self>) {
        let begun = &mut self.accounts.begun;
        begun.on_disk = begun.started.clone();
        save(&mut cx.disk(), BEGUN_FILE, begun);
        cx.disk().sync(BEGUN_FILE);
    }

    /// Recovers the bank with task 1.6, and adds what [`BEGUN_FILE`] remembers.
    pub(crate) fn recover_with_begun(cx: &mut Ctx<'_, Self>) -> Participant {
        let stored: Option<Begun> = load(&cx.disk(), BEGUN_FILE);
        let files = cx.disk().list();
        let is_ours = |file: &String| file == BEGUN_FILE || file.starts_with(EMPTY_DISK);
        let is_first_start = files.iter().all(is_ours);
        // Task 1.6 may expect its own files on any disk that isn't empty.
        let hides_ours = is_first_start && stored.is_some();
        let dir = if hides_ours { EMPTY_DISK } else { "" };
        let (mut bank, _) = cx.scope_with(cx.cfg(), dir, identity, identity, Participant::recover);
        let writers: Vec<Gid> = bank.accounts.rows().filter_map(|row| row.writer).collect();
        let begun = &mut bank.accounts.begun;
        begun.misses_commits = !is_first_start && !files.iter().any(|file| file == LOG_FILE);
        begun.note_writers(writers);
        begun.merge(stored.unwrap_or_default());
        bank
    }
}
