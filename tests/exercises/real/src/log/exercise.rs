//! `real message-log`: the lab's log, producer and group member, and a real Kafka.
//!
//! | file | what is there |
//! |---|---|
//! | `exercise/segment.rs` | Kafka's own tool reads a segment |
//! | `exercise/proxy.rs` | loses answers to produce requests |
//! | `exercise/consumer.rs` | a group member as a process that is killed |
//! | `exercise/topic.rs` | what the exercise itself asks of the broker |

pub mod consumer;
mod proxy;
mod segment;
pub mod topic;

use super::client::Client;
use super::kafka::Kafka;
use crate::block_on::block_on;
use crate::outcome::{Checked, Outcome, ensure};
use crate::servers::{Build, Process, built_with, free_port, spawn};
use consumer::{AUTO_COMMIT, BATCH, Commits, Consumer, Processed, Setup};
use proxy::Proxy;
use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;
use topic::PARTITIONS;

/// Records that a producer sends.
const SENT: usize = 600;
/// Records that a consumer has processed before it is killed.
const BEFORE_KILL: usize = 200;
/// The topic that the consumers read.
const ORDERS: &str = "orders";

/// Whose nodes, on which server.
#[derive(Clone, Copy)]
pub struct Options {
    /// Whether to run the reference's nodes instead of the learner's.
    pub solution: bool,
    /// Our `log-server` instead of Kafka.
    pub ours: bool,
}

/// Awaits a function of `carrier.rs`, compiled against the reference or against the learner's crate.
macro_rules! nodes {
    ($options:expr, $function:ident($($argument:expr),*)) => {
        async {
            match $options.solution {
                #[cfg(feature = "checks")]
                true => crate::log::solution::carrier::$function($($argument),*).await,
                _ => crate::log::lab::carrier::$function($($argument),*).await,
            }
        }
    };
}
pub(super) use nodes;

/// A broker, which ends with this value.
pub enum Broker {
    /// A real Kafka.
    Kafka(Kafka),
    /// Our `log-server`.
    Ours(Process),
}

impl Broker {
    /// Starts one on a free port.
    pub fn start(ours: bool) -> Result<Broker, Outcome> {
        if !ours {
            return Ok(Broker::Kafka(Kafka::start(&[])?));
        }
        let package = "message-log-solution";
        let features = "message-log-solution/server";
        let program = built_with(package, "log-server", features, Build::Dev)?;
        let port = free_port()?;
        let mut command = Command::new(program);
        command.args(["--in-memory", "--listen", &format!("127.0.0.1:{port}")]);
        Ok(Broker::Ours(spawn(&mut command, port)?))
    }

    /// `127.0.0.1:PORT`.
    pub fn address(&self) -> String {
        match self {
            Broker::Kafka(kafka) => kafka.address(),
            Broker::Ours(server) => server.address(),
        }
    }
}

/// Runs the exercise.
pub fn run(options: Options) -> Checked {
    let done = exercise(options);
    done.map_err(|why| match why {
        Outcome::Failed(text) if text.contains("panicked") => Outcome::Failed(format!(
            "{text}. If you have tasks left, come back after stage 6, or run our solution: \
             `cargo run -p real -- message-log --solution`"
        )),
        other => other,
    })
}

fn exercise(options: Options) -> Checked {
    let whose = if options.solution {
        "The reference's"
    } else {
        "Your"
    };
    let server = if options.ours {
        "our log-server"
    } else {
        "Kafka"
    };
    println!("{whose} log, producer and group members run against {server}.\n");
    if !options.ours {
        segment::show(options)?;
    }
    let broker = Broker::start(options.ours)?;
    let address = broker.address();
    let duplicates = lost_answers(options, &address)?;
    let (twice, never) = killed_consumers(options, &address)?;
    Ok(format!(
        "{duplicates} duplicates without idempotence, none with it; after a kill, {twice} records processed twice with automatic \
         commits, {never} never processed with early commits"
    ))
}

/// What stands in a topic after [`SENT`] records were sent to it.
struct Stored {
    lost_answers: u32,
    records: usize,
    distinct: usize,
}

/// Sends records through a proxy that loses answers, without and with idempotence. Returns the duplicates without it.
fn lost_answers(options: Options, address: &str) -> Result<usize, Outcome> {
    println!(
        "\nA producer sends {SENT} records. Every third response is lost, along with its connection.\n"
    );
    println!("| producer | responses lost | records in the log | duplicates | missing |");
    println!("|---|---|---|---|---|");
    let mut duplicates = Vec::new();
    for (name, idempotent) in [("plain", false), ("idempotent", true)] {
        let stored = block_on(send(options, address, name, idempotent))?;
        let (records, missing) = (stored.records, SENT - stored.distinct);
        let twice = records - stored.distinct;
        let lost = stored.lost_answers;
        println!("| {name} | {lost} | {records} | {twice} | {missing} |");
        ensure(missing == 0, || {
            format!("{missing} acknowledged records are not in the log")
        })?;
        duplicates.push(twice);
    }
    ensure(duplicates[1] == 0, || {
        format!(
            "the idempotent producer stored {} records twice",
            duplicates[1]
        )
    })?;
    ensure(duplicates[0] > 0, || {
        "there were no duplicates even without idempotence, so this run proves nothing".into()
    })?;
    Ok(duplicates[0])
}

