//! One partition's files, which its replica uses through the [`Env`] trait.
//!
//! A change happens in two steps. [`Env::apply`] makes it visible to reads while the handler runs,
//! and [`Files::write`] passes it to the operating system once no sync is holding it up. We keep
//! the tail of each file in memory, and only load all of it while a handler needs it.
//!
//! `Env` has no way to report a failed read. We remember the failure instead, so check
//! [`Files::damage`] after running a handler. The segments, which hold the records, end in `.log`.

mod folder;

use super::content::Content;
use super::disk::{disk_error, truncate};
use dist_message_log::Summary;
use folder::TEMPORARY_SUFFIX;
use node::driver::{DiskOp, Env, FileName};
use node::shell::ShellError;
use std::borrow::Cow;
use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// The replica's files that we never write, because each would cost an fsync per partition.
///
/// A replica uses `life` to recognize a response meant for an earlier run, but here that response
/// comes from the same process. `synced` says that a crash can't lose records, which
/// [`super::is_intact`] already tracks for all partitions.
const UNWRITTEN: [&str; 2] = ["life", "synced"];

/// We start a background sync after this many appended bytes. That leaves little to do when a
/// segment fills up and everyone has to wait for its sync.
const EARLY_SYNC_BYTES: u64 = 1 << 20;

/// A file or directory that has to be synced, with its handle if it's open.
pub(super) type Unsynced = (PathBuf, Option<Arc<File>>);

enum ReadFailure {
    /// A segment is damaged in this way, which takes the partition offline.
    Damage(String),
    /// A file couldn't be opened, which stops the server.
    Fatal(ShellError),
}

#[derive(Default)]
pub(super) struct Files {
    /// The partition's directory, or `None` to keep everything in memory.
    dir: Option<PathBuf>,
    files: BTreeMap<String, Content>,
    /// Set while the replica boots, so that [`Env::list`] omits all segments but the last.
    pub hides_sealed: bool,
    /// Set while a handler runs that doesn't need the segments' contents. See [`super::reads`].
    pub hides_segments: bool,
    /// The files on disk that are also entirely in memory.
    loaded: RefCell<Vec<String>>,
    bytes_read: Cell<u64>,
    /// The first failed read.
    read_failure: OnceCell<ReadFailure>,
    /// Extra paths for the next sync, mostly directories whose entries have changed.
    unsynced: Vec<PathBuf>,
    /// The number of bytes appended since the last sync.
    unsynced_bytes: u64,
}

impl Files {
    pub fn dir(&self) -> Option<&Path> {
        self.dir.as_deref()
    }

    /// Returns the length of a file including pending changes, or 0 if it doesn't exist.
    pub fn len(&self, file: &str) -> u64 {
        self.files.get(file).map_or(0, Content::len)
    }

    /// Immediately writes a file that we can afford to lose. It isn't synced, and errors are
    /// ignored.
    pub fn write_best_effort(&mut self, file: &str, bytes: &[u8]) {
        if fs::write(self.path(file), bytes).is_ok() {
            let now = Instant::now();
            let content = Content::stored(bytes.len() as u64, now, now);
            self.files.insert(file.to_owned(), content);
        }
    }

    /// Deletes the summary of a segment, if it has one.
    pub fn drop_summary(&mut self, segment: &str) {
        let file = Summary::file(segment);
        if self.files.remove(&file).is_some() {
            let _ = fs::remove_file(self.path(&file));
        }
    }

    /// Returns the names of all segments but the last, in order.
    pub fn sealed_segments(&self) -> Vec<String> {
        let mut sealed: Vec<String> = self
            .files
            .keys()
            .filter(|name| name.ends_with(".log"))
            .cloned()
            .collect();
        sealed.pop();
        sealed
    }

