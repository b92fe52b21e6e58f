//! Damaged files: a torn end is cut off, and a corrupt middle stops its partition, not the broker.

use super::brokers::Brokers;
use super::client::Client;
use crate::outcome::{Checked, Outcome, ensure, fail};
use message_log_solution::{Batch, Record};
use std::fs::{self, OpenOptions};
use std::io::Write;
use std::path::{Path, PathBuf};

const TOPIC: &str = "damage";
const BATCHES: usize = 30;

/// Appends half a batch to a log, then changes a byte in its middle.
pub fn torn_and_corrupt() -> Checked {
    let mut brokers = Brokers::start(1)?;
    let address = brokers.addresses().remove(0);
    let mut client = Client::connect(&address)?;
    ensure(client.create(TOPIC, 2, 1)? == 0, || "no topic".into())?;
    let batch = Batch::of(&[Record::of("a value that is not so short")]);
    for partition in [0, 1].repeat(BATCHES) {
        client.produce(TOPIC, partition, &batch)?;
        let error = client.produced()?;
        ensure(error == 0, || format!("not stored: Kafka's error {error}"))?;
    }
    brokers.kill(0);
    let log = log_of(&brokers.data(0).join(format!("{TOPIC}-0")))?;
    // As a crash leaves it that falls into a write.
    let begin = &batch.bytes()[..batch.bytes().len() / 2];
    OpenOptions::new()
        .append(true)
        .open(&log)?
        .write_all(begin)?;
    brokers.up(0)?;
    let whole = (0, BATCHES);
    let found = [count(&address, 0)?, count(&address, 1)?];
    ensure(found == [whole, whole], || {
        format!("after a torn end there are (error, batches) {found:?}")
    })?;
    let torn = brokers.said(0);
    ensure(torn.contains(&format!("{TOPIC}-0")), || {
        format!("nothing was said of the torn end: {torn:?}")
    })?;
    brokers.kill(0);
    let mut bytes = fs::read(&log)?;
    let middle = bytes.len() / 2;
    bytes[middle] ^= 0x10;
    fs::write(&log, bytes)?;
    brokers.up(0)?;
    let found = [count(&address, 0)?, count(&address, 1)?];
    ensure(found[0].0 != 0 && found[1] == whole, || {
        format!("after damage in the middle there are (error, batches) {found:?}")
    })?;
    let said = brokers.said(0);
    let said = said[torn.len()..].trim();
    ensure(said.contains("damaged"), || {
        format!("nothing was said of the damage: {said:?}")
    })?;
    Ok(format!(
        "a torn end was cut off; a changed byte stopped one partition of two: {said}"
    ))
}

/// Kafka's error, and the number of batches that a partition has.
fn count(address: &str, partition: i32) -> Result<(i16, usize), Outcome> {
    let (mut client, mut next, mut count) = (Client::connect(address)?, 0, 0);
    loop {
        let fetched = client.fetch(TOPIC, partition, next)?;
        let Some(last) = fetched.batches.last() else {
            return Ok((fetched.error, count));
        };
        next = last.next_offset().0;
        count += fetched.batches.len();
    }
}

/// The one segment of a partition.
fn log_of(folder: &Path) -> Result<PathBuf, Outcome> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension().is_some_and(|end| end == "log") {
            return Ok(path);
        }
    }
    fail(format!("no segment is in {}", folder.display()))
}
