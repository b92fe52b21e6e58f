//! Gets this member's commands into the log, and responds to their clients.
//!
//! A member gives each command a sequence number, and resends it to the current leader until it
//! sees it applied. The store applies each number only once. If a command times out, the member
//! gives up, and the `floor` of its later envelopes tells all members not to apply it anymore.

use super::super::api::{MemberId, Revision};
use super::super::command::{Command, Envelope, encode};
use super::super::error::EtcdError;
use super::super::message::{Msg, Timer};
use super::super::request::{Answer, Ret};
use super::super::store::Done;
use super::gathered::ForwardedQueue;
use super::turn::Turn;
use dist_raft::{self as raft, Index};
use node::{LocalTime, OpId};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// How long a follower waits before it resends a command. The delay doubles each time.
const FIRST_RESEND_AFTER: Duration = Duration::from_secs(1);
/// The maximum number of commands in one envelope.
const MAX_COMMANDS: usize = 4096;

/// Who's waiting for a command to be applied.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) enum Waiter {
    /// A client that gets the command's result.
    Client(OpId),
    /// A client that's adding a member, which gets its ID from this command.
    NewMember { op: OpId, learner: bool },
    /// A client that gets the member list afterward.
    Members { op: OpId, about: Option<MemberId> },
    /// The member submitted the command for itself.
    Nobody,
}

/// One of this member's commands that hasn't been applied yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Write {
    waiter: Waiter,
    command: Command,
    deadline: LocalTime,
    sent_at: LocalTime,
    resend_after: Duration,
}

/// The commands that are on their way into the log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Writes {
    next_sequence: u64,
    /// This member's commands that haven't been applied yet, by sequence number.
    pending: BTreeMap<u64, Write>,
    /// The pending commands that the next flush should send or resend.
    unsent: BTreeSet<u64>,
    /// The approximate size of the pending commands.
    bytes: usize,
    /// Leader only: the commands from other members.
    pub forwarded: ForwardedQueue,
    /// Leader only: the entries that we've proposed, and that aren't committed yet.
    pub uncommitted: BTreeSet<Index>,
    /// Whether [`Timer::Flush`] is set.
    pub flush_scheduled: bool,
}

impl Writes {
    pub fn len(&self) -> usize {
        self.pending.len()
    }

    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns true if any pending command matches `predicate`.
    pub fn any(&self, predicate: impl Fn(&Command) -> bool) -> bool {
        self.pending.values().any(|write| predicate(&write.command))
    }

    /// Returns the sequence numbers of the pending writes that match `predicate`, in order.
    fn sequences_where(&self, predicate: impl Fn(u64, &Write) -> bool) -> Vec<u64> {
        self.pending
            .iter()
            .filter(|(sequence, write)| predicate(**sequence, write))
            .map(|(sequence, _)| *sequence)
            .collect()
    }

    fn take(&mut self, sequence: u64) -> Option<Write> {
        self.unsent.remove(&sequence);
        let write = self.pending.remove(&sequence)?;
        self.bytes -= write.command.size();
        Some(write)
    }

    /// Drops the revocations that this member proposed for expired leases, but not those from
    /// clients.
    pub fn cancel_lease_expiries(&mut self) {
        let expiries = self.sequences_where(|_, write| {
            matches!(write.command, Command::LeaseRevoke(_)) && write.waiter == Waiter::Nobody
        });
        for sequence in expiries {
            self.take(sequence);
        }
    }

    /// Adds forwarded envelopes to an entry until it reaches `max_bytes`. There's a limit because
    /// an entry has to fit in one frame between members.
    fn fill_with_forwarded(
        &mut self,
        envelopes: &mut Vec<Envelope>,
        max_bytes: usize,
        now: LocalTime,
    ) {
        let mut bytes: usize = envelopes.iter().map(Envelope::size).sum();
        while bytes < max_bytes {
            let Some(envelope) = self.forwarded.pop(now) else {
                return;
            };
            bytes += envelope.size();
            envelopes.push(envelope);
        }
    }
}

