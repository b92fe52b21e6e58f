//! The leader's queue of commands that other members have forwarded to it, without duplicates.
//!
//! A follower resends a command until it's applied. If the leader logged every copy, a slow disk
//! would cause more copies, and the copies would make the disk slower still.

use super::super::api::MemberId;
use super::super::command::Envelope;
use node::LocalTime;
use std::collections::{BTreeSet, VecDeque};

/// The commands that a leader has accepted from its followers in its current term.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct ForwardedQueue {
    /// The envelopes that are waiting for a log entry, each with the time by which its sender will
    /// have given up.
    queue: VecDeque<(Envelope, LocalTime)>,
    /// The total size of `queue`.
    bytes: usize,
    /// The origin, boot and sequence number of each command that's in the queue, or in the log but
    /// not applied yet.
    accepted: BTreeSet<(MemberId, u64, u64)>,
}

impl ForwardedQueue {
    pub fn is_empty(&self) -> bool {
        self.queue.is_empty()
    }

    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Queues the commands in `envelope` that aren't duplicates.
    pub fn push(&mut self, mut envelope: Envelope, deadline: LocalTime) {
        let origin = envelope.origin;
        let boot = envelope.boot;
        let commands = &mut envelope.commands;
        commands.retain(|(sequence, _)| self.accepted.insert((origin, boot, *sequence)));
        if !commands.is_empty() {
            self.bytes += envelope.size();
            self.queue.push_back((envelope, deadline));
        }
    }

    /// Takes the next envelope for the log, and drops any that have passed their deadline. Its
    /// commands still block duplicates until the caller passes it to [`Self::forget`].
    pub fn pop(&mut self, now: LocalTime) -> Option<Envelope> {
        loop {
            let (envelope, deadline) = self.queue.pop_front()?;
            self.bytes -= envelope.size();
            if now < deadline {
                return Some(envelope);
            }
            self.forget(&envelope);
        }
    }

    /// Stops tracking commands that were applied, or that didn't make it into the log.
    pub fn forget(&mut self, envelope: &Envelope) {
        for (sequence, _) in &envelope.commands {
            self.accepted
                .remove(&(envelope.origin, envelope.boot, *sequence));
        }
    }
}
