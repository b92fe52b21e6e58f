//! The [`Broker`] node, which keeps this process's copy of the cluster state and coordinates its
//! consumer groups. The records themselves are in [`crate::logs`].
//!
//! A request that changes the cluster state becomes a [`Command`]. Queued commands are batched into
//! an envelope and sent to the Raft leader, which Kafka calls the *controller*, to be appended to
//! the log. Only one envelope is in flight at a time. The client gets its response when this broker
//! applies the command. The controller also declares a broker lost if its heartbeats stop.
//!
//! | file | contents |
//! |---|---|
//! | `broker/asks.rs` | the node's operations, responses, timers and messages |
//! | `broker/commands.rs` | getting commands into the log, and applying them |
//! | `broker/waiting.rs` | the queue of commands, and its limits |
//! | `broker/founding.rs` | agreeing on the cluster's ID |
//! | `broker/groups.rs` | the group coordinator |
//! | `broker/replaced.rs` | catching up a broker that lost part of its log |

mod asks;
mod commands;
mod founding;
mod groups;
#[path = "../../inner_raft.rs"]
mod inner_raft;
mod replaced;
mod waiting;

pub use asks::{Answer, Ask, Clock, Msg};
pub use inner_raft::admission;

use crate::cluster::{Command, Outcome, Place, State};
use admission::Admission;
use commands::InFlight;
use dist_message_log::{Msg as ReplicaMsg, PartitionEpoch, TopicPartition};
use dist_raft::{Index, Op, Raft, Ret};
use groups::GroupEntry;
use node::shell::ClusterNumber;
use node::{Addr, Ctx, LocalTime, Node, OpId, Role};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use waiting::CommandQueue;

/// The address of this process's [`crate::logs::Logs`], for messages about partitions.
pub const LOGS: Addr = Addr(0);

/// The files that a broker of any release keeps in its own directory.
pub const FILES: &[&str] = &["raft/vote", "raft/log", "raft/snapshot", admission::FILE];

/// How often a broker sends a heartbeat and checks its timeouts.
const TICK: Duration = Duration::from_millis(100);

const RAFT: Role<Broker, Raft> = Role {
    dir: inner_raft::DIR,
    cfg: |config| &config.raft,
    msg: Msg::Raft,
    timer: Clock::Raft,
};

/// The ID of the operation that never finishes, through which Raft reports its events.
const WATCH: OpId = OpId::inner(0);
/// The ID of every other Raft operation. They can share one, because we never wait for their
/// results.
const OTHER: OpId = OpId::inner(1);

/// The configuration of a [`Broker`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BrokerConfig {
    /// The configuration of the embedded Raft node.
    pub raft: dist_raft::Config,
    /// Where clients reach this broker.
    pub place: Place,
    /// How long a broker may go without a heartbeat before it's declared lost.
    pub session: Duration,
    /// See [`crate::cluster::Registration::complete`].
    pub complete: BTreeMap<TopicPartition, u64>,
}

