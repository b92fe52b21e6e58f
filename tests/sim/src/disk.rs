//! A node's simulated disk. Each file has two images: what reads see, and what survives a crash.
//!
//! A write goes through three stages:
//!
//! 1. [`Disk::write`] makes it *visible* to reads, while the handler is still running.
//! 2. [`Disk::execute`] makes it *pending*, when the handler's effect is carried out.
//! 3. [`Disk::sync`] makes it *durable*.
//!
//! A crash keeps the durable image, a prefix of the pending writes, and possibly a torn piece of
//! the next append. Each file gets its own prefix, because a single order across all files would
//! hide bugs.

use node::driver::{DiskOp, FileName};
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::ops::Bound;
use std::sync::Arc;

type Change<'c> = Box<dyn FnOnce(&mut Vec<u8>) + 'c>;
/// A file's bytes, or `None` if it doesn't exist.
type Content = Option<Arc<Vec<u8>>>;

/// A file's durable image. It's nearly always a prefix of what reads see, so we store a length.
/// Copying the file on every sync makes the simulator ten times slower.
#[derive(Clone, Debug, Default)]
enum Durable {
    #[default]
    Absent,
    /// This many bytes from the start of [`File::view`].
    OfView(usize),
    /// This many bytes from the start of a separate buffer, which reads no longer see.
    Own(Arc<Vec<u8>>, usize),
}

#[derive(Clone, Debug, Default)]
struct File {
    /// What reads see.
    view: Content,
    durable: Durable,
    pending: Vec<DiskOp>,
    /// The number of writes that are visible, but not yet pending. [`Disk::lose_pending`] adds one
    /// that stays until the next crash.
    ahead: u32,
}

impl File {
    fn durable(&self) -> Option<&[u8]> {
        match &self.durable {
            Durable::Absent => None,
            Durable::OfView(len) => self.view.as_ref().map(|view| &view[..*len]),
            Durable::Own(bytes, len) => Some(&bytes[..*len]),
        }
    }

    fn copy_durable(&self) -> Content {
        self.durable().map(|bytes| Arc::new(bytes.to_vec()))
    }

    fn visible_len(&self) -> u64 {
        self.view.as_ref().map_or(0, |view| view.len() as u64)
    }

    fn mark_view_durable(&mut self) {
        self.durable = match &self.view {
            Some(content) => Durable::OfView(content.len()),
            None => Durable::Absent,
        };
    }

    fn write(&mut self, op: &DiskOp) {
        self.ahead += 1;
        if let Durable::OfView(len) = self.durable {
            // Even a truncation beyond the durable bytes needs a separate image. It removes pending
            // bytes, which a sync in progress may still make durable.
            let is_append = matches!(op, DiskOp::Append(_));
            if !is_append && let Some(old) = &self.view {
                self.durable = Durable::Own(old.clone(), len);
            }
        }
        op.apply(&mut self.view);
    }

    fn sync(&mut self) {
        if self.ahead == 0 {
            self.pending.clear();
            self.mark_view_durable();
            return;
        }

        // The view has writes that this sync doesn't cover, so only the pending ones count.
        let only_appends = self
            .pending
            .iter()
            .all(|op| matches!(op, DiskOp::Append(_)));
        if only_appends && let Durable::OfView(len) = &mut self.durable {
            *len += self.pending.iter().map(size).sum::<usize>();
            self.pending.clear();
            return;
        }

        let mut content = self.copy_durable();
        for op in self.pending.drain(..) {
            op.apply(&mut content);
        }
        self.set_durable(content);
    }

    /// Resets both images to the durable bytes plus the pending writes that are `kept`.
    fn crash(&mut self, kept: Kept) {
        let mut content = self.copy_durable();
        for op in self.pending.iter().take(kept.whole) {
            op.apply(&mut content);
        }
        if let Some(DiskOp::Append(bytes)) = self.pending.get(kept.whole)
            && kept.torn > 0
        {
            let torn = &bytes[..kept.torn.min(bytes.len())];
            DiskOp::Append(torn.into()).apply(&mut content);
        }

        self.pending.clear();
        self.ahead = 0;
        self.view = content;
        self.mark_view_durable();
    }

    fn set_durable(&mut self, content: Content) {
        self.durable = match content {
            Some(bytes) => {
                let len = bytes.len();
                Durable::Own(bytes, len)
            }
            None => Durable::Absent,
        };
    }

    /// Returns true if nothing is left of the file, so that its entry can be removed.
    fn is_gone(&self) -> bool {
        self.view.is_none()
            && matches!(self.durable, Durable::Absent)
            && self.pending.is_empty()
            && self.ahead == 0
    }
}

impl PartialEq for File {
    fn eq(&self, other: &Self) -> bool {
        self.view == other.view
            && self.durable() == other.durable()
            && self.pending == other.pending
            && self.ahead == other.ahead
    }
}

impl Eq for File {}

impl Hash for File {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.view.as_deref().map(Vec::as_slice).hash(state);
        self.durable().hash(state);
        self.pending.hash(state);
        self.ahead.hash(state);
    }
}

/// What a crash keeps of one file's pending writes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Kept {
    /// How many pending writes survive intact.
    pub whole: usize,
    /// How many bytes of the next write survive, if it's an append.
    pub torn: usize,
}

impl Kept {
    /// Keeps only what was synced.
    pub const SYNCED: Kept = Kept { whole: 0, torn: 0 };
    /// Keeps everything that was written.
    pub const ALL: Kept = Kept {
        whole: usize::MAX,
        torn: 0,
    };
}

