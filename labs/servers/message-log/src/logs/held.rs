//! The queue of a partition's effects that are waiting for a sync.
//!
//! Effects run in order, so that a response never leaves before the write that it acknowledges is
//! durable. The one exception gives us group commit. If the queue is `sync(a), reply`, another
//! append to `a` may go ahead, and only its own sync and reply are queued. A single `fsync` then
//! releases both replies.

use dist_message_log::{Msg, Ret};
use node::driver::{DiskOp, Effect, FileName};
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

/// Once this many bytes of a partition wait for the disk, it rejects new batches. A request that
/// times out leaves its batch here, so the limit on the connections' buffers isn't enough.
const MAX_BYTES: usize = 256 << 20;

/// The effects that can't run yet. The first one is always a sync.
#[derive(Default)]
pub(super) struct HeldEffects {
    pub effects: VecDeque<Effect<Msg, Ret>>,
    /// How many effects at the front will be released by the sync in progress.
    pub covered: usize,
    /// The file being synced, if all the syncs are for the same one and no write is queued.
    sole_file: Option<FileName>,
    /// The total size of the queued appends.
    appended_bytes: usize,
}

impl HeldEffects {
    pub fn is_full(&self) -> bool {
        self.appended_bytes >= MAX_BYTES
    }

    pub fn push(&mut self, effect: Effect<Msg, Ret>) {
        if let Effect::Disk {
            op: DiskOp::Append(bytes),
            ..
        } = &effect
        {
            self.appended_bytes += bytes.len();
        }

        self.sole_file = match (&effect, self.sole_file.take()) {
            (Effect::Sync { file }, None) if self.effects.is_empty() => Some(Arc::clone(file)),
            (Effect::Sync { file }, Some(sole)) if *file == sole => Some(sole),
            (Effect::Sync { .. } | Effect::Disk { .. }, _) => None,
            (_, sole) => sole,
        };
        self.effects.push_back(effect);
    }

    /// Returns true if `effect` may skip the queue, because it appends to the only file that the
    /// queue is waiting for.
    pub fn can_overtake(&self, effect: &Effect<Msg, Ret>) -> bool {
        match effect {
            Effect::Disk {
                file,
                op: DiskOp::Append(_),
                ..
            } => self.sole_file.as_ref() == Some(file),
            _ => false,
        }
    }

    /// Returns the files to sync next, and sets `covered`. That's every sync before the first
    /// queued write, or nothing if a sync is already in progress.
    pub fn start_sync(&mut self) -> BTreeSet<FileName> {
        if self.covered > 0 {
            return BTreeSet::new();
        }

        let mut files = BTreeSet::new();
        for (index, effect) in self.effects.iter().enumerate() {
            match effect {
                Effect::Disk { .. } => break,
                Effect::Sync { file } => {
                    files.insert(Arc::clone(file));
                    self.covered = index + 1;
                }
                _ => {}
            }
        }
        files
    }

    /// Recomputes `sole_file` and `appended_bytes`. Call this after removing effects.
    pub fn recount(&mut self) {
        self.sole_file = None;
        self.appended_bytes = 0;
        for effect in std::mem::take(&mut self.effects) {
            self.push(effect);
        }
    }
}
