//! Decides when leases expire. The store has no clock, so the leader tracks the deadlines, and
//! proposes a `LeaseRevoke` when one passes.
//!
//! Renewals aren't logged. A new leader can't know when a lease was last renewed, so it gives every
//! lease its full TTL again.

use super::super::api::LeaseId;
use super::super::command::Command;
use super::super::request::LeaseLife;
use super::turn::Turn;
use super::writes::Waiter;
use node::LocalTime;
use std::collections::BTreeMap;
use std::time::Duration;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Deadline {
    at: LocalTime,
    /// Once this is set, the lease can't be renewed anymore.
    revoke_proposed_at: Option<LocalTime>,
}

impl Deadline {
    fn new(at: LocalTime) -> Deadline {
        Deadline {
            at,
            revoke_proposed_at: None,
        }
    }
}

/// The deadlines of the leases. There are none unless this member is the leader.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Lessor {
    deadlines: BTreeMap<LeaseId, Deadline>,
    /// The leases that are granted or revoked by the entry that's being applied.
    pub touched: Vec<LeaseId>,
}

impl Lessor {
    /// Records that the entry being applied revokes a lease. We drop the deadline right away, so
    /// that if the same entry grants the ID again, the new lease gets a new deadline.
    pub fn revoked(&mut self, id: LeaseId) {
        self.deadlines.remove(&id);
        self.touched.push(id);
    }
}

fn seconds(ttl: i64) -> Duration {
    Duration::from_secs(u64::try_from(ttl).unwrap_or(0))
}

impl Turn<'_, '_> {
    /// Drops all the deadlines after a change of leader or after installing a snapshot. If this
    /// member is the leader, every lease then starts its TTL again.
    pub fn reset_lease_deadlines(&mut self) {
        let lessor = &mut self.node.lessor;
        lessor.touched.clear();
        lessor.deadlines.clear();
        // An expiry that isn't in the log yet would be resent to the next leader, which may have
        // renewed the lease in the meantime.
        self.node.writes.cancel_lease_expiries();
        if !self.node.is_leader {
            return;
        }

        // Allow extra time, because nobody could renew a lease while there was no leader.
        let start = self.cx.now() + self.cx.cfg().raft.election_timeout.end;
        for (id, ttl) in self.node.store.leases() {
            lessor
                .deadlines
                .insert(id, Deadline::new(start + seconds(ttl)));
        }
    }

    /// Adds or removes the deadlines of the leases in [`Lessor::touched`], after their entry has
    /// been applied.
    pub fn update_lease_deadlines(&mut self) {
        let now = self.cx.now();
        for id in std::mem::take(&mut self.node.lessor.touched) {
            let deadlines = &mut self.node.lessor.deadlines;
            match self.node.store.lease_ttl(id) {
                Some(ttl) if self.node.is_leader => {
                    let deadline = Deadline::new(now + seconds(ttl));
                    deadlines.entry(id).or_insert(deadline);
                }
                Some(_) => {}
                None => {
                    deadlines.remove(&id);
                }
            }
        }
    }

    /// Renews a lease and returns its TTL in seconds, or returns 0 if it has expired or doesn't
    /// exist.
    pub fn renew(&mut self, id: LeaseId) -> i64 {
        let now = self.cx.now();
        let Some(ttl) = self.node.store.lease_ttl(id) else {
            return 0;
        };
        match self.node.lessor.deadlines.get_mut(&id) {
            Some(deadline) if deadline.revoke_proposed_at.is_none() && deadline.at > now => {
                deadline.at = now + seconds(ttl);
                ttl
            }
            _ => 0,
        }
    }

    pub fn time_to_live(&self, id: LeaseId) -> Option<LeaseLife> {
        let (granted, keys) = self.node.store.lease(id)?;
        let at = self.node.lessor.deadlines.get(&id)?.at;
        let left = at.since(self.cx.now()).as_secs() as i64;
        Some(LeaseLife {
            granted,
            left,
            keys,
        })
    }

    /// Proposes to revoke the leases that have expired.
    pub fn expire_leases(&mut self) {
        let now = self.cx.now();
        // An earlier revocation stays pending until it times out.
        let retry_after = self.cx.cfg().limits.request_timeout;
        let mut expired = Vec::new();
        for (id, deadline) in &mut self.node.lessor.deadlines {
            let is_being_revoked = deadline
                .revoke_proposed_at
                .is_some_and(|at| now.since(at) < retry_after);
            if deadline.at <= now && !is_being_revoked {
                deadline.revoke_proposed_at = Some(now);
                expired.push(*id);
            }
        }

        for id in expired {
            self.write(Waiter::Nobody, Command::LeaseRevoke(id));
        }
    }
}
