//! [`Content`]: one file, as handlers see it, and as the disk has it.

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

/// What a handler sees of a hidden segment: zeros of its length, and before them the header of a batch with the largest offset. A
/// search ends there, and does not go on through all segments. Only the first page takes memory.
static PLACEHOLDER: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let mut bytes = vec![0; MAX_SEGMENT_BYTES as usize];
    bytes[0] = 0x7f; // The high byte of the base offset.
    bytes[11] = (HEADER - 12) as u8; // The low byte of the length, for a batch without records.
    bytes
});

/// One file.
pub(super) struct Content {
    /// Whether it is there, for those who read.
    pub exists: bool,
    /// All its bytes, with the changes that wait for their turn. Of a file on the disk they are here only while they are needed.
    bytes: OnceCell<Vec<u8>>,
    /// Its end, without what was appended while `bytes` was here.
    tail: Tail,
    /// Changes that wait for their turn: until then `bytes` stays if it is here. Without a disk they wait forever.
    pending_ops: usize,
    /// Only the file that is appended to stays open.
    pub handle: Option<Arc<File>>,
    /// When it was made.
    pub created: Instant,
    /// When it was changed last.
    pub modified: Instant,
}

impl Content {
    /// A file that the disk has, with this length.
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

    /// A file that is about to be made.
    pub fn absent(on_disk: bool) -> Content {
        let now = Instant::now();
        let mut content = Content::stored(0, now, now);
        content.exists = false;
        if !on_disk {
            content.bytes = OnceCell::from(Vec::new());
        }
        content
    }

    /// All its bytes, which `load` reads if they are not in memory.
    pub fn get_or_load(&self, load: impl FnOnce() -> Vec<u8>) -> &[u8] {
        self.bytes.get_or_init(load)
    }

    /// Its length.
    pub fn len(&self) -> u64 {
        self.bytes
            .get()
            .map_or(self.tail.end(), |bytes| bytes.len() as u64)
    }

    /// What hides it, with the same length; `None` if it is longer than a segment.
    pub fn placeholder(&self) -> Option<&'static [u8]> {
        PLACEHOLDER.get(..usize::try_from(self.len()).ok()?)
    }

    /// At most `len` bytes from `position` on; fewer at its end. Returns also how many of them came from the disk. `opened` opens the
    /// file.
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

    /// Makes a change visible to reads. Its turn comes later.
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

    /// The disk has the first change that waited. Returns whether the file is still of use.
    pub fn mark_written(&mut self, op: &DiskOp) -> bool {
        self.pending_ops -= 1;
        self.modified = Instant::now();
        if matches!(op, DiskOp::Append(_)) {
            self.tail.mark_written();
        }
        self.exists || self.pending_ops > 0
    }

    /// Another file is appended to from now on.
    pub fn close(&mut self) {
        self.handle = None;
        self.tail.shrink_to(0);
    }

    /// Gives the memory of [`Content::all`] back; `false` if a change still needs it.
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
