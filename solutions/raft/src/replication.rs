//! Stage 2: both sides of AppendEntries, and the commit rule (§5.3, §5.4.2).
//!
//! Besides your own functions, you can call these provided ones:
//!
//! - [`Raft::push_entry`] and [`Raft::truncate_log`] change the log in memory, and
//!   [`Raft::persist`] makes new entries durable.
//! - [`Raft::hear_leader`] must be called for every message from the current leader.
//! - [`crate::Progress`] is what the leader knows about one follower. Its methods `answered`,
//!   `arrived` and `back_up` update it.
//! - [`Raft::heard_follower`] takes over after a reply. It sends the next entries and reports
//!   commits.

use crate::entry::{Entry, Index, Payload, Term};
use crate::message::{AppendEntries, AppendResult, Appended, Conflict, Msg};
use crate::raft::Raft;
use crate::view::Role;
use node::{Addr, Ctx};

/// The follower's side.
impl Raft {
    /// **Task 2.1** (the consistency check, §5.3): returns whether this log has an entry at
    /// `prev_log_index` with the term `prev_log_term`.
    ///
    /// Index 0 with term 0 stands for the position before the first entry, and matches every log.
    pub(crate) fn matches(&self, prev_log_index: Index, prev_log_term: Term) -> bool {
        self.log.term_at(prev_log_index) == Some(prev_log_term)
    }

    /// **Task 2.2** (store the entries, §5.3): makes the log contain `entries`, starting at index
    /// `first`. You can assume that the log matches the leader's up to the entry before `first`.
    ///
    /// Delete an existing entry if, and only if, this request proves that the leader's log doesn't
    /// contain it. The request may be a late one, and this server may have acknowledged any of the
    /// other entries already.
    ///
    /// Returns the index of the first entry that wasn't in the log before, or `None` if they all
    /// were. The caller makes the log durable from that index on, so if the index is too high, a
    /// crash loses entries.
    pub(crate) fn store(&mut self, first: Index, entries: Vec<Entry>) -> Option<Index> {
        let mut new = None;
        for (i, entry) in entries.into_iter().enumerate() {
            let index = first + i as u64;
            match self.log.term_at(index) {
                // A late request repeats entries. Truncating here would delete those after them,
                // which we may have acknowledged.
                Some(term) if term == entry.term => continue,
                Some(_) => self.truncate_log(index),
                None => {}
            }
            self.push_entry(entry);
            new = new.or(Some(index));
        }
        new
    }

    /// **Task 2.3** (describe a conflict, §5.3, last part): returns what to tell the leader when
    /// this log doesn't match at `prev_log_index`. It lets the leader skip a whole term in one
    /// step.
    ///
    /// - If this log has an entry at `prev_log_index`, report that entry's term, and the first
    ///   index in the log that has this term.
    /// - If the log ends before `prev_log_index`, report no term, and the index after the last
    ///   entry.
    ///
    /// For example, if the entries have the terms `1 1 2 2 2`, a conflict at index 4 reports term 2
    /// and index 3. A conflict at index 8 reports no term and index 6.
    ///
    /// The log's entries start at [`crate::Log::first_index`].
    pub(crate) fn conflict_at(&self, prev_log_index: Index) -> Conflict {
        let term = self.log.term_at(prev_log_index);
        // If we are 1,000 entries behind, the leader learns it from this one refusal.
        let mut first_index = prev_log_index.min(self.log.last_index().next());
        while term.is_some()
            && first_index > self.log.first_index()
            && self.log.term_at(first_index.prev()) == term
        {
            first_index = first_index.prev();
        }
        Conflict {
            prev_log_index,
            term,
            first_index,
        }
    }

