//! Temporary files and directories.
//!
//! Their names start with `lab-PID-`, so that a guard can remove them if the runner is killed. The
//! compiler, the tests and the runner all need the system's temporary directory. If it's unusable,
//! we report that as an error instead of failing a test.

use lab::error::Error;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// How many bytes have to be free for a build, and for a test.
pub const FOR_A_BUILD: usize = 1 << 20;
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
pub fn has_room(bytes: usize) -> Result<(), Error> {
    let probe = crate::run::process::unique_path(&dir()?);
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
