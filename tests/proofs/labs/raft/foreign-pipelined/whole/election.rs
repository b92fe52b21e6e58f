//! Terms, votes and changes of role.

use super::progress::Progress;
use super::state::{Follower, Leader, State};
use super::storage::{Record, sync_log};
use super::{Cx, Raft, Timer};
use crate::{Msg, Payload, RequestVote, Ret, Term, Vote};
use node::Addr;
use std::collections::BTreeSet;

pub fn restart_election_timer(cx: &mut Cx) {
    cx.set_timer_within(Timer::Election, cx.cfg().election_timeout.clone());
}

impl Raft {
    pub(super) fn enter_term(&mut self, cx: &mut Cx, term: Term) {
        self.set_vote(cx, term, None);
        if let State::Leader(leader) = &mut self.state
            && let Some(transfer) = leader.transfer.take()
        {
            cx.ret(transfer.id, Ret::Transferred);
        }
        self.become_follower(cx);
    }

    fn set_vote(&mut self, cx: &mut Cx, term: Term, voted_for: Option<Addr>) {
        if (self.term, self.voted_for) != (term, voted_for) {
            self.term = term;
            self.voted_for = voted_for;
            self.write(cx, Record::Vote(term, voted_for));
            sync_log(cx);
        }
    }

    /// Becomes a follower that knows no leader, and keeps the term and the vote.
    pub(super) fn become_follower(&mut self, cx: &mut Cx) {
        let old = std::mem::replace(&mut self.state, State::Follower(Follower::default()));
        if let State::Leader(leader) = old {
            let waiting = leader
                .reads
                .into_iter()
                .map(|(_, id)| id)
                .chain(leader.change.map(|(_, id)| id))
                .chain(leader.transfer.map(|transfer| transfer.id));
            for id in waiting {
                cx.ret(id, Ret::NotLeader { hint: None });
            }
            cx.cancel_timer(Timer::Heartbeat);
            cx.cancel_timer(Timer::Quorum);
            cx.cancel_timer(Timer::Transfer);
            restart_election_timer(cx);
        }
    }

    pub(super) fn on_election_timeout(&mut self, cx: &mut Cx) {
        if !self.may_stand() {
            restart_election_timer(cx);
        } else if cx.cfg().pre_vote {
            self.start_pre_vote(cx);
        } else {
            self.start_election(cx, false);
        }
    }

    pub(super) fn start_election(&mut self, cx: &mut Cx, transfer: bool) {
        self.set_vote(cx, self.term.next(), Some(self.me));
        self.state = State::Candidate {
            votes: [self.me].into(),
        };
        restart_election_timer(cx);
        let request = self.vote_request(self.term, transfer);
        cx.send_all(&self.members().voters, Msg::RequestVote(request));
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

    pub(super) fn is_up_to_date(&self, request: &RequestVote) -> bool {
        let ours = (self.log.last_term(), self.log.last_index());
        (request.last_log_term, request.last_log_index) >= ours
    }

    pub(super) fn on_request_vote(&mut self, cx: &mut Cx, from: Addr, request: RequestVote) {
        let free = self.voted_for.is_none_or(|v| v == from);
        let vote_granted = request.term == self.term && free && self.is_up_to_date(&request);
        if vote_granted {
            self.set_vote(cx, self.term, Some(from));
            restart_election_timer(cx);
        }
        let term = self.term;
        cx.send(from, Msg::Vote(Vote { term, vote_granted }));
    }

    pub(super) fn on_vote(&mut self, cx: &mut Cx, from: Addr, vote: Vote) {
        if let State::Candidate { votes } = &mut self.state
            && vote.vote_granted
            && vote.term == self.term
        {
            votes.insert(from);
            self.count_votes(cx);
        }
    }

    /// Moves on to the next role if a majority has said yes.
    pub(super) fn count_votes(&mut self, cx: &mut Cx) {
        let won = |votes: &BTreeSet<Addr>| self.members().is_quorum(|v| votes.contains(&v));
        match &self.state {
            State::PreCandidate { votes } if won(votes) => self.start_election(cx, false),
            State::Candidate { votes } if won(votes) => self.become_leader(cx),
            _ => {}
        }
    }

    fn become_leader(&mut self, cx: &mut Cx) {
        let last = self.log.last_index();
        let others = self.members().servers().filter(|s| *s != self.me);
        self.state = State::Leader(Leader {
            peers: others.map(|s| (s, Progress::new(last.next()))).collect(),
            ..Leader::default()
        });
        cx.cancel_timer(Timer::Election);
        self.on_heartbeat(cx);
        if cx.cfg().no_op {
            self.append(cx, Payload::Empty);
        } else {
            self.persist(cx);
        }
    }
}
