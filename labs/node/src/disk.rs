//! File operations for handlers. Each write updates what the node reads back, and queues an effect
//! that the driver later applies to the real or simulated disk.

use crate::Node;
use crate::driver::{Deed, DiskOp, Effect, Env, FileName, record_origin};
use std::fmt;

/// The error from [`DiskRef::try_append`] when the disk is full. Nothing was written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DiskFull;

impl fmt::Display for DiskFull {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the disk is full: nothing was written; free up some space and try again")
    }
}
impl std::error::Error for DiskFull {}

/// A handle to a node's files, which you get from [`Ctx::disk`](crate::Ctx::disk).
///
/// Reads see a write immediately, but it's only durable after a [`sync`](DiskRef::sync). A crash
/// may keep any prefix of the writes since the file's last sync, plus a torn piece of the next
/// append.
pub struct DiskRef<'c, N: Node> {
    pub(crate) dir: &'c str,
    pub(crate) env: &'c mut dyn Env,
    pub(crate) effects: &'c mut Vec<Effect<N::Msg, N::Ret>>,
}

impl<N: Node> DiskRef<'_, N> {
    fn name(&self, file: &str) -> FileName {
        if self.dir.is_empty() {
            FileName::from(file)
        } else {
            FileName::from(format!("{}{file}", self.dir))
        }
    }

    /// Returns the names of all files, sorted. An embedded node only sees those under its own
    /// prefix.
    pub fn list(&self) -> Vec<String> {
        let prefix_len = self.dir.len();
        let files = self.env.list(self.dir);
        files
            .into_iter()
            .map(|f| f[prefix_len..].to_string())
            .collect()
    }

    /// Returns a file's length in bytes, or `None` if it doesn't exist.
    pub fn len(&self, file: &str) -> Option<u64> {
        self.env
            .read(&self.name(file))
            .map(|bytes| bytes.len() as u64)
    }

    /// Returns a file's contents, or `None` if it doesn't exist.
    pub fn read(&self, file: &str) -> Option<Vec<u8>> {
        self.env.read(&self.name(file)).map(<[u8]>::to_vec)
    }

    /// Reads up to `len` bytes, starting at `offset`. The result is shorter if the file ends first,
    /// and empty if the file doesn't exist.
    pub fn read_at(&self, file: &str, offset: u64, len: usize) -> Vec<u8> {
        let name = self.name(file);
        let content = self.env.read(&name).unwrap_or_default();
        let from =
            usize::try_from(offset).map_or(content.len(), |offset| offset.min(content.len()));
        let to = from.saturating_add(len).min(content.len());
        content[from..to].to_vec()
    }

    /// Appends `bytes` to a file, creating it if necessary. If the disk is full, the node stops
    /// when it reaches this effect.
    #[track_caller]
    pub fn append(&mut self, file: &str, bytes: impl AsRef<[u8]>) {
        self.write(file, DiskOp::Append(bytes.as_ref().into()));
    }

    /// Like [`DiskRef::append`], but returns an error on a full disk instead of stopping the node.
    /// A real server only checks its configured capacity, and still stops if the disk itself fills
    /// up.
    #[track_caller]
    pub fn try_append(&mut self, file: &str, bytes: impl AsRef<[u8]>) -> Result<(), DiskFull> {
        if bytes.as_ref().len() as u64 > self.env.free_bytes() {
            return Err(DiskFull);
        }
        self.append(file, bytes);
        Ok(())
    }

    /// Atomically replaces a file's contents. Until you sync the file, a crash may leave either the
    /// old or the new contents, but never a mixture. If the disk is full, the node stops.
    #[track_caller]
    pub fn replace(&mut self, file: &str, bytes: impl AsRef<[u8]>) {
        self.write(file, DiskOp::Replace(bytes.as_ref().into()));
    }

    /// Shortens a file to at most `len` bytes.
    #[track_caller]
    pub fn truncate(&mut self, file: &str, len: u64) {
        self.write(file, DiskOp::Truncate(len));
    }

    /// Deletes a file.
    #[track_caller]
    pub fn remove(&mut self, file: &str) {
        self.write(file, DiskOp::Remove);
    }

    /// Makes all earlier changes to `file` durable, including its removal.
    ///
    /// This call doesn't block. Instead, every later effect waits until the sync is done, even
    /// those of later handlers. For example, a message that you send after calling `sync` only
    /// leaves once the data is safe. Handlers keep running in the meantime.
    #[track_caller]
    pub fn sync(&mut self, file: &str) {
        let file = self.name(file);
        record_origin(self.env, Deed::Sync);
        self.effects.push(Effect::Sync { file });
    }

    #[track_caller]
    fn write(&mut self, file: &str, op: DiskOp) {
        let needed_bytes = match &op {
            DiskOp::Append(bytes) | DiskOp::Replace(bytes) => bytes.len() as u64,
            DiskOp::Truncate(_) | DiskOp::Remove => 0,
        };
        let file = self.name(file);
        let fits = needed_bytes <= self.env.free_bytes();
        if fits {
            self.env.apply(&file, &op);
        }
        record_origin(self.env, Deed::Write);
        self.effects.push(Effect::Disk { file, op, fits });
    }
}