    /// Reads `len` bytes at `position`, or fewer at the end of the file, without loading the rest.
    /// The result is empty if the read fails.
    pub fn read_at(&self, file: &str, position: u64, len: u64) -> Cow<'_, [u8]> {
        let Some(content) = self.files.get(file) else {
            return Cow::default();
        };
        let read = content.read_at(|| self.open_to_read(file), position, len);
        let (bytes, from_disk) = read.unwrap_or_else(|err| {
            self.report_damage(file, &err.to_string());
            Default::default()
        });
        self.bytes_read.set(self.bytes_read.get() + from_disk);
        bytes
    }

    /// Opens a file, and records a fatal error if it exists but can't be opened. That doesn't count
    /// as damage: we may have run out of file handles, and a restart could serve the partition
    /// again.
    fn open_to_read(&self, file: &str) -> io::Result<File> {
        let path = self.path(file);
        File::open(&path).inspect_err(|err| {
            if err.kind() != io::ErrorKind::NotFound {
                let fatal = ShellError::Open(path, err.to_string());
                let _ = self.read_failure.set(ReadFailure::Fatal(fatal));
            }
        })
    }

    /// Marks a segment as damaged, because there's no batch at `position`.
    pub fn report_bad_batch(&self, file: &str, position: u64) {
        self.report_damage(file, &format!("no whole batch begins at byte {position}"));
    }

    fn report_damage(&self, file: &str, reason: &str) {
        if !file.ends_with(".log") {
            // Other files don't hold records. Without a summary, we read the segment instead.
            return;
        }

        // Make the next start read the entire segment.
        let _ = fs::remove_file(self.path(&Summary::file(file)));
        let reason = format!("{} is damaged: {reason}", self.path(file).display());
        let _ = self.read_failure.set(ReadFailure::Damage(reason));
    }

    fn path(&self, file: &str) -> PathBuf {
        self.dir
            .as_ref()
            .map(|dir| dir.join(file))
            .unwrap_or_default()
    }

    /// Returns an entire file, which stays in memory until [`Files::unload`].
    fn load<'a>(&'a self, file: &str, content: &'a Content) -> &'a [u8] {
        content.get_or_load(|| {
            self.loaded.borrow_mut().push(file.to_owned());
            self.read_at(file, 0, u64::MAX).into_owned()
        })
    }

    /// Returns how many bytes have been read from disk since the partition was opened.
    pub fn bytes_read(&self) -> u64 {
        self.bytes_read.get()
    }

    pub fn contains(&self, file: &str) -> bool {
        self.files.contains_key(file)
    }

    /// Returns the length of a file without its pending changes.
    pub fn len_on_disk(&self, file: &str) -> u64 {
        fs::metadata(self.path(file)).map_or(0, |metadata| metadata.len())
    }

    /// Describes the damage that a read has found, if any. In that case, the handler's output can't
    /// be trusted. Fails if a file couldn't be opened.
    pub fn damage(&self) -> Result<Option<String>, ShellError> {
        match self.read_failure.get() {
            None => Ok(None),
            Some(ReadFailure::Damage(reason)) => Ok(Some(reason.clone())),
            Some(ReadFailure::Fatal(err)) => Err(err.clone()),
        }
    }

    /// Returns false if the files are only in memory, so there's nothing to sync.
    pub fn are_durable(&self) -> bool {
        self.dir.is_some()
    }

    /// Returns how long ago a file was last modified.
    pub fn unchanged_for(&self, file: &str) -> Duration {
        self.files
            .get(file)
            .map_or(Duration::ZERO, |content| content.modified.elapsed())
    }

    /// Returns how long ago a file was created.
    pub fn age(&self, file: &str) -> Duration {
        self.files
            .get(file)
            .map_or(Duration::ZERO, |content| content.created.elapsed())
    }

    /// Frees the loaded files that can be read from disk again.
    pub fn unload(&mut self) {
        let files = &mut self.files;
        let in_use = |file: &String| files.get_mut(file).is_some_and(|content| !content.unload());
        self.loaded.get_mut().retain(in_use);
    }

    /// Passes a change to the operating system. It must have gone through [`Env::apply`] first.
    pub fn write(&mut self, file: &FileName, op: &DiskOp) -> Result<(), ShellError> {
        if self.dir.is_none() {
            return Ok(());
        }
        if UNWRITTEN.contains(&&**file) {
            self.files.remove(&**file);
            return Ok(());
        }

        if matches!(op, DiskOp::Truncate(_) | DiskOp::Remove) && file.ends_with(".log") {
            self.drop_summary(file);
        }
        let result = match op {
            DiskOp::Append(bytes) => self.append(file, bytes),
            DiskOp::Replace(bytes) => self.replace(file, &self.path(file), bytes),
            DiskOp::Truncate(len) => truncate(&self.path(file), *len),
            DiskOp::Remove => self.remove(file, &self.path(file)),
        };
        result.map_err(|err| disk_error(self.path(file), &err))?;

        let content = self.files.get_mut(&**file);
        if content.is_some_and(|content| !content.mark_written(op)) {
            self.files.remove(&**file);
        }
        Ok(())
    }

    fn append(&mut self, file: &str, bytes: &[u8]) -> io::Result<()> {
        let handle = self.open_to_append(file)?;
        self.unsynced_bytes += bytes.len() as u64;
        (&*handle).write_all(bytes)
    }

    /// Returns true if a background sync is due, and then resets the count. See
    /// [`EARLY_SYNC_BYTES`].
    pub fn take_early_sync(&mut self) -> bool {
        let is_due = self.unsynced_bytes >= EARLY_SYNC_BYTES;
        if is_due {
            self.unsynced_bytes = 0;
        }
        is_due
    }

    /// Replaces a file atomically, so that a crash leaves either the old or the new contents.
    fn replace(&mut self, file: &str, path: &Path, bytes: &[u8]) -> io::Result<()> {
        let mut name = path.as_os_str().to_os_string();
        name.push(TEMPORARY_SUFFIX);
        let temporary = PathBuf::from(name);
        let mut new = File::create(&temporary)?;
        new.write_all(bytes)?;
        new.sync_all()?;
        drop(new);

        // This closes the old file first, because some Windows file systems can't replace an open
        // file.
        self.note_entry_changed(file, path);
        fs::rename(&temporary, path)
    }

    fn remove(&mut self, file: &str, path: &Path) -> io::Result<()> {
        self.note_entry_changed(file, path);
        match fs::remove_file(path) {
            Err(err) if err.kind() != io::ErrorKind::NotFound => Err(err),
            _ => Ok(()),
        }
    }

    /// Prepares for `file` to be created, replaced or removed: closes it, and adds its directory to
    /// the next sync.
    fn note_entry_changed(&mut self, file: &str, path: &Path) {
        if let Some(content) = self.files.get_mut(file) {
            content.handle = None;
        }
        self.unsynced.extend(path.parent().map(Path::to_path_buf));
    }

    fn cached_handle(&self, file: &str) -> Option<Arc<File>> {
        self.files.get(file)?.handle.clone()
    }

    /// Returns a handle for appending to `file`. Opening it closes the partition's other files.
    fn open_to_append(&mut self, file: &str) -> io::Result<Arc<File>> {
        if let Some(handle) = self.cached_handle(file) {
            return Ok(handle);
        }

        let path = self.path(file);
        if !path.exists() {
            self.note_entry_changed(file, &path);
        }
        let handle = Arc::new(
            OpenOptions::new()
                .read(true)
                .append(true)
                .create(true)
                .open(path)?,
        );

        for (name, content) in &mut self.files {
            if name == file {
                content.handle = Some(Arc::clone(&handle));
            } else {
                content.close();
            }
        }
        Ok(handle)
    }

    /// Returns the paths that the caller has to sync to make `file`, or its removal, durable.
    pub fn take_syncs(&mut self, file: &str) -> Vec<Unsynced> {
        let Some(dir) = &self.dir else {
            return Vec::new();
        };
        self.unsynced_bytes = 0;
        let mut syncs = vec![(dir.join(file), self.cached_handle(file))];
        self.unsynced.sort();
        self.unsynced.dedup();
        syncs.extend(self.unsynced.drain(..).map(|dir| (dir, None)));
        syncs
    }
}

