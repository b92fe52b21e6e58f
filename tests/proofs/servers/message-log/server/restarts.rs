//! What a start takes over from the run before it, and what it need not read.

use crate::client::{Client, Folder, config, with, with_server};
use crate::requests::*;
use crate::storage::{long, segments};
use dist_message_log::{Batch, Flush, ProducerEpoch, ProducerId, ReplicaConfig, Sequence, Stamp};
use dist_raft::{Index, Membership, Snapshot, Term};
use kafka_protocol::ResponseError;
use log_server::cluster::{Member, Place, State};
use log_server::logs::{CONTROLLER, Logs, LogsConfig, is_intact};
use node::Addr;
use std::fs::{self, OpenOptions};
use std::time::{Duration, SystemTime};
use tokio::task::LocalSet;
use tokio::time::{advance, pause, resume};

#[test]
fn a_start_reads_no_old_segment() {
    let folder = Folder::new("start");
    let wanted: Vec<(i64, String)> =
        (0..200).map(|number| (number, format!("{number:010000}"))).collect();
    let (id, epoch, sequence) = (ProducerId(7), ProducerEpoch(0), Sequence(0));
    let first = one(&wanted[0].1).stamped(Stamp { id, epoch, sequence });
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[("segment.bytes", "100000")]).await, 0);
        assert_eq!(produced(&mut client, 0, first.bytes()).await, (0, 0));
        for (offset, value) in &wanted[1..] {
            assert_eq!(produced(&mut client, 0, one(value).bytes()).await, (0, *offset));
        }
    });
    let segments = segments(&folder, "orders-0");
    assert!(segments.len() > 20);
    let summary = |number: usize| segments[number].with_extension("summary");
    for (is_changed, most) in [(false, 150_000), (true, 350_000)] {
        if is_changed {
            // One summary is damaged, and one tells of another segment.
            fs::write(summary(1), "damaged").unwrap();
            fs::copy(summary(3), summary(2)).unwrap();
        }
        with_server(Some(folder.path()), async |server| {
            let read = server.logs().bytes_read();
            assert!(read < most, "{read} bytes were read");
            let mut client = Client::new(&server);
            assert_eq!(produced(&mut client, 0, first.bytes()).await, (0, 0), "it is there");
            assert_eq!(all(&mut client, 0, 0).await, wanted);
        });
    }
}

/// A record of about a kilobyte, with this number of this producer.
fn of_producer(id: u64, sequence: u32) -> Batch {
    let (id, epoch, sequence) = (ProducerId(id), ProducerEpoch(0), Sequence(sequence));
    one(&long(0)).stamped(Stamp { id, epoch, sequence })
}

#[test]
fn a_producer_that_has_not_written_for_a_day_is_forgotten() {
    const DAY: Duration = Duration::from_secs(24 * 60 * 60);
    let folder = Folder::new("forgotten");
    let gap = ResponseError::OutOfOrderSequenceNumber.code();
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[("segment.bytes", "1024")]).await, 0);
        for (id, offset) in (0..4).zip(0..) {
            let batch = of_producer(id, 0);
            assert_eq!(produced(&mut client, 0, batch.bytes()).await, (0, offset));
        }
        assert_eq!(produced(&mut client, 0, of_producer(0, 7).bytes()).await, (gap, -1));
        pause();
        advance(DAY + DAY).await;
        server.logs().expire().await;
        resume();
        // Who is not known may go on with any number. The last segment is still written to, so its producer is known.
        assert_eq!(produced(&mut client, 0, of_producer(3, 7).bytes()).await, (gap, -1));
        assert_eq!(produced(&mut client, 0, of_producer(0, 7).bytes()).await, (0, 4));
        assert_eq!(produced(&mut client, 0, of_producer(0, 7).bytes()).await, (0, 4));
    });
    for segment in &segments(&folder, "orders-0")[..3] {
        let file = OpenOptions::new().write(true).open(segment).unwrap();
        file.set_modified(SystemTime::now() - DAY - DAY).unwrap();
    }
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(produced(&mut client, 0, of_producer(3, 7).bytes()).await, (gap, -1));
        assert_eq!(produced(&mut client, 0, of_producer(0, 7).bytes()).await, (0, 4));
        // A new producer is not a forgotten one: its second batch waits for the first, which can have been refused.
        let new = new_producer(&mut client).await;
        assert_eq!(produced(&mut client, 0, of_producer(new, 1).bytes()).await, (gap, -1));
        assert_eq!(produced(&mut client, 0, of_producer(1, 7).bytes()).await, (0, 5));
    });
}

