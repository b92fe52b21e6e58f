//! [`Tail`]: the end of a file, in memory.

use std::collections::VecDeque;
use std::sync::Arc;

/// What is kept of it after it has reached the operating system: enough for readers that keep up.
const MAX_CACHED_BYTES: u64 = 32 << 10;

/// The end of a file that grows: all that has not reached the operating system yet, and up to [`MAX_CACHED_BYTES`] bytes before it.
pub(super) struct Tail {
    /// The position of its first byte in the file.
    start: u64,
    /// The length of the file.
    end: u64,
    /// What was appended, one piece each time.
    chunks: VecDeque<Arc<[u8]>>,
    /// How many of the pieces have not reached the operating system.
    unwritten: usize,
}

impl Tail {
    /// Nothing of a file with this length.
    pub fn empty_at(len: u64) -> Tail {
        Tail {
            start: len,
            end: len,
            chunks: VecDeque::new(),
            unwritten: 0,
        }
    }

    /// The position of its first byte in the file. All before it has reached the operating system.
    pub fn start(&self) -> u64 {
        self.start
    }

    /// The length of the file.
    pub fn end(&self) -> u64 {
        self.end
    }

    /// The file grows.
    pub fn append(&mut self, chunk: Arc<[u8]>) {
        self.end += chunk.len() as u64;
        self.chunks.push_back(chunk);
        self.unwritten += 1;
    }

    /// The first piece that waited has reached the operating system.
    pub fn mark_written(&mut self) {
        self.unwritten = self.unwritten.saturating_sub(1);
        self.shrink_to(MAX_CACHED_BYTES);
    }

    /// Keeps so many bytes, and what has not reached the operating system.
    pub fn shrink_to(&mut self, max_bytes: u64) {
        while self.chunks.len() > self.unwritten && self.end - self.start > max_bytes {
            let chunk = self.chunks.pop_front();
            self.start += chunk.map_or(0, |chunk| chunk.len() as u64);
        }
    }

    /// Adds the bytes between two positions of the file to `out`, as far as they are here.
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
