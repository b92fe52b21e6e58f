// lab: yours file
//! Stage 2: the receiving side of AppendEntries (§5.3).

use super::{Cx, Raft};
use crate::{AppendEntries, AppendResult, Appended, Conflict, Index, Msg};
use node::Addr;

impl Raft {
    pub(super) fn on_append_entries(&mut self, cx: &mut Cx, from: Addr, request: AppendEntries) {
        let round = request.round;
        let result = if request.term < self.term {
            AppendResult::OldTerm
        } else {
            // Also before a conflict, or a long repair of our log would start an election.
            self.hear_leader(cx, from);
            self.accept(cx, request)
        };

        let reply = Appended {
            term: self.term,
            round,
            result,
        };
        cx.send(from, Msg::Appended(reply));
    }

    fn accept(&mut self, cx: &mut Cx, request: AppendEntries) -> AppendResult {
        // What's in our snapshot is committed, so the current leader has the same entries.
        let compacted = self.log.snapshot().index;
        let prev = request.prev_log_index;
        if prev >= compacted && self.log.term_at(prev) != Some(request.prev_log_term) {
            return AppendResult::Conflict(self.conflict_at(prev));
        }

        // Not our last index: beyond this request, our entries may be a deposed leader's.
        let proven = prev + request.entries.len() as u64;
        let mut first_new = None;
        for (index, entry) in (prev.next().0..).map(Index).zip(request.entries) {
            // A late request repeats entries. Storing one again would delete those after it, which
            // we may have acknowledged.
            if index > compacted && self.log.term_at(index) != Some(entry.term) {
                self.log.put(index, entry);
                first_new.get_or_insert(index);
            }
        }
        if let Some(first) = first_new {
            self.save_entries(cx, first);
        }

        // A late request may prove less than we've already committed.
        self.commit_index = self.commit_index.max(request.leader_commit.min(proven));
        AppendResult::Match(proven)
    }

    /// Lets the leader skip a whole term of our log, or all the entries that we lack, in one step.
    fn conflict_at(&self, prev_log_index: Index) -> Conflict {
        let term = self.log.term_at(prev_log_index);
        let mut entries = self.log.since(Index(0));
        let first = entries.find(|(_, entry)| Some(entry.term) == term);
        Conflict {
            prev_log_index,
            term,
            first_index: first.map_or(self.log.last_index().next(), |(index, _)| index),
        }
    }
}
