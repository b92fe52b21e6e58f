//! A whole Raft server that prefers simplicity to speed.
//!
//! All state is in one flat struct. The heartbeat does most of the work: it carries whatever a
//! follower lacks, so it's the only retry, and it also spreads the commit index, starts the round
//! that reads wait for, and checks the leader's deadlines.

use crate::{
    AppendEntries, AppendResult, Appended, Change, Command, Config, Conflict, Entry, Index,
    InstallSnapshot, Membership, Msg, Op, Payload, Refusal, RequestVote, Ret, Role, SnapshotResult,
    SnapshotTaken, Term, View, Vote,
};
use node::{Addr, Ctx, LocalTime, Node, OpId, append_record, load, read_records, record, save};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Holds the term and the vote, as one value.
const VOTE_FILE: &str = "vote";
/// Holds one `(Index, Entry)` record for each entry in the log.
const LOG_FILE: &str = "log";
/// Holds the latest [`Snapshot`].
const SNAPSHOT_FILE: &str = "snapshot";

type Cx<'a> = Ctx<'a, Raft>;

/// A timer. The tests fire these two by name, and you can add your own.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// The election timeout has passed without a message from a leader.
    Election,
    /// The leader sends its next heartbeat.
    Heartbeat,
}

/// An image with its label. Index 0 stands for "no snapshot yet", and has the initial members.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Snapshot {
    index: Index,
    term: Term,
    members: Membership,
    image: Command,
}

/// One server.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Raft {
    // Saved on the disk.
    term: Term,
    voted_for: Option<Addr>,
    snapshot: Snapshot,
    /// The entries after the snapshot.
    log: Vec<Entry>,

    role: Role,
    leader: Option<Addr>,
    commit: Index,
    /// When a leader's request last arrived.
    heard_leader_at: Option<LocalTime>,
    /// Who has said yes in the current election or pre-vote.
    votes: BTreeSet<Addr>,
    /// A partly received snapshot: its sender's term, its index, and the bytes so far.
    incoming: Option<(Term, Index, Vec<u8>)>,
    /// The size of the torn record that the boot removed.
    dropped_bytes: u64,

    // What the state machine has been told.
    watch: Option<OpId>,
    applied: Index,
    reported_role: Option<(Term, Option<Addr>)>,

    // Only used while leading.
    /// The first entry to send to each follower.
    next: BTreeMap<Addr, Index>,
    /// How much of our log each server has on its disk, including this one.
    matched: BTreeMap<Addr, Index>,
    /// The snapshot that a follower is being sent, and how many bytes of it have arrived.
    outgoing: BTreeMap<Addr, (Snapshot, usize)>,
    /// The number of the latest heartbeat.
    round: u64,
    /// When the recent rounds started.
    round_sent_at: BTreeMap<u64, LocalTime>,
    /// The highest round that each follower has answered, and when it last answered anything.
    answered: BTreeMap<Addr, (u64, LocalTime)>,
    /// The waiting reads, oldest first, each with the round that confirms it.
    reads: Vec<(OpId, u64)>,
    /// The waiting membership change, and the index of its entry.
    change: Option<(OpId, Index)>,
    /// The running transfer, with its target and its deadline.
    transfer: Option<(OpId, Addr, LocalTime)>,
    /// Whether `TimeoutNow` went out in this term, which rules out a lease.
    sent_timeout_now: bool,
    /// The end of the lease, kept for the view.
    lease_until: Option<LocalTime>,
}

