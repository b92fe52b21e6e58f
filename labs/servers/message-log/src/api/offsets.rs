//! OffsetCommit and OffsetFetch, which save and restore a consumer group's position in each
//! partition. The offsets live in the cluster state, and only the group's coordinator serves them.

use super::groups::{error_code, generation, member_id};
use super::{ApiResult, RequestCtx, str_bytes, topic_partition};
use crate::broker::{Answer, Ask};
use crate::cluster::Outcome;
use dist_message_log::{Offset, TopicPartition};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::offset_commit_request::OffsetCommitRequestPartition;
use kafka_protocol::messages::offset_commit_response::{
    OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use kafka_protocol::messages::offset_fetch_response::{
    OffsetFetchResponsePartition, OffsetFetchResponseTopic,
};
use kafka_protocol::messages::*;
use std::collections::{BTreeMap, BTreeSet};

/// The limit on the metadata that's stored with an offset (Kafka's `offset.metadata.max.bytes`).
const MAX_METADATA_BYTES: usize = 4096;

/// Handles OffsetCommit. A partition that doesn't exist or has too much metadata gets an error, but
/// the others are still committed.
pub async fn commit(
    cx: &RequestCtx,
    request: OffsetCommitRequest,
) -> ApiResult<OffsetCommitResponse> {
    let valid_metadata = |entry: &OffsetCommitRequestPartition| {
        let metadata = entry.committed_metadata.as_deref().unwrap_or_default();
        (metadata.len() <= MAX_METADATA_BYTES).then(|| metadata.to_owned())
    };
    let mut offsets = Vec::new();
    for topic in &request.topics {
        offsets.extend(topic.partitions.iter().filter_map(|entry| {
            // Like Kafka, we store any number. kafkajs commits -2 to start from the beginning.
            let offset = Offset(entry.committed_offset.cast_unsigned());
            let partition = topic_partition(&topic.name, entry.partition_index);
            Some((partition, offset, valid_metadata(entry)?))
        }));
    }

    // A client that isn't a member of the group sends a negative generation.
    let generation_id = request.generation_id_or_member_epoch;
    let committer =
        (generation_id >= 0).then(|| (member_id(&request.member_id), generation(generation_id)));
    let commit = Ask::Commit(request.group_id.to_string(), committer, offsets);
    let reply = cx.ask_cluster(commit).await?;

    let topics = request.topics.into_iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|entry| {
            let partition = topic_partition(&topic.name, entry.partition_index);
            let code = match &reply {
                _ if valid_metadata(entry).is_none() => {
                    ResponseError::OffsetMetadataTooLarge.code()
                }
                Answer::Changed(Outcome::Committed { unknown }) if unknown.contains(&partition) => {
                    ResponseError::UnknownTopicOrPartition.code()
                }
                other => error_code(other),
            };
            OffsetCommitResponsePartition::default()
                .with_partition_index(entry.partition_index)
                .with_error_code(code)
        });
        OffsetCommitResponseTopic::default()
            .with_partitions(partitions.collect())
            .with_name(topic.name)
    });
    Ok(OffsetCommitResponse::default().with_topics(topics.collect()))
}

/// Handles OffsetFetch. Returns the offsets of the requested partitions, with -1 where nothing has
/// been committed. A request without a list of topics gets all of the group's offsets.
pub async fn fetch(cx: &RequestCtx, request: OffsetFetchRequest) -> ApiResult<OffsetFetchResponse> {
    let state = cx.state().await?;
    let group = request.group_id.as_str();
    let (committed, code) = if state.coordinator(group) == Some(cx.host.me) {
        (state.offsets.get(group), 0)
    } else {
        (None, ResponseError::NotCoordinator.code())
    };

    let wanted: Vec<(TopicName, Vec<i32>)> = match request.topics {
        Some(topics) => topics
            .into_iter()
            .map(|topic| (topic.name, topic.partition_indexes))
            .collect(),
        None => indexes_by_topic(committed.into_iter().flat_map(BTreeMap::keys)),
    };

    let mut seen = BTreeSet::new();
    let topics = wanted.into_iter().map(|(name, mut indexes)| {
        // Drop duplicates, because each one would repeat up to 4 KiB of metadata.
        indexes.retain(|index| seen.insert((name.clone(), *index)));
        let partitions = indexes.into_iter().map(|index| {
            let partition = topic_partition(&name, index);
            let offset = committed.and_then(|committed| committed.get(&partition));
            let metadata = state.metadata.get(&(group.to_owned(), partition));
            OffsetFetchResponsePartition::default()
                .with_partition_index(index)
                .with_committed_offset(offset.map_or(-1, |offset| offset.0.cast_signed()))
                .with_metadata(Some(str_bytes(metadata.map_or("", String::as_str))))
                .with_error_code(code)
        });
        OffsetFetchResponseTopic::default()
            .with_partitions(partitions.collect())
            .with_name(name)
    });

    let response = OffsetFetchResponse::default().with_topics(topics.collect());
    // Version 1 has no top-level error code.
    Ok(response.with_error_code(if cx.version == 1 { 0 } else { code }))
}

/// Groups partitions by topic, as a request would list them.
fn indexes_by_topic<'a>(
    partitions: impl Iterator<Item = &'a TopicPartition>,
) -> Vec<(TopicName, Vec<i32>)> {
    let mut topics: BTreeMap<TopicName, Vec<i32>> = BTreeMap::new();
    for partition in partitions {
        let name = TopicName(str_bytes(&partition.topic));
        let index = partition.partition.cast_signed();
        topics.entry(name).or_default().push(index);
    }
    topics.into_iter().collect()
}
