//! Keeping a working leader, and getting rid of a useless one.

use super::election::restart_election_timer;
use super::state::State;
use super::{Cx, Raft, Timer};
use crate::{Msg, RequestVote, Vote};
use node::Addr;

impl Raft {
    /// Whether this server leads, or has promised a leader not to support anyone else yet.
    pub(super) fn hears_leader(&self, cx: &Cx) -> bool {
        let promise = cx.cfg().election_timeout.start;
        matches!(self.state, State::Leader(_))
            || self.heard_at.is_some_and(|at| cx.now() < at + promise)
    }

    pub(super) fn start_pre_vote(&mut self, cx: &mut Cx) {
        self.state = State::PreCandidate {
            votes: [self.me].into(),
        };
        restart_election_timer(cx);
        let request = self.vote_request(self.term.next(), false);
        cx.send_all(&self.members().voters, Msg::PreVote(request));
        self.count_votes(cx);
    }

    pub(super) fn on_pre_vote(&self, cx: &mut Cx, from: Addr, request: RequestVote) {
        let vote_granted =
            request.term > self.term && self.is_up_to_date(&request) && !self.hears_leader(cx);
        let term = if vote_granted {
            request.term
        } else {
            self.term
        };
        cx.send(from, Msg::PreVoted(Vote { term, vote_granted }));
    }

    pub(super) fn on_pre_voted(&mut self, cx: &mut Cx, from: Addr, vote: Vote) {
        if let State::PreCandidate { votes } = &mut self.state
            && vote.vote_granted
            && vote.term == self.term.next()
        {
            votes.insert(from);
            self.count_votes(cx);
        }
    }

    pub(super) fn start_quorum_checks(&mut self, cx: &mut Cx) {
        if let State::Leader(leader) = &mut self.state
            && cx.cfg().check_quorum
            && !leader.checks_quorum
        {
            leader.checks_quorum = true;
            cx.set_timer(Timer::Quorum, cx.cfg().election_timeout.start);
        }
    }

    /// Steps down unless a majority has answered since the last check.
    pub(super) fn on_quorum_timeout(&mut self, cx: &mut Cx) {
        let members = self.members().clone();
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        if !members.is_quorum(|v| v == self.me || leader.peers[&v].active) {
            return self.become_follower(cx);
        }
        for progress in leader.peers.values_mut() {
            progress.active = false;
        }
        cx.set_timer(Timer::Quorum, cx.cfg().election_timeout.start);
    }
}
