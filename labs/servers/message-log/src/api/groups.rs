//! The requests for consumer groups: joining, syncing, heartbeats and leaving for members, and
//! listing, describing and deleting for administrators.
//!
//! This module only validates and translates. The coordinator is in `broker/groups.rs`.

use super::{ApiResult, MAX_WAIT, RequestCtx, Unanswerable, distinct, millis, str_bytes};
use crate::broker::{Answer, Ask};
use crate::cluster::{Client, Outcome, Roster};
use bytes::Bytes;
use dist_message_log::{
    Bytes as Opaque, Generation, GroupError, GroupReply, GroupRequest, Join, MemberId, Phase,
};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::delete_groups_response::DeletableGroupResult;
use kafka_protocol::messages::describe_groups_response::{DescribedGroup, DescribedGroupMember};
use kafka_protocol::messages::join_group_response::JoinGroupResponseMember;
use kafka_protocol::messages::list_groups_response::ListedGroup;
use kafka_protocol::messages::*;
use kafka_protocol::protocol::StrBytes;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

const MAX_SESSION_TIMEOUT: Duration = Duration::from_mins(30);

/// Handles JoinGroup. If the join starts a rebalance, the response waits for the other members.
pub async fn join(cx: &RequestCtx, request: JoinGroupRequest) -> ApiResult<JoinGroupResponse> {
    let response = JoinGroupResponse::default().with_member_id(request.member_id.clone());
    let joined = match parse_join(cx, request) {
        Ok(ask) => cx.ask(ask).await?,
        Err(err) => return Ok(response.with_error_code(err.code())),
    };
    let Answer::Group(GroupReply::Joined {
        member,
        generation,
        leader,
        protocol,
        members,
    }) = joined
    else {
        return Ok(response.with_error_code(error_code(&joined)));
    };

    let members = members.into_iter().map(|(id, metadata)| {
        JoinGroupResponseMember::default()
            .with_member_id(str_bytes(&id.0))
            .with_metadata(to_bytes(&metadata))
    });
    Ok(response
        .with_generation_id(generation.0.cast_signed())
        .with_protocol_name(Some(str_bytes(&protocol)))
        .with_leader(str_bytes(&leader.0))
        .with_member_id(str_bytes(&member.0))
        .with_members(members.collect()))
}

/// Validates a JoinGroup request, and converts it to an operation for the broker.
fn parse_join(cx: &RequestCtx, request: JoinGroupRequest) -> Result<Ask, ResponseError> {
    let session = millis(request.session_timeout_ms);
    if request.group_id.is_empty() {
        return Err(ResponseError::InvalidGroupId);
    }
    if session.is_zero() || session > MAX_SESSION_TIMEOUT {
        return Err(ResponseError::InvalidSessionTimeout);
    }
    if request.protocol_type.is_empty() || request.protocols.is_empty() {
        return Err(ResponseError::InconsistentGroupProtocol);
    }
    // A static member shuts down without leaving its group. If we treated it as an ordinary member,
    // it would have to wait for its old session to expire after every restart.
    if request.group_instance_id.is_some_and(|id| !id.is_empty()) {
        return Err(ResponseError::UnsupportedVersion);
    }

    let join = Join {
        member: (!request.member_id.is_empty()).then(|| member_id(&request.member_id)),
        session,
        rebalance: millis(request.rebalance_timeout_ms),
        protocols: request
            .protocols
            .iter()
            .map(|protocol| (protocol.name.to_string(), Opaque::new(&protocol.metadata)))
            .collect(),
    };
    let client = Client {
        id: String::from_utf8_lossy(&cx.client_id).into_owned(),
        host: format!("/{}", cx.ends.client),
    };
    let group = request.group_id.to_string();
    let kind = request.protocol_type.to_string();
    Ok(Ask::Join(group, kind, client, join))
}

/// Handles SyncGroup, in which the group's leader submits the assignments and each member gets its
/// own.
pub async fn sync(cx: &RequestCtx, request: SyncGroupRequest) -> ApiResult<SyncGroupResponse> {
    let sync = GroupRequest::Sync {
        member: member_id(&request.member_id),
        generation: generation(request.generation_id),
        assignments: request
            .assignments
            .iter()
            .map(|entry| (member_id(&entry.member_id), Opaque::new(&entry.assignment)))
            .collect(),
    };
    let reply = cx
        .ask(Ask::Group(request.group_id.to_string(), sync))
        .await?;

    let response = SyncGroupResponse::default();
    Ok(match reply {
        Answer::Group(GroupReply::Synced { assignment }) => {
            response.with_assignment(to_bytes(&assignment))
        }
        other => response.with_error_code(error_code(&other)),
    })
}

pub async fn heartbeat(cx: &RequestCtx, request: HeartbeatRequest) -> ApiResult<HeartbeatResponse> {
    let heartbeat = GroupRequest::Heartbeat {
        member: member_id(&request.member_id),
        generation: generation(request.generation_id),
    };
    let reply = cx.ask(Ask::Group(request.group_id.to_string(), heartbeat));
    Ok(HeartbeatResponse::default().with_error_code(error_code(&reply.await?)))
}

