//! [`Broker`]: the node of one process: its copy of what all brokers agree on, and its consumer groups. Provided.
//!
//! **How it works.** A client's request that changes something becomes a [`Command`]. The commands that wait leave together,
//! in one envelope at a time, to the leader of Raft (the controller, as Kafka calls it), which appends it to the log. The
//! client is answered when its command is applied here. The controller also declares brokers lost that send no heartbeats.
//!
//! | file | what is there |
//! |---|---|
//! | `broker.rs` | what clients and brokers can ask, and who answers |
//! | `broker/asks.rs` | the types of requests, answers and messages |
//! | `broker/commands.rs` | commands on their way into the log, and what is applied |
//! | `broker/waiting.rs` | the queue of commands, and its limits |
//! | `broker/founding.rs` | the cluster's ID |
//! | `broker/groups.rs` | the members of consumer groups |
//! | `broker/replaced.rs` | a broker that comes back with an empty folder |

mod asks;
mod commands;
mod founding;
mod groups;
#[path = "../../inner_raft.rs"]
mod inner_raft;
mod replaced;
mod waiting;

pub use asks::{Answer, Ask, Clock, Msg};

use crate::cluster::{Command, Outcome, Place, State};
use commands::InFlight;
use dist_message_log::{Msg as ReplicaMsg, PartitionEpoch, TopicPartition};
use dist_raft::{Index, Op, Raft, Ret};
use groups::{CONSUMER, GroupEntry};
use node::shell::ClusterNumber;
use node::{Addr, Ctx, LocalTime, Node, OpId, Role};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use waiting::CommandQueue;

/// Where the broker sends what concerns the partitions: see [`crate::logs::Logs`].
pub const LOGS: Addr = Addr(0);

/// The files that a broker of any release keeps in its own directory.
pub const FILES: &[&str] = &[inner_raft::VOTE, inner_raft::LOG, inner_raft::SNAPSHOT];

/// How often a broker sends a heartbeat, and looks for what waits too long.
const TICK: Duration = Duration::from_millis(100);

const RAFT: Role<Broker, Raft> = Role {
    dir: inner_raft::DIR,
    cfg: |config| &config.raft,
    msg: Msg::Raft,
    timer: Clock::Raft,
};

/// The operation that Raft answers forever.
const WATCH: OpId = OpId::inner(0);
/// All others: the log says what has become of them.
const OTHER: OpId = OpId::inner(1);

/// The configuration of a [`Broker`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BrokerConfig {
    /// The Raft below.
    pub raft: dist_raft::Config,
    /// Where clients reach this broker.
    pub place: Place,
    /// A broker that has sent no heartbeat for this long is lost.
    pub session: Duration,
    /// See [`crate::cluster::Registration::complete`].
    pub complete: BTreeMap<TopicPartition, u64>,
}

/// All that one process does beside the partitions.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Broker {
    raft: Raft,
    /// What Raft has reported, and was not handled yet.
    inbox: VecDeque<Ret>,
    /// The controller, if it is known, and whether it is this broker.
    controller: Option<Addr>,
    is_controller: bool,

    state: Arc<State>,
    /// What this broker knows about its cluster's ID.
    cluster_id: ClusterNumber,
    applied: Index,
    /// Bytes of commands behind the last image, and the bytes of that image.
    log_bytes: usize,
    snapshot_bytes: usize,

    life: u64,
    envelope_number: u64,
    /// Commands that have not left, with the clients that wait for them.
    queue: CommandQueue,
    in_flight: Option<InFlight>,

    /// On the controller: the life and number of each broker's last envelope in this term.
    appended: BTreeMap<Addr, (u64, u64)>,
    /// On the controller: when a broker has sent its last heartbeat.
    last_heartbeat: BTreeMap<Addr, LocalTime>,

    /// What [`LOGS`] knows: the id of the topic, and the version of the partition.
    announced: BTreeMap<TopicPartition, (u64, PartitionEpoch)>,
    /// Whether [`LOGS`] has deleted what was deleted while this broker was away.
    has_pruned: bool,
    /// The replicas here that have lost records while this broker ran, with the ids of their topics.
    damaged: BTreeMap<TopicPartition, u64>,
    /// Whether the controller has to learn of one of them.
    must_report_loss: bool,
    /// Whoever waits until this broker is registered.
    ready_waiters: Vec<OpId>,

    /// The groups that this broker coordinates and that have had members, by name.
    groups: BTreeMap<String, GroupEntry>,
    /// The number in the next member's id: no earlier run of this broker has used it.
    next_member: u64,
}

impl Node for Broker {
    type Config = BrokerConfig;
    type Msg = Msg;
    type Timer = Clock;
    type Op = Ask;
    type Ret = Answer;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let mut broker = Broker {
            raft: cx.scope_boot(&RAFT),
            inbox: VecDeque::new(),
            controller: None,
            is_controller: false,
            state: Arc::default(),
            cluster_id: ClusterNumber::Unknown,
            applied: Index(0),
            log_bytes: 0,
            snapshot_bytes: 0,
            life: 0,
            envelope_number: 0,
            queue: CommandQueue::default(),
            in_flight: None,
            appended: BTreeMap::new(),
            last_heartbeat: BTreeMap::new(),
            announced: BTreeMap::new(),
            has_pruned: false,
            damaged: BTreeMap::new(),
            must_report_loss: false,
            ready_waiters: Vec::new(),
            groups: BTreeMap::new(),
            next_member: cx.wall().as_unix_micros().unsigned_abs(),
        };