impl Node for Raft {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = View;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let log = cx.cfg().initial_log.clone();
        let mut raft = Raft {
            term: log.last().map_or(Term(0), |e| e.term),
            voted_for: None,
            snapshot: Snapshot {
                index: Index(0),
                term: Term(0),
                members: cx.cfg().initial.clone(),
                image: Command::from(""),
            },
            log,
            role: Role::Follower,
            leader: None,
            commit: Index(0),
            heard_leader_at: None,
            votes: BTreeSet::new(),
            incoming: None,
            dropped_bytes: 0,
            watch: None,
            applied: Index(0),
            reported_role: None,
            next: BTreeMap::new(),
            matched: BTreeMap::new(),
            outgoing: BTreeMap::new(),
            round: 0,
            round_sent_at: BTreeMap::new(),
            answered: BTreeMap::new(),
            reads: Vec::new(),
            change: None,
            transfer: None,
            sent_timeout_now: false,
            lease_until: None,
        };
        if cx.cfg().durable {
            raft.recover(cx);
        }
        // A leader's lease may rest on an answer that we gave just before the crash.
        if raft.term > Term(0) {
            raft.heard_leader_at = Some(cx.now());
        }
        restart_election_timer(cx);
        raft
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let disruptive = matches!(&msg, Msg::RequestVote(request) if !request.transfer);
        if disruptive && cx.cfg().check_quorum && self.hears_leader(cx) {
            return;
        }
        // These two name a term that nobody has entered.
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
            Msg::Appended(reply) => self.on_appended(cx, from, reply),
            Msg::InstallSnapshot(chunk) => self.on_install_snapshot(cx, from, chunk),
            Msg::SnapshotTaken(reply) => self.on_snapshot_taken(cx, from, reply),
            Msg::TimeoutNow { term } => self.on_timeout_now(cx, term),
            Msg::Persisted { term, index } => self.on_persisted(cx, term, index),
        }
        self.settle(cx);
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Election if !self.leads() => self.on_election_timeout(cx),
            Timer::Heartbeat if self.leads() => self.on_heartbeat_timer(cx),
            _ => {}
        }
        self.settle(cx);
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        let successor = self.transfer.map(|(_, target, _)| target);
        match op {
            Op::Watch => {
                self.watch = Some(id);
                self.applied = Index(0);
                self.reported_role = None;
            }
            Op::Compact { index, image } => {
                self.compact(cx, index, image);
                cx.ret(id, Ret::Compacted);
            }
            _ if !self.leads() => cx.ret(id, Ret::NotLeader { hint: self.leader }),
            Op::Read => self.start_read(cx, id),
            _ if successor.is_some() => cx.ret(id, Ret::NotLeader { hint: successor }),
            Op::Propose(command) => {
                let index = self.append(cx, Payload::Command(command));
                let term = self.term;
                cx.ret(id, Ret::Accepted { index, term });
            }
            Op::Change(change) => self.start_change(cx, id, change),
            Op::Transfer(target) => self.start_transfer(cx, id, target),
        }
        self.settle(cx);
    }

    fn view(&self, now: LocalTime) -> View {
        let (membership_index, members) = self.members_at(self.last_index());
        View {
            role: self.role,
            current_term: self.term,
            voted_for: self.voted_for,
            leader_id: self.leader,
            commit_index: self.commit,
            last_applied: self.applied,
            snapshot_index: self.snapshot.index,
            snapshot_term: self.snapshot.term,
            log: self.log.clone(),
            match_index: self.matched.iter().map(|(s, i)| (*s, *i)).collect(),
            membership: members.clone(),
            membership_index,
            lease_until: self.lease_until.filter(|&end| now < end),
            dropped_bytes: self.dropped_bytes,
        }
    }
}

fn restart_election_timer(cx: &mut Cx) {
    cx.set_timer_within(Timer::Election, cx.cfg().election_timeout.clone());
}

fn min_timeout(cx: &Cx) -> Duration {
    cx.cfg().election_timeout.start
}

/// The minimum timeout, shortened for a slow clock here and a fast one on a follower.
fn lease_length(cx: &Cx) -> Duration {
    let drift = cx.cfg().drift_ppm;
    min_timeout(cx) * (1_000_000 - drift) / (1_000_000 + drift)
}

// The end of every handler.
impl Raft {
    /// Acts on whatever the handler has changed.
    fn settle(&mut self, cx: &mut Cx) {
        if self.leads() {
            self.advance_commit();
            self.confirm_reads(cx);
            self.finish_change(cx);
        }
        self.lease_until = self.lease_end(cx);
        self.report(cx);
    }

    /// Brings the state machine up to date.
    fn report(&mut self, cx: &mut Cx) {
        let Some(watch) = self.watch else { return };
        if self.applied < self.snapshot.index {
            let (index, term) = (self.snapshot.index, self.snapshot.term);
            let image = self.snapshot.image.clone();
            cx.ret_more(watch, Ret::Install { index, term, image });
            self.applied = index;
        }
        while self.applied < self.commit {
            let entry = &self.entries_after(self.applied)[0];
            let command = match &entry.payload {
                Payload::Command(command) => Some(command.clone()),
                _ => None,
            };
            let committed = Ret::Committed {
                index: self.applied.next(),
                term: entry.term,
                command,
            };
            cx.ret_more(watch, committed);
            self.applied = self.applied.next();
        }
        let (term, leader, mine) = (self.term, self.leader, self.leads());
        if self.reported_role != Some((term, leader)) {
            self.reported_role = Some((term, leader));
            cx.ret_more(watch, Ret::Role { leader, term, mine });
        }
    }
}

// Reading the log.
impl Raft {
    fn last_index(&self) -> Index {
        self.snapshot.index + self.log.len() as u64
    }

