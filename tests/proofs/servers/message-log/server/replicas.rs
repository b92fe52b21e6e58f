//! What brokers copy from each other: a partition without the rest of its broker.

use crate::client::Folder;
use crate::requests::{one, record};
#[cfg(unix)]
use crate::storage::segments;
use dist_message_log::{
    Acks, Batch, EpochAnswer, EpochEnd, Fetch, Fetched, LeaderEpoch, Msg, Offset, Partition,
    PartitionEpoch, ProducerEpoch, ProducerId, ReplicaConfig, Reply, Request, Sequence, Stamp,
    TopicPartition,
};
use log_server::logs::{CONTROLLER, Logs, LogsConfig, Outgoing, Served, Settings};
use node::Addr;
#[cfg(unix)]
use std::fs;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::task::LocalSet;
use tokio::time::{advance, pause};

const HERE: Addr = Addr(1);
const THERE: Addr = Addr(2);
const EPOCH: LeaderEpoch = LeaderEpoch(1);

fn orders() -> TopicPartition {
    TopicPartition::new("orders", 0)
}

/// The partition on both brokers, in the leadership with this number.
fn led_by(leader: Addr, number: u32) -> Served {
    let state = Partition {
        replicas: vec![HERE, THERE],
        min_insync: 1,
        leader: Some(leader),
        leader_epoch: LeaderEpoch(number),
        partition_epoch: PartitionEpoch(number),
        isr: [leader].into(),
        ..Partition::default()
    };
    let settings = Settings { segment_bytes: Some(2_000_000), ..Settings::default() };
    Served { topic: 1, settings, state, first_new_producer: 0 }
}

/// Runs a test with a partition that both brokers have, and that `leader` leads.
fn with_partition(
    data: Option<&Path>,
    leader: Addr,
    test: impl AsyncFnOnce(Logs, UnboundedReceiver<Outgoing>),
) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    LocalSet::new().block_on(&runtime, async {
        let (logs, messages) = Logs::new(LogsConfig {
            me: HERE,
            data: data.map(Path::to_path_buf),
            replica: ReplicaConfig::of_stage(6, Some(CONTROLLER)),
        });
        logs.serve(&orders(), led_by(leader, 1));
        test(logs, messages).await;
    });
}

#[test]
fn a_follower_far_behind_costs_no_more_than_its_records() {
    let folder = Folder::new("follower");
    with_partition(Some(folder.path()), HERE, async |logs, mut messages| {
        for number in 0..100 {
            let batch = one(&format!("{number:060000}"));
            let request = Request::Produce { acks: Acks::All, batch };
            let produced = logs.ask(&orders(), request).await;
            assert_eq!(produced, Some(Reply::Produced { base_offset: Some(Offset(number)) }));
        }
        let most = u64::from(ReplicaConfig::of_stage(6, None).fetch_bytes);
        let mut offset = Offset(0);
        while offset < Offset(100) {
            let before = logs.bytes_read();
            let fetch = Fetch { leader_epoch: EPOCH, offset, high_watermark: Offset(0) };
            logs.deliver(&orders(), THERE, Msg::Fetch(fetch));
            let fetched = loop {
                if let (_, THERE, Msg::Fetched(fetched)) = messages.recv().await.unwrap() {
                    break fetched;
                }
            };
            let read = logs.bytes_read() - before;
            assert!(read <= most + 40_000, "{read} bytes were read at offset {offset}");
            assert_eq!(fetched.batches[0].base_offset(), offset);
            assert!(fetched.batches.is_sorted_by_key(Batch::base_offset));
            offset = fetched.batches.last().unwrap().next_offset();
        }
    });
}

#[cfg(unix)]
#[test]
fn a_segment_that_cannot_be_opened_stops_the_server() {
    let folder = Folder::new("closed");
    with_partition(Some(folder.path()), HERE, async |logs, _messages| {
        for _ in 0..5 {
            let batch = one(&"x".repeat(900_000));
            let request = Request::Produce { acks: Acks::Leader, batch };
            assert!(logs.ask(&orders(), request).await.is_some());
        }
        // It is not damaged: with too many open files, for example, a restart helps.
        let old = &segments(&folder, "orders-0")[0];
        fs::remove_file(old).unwrap();
        std::os::unix::fs::symlink(old, old).unwrap();
        let request = Request::Fetch { offset: Offset(0), max_bytes: 1 };
        assert_eq!(logs.ask(&orders(), request).await, None);
        let why = logs.failure().unwrap().to_string();
        assert!(why.contains(old.to_str().unwrap()), "{why}");
    });
}

