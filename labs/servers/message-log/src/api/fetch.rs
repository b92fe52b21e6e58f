//! The requests that consumers read with: Fetch, which returns records, and ListOffsets, which
//! finds the start or end of a log, or the first record since some time.
//!
//! A fetch polls all of its partitions from one task. Each has a [`PartitionFetch`], and they share
//! a [`Budget`] that decides when the response is ready.

use super::{ApiResult, MAX_WAIT, RequestCtx, batch, millis, partition_error, topic_partition};
use crate::cluster::{Command, Outcome};
use crate::logs::{Asked, Logs};
use bytes::BytesMut;
use dist_message_log::{Batch, Offset, Refusal, Reply, Request as ReplicaRequest, TopicPartition};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use kafka_protocol::messages::list_offsets_response::{
    ListOffsetsPartitionResponse, ListOffsetsTopicResponse,
};
use kafka_protocol::messages::*;
use std::cell::Cell;
use std::future::poll_fn;
use std::ops::Range;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::time::timeout;

/// The most record data in one response, even if the client allows more. The first batch is exempt.
const MAX_RESPONSE_BYTES: u32 = 8 << 20;
/// Once the waiting fetches hold this much in total, a fetch that has any records stops waiting.
const MAX_GATHERED_BYTES: usize = 64 << 20;
/// How much of a log we read at a time when we search it for a timestamp.
const SEARCH_STEP_BYTES: u32 = 1 << 20;
/// How long a leader waits for the other brokers to confirm that its state is current.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(5);

// The special timestamps that ask ListOffsets for the end or the start of the readable records.
const LATEST: i64 = -1;
const EARLIEST: i64 = -2;

/// Kafka's value for an offset or a timestamp that a response doesn't have.
const ABSENT: i64 = -1;

/// Handles Fetch. Waits up to `max_wait_ms` for `min_bytes` of records, unless the [`Budget`] says
/// to respond sooner.
///
/// We don't support transactions, so both isolation levels read the same records.
pub async fn fetch(cx: &RequestCtx, request: FetchRequest) -> ApiResult<FetchResponse> {
    if request.session_epoch > 0 {
        // We never open a fetch session, so the client can't be continuing one.
        let code = ResponseError::FetchSessionIdNotFound.code();
        return Ok(FetchResponse::default().with_error_code(code));
    }

    let logs = &cx.host.logs;
    let non_negative = |number: i32| u32::try_from(number).unwrap_or(0);
    let mut fetches = Vec::new();
    for topic in &request.topics {
        fetches.extend(topic.partitions.iter().map(|wanted| PartitionFetch {
            partition: topic_partition(&topic.topic, wanted.partition),
            // A negative offset wraps around, so it ends up past the end of the log.
            next_offset: Offset(wanted.fetch_offset.cast_unsigned()),
            bytes_left: non_negative(wanted.partition_max_bytes),
            pending: None,
            batches: Ok(Vec::new()),
        }));
    }
    let mut budget = Budget {
        bytes_taken: 0,
        min_bytes: non_negative(request.min_bytes),
        bytes_left: non_negative(request.max_bytes).min(MAX_RESPONSE_BYTES),
        must_respond: fetches.is_empty(),
        gathered: &cx.host.gathered,
    };

    let gather = poll_fn(|task| {
        for fetch in &mut fetches {
            fetch.gather(logs, &mut budget, task);
        }
        if budget.is_enough() {
            Poll::Ready(())
        } else {
            Poll::Pending
        }
    });
    // On a timeout, we respond with what we have.
    let _ = timeout(millis(request.max_wait_ms).min(MAX_WAIT), gather).await;
    confirm_out_of_range(cx, &mut fetches).await?;

    let mut fetches = fetches.into_iter().map(|fetch| fetch.into_response(logs));
    let topics = request.topics.into_iter().map(|topic| {
        FetchableTopicResponse::default()
            .with_partitions(fetches.by_ref().take(topic.partitions.len()).collect())
            .with_topic(topic.topic)
    });
    Ok(FetchResponse::default().with_responses(topics.collect()))
}

