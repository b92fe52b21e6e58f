//! A data directory that also holds other people's files.

use crate::client::{Client, Folder, with_server};
use crate::requests::*;
use crate::topics::grown;
use std::fs;
use std::path::PathBuf;

#[test]
fn other_peoples_files_are_left_alone() {
    let folder = Folder::new("neighbors");
    // The last three have the names that the topic's partitions would get.
    let foreign = [
        "lost+found/#12",
        "notes/plan.new~",
        "cluster/plan.new~",
        "server.log",
        "orders-0/invoice.pdf",
        "orders-1/app.log",
        "orders-2",
    ];
    for name in foreign {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, name).unwrap();
    }
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 4, &[]).await, 0);
        for partition in 0..4 {
            assert_eq!(produced(&mut client, partition, one("lamp").bytes()).await, (0, 0));
        }
    });
    fs::write(folder.path().join("orders-3/notes.log"), "not a segment").unwrap();
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        for partition in 0..4 {
            assert_eq!(all(&mut client, partition, 0).await, [(0, "lamp".to_string())]);
        }
        assert_eq!(deleted(&mut client).await, 0);
    });
    for name in foreign {
        assert_eq!(fs::read_to_string(folder.path().join(name)).unwrap(), name);
    }
}

#[test]
fn a_copy_of_a_partition_is_not_deleted() {
    let folder = Folder::new("copy");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await, (0, 0));
    });
    let segment = "00000000000000000000.log";
    let copies = ["orders-0-2027", "orders-00"].map(|name| folder.path().join(name));
    for copy in &copies {
        fs::create_dir(copy).unwrap();
        for file in ["topic", segment] {
            fs::copy(folder.path().join("orders-0").join(file), copy.join(file)).unwrap();
        }
    }
    let before = fs::read(copies[0].join(segment)).unwrap();
    with_server(Some(folder.path()), async |server| {
        assert_eq!(produced(&mut Client::new(&server), 0, one("chair").bytes()).await, (0, 1));
    });
    for copy in &copies {
        assert_eq!(fs::read(copy.join(segment)).unwrap(), before);
    }
}

#[test]
fn a_copy_does_not_hide_a_later_partition_of_the_same_name() {
    let folder = Folder::new("namesake");
    let (original, copy) = (folder.path().join("orders-0"), folder.path().join("copy"));
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await, (0, 0));
        fs::create_dir(&copy).unwrap();
        for file in ["topic", "00000000000000000000.log"] {
            fs::copy(original.join(file), copy.join(file)).unwrap();
        }
        assert_eq!(deleted(&mut client).await, 0);
        fs::rename(&copy, &original).unwrap();
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, one("chair").bytes()).await, (0, 0));
    });
    with_server(Some(folder.path()), async |server| {
        assert_eq!(all(&mut Client::new(&server), 0, 0).await, [(0, "chair".to_string())]);
    });
}

/// Creates `orders` with one record, copies its partition to `name`, and returns the copy's segment.
fn copy_partition(folder: &Folder, name: &str) -> PathBuf {
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await, (0, 0));
    });
    let copy = folder.path().join(name);
    fs::create_dir(&copy).unwrap();
    for entry in fs::read_dir(folder.path().join("orders-0")).unwrap() {
        let entry = entry.unwrap();
        fs::copy(entry.path(), copy.join(entry.file_name())).unwrap();
    }
    copy.join("00000000000000000000.log")
}

#[test]
fn a_copy_that_is_named_like_a_partition_outlives_its_topic() {
    for is_from_earlier_release in [false, true] {
        let folder = Folder::new("backup");
        let segment = copy_partition(&folder, "backup-0");
        if is_from_earlier_release {
            for dir in ["orders-0", "backup-0"] {
                fs::remove_file(folder.path().join(dir).join("partition")).unwrap();
            }
        }
        let before = fs::read(&segment).unwrap();

        with_server(Some(folder.path()), async |server| {
            assert_eq!(deleted(&mut Client::new(&server)).await, 0);
        });
        with_server(Some(folder.path()), async |_| {});
        assert!(!folder.path().join("orders-0").exists());
        assert_eq!(fs::read(&segment).unwrap(), before);
    }
}

#[test]
fn a_new_partition_does_not_take_over_a_copy_with_its_name() {
    let folder = Folder::new("taken");
    let segment = copy_partition(&folder, "orders-1");
    let before = fs::read(&segment).unwrap();
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(grown(&mut client, 2).await, 0);
        assert_eq!(produced(&mut client, 1, one("chair").bytes()).await, (0, 0));
    });
    with_server(Some(folder.path()), async |server| {
        assert_eq!(all(&mut Client::new(&server), 1, 0).await, [(0, "chair".to_string())]);
    });
    assert_eq!(fs::read(&segment).unwrap(), before);
}
