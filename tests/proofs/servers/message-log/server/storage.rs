//! The partitions' files: what a restart finds, and what a crash leaves.

use crate::client::{Client, Folder, config, refused, with, with_server};
use crate::requests::*;
use dist_message_log::{Batch, Flush};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::{ApiKey, FetchResponse, ProduceResponse};
use std::fs::{self, OpenOptions};
use std::io::Write;
use std::net::TcpListener;
use std::path::PathBuf;

/// The segments of a partition, in order.
pub fn segments(folder: &Folder, partition: &str) -> Vec<PathBuf> {
    let files = fs::read_dir(folder.path().join(partition)).unwrap();
    let paths = files.map(|file| file.unwrap().path());
    let mut segments: Vec<PathBuf> =
        paths.filter(|p| p.extension().is_some_and(|e| e == "log")).collect();
    segments.sort();
    segments
}

/// A text of about a kilobyte.
pub fn long(number: i64) -> String {
    format!("{number:01000}")
}

#[test]
fn many_segments_are_read_and_opened_again() {
    let folder = Folder::new("many");
    let wanted: Vec<(i64, String)> = (0..200).map(|number| (number, long(number))).collect();
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[("segment.bytes", "8192")]).await, 0);
        for (offset, value) in &wanted {
            assert_eq!(produced(&mut client, 0, one(value).bytes()).await, (0, *offset));
        }
        assert_eq!(all(&mut client, 0, 0).await, wanted);
        server.stop().await.unwrap();
    });
    assert!(segments(&folder, "orders-0").len() > 20);
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(all(&mut client, 0, 0).await, wanted);
        assert_eq!(offset_of(&mut client, 0, -1).await, 200);
        assert_eq!(produced(&mut client, 0, one("next").bytes()).await, (0, 200));
        server.stop().await.unwrap();
    });
}

#[test]
fn a_consumer_far_behind_costs_no_more_than_its_records() {
    const MOST: i32 = 100_000;
    // An answer ends before the batch that has no room, and the index leads up to 16 KiB before its first one.
    const SLACK: u64 = 40_000;
    let folder = Folder::new("behind");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[("segment.bytes", "1000000")]).await, 0);
        for number in 0..300 {
            let batch = one(&format!("{number:010000}"));
            assert_eq!(produced(&mut client, 0, batch.bytes()).await, (0, number));
        }
        assert!(segments(&folder, "orders-0").len() > 3);
        let mut next = 0;
        while next < 300 {
            let before = server.logs().bytes_read();
            let mut request = fetch(0, next, 0);
            request.topics[0].partitions[0].partition_max_bytes = MOST;
            let answer: FetchResponse = client.call(ApiKey::Fetch, 10, &request).await;
            let (found, read) = (batches(&answer), server.logs().bytes_read() - before);
            assert!(read <= MOST as u64 + SLACK, "{read} bytes were read at offset {next}");
            let offsets = found.iter().map(|batch| i64::try_from(batch.base_offset().0).unwrap());
            assert!(offsets.eq(next..next + found.len() as i64), "{next}: {found:?}");
            assert!(found.len() == 9 || next + found.len() as i64 == 300, "{}", found.len());
            next += found.len() as i64;
        }
        // Who keeps up reads nothing from the disk.
        let before = server.logs().bytes_read();
        assert_eq!(produced(&mut client, 0, one("next").bytes()).await, (0, 300));
        assert_eq!(all(&mut client, 0, 300).await, [(300, "next".to_string())]);
        assert_eq!(server.logs().bytes_read(), before);
    });
}

