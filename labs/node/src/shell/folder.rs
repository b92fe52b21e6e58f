//! Creates, locks and reads a node's data directory.
//!
//! Everything that's read here is also synced. A process that was killed can leave writes that are
//! only in the page cache. The restarted node acts on what it reads, so a later power failure must
//! not take that data away.

use super::ShellError;
use super::files::{TEMP_SUFFIX, Writer};
use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{MAIN_SEPARATOR, Path, PathBuf};

/// A process keeps this file locked while it uses the directory.
const LOCK_FILE: &str = "lock~";
/// File systems such as ext4 keep this directory at the top of a volume, where only root can read
/// it.
const LOST_AND_FOUND: &str = "lost+found";

/// Keeps other processes out of a data directory until it's dropped.
#[derive(Debug)]
pub struct FolderLock(File);

impl FolderLock {
    /// Locks a directory, which must already exist.
    ///
    /// # Errors
    /// Returns [`ShellError::InUse`] if it's already locked.
    pub fn take(data_dir: &Path) -> Result<FolderLock, ShellError> {
        let path = data_dir.join(LOCK_FILE);
        let open_error = |err: io::Error| ShellError::Open(path.clone(), err.to_string());
        let file = File::create(&path).map_err(open_error)?;
        match file.try_lock() {
            Ok(()) => Ok(FolderLock(file)),
            Err(TryLockError::WouldBlock) => Err(ShellError::InUse(data_dir.to_path_buf())),
            Err(TryLockError::Error(err)) => Err(open_error(err)),
        }
    }
}

impl Drop for FolderLock {
    /// Closing the file isn't enough. If another thread is spawning a process, the child shares the
    /// file until its `exec`, and would keep it locked.
    fn drop(&mut self) {
        if let Err(err) = self.0.unlock() {
            eprintln!(
                "a data directory stays locked until its file `{LOCK_FILE}` is closed: {err}"
            );
        }
    }
}

/// Creates `dir` and its missing parents. Returns the directories that gained an entry, which the
/// caller has to sync.
pub(super) fn create_all(dir: &Path) -> io::Result<Vec<PathBuf>> {
    if dir.is_dir() {
        return Ok(Vec::new());
    }
    // A relative path such as `data` has a parent too, but doesn't name it.
    let dir = std::path::absolute(dir)?;
    let changed = dir
        .ancestors()
        .take_while(|ancestor| !ancestor.is_dir())
        .filter_map(Path::parent)
        .map(Path::to_path_buf)
        .collect();
    fs::create_dir_all(&dir)?;
    Ok(changed)
}

/// Makes a file's contents or a directory's entries durable.
///
/// # Errors
/// Fails if the path can't be opened, or if the disk reports an error.
pub fn sync_path(path: &Path) -> io::Result<()> {
    #[cfg(windows)]
    if path.is_dir() {
        return sync_windows_directory(path);
    }
    // Windows flushes only a file that is open for writing.
    let file = File::options().read(true).write(cfg!(windows)).open(path)?;
    file.sync_all()
}

/// Flushes a directory if Windows supports that. Otherwise its entries are only as durable as the
/// file system makes them.
#[cfg(windows)]
fn sync_windows_directory(path: &Path) -> io::Result<()> {
    use std::os::windows::fs::OpenOptionsExt;
    /// Windows needs this flag to open a directory.
    const FILE_FLAG_BACKUP_SEMANTICS: u32 = 0x0200_0000;
    const ERROR_INVALID_FUNCTION: i32 = 1;
    const ERROR_ACCESS_DENIED: i32 = 5;
    const ERROR_NOT_SUPPORTED: i32 = 50;

    File::options()
        .write(true)
        .custom_flags(FILE_FLAG_BACKUP_SEMANTICS)
        .open(path)
        .and_then(|dir| dir.sync_all())
        .or_else(|err| match err.raw_os_error() {
            Some(ERROR_INVALID_FUNCTION | ERROR_ACCESS_DENIED | ERROR_NOT_SUPPORTED) => Ok(()),
            _ => Err(err),
        })
}

/// Returns the name that the node uses for `path`, with `/` as the separator on every system.
fn file_name(data_dir: &Path, path: &Path) -> String {
    let relative = path.trim_prefix(data_dir);
    relative.to_string_lossy().replace(MAIN_SEPARATOR, "/")
}

