//! A member of a consumer group at a real coordinator, and the program that processes its records.

use super::super::dist_message_log::{
    Bytes, Generation, GroupError, GroupReply, GroupRequest, Join, Member, MemberConfig, MemberId,
    Msg, Offset, Op, Ret, TopicPartition,
};
use super::{ME, broken, connect, leader, unexpected};
use crate::log::client::Client;
use crate::log::exercise::consumer::{AUTO_COMMIT, BATCH, Commits, Processed, Setup, WORK};
use crate::log::exercise::topic::{PARTITIONS, group_id, text, topic_name};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::join_group_request::{JoinGroupRequest, JoinGroupRequestProtocol};
use kafka_protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_protocol::messages::offset_fetch_request::{OffsetFetchRequest, OffsetFetchRequestTopic};
use kafka_protocol::messages::sync_group_request::{SyncGroupRequest, SyncGroupRequestAssignment};
use kafka_protocol::messages::{HeartbeatRequest, LeaveGroupRequest};
use node::Addr;
use node::shell::{Shell, ShellConfig};
use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

const COORDINATOR: Addr = Addr(1);

/// Runs a member, and a program that processes records, until this process is killed.
pub async fn consume(setup: &Setup) -> io::Result<()> {
    let automatic = setup.commits == Commits::Automatic;
    let config = MemberConfig {
        coordinator: COORDINATOR,
        topic: setup.topic.clone(),
        brokers: (0..PARTITIONS).map(leader).collect(),
        session: Duration::from_secs(5),
        rebalance: Duration::from_secs(10),
        max_poll: Duration::from_secs(60),
        heartbeat: Duration::from_millis(200),
        auto_commit: automatic.then_some(AUTO_COMMIT),
        retry_after: Duration::from_secs(1),
        poll_for: Duration::from_millis(500),
        max_records: BATCH,
    };
    let shell: Shell<Member> =
        Shell::boot(ShellConfig::new(ME), Arc::new(config)).map_err(io::Error::other)?;
    let mut links = connect(&shell, &setup.address, &setup.topic);
    let (to_coordinator, requests) = mpsc::unbounded_channel();
    shell.route(COORDINATOR, move |msg| drop(to_coordinator.send(msg)));
    let coordinator = Coordinator {
        broker: Client::new(&setup.address),
        group: setup.group.clone(),
        topic: setup.topic.clone(),
    };
    links.spawn_local(carry(shell.clone(), coordinator, requests));
    tokio::select! {
        ended = process(&shell, setup.commits) => ended,
        why = broken(&mut links) => Err(why),
    }
}

/// The program: it asks for records, and processes one after the other.
async fn process(shell: &Shell<Member>, commits: Commits) -> io::Result<()> {
    loop {
        let polled = shell.call(Op::Poll).await.map_err(io::Error::other)?;
        let Ret::Polled(records) = polled else {
            return unexpected("a poll", &polled);
        };
        if records.is_empty() {
            continue;
        }
        if commits == Commits::Before {
            shell.call(Op::Commit).await.map_err(io::Error::other)?;
        }
        for (place, record) in records.iter().enumerate() {
            tokio::time::sleep(WORK).await;
            let (partition, offset) = (record.partition.partition, record.offset.0);
            let processed = Processed {
                partition,
                offset,
                place,
            };
            processed.say();
        }
        if commits == Commits::After {
            shell.call(Op::Commit).await.map_err(io::Error::other)?;
        }
    }
}

async fn carry(
    shell: Shell<Member>,
    mut coordinator: Coordinator,
    mut requests: mpsc::UnboundedReceiver<Msg>,
) -> io::Result<()> {
    // A member repeats a request that takes long, and a join waits for the other members.
    let mut done = BTreeSet::new();
    while let Some(msg) = requests.recv().await {
        let Msg::Group(id, request) = msg else {
            return unexpected("the coordinator", &msg);
        };
        if done.contains(&id) {
            continue;
        }
        if let Some(reply) = coordinator.ask(request).await? {
            done.insert(id);
            shell.deliver(COORDINATOR, Msg::GroupReply(id, reply));
        }
    }
    Ok(())
}

struct Coordinator {
    broker: Client,
    group: String,
    topic: String,
}

/// `None` if the answer was lost, or if the coordinator is not ready: the member repeats its request.
type Answer = io::Result<Option<GroupReply>>;

impl Coordinator {
    async fn ask(&mut self, request: GroupRequest) -> Answer {
        match request {
            GroupRequest::Join(join) => self.join(join).await,
            GroupRequest::Sync {
                member,
                generation,
                assignments,
            } => self.sync(member, generation, assignments).await,
            GroupRequest::Heartbeat { member, generation } => {
                let request = HeartbeatRequest::default()
                    .with_group_id(group_id(&self.group))
                    .with_generation_id(generation.0 as i32)
                    .with_member_id(text(&member.0));
                let answer = self.broker.try_ask(0, &request).await?;
                answer.map_or(Ok(None), |a| answered(a.error_code, GroupReply::Alive))
            }
            GroupRequest::Leave { member } => {
                let request = LeaveGroupRequest::default()
                    .with_group_id(group_id(&self.group))
                    .with_member_id(text(&member.0));
                let answer = self.broker.try_ask(0, &request).await?;
                answer.map_or(Ok(None), |a| answered(a.error_code, GroupReply::Left))
            }
            GroupRequest::Commit {
                member,
                generation,
                offsets,
            } => self.commit(member, generation, offsets).await,
            GroupRequest::FetchOffsets => self.offsets().await,
        }
    }

