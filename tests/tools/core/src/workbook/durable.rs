//! Atomic file replacement and locks between processes, so that a learner's files survive
//! `kill -9`, a full disk, or two commands running at once.

use lab_base::error::Error;
use lab_base::notes;
use std::fs::{self, File, TryLockError};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

/// Atomically replaces the contents of `path`, by writing a temporary file, syncing it and renaming
/// it. Even after a crash, the file has either its old contents or all of `bytes`. Concurrent
/// writers share the temporary file, so they need a [`lock`].
pub fn replace(path: &Path, bytes: &[u8]) -> Result<(), Error> {
    let temp = temp_path(path);
    let written = write_and_sync(&temp, bytes).and_then(|()| {
        lab_base::portable::rename(&temp, path).map_err(Error::file("replace", path))
    });
    if written.is_err() {
        // A partial file would take up space on a disk that may be full.
        let _ = fs::remove_file(&temp);
    }
    written?;

    sync_parent(path);
    Ok(())
}

fn write_and_sync(path: &Path, bytes: &[u8]) -> Result<(), Error> {
    let write = || -> std::io::Result<()> {
        let mut file = File::create(path)?;
        file.write_all(bytes)?;
        file.sync_all()
    };
    write().map_err(Error::file("write", path))
}

/// Returns where the new contents of `path` are written before they replace it.
pub fn temp_path(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".new");
    if LOCKS_UNSUPPORTED.load(Ordering::Relaxed) {
        // Another process may be writing the same file.
        name.push(format!("-{}", std::process::id()));
    }
    name.into()
}

/// Syncs the directory that contains `path`, which makes a rename durable. This does nothing on
/// Windows, where opening a directory fails.
fn sync_parent(path: &Path) {
    if let Some(Ok(dir)) = path.parent().map(File::open) {
        let _ = dir.sync_all();
    }
}

/// Locks `dir` against other processes, until the returned file is dropped or the process exits. If
/// the file system doesn't support locks, this succeeds without one.
pub fn lock(dir: &Path) -> Result<File, Error> {
    lock_with_notice(dir, || ())
}

/// Like [`lock`], for work that takes minutes: it prints a note while it waits.
pub fn lock_for_long(dir: &Path) -> Result<File, Error> {
    lock_with_notice(dir, || {
        eprintln!("waiting for another `cargo lab` to finish compiling our solution …");
    })
}

/// Set once the file system has rejected a lock.
static LOCKS_UNSUPPORTED: AtomicBool = AtomicBool::new(false);

/// Takes the lock, and calls `on_wait` first if another process holds it. If the file system
/// doesn't support locks, we carry on without one, because files are replaced atomically anyway.
fn lock_with_notice(dir: &Path, on_wait: impl FnOnce()) -> Result<File, Error> {
    fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
    let file = open_lock_file(dir)?;
    let locked = match file.try_lock() {
        Ok(()) => Ok(()),
        Err(TryLockError::WouldBlock) => {
            on_wait();
            file.lock()
        }
        Err(TryLockError::Error(error)) => Err(error),
    };

    if let Err(error) = locked {
        LOCKS_UNSUPPORTED.store(true, Ordering::Relaxed);
        // The marker file keeps later commands from repeating the warning.
        if File::create_new(dir.join(".without-locks")).is_ok() {
            notes::say(&format!(
                "can't lock {} ({error}): everything still works, as long as you run only one \
                 `cargo lab` at a time",
                dir.display()
            ));
        }
    }
    Ok(file)
}

fn open_lock_file(dir: &Path) -> Result<File, Error> {
    // The dot avoids a clash with the directory of the lab called `lock`.
    let path = dir.join(".lock");
    File::create(&path).map_err(Error::file("open", &path))
}

/// Returns false if the file system at `dir` doesn't support locks.
pub fn has_locks(dir: &Path) -> bool {
    let locked = open_lock_file(dir).map(|file| file.try_lock());
    !matches!(locked, Ok(Err(TryLockError::Error(_))))
}

/// Tries to lock the file at `path`, without waiting.
pub fn claim(path: &Path) -> Claim {
    let Ok(file) = File::create(path) else {
        return Claim::Unknown;
    };
    match file.try_lock() {
        Ok(()) => Claim::Mine(file),
        Err(TryLockError::WouldBlock) => Claim::Taken,
        Err(TryLockError::Error(_)) => Claim::Unknown,
    }
}

/// The result of [`claim`].
pub enum Claim {
    /// We hold the lock until this file is dropped.
    Mine(File),
    /// Someone else holds the lock.
    Taken,
    /// The file couldn't be created, or the file system doesn't support locks.
    Unknown,
}