    fn last_term(&self) -> Term {
        self.log.last().map_or(self.snapshot.term, |e| e.term)
    }

    fn term_at(&self, index: Index) -> Option<Term> {
        match index.0.checked_sub(self.snapshot.index.0)? {
            0 => Some(self.snapshot.term),
            n => self.log.get(n as usize - 1).map(|e| e.term),
        }
    }

    /// Whether we have the leader's entry. Compacted entries are committed, so they always match.
    fn has_entry(&self, index: Index, term: Term) -> bool {
        index < self.snapshot.index || self.term_at(index) == Some(term)
    }

    fn entries_after(&self, index: Index) -> &[Entry] {
        &self.log[(index - self.snapshot.index) as usize..]
    }

    /// The members as of `index`, and the index of the entry or snapshot that names them.
    fn members_at(&self, index: Index) -> (Index, &Membership) {
        let count = (index - self.snapshot.index) as usize;
        for (i, entry) in self.log[..count].iter().enumerate().rev() {
            if let Payload::Config(members) = &entry.payload {
                return (self.snapshot.index.next() + i as u64, members);
            }
        }
        (self.snapshot.index, &self.snapshot.members)
    }

    fn members(&self) -> &Membership {
        self.members_at(self.last_index()).1
    }

    fn members_are_committed(&self) -> bool {
        self.members_at(self.last_index()).0 <= self.commit
    }

    fn has_committed_in_term(&self) -> bool {
        self.term_at(self.commit) == Some(self.term)
    }
}

// The disk.
impl Raft {
    fn save_vote(&self, cx: &mut Cx) {
        if cx.cfg().durable {
            save(&mut cx.disk(), VOTE_FILE, &(self.term, self.voted_for));
            cx.disk().sync(VOTE_FILE);
        }
    }

    /// Adds an entry to the log. The caller syncs.
    fn push(&mut self, cx: &mut Cx, entry: Entry) {
        if cx.cfg().durable {
            let index = self.last_index().next();
            append_record(&mut cx.disk(), LOG_FILE, &(index, &entry));
        }
        self.log.push(entry);
    }

    /// Deletes the entries after `index`, if there are any. The caller syncs.
    fn delete_after(&mut self, cx: &mut Cx, index: Index) {
        if index >= self.last_index() {
            return;
        }
        if cx.cfg().durable {
            let deleted = self.records_after(index).len() as u64;
            let len = cx.disk().len(LOG_FILE).unwrap_or(0);
            cx.disk().truncate(LOG_FILE, len - deleted);
        }
        self.log.truncate((index - self.snapshot.index) as usize);
    }

    /// The bytes that the entries after `index` take up in the log file.
    fn records_after(&self, index: Index) -> Vec<u8> {
        (1..)
            .zip(self.entries_after(index))
            .flat_map(|(n, entry)| record(&(index + n, entry)))
            .collect()
    }

    fn rewrite_log(&self, cx: &mut Cx) {
        let records = self.records_after(self.snapshot.index);
        cx.disk().replace(LOG_FILE, records);
        cx.disk().sync(LOG_FILE);
    }

    /// Saves the snapshot, and only then drops the entries that it replaces.
    fn save_snapshot(&self, cx: &mut Cx) {
        if cx.cfg().durable {
            save(&mut cx.disk(), SNAPSHOT_FILE, &self.snapshot);
            cx.disk().sync(SNAPSHOT_FILE);
            self.rewrite_log(cx);
        }
    }

    fn recover(&mut self, cx: &mut Cx) {
        // What we're about to read may only be in the page cache.
        for file in [VOTE_FILE, SNAPSHOT_FILE, LOG_FILE] {
            cx.disk().sync(file);
        }
        if let Some(saved) = load(&cx.disk(), VOTE_FILE) {
            (self.term, self.voted_for) = saved;
        }
        if let Some(snapshot) = load(&cx.disk(), SNAPSHOT_FILE) {
            self.snapshot = snapshot;
            self.commit = self.snapshot.index;
        }
        if cx.disk().len(LOG_FILE).is_some() {
            self.read_log(cx);
        } else {
            // The very first boot: store the initial log.
            self.rewrite_log(cx);
        }
    }