pub async fn leave(cx: &RequestCtx, request: LeaveGroupRequest) -> ApiResult<LeaveGroupResponse> {
    let leave = GroupRequest::Leave {
        member: member_id(&request.member_id),
    };
    let reply = cx.ask(Ask::Group(request.group_id.to_string(), leave));
    Ok(LeaveGroupResponse::default().with_error_code(error_code(&reply.await?)))
}

/// Handles ListGroups, which only covers the groups that this broker coordinates.
pub async fn list(cx: &RequestCtx, _: ListGroupsRequest) -> ApiResult<ListGroupsResponse> {
    let Answer::Groups(kinds) = cx.ask(Ask::Groups).await? else {
        return Err(Unanswerable);
    };
    let groups = kinds.iter().map(|(name, kind)| {
        ListedGroup::default()
            .with_group_id(GroupId(str_bytes(name)))
            .with_protocol_type(str_bytes(kind))
    });
    Ok(ListGroupsResponse::default().with_groups(groups.collect()))
}

pub async fn describe(
    cx: &RequestCtx,
    request: DescribeGroupsRequest,
) -> ApiResult<DescribeGroupsResponse> {
    let mut groups = Vec::new();
    for name in distinct(request.groups, GroupId::clone) {
        let group = match cx.ask(Ask::Describe(name.to_string())).await? {
            Answer::Described(phase, protocol, roster) => describe_group(phase, &protocol, &roster),
            // Kafka reports an unknown group as dead, without an error.
            Answer::Changed(Outcome::Missing) => {
                DescribedGroup::default().with_group_state(str_bytes("Dead"))
            }
            other => DescribedGroup::default().with_error_code(error_code(&other)),
        };
        groups.push(group.with_group_id(name));
    }
    Ok(DescribeGroupsResponse::default().with_groups(groups))
}

fn describe_group(phase: Phase, protocol: &str, roster: &Roster) -> DescribedGroup {
    let members = roster.members.iter().map(|(id, seat)| {
        let metadata = seat
            .protocols
            .iter()
            .find(|(name, _)| name == protocol)
            .map(|(_, metadata)| to_bytes(metadata));
        DescribedGroupMember::default()
            .with_member_id(str_bytes(&id.0))
            .with_client_id(str_bytes(&seat.client.id))
            .with_client_host(str_bytes(&seat.client.host))
            .with_member_metadata(metadata.unwrap_or_default())
            .with_member_assignment(to_bytes(&seat.assignment))
    });

    let state = match phase {
        Phase::Empty => "Empty",
        Phase::Joining => "PreparingRebalance",
        Phase::Syncing => "CompletingRebalance",
        Phase::Stable => "Stable",
    };
    DescribedGroup::default()
        .with_group_state(str_bytes(state))
        .with_protocol_type(str_bytes(&roster.kind))
        .with_protocol_data(str_bytes(protocol))
        .with_members(members.collect())
}

pub async fn delete(
    cx: &RequestCtx,
    request: DeleteGroupsRequest,
) -> ApiResult<DeleteGroupsResponse> {
    let deadline = Instant::now() + MAX_WAIT;
    let mut results = Vec::new();
    for name in request.groups_names {
        let reply = timeout_at(deadline, cx.ask(Ask::Delete(name.to_string())))
            .await
            .unwrap_or(Ok(Answer::Changed(Outcome::TimedOut)))?;
        let result = DeletableGroupResult::default().with_error_code(error_code(&reply));
        results.push(result.with_group_id(name));
    }
    Ok(DeleteGroupsResponse::default().with_results(results))
}

/// Returns Kafka's error code for the coordinator's reply, or 0 if it isn't a rejection.
pub fn error_code(reply: &Answer) -> i16 {
    let error = match reply {
        Answer::Group(GroupReply::Refused(err)) => match err {
            GroupError::UnknownMember => ResponseError::UnknownMemberId,
            GroupError::IllegalGeneration => ResponseError::IllegalGeneration,
            GroupError::RebalanceInProgress => ResponseError::RebalanceInProgress,
            GroupError::InconsistentProtocol => ResponseError::InconsistentGroupProtocol,
        },
        Answer::Changed(Outcome::NotCoordinator) => ResponseError::NotCoordinator,
        Answer::Changed(Outcome::Exists) => ResponseError::NonEmptyGroup,
        Answer::Changed(Outcome::Missing) => ResponseError::GroupIdNotFound,
        Answer::Changed(Outcome::TimedOut) => ResponseError::RequestTimedOut,
        _ => return 0,
    };
    error.code()
}

pub fn member_id(id: &StrBytes) -> MemberId {
    MemberId(id.to_string())
}

/// Converts a client's generation. A negative one wraps around to a generation that no group has.
pub fn generation(generation: i32) -> Generation {
    Generation(generation.cast_unsigned())
}

fn to_bytes(opaque: &Opaque) -> Bytes {
    Bytes::copy_from_slice(opaque.as_bytes())
}
