//! Translates between Kafka's wire protocol and the broker.
//!
//! [`answer`] is the entry point. It looks a request up in `SUPPORTED`, and checks the body against
//! the layout listed there (see `api/shape.rs`), because the decoder in `kafka-protocol` trusts the
//! counts in a request. A handler then passes the request to the [`Broker`] or to the partitions in
//! [`Logs`], and builds the response.
//!
//! | file | requests |
//! |---|---|
//! | `api/metadata.rs` | API versions, brokers and coordinators |
//! | `api/topics.rs`, `api/settings.rs` | creating, growing, deleting and describing topics |
//! | `api/produce.rs`, `api/batch.rs` | producing, and validating batches |
//! | `api/fetch.rs` | fetching records, and looking up offsets by time |
//! | `api/groups.rs`, `api/offsets.rs` | consumer groups and their committed offsets |
//! | `api/refused.rs` | requests that we don't support |

mod batch;
mod fetch;
mod groups;
mod metadata;
mod offsets;
mod produce;
mod refused;
mod settings;
mod shape;
mod topics;

use crate::broker::{Answer, Ask, Broker};
use crate::cluster::{Command, Outcome, State};
use crate::logs::Logs;
use bytes::{BufMut, Bytes, BytesMut};
use dist_message_log::{Refusal, Reply, TopicPartition};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::{ApiKey, BrokerId, TopicName};
use kafka_protocol::protocol::{Decodable, Encodable, StrBytes};
use node::Addr;
use node::shell::Shell;
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::ops::RangeInclusive;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// How long a request may wait for records, for replicas, or for a change to the cluster state.
const MAX_WAIT: Duration = Duration::from_secs(60);

/// The parts of the server that request handlers use.
pub struct Host {
    /// This broker's ID.
    pub me: Addr,
    /// The IDs of all the brokers in the cluster.
    pub members: Vec<Addr>,
    /// See [`crate::net::NetConfig::peers`].
    pub peers: BTreeMap<u32, String>,
    /// The node that manages topics and groups.
    pub broker: Shell<Broker>,
    /// The partitions on this broker.
    pub logs: Logs,
    /// The total size in bytes of the records that fetches are holding while they wait for more.
    pub gathered: Cell<usize>,
}

/// The addresses at the two ends of a connection.
#[derive(Clone, Copy, Debug)]
pub struct Ends {
    /// The client's address.
    pub client: IpAddr,
    /// The address that the client connected to.
    pub server: IpAddr,
}

/// The error for a request that can't get a response: it's malformed or unsupported, it failed with
/// `acks=0`, or the broker has stopped. Like Kafka, we then close the connection.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Unanswerable;

type ApiResult<T> = Result<T, Unanswerable>;

/// The requests that we support, with their versions and the layout of their bodies, in the
/// notation of [`shape`]. Clients choose a version from this list. Rows for the same key must be
/// adjacent and ascending, because [`metadata::versions`] merges them.
const SUPPORTED: [(ApiKey, RangeInclusive<i16>, &str); 25] = [
    (ApiKey::Metadata, 1..=3, "[s]"),
    (ApiKey::Metadata, 4..=5, "[s]1"),
    (ApiKey::Produce, 3..=7, "s24[s[4b]]"),
    (ApiKey::Fetch, 4..=4, "44441[s[484]]"),
    (ApiKey::Fetch, 5..=6, "44441[s[4884]]"),
    (ApiKey::Fetch, 7..=8, "4444144[s[4884]][s[4]]"),
    (ApiKey::Fetch, 9..=10, "4444144[s[44884]][s[4]]"),
    (ApiKey::ListOffsets, 1..=1, "4[s[48]]"),
    (ApiKey::ListOffsets, 2..=2, "41[s[48]]"),
    (ApiKey::InitProducerId, 0..=0, "s4"),
    (ApiKey::CreateTopics, 2..=4, "[s42[4[4]][ss]]41"),
    (ApiKey::DeleteTopics, 1..=1, "[s]4"),
    (ApiKey::CreatePartitions, 0..=0, "[s4[[4]]]41"),
    (ApiKey::DescribeConfigs, 1..=1, "[1s[s]]1"),
    (ApiKey::FindCoordinator, 0..=0, "s"),
    (ApiKey::JoinGroup, 1..=4, "s44ss[sb]"),
    // A static member only identifies itself from this version on, and we need that to reject it.
    (ApiKey::JoinGroup, 5..=5, "s44sss[sb]"),
    (ApiKey::SyncGroup, 0..=0, "s4s[sb]"),
    (ApiKey::Heartbeat, 0..=0, "s4s"),
    (ApiKey::LeaveGroup, 0..=0, "ss"),
    (ApiKey::OffsetCommit, 2..=2, "s4s8[s[48s]]"),
    (ApiKey::OffsetFetch, 1..=2, "s[s[4]]"),
    (ApiKey::ListGroups, 0..=0, ""),
    (ApiKey::DescribeGroups, 0..=0, "[s]"),
    (ApiKey::DeleteGroups, 0..=0, "[s]"),
];

