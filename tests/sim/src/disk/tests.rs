//! Tests what reads see and what survives a crash, at each stage of a write.

use super::*;

fn name(file: &str) -> FileName {
    FileName::from(file)
}

fn append(bytes: &[u8]) -> DiskOp {
    DiskOp::Append(bytes.into())
}

fn replace(bytes: &[u8]) -> DiskOp {
    DiskOp::Replace(bytes.into())
}

/// Writes to `file` and carries out the effect, but doesn't sync.
fn write_pending(disk: &mut Disk, file: &str, op: DiskOp) {
    disk.write(&name(file), &op);
    disk.execute(&name(file), op);
}

/// Returns the contents of `log` after a crash that keeps `whole` writes and `torn` bytes of the
/// next one.
fn after_crash(disk: &Disk, whole: usize, torn: usize) -> Option<Vec<u8>> {
    let mut disk = disk.clone();
    disk.crash(|_, _| Kept { whole, torn });
    assert_eq!(disk.read("log"), disk.durable("log"));
    assert_eq!(
        disk.used_bytes(),
        disk.read("log").map_or(0, |bytes| bytes.len() as u64)
    );
    disk.read("log").map(<[u8]>::to_vec)
}

#[test]
fn a_crash_keeps_synced_data_and_a_prefix_of_pending_writes() {
    let mut disk = Disk::default();
    write_pending(&mut disk, "log", append(b"ab"));
    disk.sync(&name("log"));
    write_pending(&mut disk, "log", append(b"cd"));
    write_pending(&mut disk, "log", append(b"efg"));
    assert_eq!(disk.read("log"), Some(&b"abcdefg"[..]));
    assert_eq!(disk.durable("log"), Some(&b"ab"[..]));

    let surviving = |whole, torn| after_crash(&disk, whole, torn).expect("it was synced once");
    assert_eq!(surviving(0, 0), b"ab");
    assert_eq!(surviving(1, 0), b"abcd");
    assert_eq!(surviving(2, 0), b"abcdefg");
    // A crash can also keep a piece of the next append, but nothing beyond its end.
    assert_eq!(surviving(0, 1), b"abc");
    assert_eq!(surviving(1, 2), b"abcdef");
    assert_eq!(surviving(1, 99), b"abcdefg");
}

#[test]
fn a_crash_loses_writes_that_are_not_yet_pending() {
    let mut disk = Disk::default();
    write_pending(&mut disk, "log", append(b"ab"));
    disk.write(&name("log"), &append(b"cd"));
    assert_eq!(disk.read("log"), Some(&b"abcd"[..]));
    // A sync only covers the writes that were carried out before it.
    disk.sync(&name("log"));
    assert_eq!(disk.durable("log"), Some(&b"ab"[..]));
    assert_eq!(
        after_crash(&disk, usize::MAX, 99).as_deref(),
        Some(&b"ab"[..])
    );

    disk.execute(&name("log"), append(b"cd"));
    assert_eq!(
        after_crash(&disk, usize::MAX, 0).as_deref(),
        Some(&b"abcd"[..])
    );
}

#[test]
fn a_replace_is_atomic_and_not_durable_before_its_sync() {
    let mut disk = Disk::default();
    write_pending(&mut disk, "log", replace(b"old"));
    assert_eq!(after_crash(&disk, 0, 2), None);

    disk.sync(&name("log"));
    write_pending(&mut disk, "log", replace(b"newer"));
    // A torn replace never leaves a mix of the old and new contents.
    assert_eq!(after_crash(&disk, 0, 2).as_deref(), Some(&b"old"[..]));
    assert_eq!(after_crash(&disk, 1, 0).as_deref(), Some(&b"newer"[..]));
    disk.sync(&name("log"));
    assert_eq!(after_crash(&disk, 0, 0).as_deref(), Some(&b"newer"[..]));
}