impl Turn<'_, '_> {
    /// Queues a command for the next flush.
    pub fn write(&mut self, waiter: Waiter, command: Command) {
        let now = self.cx.now();
        let writes = &mut self.node.writes;
        let sequence = writes.next_sequence;
        writes.next_sequence += 1;
        let write = Write {
            waiter,
            command,
            deadline: now + self.cx.cfg().limits.request_timeout,
            sent_at: now,
            resend_after: FIRST_RESEND_AFTER,
        };

        writes.bytes += write.command.size();
        writes.pending.insert(sequence, write);
        writes.unsent.insert(sequence);
        self.schedule_flush();
    }

    /// Schedules [`Timer::Flush`] if there's anything to send. Its delay is zero, so it fires after
    /// the other input that has already arrived, and all of that is sent together.
    pub fn schedule_flush(&mut self) {
        let writes = &mut self.node.writes;
        let has_commands = !writes.unsent.is_empty() || !writes.forwarded.is_empty();
        if !writes.flush_scheduled && (has_commands || self.node.queries.wants_round()) {
            writes.flush_scheduled = true;
            self.cx.set_timer(Timer::Flush, Duration::ZERO);
        }
    }

    /// Queues another member's commands for the log. If we aren't the leader or the queue is full,
    /// we drop them, and the sender will resend them.
    pub fn accept_forwarded(&mut self, mut envelope: Envelope) {
        let deadline = self.deadline();
        let node = &mut *self.node;
        if node.is_leader && node.writes.forwarded.bytes() < self.cx.cfg().limits.max_bytes {
            let origin = envelope.origin;
            let boot = envelope.boot;
            let commands = &mut envelope.commands;
            commands.retain(|(sequence, _)| !node.store.is_done(origin, boot, *sequence));
            node.writes.forwarded.push(envelope, deadline);
            self.schedule_flush();
        }
    }

    /// Proposes the unsent commands if we're the leader, and otherwise forwards them.
    pub fn flush(&mut self) {
        if self.node.is_leader {
            self.propose();
        } else if let Some(leader) = self.node.leader {
            while let Some(envelope) = self.next_envelope() {
                self.cx.send(leader, Msg::Propose(envelope));
            }
        }
    }

    /// Packs our own and the forwarded commands into entries, up to the limit on uncommitted
    /// entries.
    fn propose(&mut self) {
        let max_entries = self.cx.cfg().limits.max_entries;
        while self.is_founded() && self.node.writes.uncommitted.len() < max_entries {
            let mut envelopes: Vec<Envelope> = self.next_envelope().into_iter().collect();
            let own_count = envelopes.len();
            let max_bytes = self.cx.cfg().limits.max_batch;
            self.node
                .writes
                .fill_with_forwarded(&mut envelopes, max_bytes, self.cx.now());
            if envelopes.is_empty() {
                return;
            }

            let entry = encode(&envelopes).into();
            match self.ask_raft_now(raft::Op::Propose(entry)) {
                Some(raft::Ret::Accepted { index, .. }) => {
                    self.node.writes.uncommitted.insert(index);
                }
                _ => {
                    // We're transferring leadership, or have just lost it. Our own commands wait
                    // for the next tick or leader, and the other members will resend theirs.
                    let writes = &mut self.node.writes;
                    let (ours, theirs) = envelopes.split_at(own_count);
                    for envelope in theirs {
                        writes.forwarded.forget(envelope);
                    }
                    for (sequence, _) in ours.iter().flat_map(|envelope| &envelope.commands) {
                        writes.unsent.insert(*sequence);
                    }
                    return;
                }
            }
        }
    }

    /// Appends an entry with only this command to the leader's log, ahead of all the queued ones.
    pub fn propose_alone(&mut self, command: Command) {
        let sequence = self.node.writes.next_sequence;
        let envelope = self.envelope(vec![(sequence, command)]);
        self.node.writes.next_sequence += 1;
        // If Raft rejects it, the command isn't in the log, which is where the caller looks.
        let _ = self.ask_raft_now(raft::Op::Propose(encode(&[envelope]).into()));
    }

    /// Takes as many of this member's unsent commands as fit in one envelope.
    fn next_envelope(&mut self) -> Option<Envelope> {
        let now = self.cx.now();
        let writes = &mut self.node.writes;
        let mut commands = Vec::new();
        let mut bytes = 0;
        while bytes < self.cx.cfg().limits.max_batch && commands.len() < MAX_COMMANDS {
            let Some(sequence) = writes.unsent.pop_first() else {
                break;
            };
            let Some(write) = writes.pending.get_mut(&sequence) else {
                continue;
            };
            write.sent_at = now;
            bytes += write.command.size();
            commands.push((sequence, write.command.clone()));
        }
        (!commands.is_empty()).then(|| self.envelope(commands))
    }