    async fn join(&mut self, join: Join) -> Answer {
        let protocols = join.protocols.iter().map(|(name, metadata)| {
            JoinGroupRequestProtocol::default()
                .with_name(text(name))
                .with_metadata(bytes::Bytes::copy_from_slice(metadata.as_bytes()))
        });
        let member = join.member.map_or(String::new(), |member| member.0);
        let request = JoinGroupRequest::default()
            .with_group_id(group_id(&self.group))
            .with_session_timeout_ms(join.session.as_millis() as i32)
            .with_rebalance_timeout_ms(join.rebalance.as_millis() as i32)
            .with_member_id(text(&member))
            // `consumer` would promise the metadata of Kafka's own clients.
            .with_protocol_type(text("workbook"))
            .with_protocols(protocols.collect());
        let Some(answer) = self.broker.try_ask(1, &request).await? else {
            return Ok(None);
        };
        let id = |id: &str| MemberId(id.into());
        let members = answer.members.iter();
        let joined = GroupReply::Joined {
            member: id(&answer.member_id),
            generation: Generation(answer.generation_id.unsigned_abs()),
            leader: id(&answer.leader),
            protocol: answer.protocol_name.as_deref().unwrap_or_default().into(),
            members: members
                .map(|m| (id(&m.member_id), Bytes::new(&m.metadata)))
                .collect(),
        };
        answered(answer.error_code, joined)
    }

    async fn sync(
        &mut self,
        member: MemberId,
        generation: Generation,
        assignments: Vec<(MemberId, Bytes)>,
    ) -> Answer {
        let assignments = assignments.iter().map(|(member, share)| {
            SyncGroupRequestAssignment::default()
                .with_member_id(text(&member.0))
                .with_assignment(bytes::Bytes::copy_from_slice(share.as_bytes()))
        });
        let request = SyncGroupRequest::default()
            .with_group_id(group_id(&self.group))
            .with_generation_id(generation.0 as i32)
            .with_member_id(text(&member.0))
            .with_assignments(assignments.collect());
        let Some(answer) = self.broker.try_ask(0, &request).await? else {
            return Ok(None);
        };
        let assignment = Bytes::new(&answer.assignment);
        answered(answer.error_code, GroupReply::Synced { assignment })
    }

    async fn commit(
        &mut self,
        member: MemberId,
        generation: Generation,
        offsets: Vec<(TopicPartition, Offset)>,
    ) -> Answer {
        let partitions = offsets.iter().map(|(partition, offset)| {
            OffsetCommitRequestPartition::default()
                .with_partition_index(partition.partition as i32)
                .with_committed_offset(offset.0 as i64)
        });
        let topic = OffsetCommitRequestTopic::default()
            .with_name(topic_name(&self.topic))
            .with_partitions(partitions.collect());
        let request = OffsetCommitRequest::default()
            .with_group_id(group_id(&self.group))
            .with_generation_id_or_member_epoch(generation.0 as i32)
            .with_member_id(text(&member.0))
            .with_topics(vec![topic]);
        let Some(answer) = self.broker.try_ask(2, &request).await? else {
            return Ok(None);
        };
        // Kafka refuses either all partitions or none.
        let partitions = answer.topics.iter().flat_map(|topic| &topic.partitions);
        let code = partitions.map(|p| p.error_code).find(|code| *code != 0);
        answered(code.unwrap_or(0), GroupReply::Committed)
    }

    async fn offsets(&mut self) -> Answer {
        let topic = OffsetFetchRequestTopic::default()
            .with_name(topic_name(&self.topic))
            .with_partition_indexes((0..PARTITIONS as i32).collect());
        let request = OffsetFetchRequest::default()
            .with_group_id(group_id(&self.group))
            .with_topics(Some(vec![topic]));
        let Some(answer) = self.broker.try_ask(1, &request).await? else {
            return Ok(None);
        };
        let partitions = answer.topics.iter().flat_map(|topic| &topic.partitions);
        let (mut offsets, mut code) = (Vec::new(), 0);
        for found in partitions {
            code = if code == 0 { found.error_code } else { code };
            // A partition without a committed offset has -1.
            if let Ok(offset) = u64::try_from(found.committed_offset) {
                let partition = found.partition_index.unsigned_abs();
                let partition = TopicPartition::new(&self.topic, partition);
                offsets.push((partition, Offset(offset)));
            }
        }
        answered(code, GroupReply::Offsets(offsets))
    }
}

/// `reply` if there is no error.
fn answered(code: i16, reply: GroupReply) -> Answer {
    let refusal = match ResponseError::try_from_code(code) {
        None => return Ok(Some(reply)),
        Some(ResponseError::UnknownMemberId) => GroupError::UnknownMember,
        Some(ResponseError::IllegalGeneration) => GroupError::IllegalGeneration,
        Some(ResponseError::RebalanceInProgress) => GroupError::RebalanceInProgress,
        Some(ResponseError::InconsistentGroupProtocol) => GroupError::InconsistentProtocol,
        Some(why) if why.is_retriable() => return Ok(None),
        Some(why) => return Err(io::Error::other(why)),
    };
    Ok(Some(GroupReply::Refused(refusal)))
}