    /// **Task 2.4** (answer a request, §5.3): handles an AppendEntries from `from`. The sender
    /// always gets a reply: a [`Msg::Appended`] with this server's current term and the request's
    /// round.
    ///
    /// A request from an earlier term comes from a leader that has been replaced. Its result is
    /// [`AppendResult::OldTerm`], and it doesn't change anything.
    ///
    /// Any other request comes from the leader of the current term. There are two cases:
    ///
    /// - If the logs match just before the request's entries, this log contains those entries
    ///   afterward. The result is [`AppendResult::Match`], with the last index up to which *this
    ///   request* proves that the two logs are equal. This log may have later entries from an old
    ///   leader, and the request says nothing about those.
    /// - Otherwise, the result is [`AppendResult::Conflict`], and the log doesn't change.
    ///
    /// The reply goes out once the entries that it acknowledges are durable. The commit index
    /// follows the leader's, but only as far as the request proves that the logs are equal, and it
    /// never decreases.
    pub(crate) fn on_append_entries(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        from: Addr,
        request: AppendEntries,
    ) {
        let round = request.round;
        let result = if request.term < self.current_term {
            AppendResult::OldTerm
        } else {
            // Also before a conflict, or a long repair of our log would start an election.
            self.hear_leader(cx, from);
            // Not our last index: beyond this request, our entries may be a deposed leader's.
            let proven = request.prev_log_index + request.entries.len() as u64;
            if self.matches(request.prev_log_index, request.prev_log_term) {
                let new = self.store(request.prev_log_index.next(), request.entries);
                if let Some(first) = new {
                    self.persist(cx, first);
                }
                // A late request may prove less than we have committed already.
                self.commit_index = self.commit_index.max(request.leader_commit.min(proven));
                AppendResult::Match(proven)
            } else {
                AppendResult::Conflict(self.conflict_at(request.prev_log_index))
            }
        };
        debug_assert!(
            self.commit_index <= self.log.last_index(),
            "a follower commits only entries that it has"
        );
        let term = self.current_term;
        let answer = Appended {
            term,
            round,
            result,
        };
        cx.send(from, Msg::Appended(answer));
    }

    /// Follows `from`, which sent a message that only the leader of the current term sends.
    /// Provided.
    pub(crate) fn hear_leader(&mut self, cx: &mut Ctx<'_, Self>, from: Addr) {
        if cx.cfg().pre_vote || cx.cfg().check_quorum {
            self.last_heard = Some(cx.now());
        }
        self.accept_leader(cx, from);
    }

    /// Calls [`Raft::on_append_entries`]. Before stage 3 there is no disk that would lose an entry,
    /// so this checks that every new entry was passed to [`Raft::persist`]. Provided.
    pub(crate) fn take_append_entries(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        from: Addr,
        mut request: AppendEntries,
    ) {
        self.skip_compacted(&mut request);
        self.unsaved = None;
        self.on_append_entries(cx, from, request);
        if let Some(index) = self.unsaved.filter(|_| !cx.cfg().durable) {
            panic!(
                "entry {index} is new in the log, and no call of `persist` includes it: after a crash it would be lost. \
                 Task 2.2: `store` returns the index of the first new entry. Task 2.4: call `persist` with that index"
            );
        }
    }

    /// Makes a request that starts inside the snapshot start right after it. The snapshot's entries
    /// are committed, so the current leader has the same ones. Provided.
    fn skip_compacted(&self, request: &mut AppendEntries) {
        let compacted = (self.log.snapshot_index() - request.prev_log_index) as usize;
        if compacted > 0 {
            request
                .entries
                .drain(..compacted.min(request.entries.len()));
            request.prev_log_index = self.log.snapshot_index();
            request.prev_log_term = self.log.snapshot_term();
        }
    }

    /// Makes the entries from `first` on durable, if there is a disk. Any message that's sent after
    /// this call waits until the entries are on disk. Provided.
    pub(crate) fn persist(&mut self, cx: &mut Ctx<'_, Self>, first: Index) {
        self.unsaved.take_if(|index| first <= *index);
        if cx.cfg().durable {
            self.save_entries(cx, first);
        }
    }
}

/// The leader's side.
impl Raft {
    /// **Task 2.5** (choose where to continue, §5.3, last part): returns the index of the next
    /// entry to send to a follower that reported `conflict`.
    ///
    /// - The result is at most `conflict.prev_log_index`. With a larger one, the leader would
    ///   repeat the rejected request forever.
    /// - If the follower rejects the next request too, the next result has to be smaller, and so on
    ///   until the logs match.
    /// - One rejection should be enough to skip all the entries that the follower has from one
    ///   term, whether or not the leader has entries from that term.
    ///
    /// In the leader's log, only the entries before `prev_log_index` matter.
    pub(crate) fn next_after(&self, conflict: Conflict) -> Index {
        let Some(term) = conflict.term else {
            return conflict.first_index;
        };
        // A search from the end of our log could pass the refused index, and never back up.
        let mut index = conflict.prev_log_index.prev();
        while self.log.term_at(index).is_some_and(|ours| ours > term) {
            index = index.prev();
        }
        if self.log.term_at(index) == Some(term) {
            index.next()
        } else {
            conflict.first_index
        }
    }

