//! Keeps the end of a growing file in memory.
//!
//! This lets reads see appends that haven't been written yet, and saves a trip to the disk for
//! consumers and followers that are caught up.

use std::collections::VecDeque;
use std::sync::Arc;

/// The size that we trim the tail to after a write. It's enough for readers that keep up.
const MAX_CACHED_BYTES: u64 = 32 << 10;

/// The last bytes of a file. They always include everything that hasn't been passed to the
/// operating system yet.
pub(super) struct Tail {
    /// The file position of the first chunk.
    start: u64,
    /// The length of the file.
    end: u64,
    /// One chunk per append, oldest first.
    chunks: VecDeque<Arc<[u8]>>,
    /// How many chunks at the back haven't been written.
    unwritten: usize,
}

impl Tail {
    /// Creates an empty tail for a file of `len` bytes.
    pub fn empty_at(len: u64) -> Tail {
        Tail {
            start: len,
            end: len,
            chunks: VecDeque::new(),
            unwritten: 0,
        }
    }

    /// Returns the file position where the tail starts. Everything before it has been written.
    pub fn start(&self) -> u64 {
        self.start
    }

    /// Returns the length of the file, including unwritten chunks.
    pub fn end(&self) -> u64 {
        self.end
    }

    /// Adds a chunk, which stays in memory at least until it's marked as written.
    pub fn append(&mut self, chunk: Arc<[u8]>) {
        self.end += chunk.len() as u64;
        self.chunks.push_back(chunk);
        self.unwritten += 1;
    }

    /// Notes that the oldest unwritten chunk has been written.
    pub fn mark_written(&mut self) {
        self.unwritten = self.unwritten.saturating_sub(1);
        self.shrink_to(MAX_CACHED_BYTES);
    }

    /// Drops old chunks until at most `max_bytes` are left, or only unwritten chunks.
    pub fn shrink_to(&mut self, max_bytes: u64) {
        while self.chunks.len() > self.unwritten && self.end - self.start > max_bytes {
            let chunk = self.chunks.pop_front();
            self.start += chunk.map_or(0, |chunk| chunk.len() as u64);
        }
    }

    /// Appends the part of the file range `from..to` that lies in the tail to `out`.
    pub fn copy_range(&self, from: u64, to: u64, out: &mut Vec<u8>) {
        let mut chunk_start = self.start;
        for chunk in &self.chunks {
            let clamp =
                |position: u64| position.saturating_sub(chunk_start).min(chunk.len() as u64);
            let first = clamp(from) as usize;
            let last = clamp(to) as usize;
            out.extend_from_slice(&chunk[first..last.max(first)]);
            chunk_start += chunk.len() as u64;
        }
    }
}
