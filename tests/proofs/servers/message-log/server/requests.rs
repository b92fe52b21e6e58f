//! Requests that several tests send, and what they look for in the answers.

use crate::client::Client;
use bytes::Bytes;
use dist_message_log::{Batch, Found, ProducerEpoch, Record, Sequence, Stamp, next_batch};
use kafka_protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use kafka_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use kafka_protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kafka_protocol::messages::*;
use kafka_protocol::protocol::StrBytes;

/// The topic of the tests.
pub fn orders() -> TopicName {
    TopicName(StrBytes::from_static_str("orders"))
}

pub fn record(value: &str, timestamp: i64) -> Record {
    Record { timestamp, ..Record::of(value) }
}

/// A batch with one record.
pub fn one(value: &str) -> Batch {
    Batch::of(&[record(value, 100)])
}

pub fn produce(index: i32, records: &[u8]) -> ProduceRequest {
    let data = PartitionProduceData::default()
        .with_index(index)
        .with_records(Some(Bytes::copy_from_slice(records)));
    let topic = TopicProduceData::default().with_name(orders()).with_partition_data(vec![data]);
    ProduceRequest::default().with_acks(-1).with_timeout_ms(10_000).with_topic_data(vec![topic])
}

/// The error, and the offset.
pub async fn produced(client: &mut Client, index: i32, records: &[u8]) -> (i16, i64) {
    let answer: ProduceResponse = client.call(ApiKey::Produce, 7, &produce(index, records)).await;
    let partition = &answer.responses[0].partition_responses[0];
    (partition.error_code, partition.base_offset)
}

pub fn fetch(index: i32, offset: i64, max_wait: i32) -> FetchRequest {
    let partition = FetchPartition::default()
        .with_partition(index)
        .with_fetch_offset(offset)
        .with_partition_max_bytes(1 << 20);
    let topic = FetchTopic::default().with_topic(orders()).with_partitions(vec![partition]);
    FetchRequest::default()
        .with_max_wait_ms(max_wait)
        .with_min_bytes(1)
        .with_max_bytes(1 << 20)
        .with_topics(vec![topic])
}

/// The error of the first partition in an answer.
pub fn error(answer: &FetchResponse) -> i16 {
    answer.responses[0].partitions[0].error_code
}

/// The batches in an answer.
pub fn batches(answer: &FetchResponse) -> Vec<Batch> {
    assert_eq!(error(answer), 0);
    let mut left = answer.responses[0].partitions[0].records.clone().unwrap_or_default();
    let mut batches = Vec::new();
    while let Found::Whole(batch) = next_batch(&left) {
        let _ = left.split_to(batch.bytes().len());
        batches.push(batch);
    }
    assert!(left.is_empty(), "something that is no batch: {left:?}");
    batches
}

/// The values of all records in an answer.
pub fn values(answer: &FetchResponse) -> Vec<String> {
    let records = batches(answer).into_iter().flat_map(|batch| batch.records().unwrap());
    records.map(|record| record.value.unwrap().to_string()).collect()
}

/// All values of a partition from `offset` on, with their offsets.
pub async fn all(client: &mut Client, index: i32, mut offset: i64) -> Vec<(i64, String)> {
    let end = offset_of(client, index, -1).await;
    let mut all = Vec::new();
    while offset < end {
        let request = fetch(index, offset, 10_000);
        let answer: FetchResponse = client.call(ApiKey::Fetch, 10, &request).await;
        for batch in batches(&answer) {
            let first = i64::try_from(batch.base_offset().0).unwrap();
            let records = batch.records().unwrap().into_iter().zip(first..);
            all.extend(records.map(|(record, at)| (at, record.value.unwrap().to_string())));
            offset = i64::try_from(batch.next_offset().0).unwrap();
        }
    }
    all
}

/// Creates the topic of the tests, and returns the error.
pub async fn create(client: &mut Client, partitions: i32, settings: &[(&str, &str)]) -> i16 {
    let configs = settings.iter().map(|(name, value)| {
        CreatableTopicConfig::default()
            .with_name(StrBytes::from_string((*name).to_owned()))
            .with_value(Some(StrBytes::from_string((*value).to_owned())))
    });
    let topic = CreatableTopic::default()
        .with_name(orders())
        .with_num_partitions(partitions)
        .with_replication_factor(-1)
        .with_configs(configs.collect());
    let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(10_000);
    let answer: CreateTopicsResponse = client.call(ApiKey::CreateTopics, 2, &request).await;
    answer.topics[0].error_code
}

/// Deletes the topic of the tests, and returns the error.
pub async fn deleted(client: &mut Client) -> i16 {
    let request = DeleteTopicsRequest::default().with_topic_names(vec![orders()]);
    let answer: DeleteTopicsResponse = client.call(ApiKey::DeleteTopics, 1, &request).await;
    answer.responses[0].error_code
}

pub fn list_offsets(index: i32, time: i64) -> ListOffsetsRequest {
    let partition =
        ListOffsetsPartition::default().with_partition_index(index).with_timestamp(time);
    let topic = ListOffsetsTopic::default().with_name(orders()).with_partitions(vec![partition]);
    ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(vec![topic])
}

/// The offset of a time in a partition: -2 asks for the first record, -1 for the end.
pub async fn offset_of(client: &mut Client, index: i32, time: i64) -> i64 {
    let request = list_offsets(index, time);
    let answer: ListOffsetsResponse = client.call(ApiKey::ListOffsets, 1, &request).await;
    assert_eq!(answer.topics[0].partitions[0].error_code, 0);
    answer.topics[0].partitions[0].offset
}

/// The id of a new idempotent producer.
pub async fn new_producer(client: &mut Client) -> u64 {
    let request = InitProducerIdRequest::default().with_transactional_id(None);
    let answer: InitProducerIdResponse = client.call(ApiKey::InitProducerId, 0, &request).await;
    u64::try_from(answer.producer_id.0).unwrap()
}

/// The batch as this producer sends it in its first epoch.
pub fn stamped(batch: &Batch, id: u64, sequence: u32) -> Batch {
    let (id, epoch) = (dist_message_log::ProducerId(id), ProducerEpoch(0));
    batch.stamped(Stamp { id, epoch, sequence: Sequence(sequence) })
}
