//! The requests that create, grow and delete topics.
//!
//! Each topic in a request is handled separately: we turn it into a [`Command`] or a [`Rejection`],
//! and [`submit`] turns that into the result for the client.

use super::{ApiResult, MAX_WAIT, RequestCtx, broker_id, millis, settings, str_bytes};
use crate::cluster::{Command, Outcome, State, Topic};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::create_partitions_request::CreatePartitionsTopic;
use kafka_protocol::messages::create_partitions_response::CreatePartitionsTopicResult;
use kafka_protocol::messages::create_topics_request::CreatableTopic;
use kafka_protocol::messages::create_topics_response::CreatableTopicResult;
use kafka_protocol::messages::delete_topics_response::DeletableTopicResult;
use kafka_protocol::messages::*;
use kafka_protocol::protocol::StrBytes;
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

const MAX_PARTITIONS: u32 = 1_000;
pub const MAX_NAME_LEN: usize = 249;
const DEFAULT_REPLICATION: usize = 3;
// The values with which a client asks for our defaults.
const UNSET_PARTITIONS: i32 = -1;
const UNSET_REPLICATION: i16 = -1;
/// We wait at least this long for the other brokers, because many clients send a timeout of 0.
const MIN_WAIT: Duration = Duration::from_secs(10);
const TIMED_OUT: &str = "too few brokers have answered in time; the change can still happen";

/// Kafka's error for a topic, and a message for the user.
pub type Rejection = (ResponseError, String);
/// The brokers that a client wants for each partition.
type Assignment<'entry> = BTreeMap<i32, &'entry [BrokerId]>;

/// Returns true if a topic may have this name, which becomes part of a directory's name.
pub fn is_valid_name(name: &str) -> bool {
    let is_legal = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    (1..=MAX_NAME_LEN).contains(&name.len())
        && name != "."
        && name != ".."
        && name.chars().all(is_legal)
}

/// Auto-creates the topics in `names` that don't exist, each with one partition and up to three
/// replicas. Rejections are ignored.
pub async fn create_missing(cx: &RequestCtx, names: &[TopicName]) -> ApiResult<()> {
    let deadline = deadline_after(0);
    let mut topic = CreatableTopic::default();
    topic.num_partitions = UNSET_PARTITIONS;
    topic.replication_factor = UNSET_REPLICATION;
    for name in names {
        topic.name = name.clone();
        let command = create_command(cx, &*cx.state().await?, &topic);
        submit(cx, command, false, deadline).await?;
    }
    Ok(())
}

pub async fn create(
    cx: &RequestCtx,
    request: CreateTopicsRequest,
) -> ApiResult<CreateTopicsResponse> {
    let deadline = deadline_after(request.timeout_ms);
    let mut results = Vec::new();
    for topic in request.topics {
        let command = create_command(cx, &*cx.state().await?, &topic);
        let (code, message) = submit(cx, command, request.validate_only, deadline).await?;
        let response = CreatableTopicResult::default().with_name(topic.name);
        results.push(response.with_error_code(code).with_error_message(message));
    }
    Ok(CreateTopicsResponse::default().with_topics(results))
}

/// Validates a new topic, fills in the defaults, and returns the command that creates it.
fn create_command(
    cx: &RequestCtx,
    state: &State,
    topic: &CreatableTopic,
) -> Result<Command, Rejection> {
    if state.topics.contains_key(topic.name.as_str()) {
        return Err(already_exists());
    }
    if !is_valid_name(&topic.name) {
        return Err((
            ResponseError::InvalidTopicException,
            "a name has 1 to 249 letters, digits, dots, dashes and underscores".into(),
        ));
    }

    let brokers = cx.host.members.clone();
    let replication = match topic.replication_factor {
        UNSET_REPLICATION => brokers.len().min(DEFAULT_REPLICATION),
        factor => usize::try_from(factor).unwrap_or(0),
    };
    if !(1..=brokers.len()).contains(&replication) {
        let max = brokers.len();
        let message = format!("a partition has 1 to {max} replicas here: one on each broker");
        return Err((ResponseError::InvalidReplicationFactor, message));
    }

    let partitions = check_partition_count(match topic.num_partitions {
        UNSET_PARTITIONS => i32::try_from(topic.assignments.len().max(1)).unwrap_or(i32::MAX),
        partitions => partitions,
    })?;
    let assignment = topic
        .assignments
        .iter()
        .map(|entry| (entry.partition_index, &entry.broker_ids[..]));
    check_assignment(cx, 0..partitions.cast_signed(), assignment.collect())?;

    let new_topic = Topic {
        id: 0, // Assigned when the command is applied.
        settings: settings::parse(&topic.configs)?,
        brokers,
        replication,
        partitions: Vec::new(),
    };
    Ok(Command::Create(
        topic.name.to_string(),
        new_topic,
        partitions,
    ))
}

