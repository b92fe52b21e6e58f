//! What an earlier run has left in the folder.

use super::disk::{self, TRASH_DIR, disk_error, has_segments, read_topic_id, sync};
use dist_message_log::{Flush, TopicPartition};
use node::shell::{FolderLock, ShellError, create_directory};
use std::cmp::Reverse;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The folder of topics and groups, beside those of the partitions.
pub const BROKER_FOLDER: &str = "cluster";
/// The file with the number of the machine's start, or [`SYNCED`].
const BOOT_FILE: &str = "boot~";
/// Says that every record was forced to the disk before it was acknowledged: it is there after any start of the machine.
const SYNCED: &[u8] = b"synced";
/// The file that says whose folder this is.
const BROKER_FILE: &str = "broker~";
/// Ends the name of a folder with the partitions of one topic: see [`folder_for`].
const TOPIC_DIR_SUFFIX: char = '~';

/// A partition.
pub(super) struct FoundPartition {
    pub partition: TopicPartition,
    /// The id of its topic.
    pub topic: u64,
    pub dir: PathBuf,
}

/// The lock of the folder, and its partitions.
pub(super) fn scan(data: &Path) -> Result<(FolderLock, Vec<FoundPartition>), ShellError> {
    let open_error = |err: io::Error| ShellError::Open(data.to_path_buf(), err.to_string());
    create_directory(data)?;
    let lock = FolderLock::take(data)?;

    let mut found = Vec::new();
    let mut dirs = vec![data.to_path_buf()];
    while let Some(parent) = dirs.pop() {
        for entry in fs::read_dir(parent).map_err(open_error)? {
            let dir = entry.map_err(open_error)?.path();
            let name = dir.file_name().unwrap_or_default().to_string_lossy();
            if name == TRASH_DIR {
                fs::remove_dir_all(&dir).map_err(open_error)?;
                continue;
            }
            if let Some(partition) = parse_partition(&name)
                && let Some(topic) = read_topic_id(&dir)
            {
                found.push(FoundPartition {
                    partition,
                    topic,
                    dir,
                });
            } else if is_topic_dir(&dir) && dir.is_dir() {
                dirs.push(dir);
            }
        }
    }

    if !found.is_empty() && !data.join(BROKER_FOLDER).is_dir() {
        let message = format!(
            "it has partitions, but no directory {BROKER_FOLDER}, which lists the topics. Without \
             it, the broker would delete all records. Copy that directory too, or give the broker \
             an empty data directory"
        );
        return Err(ShellError::Open(data.to_path_buf(), message));
    }

    // A copy of an older topic's partition can have the same name as a partition that was put apart
    // because of it. Only the first directory with a name is opened.
    found.sort_by_key(|entry| Reverse(entry.topic));
    Ok((lock, found))
}

/// Parses a directory name such as `orders-1`.
fn parse_partition(name: &str) -> Option<TopicPartition> {
    let (topic, number) = name.rsplit_once('-')?;
    let partition = TopicPartition::new(topic, number.parse().ok()?);
    // A name like `orders-01` is somebody else's.
    (partition.to_string() == name).then_some(partition)
}

/// Whether this is a folder above those of one topic's partitions.
fn is_topic_dir(dir: &Path) -> bool {
    let name = dir.file_name().unwrap_or_default().to_string_lossy();
    name.strip_suffix(TOPIC_DIR_SUFFIX)
        .is_some_and(|topic| topic.parse::<u64>().is_ok())
}

/// The directory for a new partition. If its name is taken, it goes into a directory that belongs
/// to its topic alone. The name may be taken by somebody else's file, or by `Orders-0`, which some
/// systems can't tell from `orders-0`.
pub(super) fn choose_dir<'a>(
    data: &Path,
    partition: &TopicPartition,
    topic: u64,
    mut others: impl Iterator<Item = &'a TopicPartition>,
) -> PathBuf {
    let number = partition.partition;
    let is_taken = others.any(|other| {
        other.partition == number && other.topic.eq_ignore_ascii_case(&partition.topic)
    });

    let name = partition.to_string();
    if is_taken || is_foreign(&data.join(&name), topic) {
        data.join(format!("{topic}{TOPIC_DIR_SUFFIX}")).join(name)
    } else {
        data.join(name)
    }
}

