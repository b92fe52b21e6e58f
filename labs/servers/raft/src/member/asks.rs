//! Sends queries to the leader, and resends them until they're answered or time out. Only the
//! leader can give a read index, renew a lease or change the members. `serve.rs` is its side of the
//! exchange, and a leader's own queries take the same path.
//!
//! Linearizable reads share a query. A read waits in `next_reads` until a *round* starts, which
//! asks for one read index for all of them. It then waits in `awaiting_apply` until this member has
//! applied that index, and finally runs on the local store.

use super::super::api::MemberId;
use super::super::error::EtcdError;
use super::super::message::{Change, Msg, Query, Refused, Told};
use super::super::request::{Answer, Request};
use super::serve::Requester;
use super::turn::Turn;
use dist_raft::Index;
use node::{LocalTime, OpId};
use std::collections::BTreeMap;
use std::time::Duration;

const RESEND_AFTER: Duration = Duration::from_millis(500);

/// A linearizable read that hasn't run yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Read {
    pub op: OpId,
    pub target: ReadTarget,
    pub deadline: LocalTime,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) enum ReadTarget {
    Request(Box<Request>),
    /// The member list for the response to a membership change, and the member that changed.
    Members(Option<MemberId>),
}

impl ReadTarget {
    fn size(&self) -> usize {
        match self {
            ReadTarget::Request(request) => request.size(),
            ReadTarget::Members(_) => 0,
        }
    }
}

/// What to do with the leader's reply.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum OnReply {
    /// Run these reads at the index in the reply.
    Reads(Vec<Read>),
    /// Pass the reply on to this client.
    Client(OpId),
    /// Finish this client's membership change.
    Changed { op: OpId, change: Change },
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct PendingQuery {
    query: Query,
    on_reply: OnReply,
    deadline: LocalTime,
    sent_at: LocalTime,
    /// If this is true, an earlier copy may already have taken effect.
    was_resent: bool,
    /// How often we've tried to send the query, minus the replies that told us to retry.
    unanswered_copies: u32,
}

/// This member's unfinished queries and linearizable reads.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Queries {
    next_number: u64,
    pending: BTreeMap<u64, PendingQuery>,
    /// The reads that arrived after the last round started. Its index may be too old for them.
    next_reads: Vec<Read>,
    /// The number of the pending `ReadIndex` query. There's at most one at a time.
    read_round: Option<u64>,
    /// The reads that have their index, and are waiting for this member to apply it.
    awaiting_apply: BTreeMap<Index, Vec<Read>>,
    /// How many reads are waiting in any of these places, and their total size.
    read_count: usize,
    read_bytes: usize,
}

impl Queries {
    /// Returns the number of client requests that are waiting here.
    pub fn len(&self) -> usize {
        self.non_reads() + self.read_count
    }

    /// Returns the number of pending queries, apart from the one for a read index.
    pub fn non_reads(&self) -> usize {
        let read_rounds = usize::from(self.read_round.is_some());
        self.pending.len().saturating_sub(read_rounds)
    }

    /// Returns the approximate size of the waiting reads.
    pub fn bytes(&self) -> usize {
        self.read_bytes
    }

    /// Returns true if reads are waiting for a round, and none is in progress.
    pub fn wants_round(&self) -> bool {
        self.read_round.is_none() && !self.next_reads.is_empty()
    }
}

impl Turn<'_, '_> {
    /// Returns the deadline for a request that starts now.
    pub fn deadline(&self) -> LocalTime {
        self.cx.now() + self.cx.cfg().limits.request_timeout
    }

    /// Starts a linearizable read, which will see everything that's committed by now.
    pub fn read(&mut self, op: OpId, target: ReadTarget) {
        let deadline = self.deadline();
        self.node.queries.read_count += 1;
        self.node.queries.read_bytes += target.size();
        let read = Read {
            op,
            target,
            deadline,
        };
        self.node.queries.next_reads.push(read);
        self.schedule_flush();
    }

