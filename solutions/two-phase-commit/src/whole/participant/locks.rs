// lab: yours file
//! Stage 4: which work has to wait for a lock, and which gives up.
//!
//! There's no lock table. The branches say who holds a lock, and the queue says who wants one.

use super::{Branch, Participant};
use crate::{Action, Gid, ParticipantConfig, Refused, Statement, Timer};
use node::Ctx;

impl Participant {
    /// The position in the queue of the first work that can continue.
    pub(super) fn first_unblocked(&self, cfg: &ParticipantConfig) -> Option<usize> {
        (0..self.queue.len()).find(|at| !cfg.serializable || self.blockers(*at).is_empty())
    }

    /// The transactions that have to go before the next statement of the work at this position.
    fn blockers(&self, at: usize) -> Vec<Gid> {
        let gid = self.queue[at].gid;
        let Some(Statement { account, action }) = self.queue[at].left.front() else {
            return Vec::new();
        };
        if *action == Action::Read {
            return Vec::new();
        }

        // A prepared branch blocks readers too. Its transfer may be committed at the other bank, so
        // our old balance would give an audit a wrong sum.
        let mut blockers = Vec::new();
        for (other, branch) in self.branches.iter().filter(|(other, _)| **other != gid) {
            let is_read = branch.reads.contains(account);
            if branch.writes.contains_key(account) || is_read && action.writes() {
                blockers.push(*other);
            }
        }

        // A holder skips the queue. Otherwise it would wait for a writer that waits for it.
        let holds = |own: &Branch| own.writes.contains_key(account) || own.reads.contains(account);
        if self.branches.get(&gid).is_some_and(holds) {
            return blockers;
        }

        // Without the queue, overlapping audits could keep a transfer waiting forever.
        for earlier in &self.queue[..at] {
            if let Some(next) = earlier.left.front()
                && next.account == *account
                && (next.action.writes() || action.writes())
            {
                blockers.push(earlier.gid);
            }
        }
        blockers
    }

    /// Only new work and the timer itself call this. If every retry did, a busy bank would never
    /// notice a deadlock.
    pub(super) fn restart_lock_wait(&self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        if cx.cfg().serializable {
            cx.set_timer(Timer::LockWait(gid), cx.cfg().lock_patience);
        }
    }

    pub(super) fn on_lock_wait(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        let Some(at) = self.queue.iter().position(|work| work.gid == gid) else {
            return;
        };
        // Wait-die: the youngest in any cycle waits for an older one. One older blocker is enough,
        // because the cycle may run through it at a bank that we can't see.
        if self.blockers(at).iter().any(|other| *other < gid) {
            self.abort(cx, gid, Refused::Deadlock);
        } else {
            // An older transaction can get in its way later.
            self.restart_lock_wait(cx, gid);
        }
    }
}
