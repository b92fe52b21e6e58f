//! The in-memory view of one of a partition's files.
//!
//! A handler has to see its own writes, even while they're held up behind a sync. Each change
//! therefore arrives twice: [`Content::apply`] makes it visible to reads, and
//! [`Content::mark_written`] reports that the operating system has it. Normally only the tail of a
//! file is in memory, and the rest is read on demand.

use super::recent::Tail;
use super::settings::MAX_SEGMENT_BYTES;
use dist_message_log::HEADER;
use node::driver::DiskOp;
use std::borrow::Cow;
use std::cell::OnceCell;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::sync::{Arc, LazyLock};
use tokio::time::Instant;

/// What a handler sees instead of a hidden segment (see [`super::reads`]): a batch header with a
/// huge offset, followed by zeros. That header ends a search, which would otherwise continue
/// through every segment. Only the first page takes up memory.
static PLACEHOLDER: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let mut bytes = vec![0; MAX_SEGMENT_BYTES as usize];
    bytes[0] = 0x7f; // The high byte of the base offset.
    bytes[11] = (HEADER - 12) as u8; // The low byte of the length, for a batch without records.
    bytes
});

pub(super) struct Content {
    /// Whether the file exists, taking pending changes into account.
    pub exists: bool,
    /// The entire file, including pending changes. A file on disk is only loaded while it's needed.
    bytes: OnceCell<Vec<u8>>,
    /// The end of the file. It isn't kept up to date while `bytes` is loaded.
    tail: Tail,
    /// The number of changes that have been applied but not written. `bytes` can't be unloaded
    /// until this is 0. Without a disk, changes stay pending forever.
    pending_ops: usize,
    /// Only the file that we're appending to stays open.
    pub handle: Option<Arc<File>>,
    pub created: Instant,
    pub modified: Instant,
}

impl Content {
    /// Creates the view of a file that's already on disk.
    pub fn stored(len: u64, created: Instant, modified: Instant) -> Content {
        Content {
            exists: true,
            bytes: OnceCell::new(),
            tail: Tail::empty_at(len),
            pending_ops: 0,
            handle: None,
            created,
            modified,
        }
    }

    /// Creates the view of a file that doesn't exist yet.
    pub fn absent(on_disk: bool) -> Content {
        let now = Instant::now();
        let mut content = Content::stored(0, now, now);
        content.exists = false;
        if !on_disk {
            content.bytes = OnceCell::from(Vec::new());
        }
        content
    }

    /// Returns the entire file, and calls `load` if it isn't in memory.
    pub fn get_or_load(&self, load: impl FnOnce() -> Vec<u8>) -> &[u8] {
        self.bytes.get_or_init(load)
    }

    pub fn len(&self) -> u64 {
        self.bytes
            .get()
            .map_or(self.tail.end(), |bytes| bytes.len() as u64)
    }

    /// Returns a [`PLACEHOLDER`] as long as the file, or `None` if the file is longer than a
    /// segment can be.
    pub fn placeholder(&self) -> Option<&'static [u8]> {
        PLACEHOLDER.get(..usize::try_from(self.len()).ok()?)
    }

    /// Reads `len` bytes at `position`, or fewer at the end of the file. Also returns how many of
    /// them came from the disk.
    pub fn read_at(
        &self,
        open_file: impl FnOnce() -> io::Result<File>,
        position: u64,
        len: u64,
    ) -> io::Result<(Cow<'_, [u8]>, u64)> {
        if let Some(bytes) = self.bytes.get() {
            let clamp = |at: u64| at.min(bytes.len() as u64) as usize;
            let range = clamp(position)..clamp(position.saturating_add(len));
            return Ok((Cow::Borrowed(&bytes[range]), 0));
        }

        let end = position.saturating_add(len).min(self.tail.end());
        let from_disk = self.tail.start().min(end).saturating_sub(position);
        let mut bytes = Vec::with_capacity(end.saturating_sub(position) as usize);
        if from_disk > 0 {
            let file = match &self.handle {
                Some(file) => Arc::clone(file),
                None => Arc::new(open_file()?),
            };
            (&*file).seek(SeekFrom::Start(position))?;
            if ((&*file).take(from_disk).read_to_end(&mut bytes)? as u64) < from_disk {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
        self.tail.copy_range(position, end, &mut bytes);
        Ok((Cow::Owned(bytes), from_disk))
    }

    /// Makes a change visible to reads, without writing it.
    pub fn apply(&mut self, op: &DiskOp) {
        self.pending_ops += 1;
        self.modified = Instant::now();

        match op {
            DiskOp::Append(new) => match self.bytes.get_mut() {
                Some(bytes) => bytes.extend_from_slice(new),
                None => self.tail.append(Arc::clone(new)),
            },
            DiskOp::Replace(new) => self.bytes = OnceCell::from(new.to_vec()),
            DiskOp::Remove => self.bytes = OnceCell::from(Vec::new()),
            DiskOp::Truncate(len) => match self.bytes.get_mut() {
                Some(bytes) => bytes.truncate(usize::try_from(*len).unwrap_or(usize::MAX)),
                None => self.tail = Tail::empty_at(self.tail.end().min(*len)),
            },
        }

        match op {
            DiskOp::Append(_) | DiskOp::Replace(_) => self.exists = true,
            DiskOp::Remove => self.exists = false,
            DiskOp::Truncate(_) => {}
        }
    }

    /// Notes that `op`, the oldest pending change, has been written. Returns false if the file is
    /// gone and nothing else is pending, so the caller can drop this view.
    pub fn mark_written(&mut self, op: &DiskOp) -> bool {
        self.pending_ops -= 1;
        self.modified = Instant::now();
        if matches!(op, DiskOp::Append(_)) {
            self.tail.mark_written();
        }
        self.exists || self.pending_ops > 0
    }

    /// Closes the file, and frees the part of the tail that has been written.
    pub fn close(&mut self) {
        self.handle = None;
        self.tail.shrink_to(0);
    }

    /// Frees the copy of the entire file. Returns false instead if changes are still pending.
    pub fn unload(&mut self) -> bool {
        if self.pending_ops > 0 {
            return false;
        }
        if let Some(bytes) = self.bytes.take() {
            self.tail = Tail::empty_at(bytes.len() as u64);
        }
        true
    }
}
