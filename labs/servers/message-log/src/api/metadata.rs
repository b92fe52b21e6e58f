//! What a client asks first: which requests are served, and by which brokers.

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

/// Which requests are served. A client that asks in a newer version learns this in the oldest one, and asks again.
pub fn versions(cx: &RequestCtx) -> ApiResult<BytesMut> {
    // A consumer of the new group protocol (KIP-848) waits in silence unless it can send its request and is refused.
    let mut apis = vec![(ApiVersions, 0, 3), (ConsumerGroupHeartbeat, 0, 1)];
    for (kind, versions, _) in SUPPORTED {
        match apis.last_mut() {
            Some((known, _, max)) if *known == kind => *max = *versions.end(),
            // Versions before 3 are never sent, but some clients compress nothing if they miss them.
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

/// The brokers, and the topics that the client names, or all. A topic that is not there is created if the client allows it.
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

/// The broker that coordinates a group.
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

/// Where this client reaches a broker. No client can connect to "every address" (0.0.0.0): for a broker that listens there,
/// it gets the broker's host in `--peers`, or else the address by which it has reached this broker.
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
