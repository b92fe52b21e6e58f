//! [`Member`]: a member of a consumer group. It fetches records for its application and commits
//! what the application has processed. Provided code.

mod enter;

use crate::group::{GroupReply, GroupRequest};
use crate::message::{Consumed, Msg, Op, Ret, Timer};
use crate::names::{Generation, MemberId, Offset, RequestId, TopicPartition};
use crate::request::{Refusal, Reply, Request};
use crate::view::MemberView;
use crate::work::{Beat, Position, Work};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

/// How many bytes to ask a broker for in one fetch.
const FETCH_BYTES: u32 = 1 << 20;

/// The configuration of a [`Member`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MemberConfig {
    /// The group's coordinator.
    pub coordinator: Addr,
    /// The topic that the group consumes.
    pub topic: String,
    /// For each partition of the topic, a node that leads it or can name its leader. If the
    /// partition is replicated, use its controller. Any of its brokers works too, but the member
    /// may not find the leader while that broker is down.
    pub brokers: Vec<Addr>,
    /// See [`crate::Join::session`].
    pub session: Duration,
    /// See [`crate::Join::rebalance`].
    pub rebalance: Duration,
    /// An application that holds on to records for longer than this is stuck.
    pub max_poll: Duration,
    /// The time between two heartbeats.
    pub heartbeat: Duration,
    /// The time between two automatic commits. `None` if only [`Op::Commit`] commits.
    pub auto_commit: Option<Duration>,
    /// How long to wait for a response before retrying a request.
    pub retry_after: Duration,
    /// How long a poll waits for records before it returns without any.
    pub poll_for: Duration,
    /// The maximum number of records that one poll returns.
    pub max_records: usize,
}

/// What a member does in its group.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Stage {
    /// It isn't in a group. It joins when its application asks for records.
    Outside,
    /// It has asked to join, then for its assignment, then for the committed offsets.
    Entering,
    /// It's handing records to its application.
    Consuming,
    /// A rebalance has started. The member stops handing over records, and rejoins when task 6.5
    /// says so.
    Finishing,
}

/// A member of a consumer group. It joins the first time its application asks for records.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Member {
    stage: Stage,
    id: Option<MemberId>,
    generation: Generation,
    work: Work,
    /// Records that were fetched and not handed over, in the order of their offsets. A partition
    /// is only fetched when its buffer is empty, so each buffer holds at most one response.
    buffers: BTreeMap<TopicPartition, VecDeque<Consumed>>,
    /// The partition that the next poll starts with.
    turn: u32,
    /// The pending request during [`Stage::Entering`].
    entering: Option<(RequestId, GroupRequest)>,
    /// The pending commit.
    committing: Option<(RequestId, Vec<(TopicPartition, Offset)>)>,
    /// The pending requests to brokers.
    fetching: BTreeMap<RequestId, TopicPartition>,
    /// The leaders that we've been pointed to, by partition.
    leaders: BTreeMap<u32, Addr>,
    /// The last heartbeat, if it is not answered.
    beat: Option<RequestId>,
    /// The application's pending [`Op::Poll`] and [`Op::Commit`].
    poll: Option<OpId>,
    commit: Option<OpId>,
    /// The last [`Op::Poll`] that was answered with records.
    handed_to: Option<OpId>,
    next_id: u64,
    /// Whether [`Timer::Repeat`] is pending.
    repeats: bool,
}

impl Member {
    fn new_id(&mut self) -> RequestId {
        self.next_id += 1;
        RequestId(self.next_id)
    }

    /// Sends a request, and retries it as long as it's pending.
    fn send(&mut self, cx: &mut Ctx<'_, Self>, to: Addr, msg: Msg) {
        cx.send(to, msg);
        if !self.repeats {
            self.repeats = true;
            cx.set_timer(Timer::Repeat, cx.cfg().retry_after);
        }
    }

    fn repeat(&mut self, cx: &mut Ctx<'_, Self>) {
        self.repeats = false;
        let coordinator = cx.cfg().coordinator;
        if let Some((id, request)) = self.entering.clone() {
            self.send(cx, coordinator, Msg::Group(id, request));
        }
        if let Some((id, offsets)) = self.committing.clone() {
            self.send_commit(cx, id, offsets);
        }
        for (id, partition) in self.fetching.clone() {
            // The leader that we know may be down, so a retry also asks who leads now.
            for to in self.contacts(cx.cfg(), &partition) {
                self.send_fetch(cx, to, id, &partition);
            }
        }
    }

    /// Commits the offsets that task 6.4 chooses, and completes the application's [`Op::Commit`]
    /// when nothing is left to commit.
    fn commit(&mut self, cx: &mut Ctx<'_, Self>) {
        if self.committing.is_some() {
            return;
        }
        let offsets = self.work.to_commit();
        if !offsets.is_empty() {
            let id = self.new_id();
            self.committing = Some((id, offsets.clone()));
            self.send_commit(cx, id, offsets);
        } else if let Some(op) = self.commit.take() {
            cx.ret(op, Ret::Committed);
        }
    }