/// How many partitions count as complete when a broker starts. It reaches no controller, and is
/// stopped in an orderly way.
fn complete(folder: &Folder, flush: Flush) -> usize {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    LocalSet::new().block_on(&runtime, async {
        let mut replica = ReplicaConfig::of_stage(6, Some(CONTROLLER));
        replica.log.flush = flush;
        replica.intact = is_intact(folder.path());
        let data = Some(folder.path().to_path_buf());
        let (logs, _messages) = Logs::new(LogsConfig { me: Addr(1), data, replica });
        let complete = logs.find().unwrap().len();
        logs.stop().await;
        complete
    })
}

/// What the machine says of its present start is no longer true.
fn lose_power(folder: &Folder) {
    let note = folder.path().join("boot~");
    let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or("none".into());
    let noted = fs::read_to_string(&note).unwrap_or_default();
    fs::write(&note, noted.replace(&boot, "an earlier start")).unwrap();
}

#[test]
fn a_gap_after_a_loss_of_power_ends_the_log() {
    let folder = Folder::new("gap");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        for number in 0..3 {
            assert_eq!(produced(&mut client, 0, one(&long(number)).bytes()).await, (0, number));
        }
    });
    // The second of three batches has not reached the disk.
    let last = segments(&folder, "orders-0").pop().unwrap();
    let mut bytes = fs::read(&last).unwrap();
    let third = bytes.len() / 3;
    bytes[third..2 * third].fill(0);
    fs::write(&last, &bytes).unwrap();
    lose_power(&folder);
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(all(&mut client, 0, 0).await, [(0, long(0))]);
        assert_eq!(produced(&mut client, 0, one("next").bytes()).await, (0, 1));
    });
    assert_eq!(fs::read(last.with_extension("log.gap1")).unwrap(), bytes);
}

#[test]
fn a_producer_goes_on_in_a_new_epoch_after_a_lost_record() {
    let folder = Folder::new("lost");
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, of_producer(7, 0).bytes()).await, (0, 0));
        assert_eq!(produced(&mut client, 0, of_producer(7, 1).bytes()).await, (0, 1));
    });
    let last = OpenOptions::new().write(true).open(&segments(&folder, "orders-0")[0]).unwrap();
    last.set_len(of_producer(7, 0).bytes().len() as u64).unwrap();
    lose_power(&folder);
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        let gap = ResponseError::OutOfOrderSequenceNumber.code();
        assert_eq!(produced(&mut client, 0, of_producer(7, 2).bytes()).await, (gap, -1));
        let stamp = Stamp { id: ProducerId(7), epoch: ProducerEpoch(1), sequence: Sequence(0) };
        assert_eq!(produced(&mut client, 0, one("next").stamped(stamp).bytes()).await, (0, 1));
    });
}

#[test]
fn after_a_loss_of_power_only_records_that_were_forced_to_the_disk_count() {
    let folder = Folder::new("power");
    for (flush, wanted) in [(Flush::Written, 0), (Flush::Synced, 1), (Flush::Written, 0)] {
        let mut config = config(Some(folder.path()));
        config.flush = flush;
        with(config, async |server| {
            let mut client = Client::new(&server);
            create(&mut client, 1, &[]).await;
            assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await.0, 0);
        });
        lose_power(&folder);
        assert_eq!(complete(&folder, Flush::Synced), wanted, "after a run with {flush:?}");
    }
}

#[test]
fn an_orderly_stop_erases_no_crash_and_invents_none() {
    for flush in [Flush::Written, Flush::Synced] {
        let folder = Folder::new("unreported");
        with_server(Some(folder.path()), async |server| {
            let mut client = Client::new(&server);
            assert_eq!(create(&mut client, 1, &[]).await, 0);
            assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await, (0, 0));
        });
        lose_power(&folder);
        for start in 0..2 {
            assert_eq!(complete(&folder, flush), 0, "start {start} with {flush:?}");
        }
        // Now the controller learns of the crash.
        with_server(Some(folder.path()), async |server| server.stop().await.unwrap());
        lose_power(&folder);
        for start in 0..2 {
            assert_eq!(complete(&folder, flush), 1, "start {start} with {flush:?}");
        }
    }
}

#[test]
fn a_clock_that_was_set_back_deletes_no_topic() {
    // In this image of the state, the broker has registered in the year 2255.
    let (life, mut state) = (9_000_000_000_000_000, State::default());
    state.members.insert(Addr(1), Member { life, number: 0, alive: true, place: Place::default() });
    let image = postcard::to_vec(&state).unwrap().into();
    let membership = Membership::of([Addr(1)]);
    let snapshot = Snapshot { index: Index(1), term: Term(0), membership, image };
    let folder = Folder::new("clock");
    let raft = folder.path().join("cluster/raft");
    fs::create_dir_all(&raft).unwrap();
    fs::write(raft.join("snapshot"), postcard::to_vec(&Some(snapshot)).unwrap()).unwrap();
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await, (0, 0));
    });
    with_server(Some(folder.path()), async |server| {
        assert_eq!(all(&mut Client::new(&server), 0, 0).await, [(0, "lamp".to_string())]);
    });
}
