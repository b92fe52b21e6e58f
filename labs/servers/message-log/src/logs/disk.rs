//! What the files of all partitions ask of the operating system.

use node::shell::ShellError;
pub(super) use node::shell::sync_path as sync;
use std::fs::{self, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::Instant;

/// The file with the id of the topic.
pub(super) const TOPIC_FILE: &str = "topic";

/// The name of a folder that is being deleted. No partition has it.
pub(super) const TRASH_DIR: &str = "deleted~";

/// The moment that was this long ago. A file from the future was made now.
pub(super) fn instant_ago<E>(age: Result<Duration, E>) -> Instant {
    let now = Instant::now();
    now.checked_sub(age.unwrap_or_default()).unwrap_or(now)
}

/// The id of the topic whose partition is in this folder.
pub(super) fn read_topic_id(dir: &Path) -> Option<u64> {
    let id = fs::read_to_string(dir.join(TOPIC_FILE)).ok()?;
    id.parse().ok()
}

/// Deletes a partition's folder, which can be gone already. It gets the name [`DELETED`] first. So if this process is killed, the next
/// start deletes the rest, and never takes it for a partition.
pub(super) fn delete(dir: &Path) -> io::Result<()> {
    let trash = dir.with_file_name(TRASH_DIR);
    match fs::rename(dir, &trash) {
        Err(err) if err.kind() == io::ErrorKind::NotFound => Ok(()),
        renamed => renamed.and_then(|()| fs::remove_dir_all(trash)),
    }
}

/// Whether this is the name of a segment: its first offset in 20 digits, and then `.log`.
pub(super) fn is_segment(name: &str) -> bool {
    let offset = name.strip_suffix(".log").unwrap_or_default();
    offset.len() == 20 && offset.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether a folder has records. It is an error if this cannot be read: a folder without records is deleted.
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

/// This path with the first number behind it that no file or folder has.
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

/// Gives another name to the folder of a partition with records of which nothing says whose they are.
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

/// Keeps the first `len` bytes. A file that has no more stays as it is.
pub(super) fn truncate(path: &Path, len: u64) -> io::Result<()> {
    if !path.exists() || fs::metadata(path)?.len() <= len {
        return Ok(());
    }
    OpenOptions::new().write(true).open(path)?.set_len(len)
}

/// What stops the server: a full disk, or a broken one.
pub(super) fn disk_error(path: PathBuf, err: &io::Error) -> ShellError {
    match err.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => ShellError::DiskFull(path),
        _ => ShellError::Disk(path, err.to_string()),
    }
}