#[test]
fn a_sync_makes_truncation_and_removal_durable() {
    let mut disk = Disk::default();
    write_pending(&mut disk, "log", append(b"abcd"));
    disk.sync(&name("log"));

    write_pending(&mut disk, "log", DiskOp::Truncate(1));
    assert_eq!(after_crash(&disk, 0, 0).as_deref(), Some(&b"abcd"[..]));
    disk.sync(&name("log"));
    assert_eq!(after_crash(&disk, 0, 0).as_deref(), Some(&b"a"[..]));

    write_pending(&mut disk, "log", DiskOp::Remove);
    assert_eq!(disk.read("log"), None);
    assert_eq!(disk.list(""), Vec::<String>::new());
    assert_eq!(after_crash(&disk, 0, 0).as_deref(), Some(&b"a"[..]));
    disk.sync(&name("log"));
    assert_eq!(after_crash(&disk, 0, 0), None);
    assert_eq!(disk, Disk::default());
}

#[test]
fn a_truncation_does_not_affect_a_sync_in_progress() {
    let mut disk = Disk::default();
    write_pending(&mut disk, "log", append(b"ab"));
    disk.sync(&name("log"));

    // This write's sync is slow, so the next handler writes before it finishes.
    write_pending(&mut disk, "log", append(b"cde"));
    disk.write(&name("log"), &DiskOp::Truncate(2));
    disk.write(&name("log"), &append(b"f"));
    disk.sync(&name("log"));
    assert_eq!(disk.read("log"), Some(&b"abf"[..]));
    assert_eq!(disk.durable("log"), Some(&b"abcde"[..]));

    disk.execute(&name("log"), DiskOp::Truncate(2));
    disk.execute(&name("log"), append(b"f"));
    assert_eq!(after_crash(&disk, 1, 0).as_deref(), Some(&b"ab"[..]));
    disk.sync(&name("log"));
    assert_eq!(disk.durable("log"), Some(&b"abf"[..]));
}

#[test]
fn each_file_keeps_its_own_prefix() {
    let mut disk = Disk::default();
    write_pending(&mut disk, "a", append(b"1"));
    write_pending(&mut disk, "b", append(b"2"));
    disk.crash(|file, _| {
        if file == &name("b") {
            Kept::ALL
        } else {
            Kept::SYNCED
        }
    });
    assert_eq!((disk.read("a"), disk.read("b")), (None, Some(&b"2"[..])));
}

#[test]
fn used_space_is_the_size_of_the_visible_contents() {
    let mut disk = Disk::with_capacity(6);
    write_pending(&mut disk, "log", append(b"abcd"));
    assert_eq!((disk.free_bytes(), disk.used_bytes()), (2, 4));
    write_pending(&mut disk, "log", DiskOp::Truncate(1));
    write_pending(&mut disk, "vote", replace(b"12345"));
    assert_eq!(disk.free_bytes(), 0);

    // Shrinking the capacity below what's in use doesn't delete anything.
    disk.set_capacity(3);
    assert_eq!((disk.free_bytes(), disk.used_bytes()), (0, 6));
    disk.crash(|_, _| Kept::SYNCED);
    assert_eq!(disk.free_bytes(), 3);
}

#[test]
fn retrying_a_failed_sync_does_not_make_its_writes_durable() {
    let mut disk = Disk::default();
    write_pending(&mut disk, "log", append(b"ab"));
    disk.sync(&name("log"));

    write_pending(&mut disk, "log", append(b"cd"));
    disk.lose_pending(&name("log"));
    assert_eq!(disk.read("log"), Some(&b"abcd"[..]));

    write_pending(&mut disk, "log", append(b"ef"));
    disk.sync(&name("log"));
    assert_eq!(disk.read("log"), Some(&b"abcdef"[..]));
    let log = after_crash(&disk, usize::MAX, 99).expect("it was synced once");
    assert!(!log.windows(2).any(|pair| pair == b"cd"), "{log:?}");
}

#[test]
fn damage_is_visible_and_survives_a_crash() {
    let mut disk = Disk::default();
    write_pending(&mut disk, "log", append(b"abcd"));
    assert!(!disk.damage("log", |_| ()), "nothing of it is durable");

    disk.sync(&name("log"));
    assert!(disk.damage("log", |bytes| bytes[1] ^= 1));
    assert_eq!(disk.read("log"), Some(&b"accd"[..]));
    assert_eq!(after_crash(&disk, 0, 0).as_deref(), Some(&b"accd"[..]));
}
