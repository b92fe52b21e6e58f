//! File system helpers for partition directories.
//!
//! A partition's directory holds its segments, such as `00000000000000000000.log`. Its
//! [`TOPIC_FILE`] distinguishes it from a deleted topic's partition with the same name, and its
//! [`PARTITION_FILE`] from a copy that somebody made under another name.

use node::shell::ShellError;
pub(super) use node::shell::sync_path as sync;
use std::fs::{self, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::Instant;

/// The file that holds the topic's ID, in decimal.
pub(super) const TOPIC_FILE: &str = "topic";

/// The file that holds the partition's name, such as `orders-0`. It's written when the cluster
/// assigns us the partition. Directories from release 0.7.1 and earlier don't have it until then.
pub(super) const PARTITION_FILE: &str = "partition";

/// The name that a directory gets while it's being deleted. It isn't a valid partition name.
pub(super) const TRASH_DIR: &str = "deleted~";

/// Converts a file's age to an instant. An error means that its timestamp is in the future, which
/// we treat as now.
pub(super) fn instant_ago<E>(age: Result<Duration, E>) -> Instant {
    let now = Instant::now();
    now.checked_sub(age.unwrap_or_default()).unwrap_or(now)
}

/// Returns the topic ID of the partition in `dir`, or `None` if it's missing or unreadable.
pub(super) fn read_topic_id(dir: &Path) -> Option<u64> {
    let id = fs::read_to_string(dir.join(TOPIC_FILE)).ok()?;
    id.parse().ok()
}

/// Deletes a partition's directory, if it exists.
///
/// We rename it to [`TRASH_DIR`] first. If the process is killed halfway, the next start finishes
/// the job instead of mistaking the remains for a partition.
pub(super) fn delete(dir: &Path) -> io::Result<()> {
    let trash = dir.with_file_name(TRASH_DIR);
    match fs::rename(dir, &trash) {
        Err(err) if err.kind() == io::ErrorKind::NotFound => Ok(()),
        renamed => renamed.and_then(|()| fs::remove_dir_all(trash)),
    }
}

/// Returns true if `name` is a segment's name: a 20-digit base offset followed by `.log`.
pub(super) fn is_segment(name: &str) -> bool {
    let offset = name.strip_suffix(".log").unwrap_or_default();
    offset.len() == 20 && offset.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns true if `dir` contains a segment. An unreadable directory is an error rather than
/// `false`, because a directory without segments may get deleted.
pub(super) fn has_segments(dir: &Path) -> io::Result<bool> {
    let entries = match fs::read_dir(dir) {
        Err(err) if err.kind() == io::ErrorKind::NotFound => return Ok(false),
        entries => entries?,
    };
    for entry in entries {
        if is_segment(&entry?.file_name().to_string_lossy()) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Appends the lowest number to `path`, starting from 1, that gives a name that isn't taken.
pub(super) fn unused_path(path: &Path) -> PathBuf {
    let numbered = |number: u32| {
        let mut path = path.as_os_str().to_owned();
        path.push(number.to_string());
        PathBuf::from(path)
    };
    (1..)
        .map(numbered)
        .find(|path| !path.exists())
        .unwrap_or_default()
}

/// Moves a directory that has records but no topic ID out of the way, and tells the user how to get
/// the records back.
pub(super) fn set_aside(dir: &Path) -> io::Result<()> {
    let aside = unused_path(&dir.with_file_name("unknown~"));
    fs::rename(dir, &aside)?;
    eprintln!(
        "log-server: {} had no readable file {TOPIC_FILE:?}, so the partition starts without those \
         records. They were moved to {}. To serve them again, stop the broker, copy the new file \
         {TOPIC_FILE:?} into that directory, and put that directory in place of the new one",
        dir.display(),
        aside.display()
    );
    Ok(())
}

/// Truncates a file to `len` bytes. Does nothing if it's missing or already short enough.
pub(super) fn truncate(path: &Path, len: u64) -> io::Result<()> {
    if !path.exists() || fs::metadata(path)?.len() <= len {
        return Ok(());
    }
    OpenOptions::new().write(true).open(path)?.set_len(len)
}

/// Converts an I/O error to the fatal error for a full or broken disk.
pub(super) fn disk_error(path: PathBuf, err: &io::Error) -> ShellError {
    match err.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => ShellError::DiskFull(path),
        _ => ShellError::Disk(path, err.to_string()),
    }
}
