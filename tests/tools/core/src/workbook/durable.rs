//! Files that survive `kill -9` and a full disk: written aside, synced, renamed.

use lab::error::Error;
use lab::notes;
use std::fs::{self, File, TryLockError};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

/// Replaces `path` by `bytes`: afterwards the file is the old one or the new one, whole, whatever happens meanwhile.
pub fn replace(path: &Path, bytes: &[u8]) -> Result<(), Error> {
    let temp = temp_path(path);
    let written = write_and_sync(&temp, bytes)
        .and_then(|()| lab::portable::rename(&temp, path).map_err(Error::file("replace", path)));
    if written.is_err() {
        // Half a file would keep the space that is missing.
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

fn temp_path(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".new");
    if LOCKS_UNSUPPORTED.load(Ordering::Relaxed) {
        // Another process may be writing the same file.
        name.push(format!("-{}", std::process::id()));
    }
    name.into()
}

/// Syncs the folder, which makes a rename in it durable. Windows cannot open a folder, so there it does nothing.
fn sync_parent(path: &Path) {
    if let Some(Ok(dir)) = path.parent().map(File::open) {
        let _ = dir.sync_all();
    }
}

/// Locks the folder against other processes, until the returned file is dropped or the process ends.
pub fn lock(dir: &Path) -> Result<File, Error> {
    lock_with_notice(dir, || ())
}

/// Like [`lock`], for work that takes minutes: it prints a note while it waits.
pub fn lock_for_long(dir: &Path) -> Result<File, Error> {
    lock_with_notice(dir, || {
        eprintln!("waiting for another `cargo lab` to finish compiling our solution …");
    })
}

/// Whether this file system has refused a lock, and so has none.
static LOCKS_UNSUPPORTED: AtomicBool = AtomicBool::new(false);

/// Calls `on_wait` if another process has the lock. On a file system without locks, the work continues without one, because files
/// are replaced atomically anyway.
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
        // Said once, and not by each command.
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

/// The name begins with a dot, because the lab `lock` can have a folder in the same place.
fn open_lock_file(dir: &Path) -> Result<File, Error> {
    let path = dir.join(".lock");
    File::create(&path).map_err(Error::file("open", &path))
}

/// Whether files in this folder can be locked.
pub fn has_locks(dir: &Path) -> bool {
    let locked = open_lock_file(dir).map(|file| file.try_lock());
    !matches!(locked, Ok(Err(TryLockError::Error(_))))
}

/// Takes the lock without waiting. The lock is held until the returned file is dropped.
pub fn claim(path: &Path) -> Claim {
    let claimed = File::create(path).map(|file| (file.try_lock(), file));
    match claimed {
        Ok((Ok(()), file)) => Claim::Mine(file),
        Ok((Err(TryLockError::WouldBlock), _)) => Claim::Taken,
        _ => Claim::Unknown,
    }
}

/// The result of [`claim`].
pub enum Claim {
    Mine(File),
    Taken,
    /// There are no locks here.
    Unknown,
}
