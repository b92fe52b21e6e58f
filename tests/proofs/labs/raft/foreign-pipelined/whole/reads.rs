//! Reads that don't go through the log.

use super::state::State;
use super::{Cx, Raft};
use crate::Ret;
use node::OpId;

impl Raft {
    pub(super) fn on_read(&mut self, cx: &mut Cx, id: OpId) {
        let up_to_date = self.has_committed_in_term();
        let State::Leader(leader) = &mut self.state else {
            return self.redirect(cx, id);
        };
        if cx.cfg().lease && up_to_date && leader.lease.until(cx.now()).is_some() {
            return cx.ret(id, Ret::ReadAt { index: self.commit });
        }
        leader.reads.push_back((leader.round + 1, id));
    }

    /// Answers the confirmed reads. The next round starts once the oldest read needs it, so all the
    /// reads that arrive during one round share the next.
    pub(super) fn serve_reads(&mut self, cx: &mut Cx) {
        self.confirm_reads(cx);
        if let State::Leader(leader) = &self.state
            && leader
                .reads
                .front()
                .is_some_and(|(round, _)| *round > leader.round)
        {
            self.start_round(cx);
            self.confirm_reads(cx);
        }
    }

    fn confirm_reads(&mut self, cx: &mut Cx) {
        let up_to_date = self.has_committed_in_term();
        let confirmed = self.confirmed_round();
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        leader.lease.on_confirmed(confirmed);
        while up_to_date
            && let Some(&(round, id)) = leader.reads.front()
            && round <= confirmed
        {
            leader.reads.pop_front();
            cx.ret(id, Ret::ReadAt { index: self.commit });
        }
    }

    /// The latest round that a majority has answered.
    fn confirmed_round(&self) -> u64 {
        let State::Leader(leader) = &self.state else {
            return 0;
        };
        self.members()
            .reached_by_quorum(|v| leader.answered(self.me, v))
    }

    pub(super) fn has_committed_in_term(&self) -> bool {
        self.log.term_at(self.commit) == Some(self.term)
    }
}