    fn send_commit(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        id: RequestId,
        offsets: Vec<(TopicPartition, Offset)>,
    ) {
        if let Some(member) = self.id.clone() {
            let generation = self.generation;
            let request = GroupRequest::Commit {
                member,
                generation,
                offsets,
            };
            self.send(cx, cx.cfg().coordinator, Msg::Group(id, request));
        }
    }

    fn committed(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        offsets: Vec<(TopicPartition, Offset)>,
        reply: GroupReply,
    ) {
        if let GroupReply::Refused(error) = reply {
            return self.refused(cx, error);
        }
        for (partition, offset) in offsets {
            if let Some(position) = self.work.positions.get_mut(&partition) {
                position.committed = offset;
            }
        }
        if self.commit.is_some() {
            self.commit(cx);
        }
        self.finish(cx);
    }

    fn beat(&mut self, cx: &mut Ctx<'_, Self>) {
        let Some(member) = self.id.clone() else {
            return;
        };
        let (coordinator, generation) = (cx.cfg().coordinator, self.generation);
        let id = self.new_id();
        match self.work.beat(cx.now(), cx.cfg().max_poll) {
            Beat::Send => {
                self.beat = Some(id);
                let request = GroupRequest::Heartbeat { member, generation };
                cx.send(coordinator, Msg::Group(id, request));
            }
            Beat::Skip => {}
            Beat::Leave => {
                self.id = None;
                cx.send(coordinator, Msg::Group(id, GroupRequest::Leave { member }));
                return self.give_up(cx);
            }
        }
        cx.set_timer(Timer::Beat, cx.cfg().heartbeat);
    }

    /// Asks the brokers for more records from each partition that has run out.
    fn fetch(&mut self, cx: &mut Ctx<'_, Self>) {
        let partitions: Vec<_> = self.work.positions.keys().cloned().collect();
        for partition in partitions {
            let left = self.buffers.get(&partition).is_some_and(|b| !b.is_empty());
            if !left && !self.fetching.values().any(|p| *p == partition) {
                let id = self.new_id();
                self.fetching.insert(id, partition.clone());
                if let Some(to) = self.contacts(cx.cfg(), &partition).first() {
                    self.send_fetch(cx, *to, id, &partition);
                }
            }
        }
    }

    /// The nodes to ask for a partition's records: its leader if we know it, and then the node from
    /// [`MemberConfig::brokers`].
    fn contacts(&self, cfg: &MemberConfig, partition: &TopicPartition) -> Vec<Addr> {
        let leader = self.leaders.get(&partition.partition);
        let configured = cfg.brokers.get(partition.partition as usize);
        let mut contacts: Vec<Addr> = leader.into_iter().chain(configured).copied().collect();
        contacts.dedup();
        contacts
    }

    fn send_fetch(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        to: Addr,
        id: RequestId,
        partition: &TopicPartition,
    ) {
        if let Some(position) = self.work.positions.get(partition) {
            let request = Request::Fetch {
                offset: position.fetched,
                max_bytes: FETCH_BYTES,
            };
            self.send(cx, to, Msg::Request(id, request));
        }
    }

    fn fetched(&mut self, cx: &mut Ctx<'_, Self>, id: RequestId, reply: Reply) {
        let Some(partition) = self.fetching.remove(&id) else {
            return;
        };
        let Some(position) = self.work.positions.get_mut(&partition) else {
            return;
        };
        match reply {
            Reply::Records { batches, .. } => {
                let buffer = self.buffers.entry(partition.clone()).or_default();
                for batch in batches {
                    // Our own producers do not compress.
                    let records = batch.records().unwrap_or_default().into_iter();
                    for (record, n) in records.zip(0..) {
                        let offset = batch.base_offset() + n;
                        if offset >= position.fetched {
                            buffer.push_back(Consumed {
                                partition: partition.clone(),
                                offset,
                                record,
                            });
                        }
                    }
                    position.fetched = position.fetched.max(batch.next_offset());
                }
            }
            // Retention has deleted the next records.
            Reply::Refused(Refusal::OffsetOutOfRange { start }) if start > position.fetched => {
                position.fetched = start;
            }
            // The broker has lost records.
            Reply::Refused(Refusal::OffsetOutOfRange { start }) => {
                *position = Position::at(start);
            }
            // Timer::Repeat asks again.
            other => {
                if let Reply::Refused(Refusal::NotLeader {
                    leader: Some(leader),
                }) = other
                {
                    self.leaders.insert(partition.partition, leader);
                }
                self.fetching.insert(id, partition);
                return;
            }
        }
        self.hand_over(cx);
        self.fetch(cx);
    }

