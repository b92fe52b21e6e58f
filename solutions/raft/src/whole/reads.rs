// lab: yours file
//! Stage 4: linearizable reads that don't need a log entry (§8, thesis §6.4).

use super::leader::Leader;
use super::{Cx, Raft, State};
use crate::Ret;
use node::OpId;

/// A read that's waiting for proof that we were still the leader after it arrived.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Read {
    pub id: OpId,
    /// The first round whose replies prove that.
    round: u64,
}

impl Raft {
    pub(super) fn start_read(&mut self, id: OpId) {
        if let State::Leader(leader) = &mut self.state {
            // The followers may have answered the current round, and then elected another leader,
            // all before this read arrived.
            let round = leader.round + 1;
            leader.reads.push(Read { id, round });
        }
    }

    pub(super) fn serve_reads(&mut self, cx: &mut Cx) {
        self.confirm_reads(cx);

        // We wait for the current round to finish, so that a thousand reads share the next one.
        if let Some(leader) = self.leader()
            && leader.reads.iter().any(|read| read.round > leader.round)
            && self.answered_round(leader) == leader.round
        {
            self.start_round(cx);
            // The only voter of a cluster gets no reply that would bring us back here.
            self.confirm_reads(cx);
        }
    }

    fn confirm_reads(&mut self, cx: &mut Cx) {
        // A new leader's commit index may lack the last write that its predecessor acknowledged.
        let Some(leader) = self.leader().filter(|_| self.has_committed_in_term()) else {
            return;
        };
        let answered = self.answered_round(leader);
        let has_lease = self.lease_until(cx.now()).is_some();

        if let State::Leader(leader) = &mut self.state {
            let is_confirmed = |read: &mut Read| has_lease || read.round <= answered;
            for read in leader.reads.extract_if(.., is_confirmed) {
                let index = self.commit_index;
                cx.ret(read.id, Ret::ReadAt { index });
            }
        }
    }

    /// The latest round that a majority has answered.
    pub(super) fn answered_round(&self, leader: &Leader) -> u64 {
        self.reached_by_quorum(leader, leader.round, |peer| peer.round)
    }

    pub(super) fn has_committed_in_term(&self) -> bool {
        self.log.term_at(self.commit_index) == Some(self.term)
    }
}
