//! Temporary files and directories.
//!
//! Their names start with `lab-PID-`, so that a guard can remove them if the runner is killed. The
//! compiler, the tests and the runner all need the system's temporary directory. If it's unusable,
//! we report that as an error instead of failing a test.

use lab_base::error::Error;
use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};

/// How many bytes have to be free for a build, and for a test.
pub const MIN_FREE_BYTES_FOR_BUILD: usize = 1 << 20;
pub const MIN_FREE_BYTES_FOR_TEST: usize = 1 << 16;

/// Returns the system's temporary directory, or an error if it's relative or doesn't exist.
pub fn dir() -> Result<PathBuf, Error> {
    let dir = std::env::temp_dir();
    if dir.is_absolute() && dir.is_dir() {
        return Ok(dir);
    }

    let problem = if dir.is_absolute() {
        "doesn't exist: create it, or set TMPDIR to an existing directory"
    } else {
        "is a relative path: set TMPDIR to an absolute one, as in `export TMPDIR=/tmp`"
    };
    Err(Error::Environment(format!(
        "the temporary directory {} (from TMPDIR) {problem}. No tests were run",
        dir.display()
    )))
}

/// Checks that we can write a file of this size to the temporary directory.
pub fn check_free_space(bytes: usize) -> Result<(), Error> {
    let probe = unique_path(&dir()?);
    let written = fs::write(&probe, vec![1; bytes]);
    // Even a failed write can leave a partial file.
    let _ = fs::remove_file(&probe);
    written.map_err(|error| write_error(&probe, error))
}

/// Explains a failure to write `path`, which is in the temporary directory.
pub fn write_error(path: &Path, error: io::Error) -> Error {
    let dir = std::env::temp_dir();
    let dir = dir.display();
    Error::Environment(match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => format!(
            "the temporary directory {dir} is full: free up some space there, or set TMPDIR to \
             another directory. This isn't a test failure"
        ),
        _ => format!(
            "cannot write {} ({error}): make the temporary directory {dir} writable, or set TMPDIR \
             to another one. This isn't a test failure",
            path.display()
        ),
    })
}

/// The directories in which this process has created temporary files.
static USED_DIRS: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

fn name_prefix() -> String {
    format!("lab-{}-", std::process::id())
}

/// Returns the path prefixes that a guard has to remove if the runner is killed.
pub fn leftovers() -> Vec<PathBuf> {
    let dirs = USED_DIRS.lock().unwrap_or_else(PoisonError::into_inner);
    dirs.iter().map(|dir| dir.join(name_prefix())).collect()
}

/// Returns a new path in `dir` that no other process uses, and registers it with [`leftovers`].
pub fn unique_path(dir: &Path) -> PathBuf {
    static COUNT: AtomicU64 = AtomicU64::new(0);
    let mut dirs = USED_DIRS.lock().unwrap_or_else(PoisonError::into_inner);
    dirs.insert(dir.to_path_buf());
    let count = COUNT.fetch_add(1, Ordering::Relaxed);
    dir.join(format!("{}{count}-{}", name_prefix(), random_hex()))
}

/// Returns 64 bits that another process can't guess. They come from a `RandomState`, which the
/// standard library seeds from the operating system.
pub fn random_hex() -> String {
    use std::hash::{BuildHasher, Hasher, RandomState};
    format!("{:016x}", RandomState::new().build_hasher().finish())
}

/// A temporary directory that only this user can access. It's removed on drop.
pub struct PrivateDir {
    path: PathBuf,
}

impl PrivateDir {
    pub fn new() -> Result<PrivateDir, Error> {
        let path = unique_path(&dir()?);
        private_dir_builder()
            .create(&path)
            .map_err(|error| write_error(&path, error))?;
        Ok(PrivateDir { path })
    }

    pub fn join(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }
}

impl Drop for PrivateDir {
    fn drop(&mut self) {
        // A leftover in the system's temporary directory is harmless.
        let _ = fs::remove_dir_all(&self.path);
    }
}

#[cfg(unix)]
fn private_dir_builder() -> fs::DirBuilder {
    let mut builder = fs::DirBuilder::new();
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder
}

/// On Windows, a user's temporary directory is already private.
#[cfg(not(unix))]
fn private_dir_builder() -> fs::DirBuilder {
    fs::DirBuilder::new()
}
