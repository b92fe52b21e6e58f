// lab: yours file
//! Stage 2: the sending side of AppendEntries, and the commit rule (§5.3, §5.4.2).
//!
//! Each follower has at most one request with entries in flight. Whatever clients propose in the
//! meantime goes into the next request, so batches grow with the load. Heartbeats are empty, and go
//! out in numbered rounds. If a follower answers a round that started after our request, but not
//! the request, we take the request for lost and send it again.

use super::lease::{Lease, Transfer};
use super::log::Log;
use super::reads::Read;
use super::snapshot::Upload;
use super::{Cx, Raft, State, Timer};
use crate::{
    AppendEntries, AppendResult, Appended, Config, Conflict, Entry, Index, Msg, Payload, Ret, Term,
};
use node::{Addr, LocalTime, OpId};
use std::collections::BTreeMap;

/// What only a leader knows.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Leader {
    pub term: Term,
    /// The other members.
    pub peers: BTreeMap<Addr, Peer>,
    /// How much of our own log is known to be on disk.
    pub saved: Index,
    /// The number of the latest round of heartbeats.
    pub round: u64,
    pub reads: Vec<Read>,
    /// The request that's waiting for the latest membership to be committed.
    pub change: Option<OpId>,
    pub transfer: Option<Transfer>,
    pub lease: Lease,
}

/// What a leader knows about one follower.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Peer {
    /// A guess at the first entry that it lacks.
    pub next: Index,
    /// How far its log is known to equal ours.
    pub matched: Index,
    /// The round in which we sent the entries or the chunk that it hasn't answered yet.
    pub busy_since: Option<u64>,
    /// The last commit index that we sent it.
    pub sent_commit: Index,
    /// The latest round that it has answered.
    pub round: u64,
    pub heard_at: LocalTime,
    pub upload: Option<Upload>,
}

impl Leader {
    pub fn new(term: Term) -> Leader {
        Leader {
            term,
            ..Leader::default()
        }
    }

    /// Records that `from` has answered `round`, and returns its peer. Returns `None` if the reply
    /// doesn't count.
    pub fn hear(&mut self, cx: &Cx, from: Addr, term: Term, round: u64) -> Option<&mut Peer> {
        // Since an earlier term of ours, another leader may have replaced what was acknowledged.
        let peer = self.peers.get_mut(&from).filter(|_| term == self.term)?;
        peer.round = peer.round.max(round);
        peer.heard_at = cx.now();
        peer.busy_since.take_if(|sent_in| *sent_in < round);
        Some(peer)
    }

    /// Answers everyone who's still waiting when we step down, in `term`.
    pub fn dismiss_clients(self, cx: &mut Cx, term: Term) {
        let not_leader = Ret::NotLeader { hint: None };
        for id in self.reads.iter().map(|read| read.id).chain(self.change) {
            cx.ret(id, not_leader.clone());
        }
        match self.transfer {
            Some(transfer) if term > self.term => cx.ret(transfer.id, Ret::Transferred),
            Some(transfer) => cx.ret(transfer.id, not_leader),
            None => {}
        }
    }
}

impl Peer {
    pub fn acknowledge(&mut self, index: Index) {
        // Replies can overtake each other.
        self.matched = self.matched.max(index);
        // Only news ends the wait. If a duplicate did too, each duplicate would start a second
        // stream of requests that never ends.
        if index >= self.next {
            self.next = index.next();
            self.busy_since = None;
            self.upload = None;
        }
    }

    fn back_up(&mut self, conflict: Conflict, log: &Log) {
        // A late rejection is about a guess that we've already corrected.
        let rejected = conflict.prev_log_index;
        if rejected.next() != self.next || rejected <= self.matched {
            return;
        }

        // If we have entries from the follower's term, we share those. Skipping them too could
        // mean sending a million entries again to replace one.
        let mut suspects = (conflict.first_index.0..rejected.0).map(Index);
        let shared = suspects.rfind(|index| log.term_at(*index) == conflict.term);
        let next = match (conflict.term, shared) {
            (Some(_), Some(index)) => index.next(),
            _ => conflict.first_index,
        };
        self.next = next.clamp(self.matched.next(), rejected);
        self.busy_since = None;
    }
}

impl Raft {
    /// Starts to track the members that we don't track yet.
    pub(super) fn meet_members(&mut self, cx: &Cx) {
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        for server in self.log.membership().servers().filter(|s| *s != self.me) {
            leader.peers.entry(server).or_insert_with(|| Peer {
                next: self.log.last_index().next(),
                heard_at: cx.now(),
                ..Peer::default()
            });
        }
    }

    /// Adds an entry to the leader's log.
    pub(super) fn append(&mut self, cx: &mut Cx, payload: Payload) {
        let index = self.log.last_index().next();
        let term = self.term;
        self.log.put(index, Entry { term, payload });
        self.meet_members(cx);

        // Before the sync, so that the followers' disks work while ours does.
        self.replicate(cx);
        self.save_own_entry(cx, index);
    }

