//! Kafka's requests. Provided.
//!
//! **How it works.** `SUPPORTED` lists the requests with the versions that are served, and the shape of each. A request is
//! checked against its shape first (`api/shape.rs`), because the decoder of `kafka-protocol` trusts the counts in it. Then
//! the module of its family translates it into an operation of the [`Broker`], and the answer back.
//!
//! | file | requests |
//! |---|---|
//! | `api/metadata.rs` | versions, brokers and coordinators |
//! | `api/topics.rs`, `api/settings.rs` | topics: create, grow, delete; their settings |
//! | `api/produce.rs`, `api/batch.rs` | producers, and the batches that are accepted |
//! | `api/fetch.rs` | consumers: records, and offsets by time |
//! | `api/groups.rs`, `api/offsets.rs` | consumer groups: members and administration; committed offsets |
//! | `api/refused.rs` | requests that are not served |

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

/// The longest time that a request waits for records, for replicas, or for the other brokers.
const MAX_WAIT: Duration = Duration::from_secs(60);

/// The broker behind the requests.
pub struct Host {
    /// Its number.
    pub me: Addr,
    /// All brokers of the cluster.
    pub members: Vec<Addr>,
    /// See [`crate::net::NetConfig::peers`].
    pub peers: BTreeMap<u32, String>,
    /// Topics and groups.
    pub broker: Shell<Broker>,
    /// The partitions.
    pub logs: Logs,
    /// The bytes of records that fetches have gathered while they wait for more.
    pub gathered: Cell<usize>,
}

/// The addresses of a connection.
#[derive(Clone, Copy, Debug)]
pub struct Ends {
    /// The client's address.
    pub client: IpAddr,
    /// The address at which the client has reached this broker.
    pub server: IpAddr,
}

/// No answer is possible: the request is malformed or not served, or the broker has stopped. The connection is closed, as
/// Kafka does it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Unanswerable;

/// The result of a step that can end the connection.
type ApiResult<T> = Result<T, Unanswerable>;

/// The requests that are served, with their versions and shapes. Clients choose from this list.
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
    // Only in this version does a static member say that it is one, so that it can be refused.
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

/// Whether requests of this kind contain records, and can be long.
pub fn has_records(kind: i16) -> bool {
    kind == ApiKey::Produce as i16
}

/// Answers a request; `None` if it wants no answer. The request comes without its length, and the answer has its own.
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

/// One request, decoded as far as all have it in common.
struct RequestCtx {
    host: Rc<Host>,
    ends: Ends,
    kind: ApiKey,
    version: i16,
    correlation_id: [u8; 4],
    /// What the client calls itself.
    client_id: Bytes,
    body: Bytes,
}

impl RequestCtx {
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

    /// Checks the body against its shape.
    fn check_shape(&self, shape: &str) -> ApiResult<()> {
        shape::matches(shape, &self.body)
            .then_some(())
            .ok_or(Unanswerable)
    }

    /// The body, which was checked.
    fn decode<Q: Decodable>(&self) -> ApiResult<Q> {
        Q::decode(&mut self.body.clone(), self.version).map_err(|_| Unanswerable)
    }

    /// Decodes the body for `handler`, and encodes its answer.
    async fn serve<Q: Decodable, A: Encodable>(
        &self,
        handler: impl AsyncFnOnce(&Self, Q) -> ApiResult<A>,
    ) -> ApiResult<BytesMut> {
        self.reply(&handler(self, self.decode()?).await?)
    }

    /// The bytes of an answer to this request.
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

    /// Asks the broker.
    async fn ask(&self, ask: Ask) -> ApiResult<Answer> {
        self.host.broker.call(ask).await.map_err(|_| Unanswerable)
    }

    /// Asks the broker for something that needs the other brokers, and waits for [`MAX_WAIT`].
    async fn ask_cluster(&self, ask: Ask) -> ApiResult<Answer> {
        timeout(MAX_WAIT, self.ask(ask))
            .await
            .unwrap_or(Ok(Answer::Changed(Outcome::TimedOut)))
    }

    /// What all brokers agree on. Drop it before you wait for anything: the next change would have to copy it.
    async fn state(&self) -> ApiResult<Arc<State>> {
        match self.ask(Ask::State).await? {
            Answer::State(_, state) => Ok(state),
            _ => Err(Unanswerable),
        }
    }

    /// Changes what all brokers agree on.
    async fn change(&self, command: Command) -> ApiResult<Outcome> {
        match self.ask_cluster(Ask::Change(command)).await? {
            Answer::Changed(outcome) => Ok(outcome),
            _ => Err(Unanswerable),
        }
    }
}

/// Kafka's error for a partition's answer that is not the wanted one; `None` stands for a missing partition.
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

/// A broker's number in answers.
fn broker_id(broker: Addr) -> BrokerId {
    BrokerId(broker.0.cast_signed())
}

/// A negative index becomes one that no topic has. So does a name that's too long, because a
/// request holds one copy of it for each partition.
fn topic_partition(topic: &TopicName, index: i32) -> TopicPartition {
    let name = if topic.len() <= topics::MAX_NAME_LEN {
        topic.as_str()
    } else {
        ""
    };
    TopicPartition::new(name, index.cast_unsigned())
}

/// Skips the items whose key has come before. Otherwise a small request could ask for the same
/// large response many thousands of times.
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

/// A negative time is 0.
fn millis(millis: i32) -> Duration {
    Duration::from_millis(u64::try_from(millis).unwrap_or(0))
}
