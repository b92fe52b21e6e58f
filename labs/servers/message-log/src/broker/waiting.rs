//! The queue of commands that this broker has to send to the controller, for the first time or
//! again. They leave in batches, called envelopes, which each become one entry in the Raft log.
//!
//! Commands pile up here while the controller is slow or unreachable, so the queue tracks their
//! size. Pushing always succeeds: the broker checks [`CommandQueue::is_full`] for clients'
//! commands, but not for its own.

use crate::cluster::Command;
use node::OpId;
use std::collections::VecDeque;

/// Once this many bytes are waiting, clients' commands are rejected.
const MAX_BYTES: usize = 64 << 20;
/// What we count for each command, in addition to its encoding.
const COMMAND_OVERHEAD_BYTES: usize = 1 << 10;
/// An envelope is full once it has this many bytes. It has to fit in one message between brokers.
const ENVELOPE_BYTES: usize = 1 << 20;
/// An envelope is also full once it has this many commands.
const ENVELOPE_COMMANDS: usize = 256;

/// A command and the client that's waiting for it, or `None` for the broker's own commands.
pub(super) type Queued = (Command, Option<OpId>);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct CommandQueue {
    /// The commands in order, each with its size.
    entries: VecDeque<(Queued, usize)>,
    /// The sum of those sizes.
    bytes: usize,
}

impl CommandQueue {
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub fn is_full(&self) -> bool {
        self.bytes >= MAX_BYTES
    }

    pub fn iter(&self) -> impl Iterator<Item = &Queued> {
        self.entries.iter().map(|(queued, _)| queued)
    }

    pub fn push_back(&mut self, command: Command, client: Option<OpId>) {
        let bytes = estimated_size(&command);
        self.bytes += bytes;
        self.entries.push_back(((command, client), bytes));
    }

    pub fn push_front(&mut self, command: Command, client: Option<OpId>) {
        self.push_back(command, client);
        self.entries.rotate_right(1);
    }

    pub fn remove_if(&mut self, is_unwanted: impl Fn(&Command) -> bool) {
        self.entries
            .retain(|((command, _), _)| !is_unwanted(command));
        self.bytes = self.entries.iter().map(|(_, bytes)| bytes).sum();
    }

    /// Removes commands from the front until they fill an envelope. The last one may take it over
    /// [`ENVELOPE_BYTES`].
    pub fn take_envelope(&mut self) -> Vec<Queued> {
        let mut taken = Vec::new();
        let initial_bytes = self.bytes;
        while taken.len() < ENVELOPE_COMMANDS
            && initial_bytes - self.bytes < ENVELOPE_BYTES
            && let Some((queued, bytes)) = self.entries.pop_front()
        {
            self.bytes -= bytes;
            taken.push(queued);
        }
        taken
    }
}

/// Returns roughly how many bytes a command takes up.
pub(super) fn estimated_size(command: &Command) -> usize {
    COMMAND_OVERHEAD_BYTES + postcard::serialized_size(command).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_queue_and_its_envelopes_are_limited_in_bytes() {
        let mut queue = CommandQueue::default();
        let large = Command::Delete("x".repeat(ENVELOPE_BYTES / 2));
        let mut count = 0;
        while !queue.is_full() {
            queue.push_back(large.clone(), None);
            count += 1;
        }
        assert_eq!(count, 128);

        queue.push_front(Command::NewProducer, None);
        let commands: Vec<Command> = queue
            .take_envelope()
            .into_iter()
            .map(|(command, _)| command)
            .collect();
        assert_eq!(commands, [Command::NewProducer, large.clone(), large]);
        assert!(!queue.is_full());
    }
}
