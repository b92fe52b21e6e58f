//! [`Files`]: the files of one partition, as its replica sees them.
//!
//! **How it works.** A change counts for reads at once, and reaches the operating system when its turn comes
//! ([`Files::write`]). Of a file on the disk, memory holds the end. All its bytes are there only while a handler needs them.

mod folder;

use super::content::Content;
use super::disk::{failed, shorten};
use dist_message_log::Summary;
use folder::TEMPORARY;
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
const EARLY: u64 = 1 << 20;

/// A file or a folder that has to be synced, with its handle if it is open.
pub(super) type Unsynced = (PathBuf, Option<Arc<File>>);

/// The files of one partition.
#[derive(Default)]
pub(super) struct Files {
    /// Where they are; without it everything stays in memory.
    folder: Option<PathBuf>,
    files: BTreeMap<String, Content>,
    /// While the log is opened: no segment but the last one is listed.
    pub last_only: bool,
    /// While a handler runs that needs no bytes of the segments: see [`super::reads`].
    pub hides_segments: bool,
    /// Files on the disk of which all bytes are in memory.
    loaded: RefCell<Vec<String>>,
    /// See [`Files::bytes_read`].
    read: Cell<u64>,
    /// See [`Files::damage`].
    failed: OnceCell<Result<String, ShellError>>,
    /// What a crash of the machine could undo: folders with a new or a vanished name.
    unsynced: Vec<PathBuf>,
    /// Bytes that were appended since the last sync.
    unforced: u64,
}

impl Files {
    /// Where they are; `None` if they are in memory.
    pub fn folder(&self) -> Option<&Path> {
        self.folder.as_deref()
    }

    /// The length of a file; 0 if there is none.
    pub fn len(&self, file: &str) -> u64 {
        self.files.get(file).map_or(0, Content::len)
    }

