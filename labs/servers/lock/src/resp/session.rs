//! A connection's state. It travels to the node with each batch and comes back with the replies, so
//! the node doesn't have to track connections.

use super::watches::Watch;
use crate::wire::{Pipeline, Protocol};

/// The state that a connection's commands have set up.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Session {
    /// The protocol version for replies, as chosen with `HELLO`.
    pub protocol: Protocol,
    /// The name from `CLIENT SETNAME`, or empty if there is none.
    pub(super) name: Vec<u8>,
    /// The open transaction, between `MULTI` and `EXEC` or `DISCARD`.
    pub(super) transaction: Option<Transaction>,
    /// The names from `WATCH`, until `UNWATCH` or the end of the next transaction.
    pub(super) watches: Vec<Watch>,
}

/// The commands that are queued until `EXEC`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub(super) struct Transaction {
    pub commands: Pipeline,
    /// True if a command was rejected, in which case `EXEC` won't run any of them.
    pub aborted: bool,
}

impl Session {
    /// Returns roughly how much memory the session uses, in bytes.
    pub fn size(&self) -> usize {
        let queued = self
            .transaction
            .as_ref()
            .map_or(0, |transaction| transaction.commands.size());
        let watched: usize = self.watches.iter().map(Watch::size).sum();
        self.name.len() + queued + watched
    }
}

/// The caller of a command, as the command's handler sees it.
pub(crate) struct Client<'s> {
    /// The connection's ID, or 0 for a script.
    pub id: u64,
    pub session: &'s mut Session,
    /// Set by a command that ends the connection.
    pub close: &'s mut bool,
    /// False inside a transaction or a script. Nothing else runs until those end, so they can't
    /// wait for a lock.
    pub may_wait: bool,
}