/// Looks up what a crash keeps of `file`. A file that isn't listed only keeps what was synced.
pub(crate) fn kept_for(files: &[(FileName, Kept)], file: &str) -> Kept {
    files
        .iter()
        .find(|(name, _)| **name == *file)
        .map_or(Kept::SYNCED, |(_, kept)| *kept)
}

/// One node's files.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Disk {
    files: BTreeMap<FileName, File>,
    capacity: u64,
    used: u64,
}

impl Default for Disk {
    fn default() -> Self {
        Disk::with_capacity(u64::MAX)
    }
}

impl Disk {
    /// Creates an empty disk that holds `capacity` bytes.
    pub fn with_capacity(capacity: u64) -> Self {
        Disk {
            files: BTreeMap::new(),
            capacity,
            used: 0,
        }
    }

    /// Changes the capacity. Existing data is kept even if it no longer fits.
    pub fn set_capacity(&mut self, capacity: u64) {
        self.capacity = capacity;
    }

    /// Returns how many more bytes can be written.
    pub fn free_bytes(&self) -> u64 {
        self.capacity.saturating_sub(self.used)
    }

    /// Returns the total size of all files, as reads see them.
    pub fn used_bytes(&self) -> u64 {
        self.used
    }

    /// Returns a file's contents, including unsynced writes, or `None` if it doesn't exist.
    pub fn read(&self, file: &str) -> Option<&[u8]> {
        let content = self.files.get(file)?.view.as_ref()?;
        Some(content.as_slice())
    }

    /// Returns the contents as of the last sync, which is what a crash leaves if it keeps no
    /// pending write.
    pub fn durable(&self, file: &str) -> Option<&[u8]> {
        self.files.get(file)?.durable()
    }

    /// Returns the sorted names of the visible files that start with `prefix`.
    pub fn list(&self, prefix: &str) -> Vec<String> {
        self.files
            .range::<str, _>((Bound::Included(prefix), Bound::Unbounded))
            .take_while(|(name, _)| name.starts_with(prefix))
            .filter(|(_, file)| file.view.is_some())
            .map(|(name, _)| name.to_string())
            .collect()
    }

    /// Returns the pending writes of each file that has any, sorted by name.
    pub fn pending(&self) -> impl Iterator<Item = (&FileName, &[DiskOp])> {
        self.files
            .iter()
            .filter(|(_, file)| !file.pending.is_empty())
            .map(|(name, file)| (name, file.pending.as_slice()))
    }

    /// Makes a write visible to reads.
    pub fn write(&mut self, name: &FileName, op: &DiskOp) {
        let file = match self.files.get_mut(name) {
            Some(file) => file,
            None => self.files.entry(name.clone()).or_default(),
        };
        let old_len = file.visible_len();
        file.write(op);
        self.used = self.used + file.visible_len() - old_len;
    }

    /// Makes a visible write pending. From now on, a crash may keep it.
    pub fn execute(&mut self, name: &FileName, op: DiskOp) {
        if let Some(file) = self.files.get_mut(name) {
            file.ahead = file.ahead.saturating_sub(1);
            file.pending.push(op);
        }
    }

    /// Makes a file's pending writes durable.
    pub fn sync(&mut self, name: &FileName) {
        if let Some(file) = self.files.get_mut(name) {
            file.sync();
            if file.is_gone() {
                self.files.remove(name);
            }
        }
    }

    /// Simulates a failed sync that the node retries. The pending writes never become durable, even
    /// though reads still see them and a later sync succeeds.
    pub fn lose_pending(&mut self, name: &FileName) {
        if let Some(file) = self.files.get_mut(name) {
            file.set_durable(file.copy_durable());
            file.pending.clear();
            // After the failed sync, a later sync must not mark the whole view as durable.
            file.ahead = file.ahead.saturating_add(1);
        }
    }

    /// Simulates a crash. For each file with pending writes, `keep` decides how much of them
    /// survives.
    pub fn crash(&mut self, mut keep: impl FnMut(&FileName, &[DiskOp]) -> Kept) {
        self.crash_with(&mut keep);
    }

    fn crash_with(&mut self, keep: &mut dyn FnMut(&FileName, &[DiskOp]) -> Kept) {
        self.used = 0;
        for (name, file) in &mut self.files {
            let kept = if file.pending.is_empty() {
                Kept::SYNCED
            } else {
                keep(name, &file.pending)
            };
            file.crash(kept);
            self.used += file.visible_len();
        }
        self.files.retain(|_, file| !file.is_gone());
    }

    /// Corrupts a file's durable contents, or returns false if it has none. Only call this while
    /// the node is down.
    pub fn damage(&mut self, name: &str, change: impl FnOnce(&mut Vec<u8>)) -> bool {
        self.damage_with(name, Box::new(change))
    }

    fn damage_with(&mut self, name: &str, change: Change<'_>) -> bool {
        let Some(file) = self.files.get_mut(name) else {
            return false;
        };
        let Some(mut content) = file.durable().map(<[u8]>::to_vec) else {
            return false;
        };

        self.used -= content.len() as u64;
        change(&mut content);
        self.used += content.len() as u64;
        file.durable = Durable::OfView(content.len());
        file.view = Some(Arc::new(content));
        true
    }

    /// Deletes all files, as if the machine had been replaced.
    pub fn erase(&mut self) {
        self.files.clear();
        self.used = 0;
    }
}

/// Returns the number of bytes that `op` writes.
pub(crate) fn size(op: &DiskOp) -> usize {
    match op {
        DiskOp::Append(bytes) | DiskOp::Replace(bytes) => bytes.len(),
        DiskOp::Truncate(_) | DiskOp::Remove => 0,
    }
}

#[cfg(test)]
mod tests;