    fn read_log(&mut self, cx: &mut Cx) {
        let found = read_records::<_, (Index, Entry)>(&cx.disk(), LOG_FILE);
        let (good, bad) = (found.good_len, found.bad_len);
        assert!(!found.damaged, "`{LOG_FILE}` is damaged at byte {good}");
        if bad > 0 {
            cx.disk().truncate(LOG_FILE, good);
            cx.disk().sync(LOG_FILE);
            cx.note(format!("dropped {bad} torn bytes from `{LOG_FILE}`"));
            self.dropped_bytes = bad;
        }
        // A crash in `save_snapshot` can leave the old log next to the new snapshot. Its later
        // entries are only good if it has the snapshot's last entry.
        let (index, term) = (self.snapshot.index, self.snapshot.term);
        let mut records = found.records;
        let stale = records.first().is_some_and(|(first, _)| *first <= index);
        if stale {
            let agrees = records.iter().any(|(i, e)| *i == index && e.term == term);
            records.retain(|(i, _)| agrees && *i > index);
        }
        self.log = records.into_iter().map(|(_, entry)| entry).collect();
        if stale {
            self.rewrite_log(cx);
        }
    }
}

// Roles and elections.
impl Raft {
    fn leads(&self) -> bool {
        self.role == Role::Leader
    }

    fn hears_leader(&self, cx: &Cx) -> bool {
        let recent = |at| cx.now().since(at) < min_timeout(cx);
        self.leads() || self.heard_leader_at.is_some_and(recent)
    }

    fn enter_term(&mut self, cx: &mut Cx, term: Term) {
        self.term = term;
        self.voted_for = None;
        self.save_vote(cx);
        if let Some((id, ..)) = self.transfer.take() {
            cx.ret(id, Ret::Transferred);
        }
        self.become_follower(cx);
    }

    /// Handles a sign of life from the leader of the current term.
    fn follow(&mut self, cx: &mut Cx, leader: Addr) {
        self.become_follower(cx);
        self.leader = Some(leader);
        self.heard_leader_at = Some(cx.now());
        restart_election_timer(cx);
    }

    fn become_follower(&mut self, cx: &mut Cx) {
        if self.leads() {
            self.stop_leading(cx);
        }
        self.role = Role::Follower;
        self.leader = None;
    }

    fn stop_leading(&mut self, cx: &mut Cx) {
        cx.cancel_timer(Timer::Heartbeat);
        restart_election_timer(cx);
        self.next.clear();
        self.matched.clear();
        self.outgoing.clear();
        self.round_sent_at.clear();
        self.answered.clear();
        self.sent_timeout_now = false;
        let reads = self.reads.drain(..).map(|(id, _)| id);
        let change = self.change.take().map(|(id, _)| id);
        let transfer = self.transfer.take().map(|(id, ..)| id);
        for id in reads.chain(change).chain(transfer) {
            cx.ret(id, Ret::NotLeader { hint: None });
        }
    }

    /// Voters may stand, and so may a voter whose removal could still be undone.
    fn may_stand(&self, me: Addr) -> bool {
        let (index, members) = self.members_at(self.last_index());
        let was_voter = || self.members_at(index.prev()).1.voters.contains(&me);
        members.voters.contains(&me) || (index > self.commit && was_voter())
    }

    fn on_election_timeout(&mut self, cx: &mut Cx) {
        if !self.may_stand(cx.me()) {
            restart_election_timer(cx);
        } else if cx.cfg().pre_vote {
            self.start_pre_vote(cx);
        } else {
            self.start_election(cx, false);
        }
    }

    fn on_timeout_now(&mut self, cx: &mut Cx, term: Term) {
        if term == self.term && !self.leads() && self.may_stand(cx.me()) {
            self.start_election(cx, true);
        }
    }

    fn vote_request(&self, term: Term, transfer: bool) -> RequestVote {
        RequestVote {
            term,
            last_log_index: self.last_index(),
            last_log_term: self.last_term(),
            transfer,
        }
    }

    fn is_up_to_date(&self, request: &RequestVote) -> bool {
        (request.last_log_term, request.last_log_index) >= (self.last_term(), self.last_index())
    }

    fn start_pre_vote(&mut self, cx: &mut Cx) {
        self.role = Role::PreCandidate;
        self.leader = None;
        self.votes.clear();
        restart_election_timer(cx);
        let request = self.vote_request(self.term.next(), false);
        cx.send_all(&self.members().voters, Msg::PreVote(request));
        self.count_vote(cx, cx.me());
    }

    fn start_election(&mut self, cx: &mut Cx, transfer: bool) {
        self.role = Role::Candidate;
        self.term = self.term.next();
        self.voted_for = Some(cx.me());
        self.save_vote(cx);
        self.leader = None;
        self.votes.clear();
        restart_election_timer(cx);
        let request = self.vote_request(self.term, transfer);
        cx.send_all(&self.members().voters, Msg::RequestVote(request));
        self.count_vote(cx, cx.me());
    }

