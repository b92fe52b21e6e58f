//! Records: from a producer to a consumer.

use crate::client::{Client, with_server};
use crate::requests::*;
use dist_message_log::{Batch, ProducerEpoch, ProducerId, Sequence, Stamp};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::{ApiKey, FetchResponse};
use std::mem::take;

#[test]
fn a_record_reaches_a_consumer_that_waits() {
    with_server(None, async |server| {
        let (mut a, mut b) = (Client::new(&server), Client::new(&server));
        assert_eq!(create(&mut a, 2, &[]).await, 0);
        assert_eq!(create(&mut a, 2, &[]).await, ResponseError::TopicAlreadyExists.code());
        b.send(ApiKey::Fetch, 10, &fetch(0, 0, 10_000)).await;
        let batch = Batch::of(&[record("lamp", 100), record("chair", 200)]);
        assert_eq!(produced(&mut a, 0, batch.bytes()).await, (0, 0));
        let answer: FetchResponse = b.answer(10).await;
        assert_eq!(values(&answer), ["lamp", "chair"]);
        let table = Batch::of(&[record("table", 300)]);
        assert_eq!(produced(&mut a, 0, table.bytes()).await, (0, 2));
        let answer: FetchResponse = b.call(ApiKey::Fetch, 4, &fetch(0, 2, 10_000)).await;
        assert_eq!(values(&answer), ["table"]);
        let nothing: FetchResponse = b.call(ApiKey::Fetch, 4, &fetch(0, 3, 20)).await;
        assert_eq!(values(&nothing), [""; 0]);
        for (time, wanted) in [(-2, 0), (-1, 3), (0, 0), (150, 1), (300, 2), (301, -1)] {
            assert_eq!(offset_of(&mut a, 0, time).await, wanted, "the offset of time {time}");
        }
    });
}

#[test]
fn an_answer_without_records_says_where_the_partition_ends() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 2, &[]).await, 0);
        for index in [0, 1] {
            assert_eq!(produced(&mut client, index, one("lamp").bytes()).await, (0, 0));
        }
        // The record of partition 0 fills the answer.
        let mut both = fetch(0, 0, 10_000).with_max_bytes(1);
        let mut other = fetch(1, 0, 0);
        both.topics[0].partitions.append(&mut take(&mut other.topics[0].partitions));
        let answer: FetchResponse = client.call(ApiKey::Fetch, 10, &both).await;
        assert_eq!(values(&answer), ["lamp"]);
        let second = &answer.responses[0].partitions[1];
        assert_eq!(second.records.as_ref().map_or(0, |records| records.len()), 0);
        assert_eq!((second.error_code, second.high_watermark), (0, 1));
        // At the end, and beyond it. A consumer takes its own offset for the end, even in an error.
        let out_of_range = ResponseError::OffsetOutOfRange.code();
        for (offset, wanted) in [(1, (0, 1)), (2, (out_of_range, -1))] {
            let answer: FetchResponse = client.call(ApiKey::Fetch, 10, &fetch(0, offset, 1)).await;
            let found = &answer.responses[0].partitions[0];
            assert_eq!((found.error_code, found.high_watermark), wanted, "at offset {offset}");
        }
    });
}

#[test]
fn what_is_no_batch_is_refused_and_nothing_is_appended() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        let good = one("lamp").bytes().to_vec();
        let mut changed = good.clone();
        *changed.last_mut().unwrap() ^= 1;
        let mut old = good.clone();
        old[16] = 1;
        let mut negative = good.clone();
        negative[23..27].copy_from_slice(&(u32::MAX - 1).to_be_bytes());
        negative[57..61].copy_from_slice(&u32::MAX.to_be_bytes());
        let refusals = [
            (marked(&negative, 0, 0), ResponseError::InvalidRecord),
            (changed, ResponseError::CorruptMessage),
            (good[..good.len() - 1].to_vec(), ResponseError::CorruptMessage),
            ([&good[..], &good].concat(), ResponseError::InvalidRecord),
            (old, ResponseError::UnsupportedForMessageFormat),
            (marked(&good, 0x10, 0), ResponseError::TransactionalIdAuthorizationFailed),
        ];
        for (bytes, why) in refusals {
            assert_eq!(produced(&mut client, 0, &bytes).await, (why.code(), -1));
        }
        let unknown = ResponseError::UnknownTopicOrPartition.code();
        assert_eq!(produced(&mut client, 9, &good).await, (unknown, -1));
        assert_eq!(produced(&mut client, 0, &good).await, (0, 0));
    });
}

#[test]
fn an_error_closes_the_connection_of_a_producer_that_wants_no_answer() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        for partition in [0, 9] {
            let request = produce(partition, one("lamp").bytes()).with_acks(0);
            client.send(ApiKey::Produce, 7, &request).await;
        }
        assert_eq!(client.frame().await, None);
        assert_eq!(all(&mut Client::new(&server), 0, 0).await.len(), 1);
    });
}

/// The batch with this bit in its attributes, and the right checksum.
fn marked(batch: &[u8], bit: u8, sequence: u32) -> Vec<u8> {
    let mut bytes = batch.to_vec();
    bytes[22] |= bit;
    let stamp = Stamp { id: ProducerId(1), epoch: ProducerEpoch(0), sequence: Sequence(sequence) };
    Batch::from_whole(&bytes).stamped(stamp).bytes().to_vec()
}

#[test]
fn a_batch_that_comes_twice_is_stored_once() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        let stamped = |sequence| {
            let (id, epoch) = (ProducerId(7), ProducerEpoch(0));
            one("lamp").stamped(Stamp { id, epoch, sequence: Sequence(sequence) })
        };
        for (sequence, answer) in [(0, (0, 0)), (1, (0, 1)), (0, (0, 0)), (1, (0, 1))] {
            assert_eq!(produced(&mut client, 0, stamped(sequence).bytes()).await, answer);
        }
        let gap = ResponseError::OutOfOrderSequenceNumber.code();
        assert_eq!(produced(&mut client, 0, stamped(3).bytes()).await, (gap, -1));
        assert_eq!(all(&mut client, 0, 0).await.len(), 2);
    });
}
