//! The requests that producers send: InitProducerId, which gives an idempotent producer its ID, and
//! Produce, which appends one batch to each of the partitions that it names.

use super::{
    ApiResult, MAX_WAIT, RequestCtx, Unanswerable, batch, millis, partition_error, topic_partition,
};
use crate::cluster::{Command, Outcome};
use dist_message_log::{Acks, Offset, Reply, Request as ReplicaRequest};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::produce_response::{PartitionProduceResponse, TopicProduceResponse};
use kafka_protocol::messages::*;
use tokio::time::{Instant, timeout_at};

/// The error for any use of transactions, which we don't support. Clients report it as a missing
/// permission.
pub const NO_TRANSACTIONS: ResponseError = ResponseError::TransactionalIdAuthorizationFailed;

// The values of `acks`, which says who must have a batch before we respond.
const ACKS_ALL: i16 = -1;
const ACKS_NONE: i16 = 0;
const ACKS_LEADER: i16 = 1;

/// Handles InitProducerId. The ID comes from the cluster state, so it's unique across brokers.
pub async fn new_producer(
    cx: &RequestCtx,
    request: InitProducerIdRequest,
) -> ApiResult<InitProducerIdResponse> {
    let response = InitProducerIdResponse::default();
    if request.transactional_id.is_some() {
        return Ok(response.with_error_code(NO_TRANSACTIONS.code()));
    }

    match cx.change(Command::NewProducer).await? {
        Outcome::Producer(id) => Ok(response.with_producer_id(ProducerId(id.cast_signed()))),
        Outcome::TimedOut => Ok(response.with_error_code(ResponseError::RequestTimedOut.code())),
        _ => Err(Unanswerable),
    }
}

/// Handles Produce. Returns `None` for `acks=0`, where the client doesn't expect a response.
pub async fn produce(
    cx: &RequestCtx,
    request: ProduceRequest,
) -> ApiResult<Option<ProduceResponse>> {
    let logs = &cx.host.logs;
    let acks = match request.acks {
        _ if request.transactional_id.is_some() => Err(NO_TRANSACTIONS),
        ACKS_ALL => Ok(Acks::All),
        ACKS_NONE | ACKS_LEADER => Ok(Acks::Leader),
        _ => Err(ResponseError::InvalidRequiredAcks),
    };

    // Start all the appends before waiting for any of them.
    let mut appends = Vec::new();
    for topic in &request.topic_data {
        appends.extend(topic.partition_data.iter().map(|data| {
            let acks = acks?;
            let batch = batch::validate(data.records.as_deref())?;
            let partition = topic_partition(&topic.name, data.index);
            Ok(logs.ask(&partition, ReplicaRequest::Produce { acks, batch }))
        }));
    }

    // The client's timeout only applies to waiting for other replicas.
    let deadline = match acks {
        Ok(Acks::All) => Instant::now() + millis(request.timeout_ms).min(MAX_WAIT),
        _ => Instant::now() + MAX_WAIT,
    };

    let mut appends = appends.into_iter();
    let mut responses = Vec::new();
    for topic in request.topic_data {
        let mut partitions = Vec::new();
        for (data, append) in topic.partition_data.iter().zip(&mut appends) {
            let produced = match append {
                Ok(reply) => match timeout_at(deadline, reply).await {
                    Ok(Some(Reply::Produced { base_offset })) => Ok(base_offset),
                    Ok(other) => Err(partition_error(other.as_ref())),
                    Err(_) => Err(ResponseError::RequestTimedOut),
                },
                Err(err) => Err(err),
            };

            let readable = logs.readable(&topic_partition(&topic.name, data.index));
            let response = PartitionProduceResponse::default()
                .with_index(data.index)
                .with_log_start_offset(wire_offset(readable.map(|readable| readable.start)));
            partitions.push(match produced {
                Ok(offset) => response.with_base_offset(wire_offset(offset)),
                // There's no response to put the error in, so we close the connection. That makes
                // the client look up the leader again.
                Err(_) if request.acks == ACKS_NONE => return Err(Unanswerable),
                Err(err) => response
                    .with_base_offset(wire_offset(None))
                    .with_error_code(err.code()),
            });
        }
        let response = TopicProduceResponse::default().with_partition_responses(partitions);
        responses.push(response.with_name(topic.name));
    }

    Ok((request.acks != ACKS_NONE).then(|| ProduceResponse::default().with_responses(responses)))
}

/// Converts an offset for a response, in which -1 means that it's unknown.
fn wire_offset(offset: Option<Offset>) -> i64 {
    offset.map_or(-1, |offset| offset.0.cast_signed())
}