    fn on_pre_vote(&self, cx: &mut Cx, from: Addr, request: RequestVote) {
        let vote_granted =
            request.term > self.term && self.is_up_to_date(&request) && !self.hears_leader(cx);
        let term = if vote_granted {
            request.term
        } else {
            self.term
        };
        cx.send(from, Msg::PreVoted(Vote { term, vote_granted }));
    }

    fn on_request_vote(&mut self, cx: &mut Cx, from: Addr, request: RequestVote) {
        let term = self.term;
        let free = self.voted_for.is_none_or(|candidate| candidate == from);
        let vote_granted = request.term == term && free && self.is_up_to_date(&request);
        if vote_granted {
            self.voted_for = Some(from);
            self.save_vote(cx);
            restart_election_timer(cx);
        }
        cx.send(from, Msg::Vote(Vote { term, vote_granted }));
    }

    fn on_pre_voted(&mut self, cx: &mut Cx, from: Addr, vote: Vote) {
        if self.role == Role::PreCandidate && vote.term == self.term.next() && vote.vote_granted {
            self.count_vote(cx, from);
        }
    }

    fn on_vote(&mut self, cx: &mut Cx, from: Addr, vote: Vote) {
        if self.role == Role::Candidate && vote.term == self.term && vote.vote_granted {
            self.count_vote(cx, from);
        }
    }

    /// Counts a yes, and moves on to the next role once a majority has given one.
    fn count_vote(&mut self, cx: &mut Cx, voter: Addr) {
        self.votes.insert(voter);
        if !self.members().is_quorum(|s| self.votes.contains(&s)) {
            return;
        }
        if self.role == Role::PreCandidate {
            self.start_election(cx, false);
        } else {
            self.become_leader(cx);
        }
    }

    fn become_leader(&mut self, cx: &mut Cx) {
        self.role = Role::Leader;
        self.leader = Some(cx.me());
        cx.cancel_timer(Timer::Election);
        self.matched.insert(cx.me(), Index(0));
        self.track_members(cx, self.last_index().next());
        if cx.cfg().no_op {
            let (term, payload) = (self.term, Payload::Empty);
            self.push(cx, Entry { term, payload });
        }
        self.sync_own_copy(cx);
        self.start_round(cx);
    }
}

// Following a leader.
impl Raft {
    fn on_append_entries(&mut self, cx: &mut Cx, from: Addr, request: AppendEntries) {
        let round = request.round;
        let result = if request.term < self.term {
            AppendResult::OldTerm
        } else {
            self.follow(cx, from);
            self.accept_entries(cx, request)
        };
        let reply = Appended {
            term: self.term,
            round,
            result,
        };
        cx.send(from, Msg::Appended(reply));
    }

    fn accept_entries(&mut self, cx: &mut Cx, request: AppendEntries) -> AppendResult {
        let mut index = request.prev_log_index;
        if !self.has_entry(index, request.prev_log_term) {
            return AppendResult::Conflict(self.conflict_at(index));
        }
        let mut changed = false;
        for entry in request.entries {
            index = index.next();
            if !self.has_entry(index, entry.term) {
                self.delete_after(cx, index.prev());
                self.push(cx, entry);
                changed = true;
            }
        }
        if changed && cx.cfg().durable {
            cx.disk().sync(LOG_FILE);
        }
        // The request says nothing about our entries after `index`.
        self.commit = self.commit.max(request.leader_commit.min(index));
        AppendResult::Match(index)
    }

    fn conflict_at(&self, prev_log_index: Index) -> Conflict {
        let term = self.term_at(prev_log_index);
        let mut first_index = prev_log_index.min(self.last_index().next());
        while first_index.prev() > self.snapshot.index && self.term_at(first_index.prev()) == term {
            first_index = first_index.prev();
        }
        Conflict {
            prev_log_index,
            term,
            first_index,
        }
    }

    fn on_install_snapshot(&mut self, cx: &mut Cx, from: Addr, chunk: InstallSnapshot) {
        let (round, last_included_index) = (chunk.round, chunk.last_included_index);
        let result = if chunk.term < self.term {
            SnapshotResult::OldTerm
        } else {
            self.follow(cx, from);
            self.accept_chunk(cx, chunk)
        };
        let reply = SnapshotTaken {
            term: self.term,
            round,
            last_included_index,
            result,
        };
        cx.send(from, Msg::SnapshotTaken(reply));
    }

