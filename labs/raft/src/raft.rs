//! [`Raft`]: the state from Figure 2 of the paper, and which function handles which input.
//! Provided.

use crate::config::Config;
use crate::entry::{Command, Entry, Index, Membership, Payload, Term};
use crate::lease::Lease;
use crate::log::Log;
use crate::membership::{History, PendingChange};
use crate::message::Msg;
use crate::op::{Op, Ret};
use crate::progress::Progress;
use crate::read_index::WaitingRead;
use crate::snapshot::{Incoming, Snapshot};
use crate::transfer::Handover;
use crate::view::{Role, View};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::{BTreeMap, BTreeSet};

/// A timer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// The election timeout has passed without a message from a leader.
    Election,
    /// The leader sends its next heartbeat.
    Heartbeat,
    /// The leader checks whether a majority still answers (stage 6).
    Quorum,
    /// The leader gives up on handing over its leadership (stage 6).
    Transfer,
}

/// One server. The first fields come from Figure 2, and later sections of the paper add the rest.
///
/// These rules hold whenever no handler is running:
///
/// - `last_applied` ≤ `commit_index` ≤ the last index of the log.
/// - The term never decreases, and a vote doesn't change within its term.
/// - Only a leader has `progress`, `reads`, a `change`, a `handover` and a lease. A leader's
///   `leader_id` is its own address.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Raft {
    /// The latest term that this server has seen. Only `set_term_and_vote` and task 3.5 set it.
    pub(crate) current_term: Term,
    /// The candidate that this server has voted for in the current term.
    pub(crate) voted_for: Option<Addr>,
    /// The entries after the snapshot.
    pub(crate) log: Log,
    /// The index of the last entry that is known to be committed.
    pub(crate) commit_index: Index,
    /// The index of the last entry that was reported to the state machine.
    pub(crate) last_applied: Index,
    /// On a leader: `nextIndex`, `matchIndex` and more, for each member and for the leader itself.
    /// Empty on other servers.
    pub(crate) progress: BTreeMap<Addr, Progress>,

    /// On a leader: the last commit index that it announced to the followers and waiting clients.
    pub(crate) announced: Index,

    /// The role of this server (§5.1).
    pub(crate) role: Role,
    /// The leader of the current term, if it is known.
    pub(crate) leader_id: Option<Addr>,
    /// On a candidate: the servers that have voted for it in this election. On a pre-candidate: the
    /// servers that would vote for it.
    pub(crate) votes: BTreeSet<Addr>,
    /// The memberships in the snapshot and in the log.
    pub(crate) history: History,
    /// The snapshot that comes right before the log (§7).
    pub(crate) snapshot: Option<Snapshot>,
    /// The chunks of a leader's snapshot that have arrived so far.
    pub(crate) incoming: Option<Incoming>,

    /// On a leader: the number of the last round of heartbeats, see [`Raft::begin_round`].
    pub(crate) round: u64,
    /// On a leader: the reads that wait for a round. Raft never rejects a read or a proposal for
    /// lack of memory, so the application has to limit how many of them are in progress.
    pub(crate) reads: Vec<WaitingRead>,
    /// On a leader: the membership change that isn't committed yet.
    pub(crate) change: Option<PendingChange>,
    /// On a leader: the leadership transfer that's in progress.
    pub(crate) handover: Option<Handover>,
    /// On a leader: the period in which it may answer reads without a round.
    pub(crate) lease: Lease,
    /// When the last message from a leader arrived (stage 6).
    pub(crate) last_heard: Option<LocalTime>,

    /// The first entry that the current handler has added but not yet passed to [`Raft::persist`].
    pub(crate) unsaved: Option<Index>,
    /// How many bytes the last boot removed from the log file because of a torn record.
    pub(crate) dropped_bytes: u64,
    /// The [`Op::Watch`] of the state machine.
    pub(crate) watch: Option<OpId>,
    /// What the last [`Ret::Role`] reported.
    pub(crate) told: (Option<Addr>, Term, bool),
}

/// State that all stages read and change.
impl Raft {
    /// Sets the term and the vote in that term. From stage 3 on, any message that's sent after this
    /// call waits until both are durable.
    pub(crate) fn set_term_and_vote(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        term: Term,
        vote: Option<Addr>,
    ) {
        let old = self.current_term;
        assert!(
            term >= old,
            "the term of this server would decrease from {old} to {term}. See task 1.1: only a later \
             term is entered"
        );
        if let Some(voted) = self.voted_for.filter(|_| term == old) {
            assert!(
                vote == Some(voted),
                "this server has already voted for {voted} in term {term}, and that vote would be \
                 changed. See tasks 1.1 and 1.5: a server has one vote in each term"
            );
        }
        self.current_term = term;
        self.voted_for = vote;
        if cx.cfg().durable {
            self.save_vote(cx);
        }
    }