/// Returns true if requests with this API key carry records, and may therefore be large.
pub fn has_records(kind: i16) -> bool {
    kind == ApiKey::Produce as i16
}

/// Handles a request and returns its response, or `None` if the client doesn't want one. `bytes`
/// doesn't include the length prefix, but the response does.
pub async fn answer(host: Rc<Host>, ends: Ends, bytes: Bytes) -> ApiResult<Option<BytesMut>> {
    let request = RequestCtx::new(host, ends, &bytes).ok_or(Unanswerable)?;
    let kind = request.kind;
    let version = request.version;
    if kind == ApiKey::ApiVersions {
        return metadata::versions(&request).map(Some);
    }

    match SUPPORTED
        .iter()
        .find(|(key, versions, _)| *key == kind && versions.contains(&version))
    {
        Some((.., shape)) => request.check_shape(shape)?,
        None => return refused::reject(&request).map(Some),
    }

    let response = match kind {
        ApiKey::Produce => {
            let response = produce::produce(&request, request.decode()?).await?;
            return response
                .map(|response| request.reply(&response))
                .transpose();
        }
        ApiKey::InitProducerId => request.serve(produce::new_producer).await,
        ApiKey::Fetch => request.serve(fetch::fetch).await,
        ApiKey::ListOffsets => request.serve(fetch::list_offsets).await,
        ApiKey::Metadata => request.serve(metadata::metadata).await,
        ApiKey::FindCoordinator => request.serve(metadata::coordinator).await,
        ApiKey::CreateTopics => request.serve(topics::create).await,
        ApiKey::CreatePartitions => request.serve(topics::grow).await,
        ApiKey::DeleteTopics => request.serve(topics::delete).await,
        ApiKey::DescribeConfigs => request.serve(settings::describe).await,
        ApiKey::JoinGroup => request.serve(groups::join).await,
        ApiKey::SyncGroup => request.serve(groups::sync).await,
        ApiKey::Heartbeat => request.serve(groups::heartbeat).await,
        ApiKey::LeaveGroup => request.serve(groups::leave).await,
        ApiKey::ListGroups => request.serve(groups::list).await,
        ApiKey::DescribeGroups => request.serve(groups::describe).await,
        ApiKey::DeleteGroups => request.serve(groups::delete).await,
        ApiKey::OffsetCommit => request.serve(offsets::commit).await,
        ApiKey::OffsetFetch => request.serve(offsets::fetch).await,
        _ => Err(Unanswerable),
    };
    response.map(Some)
}

/// A request whose header has been decoded, along with what its handler needs.
struct RequestCtx {
    host: Rc<Host>,
    ends: Ends,
    kind: ApiKey,
    version: i16,
    correlation_id: [u8; 4],
    client_id: Bytes,
    body: Bytes,
}

impl RequestCtx {
    /// Parses the header: a 2-byte API key, a 2-byte version, a 4-byte correlation ID, and the
    /// client ID as a string.
    fn new(host: Rc<Host>, ends: Ends, bytes: &Bytes) -> Option<Self> {
        let [k0, k1, v0, v1, correlation @ ..] = *bytes.first_chunk::<8>()?;
        let client = shape::peek_string(&bytes[8..])?;
        Some(RequestCtx {
            host,
            ends,
            kind: ApiKey::try_from(i16::from_be_bytes([k0, k1])).ok()?,
            version: i16::from_be_bytes([v0, v1]),
            correlation_id: correlation,
            client_id: bytes.slice_ref(client),
            body: bytes.slice(8 + 2 + client.len()..),
        })
    }

    fn check_shape(&self, shape: &str) -> ApiResult<()> {
        shape::matches(shape, &self.body).ok_or(Unanswerable)
    }

    /// Decodes the body. Call [`Self::check_shape`] first.
    fn decode<Q: Decodable>(&self) -> ApiResult<Q> {
        Q::decode(&mut self.body.clone(), self.version).map_err(|_| Unanswerable)
    }

