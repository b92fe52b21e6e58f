// lab: yours file
//! Stage 1: terms, votes, and the changes from one role to another (§5.1, §5.2, §5.4.1).

use super::leader::Leader;
use super::{Cx, Raft, State, Timer};
use crate::{Msg, Payload, RequestVote, Term, Vote};
use node::Addr;

impl Raft {
    /// Enters `term` if it's later than ours. This runs before a message is handled, so no handler
    /// sees a message from the future.
    pub(super) fn observe_term(&mut self, cx: &mut Cx, term: Term) {
        // An equal term must not clear the vote, or we could vote twice in it.
        if term > self.term {
            self.set_vote(cx, term, None);
            self.become_follower(cx, None);
        }
    }

    pub(super) fn restart_election_timer(&self, cx: &mut Cx) {
        // Drawn again each time: two servers that kept equal timeouts would split every vote.
        cx.set_timer_within(Timer::Election, cx.cfg().election_timeout.clone());
    }

    /// `transfer` says that the leader asked for this election.
    pub(super) fn start_election(&mut self, cx: &mut Cx, transfer: bool) {
        self.set_vote(cx, self.term.next(), Some(self.me));
        self.state = State::Candidate {
            votes: [self.me].into(),
        };
        self.restart_election_timer(cx);

        let request = self.vote_request(self.term, transfer);
        cx.send_all(&self.membership().voters, Msg::RequestVote(request));
        // The only voter of a cluster gets no reply that would make it count.
        self.count_votes(cx);
    }

    pub(super) fn vote_request(&self, term: Term, transfer: bool) -> RequestVote {
        RequestVote {
            term,
            last_log_index: self.log.last_index(),
            last_log_term: self.log.last_term(),
            transfer,
        }
    }

    pub(super) fn on_request_vote(&mut self, cx: &mut Cx, from: Addr, request: &RequestVote) {
        let is_free = self.voted_for.is_none_or(|voted| voted == from);
        let vote_granted = request.term == self.term && is_free && self.is_up_to_date(request);
        if vote_granted {
            self.set_vote(cx, self.term, Some(from));
            // Only a granted vote restarts the timer. Otherwise a candidate with an old log, which
            // can never win, could keep the servers that can from ever starting.
            self.restart_election_timer(cx);
        }

        let term = self.term;
        cx.send(from, Msg::Vote(Vote { term, vote_granted }));
        self.stand_if_blocking(cx, request);
    }

    pub(super) fn is_up_to_date(&self, candidate: &RequestVote) -> bool {
        // The term comes first: a deposed leader can have the longest log, and still lack what was
        // committed after it was cut off.
        let theirs = (candidate.last_log_term, candidate.last_log_index);
        theirs >= (self.log.last_term(), self.log.last_index())
    }

    pub(super) fn on_vote(&mut self, cx: &mut Cx, from: Addr, vote: &Vote) {
        // A server that voted for us in an earlier term may have voted for a rival in this one.
        if let State::Candidate { votes } = &mut self.state
            && vote.term == self.term
            && vote.vote_granted
        {
            votes.insert(from);
            self.count_votes(cx);
        }
    }

    fn count_votes(&mut self, cx: &mut Cx) {
        if let State::Candidate { votes } = &self.state
            && self.membership().is_quorum(|voter| votes.contains(&voter))
        {
            self.become_leader(cx);
        }
    }

    fn become_leader(&mut self, cx: &mut Cx) {
        self.state = State::Leader(Leader::new(self.term));
        self.meet_members(cx);
        cx.cancel_timer(Timer::Election);
        self.heartbeat(cx);
        if cx.cfg().no_op {
            self.append(cx, Payload::Empty);
        }
    }

    /// Handles any request from the leader of the current term.
    pub(super) fn hear_leader(&mut self, cx: &mut Cx, leader: Addr) {
        self.become_follower(cx, Some(leader));
        self.heard_leader_at = Some(cx.now());
        self.restart_election_timer(cx);
    }

    pub(super) fn become_follower(&mut self, cx: &mut Cx, leader: Option<Addr>) {
        let before = std::mem::replace(&mut self.state, State::Follower { leader });
        // In any other role, the election timer keeps running: a later term doesn't prove that
        // there is a leader.
        if let State::Leader(deposed) = before {
            cx.cancel_timer(Timer::Heartbeat);
            self.restart_election_timer(cx);
            deposed.dismiss_clients(cx, self.term);
        }
    }
}
