//! Stage 3, the participant's side: what to do when the coordinator is silent.

use crate::message::{Msg, Request};
use crate::names::{Decision, Gid};
use crate::participant::Participant;
use node::{Addr, Ctx};

impl Participant {
    /// **Task 3.1** (the coordinator does not answer): handles a timeout on `gid`. This bank hasn't
    /// heard anything about the transaction for [`crate::ParticipantConfig::silence`], and the
    /// transaction's locks are blocking others.
    ///
    /// The coordinator may have crashed, or its messages may have been lost. It may also be about
    /// to send one. Whatever this function does, the transaction is never committed at one bank and
    /// aborted at another.
    ///
    /// - If it's safe to end the transaction here without the coordinator, the bank ends it.
    /// - Otherwise, the transaction ends as soon as the bank can reach the coordinator, or another
    ///   participant ([`crate::Branch::participants`]) that knows the decision. [`Msg::Inquiry`] is
    ///   the message that asks them.
    ///
    /// Until the transaction has ended here, this function is called again at the same interval.
    pub(crate) fn on_silence(&mut self, cx: &mut Ctx<'_, Self>, gid: Gid) {
        let Some(branch) = self.branches.get(&gid) else {
            return;
        };
        // After our yes, another bank may have committed, however long we have waited. Before it,
        // no commit is possible, and dropping the branch makes our vote a no.
        if branch.prepared {
            cx.send(gid.coordinator, Msg::Inquiry(gid));
            cx.send_all(&branch.participants, Msg::Inquiry(gid));
        } else {
            self.finish(cx, gid, Decision::Abort);
        }
    }

    /// **Task 3.2** (another participant asks): handles an inquiry from the participant `from`,
    /// which voted yes on `gid` and isn't hearing from the coordinator. It asks this bank how the
    /// transaction ended. The bank either replies with a [`Request::Finish`] or stays silent.
    ///
    /// The bank replies whenever it knows the decision, or can make sure right now that only one
    /// decision is possible.
    ///
    /// This bank may or may not have voted yet. It may also not know the transaction at all, which
    /// can happen for more than one reason. [`crate::Accounts::has_writer`] can tell one of those
    /// reasons from the others.
    pub(crate) fn on_question(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid) {
        let decision = match self.branches.get(&gid) {
            // Two yes votes don't prove a commit: the coordinator may have missed one and aborted.
            Some(branch) if branch.prepared => return,
            Some(_) => {
                // A `Prepare` may be on its way. If we kept the branch, we would vote yes on a
                // transaction that we have told `from` to abort.
                self.finish(cx, gid, Decision::Abort);
                Decision::Abort
            }
            None if self.accounts.has_writer(gid) => Decision::Commit,
            // Not "abort": we may have committed, and a later transfer may have replaced `gid` as
            // the last writer.
            None => return,
        };
        cx.send(from, Msg::Request(gid, Request::Finish(decision)));
    }
}