async fn send(
    options: Options,
    address: &str,
    name: &str,
    idempotent: bool,
) -> Result<Stored, Outcome> {
    let mut broker = Client::new(address);
    topic::create(&mut broker, name).await?;
    let id = match idempotent {
        true => Some(topic::producer_id(&mut broker).await?),
        false => None,
    };
    let proxy = Proxy::start(address.into())?;
    let values: Vec<String> = (1..=SENT).map(|n| format!("pay {n}")).collect();
    nodes!(options, produce(&proxy.address, name, id, &values)).await?;
    let (mut records, mut distinct) = (0, BTreeSet::new());
    for partition in 0..PARTITIONS {
        let found = topic::read(&mut broker, name, partition).await?;
        records += found.len();
        distinct.extend(found);
    }
    Ok(Stored {
        lost_answers: proxy.lost(),
        records,
        distinct: distinct.len(),
    })
}

/// Kills a consumer in the middle of a batch, and lets another one go on. Returns how many records were processed twice
/// with automatic commits, and how many never with commits before the work.
fn killed_consumers(options: Options, address: &str) -> Result<(usize, usize), Outcome> {
    let ends = block_on(fill(options, address))?;
    println!(
        "\nA consumer receives {BATCH} records at a time. It's killed in the middle of a batch, and another one takes over.\n"
    );
    println!("| offsets are committed | processed twice | never processed |");
    println!("|---|---|---|");
    let automatically = format!("automatically, every {} ms", AUTO_COMMIT.as_millis());
    let mut counts = Vec::new();
    for (name, commits) in [
        (automatically.as_str(), Commits::Automatic),
        ("by the application, after each batch", Commits::After),
        ("by the application, before each batch", Commits::Before),
    ] {
        let (twice, never) = kill_one(options, address, &ends, commits)?;
        println!("| {name} | {twice} | {never} |");
        let too_early = commits == Commits::Before;
        ensure((never > 0) == too_early && (twice > 0) != too_early, || {
            match too_early {
                true => "committing before the work should skip some records and repeat none",
                false => "committing after the work should repeat some records and skip none",
            }
            .into()
        })?;
        counts.push((twice, never));
    }
    Ok((counts[0].0, counts[2].1))
}

/// Fills the topic of the consumers. Returns the number of records of each partition.
async fn fill(options: Options, address: &str) -> Result<Vec<usize>, Outcome> {
    let mut broker = Client::new(address);
    topic::create(&mut broker, ORDERS).await?;
    let values: Vec<String> = (1..=SENT).map(|n| format!("order {n}")).collect();
    nodes!(options, produce(address, ORDERS, None, &values)).await?;
    let mut ends = Vec::new();
    for partition in 0..PARTITIONS {
        let found = topic::read(&mut broker, ORDERS, partition).await?;
        ends.push(found.len());
    }
    Ok(ends)
}

/// How many records were processed twice, and how many never.
fn kill_one(
    options: Options,
    address: &str,
    ends: &[usize],
    commits: Commits,
) -> Result<(usize, usize), Outcome> {
    let setup = Setup {
        address: address.into(),
        topic: ORDERS.into(),
        group: format!("{commits:?}"),
        commits,
        solution: options.solution,
    };
    block_on(topic::coordinator(&mut Client::new(address), &setup.group))?;
    let mut times: BTreeMap<(u32, u64), usize> = BTreeMap::new();
    let mut count = |record: Processed| {
        *times.entry((record.partition, record.offset)).or_default() += 1;
    };
    let first = Consumer::start(&setup)?;
    for number in 1.. {
        let record = first.next_processed()?;
        count(record);
        if number >= BEFORE_KILL && record.place == BATCH / 2 {
            break;
        }
    }
    first.kill()?.into_iter().for_each(&mut count);
    let second = Consumer::start(&setup)?;
    // Within a partition the order is that of the offsets: after the last one nothing comes.
    let mut last: BTreeSet<(u32, u64)> =
        (0..).zip(ends.iter().map(|end| *end as u64 - 1)).collect();
    while !last.is_empty() {
        let record = second.next_processed()?;
        last.remove(&(record.partition, record.offset));
        count(record);
    }
    second.kill()?.into_iter().for_each(&mut count);
    let twice = times.values().filter(|times| **times > 1).count();
    Ok((twice, ends.iter().sum::<usize>() - times.len()))
}