    /// Sends each follower what it lacks, unless we're waiting for its reply.
    pub(super) fn replicate(&mut self, cx: &mut Cx) {
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        let sender = Sender::new(leader, &self.log, self.commit_index);
        for (&to, peer) in &mut leader.peers {
            if peer.busy_since.is_some() {
                continue;
            }
            if peer.next <= self.log.snapshot().index {
                sender.send_chunk(cx, to, peer);
            } else if peer.next <= self.log.last_index() {
                sender.send_entries(cx, to, peer);
            } else if peer.sent_commit < self.commit_index {
                // A client may be waiting at that follower for its write to be applied.
                sender.send(cx, to, peer, Vec::new());
            }
        }
    }

    pub(super) fn heartbeat(&mut self, cx: &mut Cx) {
        cx.set_timer(Timer::Heartbeat, cx.cfg().heartbeat);
        self.start_round(cx);
    }

    /// Sends every follower a request without entries, even if it's busy. Otherwise one lost
    /// request would leave the follower without a word from us, and it would start an election.
    pub(super) fn start_round(&mut self, cx: &mut Cx) {
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        leader.round += 1;
        leader.lease.start_round(cx, leader.round);
        let sender = Sender::new(leader, &self.log, self.commit_index);
        for (&to, peer) in &mut leader.peers {
            sender.send(cx, to, peer, Vec::new());
        }
    }

    pub(super) fn on_appended(&mut self, cx: &Cx, from: Addr, reply: &Appended) {
        // `OldTerm` can carry our term, but it answers a request from an earlier one. Its round
        // must not confirm a read.
        if let State::Leader(leader) = &mut self.state
            && reply.result != AppendResult::OldTerm
            && let Some(peer) = leader.hear(cx, from, reply.term, reply.round)
        {
            match reply.result {
                AppendResult::Match(index) => peer.acknowledge(index),
                AppendResult::Conflict(conflict) => peer.back_up(conflict, &self.log),
                AppendResult::OldTerm => {}
            }
        }
    }

    pub(super) fn advance_commit(&mut self) {
        let Some(leader) = self.leader() else {
            return;
        };
        let index = self.reached_by_quorum(leader, leader.saved, |peer| peer.matched);
        // A majority isn't enough for an entry from an earlier term, which a later leader can still
        // overwrite (Figure 8). It's committed along with the next entry from our own term.
        if index > self.commit_index && self.log.term_at(index) == Some(self.term) {
            self.commit_index = index;
        }
    }

    /// The highest value that a majority of the voters has reached. `ours` only counts if we're one
    /// of them.
    pub(super) fn reached_by_quorum<T: Ord + Default + Copy>(
        &self,
        leader: &Leader,
        ours: T,
        theirs: impl Fn(&Peer) -> T,
    ) -> T {
        // We track every member except ourselves.
        let reached = |voter| leader.peers.get(&voter).map_or(ours, &theirs);
        self.membership().reached_by_quorum(reached)
    }

    pub(super) fn match_indexes(&self) -> Vec<(Addr, Index)> {
        let Some(leader) = self.leader() else {
            return Vec::new();
        };
        let peers = leader.peers.iter().map(|(to, peer)| (*to, peer.matched));
        peers.chain([(self.me, leader.saved)]).collect()
    }
}

/// What a leader's requests are made from. It's separate from [`Leader`] so that we can use it
/// while we change a [`Peer`].
pub struct Sender<'a> {
    pub term: Term,
    pub round: u64,
    pub log: &'a Log,
    commit_index: Index,
}

impl<'a> Sender<'a> {
    pub fn new(leader: &Leader, log: &'a Log, commit_index: Index) -> Self {
        Sender {
            term: leader.term,
            round: leader.round,
            log,
            commit_index,
        }
    }

    pub fn send_entries(&self, cx: &mut Cx, to: Addr, peer: &mut Peer) {
        let entries = self.batch(peer.next, cx.cfg());
        self.send(cx, to, peer, entries);
        peer.busy_since = Some(self.round);
    }

    fn send(&self, cx: &mut Cx, to: Addr, peer: &mut Peer, entries: Vec<Entry>) {
        // A follower that needs the snapshot still gets heartbeats.
        let prev_log_index = peer.next.prev().max(self.log.snapshot().index);
        let prev_log_term = self.log.term_at(prev_log_index);
        let request = AppendEntries {
            term: self.term,
            prev_log_index,
            prev_log_term: prev_log_term.expect("a leader never deletes the end of its log"),
            entries,
            leader_commit: self.commit_index,
            round: self.round,
        };
        cx.send(to, Msg::AppendEntries(request));
        peer.sent_commit = self.commit_index;
    }

    /// The entries from `first` on that fit into one message.
    fn batch(&self, first: Index, cfg: &Config) -> Vec<Entry> {
        let mut batch = Vec::new();
        let mut bytes = 0;
        for (_, entry) in self.log.since(first.prev()).take(cfg.max_entries) {
            if let Payload::Command(command) = &entry.payload {
                bytes += command.bytes().len();
            }
            // A command that's larger than the limit goes alone, or it would never be sent.
            if bytes > cfg.max_bytes && !batch.is_empty() {
                break;
            }
            batch.push(entry.clone());
        }
        batch
    }
}
