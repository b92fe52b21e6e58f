//! A program that writes while brokers are killed, and what must be in the log afterwards.

use super::client::Client;
use crate::draw::Draw;
use crate::outcome::{Outcome, ensure, fail};
use message_log_solution::{Batch, ProducerEpoch, ProducerId, Record, Sequence, Stamp};
use std::collections::VecDeque;
use std::io;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

/// Where all write to.
pub const TOPIC: &str = "kills";
/// The most batches of a writer that are without an answer.
const IN_FLIGHT: usize = 5;
/// How long nothing may be acknowledged.
pub const PATIENCE: Duration = Duration::from_secs(30);
/// Between two attempts to reach a leader.
const PAUSE: Duration = Duration::from_millis(5);
/// Kafka's number for a batch that the log has already.
const DUPLICATE: i16 = 46;

/// What the check and its threads share.
pub struct Progress {
    /// Whether the writers begin new batches.
    pub writing: AtomicBool,
    /// Records that were acknowledged.
    pub acknowledged: AtomicU64,
}

/// A connection to a partition's leader, if one of the brokers names one that can be reached.
pub fn leader(brokers: &[String], partition: i32) -> io::Result<Client> {
    let mut last = io::Error::from(io::ErrorKind::NotConnected);
    for broker in brokers {
        let asked = Client::connect(broker).and_then(|mut c| c.leader(TOPIC, partition));
        match asked.map(|leader| leader.map(|at| Client::connect(&at))) {
            Ok(Some(Ok(client))) => return Ok(client),
            Ok(Some(Err(why))) | Err(why) => last = why,
            Ok(None) => last = io::Error::other("the partition has no leader"),
        }
    }
    Err(last)
}

/// Batches that have to be acknowledged, in order, by an idempotent producer of its own.
struct Writer {
    number: usize,
    id: ProducerId,
    open: VecDeque<Batch>,
    /// The number of the next record.
    next: u32,
    draw: Draw,
}

impl Writer {
    fn begin(&mut self) {
        let count = 1 + self.draw.below(20) as u32;
        let records: Vec<Record> = (self.next..self.next + count)
            .map(|n| Record::of(&format!("{} {n}", self.number)))
            .collect();
        self.open.push_back(Batch::of(&records).stamped(Stamp {
            id: self.id,
            epoch: ProducerEpoch(0),
            sequence: Sequence(self.next),
        }));
        self.next += count;
    }

    /// Sends all that is open, and takes the answers. After an error all that is left has to be sent again.
    fn exchange(
        &mut self,
        client: &mut Client,
        partition: i32,
        progress: &Progress,
    ) -> io::Result<()> {
        for batch in &self.open {
            client.produce(TOPIC, partition, batch)?;
        }
        while let Some(batch) = self.open.front() {
            match client.produced()? {
                0 | DUPLICATE => {
                    let records = u64::from(batch.record_count());
                    progress.acknowledged.fetch_add(records, Relaxed);
                    self.open.pop_front();
                }
                error => return Err(io::Error::other(format!("Kafka's error {error}"))),
            }
        }
        Ok(())
    }
}

/// The id of a new producer. The first broker can be killed before a writer has one.
fn new_id(partition: i32, brokers: &[String]) -> io::Result<ProducerId> {
    let begun = Instant::now();
    loop {
        match leader(brokers, partition).and_then(|mut leader| leader.producer()) {
            Err(_) if begun.elapsed() < PATIENCE => std::thread::sleep(PAUSE),
            id => return id.map(ProducerId),
        }
    }
}

/// Writes numbered records until it is told to stop, and then until all are acknowledged. Returns their count.
pub fn write(
    number: usize,
    partition: i32,
    brokers: &[String],
    progress: &Progress,
) -> Result<u32, Outcome> {
    let mut writer = Writer {
        number,
        id: new_id(partition, brokers)?,
        open: VecDeque::new(),
        next: 0,
        draw: Draw::new(number as u64),
    };
    let (mut client, mut last) = (None, Instant::now());
    loop {
        // Until the first answer the broker does not know the producer, so nothing may overtake its first batch.
        let first = writer.next == 0;
        let most = if first { 1 } else { IN_FLIGHT };
        while writer.open.len() < most && progress.writing.load(Relaxed) {
            writer.begin();
        }
        if writer.open.is_empty() {
            return Ok(writer.next);
        }
        let connected = match client.take() {
            Some(client) => Ok(client),
            None => leader(brokers, partition),
        };
        let before = writer.open.len();
        let done = connected.and_then(|mut connected| {
            writer.exchange(&mut connected, partition, progress)?;
            client = Some(connected);
            Ok(())
        });
        if writer.open.len() < before {
            last = Instant::now();
        }
        if let Err(why) = done {
            ensure(last.elapsed() < PATIENCE, || {
                format!("writer {number}: nothing was acknowledged for {PATIENCE:?}: {why}")
            })?;
            std::thread::sleep(PAUSE);
        }
    }
}

/// The values in a partition from `read.len()` on are added to `read`; ends when `done` says so. Offsets have no gaps.
pub fn read(
    partition: i32,
    brokers: &[String],
    read: &mut Vec<String>,
    done: impl Fn(usize) -> bool,
) -> Result<(), Outcome> {
    let (mut client, mut last) = (None, Instant::now());
    while !done(read.len()) {
        let connected = match client.take() {
            Some(client) => Ok(client),
            None => leader(brokers, partition),
        };
        let fetched = connected.and_then(|mut connected: Client| {
            let fetched = connected.fetch(TOPIC, partition, read.len() as u64)?;
            if fetched.error != 0 {
                let error = fetched.error;
                return Err(io::Error::other(format!("Kafka's error {error}")));
            }
            client = Some(connected);
            Ok(fetched.batches)
        });
        match fetched {
            Ok(batches) if !batches.is_empty() => {
                last = Instant::now();
                for batch in batches {
                    let at = batch.base_offset().0;
                    ensure(at == read.len() as u64, || {
                        format!("partition {partition}: offset {at} follows {}", read.len())
                    })?;
                    let records = batch.records().unwrap_or_default().into_iter();
                    read.extend(records.filter_map(|r| r.value.map(|value| value.to_string())));
                }
            }
            Ok(_) => {}
            Err(_) => std::thread::sleep(PAUSE),
        }
        if last.elapsed() > PATIENCE {
            let (count, patience) = (read.len(), PATIENCE);
            return fail(format!(
                "partition {partition}: after {count} records nothing came for {patience:?}"
            ));
        }
    }
    Ok(())
}

/// Each writer's records are there once, and in order: `counts` of them.
pub fn judge(partition: i32, values: &[String], counts: &[(usize, u32)]) -> Result<(), Outcome> {
    let mut next: Vec<(usize, u32)> = counts.iter().map(|(writer, _)| (*writer, 0)).collect();
    for (offset, value) in values.iter().enumerate() {
        let wanted = next.iter_mut().find(|(w, n)| *value == format!("{w} {n}"));
        let Some((_, next)) = wanted else {
            return fail(format!(
                "partition {partition}, offset {offset}: record {value:?} is lost, twice or out of place; the next \
                 of each writer are {next:?}"
            ));
        };
        *next += 1;
    }
    ensure(next == counts, || {
        format!("partition {partition} has {next:?}, and acknowledged are {counts:?}")
    })
}
