//! [`Files`]: the files of one partition, as its replica sees them.
//!
//! **How it works.** A change counts for reads at once, and reaches the operating system when its turn comes
//! ([`Files::write`]). Of a file on the disk, memory holds the end. All its bytes are there only while a handler needs them.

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

/// A replica's files that are never written, because each would take an fsync for each partition.
/// By `life`, it knows an answer to an earlier start, but here the answer comes from this process.
/// `synced` says that no crash loses a record, which [`super::is_intact`] knows for all partitions.
const UNWRITTEN: [&str; 2] = ["life", "synced"];

/// After so many appended bytes, the disk begins to write them. So when a segment is full and all wait for its sync, little is left.
const EARLY_SYNC_BYTES: u64 = 1 << 20;

/// A file or a folder that has to be synced, with its handle if it is open.
pub(super) type Unsynced = (PathBuf, Option<Arc<File>>);

/// The files of one partition.
#[derive(Default)]
pub(super) struct Files {
    /// Where they are; without it everything stays in memory.
    dir: Option<PathBuf>,
    files: BTreeMap<String, Content>,
    /// While the log is opened: no segment but the last one is listed.
    pub hides_sealed: bool,
    /// While a handler runs that needs no bytes of the segments: see [`super::reads`].
    pub hides_segments: bool,
    /// Files on the disk of which all bytes are in memory.
    loaded: RefCell<Vec<String>>,
    /// See [`Files::bytes_read`].
    bytes_read: Cell<u64>,
    /// See [`Files::damage`].
    read_failure: OnceCell<Result<String, ShellError>>,
    /// What a crash of the machine could undo: folders with a new or a vanished name.
    unsynced: Vec<PathBuf>,
    /// Bytes that were appended since the last sync.
    unsynced_bytes: u64,
}

impl Files {
    /// Where they are; `None` if they are in memory.
    pub fn dir(&self) -> Option<&Path> {
        self.dir.as_deref()
    }

    /// The length of a file; 0 if there is none.
    pub fn len(&self, file: &str) -> u64 {
        self.files.get(file).map_or(0, Content::len)
    }

    /// Writes a file that may get lost, at once.
    pub fn write_best_effort(&mut self, file: &str, bytes: &[u8]) {
        if fs::write(self.path(file), bytes).is_ok() {
            let now = Instant::now();
            let content = Content::stored(bytes.len() as u64, now, now);
            self.files.insert(file.to_owned(), content);
        }
    }

    /// A segment is about to change: deletes its summary.
    pub fn drop_summary(&mut self, segment: &str) {
        let file = Summary::file(segment);
        if self.files.remove(&file).is_some() {
            let _ = fs::remove_file(self.path(&file));
        }
    }

    /// The files of all segments but the last one, in order.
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

    /// At most `len` bytes of a file from `position` on; fewer at its end. Nothing else of it is read.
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

    /// A file that is there and cannot be opened is no damage. The process can have too many open files, for example, and the next
    /// start can serve the partition. So the server stops.
    fn open_to_read(&self, file: &str) -> io::Result<File> {
        let path = self.path(file);
        File::open(&path).inspect_err(|err| {
            if err.kind() != io::ErrorKind::NotFound {
                let _ = self
                    .read_failure
                    .set(Err(ShellError::Open(path, err.to_string())));
            }
        })
    }

    /// A segment is not as it was written: no batch begins at `position`.
    pub fn report_bad_batch(&self, file: &str, position: u64) {
        self.report_damage(file, &format!("no whole batch begins at byte {position}"));
    }

    fn report_damage(&self, file: &str, reason: &str) {
        if !file.ends_with(".log") {
            // It has no records. In place of a summary, the segment is read.
            return;
        }

        // The next start reads all of the segment.
        let _ = fs::remove_file(self.path(&Summary::file(file)));
        let reason = format!("{} is damaged: {reason}", self.path(file).display());
        let _ = self.read_failure.set(Ok(reason));
    }

    fn path(&self, file: &str) -> PathBuf {
        self.dir
            .as_ref()
            .map(|dir| dir.join(file))
            .unwrap_or_default()
    }

    /// All bytes of a file, which stay in memory until [`Files::forget`].
    fn load<'a>(&'a self, file: &str, content: &'a Content) -> &'a [u8] {
        content.get_or_load(|| {
            self.loaded.borrow_mut().push(file.to_owned());
            self.read_at(file, 0, u64::MAX).into_owned()
        })
    }

    /// Bytes that were read from the disk since the partition was opened.
    pub fn bytes_read(&self) -> u64 {
        self.bytes_read.get()
    }

    /// Whether a file is there.
    pub fn contains(&self, file: &str) -> bool {
        self.files.contains_key(file)
    }

    /// The length of a file as the operating system has it.
    pub fn len_on_disk(&self, file: &str) -> u64 {
        fs::metadata(self.path(file)).map_or(0, |metadata| metadata.len())
    }

    /// What a read has found to be damaged. What a handler has made of it is wrong. An error if a file could not be opened.
    pub fn damage(&self) -> Result<Option<String>, ShellError> {
        self.read_failure.get().cloned().transpose()
    }

    /// Whether a `sync` has a meaning.
    pub fn are_durable(&self) -> bool {
        self.dir.is_some()
    }

    /// How long ago a file was changed last.
    pub fn unchanged_for(&self, file: &str) -> Duration {
        self.files
            .get(file)
            .map_or(Duration::ZERO, |content| content.modified.elapsed())
    }

    /// How long ago a file was made.
    pub fn age(&self, file: &str) -> Duration {
        self.files
            .get(file)
            .map_or(Duration::ZERO, |content| content.created.elapsed())
    }

    /// Gives the memory back of files that can be read again.
    pub fn unload(&mut self) {
        let files = &mut self.files;
        let in_use = |file: &String| files.get_mut(file).is_some_and(|content| !content.unload());
        self.loaded.get_mut().retain(in_use);
    }

    /// A change's turn has come: hands it to the operating system.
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

    /// Whether the file that is appended to should be synced before anyone waits for it.
    pub fn take_early_sync(&mut self) -> bool {
        let is_due = self.unsynced_bytes >= EARLY_SYNC_BYTES;
        if is_due {
            self.unsynced_bytes = 0;
        }
        is_due
    }

    /// Temporary file, fsync, rename: a crash leaves the old content or the new one.
    fn replace(&mut self, file: &str, path: &Path, bytes: &[u8]) -> io::Result<()> {
        let mut name = path.as_os_str().to_os_string();
        name.push(TEMPORARY_SUFFIX);
        let temporary = PathBuf::from(name);
        let mut new = File::create(&temporary)?;
        new.write_all(bytes)?;
        new.sync_all()?;
        drop(new);

        // This closes the old file first, because not every file system of Windows replaces an open file.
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

    /// A name stands for another file, or for none.
    fn note_entry_changed(&mut self, file: &str, path: &Path) {
        if let Some(content) = self.files.get_mut(file) {
            content.handle = None;
        }
        self.unsynced.extend(path.parent().map(Path::to_path_buf));
    }

    fn cached_handle(&self, file: &str) -> Option<Arc<File>> {
        self.files.get(file)?.handle.clone()
    }

    /// The open file. Only the one that is appended to stays open.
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

    /// What has to be synced so that `file` is durable, with its name or its absence.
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
        let hides = self.hides_segments && file.ends_with(".log");
        let hidden = hides.then(|| content.placeholder()).flatten();
        hidden.or_else(|| Some(self.load(file, content)))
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
            // What the disk has already can be read up to the cut. After a crash, many partitions wait for theirs at once.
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
