//! `kill -9` under load: no record that was acknowledged under `acks=all` is lost, duplicated or reordered within its partition.

use super::brokers::Brokers;
use super::client::Client;
use super::writer::{PATIENCE, Progress, TOPIC, judge, read, write};
use crate::draw::Draw;
use crate::outcome::{Checked, Outcome, ensure, fail};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::thread::{ScopedJoinHandle, scope, sleep};
use std::time::{Duration, Instant};

/// Rounds in which one broker is killed.
const ROUNDS: u32 = 20;
/// In a cluster, all brokers are killed at once after every so many of these rounds.
const ALL_AFTER: u32 = 4;
const PARTITIONS: i32 = 2;
/// Two for each partition.
const WRITERS: usize = 4;
/// Records that must be acknowledged between two kills.
const BETWEEN: u64 = 200;

/// One broker with its data in files.
pub fn one_broker() -> Checked {
    rounds(1)
}

/// A cluster: any one of three brokers, and now and then all of them at once.
pub fn three_brokers() -> Checked {
    rounds(3)
}

fn rounds(count: usize) -> Checked {
    let mut brokers = Brokers::start(count)?;
    create_topic(&brokers)?;
    let addresses = brokers.addresses();
    let progress = Progress {
        writing: AtomicBool::new(true),
        acknowledged: AtomicU64::new(0),
    };
    let partition_of = |writer: usize| writer as i32 % PARTITIONS;
    let (all_at_once, counts, seen) = scope(|scope| {
        let (addresses, progress) = (&addresses, &progress);
        let writers = (0..WRITERS).map(|writer| {
            scope.spawn(move || write(writer, partition_of(writer), addresses, progress))
        });
        let writers: Vec<_> = writers.collect();
        let readers = (0..PARTITIONS).map(|partition| {
            scope.spawn(move || {
                let mut seen = Vec::new();
                let done = |_| !progress.writing.load(Relaxed);
                read(partition, addresses, &mut seen, done).map(|()| seen)
            })
        });
        let readers: Vec<_> = readers.collect();
        let killed = kill_again_and_again(&mut brokers, progress);
        progress.writing.store(false, Relaxed);
        let (counts, seen) = (joined(writers), joined(readers));
        // What went wrong in a thread says more than that the kills waited for it in vain.
        let (counts, seen) = (counts?, seen?);
        Ok::<_, Outcome>((killed?, counts, seen))
    })?;
    for (partition, seen) in (0..).zip(&seen) {
        let counts: Vec<(usize, u32)> = counts.iter().copied().enumerate().collect();
        let counts: Vec<_> = counts
            .into_iter()
            .filter(|(writer, _)| partition_of(*writer) == partition)
            .collect();
        let total: u32 = counts.iter().map(|(_, count)| count).sum();
        let mut values = Vec::new();
        read(partition, &addresses, &mut values, |n| n >= total as usize)?;
        judge(partition, &values, &counts)?;
        ensure(values.starts_with(seen), || {
            format!("partition {partition}: a consumer had read other records before")
        })?;
    }
    let acknowledged = progress.acknowledged.load(Relaxed);
    let of_all = match count {
        1 => String::new(),
        _ => format!(" of one broker and {all_at_once} of all {count} at once"),
    };
    Ok(format!(
        "{ROUNDS} kills{of_all}: all {acknowledged} acknowledged records are there once, and in order"
    ))
}

fn joined<T>(threads: Vec<ScopedJoinHandle<'_, Result<T, Outcome>>>) -> Result<Vec<T>, Outcome> {
    let ended = threads.into_iter().map(|thread| match thread.join() {
        Ok(ended) => ended,
        Err(_) => fail("a thread of the check panicked"),
    });
    ended.collect()
}

/// A cluster needs a moment until it can.
fn create_topic(brokers: &Brokers) -> Result<(), Outcome> {
    let (started, replicas) = (Instant::now(), brokers.count() as i16);
    loop {
        let mut client = Client::connect(&brokers.addresses()[0])?;
        let error = client.create(TOPIC, PARTITIONS, replicas)?;
        if error == 0 {
            return Ok(());
        }
        ensure(started.elapsed() < PATIENCE, || {
            format!("no topic can be created: Kafka's error {error}")
        })?;
        sleep(Duration::from_millis(50));
    }
}

/// Kills one broker after the other, and in a cluster sometimes all; returns how often it was all.
fn kill_again_and_again(brokers: &mut Brokers, progress: &Progress) -> Result<u32, Outcome> {
    let (mut draw, mut all_at_once) = (Draw::new(9), 0);
    for round in 1..=ROUNDS {
        let one = draw.below(brokers.count() as u64) as usize;
        kill(brokers, one..one + 1, progress, &mut draw)?;
        if brokers.count() > 1 && round.is_multiple_of(ALL_AFTER) {
            kill(brokers, 0..brokers.count(), progress, &mut draw)?;
            all_at_once += 1;
        }
    }
    Ok(all_at_once)
}

/// Kills these brokers at a random moment under load, and starts them again.
fn kill(
    brokers: &mut Brokers,
    mut victims: Range<usize>,
    progress: &Progress,
    draw: &mut Draw,
) -> Result<(), Outcome> {
    let (before, started) = (progress.acknowledged.load(Relaxed), Instant::now());
    while progress.acknowledged.load(Relaxed) < before + BETWEEN {
        ensure(started.elapsed() < PATIENCE, || {
            format!("before a kill: not {BETWEEN} records were acknowledged in {PATIENCE:?}")
        })?;
        sleep(Duration::from_millis(1));
    }
    sleep(Duration::from_micros(draw.below(200_000)));
    victims.clone().for_each(|broker| brokers.kill(broker));
    sleep(Duration::from_micros(draw.below(100_000)));
    victims.try_for_each(|broker| brokers.up(broker))
}
