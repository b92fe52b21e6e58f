//! A Raft server that favors speed: it pipelines its requests, sends before it syncs, and
//! announces commits at once. This file holds the state and routes each input to a module.

mod election;
mod follower;
mod leader;
mod lease;
mod log;
mod members;
mod progress;
mod reads;
mod snapshot;
mod stability;
mod state;
mod storage;
mod transfer;
mod watch;

use crate::{Config, Index, Msg, Op, Ret, Role, Term, View};
use log::Log;
use node::{Addr, Ctx, LocalTime, Node, OpId};
use snapshot::Snapshot;
use state::{Follower, State};
use watch::Watch;

type Cx<'a> = Ctx<'a, Raft>;

/// A timer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// The election timeout has passed without a message from a leader.
    Election,
    /// The leader sends its next heartbeat.
    Heartbeat,
    /// The leader checks that a majority still answers.
    Quorum,
    /// The leader gives up on a transfer.
    Transfer,
}

/// One server.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Raft {
    me: Addr,
    term: Term,
    voted_for: Option<Addr>,
    log: Log,
    snapshot: Option<Snapshot>,
    commit: Index,
    state: State,
    /// When a leader was last heard, in any term.
    heard_at: Option<LocalTime>,
    watch: Option<Watch>,
    dropped_bytes: u64,
}

impl Raft {
    fn leader_id(&self) -> Option<Addr> {
        match &self.state {
            State::Follower(follower) => follower.leader,
            State::Leader(_) => Some(self.me),
            _ => None,
        }
    }

    /// Sends a client on to the leader, or to the server that is about to be.
    fn redirect(&self, cx: &mut Cx, id: OpId) {
        let hint = match &self.state {
            State::Leader(leader) => leader.transfer.as_ref().map(|t| t.target),
            _ => self.leader_id(),
        };
        cx.ret(id, Ret::NotLeader { hint });
    }

    /// Ends every handler, by doing whatever the new state calls for.
    fn settle(&mut self, cx: &mut Cx) {
        self.advance_commit();
        self.replicate(cx);
        self.serve_reads(cx);
        self.continue_transfer(cx);
        self.finish_change(cx);
        self.report(cx);
    }
}

impl Node for Raft {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = View;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let mut raft = Raft {
            me: cx.me(),
            term: Term(0),
            voted_for: None,
            log: Log::default(),
            snapshot: None,
            commit: Index(0),
            state: State::Follower(Follower::default()),
            heard_at: None,
            watch: None,
            dropped_bytes: 0,
        };
        raft.log.base_members = cx.cfg().initial.clone();
        if !(cx.cfg().durable && raft.recover_log(cx)) {
            for entry in &cx.cfg().initial_log {
                raft.log.push(entry.clone());
            }
            raft.term = raft.log.last_term();
        }
        if cx.cfg().durable {
            raft.recover_snapshot(cx);
        }
        // We may have made a promise to a leader right before a crash.
        raft.heard_at = (raft.term > Term(0)).then(|| cx.now());
        election::restart_election_timer(cx);
        raft
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        if matches!(&msg, Msg::RequestVote(request) if !request.transfer)
            && cx.cfg().check_quorum
            && self.hears_leader(cx)
        {
            return;
        }
        let hypothetical = match &msg {
            Msg::PreVote(_) => true,
            Msg::PreVoted(vote) => vote.vote_granted,
            _ => false,
        };
        if msg.term() > self.term && !hypothetical {
            self.enter_term(cx, msg.term());
        }
        match msg {
            Msg::RequestVote(request) => self.on_request_vote(cx, from, request),
            Msg::Vote(vote) => self.on_vote(cx, from, vote),
            Msg::PreVote(request) => self.on_pre_vote(cx, from, request),
            Msg::PreVoted(vote) => self.on_pre_voted(cx, from, vote),
            Msg::AppendEntries(request) => self.on_append_entries(cx, from, request),
            Msg::Appended(reply) => self.on_appended(from, reply),
            Msg::InstallSnapshot(chunk) => self.on_install_snapshot(cx, from, chunk),
            Msg::SnapshotTaken(reply) => self.on_snapshot_taken(from, reply),
            Msg::Persisted { term, index } => self.on_persisted(term, index),
            Msg::TimeoutNow { term } => self.on_timeout_now(cx, term),
        }
        self.settle(cx);
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Election => self.on_election_timeout(cx),
            Timer::Heartbeat => self.on_heartbeat(cx),
            Timer::Quorum => self.on_quorum_timeout(cx),
            Timer::Transfer => self.on_transfer_timeout(cx),
        }
        self.settle(cx);
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        match op {
            Op::Watch => self.watch = Some(Watch::new(id)),
            Op::Propose(command) => self.on_propose(cx, id, command),
            Op::Compact { index, image } => {
                self.compact(cx, index, image);
                cx.ret(id, Ret::Compacted);
            }
            Op::Read => self.on_read(cx, id),
            Op::Change(change) => self.on_change(cx, id, change),
            Op::Transfer(target) => self.on_transfer(cx, id, target),
        }
        self.settle(cx);
    }

    fn view(&self, now: LocalTime) -> View {
        let mut view = View {
            current_term: self.term,
            voted_for: self.voted_for,
            leader_id: self.leader_id(),
            commit_index: self.commit,
            last_applied: self.applied(),
            snapshot_index: self.log.base(),
            snapshot_term: self.log.base_term(),
            log: self.log.entries().to_vec(),
            membership: self.members().clone(),
            membership_index: self.log.members_index(),
            dropped_bytes: self.dropped_bytes,
            ..View::default()
        };
        match &self.state {
            State::Follower(_) => view.role = Role::Follower,
            State::PreCandidate { .. } => view.role = Role::PreCandidate,
            State::Candidate { .. } => view.role = Role::Candidate,
            State::Leader(leader) => {
                view.role = Role::Leader;
                view.match_index = leader.peers.iter().map(|(s, p)| (*s, p.matched)).collect();
                view.match_index.push((self.me, leader.stored));
                view.match_index.sort();
                view.lease_until = leader.lease.until(now);
            }
        }
        view
    }
}
