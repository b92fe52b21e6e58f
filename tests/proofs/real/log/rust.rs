//! The crate `rskafka`, a client written in Rust.

use super::brokers::ours;
use crate::block_on::block_on;
use crate::outcome::{Checked, ensure};
use crate::servers::Build;
use rskafka::chrono::DateTime;
use rskafka::client::ClientBuilder;
use rskafka::client::partition::{Compression, OffsetAt, UnknownTopicHandling};
use rskafka::record::Record;
use std::collections::BTreeMap;

const RECORDS: u8 = 100;

/// Creates a topic, produces, consumes, and asks for offsets.
pub fn rskafka() -> Checked {
    let server = ours(Build::Dev)?;
    block_on(async {
        let client = ClientBuilder::new(vec![server.address()]).build().await?;
        let controller = client.controller_client()?;
        controller.create_topic("rust", 2, 1, 5_000).await?;
        let unknown = UnknownTopicHandling::Error;
        let partition = client.partition_client("rust", 1, unknown).await?;
        let record = |n| Record {
            key: None,
            value: Some(vec![n]),
            headers: BTreeMap::new(),
            timestamp: DateTime::from_timestamp_millis(i64::from(n)).unwrap_or_default(),
        };
        for first in (0..RECORDS).step_by(10) {
            let records = (first..first + 10).map(record).collect();
            let offsets = partition.produce(records, Compression::NoCompression);
            let offsets = offsets.await?;
            ensure(offsets.first() == Some(&i64::from(first)), || {
                format!("record {first} is at {offsets:?}")
            })?;
        }
        let end = partition.get_offset(OffsetAt::Latest).await?;
        ensure(end == i64::from(RECORDS), || format!("the end is at {end}"))?;
        let (mut read, mut next) = (Vec::new(), 0);
        while next < end {
            let (records, _) = partition.fetch_records(next, 1..100_000, 1_000).await?;
            ensure(!records.is_empty(), || format!("nothing is at {next}"))?;
            next += records.len() as i64;
            read.extend(records.into_iter().filter_map(|found| found.record.value));
        }
        ensure(read.iter().flatten().copied().eq(0..RECORDS), || {
            format!("other records were read: {read:?}")
        })?;
        controller.delete_topic("rust", 5_000).await?;
        Ok(format!("a topic, {RECORDS} records, offsets"))
    })
}