    fn accept_chunk(&mut self, cx: &mut Cx, chunk: InstallSnapshot) -> SnapshotResult {
        let (index, term) = (chunk.last_included_index, chunk.last_included_term);
        if index <= self.commit || self.has_entry(index, term) {
            self.commit = self.commit.max(index);
            return SnapshotResult::Installed;
        }
        let mut bytes = match self.incoming.take() {
            Some((t, i, bytes)) if t == chunk.term && i == index => bytes,
            _ => Vec::new(),
        };
        let fits = chunk.offset == bytes.len() as u64;
        if fits {
            bytes.extend(chunk.data);
        }
        if !(fits && chunk.done) {
            let received = bytes.len() as u64;
            self.incoming = Some((chunk.term, index, bytes));
            return SnapshotResult::Received(received);
        }
        self.snapshot = Snapshot {
            index,
            term,
            members: chunk.membership,
            image: bytes.into(),
        };
        self.log.clear();
        self.commit = index;
        self.save_snapshot(cx);
        SnapshotResult::Installed
    }
}

// Compaction, in any role.
impl Raft {
    fn compact(&mut self, cx: &mut Cx, index: Index, image: Command) {
        if index > self.applied || index <= self.snapshot.index {
            return;
        }
        let members = self.members_at(index).1.clone();
        // A server that joined later doesn't know the members before the first change.
        if members.voters.is_empty() {
            return;
        }
        let term = self.term_at(index).expect("applied entries are in the log");
        self.log = self.entries_after(index).to_vec();
        self.snapshot = Snapshot {
            index,
            term,
            members,
            image,
        };
        self.save_snapshot(cx);
    }
}

// Leading: replication.
impl Raft {
    fn followers(&self) -> Vec<Addr> {
        self.next.keys().copied().collect()
    }

    /// Forgets the servers that have left, and guesses that new ones need the entry at `next`.
    fn track_members(&mut self, cx: &Cx, next: Index) {
        let members = self.members().clone();
        self.next.retain(|&s, _| members.has(s));
        self.matched.retain(|&s, _| members.has(s) || s == cx.me());
        self.outgoing.retain(|&s, _| members.has(s));
        self.answered.retain(|&s, _| members.has(s));
        for server in members.servers().filter(|&s| s != cx.me()) {
            self.next.entry(server).or_insert(next);
            self.matched.entry(server).or_insert(Index(0));
            // A new follower gets a full timeout for its first answer.
            self.answered.entry(server).or_insert((0, cx.now()));
        }
    }

    /// Appends an entry, syncs it, and sends it to the followers that have all earlier ones.
    fn append(&mut self, cx: &mut Cx, payload: Payload) -> Index {
        let changes_members = matches!(payload, Payload::Config(_));
        let term = self.term;
        self.push(cx, Entry { term, payload });
        let index = self.last_index();
        if changes_members {
            self.track_members(cx, index);
        }
        self.sync_own_copy(cx);
        for follower in self.followers() {
            if self.next[&follower] == index {
                self.replicate(cx, follower);
            }
        }
        index
    }

    /// Arranges for our whole log to count toward commits as soon as it's on the disk.
    fn sync_own_copy(&mut self, cx: &mut Cx) {
        let (term, index) = (self.term, self.last_index());
        if cx.cfg().durable {
            cx.disk().sync(LOG_FILE);
            cx.send(cx.me(), Msg::Persisted { term, index });
        } else {
            self.on_persisted(cx, term, index);
        }
    }

    fn on_persisted(&mut self, cx: &Cx, term: Term, index: Index) {
        if self.leads() && term == self.term && index > self.matched[&cx.me()] {
            self.matched.insert(cx.me(), index);
        }
    }

    fn on_heartbeat_timer(&mut self, cx: &mut Cx) {
        if cx.cfg().check_quorum && !self.hears_majority(cx) {
            self.become_follower(cx);
            return;
        }
        let overdue = self.transfer.take_if(|(_, _, end)| cx.now() >= *end);
        if let Some((id, ..)) = overdue {
            cx.ret(id, Ret::Refused(Refusal::TransferTimedOut));
        }
        self.start_round(cx);
        self.hand_over(cx);
    }

    fn hears_majority(&self, cx: &Cx) -> bool {
        let recent = |s| cx.now().since(self.answered[&s].1) < min_timeout(cx);
        self.members().is_quorum(|s| s == cx.me() || recent(s))
    }

    /// Sends every follower a heartbeat with whatever it needs next.
    fn start_round(&mut self, cx: &mut Cx) {
        self.round += 1;
        let recent = |at| cx.now().since(at) < min_timeout(cx);
        self.round_sent_at.retain(|_, at| recent(*at));
        self.round_sent_at.insert(self.round, cx.now());
        for follower in self.followers() {
            self.replicate(cx, follower);
        }
        cx.set_timer(Timer::Heartbeat, cx.cfg().heartbeat);
    }

