//! The fields of a fetch.

use crate::client::{Client, with_server};
use crate::requests::*;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::{ApiKey, FetchResponse, ListOffsetsResponse};

#[test]
fn only_the_first_batch_of_an_answer_exceeds_its_limits() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 2, &[]).await, 0);
        for index in [0, 1] {
            assert_eq!(produced(&mut client, index, one(&"x".repeat(700)).bytes()).await, (0, 0));
        }
        for (all, each, second) in [(1000, 1000, false), (5000, 10, false), (5000, 1000, true)] {
            let mut both = fetch(0, 0, 10_000).with_max_bytes(all);
            let first = both.topics[0].partitions[0].clone().with_partition_max_bytes(each);
            both.topics[0].partitions = vec![first.clone(), first.with_partition(1)];
            let answer: FetchResponse = client.call(ApiKey::Fetch, 10, &both).await;
            let parts = answer.responses[0].partitions.iter();
            let filled: Vec<bool> =
                parts.map(|p| !p.records.as_ref().unwrap().is_empty()).collect();
            assert_eq!(filled, [true, second], "{all} bytes in all, {each} for a partition");
        }
    });
}

#[test]
fn an_answer_waits_for_its_least_bytes() {
    with_server(None, async |server| {
        let (mut producer, mut consumer) = (Client::new(&server), Client::new(&server));
        assert_eq!(create(&mut producer, 1, &[]).await, 0);
        let lamp = one("lamp");
        let three = 3 * lamp.bytes().len() as i32;
        assert_eq!(produced(&mut producer, 0, lamp.bytes()).await, (0, 0));
        let late: FetchResponse =
            consumer.call(ApiKey::Fetch, 10, &fetch(0, 0, 1).with_min_bytes(three)).await;
        assert_eq!(values(&late), ["lamp"]);
        consumer.send(ApiKey::Fetch, 10, &fetch(0, 0, 60_000).with_min_bytes(three)).await;
        for offset in 1..3 {
            assert_eq!(produced(&mut producer, 0, lamp.bytes()).await, (0, offset));
        }
        let answer: FetchResponse = consumer.answer(10).await;
        assert_eq!(values(&answer), ["lamp"; 3]);
        assert_eq!(answer.responses[0].partitions[0].log_start_offset, 0);
    });
}

#[test]
fn a_consumer_may_read_only_committed_transactions() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, one("lamp").bytes()).await, (0, 0));
        let request = list_offsets(0, -1).with_isolation_level(1);
        let answer: ListOffsetsResponse = client.call(ApiKey::ListOffsets, 2, &request).await;
        assert_eq!(answer.topics[0].partitions[0].offset, 1);
        let request = fetch(0, 0, 10_000).with_isolation_level(1);
        assert_eq!(values(&client.call(ApiKey::Fetch, 10, &request).await), ["lamp"]);
    });
}

#[test]
fn a_negative_number_gets_an_error_and_the_connection_stays() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        let unknown = ResponseError::UnknownTopicOrPartition.code();
        assert_eq!(produced(&mut client, -1, one("lamp").bytes()).await, (unknown, -1));
        for (index, offset, why) in
            [(-1, 0, unknown), (0, -2, ResponseError::OffsetOutOfRange.code())]
        {
            assert_eq!(error(&client.call(ApiKey::Fetch, 10, &fetch(index, offset, 0)).await), why);
        }
        for (index, time, why) in
            [(-1, -1, unknown), (0, -3, ResponseError::UnsupportedVersion.code())]
        {
            let answer: ListOffsetsResponse =
                client.call(ApiKey::ListOffsets, 1, &list_offsets(index, time)).await;
            assert_eq!(answer.topics[0].partitions[0].error_code, why);
        }
    });
}
