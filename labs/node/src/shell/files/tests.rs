use super::*;
use tempfile::TempDir;

/// A writer in a temporary directory.
struct Disk(TempDir, Writer);

impl Disk {
    fn new() -> Self {
        let dir = TempDir::new().expect("a temporary folder can be made");
        let (files, writer) = folder::open(dir.path(), None).expect("it opens");
        assert!(files.is_empty());
        Disk(dir, writer)
    }

    /// Applies `ops` to `file` and syncs it, in one batch.
    fn change(&mut self, file: &str, ops: impl IntoIterator<Item = DiskOp>) {
        let ops = ops.into_iter().map(|op| Step::Write(file.into(), op));
        let steps = ops.chain([Step::Sync(file.into())]).collect();
        assert_eq!(self.1.write_batch(steps), Ok(1));
    }

    fn read(&self, file: &str) -> Option<Vec<u8>> {
        fs::read(self.0.path().join(file)).ok()
    }
}

fn append(bytes: &[u8]) -> DiskOp {
    DiskOp::Append(bytes.into())
}

#[test]
fn a_truncation_makes_no_file_longer_and_none_that_is_not_there() {
    let mut disk = Disk::new();
    disk.change("log", [append(b"abc"), DiskOp::Truncate(9), append(b"d")]);
    assert_eq!(disk.read("log").as_deref(), Some(&b"abcd"[..]));
    disk.change("log", [DiskOp::Truncate(2)]);
    assert_eq!(disk.read("log").as_deref(), Some(&b"ab"[..]));
    disk.change("vote", [DiskOp::Truncate(0)]);
    assert_eq!(disk.read("vote"), None);
}

#[test]
fn a_file_can_be_removed_whose_folder_was_never_made() {
    let mut disk = Disk::new();
    disk.change("raft/part", [DiskOp::Remove]);
    disk.change("raft/part", [append(b"a"), DiskOp::Remove]);
    disk.change("raft/part", [DiskOp::Replace(b"a".as_slice().into())]);
    assert_eq!(disk.read("raft/part").as_deref(), Some(&b"a"[..]));
    disk.change("raft/part", [DiskOp::Remove]);
    assert_eq!(disk.read("raft/part"), None);
}

#[test]
fn every_folder_with_a_new_folder_in_it_is_synced() {
    let mut disk = Disk::new();
    let dir = disk.0.path().to_path_buf();
    disk.1
        .create_parent(&dir.join("shard/raft/log"))
        .expect("can be made");
    assert_eq!(disk.1.dirty_dirs, [dir.join("shard"), dir]);
}

#[test]
fn a_replaced_file_in_a_folder_has_its_name_and_content_after_a_restart() {
    let mut disk = Disk::new();
    disk.change("state/vote", [append(b"old")]);
    disk.change("state/vote", [DiskOp::Replace(b"new".as_slice().into())]);
    disk.change("state/vote", [append(b"er")]);
    let Disk(dir, writer) = disk;
    drop(writer);
    let (files, _) = folder::open(dir.path(), None).expect("it opens again");
    assert_eq!(files, [("state/vote".into(), b"newer".into())].into());
}