    fn replicate(&mut self, cx: &mut Cx, to: Addr) {
        if self.next[&to] <= self.snapshot.index {
            self.send_chunk(cx, to);
        } else {
            self.send_entries(cx, to);
        }
    }

    fn send_entries(&self, cx: &mut Cx, to: Addr) {
        let prev = self.next[&to].prev();
        let mut entries = Vec::new();
        let mut bytes = 0;
        for entry in self.entries_after(prev).iter().take(cx.cfg().max_entries) {
            entries.push(entry.clone());
            if let Payload::Command(command) = &entry.payload {
                bytes += command.bytes().len();
            }
            if bytes >= cx.cfg().max_bytes {
                break;
            }
        }
        let request = AppendEntries {
            term: self.term,
            prev_log_index: prev,
            prev_log_term: self.term_at(prev).expect("`next` is within the log"),
            entries,
            leader_commit: self.commit,
            round: self.round,
        };
        cx.send(to, Msg::AppendEntries(request));
    }

    /// Sends the next chunk. A follower stays with its snapshot even if we take a newer one, since
    /// starting over each time might never end.
    fn send_chunk(&mut self, cx: &mut Cx, to: Addr) {
        let sending = self.outgoing.entry(to);
        let (snapshot, offset) = sending.or_insert_with(|| (self.snapshot.clone(), 0));
        let rest = &snapshot.image.bytes()[*offset..];
        let len = rest.len().min(cx.cfg().chunk_bytes);
        let chunk = InstallSnapshot {
            term: self.term,
            last_included_index: snapshot.index,
            last_included_term: snapshot.term,
            membership: snapshot.members.clone(),
            offset: *offset as u64,
            data: rest[..len].to_vec(),
            done: len == rest.len(),
            round: self.round,
        };
        cx.send(to, Msg::InstallSnapshot(chunk));
    }

    /// Records that a follower has answered `round`. Returns false if the reply isn't for us.
    fn note_answer(&mut self, cx: &Cx, from: Addr, term: Term, round: u64) -> bool {
        match self.answered.get_mut(&from) {
            Some(answered) if term == self.term => {
                *answered = (round.max(answered.0), cx.now());
                true
            }
            _ => false,
        }
    }

    fn on_appended(&mut self, cx: &mut Cx, from: Addr, reply: Appended) {
        let rejected = reply.result == AppendResult::OldTerm;
        if rejected || !self.note_answer(cx, from, reply.term, reply.round) {
            return;
        }
        match reply.result {
            AppendResult::Match(index) => self.on_match(cx, from, index),
            AppendResult::Conflict(conflict) => self.on_conflict(cx, from, conflict.prev_log_index),
            AppendResult::OldTerm => {}
        }
    }

    fn on_snapshot_taken(&mut self, cx: &mut Cx, from: Addr, reply: SnapshotTaken) {
        let rejected = reply.result == SnapshotResult::OldTerm;
        if rejected || !self.note_answer(cx, from, reply.term, reply.round) {
            return;
        }
        let index = reply.last_included_index;
        match reply.result {
            SnapshotResult::Installed => self.on_match(cx, from, index),
            SnapshotResult::Received(bytes) => self.on_received(cx, from, index, bytes as usize),
            SnapshotResult::OldTerm => {}
        }
    }

    /// Only news triggers another request, so duplicate replies can't multiply the traffic.
    fn on_match(&mut self, cx: &mut Cx, from: Addr, index: Index) {
        if index <= self.matched[&from] {
            return;
        }
        self.matched.insert(from, index);
        self.next.insert(from, index.next());
        self.outgoing
            .retain(|&to, (snapshot, _)| to != from || snapshot.index > index);
        if index < self.last_index() {
            self.replicate(cx, from);
        } else if self.transfer.is_some_and(|(_, target, _)| target == from) {
            self.hand_over(cx);
        }
    }

    /// Backs up by one entry, if it was our current guess that failed.
    fn on_conflict(&mut self, cx: &mut Cx, from: Addr, rejected: Index) {
        if rejected.next() == self.next[&from] && rejected > self.matched[&from] {
            self.next.insert(from, rejected);
            self.replicate(cx, from);
        }
    }

    fn on_received(&mut self, cx: &mut Cx, from: Addr, index: Index, bytes: usize) {
        let Some((snapshot, offset)) = self.outgoing.get_mut(&from) else {
            return;
        };
        if snapshot.index == index && *offset != bytes {
            *offset = bytes;
            self.send_chunk(cx, from);
        }
    }

    fn advance_commit(&mut self) {
        let index = self.members().reached_by_quorum(|s| self.matched[&s]);
        if index > self.commit && self.term_at(index) == Some(self.term) {
            self.commit = index;
        }
    }
}