    /// Asks for a read index for all the new reads, unless a round is in progress.
    pub fn start_read_round(&mut self) {
        if !self.node.queries.wants_round() {
            return;
        }
        let reads = std::mem::take(&mut self.node.queries.next_reads);
        let number = self.start_query(Query::ReadIndex, OnReply::Reads(reads));
        if self.node.queries.pending.contains_key(&number) {
            self.node.queries.read_round = Some(number);
        }
    }

    /// Sends `query` to the leader, whose reply becomes the response to `op`.
    pub fn ask_leader(&mut self, op: OpId, query: Query) {
        self.start_query(query, OnReply::Client(op));
    }

    pub fn request_change(&mut self, op: OpId, change: Change) {
        self.start_query(Query::Change(change), OnReply::Changed { op, change });
    }

    fn start_query(&mut self, query: Query, on_reply: OnReply) -> u64 {
        let number = self.node.queries.next_number;
        self.node.queries.next_number += 1;
        let pending = PendingQuery {
            query,
            on_reply,
            deadline: self.deadline(),
            sent_at: self.cx.now(),
            was_resent: false,
            unanswered_copies: 0,
        };
        self.node.queries.pending.insert(number, pending);
        self.send_query(number);
        number
    }

    /// Sends a pending query. If no leader is known, it waits to be resent.
    fn send_query(&mut self, number: u64) {
        let now = self.cx.now();
        let boot = self.node.boot;
        let Some(pending) = self.node.queries.pending.get_mut(&number) else {
            return;
        };
        pending.sent_at = now;
        pending.unanswered_copies += 1;

        let query = pending.query.clone();
        if self.node.is_leader {
            self.serve(Requester::Me(number), query);
        } else if let Some(leader) = self.node.leader {
            let msg = Msg::Ask {
                boot,
                number,
                query,
            };
            self.cx.send(leader, msg);
        }
    }

    /// Returns true if the leader rejected a new voter because other voters are behind, and there's
    /// still time to retry. A voter that's running is only behind for a moment.
    fn may_catch_up(&self, number: u64, reply: &Told) -> bool {
        let min_time_left = self.cx.cfg().limits.request_timeout / 2;
        let Some(pending) = self.node.queries.pending.get(&number) else {
            return false;
        };
        matches!(pending.query, Query::Change(Change::AddVoter(_)))
            && *reply == Told::Refused(Refused::NotReady)
            && pending.deadline.since(self.cx.now()) > min_time_left
    }

    /// Finishes the query `number`, unless the reply says to try again.
    pub fn on_leader_reply(&mut self, number: u64, reply: Told) {
        // The query stays pending, and is resent on a later tick or to the next leader.
        if reply == Told::NotNow || self.may_catch_up(number, &reply) {
            if let Some(pending) = self.node.queries.pending.get_mut(&number) {
                pending.unanswered_copies = pending.unanswered_copies.saturating_sub(1);
            }
            return;
        }

        let Some(pending) = self.node.queries.pending.remove(&number) else {
            return;
        };
        if self.node.queries.read_round == Some(number) {
            self.node.queries.read_round = None;
            self.schedule_flush();
        }

        match (pending.on_reply, reply) {
            (OnReply::Reads(reads), Told::ReadAt(index)) => self.run_reads_at(Index(index), reads),
            (OnReply::Client(op), Told::KeptAlive(ttl)) => {
                self.respond(op, Ok(Answer::KeptAlive(ttl)));
            }
            (OnReply::Client(op), Told::TimeToLive(life)) => {
                self.respond(op, Ok(Answer::TimeToLive(life)));
            }
            (OnReply::Client(op), Told::Done) => self.respond(op, Ok(Answer::Moved)),
            // Another copy may still be in flight and find the learner ready, so the result is
            // unknown.
            (OnReply::Changed { op, .. }, Told::Refused(Refused::NotReady))
                if pending.unanswered_copies > 1 =>
            {
                self.respond(op, Err(EtcdError::Timeout));
            }
            (OnReply::Changed { op, change }, reply) => {
                self.on_change_reply(op, change, reply, pending.was_resent)
            }
            (OnReply::Client(op), Told::Refused(reason)) => self.respond(op, Err(reason.into())),
            // The reply doesn't match the query, which our own leader would never send.
            (OnReply::Client(op), _) => self.respond(op, Err(EtcdError::LeaderChanged)),
            (OnReply::Reads(reads), _) => self.node.queries.next_reads.extend(reads),
        }
    }