    /// The members according to the latest membership entry, whether or not it's committed
    /// (thesis §4.1).
    pub fn membership(&self) -> &Membership {
        self.history.latest()
    }

    /// Appends an entry to the log, in memory, and returns its index.
    pub(crate) fn push_entry(&mut self, entry: Entry) -> Index {
        let index = self.log.last_index().next();
        // In case the entry that was here was deleted with `log.truncate`, not `truncate_log`.
        self.history.truncate(index);
        if let Payload::Config(membership) = &entry.payload {
            self.history.push(index, membership.clone());
        }
        self.unsaved.get_or_insert(index);
        self.log.push(entry)
    }

    /// Deletes the entry at `first` and all entries after it, in memory.
    ///
    /// # Panics
    ///
    /// If the entry at `first` is in the snapshot or the state machine has applied it, because then
    /// it can't be taken back.
    pub(crate) fn truncate_log(&mut self, first: Index) {
        assert!(
            first > self.log.snapshot_index(),
            "entry {first} is in the snapshot, so it cannot be deleted. See task 2.2: only delete \
             an entry that conflicts with a new one"
        );
        assert!(
            first > self.last_applied,
            "entry {first} would be deleted, but the state machine has already applied it. If the entry \
             does not conflict with a new one, see task 2.2. If it does, a leader has committed it too \
             early or was elected without it: see tasks 1.4, 2.4 and 2.7"
        );
        self.log.truncate(first);
        self.history.truncate(first);
    }

    /// The members according to the latest membership entry up to `index`, which must not come
    /// before the snapshot's last entry.
    pub fn membership_at(&self, index: Index) -> &Membership {
        self.history.at(index)
    }

    /// Whether the entry at the commit index is from the current term. If so, this leader's commit
    /// index includes everything that earlier leaders have committed (§8).
    pub(crate) fn has_committed_in_term(&self) -> bool {
        self.log.term_at(self.commit_index) == Some(self.current_term)
    }

    /// Whether a majority of the voters is in [`Raft::votes`].
    pub(crate) fn has_quorum(&self) -> bool {
        self.membership()
            .is_quorum(|voter| self.votes.contains(&voter))
    }

    /// On a leader: the last index up to which `server` has a durable copy of the leader's log.
    /// `server` can also be the leader itself.
    pub(crate) fn match_index(&self, server: Addr) -> Index {
        self.progress
            .get(&server)
            .map_or(Index(0), |p| p.match_index)
    }

    fn propose(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, command: Command) {
        if self.role != Role::Leader || self.handover.is_some() || !cx.cfg().replication {
            let hint = self.handover.as_ref().map(|h| h.to).or(self.leader_id);
            return cx.ret(id, Ret::NotLeader { hint });
        }
        let term = self.current_term;
        let index = self.log.last_index().next();
        cx.ret(id, Ret::Accepted { index, term });
        self.append_as_leader(cx, Payload::Command(command));
    }

    /// Whether this message can move the server to a later term (§5.1). A pre-vote can't, because
    /// its sender hasn't entered that term either.
    fn heeds_term(&self, cx: &Ctx<'_, Self>, msg: &Msg) -> bool {
        match msg {
            Msg::PreVote(_) => false,
            Msg::PreVoted(m) => !m.vote_granted,
            // A request for a vote does not depose a leader that works (thesis §4.2.3).
            Msg::RequestVote(m) => m.transfer || !self.refuses_votes(cx),
            _ => true,
        }
    }

    /// Whether this server ignores vote requests because it has just heard from a leader (stage 6).
    fn refuses_votes(&self, cx: &Ctx<'_, Self>) -> bool {
        cx.cfg().check_quorum && self.hears_leader(cx)
    }

    fn take(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        if self.heeds_term(cx, &msg) {
            let handover = self.handover.take_if(|h| msg.term() > h.term);
            self.observe_term(cx, msg.term());
            if let Some(handover) = handover {
                cx.ret(handover.id, Ret::Transferred);
            }
        } else if matches!(msg, Msg::RequestVote(_)) {
            return;
        }
        let must_stand = self.blocks_election(cx, &msg);
        match msg {
            Msg::RequestVote(m) => self.on_request_vote(cx, from, m),
            Msg::Vote(m) => self.on_vote(cx, from, m),
            Msg::PreVote(m) => self.on_pre_vote(cx, from, m),
            Msg::PreVoted(m) => self.on_pre_voted(cx, from, m),
            // In stage 1, this message only says who leads.
            Msg::AppendEntries(m) if !cx.cfg().replication => {
                if m.term == self.current_term {
                    self.hear_leader(cx, from);
                }
            }
            Msg::Appended(_) if !cx.cfg().replication => {}
            // A reply can arrive long after its sender has left the cluster.
            Msg::Appended(_) if !self.progress.contains_key(&from) => {}
            Msg::AppendEntries(m) => self.take_append_entries(cx, from, m),
            Msg::Appended(m) => self.on_appended(cx, from, m),
            Msg::InstallSnapshot(m) => self.take_install_snapshot(cx, from, m),
            Msg::SnapshotTaken(m) => self.on_snapshot_taken(cx, from, m),
            Msg::TimeoutNow { term } => self.on_timeout_now(cx, from, term),
            Msg::Persisted { term, index } if from == cx.me() => {
                self.on_persisted(cx, term, index);
            }
            Msg::Persisted { .. } => {}
        }
        if must_stand {
            self.stand_as_learner(cx);
        }
    }

