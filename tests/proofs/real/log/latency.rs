//! How long a broker takes to acknowledge a batch, for a client that sends at a fixed rate.

use super::client::Client;
use crate::outcome::{Outcome, ensure};
use message_log_solution::Batch;
use std::thread::sleep;
use std::time::{Duration, Instant};

const TOPIC: &str = "latency";
/// Kafka's number of the error for a topic that is there already.
const EXISTS: i16 = 36;

/// Sends `batch` so many times a second for `time`, each when it is due and the one before is acknowledged. Returns the median and the
/// 99th percentile of the time from there to its acknowledgement, in ms.
pub fn latency(
    address: &str,
    batch: &Batch,
    rate: u32,
    time: Duration,
) -> Result<[f64; 2], Outcome> {
    let mut client = Client::connect(address)?;
    let created = client.create(TOPIC, 1, 1)?;
    ensure([0, EXISTS].contains(&created), || {
        format!("no topic can be created: Kafka's error {created}")
    })?;
    while client.leader(TOPIC, 0)?.is_none() {}
    let (started, mut times) = (Instant::now(), Vec::new());
    for due in (0..).map(|n| started + n * Duration::from_secs(1) / rate) {
        let waits = due.saturating_duration_since(Instant::now());
        sleep(waits);
        // Who comes too late has waited, too.
        let begun = if waits.is_zero() { due } else { Instant::now() };
        if begun - started > time {
            break;
        }
        client.produce(TOPIC, 0, batch)?;
        let error = client.produced()?;
        ensure(error == 0, || format!("a batch was refused: error {error}"))?;
        times.push(begun.elapsed().as_secs_f64() * 1e3);
    }
    times.sort_by(f64::total_cmp);
    let at = |percent: usize| times[times.len() * percent / 100];
    Ok([at(50), at(99)])
}