/// Whether something is at this path that a partition of `topic` must not replace.
fn is_foreign(path: &Path, topic: u64) -> bool {
    match read_topic_id(path) {
        Some(id) => id != topic,
        // Segments that have lost their topic's ID are ours, and get set aside.
        None => path.symlink_metadata().is_ok() && !has_segments(path).unwrap_or(false),
    }
}

/// Deletes a partition's folder, which can be gone already, and the folder above it if that was for its topic alone.
pub(super) fn delete(dir: PathBuf) -> Result<(), ShellError> {
    if let Err(err) = disk::delete(&dir) {
        return Err(disk_error(dir, &err));
    }
    if let Some(parent) = dir.parent().filter(|parent| is_topic_dir(parent)) {
        // It stays while the topic has other partitions in it.
        let _ = fs::remove_dir(parent);
    }
    Ok(())
}

/// Notes that the folder belongs to `broker`, which is named with its cluster. An error if it belongs to another one: that
/// cluster does not know the topics in the folder, and this broker would delete them.
pub fn claim(data: &Path, broker: &str) -> Result<(), ShellError> {
    let file = data.join(BROKER_FILE);
    let open_error = |err: io::Error| ShellError::Open(file.clone(), err.to_string());
    let owner = match fs::read_to_string(&file) {
        Err(err) if err.kind() != io::ErrorKind::NotFound => return Err(open_error(err)),
        owner => owner.unwrap_or_default(),
    };

    if owner == broker {
        return Ok(());
    }
    // A crash can have left the file empty.
    if owner.is_empty() {
        return fs::write(&file, broker).map_err(open_error);
    }

    let message = format!(
        "it belongs to {owner}, but this is {broker}, whose cluster doesn't know the topics in it. \
         Give this broker an empty directory, or start it with its earlier --id and --peers"
    );
    Err(ShellError::Open(data.to_path_buf(), message))
}

/// The number of the machine's present start, if the system has one.
fn boot_id() -> Option<Vec<u8>> {
    fs::read("/proc/sys/kernel/random/boot_id").ok()
}

/// Whether all that a server has written before [`note_boot`] and since then is there: each record was forced to the disk, or the
/// machine has not gone down.
pub fn is_intact(data: &Path) -> bool {
    let marker = fs::read(data.join(BOOT_FILE)).unwrap_or_default();
    marker == SYNCED || boot_id().is_some_and(|boot| boot == marker)
}

/// Called before the first record is written. If this run forces its records to the disk, it begins with those of earlier runs.
/// If it does not, the next loss of power can take some, and [`SYNCED`] is no longer true.
pub(super) fn prepare(
    data: &Path,
    found: &[FoundPartition],
    flush: Flush,
) -> Result<(), ShellError> {
    let boot_file = data.join(BOOT_FILE);
    let was_synced = fs::read(&boot_file).is_ok_and(|marker| marker == SYNCED);
    let result = match flush {
        Flush::Synced if !was_synced => found
            .iter()
            .map(|entry| &entry.dir)
            .try_for_each(|dir| sync_all(dir))
            .and_then(|()| sync(data)),
        Flush::Written if was_synced => {
            let boot = boot_id().unwrap_or_default();
            fs::write(&boot_file, boot).and_then(|()| sync(&boot_file))
        }
        _ => Ok(()),
    };
    result.map_err(|err| disk_error(data.to_path_buf(), &err))
}

/// Makes a partition's files durable, and their names.
fn sync_all(dir: &Path) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        sync(&entry?.path())?;
    }
    sync(dir)
}

/// Called when the other brokers know which logs are not complete: from now on they are as complete as they say.
pub fn note_boot(data: &Path, flush: Flush) {
    let marker = match flush {
        Flush::Synced => Some(SYNCED.to_vec()),
        Flush::Written => boot_id(),
    };
    if let Some(marker) = marker {
        // Without the note, the next start takes its logs for incomplete, which is safe.
        let _ = fs::write(data.join(BOOT_FILE), marker);
    }
}
