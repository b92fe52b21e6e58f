//! What the settings of a topic delete.

use crate::client::{Client, Folder, with_server};
use crate::requests::*;
use crate::storage::{long, segments};
use dist_message_log::{Batch, ProducerEpoch, ProducerId, Sequence, Stamp};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::{ApiKey, FetchResponse};
use std::fs;
use std::time::{Duration, UNIX_EPOCH};
use tokio::time::{advance, pause, resume};

#[test]
fn old_segments_go_by_size() {
    let folder = Folder::new("size");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        let settings = [("retention.bytes", "5000"), ("segment.bytes", "2048")];
        assert_eq!(create(&mut client, 1, &settings).await, 0);
        for number in 0..20 {
            let batch = one(&long(number));
            assert_eq!(produced(&mut client, 0, batch.bytes()).await, (0, number));
        }
        server.logs().expire().await;
        let first = offset_of(&mut client, 0, -2).await;
        let kept: u64 =
            segments(&folder, "orders-0").iter().map(|s| fs::metadata(s).unwrap().len()).sum();
        assert!((5_000..8_000).contains(&kept), "{kept} bytes are kept, from offset {first} on");
        let left = all(&mut client, 0, first).await;
        assert_eq!((left[0].0, left.last().unwrap().0), (first, 19));
        let answer: FetchResponse = client.call(ApiKey::Fetch, 10, &fetch(0, 0, 10_000)).await;
        assert_eq!(error(&answer), ResponseError::OffsetOutOfRange.code());
    });
}

#[test]
fn records_go_by_their_time_although_nothing_more_is_written() {
    let folder = Folder::new("idle");
    let now = i64::try_from(UNIX_EPOCH.elapsed().unwrap().as_millis()).unwrap();
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 2, &[("retention.ms", "86400000")]).await, 0);
        for (index, time) in [(0, 100), (1, now)] {
            let batch = Batch::of(&[record("lamp", time), record("chair", 100)]);
            assert_eq!(produced(&mut client, index, batch.bytes()).await, (0, 0));
        }
        server.logs().expire().await;
        assert_eq!(offset_of(&mut client, 0, -2).await, 2);
        assert_eq!(offset_of(&mut client, 1, -2).await, 0);
        server.stop().await.unwrap();
    });
    with_server(Some(folder.path()), async |server| {
        let (mut client, new) = (Client::new(&server), Batch::of(&[record("table", now)]));
        assert_eq!(produced(&mut client, 0, new.bytes()).await, (0, 2), "no offset is used twice");
        assert_eq!(all(&mut client, 0, 2).await, [(2, "table".to_string())]);
    });
}

#[test]
fn a_producer_waits_for_one_deletion_and_not_for_all() {
    const HOUR: Duration = Duration::from_secs(60 * 60);
    let folder = Folder::new("deletions");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        let settings = [("retention.ms", "3600000"), ("segment.bytes", "1024")];
        assert_eq!(create(&mut client, 1, &settings).await, 0);
        // A record without a timestamp is as old as its file.
        let one = |value: &str| Batch::of(&[record(value, -1)]);
        for number in 0..100 {
            assert_eq!(produced(&mut client, 0, one(&long(number)).bytes()).await, (0, number));
        }
        pause();
        advance(HOUR + HOUR).await;
        resume();
        let other = server.clone();
        let expires = tokio::task::spawn_local(async move { other.logs().expire().await });
        while offset_of(&mut client, 0, -2).await == 0 {}
        assert_eq!(produced(&mut client, 0, one("next").bytes()).await, (0, 100));
        let left = segments(&folder, "orders-0").len();
        assert!(left > 50, "only {left} segments are left");
        expires.await.unwrap();
        assert_eq!(all(&mut client, 0, 100).await, [(100, "next".to_string())]);
        assert_eq!(offset_of(&mut client, 0, -2).await, 100);
    });
}

#[test]
fn a_search_by_time_goes_on_behind_deleted_records() {
    let folder = Folder::new("search");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        let settings = [("retention.bytes", "1"), ("segment.bytes", "4000000")];
        assert_eq!(create(&mut client, 1, &settings).await, 0);
        // Offset 40 is the first new record, and the first segment ends behind it.
        for number in 0..50 {
            let time = if number < 40 { 100 } else { 200 };
            let large = Batch::of(&[record(&"x".repeat(90_000), time)]);
            assert_eq!(produced(&mut client, 0, large.bytes()).await, (0, number));
        }
        let (before, other) = (server.logs().bytes_read(), server.clone());
        let search = tokio::task::spawn_local(async move {
            let mut client = Client::new(&other);
            offset_of(&mut client, 0, 150).await
        });
        while server.logs().bytes_read() == before {
            tokio::task::yield_now().await;
        }
        server.logs().expire().await;
        let first = offset_of(&mut client, 0, -2).await;
        assert!(first > 40, "the first segment is still there");
        assert_eq!(search.await.unwrap(), first);
    });
}

#[test]
fn a_refused_batch_is_no_duplicate_after_old_segments_went() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        let settings = [("retention.bytes", "1000"), ("segment.bytes", "1024")];
        assert_eq!(create(&mut client, 1, &settings).await, 0);
        for number in 0..3 {
            assert_eq!(produced(&mut client, 0, one(&long(number)).bytes()).await, (0, number));
        }
        server.logs().expire().await;
        assert!(offset_of(&mut client, 0, -2).await > 0);
        let stamped = |sequence| {
            let (id, epoch) = (ProducerId(7), ProducerEpoch(0));
            one("lamp").stamped(Stamp { id, epoch, sequence: Sequence(sequence) })
        };
        // The log may have had batch 0, so batch 1 is appended. But batch 0 was refused, and comes again.
        assert_eq!(produced(&mut client, 0, stamped(1).bytes()).await, (0, 3));
        let why = ResponseError::OutOfOrderSequenceNumber.code();
        assert_eq!(produced(&mut client, 0, stamped(0).bytes()).await, (why, -1));
        assert_eq!(produced(&mut client, 0, stamped(1).bytes()).await, (0, 3));
        // Nor is it a duplicate when it is older than all five batches that the table knows.
        for (sequence, offset) in (2..8).zip(4..) {
            assert_eq!(produced(&mut client, 0, stamped(sequence).bytes()).await, (0, offset));
            assert_eq!(produced(&mut client, 0, stamped(0).bytes()).await, (why, -1));
        }
    });
}
