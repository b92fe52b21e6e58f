//! Atomic writes to the real file system, for files that `cargo lab` reads.

use std::path::Path;
use std::time::Duration;
use std::{fs, io, thread};

const MAX_RETRIES: u32 = 100;
const RETRY_DELAY: Duration = Duration::from_millis(20);

/// Writes `text` to `temp_path` and renames that to `path`, so that a reader never sees a partial
/// file.
///
/// On Windows, a rename fails while a virus scanner has either file open, so we retry for two
/// seconds. `lab_base::portable` does the same, but a user's crate mustn't depend on it.
pub fn replace(path: &Path, temp_path: &Path, text: &str) -> io::Result<()> {
    fs::write(temp_path, text)?;

    let retries = if cfg!(windows) { MAX_RETRIES } else { 0 };
    for _ in 0..retries {
        match fs::rename(temp_path, path) {
            Err(error) if may_be_in_use(&error) => thread::sleep(RETRY_DELAY),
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