    /// Hands records to the application, if it's waiting for them.
    fn hand_over(&mut self, cx: &mut Ctx<'_, Self>) {
        if self.stage != Stage::Consuming || self.buffers.values().all(VecDeque::is_empty) {
            return;
        }
        let Some(op) = self.poll.take() else { return };
        let mut records = Vec::new();
        // Each poll continues where the last one stopped, or a busy partition 0 would starve the
        // others.
        let mut buffers: Vec<_> = self.buffers.iter_mut().collect();
        buffers.sort_by_key(|(partition, _)| partition.partition < self.turn);
        for (partition, buffer) in &mut buffers {
            let room = cx.cfg().max_records - records.len();
            records.extend(buffer.drain(..room.min(buffer.len())));
            if let (Some(last), Some(position)) =
                (records.last(), self.work.positions.get_mut(partition))
                && last.partition == **partition
            {
                position.handed = last.offset + 1;
            }
        }
        let next = buffers.iter().find(|(_, buffer)| !buffer.is_empty());
        self.turn = next.map_or(0, |(partition, _)| partition.partition);
        cx.cancel_timer(Timer::Poll);
        self.handed_to = Some(op);
        cx.ret(op, Ret::Polled(records));
    }

    /// Takes back the records of a poll that the application gave up on before it received them.
    /// Its next poll would count these records as processed, so they must be fetched and handed
    /// over again.
    fn take_back(&mut self) {
        for position in self.work.positions.values_mut() {
            position.handed = position.handed_before;
            position.fetched = position.handed_before;
        }
        self.buffers.clear();
        self.fetching.clear();
    }

    /// Notes that the application has processed all the records it received.
    fn processed(&mut self) {
        for position in self.work.positions.values_mut() {
            position.handed_before = position.handed;
        }
    }
}

impl Node for Member {
    type Config = MemberConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = MemberView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        Member {
            stage: Stage::Outside,
            id: None,
            generation: Generation::default(),
            work: Work::default(),
            buffers: BTreeMap::new(),
            turn: 0,
            entering: None,
            committing: None,
            fetching: BTreeMap::new(),
            leaders: BTreeMap::new(),
            beat: None,
            poll: None,
            commit: None,
            handed_to: None,
            // Answers to requests from before a restart can still arrive.
            next_id: cx.wall().as_unix_micros().unsigned_abs(),
            repeats: false,
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, _: Addr, msg: Msg) {
        match msg {
            Msg::Reply(id, reply) => self.fetched(cx, id, reply),
            Msg::GroupReply(id, reply) => {
                if self.beat == Some(id) {
                    self.beat = None;
                    if let GroupReply::Refused(error) = reply {
                        self.refused(cx, error);
                    }
                } else if let Some((_, offsets)) = self.committing.take_if(|c| c.0 == id) {
                    self.committed(cx, offsets, reply);
                } else if self.entering.take_if(|e| e.0 == id).is_some() {
                    self.entered(cx, reply);
                }
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Beat => self.beat(cx),
            Timer::Repeat => self.repeat(cx),
            Timer::Commit => {
                self.commit(cx);
                if let Some(every) = cx.cfg().auto_commit {
                    cx.set_timer(Timer::Commit, every);
                }
            }
            Timer::Poll => {
                if let Some(op) = self.poll.take() {
                    cx.ret(op, Ret::Polled(Vec::new()));
                }
            }
            _ => {}
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        match op {
            Op::Poll => {
                self.processed();
                self.work.polled_at = cx.now();
                if let Some(earlier) = self.poll.replace(id) {
                    cx.ret(earlier, Ret::Polled(Vec::new()));
                }
                cx.set_timer(Timer::Poll, cx.cfg().poll_for);
                match self.stage {
                    Stage::Outside => self.join(cx),
                    Stage::Entering => {}
                    Stage::Consuming => {
                        self.hand_over(cx);
                        self.fetch(cx);
                    }
                    Stage::Finishing => self.finish(cx),
                }
            }
            Op::Commit if matches!(self.stage, Stage::Consuming | Stage::Finishing) => {
                self.processed();
                if let Some(earlier) = self.commit.replace(id) {
                    cx.ret(earlier, Ret::NotCommitted);
                }
                self.commit(cx);
                self.finish(cx);
            }
            Op::Commit => cx.ret(id, Ret::NotCommitted),
            _ => cx.ret(id, Ret::NotHere),
        }
    }

    fn on_cancel(&mut self, _: &mut Ctx<'_, Self>, id: OpId) {
        self.poll.take_if(|op| *op == id);
        self.commit.take_if(|op| *op == id);
        if self.handed_to == Some(id) {
            self.take_back();
        }
    }

    fn view(&self, _: LocalTime) -> MemberView {
        MemberView {
            member: self.id.clone(),
            generation: self.generation,
            assigned: self.work.positions.keys().cloned().collect(),
            busy: self.work.is_busy(),
        }
    }
}
