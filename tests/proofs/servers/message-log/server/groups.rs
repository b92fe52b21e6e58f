//! Consumer groups: from joining to a commit, and over a restart.

use crate::client::{Client, Folder, with_server};
use crate::requests::{create, deleted};
use bytes::Bytes;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::describe_groups_response::DescribedGroup;
use kafka_protocol::messages::join_group_request::JoinGroupRequestProtocol;
use kafka_protocol::messages::offset_commit_request::{
    OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_protocol::messages::sync_group_request::SyncGroupRequestAssignment;
use kafka_protocol::messages::*;
use kafka_protocol::protocol::StrBytes;

fn group() -> GroupId {
    GroupId(StrBytes::from_static_str("shop"))
}

fn join(member: &StrBytes) -> JoinGroupRequest {
    let protocol = JoinGroupRequestProtocol::default()
        .with_name(StrBytes::from_static_str("range"))
        .with_metadata(Bytes::from_static(b"orders"));
    JoinGroupRequest::default()
        .with_group_id(group())
        .with_session_timeout_ms(600_000)
        .with_rebalance_timeout_ms(10_000)
        .with_member_id(member.clone())
        .with_protocol_type(StrBytes::from_static_str("consumer"))
        .with_protocols(vec![protocol])
}

pub fn commit(member: &StrBytes, generation: i32, offset: i64) -> OffsetCommitRequest {
    let partition = OffsetCommitRequestPartition::default().with_committed_offset(offset);
    let topic = OffsetCommitRequestTopic::default()
        .with_name(TopicName(StrBytes::from_static_str("orders")))
        .with_partitions(vec![partition]);
    OffsetCommitRequest::default()
        .with_group_id(group())
        .with_member_id(member.clone())
        .with_generation_id_or_member_epoch(generation)
        .with_topics(vec![topic])
}

/// The committed offset of the first partition.
async fn committed(client: &mut Client) -> i64 {
    let request = OffsetFetchRequest::default().with_group_id(group()).with_topics(None);
    let answer: OffsetFetchResponse = client.call(ApiKey::OffsetFetch, 2, &request).await;
    answer.topics.first().map_or(-1, |topic| topic.partitions[0].committed_offset)
}

#[test]
fn two_members_share_a_group() {
    with_server(None, async |server| {
        let (mut a, mut b) = (Client::new(&server), Client::new(&server));
        assert_eq!(create(&mut a, 1, &[]).await, 0);
        let new = StrBytes::default();
        let first: JoinGroupResponse = a.call(ApiKey::JoinGroup, 1, &join(&new)).await;
        assert_eq!((first.error_code, first.generation_id), (0, 1));
        assert_eq!(first.leader, first.member_id);
        b.send(ApiKey::JoinGroup, 1, &join(&new)).await;
        // The other member joins again, and both are in the next generation.
        let again: JoinGroupResponse = loop {
            let beat = HeartbeatRequest::default()
                .with_group_id(group())
                .with_generation_id(1)
                .with_member_id(first.member_id.clone());
            let told: HeartbeatResponse = a.call(ApiKey::Heartbeat, 0, &beat).await;
            if told.error_code == ResponseError::RebalanceInProgress.code() {
                break a.call(ApiKey::JoinGroup, 1, &join(&first.member_id)).await;
            }
            assert_eq!(told.error_code, 0);
        };
        let second: JoinGroupResponse = b.answer(1).await;
        assert_eq!((again.generation_id, second.generation_id), (2, 2));
        assert_eq!((again.members.len(), second.members.len()), (2, 0));

        let share = |member: &StrBytes, what: &'static [u8]| {
            SyncGroupRequestAssignment::default()
                .with_member_id(member.clone())
                .with_assignment(Bytes::from_static(what))
        };
        let sync = |member: &StrBytes| {
            let request = SyncGroupRequest::default().with_group_id(group());
            request.with_generation_id(2).with_member_id(member.clone())
        };
        b.send(ApiKey::SyncGroup, 0, &sync(&second.member_id)).await;
        let assignments = vec![share(&first.member_id, b"zero"), share(&second.member_id, b"one")];
        let request = sync(&first.member_id).with_assignments(assignments);
        let mine: SyncGroupResponse = a.call(ApiKey::SyncGroup, 0, &request).await;
        let theirs: SyncGroupResponse = b.answer(0).await;
        assert_eq!((&mine.assignment[..], &theirs.assignment[..]), (&b"zero"[..], &b"one"[..]));

        let late: OffsetCommitResponse =
            a.call(ApiKey::OffsetCommit, 2, &commit(&first.member_id, 1, 5)).await;
        let code = late.topics[0].partitions[0].error_code;
        assert_eq!(code, ResponseError::IllegalGeneration.code());
        assert_eq!(committed(&mut a).await, -1);
        let now: OffsetCommitResponse =
            a.call(ApiKey::OffsetCommit, 2, &commit(&first.member_id, 2, 5)).await;
        assert_eq!(now.topics[0].partitions[0].error_code, 0);
        assert_eq!(committed(&mut b).await, 5);
    });
}

#[test]
fn a_program_without_a_group_commits_too_and_a_restart_keeps_it() {
    let folder = Folder::new("groups");
    let nobody = StrBytes::default();
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        let answer: OffsetCommitResponse =
            client.call(ApiKey::OffsetCommit, 2, &commit(&nobody, -1, 7)).await;
        assert_eq!(answer.topics[0].partitions[0].error_code, 0);
        server.stop().await.unwrap();
    });
    with_server(Some(folder.path()), async |server| {
        assert_eq!(committed(&mut Client::new(&server)).await, 7);
        server.stop().await.unwrap();
    });
}