/// Checks that we're still the leader before we tell a consumer that its offset is past the end of
/// the log. If we can't confirm that, the error becomes "not leader".
///
/// "Out of range" makes a consumer reset its position, so it skips or repeats records. But the
/// offset may exist on a new leader that this broker hasn't heard about yet.
async fn confirm_out_of_range(cx: &RequestCtx, fetches: &mut [PartitionFetch]) -> ApiResult<()> {
    let logs = &cx.host.logs;
    let is_past_end = |fetch: &&mut PartitionFetch| {
        let is_deleted = |readable: Range<Offset>| fetch.next_offset < readable.start;
        matches!(fetch.batches, Err(ResponseError::OffsetOutOfRange))
            && !logs.readable(&fetch.partition).is_some_and(is_deleted)
    };
    let past_end: Vec<&mut PartitionFetch> = fetches.iter_mut().filter(is_past_end).collect();
    if past_end.is_empty() || cx.host.members.len() == 1 {
        return Ok(());
    }

    // This command is a no-op. Once we've applied it, we've also applied every earlier election.
    let applied = timeout(CONFIRM_TIMEOUT, cx.change(Command::Identify(0))).await;
    let is_current = applied.ok().transpose()? == Some(Outcome::Done);
    for fetch in past_end {
        let latest = logs.ask(&fetch.partition, ReplicaRequest::Latest).await;
        let ends_before =
            matches!(latest, Some(Reply::Latest { offset, .. }) if offset < fetch.next_offset);
        if !(is_current && ends_before) {
            fetch.batches = Err(ResponseError::NotLeaderOrFollower);
        }
    }
    Ok(())
}

/// Tracks the size of a response across all of its partitions.
struct Budget<'h> {
    bytes_taken: u32,
    min_bytes: u32,
    bytes_left: u32,
    /// True if there's no point in waiting: the response is full, a partition has an error or more
    /// records than fit, or there are no partitions.
    must_respond: bool,
    /// See [`super::Host::gathered`], which includes `bytes_taken` until this budget is dropped.
    gathered: &'h Cell<usize>,
}

impl Budget<'_> {
    fn is_enough(&self) -> bool {
        let is_crowded = self.bytes_taken > 0 && self.gathered.get() > MAX_GATHERED_BYTES;
        self.must_respond || self.bytes_taken >= self.min_bytes || is_crowded
    }
}

impl Drop for Budget<'_> {
    fn drop(&mut self) {
        self.gathered
            .update(|total| total - self.bytes_taken as usize);
    }
}

/// The progress of a fetch on one partition.
struct PartitionFetch {
    partition: TopicPartition,
    next_offset: Offset,
    bytes_left: u32,
    /// The request that the replica hasn't responded to yet.
    pending: Option<Asked>,
    batches: Result<Vec<Batch>, ResponseError>,
}

impl PartitionFetch {
    /// Collects the records that are available now. If the response needs more, `task` is woken
    /// when they arrive.
    fn gather(&mut self, logs: &Logs, budget: &mut Budget, task: &mut Context<'_>) {
        while budget.bytes_taken == 0 || budget.bytes_left > 0 {
            let offset = self.next_offset;
            let max_bytes = self.bytes_left.min(budget.bytes_left);
            let ask = || logs.ask(&self.partition, ReplicaRequest::Fetch { offset, max_bytes });
            let Poll::Ready(reply) = Pin::new(self.pending.get_or_insert_with(ask)).poll(task)
            else {
                return;
            };
            self.pending = None;

            match reply {
                Some(Reply::Records {
                    batches,
                    high_watermark,
                }) => {
                    self.add_batches(batches, budget);
                    budget.must_respond |= self.next_offset < high_watermark;
                }
                other => {
                    self.batches = Err(partition_error(other.as_ref()));
                    budget.must_respond = true;
                }
            }
            if budget.is_enough() {
                return;
            }
        }
        budget.must_respond = true;
    }

    /// Adds as many batches as fit. Only the response's very first batch may exceed the limits
    /// (KIP-74).
    fn add_batches(&mut self, batches: Vec<Batch>, budget: &mut Budget) {
        for batch in batches {
            let len = u32::try_from(batch.bytes().len()).unwrap_or(u32::MAX);
            let fits = budget.bytes_taken == 0 || len <= self.bytes_left.min(budget.bytes_left);
            // A batch that doesn't fit counts too, so that a request never reads much more than it
            // returns.
            budget.bytes_left = budget.bytes_left.saturating_sub(len);
            if !fits {
                return;
            }
            let Ok(taken) = &mut self.batches else {
                return;
            };

            self.bytes_left = self.bytes_left.saturating_sub(len);
            self.next_offset = batch.next_offset();
            budget.bytes_taken += len;
            budget.gathered.update(|total| total + len as usize);
            taken.push(batch);
        }
    }

