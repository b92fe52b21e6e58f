//! The shell's [`Env`]: an in-memory copy of the node's files, and a random number generator.

use super::undeclared::Undeclared;
use crate::driver::{DiskOp, Env, FileName};
use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::ops::Range;
use std::time::Duration;

/// A node's files as its handlers see them. Reads can't go to the real files, which may not have
/// the latest writes yet.
pub(super) struct Image {
    files: BTreeMap<String, Vec<u8>>,
    /// `None` if `files` has every file in the data directory.
    undeclared: Option<Undeclared>,
    used_bytes: u64,
    capacity: u64,
    rng_state: u64,
}

impl Image {
    pub fn new(files: BTreeMap<String, Vec<u8>>, capacity: u64) -> Self {
        Image {
            used_bytes: files.values().map(|content| content.len() as u64).sum(),
            files,
            undeclared: None,
            capacity,
            // This seed is good enough, because nothing secret is generated from it.
            rng_state: RandomState::new().hash_one(0),
        }
    }

    /// Looks in `undeclared` for every file that the image doesn't have.
    pub fn with_fallback(mut self, undeclared: Option<Undeclared>) -> Self {
        self.undeclared = undeclared;
        self
    }

    /// Advances the SplitMix64 generator.
    fn next_random(&mut self) -> u64 {
        self.rng_state = self.rng_state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.rng_state;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    /// Returns a number in `0..n` by multiplying and shifting. The bias is too small to matter.
    fn random_below(&mut self, n: u64) -> u64 {
        let wide = u128::from(self.next_random()) * u128::from(n);
        (wide >> 64) as u64
    }
}

impl Env for Image {
    fn read(&self, file: &str) -> Option<&[u8]> {
        let content = self.files.get(file).map(Vec::as_slice);
        content.or_else(|| self.undeclared.as_ref()?.read(file))
    }

    fn list(&self, prefix: &str) -> Vec<String> {
        let mut names: Vec<String> = self
            .files
            .range(prefix.to_string()..)
            .map(|(name, _)| name.clone())
            .take_while(|name| name.starts_with(prefix))
            .collect();
        if let Some(undeclared) = &self.undeclared {
            names.extend(undeclared.list(prefix));
            names.sort();
        }
        names
    }

    fn free_bytes(&self) -> u64 {
        self.capacity.saturating_sub(self.used_bytes)
    }

    fn apply(&mut self, file: &FileName, op: &DiskOp) {
        let name: &str = file;
        if !self.files.contains_key(name) {
            let found = self.undeclared.as_mut().and_then(|files| files.take(name));
            if found.is_none() && matches!(op, DiskOp::Truncate(_)) {
                return;
            }
            let content = found.unwrap_or_default();
            self.used_bytes += content.len() as u64;
            self.files.insert(name.to_string(), content);
        }

        if let DiskOp::Remove = op {
            self.used_bytes -= self
                .files
                .remove(name)
                .map_or(0, |content| content.len() as u64);
            return;
        }

        let Some(content) = self.files.get_mut(name) else {
            return;
        };
        self.used_bytes -= content.len() as u64;
        match op {
            DiskOp::Append(bytes) => content.extend_from_slice(bytes),
            DiskOp::Replace(bytes) => {
                content.clear();
                content.extend_from_slice(bytes);
            }
            DiskOp::Truncate(len) => {
                content.truncate(usize::try_from(*len).unwrap_or(usize::MAX));
            }
            DiskOp::Remove => {}
        }
        self.used_bytes += content.len() as u64;
    }

    fn choose(&mut self, n: u32) -> u32 {
        self.random_below(u64::from(n)) as u32
    }

    fn within(&mut self, within: Range<Duration>) -> Duration {
        let width = within.end.saturating_sub(within.start);
        let micros = u64::try_from(width.as_micros()).unwrap_or(u64::MAX);
        within.start + Duration::from_micros(self.random_below(micros.max(1)))
    }
}
