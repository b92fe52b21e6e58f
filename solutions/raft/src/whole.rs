//! A whole Raft server. The book's page "Write the whole Raft" (`book/src/raft/whole.md`) says how
//! to begin. You can add modules in `src/whole/`.
// lab: yours begin
//!
//! In this solution, a handler mostly records what it has learned, such as "S2 has entry 7". It
//! then calls [`Raft::settle`], which does whatever has become possible.
// lab: yours end

// lab: yours begin
mod apply;
mod election;
mod follower;
mod leader;
mod lease;
mod log;
mod members;
mod reads;
mod snapshot;
mod stable;
mod storage;

use crate::{Config, Index, Membership, Msg, Op, Payload, Ret, Role, Term, View};
use apply::Watch;
use leader::Leader;
use log::Log;
use node::{Addr, Ctx, LocalTime, Node, OpId};
use snapshot::Download;
use std::collections::BTreeSet;

type Cx<'a> = Ctx<'a, Raft>;
// lab: yours end
// lab: starter use crate::{Config, Msg, Op, Ret, View};
// lab: starter use node::{Addr, Ctx, LocalTime, Node, OpId};

/// A timer. The tests fire these two by name, and you can add your own.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// The election timeout has passed without a message from a leader.
    Election,
    /// The leader sends its next heartbeat.
    Heartbeat,
}

/// One server. The simulator clones, compares and hashes it, so its fields need these traits too.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Raft {
    // lab: starter // Your fields go here.
    // lab: yours begin
    me: Addr,
    // These three survive a crash.
    term: Term,
    voted_for: Option<Addr>,
    log: Log,

    state: State,
    commit_index: Index,
    watch: Option<Watch>,
    download: Option<Download>,
    /// When the last message from a leader arrived.
    heard_leader_at: Option<LocalTime>,
    /// The size of the torn record that the last boot removed.
    dropped_bytes: u64,
    // lab: yours end
}

// lab: yours
/// A role, with what a server only knows in that role. Changing the role forgets all of it, so
/// nothing from an earlier election or an earlier term as the leader can be counted again.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum State {
    Follower { leader: Option<Addr> },
    PreCandidate { votes: BTreeSet<Addr> },
    Candidate { votes: BTreeSet<Addr> },
    Leader(Leader),
}

// lab: yours
impl Raft {
    /// Every handler ends here.
    fn settle(&mut self, cx: &mut Cx) {
        self.advance_commit();
        self.replicate(cx);
        self.serve_reads(cx);
        self.continue_transfer(cx);
        self.finish_change(cx);
        self.apply(cx);
    }

    /// The leader of the current term, if we know it.
    fn leader_id(&self) -> Option<Addr> {
        match self.state {
            State::Follower { leader } => leader,
            State::PreCandidate { .. } | State::Candidate { .. } => None,
            State::Leader(_) => Some(self.me),
        }
    }

    fn membership(&self) -> &Membership {
        self.log.membership()
    }

