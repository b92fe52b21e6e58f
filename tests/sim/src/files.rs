//! Writes the real files that the runner reads.

use std::path::Path;
use std::time::Duration;
use std::{fs, io, thread};

/// Replaces the file in one step, so that no reader sees half of `text`. It is first written to `temp_path`.
///
/// Windows refuses a rename while a virus scanner has one of the files open, so there it is retried for two seconds.
/// The runner has the same rule in `lab::portable`, on which a user's crate must not depend.
pub fn replace(path: &Path, temp_path: &Path, text: &str) -> io::Result<()> {
    fs::write(temp_path, text)?;

    let retries = if cfg!(windows) { 100 } else { 0 };
    for _ in 0..retries {
        match fs::rename(temp_path, path) {
            Err(error) if may_be_in_use(&error) => thread::sleep(Duration::from_millis(20)),
            result => return result,
        }
    }
    fs::rename(temp_path, path)
}

fn may_be_in_use(error: &io::Error) -> bool {
    const ERROR_ACCESS_DENIED: i32 = 5;
    const ERROR_SHARING_VIOLATION: i32 = 32;
    matches!(
        error.raw_os_error(),
        Some(ERROR_ACCESS_DENIED | ERROR_SHARING_VIOLATION)
    )
}
