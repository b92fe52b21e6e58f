//! Tests of [`Files`] on a real directory.

use super::super::disk::TOPIC_FILE;
use super::*;
use tempfile::TempDir;

const SEGMENT: &str = "00000000000000000000.log";

#[test]
fn a_pending_truncation_does_not_keep_the_file_in_memory() {
    let temp_dir = TempDir::new().unwrap();
    let dir = temp_dir.path().join("cut");
    fs::create_dir_all(&dir).unwrap();
    fs::write(dir.join(TOPIC_FILE), "1").unwrap();
    fs::write(dir.join(SEGMENT), [7; 100]).unwrap();
    let mut files = Files::open(Some(dir.clone()), 1).unwrap();
    let file: FileName = SEGMENT.into();
    assert_eq!(files.read(&file), Some(&[7; 100][..]));

    // While the changes are pending, a read combines the disk's bytes with the appended ones.
    files.apply(&file, &DiskOp::Truncate(60));
    files.apply(&file, &DiskOp::Append([8; 5].into()));
    files.unload();
    let read_before = files.bytes_read();
    let expected = [&[7; 60][..], &[8; 5]].concat();
    assert_eq!(files.read(&file), Some(&expected[..]));
    assert_eq!(files.bytes_read() - read_before, 60, "it was read again");

    // Writing the changes doesn't affect what a read returns.
    for op in [DiskOp::Truncate(60), DiskOp::Append([8; 5].into())] {
        files.write(&file, &op).unwrap();
    }
    files.unload();
    assert_eq!(files.read(&file), Some(&expected[..]));
    assert_eq!(fs::read(dir.join(SEGMENT)).unwrap(), expected);
}

#[cfg(unix)]
#[test]
fn an_unreadable_directory_is_not_deleted() {
    let temp_dir = TempDir::new().unwrap();
    let dir = temp_dir.path().join("closed");
    // A link to itself can't be listed.
    std::os::unix::fs::symlink(&dir, &dir).unwrap();

    assert!(Files::open(Some(dir.clone()), 1).is_err());
    assert!(dir.is_symlink());
}

#[test]
fn an_early_sync_is_due_once_enough_has_been_appended() {
    let temp_dir = TempDir::new().unwrap();
    let dir = temp_dir.path().join("early");
    let mut files = Files::open(Some(dir.clone()), 1).unwrap();
    let file: FileName = SEGMENT.into();
    let mut grow = |len: u64| {
        let append = DiskOp::Append(vec![7; len as usize].into());
        files.apply(&file, &append);
        files.write(&file, &append).unwrap();
        files.take_early_sync()
    };

    assert_eq!(
        [EARLY_SYNC_BYTES - 1, 1, 1].map(&mut grow),
        [false, true, false]
    );
}
