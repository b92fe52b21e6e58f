//! [`node::save`] and [`node::load`] with a checksum, so that a damaged file stops its node.

use node::{DiskRef, Node};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Puts `value` and its checksum in place of the content of `file`. They are durable after
/// `disk.sync(file)`.
#[track_caller]
pub fn save<N: Node>(disk: &mut DiskRef<'_, N>, file: &str, value: &impl Serialize) {
    node::save(disk, file, &(value, checksum(value)));
}

/// The value that [`save`] put there; `None` if there is no such file.
///
/// # Panics
/// If the file is damaged. A node that went on would forget what it has promised.
#[track_caller]
pub fn load<N: Node, T>(disk: &DiskRef<'_, N>, file: &str) -> Option<T>
where
    T: Serialize + DeserializeOwned,
{
    let (value, saved): (T, u32) = node::load(disk, file)?;
    let is_whole = checksum(&value) == saved;
    assert!(is_whole, "broken disk: file {file:?} has a wrong checksum");
    Some(value)
}

/// The CRC-32 from the header of the value's [`node::record`].
fn checksum(value: &impl Serialize) -> u32 {
    let record = node::record(value);
    u32::from_le_bytes([record[4], record[5], record[6], record[7]])
}
