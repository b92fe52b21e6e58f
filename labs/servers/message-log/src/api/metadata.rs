//! The requests that a client starts with: which API versions we support, which brokers lead which
//! partitions, and which broker coordinates a group.

use super::{
    ApiResult, RequestCtx, SUPPORTED, Unanswerable, broker_id, distinct, str_bytes, topics,
};
use crate::broker::{Answer, Ask};
use crate::cluster::{Place, State};
use bytes::BytesMut;
use kafka_protocol::ResponseError::{self, UnsupportedVersion};
use kafka_protocol::messages::api_versions_response::ApiVersion;
use kafka_protocol::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_protocol::messages::{ApiKey::*, *};
use kafka_protocol::protocol::StrBytes;
use node::Addr;
use std::net::IpAddr;

/// Handles ApiVersions. If the request itself is too new for us, we respond in version 0 with an
/// error, and the client tries again.
pub fn versions(cx: &RequestCtx) -> ApiResult<BytesMut> {
    // A consumer that uses the new group protocol (KIP-848) hangs silently unless it can send its
    // heartbeat and get an error, so we advertise that request too.
    let mut apis = vec![(ApiVersions, 0, 3), (ConsumerGroupHeartbeat, 0, 1)];
    for (kind, versions, _) in SUPPORTED {
        match apis.last_mut() {
            Some((known, _, max)) if *known == kind => *max = *versions.end(),
            // Nobody sends a version before 3, but some clients turn off compression unless those
            // versions are listed.
            _ if kind == Produce => apis.push((kind, 0, *versions.end())),
            _ => apis.push((kind, *versions.start(), *versions.end())),
        }
    }

    let apis = apis.into_iter().map(|(kind, min, max)| {
        ApiVersion::default()
            .with_api_key(kind as i16)
            .with_min_version(min)
            .with_max_version(max)
    });
    let response = ApiVersionsResponse::default().with_api_keys(apis.collect());
    match cx.version {
        0..=3 => cx.reply(&response),
        _ => cx.reply_with_version(0, &response.with_error_code(UnsupportedVersion.code())),
    }
}

/// Handles Metadata. Describes the live brokers and the requested topics, or all topics if there's
/// no list. Missing topics are created first if the client allows it.
pub async fn metadata(cx: &RequestCtx, request: MetadataRequest) -> ApiResult<MetadataResponse> {
    let names = request
        .topics
        .iter()
        .flatten()
        .filter_map(|topic| topic.name.clone());
    let mut names: Vec<TopicName> = distinct(names, TopicName::clone).collect();
    if request.allow_auto_topic_creation {
        topics::create_missing(cx, &names).await?;
    }

    let Answer::State(controller, state) = cx.ask(Ask::State).await? else {
        return Err(Unanswerable);
    };
    let alive = state.alive();
    let controller = controller.filter(|controller| alive.contains(controller));
    let brokers = alive.iter().map(|broker| {
        let place = &state.members[broker].place;
        MetadataResponseBroker::default()
            .with_node_id(broker_id(*broker))
            .with_host(advertised_host(cx, *broker, place))
            .with_port(i32::from(place.port))
    });
    if request.topics.is_none() {
        names.extend(state.topics.keys().map(|name| TopicName(str_bytes(name))));
    }

    Ok(MetadataResponse::default()
        .with_cluster_id(Some(str_bytes(&format!("log-server-{:x}", state.id))))
        .with_brokers(brokers.collect())
        .with_controller_id(broker_id(controller.unwrap_or(cx.host.me)))
        .with_topics(
            names
                .into_iter()
                .map(|name| describe_topic(&state, name))
                .collect(),
        ))
}

fn describe_topic(state: &State, name: TopicName) -> MetadataResponseTopic {
    let known = state.topics.get(name.as_str());
    let code = match known {
        Some(_) => 0,
        None if topics::is_valid_name(&name) => ResponseError::UnknownTopicOrPartition.code(),
        None => ResponseError::InvalidTopicException.code(),
    };

    let alive = state.alive();
    let partitions = known
        .into_iter()
        .flat_map(|topic| &topic.partitions)
        .zip(0..)
        .map(|(partition, index)| {
            let code = match partition.leader {
                Some(_) => 0,
                None => ResponseError::LeaderNotAvailable.code(),
            };
            let replicas = partition.replicas.iter().copied();
            let offline = replicas.clone().filter(|replica| !alive.contains(replica));
            MetadataResponsePartition::default()
                .with_error_code(code)
                .with_partition_index(index)
                .with_leader_id(partition.leader.map_or(BrokerId(-1), broker_id))
                .with_replica_nodes(replicas.map(broker_id).collect())
                .with_offline_replicas(offline.map(broker_id).collect())
                .with_isr_nodes(partition.isr.iter().copied().map(broker_id).collect())
        });

    MetadataResponseTopic::default()
        .with_error_code(code)
        .with_partitions(partitions.collect())
        .with_name(Some(name))
}

/// Handles FindCoordinator.
pub async fn coordinator(
    cx: &RequestCtx,
    request: FindCoordinatorRequest,
) -> ApiResult<FindCoordinatorResponse> {
    let state = cx.state().await?;
    let response = FindCoordinatorResponse::default();
    let Some(broker) = state.coordinator(&request.key) else {
        let code = ResponseError::CoordinatorNotAvailable.code();
        return Ok(response.with_node_id(BrokerId(-1)).with_error_code(code));
    };

    let place = &state.members[&broker].place;
    Ok(response
        .with_node_id(broker_id(broker))
        .with_host(advertised_host(cx, broker, place))
        .with_port(i32::from(place.port)))
}

/// Returns the host at which this client can reach `broker`.
///
/// That's normally the address that the broker listens on, but a client can't connect to a wildcard
/// such as 0.0.0.0. We then fall back to the broker's host in `--peers`, and finally to the address
/// that this client connected to.
fn advertised_host(cx: &RequestCtx, broker: Addr, place: &Place) -> StrBytes {
    let peer = cx
        .host
        .peers
        .get(&broker.0)
        .and_then(|socket| Some(socket.rsplit_once(':')?.0));
    [Some(place.host.as_str()), peer]
        .into_iter()
        .flatten()
        .map(|host| host.trim_matches(['[', ']']))
        .find(|host| !host.parse().is_ok_and(|ip: IpAddr| ip.is_unspecified()))
        .map_or_else(|| str_bytes(&cx.ends.server.to_string()), str_bytes)
}
