//! The sending side of replication, and the commit rule.

use super::progress::Flow;
use super::state::State;
use super::storage::{Record, sync_log};
use super::{Cx, Raft, Timer};
use crate::{
    AppendEntries, AppendResult, Appended, Command, Entry, Index, Msg, Payload, Ret, Term,
};
use node::{Addr, OpId};

impl Raft {
    pub(super) fn on_propose(&mut self, cx: &mut Cx, id: OpId, command: Command) {
        if !self.takes_requests() {
            return self.redirect(cx, id);
        }
        let index = self.append(cx, Payload::Command(command));
        let term = self.term;
        cx.ret(id, Ret::Accepted { index, term });
    }

    /// Adds an entry to the leader's log. It goes out before the sync, so that the followers'
    /// disks work at the same time as ours.
    pub(super) fn append(&mut self, cx: &mut Cx, payload: Payload) -> Index {
        let entry = Entry {
            term: self.term,
            payload,
        };
        self.log.push(entry.clone());
        let index = self.log.last_index();
        self.track_members();
        self.replicate(cx);
        self.write(cx, Record::Entry(entry));
        self.persist(cx);
        index
    }

    /// Syncs the leader's log, and makes it count once the disk is done.
    pub(super) fn persist(&mut self, cx: &mut Cx) {
        let (term, index) = (self.term, self.log.last_index());
        if cx.cfg().durable {
            sync_log(cx);
            cx.send(self.me, Msg::Persisted { term, index });
        } else {
            self.on_persisted(term, index);
        }
    }

    pub(super) fn on_persisted(&mut self, term: Term, index: Index) {
        if let State::Leader(leader) = &mut self.state
            && term == self.term
        {
            leader.stored = leader.stored.max(index);
        }
    }

    fn peers(&self) -> Vec<Addr> {
        match &self.state {
            State::Leader(leader) => leader.peers.keys().copied().collect(),
            _ => Vec::new(),
        }
    }

    /// Heartbeats are empty. One that follows a lost request fails the follower's check, and the
    /// conflict makes the leader send the entries again.
    pub(super) fn on_heartbeat(&mut self, cx: &mut Cx) {
        if matches!(self.state, State::Leader(_)) {
            cx.set_timer(Timer::Heartbeat, cx.cfg().heartbeat);
            self.start_quorum_checks(cx);
            self.start_round(cx);
        }
    }

    pub(super) fn start_round(&mut self, cx: &mut Cx) {
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        leader.round += 1;
        leader.lease.on_round(cx, leader.round);
        for peer in self.peers() {
            if !self.send_chunk(cx, peer, true) {
                self.send_append(cx, peer, Vec::new());
            }
        }
    }

    /// Sends every follower the entries that it has room for, and the news of a commit.
    pub(super) fn replicate(&mut self, cx: &mut Cx) {
        for peer in self.peers() {
            if self.send_chunk(cx, peer, false) {
                continue;
            }
            while let Some(entries) = self.next_batch(cx, peer) {
                self.send_append(cx, peer, entries);
            }
        }
    }

    /// The entries of the request that `peer` is due, if any. An empty one announces a commit.
    fn next_batch(&self, cx: &Cx, peer: Addr) -> Option<Vec<Entry>> {
        let State::Leader(leader) = &self.state else {
            return None;
        };
        let (progress, cfg) = (&leader.peers[&peer], cx.cfg());
        if progress.next <= self.log.last_index() && progress.has_room(cfg.max_inflight) {
            let prev = progress.next.prev();
            return Some(self.log.batch(prev, cfg.max_entries, cfg.max_bytes));
        }
        let streaming = matches!(progress.flow, Flow::Stream(_));
        (streaming && progress.told < self.commit).then(Vec::new)
    }

    fn send_append(&mut self, cx: &mut Cx, peer: Addr, entries: Vec<Entry>) {
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        let progress = leader.peers.get_mut(&peer).expect("a known peer");
        let prev = progress.next.prev();
        if !entries.is_empty() {
            progress.on_sent(prev + entries.len() as u64);
        }
        progress.told = self.commit;
        let request = AppendEntries {
            term: self.term,
            prev_log_index: prev,
            prev_log_term: self.log.term_at(prev).expect("an entry in the log"),
            entries,
            leader_commit: self.commit,
            round: leader.round,
        };
        cx.send(peer, Msg::AppendEntries(request));
    }

    pub(super) fn on_appended(&mut self, from: Addr, reply: Appended) {
        let State::Leader(leader) = &mut self.state else {
            return;
        };
        let Some(progress) = leader.peers.get_mut(&from) else {
            return;
        };
        if reply.term != self.term {
            return;
        }
        match reply.result {
            AppendResult::Match(index) => progress.on_match(index),
            AppendResult::Conflict(conflict) => {
                // Skip the follower's whole term, except for the part that we have too.
                let shared = conflict.term.and_then(|t| self.log.end_of(t));
                let guess = shared.map_or(conflict.first_index, Index::next);
                progress.on_conflict(conflict.prev_log_index, guess);
            }
            AppendResult::OldTerm => return,
        }
        progress.on_answer(reply.round);
    }

    pub(super) fn advance_commit(&mut self) {
        let State::Leader(leader) = &self.state else {
            return;
        };
        let index = self
            .members()
            .reached_by_quorum(|v| leader.matched(self.me, v));
        if index > self.commit && self.log.term_at(index) == Some(self.term) {
            self.commit = index;
        }
    }
}
