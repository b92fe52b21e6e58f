//! [`ForwardedQueue`]: the commands that other members have forwarded to the leader.
//!
//! A follower repeats a command until it's applied. If the leader logged every copy, a slow disk
//! would cause more copies, and the copies would make the disk slower still.

use super::super::api::MemberId;
use super::super::command::Envelope;
use node::LocalTime;
use std::collections::{BTreeSet, VecDeque};

/// What a leader has taken from its followers in its current term.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct ForwardedQueue {
    /// The envelopes that wait for the next entry, each with the time when its sender gives up.
    queue: VecDeque<(Envelope, LocalTime)>,
    /// Their total size.
    bytes: usize,
    /// The commands that are in the queue, or in the log but not applied yet.
    accepted: BTreeSet<(MemberId, u64, u64)>,
}

impl ForwardedQueue {
    pub fn is_empty(&self) -> bool {
        self.queue.is_empty()
    }

    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Queues those commands of `envelope` that aren't copies.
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

    /// The next envelope for the log. Skips those that no client is waiting for anymore.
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

    /// These commands were applied, or didn't make it into the log.
    pub fn forget(&mut self, envelope: &Envelope) {
        for (sequence, _) in &envelope.commands {
            self.accepted
                .remove(&(envelope.origin, envelope.boot, *sequence));
        }
    }
}
