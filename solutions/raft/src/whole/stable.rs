// lab: yours file
//! Stage 6: leaving a working leader alone, and making a leader that's cut off step down
//! (thesis §4.2.3, §6.2, §9.6).

use super::{Cx, Raft, State};
use crate::{Msg, RequestVote, Vote};
use node::Addr;

impl Raft {
    /// Whether we lead, or have heard from a leader within the minimum election timeout.
    pub(super) fn hears_leader(&self, cx: &Cx) -> bool {
        // The leader's term doesn't matter. Its lease may rely on us, whatever we've learned since.
        let is_recent = |at| cx.now() - at < cx.cfg().election_timeout.start;
        self.leader().is_some() || self.heard_leader_at.is_some_and(is_recent)
    }

    /// Whether our promise to a leader makes us ignore this request.
    pub(super) fn has_promised_against(&self, cx: &Cx, request: &RequestVote) -> bool {
        cx.cfg().check_quorum && !request.transfer && self.hears_leader(cx)
    }

    /// Tries to become the leader.
    pub(super) fn campaign(&mut self, cx: &mut Cx) {
        if !cx.cfg().pre_vote {
            return self.start_election(cx, false);
        }
        // We only ask. If we raised our term while we're cut off, we'd depose the leader on return.
        self.state = State::PreCandidate {
            votes: [self.me].into(),
        };
        self.restart_election_timer(cx);

        let request = self.vote_request(self.term.next(), false);
        cx.send_all(&self.membership().voters, Msg::PreVote(request));
        self.count_pre_votes(cx);
    }

    pub(super) fn on_pre_vote(&mut self, cx: &mut Cx, from: Addr, request: &RequestVote) {
        let vote_granted =
            request.term > self.term && self.is_up_to_date(request) && !self.hears_leader(cx);
        // A refusal names our term. Otherwise the only server whose log can win might ask about an
        // old term forever.
        let term = if vote_granted {
            request.term
        } else {
            self.term
        };
        cx.send(from, Msg::PreVoted(Vote { term, vote_granted }));
        self.stand_if_blocking(cx, request);
    }

    pub(super) fn on_pre_voted(&mut self, cx: &mut Cx, from: Addr, vote: &Vote) {
        if let State::PreCandidate { votes } = &mut self.state
            && vote.term == self.term.next()
            && vote.vote_granted
        {
            votes.insert(from);
            self.count_pre_votes(cx);
        }
    }

    fn count_pre_votes(&mut self, cx: &mut Cx) {
        if let State::PreCandidate { votes } = &self.state
            && self.membership().is_quorum(|voter| votes.contains(&voter))
        {
            self.start_election(cx, false);
        }
    }

    /// Whether we should step down because no majority answers. We can't commit anything then, but
    /// our heartbeats would keep the followers that we do reach from electing someone who can.
    pub(super) fn has_lost_quorum(&self, cx: &Cx) -> bool {
        let Some(leader) = self.leader().filter(|_| cx.cfg().check_quorum) else {
            return false;
        };
        let heard_at = self.reached_by_quorum(leader, cx.now(), |peer| peer.heard_at);
        cx.now() - heard_at > cx.cfg().election_timeout.start
    }
}