    /// Writes a file that may get lost, at once.
    pub fn put(&mut self, file: &str, bytes: &[u8]) {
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
            let _gone = fs::remove_file(self.path(&file));
        }
    }

    /// The files of all segments but the last one, in order.
    pub fn sealed(&self) -> Vec<String> {
        let segments = self.files.keys().filter(|name| name.ends_with(".log"));
        let mut sealed: Vec<String> = segments.cloned().collect();
        sealed.pop();
        sealed
    }

    /// At most `len` bytes of a file from `position` on; fewer at its end. Nothing else of it is read.
    pub fn read_at(&self, file: &str, position: u64, len: u64) -> Cow<'_, [u8]> {
        let Some(content) = self.files.get(file) else {
            return Cow::default();
        };
        let read = content.read_at(|| self.open_to_read(file), position, len);
        let (bytes, from_disk) = read.unwrap_or_else(|why| {
            self.cannot_read(file, &why.to_string());
            Default::default()
        });
        self.read.set(self.read.get() + from_disk);
        bytes
    }

    /// A file that is there and cannot be opened is no damage. The process can have too many open files, for example, and the next
    /// start can serve the partition. So the server stops.
    fn open_to_read(&self, file: &str) -> io::Result<File> {
        let path = self.path(file);
        File::open(&path).inspect_err(|why| {
            if why.kind() != io::ErrorKind::NotFound {
                let _first = self
                    .failed
                    .set(Err(ShellError::Open(path, why.to_string())));
            }
        })
    }

    /// A segment is not as it was written: no batch begins at `position`.
    pub fn damaged(&self, file: &str, position: u64) {
        self.cannot_read(file, &format!("no whole batch begins at byte {position}"));
    }

    fn cannot_read(&self, file: &str, why: &str) {
        if !file.ends_with(".log") {
            // It has no records. In place of a summary, the segment is read.
            return;
        }
        // The next start reads all of the segment.
        let _none = fs::remove_file(self.path(&Summary::file(file)));
        let why = format!("{} is damaged: {why}", self.path(file).display());
        let _first = self.failed.set(Ok(why));
    }

    fn path(&self, file: &str) -> PathBuf {
        let folder = self.folder.as_ref();
        folder.map(|folder| folder.join(file)).unwrap_or_default()
    }

    /// All bytes of a file, which stay in memory until [`Files::forget`].
    fn all<'a>(&'a self, file: &str, content: &'a Content) -> &'a [u8] {
        content.all(|| {
            self.loaded.borrow_mut().push(file.to_owned());
            self.read_at(file, 0, u64::MAX).into_owned()
        })
    }

    /// Bytes that were read from the disk since the partition was opened.
    pub fn bytes_read(&self) -> u64 {
        self.read.get()
    }

    /// Whether a file is there.
    pub fn has(&self, file: &str) -> bool {
        self.files.contains_key(file)
    }

    /// The length of a file as the operating system has it.
    pub fn written(&self, file: &str) -> u64 {
        fs::metadata(self.path(file)).map_or(0, |about| about.len())
    }

    /// What a read has found to be damaged. What a handler has made of it is wrong. An error if a file could not be opened.
    pub fn damage(&self) -> Result<Option<String>, ShellError> {
        self.failed.get().cloned().transpose()
    }

    /// Whether a `sync` has a meaning.
    pub fn are_durable(&self) -> bool {
        self.folder.is_some()
    }

    /// How long ago a file was changed last.
    pub fn unchanged_for(&self, file: &str) -> Duration {
        let content = self.files.get(file);
        content.map_or(Duration::ZERO, |content| content.changed.elapsed())
    }

    /// How long ago a file was made.
    pub fn age(&self, file: &str) -> Duration {
        let content = self.files.get(file);
        content.map_or(Duration::ZERO, |content| content.born.elapsed())
    }

    /// Gives the memory back of files that can be read again.
    pub fn forget(&mut self) {
        let files = &mut self.files;
        let in_use = |file: &String| files.get_mut(file).is_some_and(|content| !content.forget());
        self.loaded.get_mut().retain(in_use);
    }

    /// A change's turn has come: hands it to the operating system.
    pub fn write(&mut self, file: &FileName, op: &DiskOp) -> Result<(), ShellError> {
        if self.folder.is_none() {
            return Ok(());
        }
        if UNWRITTEN.contains(&&**file) {
            self.files.remove(&**file);
            return Ok(());
        }
        if matches!(op, DiskOp::Truncate(_) | DiskOp::Remove) && file.ends_with(".log") {
            self.drop_summary(file);
        }
        let done = match op {
            DiskOp::Append(bytes) => self.append(file, bytes),
            DiskOp::Replace(bytes) => self.replace(file, &self.path(file), bytes),
            DiskOp::Truncate(len) => shorten(&self.path(file), *len),
            DiskOp::Remove => self.remove(file, &self.path(file)),
        };
        done.map_err(|why| failed(self.path(file), &why))?;
        let content = self.files.get_mut(&**file);
        if content.is_some_and(|content| !content.written(op)) {
            self.files.remove(&**file);
        }
        Ok(())
    }

    fn append(&mut self, file: &str, bytes: &[u8]) -> io::Result<()> {
        let handle = self.handle(file)?;
        self.unforced += bytes.len() as u64;
        (&*handle).write_all(bytes)
    }

    /// Whether the file that is appended to should be synced before anyone waits for it.
    pub fn wants_sync(&mut self) -> bool {
        let wants = self.unforced >= EARLY;
        if wants {
            self.unforced = 0;
        }
        wants
    }

    /// Temporary file, fsync, rename: a crash leaves the old content or the new one.
    fn replace(&mut self, file: &str, path: &Path, bytes: &[u8]) -> io::Result<()> {
        let mut name = path.as_os_str().to_os_string();
        name.push(TEMPORARY);
        let temporary = PathBuf::from(name);
        let mut new = File::create(&temporary)?;
        new.write_all(bytes)?;
        new.sync_all()?;
        drop(new);
        // This closes the old file first, because not every file system of Windows replaces an open file.
        self.renamed(file, path);
        fs::rename(&temporary, path)
    }

    fn remove(&mut self, file: &str, path: &Path) -> io::Result<()> {
        self.renamed(file, path);
        match fs::remove_file(path) {
            Err(why) if why.kind() != io::ErrorKind::NotFound => Err(why),
            _ => Ok(()),
        }
    }

    /// A name stands for another file, or for none.
    fn renamed(&mut self, file: &str, path: &Path) {
        if let Some(content) = self.files.get_mut(file) {
            content.open = None;
        }
        self.unsynced.extend(path.parent().map(Path::to_path_buf));
    }

    fn opened(&self, file: &str) -> Option<Arc<File>> {
        self.files.get(file)?.open.clone()
    }

    /// The open file. Only the one that is appended to stays open.
    fn handle(&mut self, file: &str) -> io::Result<Arc<File>> {
        if let Some(open) = self.opened(file) {
            return Ok(open);
        }
        let path = self.path(file);
        if !path.exists() {
            self.renamed(file, &path);
        }
        let mut options = OpenOptions::new();
        let open = options.read(true).append(true).create(true).open(path)?;
        let open = Arc::new(open);
        for (name, content) in &mut self.files {
            match name == file {
                true => content.open = Some(Arc::clone(&open)),
                false => content.close(),
            }
        }
        Ok(open)
    }

    /// What has to be synced so that `file` is durable, with its name or its absence.
    pub fn take_syncs(&mut self, file: &str) -> Vec<Unsynced> {
        let Some(folder) = &self.folder else {
            return Vec::new();
        };
        self.unforced = 0;
        let mut wanted = vec![(folder.join(file), self.opened(file))];
        self.unsynced.sort();
        self.unsynced.dedup();
        wanted.extend(self.unsynced.drain(..).map(|folder| (folder, None)));
        wanted
    }
}