impl Env for Files {
    fn read(&self, file: &str) -> Option<&[u8]> {
        let content = self.files.get(file).filter(|content| content.exists)?;
        if self.hides_segments
            && file.ends_with(".log")
            && let Some(placeholder) = content.placeholder()
        {
            return Some(placeholder);
        }
        Some(self.load(file, content))
    }

    fn list(&self, prefix: &str) -> Vec<String> {
        let hidden = if self.hides_sealed {
            self.sealed_segments()
        } else {
            Vec::new()
        };
        self.files
            .iter()
            .filter(|(_, content)| content.exists)
            .map(|(name, _)| name)
            .filter(|name| hidden.binary_search(name).is_err() && name.starts_with(prefix))
            .cloned()
            .collect()
    }

    fn free_bytes(&self) -> u64 {
        u64::MAX
    }

    fn apply(&mut self, file: &FileName, op: &DiskOp) {
        let on_disk = self.dir.is_some();
        if matches!(op, DiskOp::Truncate(_))
            && let Some(content) = self.files.get_mut(&**file)
        {
            // If nothing is pending, the disk has everything up to the cut, so we don't keep the
            // file in memory. After a crash, many partitions are waiting to truncate at the same
            // time.
            let is_written = on_disk && content.unload();
            if !is_written {
                self.load(file, &self.files[&**file]);
            }
        }

        let content = self
            .files
            .entry(file.to_string())
            .or_insert_with(|| Content::absent(on_disk));
        content.apply(op);
        if !on_disk && !content.exists {
            self.files.remove(&**file);
        } else if on_disk && matches!(op, DiskOp::Replace(_) | DiskOp::Remove) {
            self.loaded.get_mut().push(file.to_string());
        }
    }

    fn choose(&mut self, _: u32) -> u32 {
        0
    }

    fn within(&mut self, range: Range<Duration>) -> Duration {
        range.start
    }
}

#[cfg(test)]
mod tests;