    fn into_response(self, logs: &Logs) -> PartitionData {
        let mut response =
            PartitionData::default().with_partition_index(self.partition.partition as i32);
        let mut records = BytesMut::new();
        let mut bounds = None;
        match self.batches {
            Ok(batches) => {
                records.reserve(batches.iter().map(|batch| batch.bytes().len()).sum());
                for batch in batches {
                    records.extend_from_slice(batch.bytes());
                }
                bounds = logs.readable(&self.partition);
            }
            // As in Kafka, an error has no high watermark. If the high watermark equaled the
            // requested offset, librdkafka would report the end of the partition instead of the
            // error.
            Err(err) => response.error_code = err.code(),
        }

        let (start, end) = bounds.map_or((ABSENT, ABSENT), |range| {
            (wire_offset(range.start), wire_offset(range.end))
        });
        response
            .with_log_start_offset(start)
            .with_high_watermark(end)
            .with_last_stable_offset(end)
            .with_records(Some(records.freeze()))
    }
}

/// Handles ListOffsets.
pub async fn list_offsets(
    cx: &RequestCtx,
    request: ListOffsetsRequest,
) -> ApiResult<ListOffsetsResponse> {
    let mut topics = Vec::new();
    for topic in request.topics {
        let mut partitions = Vec::new();
        for wanted in &topic.partitions {
            let partition = topic_partition(&topic.name, wanted.partition_index);
            let response = ListOffsetsPartitionResponse::default()
                .with_partition_index(wanted.partition_index);
            partitions.push(
                match find_offset(&cx.host.logs, &partition, wanted.timestamp).await {
                    Ok((offset, time)) => response.with_offset(offset).with_timestamp(time),
                    Err(err) => response.with_error_code(err.code()),
                },
            );
        }
        let response = ListOffsetsTopicResponse::default().with_partitions(partitions);
        topics.push(response.with_name(topic.name));
    }
    Ok(ListOffsetsResponse::default().with_topics(topics))
}

/// Returns the offset and timestamp of the first record at or after `time`. Both are [`ABSENT`] if
/// there isn't one, and so is the timestamp for [`EARLIEST`] and [`LATEST`].
async fn find_offset(
    logs: &Logs,
    partition: &TopicPartition,
    time: i64,
) -> Result<(i64, i64), ResponseError> {
    let latest = logs.ask(partition, ReplicaRequest::Latest).await;
    let start = logs.readable(partition).unwrap_or_default().start;
    let end = match latest {
        Some(Reply::Latest { offset, .. }) => offset,
        Some(Reply::Refused(Refusal::OffsetNotAvailable)) if time == EARLIEST => start,
        other => return Err(partition_error(other.as_ref())),
    };
    match time {
        EARLIEST => return Ok((wire_offset(start), ABSENT)),
        LATEST => return Ok((wire_offset(end), ABSENT)),
        // Only later versions of the request define these values.
        ..EARLIEST => return Err(ResponseError::UnsupportedVersion),
        0.. => {}
    }

    let mut offset = logs.first_since(partition, time).unwrap_or(start);
    let max_bytes = SEARCH_STEP_BYTES;
    while offset < end {
        let batches = match logs
            .ask(partition, ReplicaRequest::Fetch { offset, max_bytes })
            .await
        {
            Some(Reply::Records { batches, .. }) => batches,
            // These records were deleted since the search began.
            Some(Reply::Refused(Refusal::OffsetOutOfRange { start })) if start > offset => {
                offset = start;
                continue;
            }
            other => return Err(partition_error(other.as_ref())),
        };
        for batch in batches {
            if batch.max_timestamp() >= time {
                let mut times = batch::timestamps(&batch)?.into_iter().zip(0..);
                if let Some((timestamp, index)) = times.find(|(timestamp, _)| *timestamp >= time) {
                    return Ok((wire_offset(batch.base_offset() + index), timestamp));
                }
            }
            offset = batch.next_offset();
        }
        // The log may be long, so give other clients a turn.
        tokio::task::yield_now().await;
    }
    Ok((ABSENT, ABSENT))
}

fn wire_offset(offset: Offset) -> i64 {
    offset.0.cast_signed()
}
