//! Limits the journal records and replies that are waiting for the disk.
//!
//! While the disk syncs, the node keeps running commands, and their effects queue up. A short `GET`
//! can have a reply of 512 KiB, so limiting the commands isn't enough.

use crate::resp::RespServer;
use node::shell::Shell;
use std::cell::Cell;
use tokio::sync::Mutex;

/// After the node has produced this many bytes, the disk has to catch up before any more commands
/// run.
const MAX_BYTES: u64 = 32 << 20;

#[derive(Default)]
pub(super) struct Backlog {
    /// The value of [`RespServer::produced`] when the disk last caught up.
    caught_up_at: Cell<u64>,
    /// Lets the waiting connections continue in the order in which they arrived.
    queue: Mutex<()>,
}

impl Backlog {
    /// Waits until the node may run another batch.
    pub async fn wait_for_room(&self, shell: &Shell<RespServer>) {
        let produced = || shell.inspect(RespServer::produced);
        let is_full = || produced() - self.caught_up_at.get() > MAX_BYTES;
        if !is_full() {
            return;
        }

        let _first = self.queue.lock().await;
        // A connection ahead of us may have done the waiting already.
        if is_full() {
            // Wait until no effect is queued behind the disk.
            shell.room(1).await;
            self.caught_up_at.set(produced());
        }
    }
}