#[test]
fn a_follower_does_not_fetch_again_after_an_answer_that_it_had() {
    with_partition(None, THERE, async |logs, mut messages| {
        let mut fetches = || {
            let sent = std::iter::from_fn(|| messages.try_recv().ok());
            let fetches = sent.filter_map(|(_, to, msg)| match msg {
                Msg::Fetch(fetch) if to == THERE => Some(fetch.offset),
                _ => None,
            });
            fetches.collect::<Vec<Offset>>()
        };
        assert_eq!(fetches(), [Offset(0)]);
        let answer = Msg::Fetched(Fetched {
            leader_epoch: EPOCH,
            batches: vec![one("lamp").placed(Offset(0), EPOCH)],
            high_watermark: Offset(0),
            start: Offset(0),
        });
        // Both answer the request for offset 0, which was repeated.
        logs.deliver(&orders(), THERE, answer.clone());
        logs.deliver(&orders(), THERE, answer);
        assert_eq!(fetches(), [Offset(1)]);
    });
}

#[test]
fn a_follower_deletes_what_its_leader_has_deleted() {
    const DAY: Duration = Duration::from_secs(24 * 60 * 60);
    with_partition(None, THERE, async |logs, _messages| {
        let copy = |offsets: Range<u64>, start| {
            let high_watermark = Offset(offsets.end);
            let batches = offsets.map(|offset| one("lamp").placed(Offset(offset), EPOCH));
            let (batches, start) = (batches.collect(), Offset(start));
            let fetched = Fetched { leader_epoch: EPOCH, batches, high_watermark, start };
            logs.deliver(&orders(), THERE, Msg::Fetched(fetched));
        };
        copy(0..2, 0);
        pause();
        advance(DAY + DAY).await;
        logs.expire().await;
        // The segment is old, so one batch of this answer begins another one. The replica fetches the rest next.
        copy(2..4, 0);
        assert_eq!(logs.first_since(&orders(), i64::MAX), Some(Offset(3)));
        copy(3..4, 2);
        assert_eq!(logs.readable(&orders()).map(|all| all.start), Some(Offset(0)));
        logs.expire().await;
        assert_eq!(logs.readable(&orders()).map(|all| all.start), Some(Offset(2)));
        // The late answer of a deleted topic of this name deletes nothing.
        let (leader_epoch, high_watermark, start) = (LeaderEpoch(0), Offset(9), Offset(9));
        let late = Fetched { leader_epoch, batches: Vec::new(), high_watermark, start };
        logs.deliver(&orders(), THERE, Msg::Fetched(late));
        logs.expire().await;
        assert_eq!(logs.readable(&orders()).map(|all| all.start), Some(Offset(2)));
    });
}

#[test]
fn a_follower_that_cuts_off_segments_knows_the_producers_of_the_others() {
    const ALL: u64 = 12;
    for left in [1, 7] {
        let folder = Folder::new(&format!("cut-{left}"));
        with_partition(Some(folder.path()), THERE, async |logs, mut messages| {
            // Two batches in a segment, each of another producer.
            let batch = |number| {
                let (id, epoch) = (ProducerId(number), ProducerEpoch(0));
                one(&"x".repeat(900_000)).stamped(Stamp { id, epoch, sequence: Sequence(0) })
            };
            for number in 0..ALL {
                let fetched = Msg::Fetched(Fetched {
                    leader_epoch: EPOCH,
                    batches: vec![batch(number).placed(Offset(number), EPOCH)],
                    high_watermark: Offset(0),
                    start: Offset(0),
                });
                logs.deliver(&orders(), THERE, fetched);
                // It fetches the next batch when the disk has this one.
                while !matches!(messages.recv().await.unwrap(),
                    (_, THERE, Msg::Fetch(fetch)) if fetch.offset == Offset(number + 1))
                {
                }
            }
            // The next leader has only the first batches.
            let before = logs.bytes_read();
            logs.serve(&orders(), led_by(THERE, 2));
            let end = EpochEnd { epoch: Some(EPOCH), end_offset: Offset(left) };
            let answer = EpochAnswer { leader_epoch: LeaderEpoch(2), end };
            logs.deliver(&orders(), THERE, Msg::EpochEndOffset(answer));
            let read = logs.bytes_read() - before;
            assert!(read < 4_000_000, "{read} bytes were read: more than the last segment");
            logs.serve(&orders(), led_by(HERE, 3));
            for number in 0..ALL {
                let id = ALL - 1 - number;
                let request = Request::Produce { acks: Acks::Leader, batch: batch(id) };
                let produced = logs.ask(&orders(), request).await;
                // What is not there any more is appended, the last one first.
                let wanted = if id < left { id } else { left + number };
                assert_eq!(produced, Some(Reply::Produced { base_offset: Some(Offset(wanted)) }));
            }
        });
    }
}