/// Creates a directory and any missing parents, and makes their names durable.
///
/// # Errors
/// [`ShellError::Open`] if a directory can't be created or synced.
pub fn create_directory(dir: &Path) -> Result<(), ShellError> {
    for changed in create_all(dir).map_err(open_error(dir))? {
        sync_path(&changed).map_err(open_error(&changed))?;
    }
    Ok(())
}

fn open_error(path: &Path) -> impl Fn(io::Error) -> ShellError {
    move |err| ShellError::Open(path.to_path_buf(), err.to_string())
}

/// Lists the files under `start` recursively, by their names relative to `data_dir`, and syncs each
/// directory that it visits.
pub(super) fn list(data_dir: &Path, start: &Path) -> Result<Vec<String>, ShellError> {
    let skipped = [LOCK_FILE, LOST_AND_FOUND].map(|name| data_dir.join(name));
    let mut names = Vec::new();
    let mut pending = vec![start.to_path_buf()];
    while let Some(dir) = pending.pop() {
        for entry in fs::read_dir(&dir).map_err(open_error(&dir))? {
            match entry.map_err(open_error(&dir))?.path() {
                path if skipped.contains(&path) => {}
                path if path.is_dir() => pending.push(path),
                path => names.push(file_name(data_dir, &path)),
            }
        }
        sync_path(&dir).map_err(open_error(&dir))?;
    }
    Ok(names)
}

/// Reads and syncs a file. Returns `None` if it doesn't exist.
fn read(path: &Path) -> Result<Option<Vec<u8>>, ShellError> {
    let content = match fs::read(path) {
        Err(err) if err.kind() == io::ErrorKind::NotFound => return Ok(None),
        content => content.map_err(open_error(path))?,
    };
    sync_path(path).map_err(open_error(path))?;
    Ok(Some(content))
}

/// Like [`read`], but it also makes the file's name durable, or the file's absence.
pub(super) fn read_named(data_dir: &Path, file: &str) -> Result<Option<Vec<u8>>, ShellError> {
    let path = data_dir.join(file);
    let parents = path.ancestors().skip(1);
    for dir in parents.filter(|dir| dir.starts_with(data_dir) && dir.is_dir()) {
        sync_path(dir).map_err(open_error(dir))?;
    }
    read(&path)
}

/// Removes the temporary file of a replacement that crashed before its rename, if there is one.
fn remove_temporary(path: &Path) -> Result<(), ShellError> {
    match fs::remove_file(path) {
        Err(err) if err.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.map_err(open_error(path)),
    }
}

/// Opens a data directory, and returns the contents of its files and the writer for them. If the
/// node has `declared` its files, this only touches those, their temporary files and the lock file.
///
/// Everything that it returns is durable, unless an fsync of that data failed since the machine
/// booted. The [shell's documentation](super) explains that exception.
pub(super) fn open(
    data_dir: &Path,
    declared: Option<&[&str]>,
) -> Result<(BTreeMap<String, Vec<u8>>, Writer), ShellError> {
    create_directory(data_dir)?;
    let lock = FolderLock::take(data_dir)?;

    let mut files = BTreeMap::new();
    if let Some(declared) = declared {
        for name in declared {
            remove_temporary(&data_dir.join(format!("{name}{TEMP_SUFFIX}")))?;
            files.extend(read_named(data_dir, name)?.map(|content| (name.to_string(), content)));
        }
    } else {
        for name in list(data_dir, data_dir)? {
            let path = data_dir.join(&name);
            if name.ends_with(TEMP_SUFFIX) {
                remove_temporary(&path)?;
            } else {
                files.extend(read(&path)?.map(|content| (name, content)));
            }
        }
    }
    Ok((files, Writer::new(data_dir, lock)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_is_free_although_a_copy_of_its_lock_file_is_still_open() {
        let data_dir = tempfile::tempdir().unwrap();
        let locked = FolderLock::take(data_dir.path()).unwrap();
        // What a child process has between `fork` and `exec`.
        let _copy = locked.0.try_clone().unwrap();
        assert!(matches!(
            open(data_dir.path(), None),
            Err(ShellError::InUse(_))
        ));
        drop(locked);
        assert!(open(data_dir.path(), None).is_ok());
    }
}