impl Env for Files {
    fn read(&self, file: &str) -> Option<&[u8]> {
        let content = self.files.get(file).filter(|content| content.present)?;
        let hides = self.hides_segments && file.ends_with(".log");
        let hidden = hides.then(|| content.hidden()).flatten();
        hidden.or_else(|| Some(self.all(file, content)))
    }

    fn list(&self, prefix: &str) -> Vec<String> {
        let hidden = match self.last_only {
            true => self.sealed(),
            false => Vec::new(),
        };
        let present = self.files.iter().filter(|(_, content)| content.present);
        let listed = present.map(|(name, _)| name).filter(|name| {
            let seen = hidden.binary_search(name).is_err();
            seen && name.starts_with(prefix)
        });
        listed.cloned().collect()
    }

    fn free_bytes(&self) -> u64 {
        u64::MAX
    }

    fn apply(&mut self, file: &FileName, op: &DiskOp) {
        let on_disk = self.folder.is_some();
        if let (DiskOp::Truncate(_), Some(content)) = (op, self.files.get_mut(&**file)) {
            // What the disk has already can be read up to the cut. After a crash, many partitions wait for theirs at once.
            let is_written = on_disk && content.forget();
            if !is_written {
                self.all(file, &self.files[&**file]);
            }
        }
        let known = self.files.entry(file.to_string());
        let content = known.or_insert_with(|| Content::absent(on_disk));
        content.apply(op);
        if !on_disk && !content.present {
            self.files.remove(&**file);
        } else if on_disk && matches!(op, DiskOp::Replace(_) | DiskOp::Remove) {
            self.loaded.get_mut().push(file.to_string());
        }
    }

    fn choose(&mut self, _: u32) -> u32 {
        0
    }
    fn within(&mut self, within: Range<Duration>) -> Duration {
        within.start
    }
}

#[cfg(test)]
mod tests;
