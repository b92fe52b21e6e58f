// lab: yours file
//! Stage 3, the bank's side: what to do when the coordinator is silent, and when a request arrives
//! after its transaction has ended.

use super::{Participant, Record, Work};
use crate::{Decision, Gid, Msg, Refused, Request, Timer};
use node::{Addr, Ctx};

impl Participant {
    /// An inquiry must not call this, or a bank that asks a little more often than we do would keep
    /// us from ever asking.
    pub(super) fn restart_silence(&self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        if cx.cfg().recovers && self.branches.contains_key(&gid) {
            cx.set_timer(Timer::Silence(gid), cx.cfg().silence);
        }
    }

    pub(super) fn on_silence(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        match self.branches.get(&gid) {
            // After our yes, another bank may have committed, however long we've waited.
            Some(branch) if branch.prepared => {
                cx.send(gid.coordinator, Msg::Inquiry(gid));
                cx.send_all(&branch.participants, Msg::Inquiry(gid));
                self.restart_silence(cx, gid);
            }
            _ => self.abort(cx, gid, Refused::Lost),
        }
    }

    pub(super) fn on_inquiry(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid) {
        let decision = match self.branches.get(&gid) {
            // Two yes votes don't prove a commit: the coordinator may have missed one and aborted.
            Some(branch) if branch.prepared => return,
            // A `Prepare` may be on its way, and once `from` has aborted, it must get a no.
            Some(_) => {
                self.abort(cx, gid, Refused::Lost);
                self.write(cx, Record::Started(gid));
                Decision::Abort
            }
            None if self.committed.contains(gid) || self.accounts.has_writer(gid) => {
                Decision::Commit
            }
            // Not "abort": we may have committed it long ago, or voted `ReadOnly`.
            None => return,
        };
        cx.send(from, Msg::Request(gid, Request::Finish(decision)));
    }

    /// Whether `work` may run. If a late copy could bring back a transaction that has committed, a
    /// repeated commit would move its money again.
    pub(super) fn admits(&mut self, cx: &mut Ctx<'_, Self>, work: &Work) -> bool {
        if !cx.cfg().recovers {
            return true;
        }
        if !self.branches.contains_key(&work.gid) && !self.started.insert(work.gid) {
            return false;
        }

        // `Prepare` doesn't say how many steps there were. If a copy of step 1 could start the
        // transaction again after a crash, we'd vote yes without this step's change.
        if work.step > 1 && work.left.iter().any(|next| next.action.writes()) {
            self.write(cx, Record::Started(work.gid));
        }
        true
    }

    /// The reply to a commit of a transaction that has no branch here. Usually the commit is a
    /// repeat, but one without a vote can also arrive after we gave up the work or lost it.
    pub(super) fn earlier_end(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) -> Decision {
        if !cx.cfg().recovers || self.committed.covers(gid) {
            return Decision::Commit;
        }
        // Otherwise copies of the work and the commit could still prove us wrong.
        self.write(cx, Record::Started(gid));
        Decision::Abort
    }
}
