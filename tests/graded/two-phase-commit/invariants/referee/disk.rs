//! Follows a node's files, so that rules can ask what a crash would leave.
//!
//! The rules don't know what's in a record. They boot a second copy of the node from its files, and
//! look at that copy. They can't tell whether the writing or the reading is at fault.

use dist_commit::Msg;
use node::driver::{Effect, Env, Files, split_frame};

/// Each check boots from all of the files, so larger ones would take too long.
const MAX_CHECKED_BYTES: usize = 4 << 10;

#[derive(Clone, Default)]
pub struct Disk {
    pub written: Files,
    pub synced: Files,
    /// Once this is set, the files are no longer followed.
    pub is_too_large: bool,
}

impl Disk {
    pub fn new(files: &Files) -> Disk {
        Disk { written: files.clone(), synced: files.clone(), is_too_large: false }
    }

    /// Carries out `effect`. If it concerns a file, returns what a crash leaves if it keeps that
    /// file's unsynced writes and loses all the others.
    pub fn apply<R>(&mut self, effect: &Effect<Msg, R>) -> Option<Files> {
        let (Effect::Disk { file, .. } | Effect::Sync { file }) = effect else { return None };
        if let Effect::Disk { op, fits, .. } = effect {
            self.written.apply(file, op);
            let bytes: usize = self.written.0.values().map(|file| file.len()).sum();
            self.is_too_large |= !fits || bytes > MAX_CHECKED_BYTES;
        }

        let mut left = self.synced.clone();
        left.0.remove(&**file);
        left.0.extend(self.written.0.get(&**file).map(|bytes| (file.to_string(), bytes.clone())));
        if matches!(effect, Effect::Sync { .. }) {
            self.synced = left.clone();
        }
        Some(left)
    }

    /// Returns the disk after all of `effects`.
    pub fn after<R, L>(&self, effects: &[(Effect<Msg, R>, L)]) -> Disk {
        let mut disk = self.clone();
        for (effect, _) in effects {
            disk.apply(effect);
        }
        disk
    }

    pub fn bytes(&self, file: &str) -> &[u8] {
        self.written.read(file).unwrap_or_default()
    }

    /// Returns true if a crash can bring back what `file` had before it was shortened.
    pub fn can_grow_back(&self, file: &str) -> bool {
        self.synced.read(file).unwrap_or_default().len() > self.bytes(file).len()
    }
}

/// Returns the part of `log` that follows its valid records.
pub fn bad_tail(mut log: &[u8]) -> &[u8] {
    while let Some((record, rest)) = split_frame(log)
        && record.is_intact()
    {
        log = rest;
    }
    log
}

/// Returns true if a valid record follows an invalid one, which a torn write can't explain.
pub fn is_damaged(log: &[u8]) -> bool {
    split_frame(bad_tail(log))
        .and_then(|(_, rest)| split_frame(rest))
        .is_some_and(|(next, _)| next.is_intact())
}