#[test]
fn with_fsync_every_answer_waits_for_the_disk() {
    let folder = Folder::new("fsync");
    let mut config = config(Some(folder.path()));
    config.flush = Flush::Synced;
    with(config.clone(), async |server| {
        let mut clients: Vec<Client> = (0..8).map(|_| Client::new(&server)).collect();
        assert_eq!(create(&mut clients[0], 2, &[("segment.bytes", "4096")]).await, 0);
        for round in 0..10 {
            // One sync serves those who wait at the same time.
            for client in &mut clients {
                client.send(ApiKey::Produce, 7, &produce(0, one(&long(round)).bytes())).await;
            }
            for client in &mut clients {
                let answer: ProduceResponse = client.answer(7).await;
                assert_eq!(answer.responses[0].partition_responses[0].error_code, 0);
            }
        }
    });
    with(config, async |server| {
        let found = all(&mut Client::new(&server), 0, 0).await;
        let offsets: Vec<i64> = found.iter().map(|(offset, _)| *offset).collect();
        assert_eq!(offsets, (0..80).collect::<Vec<i64>>());
    });
}

#[test]
fn a_torn_batch_is_cut_off() {
    let folder = Folder::new("torn");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await, (0, 0));
        // No orderly stop: the next start has to look.
    });
    let last = segments(&folder, "orders-0").pop().unwrap();
    let intact = fs::metadata(&last).unwrap().len();
    let torn = one("chair").bytes()[..50].to_vec();
    OpenOptions::new().append(true).open(&last).unwrap().write_all(&torn).unwrap();
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(all(&mut client, 0, 0).await, [(0, "lamp".to_string())]);
        assert_eq!(fs::metadata(&last).unwrap().len(), intact);
        assert_eq!(produced(&mut client, 0, one("table").bytes()).await, (0, 1));
    });
}

#[test]
fn a_damaged_partition_is_not_served_and_the_others_are() {
    let folder = Folder::new("damaged");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 3, &[("segment.bytes", "1024")]).await, 0);
        for number in 0..3 {
            for partition in 0..3 {
                let batch = one(&long(number));
                assert_eq!(produced(&mut client, partition, batch.bytes()).await, (0, number));
            }
        }
    });
    // Of one partition, a segment in the middle has lost its end; of another one, a file is gone.
    let middle = &segments(&folder, "orders-0")[1];
    let len = fs::metadata(middle).unwrap().len();
    OpenOptions::new().write(true).open(middle).unwrap().set_len(len - 1).unwrap();
    fs::remove_file(&segments(&folder, "orders-1")[1]).unwrap();
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        let why = ResponseError::KafkaStorageError.code();
        for partition in [0, 1] {
            let answer: FetchResponse =
                client.call(ApiKey::Fetch, 10, &fetch(partition, 0, 0)).await;
            assert_eq!(error(&answer), why);
            assert_eq!(produced(&mut client, partition, one("no").bytes()).await, (why, -1));
        }
        assert_eq!(all(&mut client, 2, 0).await.len(), 3);
        assert_eq!(produced(&mut client, 2, one("yes").bytes()).await, (0, 3));
        // The topic can be deleted, even if someone has deleted the folder of a damaged partition.
        fs::remove_dir_all(folder.path().join("orders-0")).unwrap();
        assert_eq!(deleted(&mut client).await, 0);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, one("new").bytes()).await, (0, 0));
    });
}

#[test]
fn damage_that_a_reader_finds_stops_only_its_partition() {
    let folder = Folder::new("found");
    let why = ResponseError::KafkaStorageError.code();
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 2, &[("segment.bytes", "1024")]).await, 0);
        for number in 0..3 {
            for partition in 0..2 {
                let batch = one(&long(number));
                assert_eq!(produced(&mut client, partition, batch.bytes()).await, (0, number));
            }
        }
        let old = &segments(&folder, "orders-0")[0];
        OpenOptions::new().write(true).open(old).unwrap().set_len(100).unwrap();
        let answer: FetchResponse = client.call(ApiKey::Fetch, 10, &fetch(0, 0, 0)).await;
        assert_eq!(error(&answer), why);
        assert_eq!(produced(&mut client, 0, one("no").bytes()).await, (why, -1));
        assert_eq!(produced(&mut client, 1, one("yes").bytes()).await, (0, 3));
        server.stop().await.unwrap();
    });
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(produced(&mut client, 0, one("no").bytes()).await, (why, -1));
        assert_eq!(all(&mut client, 1, 0).await.len(), 4);
    });
}