    fn leader(&self) -> Option<&Leader> {
        match &self.state {
            State::Leader(leader) => Some(leader),
            _ => None,
        }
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
        // lab: starter todo!("task 1.a")
        // lab: yours begin
        let mut raft = Raft {
            me: cx.me(),
            term: Term(0),
            voted_for: None,
            log: Log::new(cx.cfg().initial.clone()),
            state: State::Follower { leader: None },
            commit_index: Index(0),
            watch: None,
            download: None,
            heard_leader_at: None,
            dropped_bytes: 0,
        };
        raft.recover(cx);
        if raft.term > Term(0) {
            // Right before the crash, we may have answered a leader whose lease now relies on us.
            raft.heard_leader_at = Some(cx.now());
        }
        raft.restart_election_timer(cx);
        raft
        // lab: yours end
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        // lab: starter todo!("task 1.a")
        // lab: yours begin
        match &msg {
            // Not even its term counts, or a server that was removed could depose every leader.
            Msg::RequestVote(request) if self.has_promised_against(cx, request) => return,
            // These two name a term that nobody has entered yet.
            Msg::PreVote(_) => {}
            Msg::PreVoted(vote) if vote.vote_granted => {}
            _ => self.observe_term(cx, msg.term()),
        }

        match msg {
            Msg::RequestVote(request) => self.on_request_vote(cx, from, &request),
            Msg::Vote(vote) => self.on_vote(cx, from, &vote),
            Msg::AppendEntries(request) => self.on_append_entries(cx, from, request),
            Msg::Appended(reply) => self.on_appended(cx, from, &reply),
            Msg::Persisted { term, index } => self.on_persisted(term, index),
            Msg::InstallSnapshot(chunk) => self.on_install_snapshot(cx, from, chunk),
            Msg::SnapshotTaken(reply) => self.on_snapshot_taken(cx, from, &reply),
            Msg::PreVote(request) => self.on_pre_vote(cx, from, &request),
            Msg::PreVoted(vote) => self.on_pre_voted(cx, from, &vote),
            Msg::TimeoutNow { term } => self.on_timeout_now(cx, term),
        }
        self.settle(cx);
        // lab: yours end
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        // lab: starter todo!("task 1.b")
        // lab: yours begin
        match timer {
            Timer::Election if self.may_stand() => self.campaign(cx),
            Timer::Election => self.restart_election_timer(cx),
            Timer::Heartbeat if self.has_lost_quorum(cx) => self.become_follower(cx, None),
            Timer::Heartbeat => self.heartbeat(cx),
        }
        self.settle(cx);
        // lab: yours end
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        // lab: starter todo!("task 2.b")
        // lab: yours begin
        let hint = self.successor().or(self.leader_id());
        match op {
            Op::Watch => self.watch = Some(Watch::new(id)),
            Op::Compact { index, image } => {
                self.compact(cx, index, image);
                cx.ret(id, Ret::Compacted);
            }
            _ if self.leader().is_none() => cx.ret(id, Ret::NotLeader { hint }),
            Op::Read => self.start_read(id),
            // If our log kept growing, the successor might never catch up.
            _ if self.successor().is_some() => cx.ret(id, Ret::NotLeader { hint }),
            Op::Propose(command) => {
                let index = self.log.last_index().next();
                let term = self.term;
                cx.ret(id, Ret::Accepted { index, term });
                self.append(cx, Payload::Command(command));
            }
            Op::Change(change) => self.start_change(cx, id, change),
            Op::Transfer(to) => self.start_transfer(cx, id, to),
        }
        self.settle(cx);
        // lab: yours end
    }

    // lab: yours
    fn on_cancel(&mut self, _cx: &mut Ctx<'_, Self>, id: OpId) {
        self.watch.take_if(|watch| watch.id == id);
        if let State::Leader(leader) = &mut self.state {
            leader.reads.retain(|read| read.id != id);
        }
    }

    fn view(&self, now: LocalTime) -> View {
        // lab: starter todo!("task 1.a")
        // lab: yours begin
        View {
            role: match self.state {
                State::Follower { .. } => Role::Follower,
                State::PreCandidate { .. } => Role::PreCandidate,
                State::Candidate { .. } => Role::Candidate,
                State::Leader(_) => Role::Leader,
            },
            current_term: self.term,
            voted_for: self.voted_for,
            leader_id: self.leader_id(),
            commit_index: self.commit_index,
            last_applied: self.last_applied(),
            snapshot_index: self.log.snapshot().index,
            snapshot_term: self.log.snapshot().term,
            log: self.log.since(Index(0)).map(|(_, e)| e.clone()).collect(),
            match_index: self.match_indexes(),
            membership: self.membership().clone(),
            membership_index: self.log.last_change(),
            lease_until: self.lease_until(now),
            dropped_bytes: self.dropped_bytes,
        }
        // lab: yours end
    }
}
