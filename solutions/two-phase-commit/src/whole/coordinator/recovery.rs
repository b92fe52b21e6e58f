// lab: yours file
//! Stage 3, the coordinator's side: getting a commit to every participant, and then forgetting it.

use super::{Coordinator, Record};
use crate::{DECISION_FILE, Decision, Gid, Msg, Outcome, Request, Timer};
use node::{Addr, Ctx, record};

impl Coordinator {
    pub(super) fn on_inquiry(&self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid) {
        let decision = match self.outcome(cx, gid) {
            // After an "abort" from here, the last yes could arrive and commit the other banks.
            Outcome::InProgress => return,
            Outcome::Committed => Decision::Commit,
            // We only forget a commit once no participant can be in doubt about it.
            Outcome::Aborted | Outcome::Unknown => Decision::Abort,
        };
        cx.send(from, Msg::Request(gid, Request::Finish(decision)));
    }

    /// A bank whose acknowledgment got lost has no reason to ask, so without these repeats we'd
    /// keep its commit forever.
    pub(super) fn repeat_commits(&self, cx: &mut Ctx<'_, Self>) {
        let commit = Request::Finish(Decision::Commit);
        for (gid, waiting) in &self.committed {
            cx.send_all(waiting, Msg::Request(*gid, commit.clone()));
        }
        cx.set_timer(Timer::Repeat, cx.cfg().repeat_every);
    }

    pub(super) fn on_acknowledged(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, gid: Gid) {
        let Some(waiting) = self.committed.get_mut(&gid) else {
            return;
        };
        waiting.remove(&from);
        // If we forgot after A's acknowledgment alone, B could ask, and would be told to abort.
        if !waiting.is_empty() {
            return;
        }

        self.write(cx, Record::Ended(gid));
        if cx.disk().len(DECISION_FILE) > Some(cx.cfg().log_limit) {
            self.shorten_log(cx);
        }
    }

    fn shorten_log(&self, cx: &mut Ctx<'_, Self>) {
        // Without the epoch, the next start would use our IDs again.
        let mut log = record(&Record::Epoch(self.epoch));
        log.extend(record(&Record::Past(self.past.clone())));
        // Age doesn't matter: a bank that has been down for a week will still ask.
        for (gid, waiting) in &self.committed {
            log.extend(record(&Record::Committed(*gid, waiting.clone())));
        }

        // One atomic step. A crash between a truncation and an append would lose every commit.
        cx.disk().replace(DECISION_FILE, log);
        cx.disk().sync(DECISION_FILE);
    }
}
