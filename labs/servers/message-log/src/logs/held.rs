//! [`HeldEffects`]: effects of a partition that wait for the disk.

use dist_message_log::{Msg, Ret};
use node::driver::{DiskOp, Effect, FileName};
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

/// Once this many bytes of a partition wait for the disk, it rejects new batches. A request that
/// times out leaves its batch here, so the limit on the connections' buffers isn't enough.
const MAX_BYTES: usize = 256 << 20;

/// Effects that wait for the disk. The first one is a sync.
#[derive(Default)]
pub(super) struct HeldEffects {
    pub effects: VecDeque<Effect<Msg, Ret>>,
    /// How many of them the running sync releases.
    pub covered: usize,
    /// The file, if all of them wait for the same one, and none changes a file.
    sole_file: Option<FileName>,
    /// The bytes that they append.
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

    /// Whether an effect need not wait: an append to the file that all others wait for. So one sync serves many appends.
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

    /// The files whose syncs come before the first change that waits.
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

    /// Updates [`Held::only`] and [`Held::bytes`] after effects have left.
    pub fn recount(&mut self) {
        self.sole_file = None;
        self.appended_bytes = 0;
        for effect in std::mem::take(&mut self.effects) {
            self.push(effect);
        }
    }
}