        broker.with_raft(cx, |raft, cx| raft.on_op(cx, WATCH, Op::Watch));
        cx.set_timer(Clock::Tick, TICK);
        broker.finish_step(cx);
        broker
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Raft(msg) => {
                if self.has_lost_entries(cx, from, &msg) {
                    self.hand_over(cx, from);
                }
                self.with_raft(cx, |raft, cx| raft.on_message(cx, from, msg));
            }
            Msg::Propose(envelope) if self.is_controller => {
                // A broker that registers again has sent no heartbeat for a session, and must not be lost at once.
                self.last_heartbeat.insert(from, cx.now());
                self.append(cx, &envelope);
            }
            Msg::Heartbeat => {
                self.last_heartbeat.insert(from, cx.now());
            }
            Msg::Replica(partition, msg) => cx.send(LOGS, Msg::From(from, partition, msg)),
            _ => {}
        }
        self.finish_step(cx);
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Clock) {
        match timer {
            Clock::Raft(timer) => self.with_raft(cx, |raft, cx| raft.on_timer(cx, timer)),
            Clock::Group(name) => {
                let answers = self
                    .groups
                    .get_mut(&name)
                    .map(|entry| entry.group.tick(cx.now()));
                self.finish_group_step(cx, &name, answers.unwrap_or_default());
            }
            Clock::Tick => {
                cx.set_timer(Clock::Tick, TICK);
                match self.controller {
                    _ if self.is_controller => self.expire_sessions(cx),
                    Some(leader) => cx.send(leader, Msg::Heartbeat),
                    None => {}
                }
                self.retry_if_overdue(cx);
            }
        }
        self.finish_step(cx);
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Ask) {
        match op {
            Ask::Ready => self.ready_waiters.push(id),
            Ask::State => cx.ret(id, Answer::State(self.controller, Arc::clone(&self.state))),
            Ask::Change(command) => self.submit(cx, command, id),
            Ask::Tell(partition, to, msg) => {
                match msg {
                    ReplicaMsg::AlterPartition(proposal) => {
                        self.queue_isr_change(partition, proposal)
                    }
                    ReplicaMsg::Register { .. } => self.on_records_lost(partition),
                    msg => cx.send(to, Msg::Replica(partition, msg)),
                }
                cx.ret(id, Answer::Done);
            }
            Ask::Groups => {
                let stored = self
                    .state
                    .offsets
                    .keys()
                    .filter(|name| self.coordinates(cx.me(), name))
                    .map(|name| (name.clone(), CONSUMER.to_owned()));
                let joined = self
                    .groups
                    .iter()
                    .map(|(name, entry)| (name.clone(), entry.kind.clone()));
                cx.ret(id, Answer::Groups(stored.chain(joined).collect()));
            }
            Ask::Join(name, ..)
            | Ask::Group(name, _)
            | Ask::Commit(name, ..)
            | Ask::Describe(name)
            | Ask::Delete(name)
                if !self.coordinates(cx.me(), &name) =>
            {
                cx.ret(id, Answer::Changed(Outcome::NotCoordinator));
            }
            Ask::Join(name, kind, client, join) => self.join(cx, id, &name, (kind, client), join),
            Ask::Group(name, request) => self.serve_member(cx, id, &name, request),
            Ask::Commit(name, committer, offsets) => self.commit(cx, id, name, committer, offsets),
            Ask::Describe(name) => cx.ret(id, self.describe(&name)),
            Ask::Delete(name) => self.delete_group(cx, id, name),
        }
        self.finish_step(cx);
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        // A command goes on without its client: an answer that nobody waits for is dropped.
        self.ready_waiters.retain(|waiter| *waiter != id);
        self.cancel_member(cx, id);
    }

    fn view(&self, _: LocalTime) {}
}

impl Broker {
    /// Runs a handler of Raft. What it reports is handled by [`Broker::finish`].
    fn with_raft(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        run: impl FnOnce(&mut Raft, &mut Ctx<'_, Raft>),
    ) {
        let raft = &mut self.raft;
        let results = cx.scope(&RAFT, |cx| run(raft, cx));
        let events = results.into_iter().filter(|result| result.id == WATCH);
        self.inbox.extend(events.map(|result| result.ret));
    }

    /// Asks Raft to append an entry, and returns whether it did.
    fn append_entry(&mut self, cx: &mut Ctx<'_, Self>, bytes: Vec<u8>) -> bool {
        let raft = &mut self.raft;
        let propose = Op::Propose(bytes.into());
        let mut is_accepted = false;
        for result in cx.scope(&RAFT, |cx| raft.on_op(cx, OTHER, propose)) {
            match result.ret {
                event if result.id == WATCH => self.inbox.push_back(event),
                ret => is_accepted |= matches!(ret, Ret::Accepted { .. }),
            }
        }
        is_accepted
    }

    /// Brings a command into the log. The client is answered when it is applied here.
    fn submit(&mut self, cx: &mut Ctx<'_, Self>, command: Command, id: OpId) {
        if self.queue.is_full() {
            return cx.ret(id, Answer::Changed(Outcome::TimedOut));
        }
        self.queue.push_back((command, Some(id)));
    }

    /// Whether this broker is the group's coordinator, as far as it knows.
    fn coordinates(&self, me: Addr, group: &str) -> bool {
        self.is_registered(me) && self.state.coordinator(group) == Some(me)
    }
}
