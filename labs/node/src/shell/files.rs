//! Applies batches of writes and syncs to the real files in a data directory.
//!
//! To save system calls, consecutive appends to a file become one write, and a sync is put off for
//! as long as the following steps only append to or replace the same file. So the batch
//! `append, sync, append, sync` on one log costs one write and one fsync.

use super::{FolderLock, ShellError, folder};
use crate::driver::{DiskOp, FileName};
use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The suffix of a temporary file that will be renamed over the real one.
pub(super) const TEMP_SUFFIX: &str = ".new~";

/// One operation in a batch.
pub(super) enum Step {
    Write(FileName, DiskOp),
    Sync(FileName),
}

impl Step {
    /// Returns the number of bytes that this step writes.
    pub fn len(&self) -> usize {
        match self {
            Step::Write(_, DiskOp::Append(bytes) | DiskOp::Replace(bytes)) => bytes.len(),
            _ => 0,
        }
    }
}

/// Owns the open files. It blocks, so it's moved to a blocking thread for each batch.
pub(super) struct Writer {
    dir: PathBuf,
    /// The files that are open for appending.
    open: BTreeMap<FileName, File>,
    /// The new contents of replaced files, or `None` for removed ones. These changes stay in memory
    /// until the file is synced.
    replaced: BTreeMap<FileName, Option<Vec<u8>>>,
    /// Consecutive appends to one file that haven't been passed to the kernel yet.
    appended: Option<(FileName, Vec<u8>)>,
    /// The files whose sync was requested but hasn't run yet.
    pending_syncs: Vec<FileName>,
    /// The directories that gained or lost an entry, which isn't durable until they're synced.
    dirty_dirs: Vec<PathBuf>,
    fsyncs: u64,
    _lock: FolderLock,
}

impl Writer {
    /// Creates a writer that holds `lock` until it's dropped.
    pub fn new(dir: &Path, lock: FolderLock) -> Self {
        Writer {
            dir: dir.to_path_buf(),
            open: BTreeMap::new(),
            replaced: BTreeMap::new(),
            appended: None,
            pending_syncs: Vec::new(),
            dirty_dirs: Vec::new(),
            fsyncs: 0,
            _lock: lock,
        }
    }

    /// Runs `steps`, including all of their syncs, and returns the number of file syncs it took.
    pub fn write_batch(&mut self, steps: Vec<Step>) -> Result<u64, ShellError> {
        let before = self.fsyncs;
        for step in steps {
            match step {
                Step::Write(file, op) => {
                    let can_share_sync = matches!(op, DiskOp::Append(_) | DiskOp::Replace(_));
                    // Another file's write must not become durable before a sync that it follows.
                    if self
                        .pending_syncs
                        .iter()
                        .any(|pending| !can_share_sync || *pending != file)
                    {
                        self.run_syncs()?;
                    }
                    self.write(file, op)?;
                }
                Step::Sync(file) => {
                    if !self.pending_syncs.contains(&file) {
                        self.pending_syncs.push(file);
                    }
                }
            }
        }

        self.run_syncs()?;
        self.flush_appends()?;
        Ok(self.fsyncs - before)
    }

    fn write(&mut self, file: FileName, op: DiskOp) -> Result<(), ShellError> {
        if let Some(content) = self.replaced.get_mut(&file) {
            let mut shared = content.take().map(Arc::new);
            op.apply(&mut shared);
            *content = shared.map(Arc::unwrap_or_clone);
            return Ok(());
        }

        match op {
            DiskOp::Append(bytes) => {
                if self
                    .appended
                    .as_ref()
                    .is_some_and(|(name, _)| *name != file)
                {
                    self.flush_appends()?;
                }
                let (_, buffer) = self.appended.get_or_insert_with(|| (file, Vec::new()));
                buffer.extend_from_slice(&bytes);
                Ok(())
            }
            DiskOp::Replace(bytes) => {
                self.replaced.insert(file, Some(bytes.to_vec()));
                Ok(())
            }
            DiskOp::Remove => {
                self.replaced.insert(file, None);
                Ok(())
            }
            DiskOp::Truncate(len) => {
                self.flush_appends()?;
                let path = self.path(&file);
                self.truncate(&file, &path, len)
                    .map_err(|err| disk_error(path, &err))
            }
        }
    }

