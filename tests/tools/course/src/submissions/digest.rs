//! Hashes an upload, so that a later run can recognize it without unpacking it.
//!
//! The digest covers the upload's label and every byte that [`tree`] may read, but not the times of
//! the files on disk. It therefore survives a fresh download or clone, but catches an edit that
//! preserves a file's time and size.

use super::skeleton::Skeleton;
use super::tree::{self, EntryKind};
use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::path::Path;
use xxhash_rust::xxh3::Xxh3;

/// Returns the digest of the file or directory at `path`, or `None` if any of it is unreadable. If
/// that part matters, [`tree::read`] reports the error later.
pub fn compute(path: &Path, label: &str, skeleton: &Skeleton) -> Option<String> {
    let mut hasher = Xxh3::new();
    // `tree` skips the workbook's own directories, such as `tests/sim`, so their list matters too.
    hasher.update(format!("{label:?} {:?}", skeleton.provided_dirs).as_bytes());

    if path.is_file() {
        add_file(&mut hasher, path).ok()?;
    } else {
        for entry in tree::entries(path, skeleton).ok()? {
            hasher.update(format!("{:?} {:?}", entry.path, entry.kind).as_bytes());
            if entry.kind == EntryKind::File {
                add_file(&mut hasher, &entry.on_disk).ok()?;
            }
        }
    }
    Some(format!("{:032x}", hasher.digest128()))
}

fn add_file(hasher: &mut Xxh3, path: &Path) -> io::Result<()> {
    let file = File::open(path)?;
    hasher.update(&file.metadata()?.len().to_le_bytes());

    let mut reader = BufReader::with_capacity(64 << 10, file);
    while !reader.fill_buf()?.is_empty() {
        hasher.update(reader.buffer());
        reader.consume(reader.buffer().len());
    }
    Ok(())
}
