//! Kafka's own `ProducerPerformance` and `ConsumerPerformance`, with the processor time of the broker.

use crate::log::kafka::{GET_KAFKA, java};
use crate::measure::processor_time;
use crate::outcome::{Outcome, ensure, fail};
use crate::tools::{text, tool};
use std::collections::BTreeMap;
use std::process::Command;

/// The topic of all runs.
const TOPIC: &str = "performance";

/// A broker that is measured.
pub struct Broker<'b> {
    /// Where clients reach it.
    pub address: &'b str,
    /// Its process.
    pub pid: u32,
}

/// What a producer sends.
#[derive(Clone, Copy)]
pub struct Load {
    /// Bytes of a record.
    pub bytes: usize,
    /// Records of a batch.
    pub batch: usize,
    /// Records of all.
    pub records: u32,
}

/// What came out.
#[derive(Clone, Copy)]
pub struct Measurement {
    /// Records per second.
    pub per_second: f64,
    /// Records per second of the broker's processor time.
    pub per_cpu_second: f64,
    /// The part of that time in which the broker was in the operating system, in percent.
    pub in_system: f64,
}

impl Load {
    /// The producer's `batch.size`, so that a batch has room for as many records: a header of 61 bytes, and for each record
    /// eight to eleven bytes besides its value. A producer sends a record that is larger than a batch by itself.
    fn batch_size(self) -> usize {
        match self.batch {
            1 => 1,
            batch => 61 + batch * (self.bytes + 10),
        }
    }
}

/// Runs a tool on a broker; returns what it printed, and the processor time that the broker took: its own, and the operating
/// system's for it.
fn run(command: &mut Command, broker: &Broker<'_>) -> Result<(String, [f64; 2]), Outcome> {
    let before = processor_time(broker.pid)?;
    let output = tool(command, GET_KAFKA)?;
    let after = processor_time(broker.pid)?;
    let said = String::from_utf8_lossy(&output.stdout);
    ensure(output.status.success(), || {
        format!("{} {}", text(&output.stdout), text(&output.stderr))
    })?;
    let seconds = [after.0 - before.0, after.1 - before.1];
    ensure(seconds.iter().sum::<f64>() > 0.0, || {
        format!("the broker took no time: {said}")
    })?;
    Ok((said.into_owned(), seconds))
}

/// Sends records with `acks=all` from an idempotent producer.
pub fn produce(broker: &Broker<'_>, load: Load) -> Result<Measurement, Outcome> {
    let mut command = java("org.apache.kafka.tools.ProducerPerformance")?;
    command
        .args(["--topic", TOPIC, "--throughput", "-1"])
        .args(["--num-records", &load.records.to_string()])
        .args(["--record-size", &load.bytes.to_string()])
        .args(["--bootstrap-server", broker.address])
        .args(["--command-property", "acks=all"])
        .arg(format!("batch.size={}", load.batch_size()));
    let (said, [own, system]) = run(&mut command, broker)?;
    // Before this line there is one every five seconds without percentiles.
    let total = said.lines().find(|line| line.contains(" ms 99th"));
    let total = total.unwrap_or_default();
    let number = |unit: &str| number_before(total, unit);
    let (Some(sent), Some(per_second)) = (number(" records sent"), number(" records/sec")) else {
        return fail(format!("ProducerPerformance said {said:?}"));
    };
    ensure(sent == f64::from(load.records), || {
        format!("{sent} records were sent: {total}")
    })?;
    Ok(Measurement {
        per_second,
        per_cpu_second: sent / (own + system),
        in_system: 100.0 * system / (own + system),
    })
}

/// Reads so many records from the beginning.
pub fn consume(broker: &Broker<'_>, records: u32) -> Result<Measurement, Outcome> {
    let mut command = java("org.apache.kafka.tools.ConsumerPerformance")?;
    command
        .args(["--topic", TOPIC, "--bootstrap-server", broker.address])
        .args(["--num-records", &records.to_string()]);
    let (said, [own, system]) = run(&mut command, broker)?;
    // The output ends with two lines of CSV: the names and the values.
    let mut lines = said.trim().lines().rev();
    let values = lines.next().unwrap_or_default().split(", ");
    let names = lines.next().unwrap_or_default().split(", ");
    let fields: BTreeMap<&str, &str> = names.zip(values).collect();
    let number = |name| fields.get(name)?.parse::<f64>().ok();
    let (Some(read), Some(per_second)) =
        (number("data.consumed.in.nMsg"), number("fetch.nMsg.sec"))
    else {
        return fail(format!("ConsumerPerformance said {said:?}"));
    };
    ensure(read >= f64::from(records), || {
        format!("{read} records were read: {said}")
    })?;
    Ok(Measurement {
        per_second,
        per_cpu_second: read / (own + system),
        in_system: 100.0 * system / (own + system),
    })
}

/// The number that stands before a unit.
fn number_before(text: &str, unit: &str) -> Option<f64> {
    let (before, _) = text.split_once(unit)?;
    before.rsplit([' ', '(']).next()?.parse().ok()
}