    /// Decodes the body, passes it to `handler`, and encodes the response.
    async fn serve<Q: Decodable, A: Encodable>(
        &self,
        handler: impl AsyncFnOnce(&Self, Q) -> ApiResult<A>,
    ) -> ApiResult<BytesMut> {
        self.reply(&handler(self, self.decode()?).await?)
    }

    /// Encodes a response to this request, including its length prefix and header.
    fn reply(&self, response: &impl Encodable) -> ApiResult<BytesMut> {
        self.reply_with_version(self.version, response)
    }

    fn reply_with_version(&self, version: i16, response: &impl Encodable) -> ApiResult<BytesMut> {
        let mut out = BytesMut::with_capacity(128);
        out.put_i32(0); // The length is filled in below.
        out.put_slice(&self.correlation_id);
        if self.kind.response_header_version(version) > 0 {
            out.put_u8(0); // No tagged fields.
        }
        response
            .encode(&mut out, version)
            .map_err(|_| Unanswerable)?;

        let len = i32::try_from(out.len() - 4).map_err(|_| Unanswerable)?;
        out[..4].copy_from_slice(&len.to_be_bytes());
        Ok(out)
    }

    /// Calls the broker, without a timeout.
    async fn ask(&self, ask: Ask) -> ApiResult<Answer> {
        self.host.broker.call(ask).await.map_err(|_| Unanswerable)
    }

    /// Calls the broker for something that depends on the other brokers. After [`MAX_WAIT`], the
    /// result is [`Outcome::TimedOut`].
    async fn ask_cluster(&self, ask: Ask) -> ApiResult<Answer> {
        timeout(MAX_WAIT, self.ask(ask))
            .await
            .unwrap_or(Ok(Answer::Changed(Outcome::TimedOut)))
    }

    /// Returns this broker's copy of the cluster state. Don't hold it across an `await`, or the
    /// next change will have to clone it.
    async fn state(&self) -> ApiResult<Arc<State>> {
        match self.ask(Ask::State).await? {
            Answer::State(_, state) => Ok(state),
            _ => Err(Unanswerable),
        }
    }

    /// Submits a command to the cluster, and waits until this broker has applied it or it times
    /// out.
    async fn change(&self, command: Command) -> ApiResult<Outcome> {
        match self.ask_cluster(Ask::Change(command)).await? {
            Answer::Changed(outcome) => Ok(outcome),
            _ => Err(Unanswerable),
        }
    }
}

/// Converts a replica's rejection to Kafka's error. No reply counts as an unknown partition.
fn partition_error(reply: Option<&Reply>) -> ResponseError {
    let Some(Reply::Refused(reason)) = reply else {
        return ResponseError::UnknownTopicOrPartition;
    };
    match reason {
        Refusal::NotLeader { .. } => ResponseError::NotLeaderOrFollower,
        Refusal::NotEnoughReplicas => ResponseError::NotEnoughReplicas,
        Refusal::OffsetNotAvailable => ResponseError::LeaderNotAvailable,
        Refusal::OffsetOutOfRange { .. } => ResponseError::OffsetOutOfRange,
        Refusal::OutOfOrderSequence => ResponseError::OutOfOrderSequenceNumber,
        Refusal::ProducerFenced => ResponseError::InvalidProducerEpoch,
        Refusal::Offline => ResponseError::KafkaStorageError,
    }
}

fn broker_id(broker: Addr) -> BrokerId {
    BrokerId(broker.0.cast_signed())
}

/// Converts a client's topic name and partition index.
///
/// A negative index maps to a partition that can't exist. So does a name that's too long, because
/// we'd otherwise hold a copy of it for each partition in the request.
fn topic_partition(topic: &TopicName, index: i32) -> TopicPartition {
    let name = if topic.len() <= topics::MAX_NAME_LEN {
        topic.as_str()
    } else {
        ""
    };
    TopicPartition::new(name, index.cast_unsigned())
}

/// Keeps only the first item with each key. Otherwise a small request could ask for the same large
/// response thousands of times.
fn distinct<T, K: Ord>(
    items: impl IntoIterator<Item = T>,
    key: impl Fn(&T) -> K,
) -> impl Iterator<Item = T> {
    let mut seen = BTreeSet::new();
    items.into_iter().filter(move |item| seen.insert(key(item)))
}

fn str_bytes(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

/// Converts a client's timeout, treating a negative one as zero.
fn millis(millis: i32) -> Duration {
    Duration::from_millis(u64::try_from(millis).unwrap_or(0))
}