    /// Shortens a file to `len` bytes. Unlike a plain `set_len`, this never extends it. A missing
    /// file stays missing.
    fn truncate(&mut self, file: &FileName, path: &Path, len: u64) -> io::Result<()> {
        if !path.exists() {
            return Ok(());
        }
        if len < self.file(file)?.metadata()?.len() {
            // Windows can't truncate a file through an append-only handle.
            OpenOptions::new().write(true).open(path)?.set_len(len)?;
        }
        Ok(())
    }

    /// Hands buffered appends to the kernel.
    fn flush_appends(&mut self) -> Result<(), ShellError> {
        let Some((file, buffer)) = self.appended.take() else {
            return Ok(());
        };
        let path = self.path(&file);
        self.file(&file)
            .and_then(|mut handle| handle.write_all(&buffer))
            .map_err(|err| disk_error(path, &err))
    }

    /// Runs the pending syncs in the order they were requested.
    fn run_syncs(&mut self) -> Result<(), ShellError> {
        self.flush_appends()?;
        for file in std::mem::take(&mut self.pending_syncs) {
            let path = self.path(&file);
            let result = match self.replaced.remove(&file) {
                Some(Some(content)) => self.replace_atomically(&file, &path, &content),
                Some(None) => self.remove(&file, &path),
                None => self.sync_appended(&file),
            };
            result.map_err(|err| disk_error(path, &err))?;

            for dir in std::mem::take(&mut self.dirty_dirs) {
                folder::sync_path(&dir).map_err(|err| disk_error(dir, &err))?;
            }
            self.fsyncs += 1;
        }
        Ok(())
    }

    fn sync_appended(&mut self, file: &FileName) -> io::Result<()> {
        // Sync the file even if we haven't written to it. A process that was killed may have left
        // writes that are only in the page cache.
        match self.open.get(file) {
            Some(open) => open.sync_data(),
            None if self.path(file).exists() => self.file(file)?.sync_data(),
            None => Ok(()),
        }
    }

    /// Writes and syncs a temporary file, and renames it to `path`. A crash leaves either the old
    /// contents or the new ones.
    fn replace_atomically(
        &mut self,
        file: &FileName,
        path: &Path,
        content: &[u8],
    ) -> io::Result<()> {
        let mut name = path.as_os_str().to_os_string();
        name.push(TEMP_SUFFIX);
        let temporary = PathBuf::from(name);

        self.create_parent(path)?;
        let mut new = File::create(&temporary)?;
        new.write_all(content)?;
        new.sync_all()?;
        drop(new);

        // Close the old file, or later appends would go to it and be lost. Besides, some Windows
        // file systems can't replace an open file.
        self.open.remove(file);
        fs::rename(&temporary, path)?;
        self.mark_parent_dirty(path);
        Ok(())
    }

    fn remove(&mut self, file: &FileName, path: &Path) -> io::Result<()> {
        self.open.remove(file);
        // If the file never reached the disk, its directory may not exist.
        if path.parent().is_some_and(Path::is_dir) {
            self.mark_parent_dirty(path);
        }
        match fs::remove_file(path) {
            Err(err) if err.kind() == io::ErrorKind::NotFound => Ok(()),
            result => result,
        }
    }

    /// Returns the handle for appending to `file`, which is opened or created on first use.
    fn file(&mut self, file: &FileName) -> io::Result<&File> {
        if !self.open.contains_key(file) {
            let path = self.path(file);
            if !path.exists() {
                self.create_parent(&path)?;
                self.mark_parent_dirty(&path);
            }
            let open = OpenOptions::new().append(true).create(true).open(&path)?;
            self.open.insert(file.clone(), open);
        }
        Ok(&self.open[file])
    }

    fn create_parent(&mut self, path: &Path) -> io::Result<()> {
        let dir = path.parent().unwrap_or(&self.dir);
        for changed in folder::create_all(dir)? {
            self.mark_dirty(changed);
        }
        Ok(())
    }

    fn mark_parent_dirty(&mut self, path: &Path) {
        self.mark_dirty(path.parent().unwrap_or(&self.dir).to_path_buf());
    }

    fn mark_dirty(&mut self, dir: PathBuf) {
        if !self.dirty_dirs.contains(&dir) {
            self.dirty_dirs.push(dir);
        }
    }

    fn path(&self, file: &str) -> PathBuf {
        self.dir.join(file)
    }
}

fn disk_error(path: PathBuf, err: &io::Error) -> ShellError {
    match err.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => ShellError::DiskFull(path),
        _ => ShellError::Disk(path, err.to_string()),
    }
}

#[cfg(test)]
mod tests;
