//! What the guided route's handlers remember about the transactions that have started at a bank.
//! Provided code, which no task needs.

use crate::names::Gid;
use crate::recent::Recent;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The transactions that have started at this bank.
///
/// A transaction that's too old to be remembered counts as started, and as committed if someone
/// asks to commit it. That can abort a very slow transaction, but it never runs one twice.
// The explorer tells states apart by their hashes, so the hash must not ignore the contents.
#[allow(clippy::derived_hash_with_manual_eq)]
#[derive(Clone, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Begun {
    pub(crate) started: Recent,
    /// The ones that haven't been asked to vote or told a decision. If the bank no longer has one
    /// of them, its work is gone.
    pub(crate) only_worked: Recent,
    /// Whether the bank has ever restored commits without replaying them.
    pub(crate) misses_commits: bool,
    /// During recovery: the accounts' writers that were restored and not replayed.
    #[serde(skip)]
    restored: BTreeSet<Gid>,
    /// The value of `started` in the bank's file.
    #[serde(skip)]
    pub(crate) on_disk: Recent,
}

/// Always true, so that [`crate::Accounts`] equal their copy in a checkpoint.
impl PartialEq for Begun {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}
impl Eq for Begun {}

impl Begun {
    /// Notes that `gid` starts now. Returns false if it may have started before.
    pub(crate) fn start(&mut self, gid: Gid) -> bool {
        let is_new = self.started.insert(gid);
        if is_new {
            self.only_worked.insert(gid);
        }
        is_new
    }

    /// Notes that `gid` was asked to vote, or has ended the way it was told to.
    pub(crate) fn note_past_work(&mut self, gid: Gid) {
        self.only_worked.remove(gid);
    }

    /// Notes that `gid` is committed, and has replaced the balance that `replaced` wrote.
    pub(crate) fn note_commit(&mut self, gid: Gid, replaced: Option<Gid>) {
        self.note_writers(replaced);
        self.started.insert(gid);
    }

    pub(crate) fn note_writers(&mut self, writers: impl IntoIterator<Item = Gid>) {
        let unseen = writers.into_iter().filter(|gid| !self.started.covers(*gid));
        self.restored.extend(unseen);
    }

    /// After recovery, adds what was `stored` before the crash.
    pub(crate) fn merge(&mut self, stored: Begun) {
        self.on_disk = stored.started.clone();
        let restored = std::mem::take(&mut self.restored);
        let is_news = |gid: &Gid| !stored.started.covers(*gid) || stored.only_worked.contains(*gid);
        self.misses_commits |= stored.misses_commits || restored.iter().any(is_news);
        if !self.misses_commits {
            // A transaction that the log has committed since is already known, so `start` skips it.
            for gid in stored.only_worked.into_gids() {
                self.start(gid);
            }
        }
        for gid in stored.started.into_gids().chain(restored) {
            self.started.insert(gid);
        }
    }
}