// Leading: reads.
impl Raft {
    /// The latest round that a majority has answered, where we count as having answered `own`.
    fn confirmed_round(&self, me: Addr, own: u64) -> u64 {
        let round_of = |s| if s == me { own } else { self.answered[&s].0 };
        self.members().reached_by_quorum(round_of)
    }

    fn lease_end(&self, cx: &Cx) -> Option<LocalTime> {
        if !cx.cfg().lease || !self.leads() || self.sent_timeout_now {
            return None;
        }
        let round = self.confirmed_round(cx.me(), self.round);
        Some(*self.round_sent_at.get(&round)? + lease_length(cx))
    }

    fn start_read(&mut self, cx: &mut Cx, id: OpId) {
        let leased = self.lease_end(cx).is_some_and(|end| cx.now() < end);
        if leased && self.has_committed_in_term() {
            cx.ret(id, Ret::ReadAt { index: self.commit });
        } else {
            self.reads.push((id, self.round + 1));
        }
    }

    fn confirm_reads(&mut self, cx: &mut Cx) {
        if self.reads.is_empty() || !self.has_committed_in_term() {
            return;
        }
        // We agree with all of our own rounds in advance, so a lone voter never waits.
        let confirmed = self.confirmed_round(cx.me(), u64::MAX);
        let ready = self.reads.partition_point(|&(_, round)| round <= confirmed);
        for (id, _) in self.reads.drain(..ready) {
            cx.ret(id, Ret::ReadAt { index: self.commit });
        }
    }
}

// Leading: membership changes and transfers.
impl Raft {
    fn start_change(&mut self, cx: &mut Cx, id: OpId, change: Change) {
        match self.members_after(change) {
            Ok(members) => {
                let index = self.append(cx, Payload::Config(members));
                self.change = Some((id, index));
            }
            Err(why) => cx.ret(id, Ret::Refused(why)),
        }
    }

    /// The members after `change`, or the reason why it isn't allowed.
    fn members_after(&self, change: Change) -> Result<Membership, Refusal> {
        if !self.has_committed_in_term() {
            return Err(Refusal::NoCommitInTerm);
        }
        if !self.members_are_committed() {
            return Err(Refusal::ChangePending);
        }
        use Change::{AddLearner, AddVoter, Promote, Remove};
        let (AddLearner(server) | Promote(server) | AddVoter(server) | Remove(server)) = change;
        let mut members = self.members().clone();
        let (member, voter) = (members.has(server), members.voters.contains(&server));
        match change {
            _ if members.removed.contains(&server) => return Err(Refusal::WasRemoved),
            AddLearner(_) if member => return Err(Refusal::AlreadyThere),
            AddVoter(_) | Promote(_) if voter => return Err(Refusal::AlreadyThere),
            Promote(_) | Remove(_) if !member => return Err(Refusal::NotThere),
            Promote(_) if self.matched[&server].0 * 10 < self.commit.0 * 9 => {
                return Err(Refusal::NotCaughtUp);
            }
            Remove(_) if voter && members.voters.len() == 1 => return Err(Refusal::LastVoter),
            _ => {}
        }
        members.voters.remove(&server);
        members.learners.remove(&server);
        match change {
            AddLearner(_) => members.learners.insert(server),
            AddVoter(_) | Promote(_) => members.voters.insert(server),
            Remove(_) => members.removed.insert(server),
        };
        Ok(members)
    }

    /// Answers a committed change, and steps down if we're no longer a voter.
    fn finish_change(&mut self, cx: &mut Cx) {
        if !self.members_are_committed() {
            return;
        }
        if let Some((id, index)) = self.change.take() {
            let membership = self.members().clone();
            cx.ret(id, Ret::Changed { index, membership });
        }
        if !self.members().voters.contains(&cx.me()) {
            self.become_follower(cx);
        }
    }

    fn start_transfer(&mut self, cx: &mut Cx, id: OpId, target: Addr) {
        if target == cx.me() {
            cx.ret(id, Ret::Refused(Refusal::AlreadyThere));
        } else if !self.members().voters.contains(&target) {
            cx.ret(id, Ret::Refused(Refusal::NotThere));
        } else {
            self.transfer = Some((id, target, cx.now() + min_timeout(cx)));
            self.hand_over(cx);
        }
    }

    /// Tells the transfer's target to stand, if it has our whole log.
    fn hand_over(&mut self, cx: &mut Cx) {
        let Some((_, target, _)) = self.transfer else {
            return;
        };
        if self.matched[&target] == self.last_index() {
            self.sent_timeout_now = true;
            cx.send(target, Msg::TimeoutNow { term: self.term });
        }
    }
}