    fn run_reads_at(&mut self, index: Index, reads: Vec<Read>) {
        if index <= self.node.applied {
            for read in reads {
                self.run_read(read);
            }
        } else {
            self.node
                .queries
                .awaiting_apply
                .entry(index)
                .or_default()
                .extend(reads);
        }
    }

    /// Runs the reads that were waiting for this member to apply `index` or less.
    pub fn run_reads_up_to(&mut self, index: Index) {
        while let Some(first) = self.node.queries.awaiting_apply.first_entry() {
            if *first.key() > index {
                return;
            }
            for read in first.remove() {
                self.run_read(read);
            }
        }
    }

    fn run_read(&mut self, read: Read) {
        self.node.queries.read_count -= 1;
        self.node.queries.read_bytes -= read.target.size();
        let answer = match read.target {
            ReadTarget::Request(request) => self.local_read(&request),
            ReadTarget::Members(about) => Ok(self.members(about)),
        };
        self.respond(read.op, answer);
    }

    /// Resends all the pending queries after a change of leader, which may have lost them.
    pub fn resend_queries(&mut self) {
        let numbers: Vec<u64> = self.node.queries.pending.keys().copied().collect();
        for number in numbers {
            self.resend(number);
        }
    }

    fn resend(&mut self, number: u64) {
        if let Some(pending) = self.node.queries.pending.get_mut(&number) {
            pending.was_resent = true;
            self.send_query(number);
        }
    }

    /// Fails the reads and queries that have timed out, and resends the queries that are overdue.
    pub fn tick_queries(&mut self) {
        let now = self.cx.now();
        let mut timed_out = Vec::new();
        let queries = &mut self.node.queries;
        let mut expire_reads = |reads: &mut Vec<Read>| {
            reads.retain(|read| {
                let is_late = read.deadline <= now;
                if is_late {
                    timed_out.push(read.op);
                    queries.read_count -= 1;
                    queries.read_bytes -= read.target.size();
                }
                !is_late
            });
        };
        expire_reads(&mut queries.next_reads);
        for reads in queries.awaiting_apply.values_mut() {
            expire_reads(reads);
        }
        queries.awaiting_apply.retain(|_, reads| !reads.is_empty());

        let mut to_resend = Vec::new();
        let mut finished = Vec::new();
        for (number, pending) in &mut queries.pending {
            // A round has no deadline of its own. It lasts as long as any of its reads.
            let is_finished = match &mut pending.on_reply {
                OnReply::Reads(reads) => {
                    expire_reads(reads);
                    reads.is_empty()
                }
                OnReply::Client(_) | OnReply::Changed { .. } => pending.deadline <= now,
            };
            if is_finished {
                finished.push(*number);
            } else if now.since(pending.sent_at) >= RESEND_AFTER {
                to_resend.push(*number);
            }
        }

        for number in finished {
            let pending = queries.pending.remove(&number);
            if let Some(OnReply::Client(op) | OnReply::Changed { op, .. }) =
                pending.map(|pending| pending.on_reply)
            {
                timed_out.push(op);
            }
            if queries.read_round == Some(number) {
                queries.read_round = None;
            }
        }

        for op in timed_out {
            self.respond(op, Err(EtcdError::Timeout));
        }
        for number in to_resend {
            self.resend(number);
        }
        self.schedule_flush();
    }
}
