//! Batches for the unit tests: ours, and those that a real Kafka wrote.

use dist_message_log::{Batch, Found, LeaderEpoch, Offset, Record, next_batch};
use sim::Test;

/// A segment that Apache Kafka 4.1.0 wrote: seven batches with 28 records.
pub const SAMPLE: &[u8] = include_bytes!("../../samples/sample.log");

/// Splits [`SAMPLE`] into batches, using only their length fields.
pub fn sample() -> Vec<Batch> {
    let mut rest = SAMPLE;
    let mut batches = Vec::new();
    while !rest.is_empty() {
        let length = u32::from_be_bytes(rest[8..12].try_into().expect("four bytes")) as usize + 12;
        batches.push(Batch::from_whole(&rest[..length]));
        rest = &rest[length..];
    }
    batches
}

/// Returns a batch of `records` records that starts at `offset`.
pub fn batch(offset: u64, records: u64) -> Batch {
    let records: Vec<Record> =
        (offset..offset + records).map(|n| Record::of(&format!("order {n:03}"))).collect();
    Batch::of(&records).placed(Offset(offset), LeaderEpoch(0))
}

/// Concatenates the batches' bytes.
pub fn joined(batches: &[Batch]) -> Vec<u8> {
    batches.iter().flat_map(|batch| batch.bytes().to_vec()).collect()
}

/// Checks that [`next_batch`] doesn't accept `bytes` as a whole batch.
#[track_caller]
pub fn is_not_whole(t: &mut Test, bytes: &[u8], what: &str) {
    let whole = matches!(next_batch(bytes), Found::Whole(_));
    t.check(!whole, format!("{what} was accepted as a whole batch"));
}