#[test]
fn a_follower_of_an_empty_log_stores_where_it_begins() {
    let folder = Folder::new("empty");
    with_partition(Some(folder.path()), THERE, async |logs, mut messages| {
        let start = Offset(9);
        let fetched =
            Fetched { leader_epoch: EPOCH, batches: Vec::new(), high_watermark: start, start };
        logs.deliver(&orders(), THERE, Msg::Fetched(fetched));
        while !matches!(messages.recv().await.unwrap(), (.., Msg::Fetch(fetch)) if fetch.offset == start)
        {
        }
    });
    with_partition(Some(folder.path()), HERE, async |logs, _messages| {
        assert_eq!(logs.readable(&orders()), Some(Offset(9)..Offset(9)));
    });
}

/// The leader of `epoch` has committed these records, and has deleted all before `start`.
fn fetched(epoch: u32, offsets: Range<u64>, start: u64) -> Msg {
    let (leader_epoch, high_watermark) = (LeaderEpoch(epoch), Offset(offsets.end));
    let batches = offsets.map(|offset| one("lamp").placed(Offset(offset), leader_epoch)).collect();
    Msg::Fetched(Fetched { leader_epoch, batches, high_watermark, start: Offset(start) })
}

/// The leader of epoch 2 has no record of an earlier epoch, and its log begins at `start`.
fn follow_empty_leader(logs: &Logs, start: u64) {
    logs.serve(&orders(), led_by(THERE, 2));
    let end = EpochEnd { epoch: None, end_offset: Offset(start) };
    let answer = EpochAnswer { leader_epoch: LeaderEpoch(2), end };
    logs.deliver(&orders(), THERE, Msg::EpochEndOffset(answer));
}

#[test]
fn a_follower_that_is_killed_while_it_empties_its_log_keeps_its_end() {
    let folder = Folder::new("emptied");
    with_partition(Some(folder.path()), THERE, async |logs, mut messages| {
        logs.deliver(&orders(), THERE, fetched(1, 0..2, 0));
        while !matches!(messages.recv().await.unwrap(), (.., Msg::Fetch(fetch)) if fetch.offset == Offset(2))
        {
        }
        // The test ends while the first change waits for the disk, so no later one happens.
        follow_empty_leader(&logs, 2);
    });
    with_partition(Some(folder.path()), HERE, async |logs, _messages| {
        assert_eq!(logs.readable(&orders()).unwrap().end, Offset(2));
    });
}

#[test]
fn a_follower_keeps_new_records_at_offsets_that_were_deleted_before() {
    with_partition(None, THERE, async |logs, _messages| {
        logs.deliver(&orders(), THERE, fetched(1, 9..10, 9));
        // The last replica in sync has lost its disk, and the offsets begin again.
        follow_empty_leader(&logs, 0);
        logs.deliver(&orders(), THERE, fetched(2, 0..2, 0));
        logs.expire().await;
        assert_eq!(logs.readable(&orders()), Some(Offset(0)..Offset(2)));
    });
}

#[test]
fn an_empty_follower_whose_log_begins_inside_a_batch_catches_up() {
    with_partition(None, THERE, async |logs, _messages| {
        logs.deliver(&orders(), THERE, fetched(1, 1..1, 1));
        // A leader that has lost its log has stored two records in one batch at offset 0.
        let batch = Batch::of(&vec![record("lamp", 100); 2]).placed(Offset(0), EPOCH);
        let (batches, high_watermark, start) = (vec![batch], Offset(2), Offset(0));
        let answer = Msg::Fetched(Fetched { leader_epoch: EPOCH, batches, high_watermark, start });
        logs.deliver(&orders(), THERE, answer.clone());
        logs.deliver(&orders(), THERE, answer);
        assert_eq!(logs.readable(&orders()), Some(Offset(0)..Offset(2)));
    });
}