/// The node that handles everything in a broker except its partitions.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Broker {
    raft: Raft,
    pub(crate) admission: Admission,
    /// The events from Raft that we haven't handled yet.
    inbox: VecDeque<Ret>,
    controller: Option<Addr>,
    is_controller: bool,

    /// The cluster state after the log entry at `applied`.
    state: Arc<State>,
    cluster_id: ClusterNumber,
    applied: Index,
    /// The size of the commands applied since we last took a snapshot.
    log_bytes: usize,
    snapshot_bytes: usize,

    /// Identifies our latest registration. See [`crate::cluster::Member::life`].
    life: u64,
    /// The number of the last envelope that we sent in this life.
    envelope_number: u64,
    /// The commands that are waiting to be sent, or sent again.
    queue: CommandQueue,
    in_flight: Option<InFlight>,

    /// On the controller: the life and number of each broker's last envelope in this term.
    appended: BTreeMap<Addr, (u64, u64)>,
    /// On the controller: when we last heard from each broker.
    last_heartbeat: BTreeMap<Addr, LocalTime>,

    /// The topic ID and epoch that we last sent to [`LOGS`] for each partition.
    announced: BTreeMap<TopicPartition, (u64, PartitionEpoch)>,
    /// Whether we've told [`LOGS`] to remove the topics that were deleted while we were down.
    has_pruned: bool,
    /// The local replicas that have lost records since we started, with their topic IDs.
    damaged: BTreeMap<TopicPartition, u64>,
    /// Whether we have to register again to tell the controller about one of those.
    must_report_loss: bool,
    /// The [`Ask::Ready`] operations that are still waiting.
    ready_waiters: Vec<OpId>,

    /// The groups that this broker coordinates and that have had members, by name.
    groups: BTreeMap<String, GroupEntry>,
    /// The counter for group members' IDs. It starts at the wall-clock time, so that a restarted
    /// broker doesn't reuse an ID.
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
        let raft = cx.scope_boot(&RAFT);
        let mut broker = Broker {
            admission: Admission::boot(cx, &raft, cx.cfg().raft.initial.voters.clone()),
            raft,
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

        broker.admission.tick(cx);
        broker.with_raft(cx, |raft, cx| raft.on_op(cx, WATCH, Op::Watch));
        cx.set_timer(Clock::Tick, TICK);
        broker.finish_step(cx);
        broker
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Raft(msg) if self.admission.admit_message(cx, from, &msg) => {
                if self.has_lost_entries(cx, from, &msg) {
                    self.hand_over(cx, from);
                }
                self.with_raft(cx, |raft, cx| raft.on_message(cx, from, msg));
            }
            Msg::Admission(msg) => {
                if let Some(msg) = self.admission.on_message(cx, &self.raft, from, msg) {
                    self.with_raft(cx, |raft, cx| raft.on_message(cx, from, msg));
                }
            }
            Msg::Propose(envelope) if self.is_controller => {
                // This counts as a heartbeat. A broker that's registering again may have been
                // silent for a whole session, and would otherwise be declared lost right away.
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
            Clock::Raft(timer) if self.admission.blocks_timer(&self.raft, cx.now(), &timer) => {
                self.with_raft(cx, admission::postpone_election);
            }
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
                self.admission.tick(cx);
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
            Ask::Groups => cx.ret(id, Answer::Groups(self.list_groups(cx.me()))),
            // This guard covers all the arms after it.
            Ask::Join(name, ..)
            | Ask::Group(name, _)
            | Ask::Commit(name, ..)
            | Ask::Describe(name)
            | Ask::Delete(name)
                if !self.coordinates(cx.me(), &name) =>
            {
                cx.ret(id, Answer::Changed(Outcome::NotCoordinator));
            }
            Ask::Join(name, kind, client, join) => self.join(cx, id, &name, kind, client, join),
            Ask::Group(name, request) => self.serve_member(cx, id, &name, request),
            Ask::Commit(name, committer, offsets) => self.commit(cx, id, name, committer, offsets),
            Ask::Describe(name) => cx.ret(id, self.describe(&name)),
            Ask::Delete(name) => self.delete_group(cx, id, name),
        }
        self.finish_step(cx);
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        // The client's command, if it has one, still goes ahead. Only the response is dropped.
        self.ready_waiters.retain(|waiter| *waiter != id);
        self.cancel_member(cx, id);
    }

    fn view(&self, _: LocalTime) {}
}

impl Broker {
    /// Runs one of Raft's handlers, and queues its events for [`Broker::finish_step`].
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

    /// Queues a client's command. The client gets its response when we apply the command, or a
    /// timeout right away if the queue is full.
    fn submit(&mut self, cx: &mut Ctx<'_, Self>, command: Command, id: OpId) {
        if self.queue.is_full() {
            return cx.ret(id, Answer::Changed(Outcome::TimedOut));
        }
        self.queue.push_back(command, Some(id));
    }

    /// Returns true if this broker is the group's coordinator, as far as it knows.
    fn coordinates(&self, me: Addr, group: &str) -> bool {
        self.is_registered(me) && self.state.coordinator(group) == Some(me)
    }
}
