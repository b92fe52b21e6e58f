//! When leases run out. Only the leader counts; a new one lets every lease live for its whole time
//! again, because it does not know when its holder last renewed it.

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
    /// When its end was proposed; from then on it cannot be kept alive.
    revoke_proposed_at: Option<LocalTime>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Lessor {
    deadlines: BTreeMap<LeaseId, Deadline>,
    /// Leases that the entry which is being applied makes or ends.
    pub touched: Vec<LeaseId>,
}

impl Lessor {
    /// The entry that is being applied ends this lease. If it also makes a new one of that name, the
    /// new one has its own time.
    pub fn revoked(&mut self, id: LeaseId) {
        self.deadlines.remove(&id);
        self.touched.push(id);
    }
}

fn seconds(ttl: i64) -> Duration {
    Duration::from_secs(u64::try_from(ttl).unwrap_or(0))
}

impl Turn<'_, '_> {
    /// This member leads from now on, or does not any more, or has another store.
    pub fn reset_lease_deadlines(&mut self) {
        let lessor = &mut self.node.lessor;
        lessor.touched.clear();
        lessor.deadlines.clear();
        // An end that is not in the log yet would reach the next leader, which may have told the
        // lease's holder meanwhile that it lives.
        self.node.writes.cancel_lease_expiries();
        if !self.node.is_leader {
            return;
        }

        // Its holder could not renew it while there was no leader.
        let start = self.cx.now() + self.cx.cfg().raft.election_timeout.end;
        for (id, ttl) in self.node.store.leases() {
            let at = start + seconds(ttl);
            lessor.deadlines.insert(
                id,
                Deadline {
                    at,
                    revoke_proposed_at: None,
                },
            );
        }
    }

    /// An entry that may have made or ended leases is applied.
    pub fn update_lease_deadlines(&mut self) {
        let now = self.cx.now();
        for id in std::mem::take(&mut self.node.lessor.touched) {
            let deadlines = &mut self.node.lessor.deadlines;
            match self.node.store.lease_ttl(id) {
                Some(ttl) if self.node.is_leader => {
                    let at = now + seconds(ttl);
                    let deadline = Deadline {
                        at,
                        revoke_proposed_at: None,
                    };
                    deadlines.entry(id).or_insert(deadline);
                }
                Some(_) => {}
                None => {
                    deadlines.remove(&id);
                }
            }
        }
    }

    /// Lets a lease live on; answers its seconds, or 0 if it has ended.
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

    /// Proposes the end of leases that have run out.
    pub fn expire_leases(&mut self) {
        let now = self.cx.now();
        // Until then, the first command is still on its way.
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