#[test]
fn a_copy_without_the_topics_is_refused_and_stays() {
    let folder = Folder::new("copied");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await, (0, 0));
    });
    let (topics, away) = (folder.path().join("cluster"), folder.path().join("away"));
    fs::rename(&topics, &away).unwrap();
    let why = refused(config(Some(folder.path())));
    assert!(why.contains("no directory cluster"), "{why}");
    fs::rename(&away, &topics).unwrap();
    with_server(Some(folder.path()), async |server| {
        assert_eq!(all(&mut Client::new(&server), 0, 0).await, [(0, "lamp".to_string())]);
    });
    // Without its topic's id, a folder is not served, and not deleted either.
    fs::remove_file(folder.path().join("orders-0/topic")).unwrap();
    with_server(Some(folder.path()), async |server| {
        assert_eq!(all(&mut Client::new(&server), 0, 0).await, []);
    });
    let (new, aside) = (folder.path().join("orders-0"), folder.path().join("unknown~1"));
    fs::copy(new.join("topic"), aside.join("topic")).unwrap();
    fs::remove_dir_all(&new).unwrap();
    fs::rename(aside, new).unwrap();
    with_server(Some(folder.path()), async |server| {
        assert_eq!(all(&mut Client::new(&server), 0, 0).await, [(0, "lamp".to_string())]);
    });
}

#[test]
fn a_new_partition_costs_no_fsync_on_the_servers_thread() {
    let folder = Folder::new("new");
    let mut config = config(Some(folder.path()));
    config.flush = Flush::Synced;
    with(config, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await, (0, 0));
        // Each file whose content is replaced costs one.
        let files = fs::read_dir(folder.path().join("orders-0")).unwrap();
        let mut names: Vec<_> = files.map(|file| file.unwrap().file_name()).collect();
        names.sort();
        assert_eq!(names, ["00000000000000000000.log", "partition", "topic"]);
    });
}

#[test]
fn a_start_finishes_a_deletion() {
    let folder = Folder::new("deleted");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await, (0, 0));
    });
    // What a kill leaves: some of the files are gone already.
    let deleted = folder.path().join("deleted~");
    fs::rename(folder.path().join("orders-0"), &deleted).unwrap();
    fs::remove_file(deleted.join("topic")).unwrap();
    with_server(Some(folder.path()), async |_| assert!(!deleted.exists()));
}

#[test]
fn a_search_by_time_passes_over_old_segments() {
    let folder = Folder::new("skip");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[("segment.bytes", "100000")]).await, 0);
        for number in 0..40 {
            let large = Batch::of(&[record(&"x".repeat(90_000), number)]);
            assert_eq!(produced(&mut client, 0, large.bytes()).await, (0, number));
        }
        let before = server.logs().bytes_read();
        assert_eq!(offset_of(&mut client, 0, 30).await, 30);
        assert_eq!(offset_of(&mut client, 0, 40).await, -1, "no record is so new");
        let read = server.logs().bytes_read() - before;
        assert!(read < 2_000_000, "{read} bytes were read");
    });
}

#[test]
fn the_folder_of_a_lone_broker_is_refused_in_a_cluster() {
    let folder = Folder::new("lone");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await, (0, 0));
    });
    let peer = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let mut cluster = config(Some(folder.path()));
    cluster.peers = (1..=3).map(|id| (id, peer.clone())).collect();
    let why = refused(cluster);
    assert!(why.contains("broker 1 of [1], but this is broker 1 of [1, 2, 3]"), "{why}");
    with_server(Some(folder.path()), async |server| {
        assert_eq!(all(&mut Client::new(&server), 0, 0).await, [(0, "lamp".to_string())]);
    });
}