fn check_partition_count(partitions: i32) -> Result<u32, Rejection> {
    let message = format!("a topic has 1 to {MAX_PARTITIONS} partitions, and not {partitions}");
    u32::try_from(partitions)
        .ok()
        .filter(|partitions| (1..=MAX_PARTITIONS).contains(partitions))
        .ok_or((ResponseError::InvalidPartitions, message))
}

/// Checks a client's replica assignment for the `new` partitions. We place replicas ourselves, so
/// we only accept an assignment that's empty, or the only one possible.
fn check_assignment(
    cx: &RequestCtx,
    new: Range<i32>,
    assignment: Assignment,
) -> Result<(), Rejection> {
    let names_only_us = assignment
        .values()
        .all(|ids| *ids == [broker_id(cx.host.me)]);
    if assignment.is_empty()
        || (cx.host.members.len() == 1 && names_only_us && assignment.into_keys().eq(new))
    {
        return Ok(());
    }
    Err((
        ResponseError::InvalidReplicaAssignment,
        "log-server places the replicas itself: leave out the replica assignment".into(),
    ))
}

/// Handles CreatePartitions.
pub async fn grow(
    cx: &RequestCtx,
    request: CreatePartitionsRequest,
) -> ApiResult<CreatePartitionsResponse> {
    let deadline = deadline_after(request.timeout_ms);
    let mut results = Vec::new();
    for topic in request.topics {
        let command = match cx.state().await?.topics.get(topic.name.as_str()) {
            Some(known) => grow_command(cx, &topic, known.partitions.len()),
            None => Err(unknown_topic()),
        };
        let (code, message) = submit(cx, command, request.validate_only, deadline).await?;
        let response = CreatePartitionsTopicResult::default().with_name(topic.name);
        results.push(response.with_error_code(code).with_error_message(message));
    }
    Ok(CreatePartitionsResponse::default().with_results(results))
}

/// Validates a request to grow a topic that has `current` partitions.
fn grow_command(
    cx: &RequestCtx,
    topic: &CreatePartitionsTopic,
    current: usize,
) -> Result<Command, Rejection> {
    let wanted = check_partition_count(topic.count)?;
    if wanted as usize <= current {
        let message = format!("the topic has {current} partitions already");
        return Err((ResponseError::InvalidPartitions, message));
    }

    let assignment = topic
        .assignments
        .iter()
        .flatten()
        .map(|entry| &entry.broker_ids[..]);
    let first = current as i32;
    check_assignment(cx, first..topic.count, (first..).zip(assignment).collect())?;
    Ok(Command::Grow(topic.name.to_string(), wanted))
}

pub async fn delete(
    cx: &RequestCtx,
    request: DeleteTopicsRequest,
) -> ApiResult<DeleteTopicsResponse> {
    let deadline = deadline_after(request.timeout_ms);
    let mut responses = Vec::new();
    for name in request.topic_names {
        let (code, _) = submit(cx, Ok(Command::Delete(name.to_string())), false, deadline).await?;
        let response = DeletableTopicResult::default().with_error_code(code);
        responses.push(response.with_name(Some(name)));
    }
    Ok(DeleteTopicsResponse::default().with_responses(responses))
}

fn deadline_after(timeout_ms: i32) -> Instant {
    Instant::now() + millis(timeout_ms).clamp(MIN_WAIT, MAX_WAIT)
}

/// Submits `command` to the cluster, unless it's a rejection or `validate_only` is set. Returns the
/// error code and message for the client, which are `(0, None)` on success.
async fn submit(
    cx: &RequestCtx,
    command: Result<Command, Rejection>,
    validate_only: bool,
    deadline: Instant,
) -> ApiResult<(i16, Option<StrBytes>)> {
    let (error, message) = match command {
        Err(rejection) => rejection,
        Ok(_) if validate_only => return Ok((0, None)),
        Ok(command) => {
            let outcome = timeout_at(deadline, cx.change(command))
                .await
                .unwrap_or(Ok(Outcome::TimedOut))?;
            match outcome {
                Outcome::Done => return Ok((0, None)),
                Outcome::Exists => already_exists(),
                Outcome::TimedOut => (ResponseError::RequestTimedOut, TIMED_OUT.into()),
                _ => unknown_topic(),
            }
        }
    };
    Ok((error.code(), Some(str_bytes(&message))))
}

fn already_exists() -> Rejection {
    (
        ResponseError::TopicAlreadyExists,
        "there is a topic of this name already".into(),
    )
}

pub fn unknown_topic() -> Rejection {
    (
        ResponseError::UnknownTopicOrPartition,
        "there is no topic of this name".into(),
    )
}
