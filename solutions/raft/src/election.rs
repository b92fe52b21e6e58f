//! Stage 1: terms, votes and election timers (§5.1, §5.2, §5.4.1).
//!
//! `raft.rs` receives the messages and timers and calls your functions. Before it handles a
//! message, it passes the message's term to [`Raft::observe_term`]. Your functions can call each
//! other, as well as these provided ones:
//!
//! - [`Raft::set_term_and_vote`] changes the term and the vote. Apart from it, only task 3.5 does.
//! - [`Raft::become_follower`] changes the role and the leader, and takes care of everything that
//!   goes with that.
//! - [`Raft::count_votes`] makes this server the leader if [`Raft::votes`] contains a majority of
//!   the voters.

use crate::entry::Term;
use crate::message::{Msg, RequestVote, Vote};
use crate::raft::{Raft, Timer};
use crate::view::Role;
use node::{Addr, Ctx};

impl Raft {
    /// **Task 1.1** (enter a later term, §5.1): reacts to the `term` of a message that has arrived.
    ///
    /// If `term` is later than the current term, this server enters it as a follower that hasn't
    /// voted in the new term and doesn't know who the leader is. An earlier or equal term doesn't
    /// change anything.
    pub(crate) fn observe_term(&mut self, cx: &mut Ctx<'_, Self>, term: Term) {
        // An equal term must not clear the vote, or this server could vote twice in it.
        if term > self.current_term {
            self.set_term_and_vote(cx, term, None);
            self.become_follower(cx, None);
        }
    }

    /// **Task 1.2** (start the election timer, §5.2): makes [`Timer::Election`] fire after a new
    /// random timeout, which replaces the previous one. Every duration in the configured range
    /// `election_timeout` has to be possible.
    ///
    /// The tests control this random choice through [`Ctx::set_timer_within`].
    pub(crate) fn reset_election_timer(&self, cx: &mut Ctx<'_, Self>) {
        // Drawn again each time: two servers that kept equal timeouts would split every vote.
        cx.set_timer_within(Timer::Election, cx.cfg().election_timeout.clone());
    }

    /// **Task 1.3** (start an election, §5.2): makes this server a candidate in the next term.
    ///
    /// The candidate doesn't know of any leader. It votes for itself and sends one
    /// [`Msg::RequestVote`] to each of the other voters in [`Raft::membership`]. Copy `transfer`
    /// into the request.
    ///
    /// - Votes from earlier elections don't count.
    /// - If this server is the only voter in the cluster, it wins right away.
    /// - If nobody wins, the election timer fires again after a new timeout.
    ///
    /// The request is a promise that this server voted for itself. Record that vote before
    /// you send the request.
    pub(crate) fn start_election(&mut self, cx: &mut Ctx<'_, Self>, transfer: bool) {
        // Saved before the requests leave. Otherwise a crash could free this vote for a rival.
        self.set_term_and_vote(cx, self.current_term.next(), Some(cx.me()));
        self.role = Role::Candidate;
        self.leader_id = None;
        self.votes = [cx.me()].into();
        self.reset_election_timer(cx);
        let request = RequestVote {
            term: self.current_term,
            last_log_index: self.log.last_index(),
            last_log_term: self.log.last_term(),
            transfer,
        };
        cx.send_all(&self.membership().voters, Msg::RequestVote(request));
        // The only voter of a cluster gets no answer that would make it count.
        self.count_votes(cx);
    }

    /// **Task 1.4** (compare two logs, §5.4.1): returns whether the candidate's log is at least as
    /// up-to-date as this server's log.
    ///
    /// The log whose last entry has the later term is more up-to-date. If the two last entries have
    /// the same term, the longer log is more up-to-date. For example, a log that ends at index 2
    /// with term 3 is more up-to-date than one that ends at index 5 with term 2.
    pub(crate) fn is_up_to_date(&self, candidate: &RequestVote) -> bool {
        // The term comes first: a deposed leader can have the longest log, and still lack what was
        // committed after it was cut off.
        let theirs = (candidate.last_log_term, candidate.last_log_index);
        theirs >= (self.log.last_term(), self.log.last_index())
    }