    fn envelope(&self, commands: Vec<(u64, Command)>) -> Envelope {
        let writes = &self.node.writes;
        let oldest = writes.pending.first_key_value();
        Envelope {
            origin: MemberId::from(self.cx.me().0),
            boot: self.node.boot,
            floor: oldest.map_or(writes.next_sequence, |(sequence, _)| *sequence),
            commands,
        }
    }

    /// Passes the result of one of this member's commands to its waiter.
    pub fn on_write_applied(
        &mut self,
        sequence: u64,
        answer: Result<Done, EtcdError>,
        revision: Revision,
    ) {
        let Some(write) = self.node.writes.take(sequence) else {
            return;
        };

        match (write.waiter, answer) {
            (Waiter::Nobody, _) => {}
            (Waiter::Client(op), answer) => {
                let answer = answer.map(|done| match (done, write.command) {
                    (Done::Granted(ttl), Command::LeaseGrant { id, .. }) => {
                        Answer::Granted { id, ttl }
                    }
                    (Done::Alarm(alarm), _) => Answer::Alarms(alarm.into_iter().collect()),
                    (done, _) => Answer::Done(done),
                });

                // Later commands in the same envelope may have advanced the store already.
                let mut header = self.node.header(self.cx.me());
                header.revision = revision;
                let ret = match answer {
                    Ok(answer) => Ret::Answer(header, Box::new(answer)),
                    Err(err) => Ret::Failed(header, err),
                };
                self.cx.ret(op, ret);
            }
            (Waiter::NewMember { op, learner }, Ok(Done::Named(id))) => {
                self.add_to_raft(op, id, learner);
            }
            (Waiter::Members { op, about }, Ok(_)) => self.respond_with_members(op, about),
            (Waiter::NewMember { op, .. }, Ok(_)) => self.respond(op, Err(EtcdError::Timeout)),
            (Waiter::NewMember { op, .. } | Waiter::Members { op, .. }, Err(err)) => {
                self.respond(op, Err(err));
            }
        }
    }

    /// Fails the pending commands that a newly installed snapshot already covers, because it
    /// doesn't have their results.
    pub fn fail_writes_in_snapshot(&mut self) {
        let me = MemberId::from(self.cx.me().0);
        let node = &*self.node;
        let done = node
            .writes
            .sequences_where(|sequence, _| node.store.is_done(me, node.boot, sequence));
        for sequence in done {
            self.give_up(sequence);
        }
    }

    /// Resends all the pending commands after a change of leader or term, which may have lost them.
    pub fn resend_writes(&mut self) {
        let writes = &mut self.node.writes;
        writes.uncommitted.clear();
        writes.forwarded = ForwardedQueue::default();
        writes.unsent.extend(writes.pending.keys());
        self.schedule_flush();
    }

    /// Resends the commands that are overdue, and fails those that have timed out.
    pub fn tick_writes(&mut self) {
        let now = self.cx.now();
        let is_leader = self.node.is_leader;
        let writes = &mut self.node.writes;
        let timed_out = writes.sequences_where(|_, write| write.deadline <= now);

        for (sequence, write) in &mut writes.pending {
            // A leader doesn't resend. What it proposed is in its log, and will be committed unless
            // it loses its leadership.
            if !is_leader
                && now.since(write.sent_at) >= write.resend_after
                && writes.unsent.insert(*sequence)
            {
                write.resend_after *= 2;
            }
        }

        for sequence in timed_out {
            self.give_up(sequence);
        }
        self.schedule_flush();
    }

    /// Drops a pending command, and reports a timeout to its client. If the command was publishing
    /// this member's addresses, starts that over.
    fn give_up(&mut self, sequence: u64) {
        let Some(write) = self.node.writes.take(sequence) else {
            return;
        };
        match write.waiter {
            Waiter::Client(op) | Waiter::NewMember { op, .. } | Waiter::Members { op, .. } => {
                self.respond(op, Err(EtcdError::Timeout));
            }
            Waiter::Nobody => {
                if matches!(write.command, Command::SetMember(_)) {
                    self.node.published = false;
                    self.publish();
                }
            }
        }
    }
}