/// The error of a commit.
pub async fn stored(client: &mut Client, request: &OffsetCommitRequest) -> i16 {
    let answer: OffsetCommitResponse = client.call(ApiKey::OffsetCommit, 2, request).await;
    answer.topics[0].partitions[0].error_code
}

/// The id of the only member of a stable group in generation 1.
pub async fn settled(client: &mut Client) -> StrBytes {
    let joined: JoinGroupResponse = client.call(ApiKey::JoinGroup, 1, &join(&"".into())).await;
    let share = SyncGroupRequestAssignment::default()
        .with_member_id(joined.member_id.clone())
        .with_assignment(Bytes::from_static(b"zero"));
    let request = SyncGroupRequest::default()
        .with_group_id(group())
        .with_generation_id(1)
        .with_member_id(joined.member_id.clone())
        .with_assignments(vec![share]);
    let synced: SyncGroupResponse = client.call(ApiKey::SyncGroup, 0, &request).await;
    assert_eq!(synced.error_code, 0);
    joined.member_id
}

async fn described(client: &mut Client) -> DescribedGroup {
    let request = DescribeGroupsRequest::default().with_groups(vec![group()]);
    let mut answer: DescribeGroupsResponse = client.call(ApiKey::DescribeGroups, 0, &request).await;
    answer.groups.remove(0)
}

#[test]
fn a_member_goes_on_after_a_restart_of_its_coordinator() {
    let folder = Folder::new("member");
    let member = with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        let member = settled(&mut client).await;
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        member
    });
    with_server(Some(folder.path()), async |server| {
        let mut client = Client::new(&server);
        assert_eq!(stored(&mut client, &commit(&member, 1, 5)).await, 0);
        let found = described(&mut client).await;
        assert_eq!((found.group_state.as_str(), found.protocol_data.as_str()), ("Stable", "range"));
        let seat = &found.members[0];
        assert_eq!((seat.client_id.as_str(), seat.client_host.as_str()), ("test", "/127.0.0.1"));
        assert_eq!(seat.member_assignment, "zero");
    });
}

#[test]
fn a_group_stays_after_its_members_until_it_is_deleted() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        let member = settled(&mut client).await;
        let leave = LeaveGroupRequest::default().with_group_id(group()).with_member_id(member);
        for wanted in [0, ResponseError::UnknownMemberId.code()] {
            let left: LeaveGroupResponse = client.call(ApiKey::LeaveGroup, 0, &leave).await;
            assert_eq!(left.error_code, wanted);
        }
        let delete = DeleteGroupsRequest::default().with_groups_names(vec![group()]);
        for (state, wanted) in [("Empty", 0), ("Dead", ResponseError::GroupIdNotFound.code())] {
            assert_eq!(described(&mut client).await.group_state.as_str(), state);
            let answer: DeleteGroupsResponse = client.call(ApiKey::DeleteGroups, 0, &delete).await;
            assert_eq!(answer.results[0].error_code, wanted);
        }
    });
}

#[test]
fn a_static_member_and_one_of_another_kind_are_refused() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        settled(&mut client).await;
        let (new, other) = (join(&"".into()), ResponseError::InconsistentGroupProtocol);
        let refusals = [
            (
                new.clone().with_group_instance_id(Some("worker-1".into())),
                ResponseError::UnsupportedVersion,
            ),
            (new.clone().with_protocol_type("connect".into()), other),
            (new.with_protocols(Vec::new()), other),
        ];
        for (request, why) in refusals {
            let answer: JoinGroupResponse = client.call(ApiKey::JoinGroup, 5, &request).await;
            assert_eq!(answer.error_code, why.code());
        }
        assert_eq!(described(&mut client).await.group_state.as_str(), "Stable");
    });
}

#[test]
fn an_offset_of_a_deleted_topic_is_refused() {
    with_server(None, async |server| {
        let (mut client, request) = (Client::new(&server), commit(&"".into(), -1, 7));
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(stored(&mut client, &request).await, 0);
        assert_eq!(deleted(&mut client).await, 0);
        assert_eq!(
            stored(&mut client, &request).await,
            ResponseError::UnknownTopicOrPartition.code()
        );
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(committed(&mut client).await, -1);
    });
}

#[test]
fn a_commit_keeps_any_number_and_its_metadata() {
    with_server(None, async |server| {
        let (mut client, mut request) = (Client::new(&server), commit(&"".into(), -1, -2));
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        let too_long = ("x".repeat(4097), ResponseError::OffsetMetadataTooLarge.code());
        for (metadata, wanted) in [("note".to_owned(), 0), too_long] {
            request.topics[0].partitions[0].committed_metadata = Some(metadata.into());
            assert_eq!(stored(&mut client, &request).await, wanted);
        }
        let request = OffsetFetchRequest::default().with_group_id(group()).with_topics(None);
        let answer: OffsetFetchResponse = client.call(ApiKey::OffsetFetch, 2, &request).await;
        let found = &answer.topics[0].partitions[0];
        assert_eq!((found.committed_offset, found.metadata.as_deref()), (-2, Some("note")));
    });
}
