//! Writes the real files that the runner reads.

use std::path::Path;
use std::time::Duration;
use std::{fs, io, thread};

/// Replaces the file in one step, so that no reader sees half of `text`. It is first written to `aside`.
///
/// Windows refuses a rename while a virus scanner has one of the files open, so there it is retried for two seconds.
pub(crate) fn replace(path: &Path, aside: &Path, text: &str) -> io::Result<()> {
    fs::write(aside, text)?;
    let retries = if cfg!(windows) { 100 } else { 0 };
    for _ in 0..retries {
        if fs::rename(aside, path).is_ok() {
            return Ok(());
        }
        thread::sleep(Duration::from_millis(20));
    }
    fs::rename(aside, path)
}
