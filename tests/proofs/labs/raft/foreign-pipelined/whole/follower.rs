//! The receiving side of replication.

use super::election::restart_election_timer;
use super::state::State;
use super::storage::{Record, sync_log};
use super::{Cx, Raft};
use crate::{AppendEntries, AppendResult, Appended, Conflict, Entry, Index, Msg};
use node::Addr;

impl Raft {
    /// Accepts `leader` as the leader of the current term.
    pub(super) fn follow(&mut self, cx: &mut Cx, leader: Addr) {
        if !matches!(self.state, State::Follower(_)) {
            self.become_follower(cx);
        }
        if let State::Follower(follower) = &mut self.state {
            follower.leader = Some(leader);
        }
        self.heard_at = Some(cx.now());
        restart_election_timer(cx);
    }

    pub(super) fn on_append_entries(&mut self, cx: &mut Cx, from: Addr, request: AppendEntries) {
        let round = request.round;
        let result = if request.term < self.term {
            AppendResult::OldTerm
        } else {
            self.follow(cx, from);
            self.accept(cx, request)
        };
        let term = self.term;
        cx.send(
            from,
            Msg::Appended(Appended {
                term,
                round,
                result,
            }),
        );
    }

    fn accept(&mut self, cx: &mut Cx, request: AppendEntries) -> AppendResult {
        let prev = request.prev_log_index;
        let term = self.log.term_at(prev);
        // Whatever is in our snapshot is committed, so it matches.
        if prev >= self.log.base() && term != Some(request.prev_log_term) {
            let end = self.log.last_index().next();
            return AppendResult::Conflict(Conflict {
                prev_log_index: prev,
                term,
                first_index: term.map_or(end, |t| self.log.start_of(t)),
            });
        }
        let proven = prev + request.entries.len() as u64;
        self.merge(cx, prev, request.entries);
        self.commit = self.commit.max(request.leader_commit.min(proven));
        AppendResult::Match(proven)
    }

    /// Stores the entries that follow `prev`, and only deletes those that contradict them.
    fn merge(&mut self, cx: &mut Cx, prev: Index, entries: Vec<Entry>) {
        let mut index = prev;
        let mut changed = false;
        for entry in entries {
            index = index.next();
            if index <= self.log.base() || self.log.term_at(index) == Some(entry.term) {
                continue;
            }
            if index <= self.log.last_index() {
                self.log.truncate(index);
                self.write(cx, Record::Deleted(index));
            }
            self.log.push(entry.clone());
            self.write(cx, Record::Entry(entry));
            changed = true;
        }
        if changed {
            sync_log(cx);
        }
    }
}