    /// **Task 2.6** (receive a reply, §5.3): handles the reply from `from` to an AppendEntries.
    ///
    /// The reply only counts if this server still leads the term in which it sent the request.
    /// Otherwise nothing changes. What we know about `from` is in [`Raft::progress`].
    ///
    /// Be careful with [`AppendResult::OldTerm`]. That reply carries the *follower's* term, but it
    /// answers a request from an earlier term, so its round says nothing about this term's rounds.
    ///
    /// Every reply that counts, even a conflict, proves that the leader reached the follower in
    /// that round. What else it means depends on the result:
    ///
    /// - A match tells the leader how much of its log the follower has, which may complete a
    ///   majority. Replies can overtake each other, but `match_index` never decreases. Even a match
    ///   that reports nothing new is useful, because it ends the wait for a lost request.
    /// - After a conflict, the leader continues further back in the log.
    ///
    /// [`Raft::heard_follower`] then takes over. It compares the commit index with the one *from
    /// before this reply*.
    pub(crate) fn on_appended(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, answer: Appended) {
        // Since an earlier term of ours, another leader may have replaced what was acknowledged.
        if self.role != Role::Leader || answer.term != self.current_term {
            return;
        }
        let before = self.commit_index;
        match answer.result {
            // This answers a request of an earlier term, so its round must not confirm a read.
            AppendResult::OldTerm => return,
            AppendResult::Match(index) => {
                debug_assert!(
                    index <= self.log.last_index(),
                    "a leader never shortens its log in its term"
                );
                let Some(progress) = self.progress.get_mut(&from) else {
                    return;
                };
                progress.match_index = progress.match_index.max(index);
                progress.answered(answer.round);
                progress.arrived(index);
                self.advance_commit();
            }
            AppendResult::Conflict(conflict) => {
                let next = self.next_after(conflict);
                let Some(progress) = self.progress.get_mut(&from) else {
                    return;
                };
                progress.answered(answer.round);
                progress.back_up(conflict.prev_log_index, next);
            }
        }
        self.heard_follower(cx, from, before);
    }

    /// **Task 2.7** (commit, §5.3, §5.4.2): raises the leader's commit index as far as the commit
    /// rule in Figure 2 allows, based on the entries that the voters have. The commit index never
    /// decreases.
    ///
    /// Once an entry is committed, every later leader must have it. The page on Figure 8 shows what
    /// can go wrong.
    ///
    /// The voters are in [`Raft::membership`], and [`Raft::match_index`] tells you how much of the
    /// log a server has.
    pub(crate) fn advance_commit(&mut self) {
        let index = self.membership().reached_by_quorum(|v| self.match_index(v));
        // A majority is not enough for an entry of an earlier term: a later leader can still
        // overwrite it (Figure 8). It is committed with the next entry of our own term.
        if index > self.commit_index && self.log.term_at(index) == Some(self.current_term) {
            self.commit_index = index;
        }
    }

    /// Appends an entry of the current term to the leader's log and replicates it. Provided.
    pub(crate) fn append_as_leader(&mut self, cx: &mut Ctx<'_, Self>, payload: Payload) -> Index {
        let term = self.current_term;
        let index = self.push_entry(Entry { term, payload });
        if cx.cfg().durable {
            self.replicate_and_save(cx, index);
        } else {
            self.replicate(cx);
            self.count_own_copy(cx);
        }
        index
    }

    /// Counts the leader's own copy of the log, as soon as everything that this handler has synced
    /// so far is durable. Provided.
    pub(crate) fn count_own_copy(&mut self, cx: &mut Ctx<'_, Self>) {
        let (term, index) = (self.current_term, self.log.last_index());
        if cx.cfg().durable {
            cx.send(cx.me(), Msg::Persisted { term, index });
        } else {
            self.own_copy_counts(cx, index);
        }
    }
}
