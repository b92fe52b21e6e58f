//! What a connection has set up, and takes along from one batch to the next.

use super::watches::Watch;
use crate::wire::{Pipeline, Protocol};

/// Everything that a connection's commands change about the connection itself.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Session {
    /// The form of its replies: `HELLO`.
    pub protocol: Protocol,
    /// `CLIENT SETNAME`; empty is none.
    pub(super) name: Vec<u8>,
    /// `MULTI`, until `EXEC` or `DISCARD`.
    pub(super) transaction: Option<Transaction>,
    /// `WATCH`, until the end of the next transaction.
    pub(super) watches: Vec<Watch>,
}

/// Commands that wait for `EXEC`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub(super) struct Transaction {
    pub commands: Pipeline,
    /// One of them was refused: `EXEC` will run none.
    pub aborted: bool,
}

impl Session {
    /// The bytes that it takes.
    pub fn size(&self) -> usize {
        let queued = self
            .transaction
            .as_ref()
            .map_or(0, |transaction| transaction.commands.size());
        let watched: usize = self.watches.iter().map(Watch::size).sum();
        self.name.len() + queued + watched
    }
}

/// Who runs a command.
pub(crate) struct Client<'s> {
    /// The connection's number; 0 for a script.
    pub id: u64,
    pub session: &'s mut Session,
    /// Set by a command that ends the connection.
    pub close: &'s mut bool,
    /// A command of a transaction or a script may not wait: nothing else runs before its end.
    pub may_wait: bool,
}