    /// **Task 1.5** (grant or refuse a vote, §5.2, §5.4.1): answers the candidate `from`, which
    /// asks for a vote. The candidate always gets a reply: a [`Msg::Vote`] with this server's
    /// current term.
    ///
    /// This server grants its vote if, and only if, all of these are true:
    ///
    /// - The request is for this server's current term.
    /// - This server hasn't voted for a different candidate in that term.
    /// - The candidate's log is at least as up-to-date as this server's log.
    ///
    /// A candidate that asks twice gets the same reply twice.
    ///
    /// After it grants a vote, this server gives the candidate a whole election timeout to win.
    /// Refusing a vote doesn't change the timer. A granted vote is a promise, so record it before
    /// you send the reply.
    pub(crate) fn on_request_vote(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        from: Addr,
        request: RequestVote,
    ) {
        let free = self.voted_for.is_none_or(|voted| voted == from);
        let vote_granted =
            request.term == self.current_term && free && self.is_up_to_date(&request);
        if vote_granted {
            self.set_term_and_vote(cx, self.current_term, Some(from));
            // Only a granted vote resets the timer. Otherwise a candidate with an old log, which
            // can never win, could keep the servers that can from ever starting.
            self.reset_election_timer(cx);
        }
        let term = self.current_term;
        cx.send(from, Msg::Vote(Vote { term, vote_granted }));
    }

    /// **Task 1.6** (receive a vote, §5.2): handles the reply from `from` to a vote request.
    ///
    /// A granted vote counts if it belongs to the election that this server is running right now.
    /// Any other reply doesn't change anything. Each server counts once, no matter how many of its
    /// replies arrive. Once this server has votes from a majority, it becomes the leader.
    pub(crate) fn on_vote(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, vote: Vote) {
        // A server that voted for us in an earlier term may have voted for a rival in this one.
        let ours = self.role == Role::Candidate && vote.term == self.current_term;
        if ours && vote.vote_granted {
            self.votes.insert(from);
            self.count_votes(cx);
        }
    }

    /// Makes this server the leader if it's a candidate and a majority of the voters has voted for
    /// it. Otherwise nothing changes. Provided.
    pub(crate) fn count_votes(&mut self, cx: &mut Ctx<'_, Self>) {
        if self.role == Role::Candidate && self.has_quorum() {
            self.become_leader(cx);
        }
    }

    /// Follows `from`, which must be the leader of the current term because it sent a message that
    /// only a leader sends. The leader gets a whole election timeout to send its next message. The
    /// term and the vote stay the same. Provided.
    pub(crate) fn accept_leader(&mut self, cx: &mut Ctx<'_, Self>, from: Addr) {
        self.become_follower(cx, Some(from));
        self.reset_election_timer(cx);
    }

    /// Makes this candidate, which won the election, the leader of the current term. A heartbeat
    /// timer replaces its election timer. Provided.
    pub(crate) fn become_leader(&mut self, cx: &mut Ctx<'_, Self>) {
        self.role = Role::Leader;
        self.leader_id = Some(cx.me());
        self.votes.clear();
        cx.cancel_timer(Timer::Election);
        cx.set_timer(Timer::Heartbeat, cx.cfg().heartbeat);
        self.begin_leading(cx);
    }

    /// Makes this server a follower. `leader` is the leader of the current term, if it's known. The
    /// term and the vote stay the same. Provided.
    ///
    /// If the server was the leader, it stops leading and starts an election timer again. Otherwise
    /// its election timer keeps running, because a later term doesn't prove that there is a leader.
    pub(crate) fn become_follower(&mut self, cx: &mut Ctx<'_, Self>, leader: Option<Addr>) {
        let led = self.role == Role::Leader;
        self.role = Role::Follower;
        self.leader_id = leader;
        self.votes.clear();
        if led {
            self.stop_leading(cx);
            self.reset_election_timer(cx);
        }
    }
}
