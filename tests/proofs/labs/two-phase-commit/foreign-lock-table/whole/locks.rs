//! The lock table: for each account, who holds its lock and who is in line for it.

use crate::{Account, Gid};
use std::collections::{BTreeMap, BTreeSet};

/// The kind of a lock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Mode {
    Shared,
    Exclusive,
}

/// A transaction's wish for a lock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Claim {
    pub gid: Gid,
    pub mode: Mode,
    /// Work that arrived earlier has a smaller ticket.
    pub ticket: u64,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Lock {
    writer: Option<Gid>,
    readers: BTreeSet<Gid>,
    /// The claims that wait for this account, by ticket.
    queue: BTreeMap<u64, Claim>,
}

impl Lock {
    fn blockers(&self, claim: Claim) -> BTreeSet<Gid> {
        let exclusive = claim.mode == Mode::Exclusive;
        let mut blockers: BTreeSet<Gid> = self.writer.into_iter().collect();
        if exclusive {
            blockers.extend(&self.readers);
        }
        // A holder skips the queue, which may be waiting for it.
        let is_holder = self.writer == Some(claim.gid) || self.readers.contains(&claim.gid);
        if !is_holder {
            for (_, ahead) in self.queue.range(..claim.ticket) {
                if exclusive || ahead.mode == Mode::Exclusive {
                    blockers.insert(ahead.gid);
                }
            }
        }
        blockers.remove(&claim.gid);
        blockers
    }
}

/// All the locks of a bank. An account that nobody holds or wants has no entry.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct LockTable(BTreeMap<Account, Lock>);

impl LockTable {
    /// A ticket behind all the work that's waiting.
    pub fn next_ticket(&self) -> u64 {
        let tickets = self.queued().map(|(_, claim)| claim.ticket);
        tickets.max().map_or(0, |last| last + 1)
    }

    /// Takes the lock and returns true, or joins the account's queue and returns false.
    pub fn acquire(&mut self, account: &Account, claim: Claim) -> bool {
        let lock = self.0.entry(account.clone()).or_default();
        if !lock.blockers(claim).is_empty() {
            lock.queue.insert(claim.ticket, claim);
            return false;
        }
        lock.queue.remove(&claim.ticket);
        self.grant(account, claim.gid, claim.mode);
        true
    }

    /// Hands out a lock without looking for conflicts.
    pub fn grant(&mut self, account: &Account, gid: Gid, mode: Mode) {
        let lock = self.0.entry(account.clone()).or_default();
        match mode {
            Mode::Exclusive => lock.writer = Some(gid),
            Mode::Shared => {
                lock.readers.insert(gid);
            }
        }
    }

    /// Frees the transaction's locks, and takes it out of any queue.
    pub fn release(&mut self, gid: Gid) {
        self.0.retain(|_, lock| {
            lock.writer.take_if(|writer| *writer == gid);
            lock.readers.remove(&gid);
            lock.queue.retain(|_, claim| claim.gid != gid);
            *lock != Lock::default()
        });
    }

    /// The accounts on which the transaction holds this kind of lock.
    pub fn held(&self, gid: Gid, mode: Mode) -> Vec<Account> {
        let held = self.0.iter().filter(|(_, lock)| match mode {
            Mode::Exclusive => lock.writer == Some(gid),
            Mode::Shared => lock.readers.contains(&gid),
        });
        held.map(|(account, _)| account.clone()).collect()
    }

    /// The transactions that this one is waiting for.
    pub fn waits_for(&self, gid: Gid) -> BTreeSet<Gid> {
        self.queued()
            .filter(|(_, claim)| claim.gid == gid)
            .flat_map(|(lock, claim)| lock.blockers(claim))
            .collect()
    }

    /// The earliest waiting transaction that could have its lock now.
    pub fn next_ready(&self) -> Option<Gid> {
        self.queued()
            .filter(|(lock, claim)| lock.blockers(*claim).is_empty())
            .min_by_key(|(_, claim)| claim.ticket)
            .map(|(_, claim)| claim.gid)
    }

    fn queued(&self) -> impl Iterator<Item = (&Lock, Claim)> {
        let locks = self.0.values();
        locks.flat_map(|lock| lock.queue.values().map(move |claim| (lock, *claim)))
    }
}
