//! The layout of the data directory, and how we find an earlier run's partitions in it.
//!
//! ```text
//! broker~        the broker and cluster that own the directory
//! boot~          tells us whether a power failure may have lost records
//! cluster/       the Raft log, with the topics and groups
//! orders-0/      partition 0 of the topic `orders`
//! 7~/Orders-0/   a partition of topic 7 whose usual name was taken
//! ```
//!
//! The directory may also hold other people's files, which we leave alone.

use super::disk::{self, PARTITION_FILE, TRASH_DIR, disk_error, has_segments, read_topic_id, sync};
use dist_message_log::{Flush, TopicPartition};
use node::shell::{FolderLock, ShellError, create_directory};
use std::cmp::Reverse;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The subdirectory that stores the topics and groups.
pub const BROKER_FOLDER: &str = "cluster";
/// The file that holds either the machine's boot ID or [`SYNCED`].
const BOOT_FILE: &str = "boot~";
/// Means that every record was synced before it was acknowledged, so it survives a reboot.
const SYNCED: &[u8] = b"synced";
/// The file that names the directory's owner. See [`claim`].
const BROKER_FILE: &str = "broker~";
/// Follows the topic ID in the name of a topic's own directory. See [`choose_dir`].
const TOPIC_DIR_SUFFIX: char = '~';

pub(super) struct FoundPartition {
    pub partition: TopicPartition,
    /// The topic's ID.
    pub topic: u64,
    pub dir: PathBuf,
}

/// Locks the data directory, finishes any interrupted deletion, and lists the partitions.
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
                && !is_copy(&dir)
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

    // A copy of an older topic's partition can share its name with a newer partition, which went
    // into a topic directory for that reason. Only the first one is opened, so put the newest
    // first.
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

/// Returns the partition that `dir` was made for, or `None` if it doesn't say.
fn read_partition(dir: &Path) -> Option<TopicPartition> {
    parse_partition(&fs::read_to_string(dir.join(PARTITION_FILE)).ok()?)
}

/// Returns true if `dir` was made for a partition with another name.
fn is_copy(dir: &Path) -> bool {
    read_partition(dir).is_some_and(|partition| !dir.ends_with(partition.to_string()))
}

/// Records that `dir` belongs to `partition`, which allows [`delete`] to remove it.
pub(super) fn mark(dir: &Path, partition: &TopicPartition) -> Result<(), ShellError> {
    if read_partition(dir).is_some() {
        return Ok(());
    }
    let file = dir.join(PARTITION_FILE);
    fs::write(&file, partition.to_string()).map_err(|err| disk_error(file, &err))
}

/// Returns true for a name such as `7~`.
fn is_topic_dir(dir: &Path) -> bool {
    let name = dir.file_name().unwrap_or_default().to_string_lossy();
    name.strip_suffix(TOPIC_DIR_SUFFIX)
        .is_some_and(|topic| topic.parse::<u64>().is_ok())
}

/// Chooses the directory for a new partition. If its name is taken, it goes into a directory that
/// belongs to its topic alone. The name may be taken by somebody else's file, or by `Orders-0`,
/// which some systems can't tell from `orders-0`.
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

/// Returns true if there's something at `path` that a partition of `topic` must not replace.
fn is_foreign(path: &Path, topic: u64) -> bool {
    match read_topic_id(path) {
        Some(id) => id != topic || is_copy(path),
        // Segments that have lost their topic's ID are ours, and get set aside.
        None => path.symlink_metadata().is_ok() && !has_segments(path).unwrap_or(false),
    }
}

/// Deletes a partition's directory if it exists, along with a topic directory that this leaves
/// empty. A directory without a [`mark`] stays, because it may be somebody's copy.
pub(super) fn delete(dir: PathBuf) -> Result<(), ShellError> {
    if read_partition(&dir).is_none() {
        return Ok(());
    }
    if let Err(err) = disk::delete(&dir) {
        return Err(disk_error(dir, &err));
    }
    if let Some(parent) = dir.parent().filter(|parent| is_topic_dir(parent)) {
        // This fails as long as the topic has other partitions there.
        let _ = fs::remove_dir(parent);
    }
    Ok(())
}

/// Marks the data directory as belonging to `broker`, a description such as
/// `broker 1 of [1, 2, 3]`.
///
/// Fails if it has another owner. Our cluster wouldn't know the topics in it, so we'd delete them.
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
    // A crash may have left the file empty.
    if owner.is_empty() {
        return fs::write(&file, broker).map_err(open_error);
    }

    let message = format!(
        "it belongs to {owner}, but this is {broker}, whose cluster doesn't know the topics in it. \
         Give this broker an empty directory, or start it with its earlier --id and --peers"
    );
    Err(ShellError::Open(data.to_path_buf(), message))
}

/// Returns an ID that changes whenever the machine reboots, if the system has one.
fn boot_id() -> Option<Vec<u8>> {
    fs::read("/proc/sys/kernel/random/boot_id").ok()
}

/// Returns true if nothing that the last run wrote can have been lost: either it synced every
/// record, or the machine hasn't rebooted since [`note_boot`].
pub fn is_intact(data: &Path) -> bool {
    let marker = fs::read(data.join(BOOT_FILE)).unwrap_or_default();
    marker == SYNCED || boot_id().is_some_and(|boot| boot == marker)
}

/// Handles a change of `flush` since the last run. Call this before writing any records.
///
/// If we now sync records, we start by syncing those from earlier runs. If we no longer do, we
/// remove the [`SYNCED`] marker, because the next power failure could lose some.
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

/// Syncs a partition's files and its directory.
fn sync_all(dir: &Path) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        sync(&entry?.path())?;
    }
    sync(dir)
}

/// Writes the marker that [`is_intact`] checks. Only call this once the other brokers know which of
/// our logs are incomplete, because the next start will trust them all.
pub fn note_boot(data: &Path, flush: Flush) {
    let marker = match flush {
        Flush::Synced => Some(SYNCED.to_vec()),
        Flush::Written => boot_id(),
    };
    if let Some(marker) = marker {
        // Without the marker, the next start assumes that its logs are incomplete, which is safe.
        let _ = fs::write(data.join(BOOT_FILE), marker);
    }
}