    /// The election timer has fired.
    fn election_timeout(&mut self, cx: &mut Ctx<'_, Self>) {
        if self.role == Role::Leader {
            return;
        }
        let cfg = cx.cfg();
        // A leader's message restarts the timer, so this is only true if task 1.2's timeout is too
        // short. Starting an election then would break the promise that a lease relies on.
        let heard = (cfg.pre_vote || cfg.check_quorum) && self.hears_leader(cx);
        if heard || self.is_only_a_learner(cx.me()) || !self.may_stand(cx.me()) {
            self.reset_election_timer(cx);
        } else if cfg.pre_vote {
            self.start_pre_vote(cx);
        } else {
            self.start_election(cx, false);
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
        let cfg = cx.cfg();
        let mut raft = Raft {
            current_term: Term(0),
            voted_for: None,
            log: Log::default(),
            commit_index: Index(0),
            last_applied: Index(0),
            progress: BTreeMap::new(),
            announced: Index(0),
            role: Role::Follower,
            leader_id: None,
            votes: BTreeSet::new(),
            history: History::new(cfg.initial.clone()),
            snapshot: None,
            incoming: None,
            round: 0,
            reads: Vec::new(),
            change: None,
            handover: None,
            lease: Lease::default(),
            last_heard: None,
            unsaved: None,
            dropped_bytes: 0,
            watch: None,
            told: (None, Term(0), false),
        };
        if cfg.durable {
            raft.boot_from_disk(cx);
        }
        if raft.current_term == Term(0) && !cfg.initial_log.is_empty() {
            for entry in &cfg.initial_log {
                raft.push_entry(entry.clone());
            }
            raft.set_term_and_vote(cx, raft.log.last_term(), None);
            raft.persist(cx, Index(1));
        }
        if cfg.check_quorum && raft.current_term > Term(0) {
            // Before the crash, this server may have answered a leader whose lease relies on this.
            raft.last_heard = Some(cx.now());
        }
        raft.reset_election_timer(cx);
        raft.unsaved = None;
        raft
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        self.take(cx, from, msg);
        self.settle(cx);
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Election => self.election_timeout(cx),
            // A cancelled timer can still fire, if its time had already come.
            _ if self.role != Role::Leader => {}
            Timer::Heartbeat => {
                cx.set_timer(Timer::Heartbeat, cx.cfg().heartbeat);
                self.begin_round(cx);
                self.repeat_chunks(cx);
            }
            Timer::Quorum => self.quorum_timeout(cx),
            Timer::Transfer => self.transfer_timeout(cx),
        }
        self.settle(cx);
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        match op {
            Op::Watch => {
                self.watch = Some(id);
                self.last_applied = Index(0);
                self.told = (None, Term(0), false);
                self.tell_snapshot(cx);
            }
            Op::Propose(command) => self.propose(cx, id, command),
            Op::Read => self.read(cx, id),
            Op::Compact { index, image } => {
                // No entry names the first members, so a server that has joined later cannot label
                // a snapshot that ends before the first change.
                let knows_members = !self.membership_at(index).voters.is_empty();
                let is_new = index > self.log.snapshot_index() && index <= self.last_applied;
                if is_new && knows_members {
                    self.compact(cx, index, image);
                }
                cx.ret(id, Ret::Compacted);
            }
            Op::Change(change) => self.change_servers(cx, id, change),
            Op::Transfer(to) => self.transfer(cx, id, to),
        }
        self.settle(cx);
    }

    fn on_cancel(&mut self, _cx: &mut Ctx<'_, Self>, id: OpId) {
        self.reads.retain(|read| read.id != id);
        self.change.take_if(|change| change.id == id);
        if self.watch == Some(id) {
            self.watch = None;
        }
    }

    fn view(&self, now: LocalTime) -> View {
        let progress = self.progress.iter();
        View {
            role: self.role,
            current_term: self.current_term,
            voted_for: self.voted_for,
            leader_id: self.leader_id,
            commit_index: self.commit_index,
            last_applied: self.last_applied,
            snapshot_index: self.log.snapshot_index(),
            snapshot_term: self.log.snapshot_term(),
            log: self.log.entries().to_vec(),
            match_index: progress.map(|(s, p)| (*s, p.match_index)).collect(),
            membership: self.membership().clone(),
            membership_index: self.history.latest_index(),
            lease_until: self.lease.until(now),
            dropped_bytes: self.dropped_bytes,
        }
    }
}
