//! Follows a node's files, so that rules can ask what a crash would leave.
//!
//! The rules don't know what's in a record. They boot a second copy of the node from its files, and
//! look at that copy. They can't tell whether the writing or the reading is at fault.

use dist_commit::Msg;
use node::driver::{Effect, Env, Files};

/// Each check boots from all of the files, so larger ones would take too long.
const MAX_CHECKED_BYTES: usize = 4 << 10;

/// A record starts with its length and its checksum, 4 bytes each.
const HEADER_LEN: usize = 8;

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

/// Splits off the first record, if it's complete. Returns whether its checksum is right, and the rest.
fn split_record(log: &[u8]) -> Option<(bool, &[u8])> {
    let (header, rest) = log.split_first_chunk::<HEADER_LEN>()?;
    let [len, checksum] = [0, 1].map(|field| u32::from_le_bytes(header.as_chunks().0[field]));
    let (body, rest) = rest.split_at_checked(len as usize)?;
    Some((len > 0 && crc32(body) == checksum, rest))
}

/// The tests can only use a lab's own dependencies, which don't include a crate for this.
fn crc32(bytes: &[u8]) -> u32 {
    let shift = |crc: u32, _| (crc >> 1) ^ (0xEDB8_8320 * (crc & 1));
    !bytes.iter().fold(!0, |crc, byte| (0..8).fold(crc ^ u32::from(*byte), shift))
}

/// Returns the part of `log` that follows its valid records.
pub fn bad_tail(mut log: &[u8]) -> &[u8] {
    while let Some((true, rest)) = split_record(log) {
        log = rest;
    }
    log
}

/// Returns true if a valid record follows an invalid one, which a torn write can't explain.
pub fn is_damaged(log: &[u8]) -> bool {
    split_record(bad_tail(log))
        .is_some_and(|(_, rest)| matches!(split_record(rest), Some((true, _))))
}
