//! The system's temporary folder, which the compiler, the tests and the runner need. If it is unusable, no test is judged.

use lab::error::Error;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The free bytes that a build and a test need there.
pub const FOR_A_BUILD: usize = 1 << 20;
pub const MIN_FREE_BYTES_FOR_TEST: usize = 1 << 16;

/// The folder, or an error if its path is relative or missing.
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

/// Returns an error unless `bytes` bytes can be written there.
pub fn has_room(bytes: usize) -> Result<(), Error> {
    let probe = crate::run::process::unique_path(&dir()?);
    let written = fs::write(&probe, vec![1; bytes]);
    // A failed write leaves a part of the file.
    let _ = fs::remove_file(&probe);
    written.map_err(|error| write_error(&probe, error))
}

/// The error for a file or folder in it that could not be written.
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
