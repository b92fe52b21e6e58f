//! [`State`]: what all brokers agree on. Each has a copy, and the Raft lab's reference keeps the copies equal. Provided.
//!
//! **How it works.** A broker puts its commands into an [`Envelope`] and brings it into Raft's log. Every broker applies the
//! log in order. The rules for partitions are those of `dist_message_log::Partition`: who may lead, and which change of the
//! in-sync replicas counts.
//!
//! An envelope counts once, however often it is in the log, and only while its broker is alive in the life that wrote it. So
//! a broker that was declared lost has to register again, and nothing from before counts any more.
//!
//! Commands and the state are stored. So a new command, or a new field of the state, is added at the end.
//! A command never changes its meaning, because each start applies the stored commands again.

use crate::logs::Settings;
use dist_message_log::{
    AlterPartition, Bytes, Generation, LeaderEpoch, MemberId, Offset, Partition, TopicPartition,
};
use node::Addr;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Where clients reach a broker.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Place {
    /// A name or an address.
    pub host: String,
    /// The port.
    pub port: u16,
}

/// A broker that has registered.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Member {
    /// The number of its registration: larger with each one.
    pub life: u64,
    /// Its last envelope in this life.
    pub number: u64,
    /// Whether it has a session.
    pub alive: bool,
    /// Where clients reach it.
    pub place: Place,
}

/// A topic.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Topic {
    /// No other topic has had this number.
    pub id: u64,
    /// Its settings.
    pub settings: Settings,
    /// The brokers that new partitions are spread over.
    pub brokers: Vec<Addr>,
    /// The replicas of a partition; at most as many as there are brokers.
    pub replication: usize,
    /// Its partitions.
    pub partitions: Vec<Partition>,
}

/// A consumer group, as it was when its last rebalance ended.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Roster {
    pub(crate) kind: String,
    pub(crate) generation: Generation,
    pub(crate) leader: Option<MemberId>,
    pub(crate) members: BTreeMap<MemberId, Seat>,
}

/// What is stored of a `dist_message_log::GroupMember`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct Seat {
    pub client: Client,
    pub session: Duration,
    pub rebalance: Duration,
    pub protocols: Vec<(String, Bytes)>,
    pub assignment: Bytes,
}

/// What a member's client calls itself, and its address.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Client {
    pub(crate) id: String,
    pub(crate) host: String,
}

/// Offsets to commit, each with the client's metadata.
pub type Commits = Vec<(TopicPartition, Offset, String)>;

/// What a broker reports when it registers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Registration {
    /// Where clients reach it.
    pub place: Place,
    /// The partitions of which it has every record that it has acknowledged, with the ids of
    /// their topics.
    pub complete: BTreeMap<TopicPartition, u64>,
}

/// A change that a broker asks for.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Command {
    /// As [`Command::Register`], but other leaders keep their epochs. Logs of earlier releases
    /// contain this command.
    Start(Registration),
    /// This broker, in this life, has sent no heartbeat for a session.
    Lost(Addr, u64),
    /// Creates a topic, which has no partition yet.
    Create(String, Topic, u32),
    /// Gives a topic more partitions, up to this number.
    Grow(String, u32),
    /// Deletes a topic.
    Delete(String),
    /// The partition's leader proposes other in-sync replicas.
    Alter(TopicPartition, AlterPartition),
    /// Takes a number that no other producer has.
    NewProducer,
    /// Offsets without metadata, of any topic. Logs of earlier releases contain this command.
    BareCommit(String, Vec<(TopicPartition, Offset)>),
    /// A group's coordinator deletes the group and its offsets.
    Forget(String),
    /// A group's coordinator commits offsets.
    Commit(String, Commits),
    /// A group's coordinator stores its members.
    Roster(String, Roster),
    /// Gives the cluster this id, unless it has one.
    Identify(u64),
    /// The broker has started, was declared lost, or has lost records. Each of its partitions
    /// that has a leader begins a new leader epoch. This command comes alone.
    Register(Registration),
}

impl Command {
    /// The group, if only its coordinator may give this command.
    pub fn group(&self) -> Option<&str> {
        match self {
            Command::BareCommit(group, _) | Command::Commit(group, _) => Some(group),
            Command::Forget(group) | Command::Roster(group, _) => Some(group),
            _ => None,
        }
    }
}

/// What has become of a command.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Outcome {
    /// It has its effect.
    Done,
    /// The offsets are stored.
    Committed {
        /// These partitions do not exist. Their offsets would make the group skip records of a later topic of that name.
        unknown: BTreeSet<TopicPartition>,
    },
    /// The new producer's number.
    Producer(u64),
    /// There is a topic of this name already; or the group has members, and stays.
    Exists,
    /// There is no such topic or group.
    Missing,
    /// Another broker coordinates the group.
    NotCoordinator,
    /// The other brokers are too slow or too few. The command may still take effect.
    TimedOut,
}

/// Commands of one broker.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Envelope {
    /// The broker.
    pub from: Addr,
    /// Its life.
    pub life: u64,
    /// The number of the envelope in this life.
    pub number: u64,
    /// In order.
    pub commands: Vec<Command>,
}

/// What all brokers agree on.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct State {
    /// The brokers.
    pub members: BTreeMap<Addr, Member>,
    /// The topics, by name.
    pub topics: BTreeMap<String, Topic>,
    /// The committed offsets, by group.
    pub offsets: BTreeMap<String, BTreeMap<TopicPartition, Offset>>,
    next_topic: u64,
    next_producer: u64,
    /// The leader epoch of a new partition before it has a leader. It is larger than all of the deleted topics: what is
    /// left of them never counts in a new topic of the same name.
    first_epoch: LeaderEpoch,
    /// The metadata of committed offsets, by group and partition, unless it is empty.
    pub metadata: BTreeMap<(String, TopicPartition), String>,
    /// The groups that have had members.
    pub rosters: BTreeMap<String, Roster>,
    /// The id of the cluster; 0 until it has one.
    pub id: u64,
}

impl State {
    /// Applies an envelope; `None` if it does not count.
    pub fn apply(&mut self, envelope: &Envelope) -> Option<Vec<Outcome>> {
        let from = envelope.from;
        let life = envelope.life;
        if let [command] = &envelope.commands[..]
            && let Command::Start(registration) | Command::Register(registration) = command
        {
            let new_epochs = matches!(command, Command::Register(_));
            let registered = self.register(from, life, registration, new_epochs);
            return registered.then(|| vec![Outcome::Done]);
        }

        let member = self.members.get_mut(&from)?;
        if !member.alive || member.life != life || envelope.number <= member.number {
            return None;
        }
        member.number = envelope.number;
        Some(
            envelope
                .commands
                .iter()
                .map(|command| self.apply_command(from, command))
                .collect(),
        )
    }

    fn register(
        &mut self,
        broker: Addr,
        life: u64,
        Registration { place, complete }: &Registration,
        new_epochs: bool,
    ) -> bool {
        let known = self.members.get(&broker);
        if known.is_some_and(|known| life <= known.life) {
            return false;
        }

        let member = Member {
            life,
            number: 0,
            alive: true,
            place: place.clone(),
        };
        self.members.insert(broker, member);

        let alive = self.alive();
        for (name, topic) in &mut self.topics {
            for (partition, index) in topic.partitions.iter_mut().zip(0..) {
                if !partition.replicas.contains(&broker) {
                    continue;
                }
                let complete_topic = complete.get(&TopicPartition::new(name, index));
                let other_leader = partition.leader.filter(|leader| *leader != broker);
                partition.started(broker, complete_topic == Some(&topic.id), &alive);
                // The leader remembers fetches for records that this broker may have lost, and
                // answers to its last run can be under way. Neither counts in a new epoch.
                if new_epochs && let Some(leader) = other_leader {
                    partition.appoint(leader, &alive);
                }
            }
        }
        true
    }

    fn apply_command(&mut self, from: Addr, command: &Command) -> Outcome {
        match command {
            Command::Start(_) | Command::Register(_) => return Outcome::Missing,
            Command::Lost(broker, life) => self.mark_lost(*broker, *life),
            Command::Create(name, ..) if self.topics.contains_key(name) => return Outcome::Exists,
            Command::Create(name, topic, partitions) => {
                self.next_topic += 1;
                let id = self.next_topic;
                let topic = Topic {
                    id,
                    ..topic.clone()
                };
                self.topics.insert(name.clone(), topic);
                self.grow(name, *partitions);
            }
            Command::Grow(name, partitions) => {
                if !self.grow(name, *partitions) {
                    return Outcome::Missing;
                }
            }
            Command::Delete(name) => {
                let Some(deleted) = self.topics.remove(name) else {
                    return Outcome::Missing;
                };
                let next_epochs = deleted
                    .partitions
                    .iter()
                    .map(|partition| partition.leader_epoch.next());
                self.first_epoch = next_epochs.fold(self.first_epoch, Ord::max);
                for offsets in self.offsets.values_mut() {
                    offsets.retain(|partition, _| partition.topic != *name);
                }
                self.metadata
                    .retain(|(_, partition), _| partition.topic != *name);
            }
            Command::Alter(target, proposal) => {
                let alive = self.alive();
                let partition = self
                    .topics
                    .get_mut(&target.topic)
                    .and_then(|topic| topic.partitions.get_mut(target.partition as usize));
                if let Some(partition) = partition {
                    partition.propose(from, proposal, &alive);
                }
            }
            Command::NewProducer => {
                // A life is the time of a start. So a broker that has lost its data gives out no id a second time.
                self.next_producer = self.next_producer.max(self.members[&from].life) + 1;
                return Outcome::Producer(self.next_producer);
            }
            Command::Identify(id) if self.id == 0 => self.id = *id,
            Command::Identify(_) => {}
            _ if command.group().and_then(|group| self.coordinator(group)) != Some(from) => {
                return Outcome::NotCoordinator;
            }
            Command::BareCommit(group, offsets) => {
                let committed = self.offsets.entry(group.clone()).or_default();
                committed.extend(offsets.iter().cloned());
            }
            Command::Commit(group, offsets) => return self.commit(group, offsets),
            Command::Roster(group, roster) => {
                self.rosters.insert(group.clone(), roster.clone());
            }
            Command::Forget(group) => {
                self.offsets.remove(group);
                self.rosters.remove(group);
                self.metadata.retain(|(owner, _), _| owner != group);
            }
        }
        Outcome::Done
    }

    fn commit(&mut self, group: &str, offsets: &Commits) -> Outcome {
        let mut unknown = BTreeSet::new();
        for (partition, offset, metadata) in offsets.iter().cloned() {
            let topic = self.topics.get(&partition.topic);
            if topic.is_none_or(|topic| topic.partitions.len() <= partition.partition as usize) {
                unknown.insert(partition);
                continue;
            }

            let committed = self.offsets.entry(group.to_owned()).or_default();
            committed.insert(partition.clone(), offset);
            let key = (group.to_owned(), partition);
            if metadata.is_empty() {
                self.metadata.remove(&key);
            } else {
                self.metadata.insert(key, metadata);
            }
        }
        Outcome::Committed { unknown }
    }

    fn mark_lost(&mut self, broker: Addr, life: u64) {
        let member = self.members.get_mut(&broker);
        let Some(member) = member.filter(|member| member.alive && member.life == life) else {
            return;
        };
        member.alive = false;

        let alive = self.alive();
        let partitions = self
            .topics
            .values_mut()
            .flat_map(|topic| &mut topic.partitions);
        for partition in partitions.filter(|partition| partition.replicas.contains(&broker)) {
            partition.lost(broker, &alive);
        }
    }

    fn grow(&mut self, name: &str, partitions: u32) -> bool {
        let alive = self.alive();
        let Some(topic) = self.topics.get_mut(name) else {
            return false;
        };

        for index in topic.partitions.len()..partitions as usize {
            let mut brokers = topic.brokers.clone();
            let first = (index + topic.id as usize) % brokers.len().max(1);
            brokers.rotate_left(first);
            brokers.truncate(topic.replication);

            let min_insync = topic.settings.min_insync.unwrap_or(1);
            let mut partition = Partition::new(brokers.clone(), min_insync, self.first_epoch);
            for broker in brokers.iter().filter(|broker| !alive.contains(broker)) {
                partition.lost(*broker, &alive);
            }
            partition.back(&alive);
            topic.partitions.push(partition);
        }
        true
    }

    /// Producers with a smaller id can have written to a log that is gone: to a deleted topic, or to an earlier run of
    /// `broker` without its data.
    pub fn first_new_producer(&self, broker: Addr) -> u64 {
        let started = self.members.get(&broker).map_or(0, |member| member.life);
        if self.first_epoch == LeaderEpoch::default() {
            started
        } else {
            started.max(self.next_producer + 1)
        }
    }

    /// The brokers that have a session.
    pub fn alive(&self) -> BTreeSet<Addr> {
        self.members
            .iter()
            .filter(|(_, member)| member.alive)
            .map(|(broker, _)| *broker)
            .collect()
    }

    /// The broker that coordinates a group. If it is lost, its groups are spread over the others.
    pub fn coordinator(&self, group: &str) -> Option<Addr> {
        self.alive()
            .into_iter()
            .max_by_key(|broker| weight(group, *broker))
    }
}

/// FNV-1a, with the bits of the last bytes spread over the number.
fn weight(group: &str, broker: Addr) -> u64 {
    let bytes = broker.0.to_le_bytes().into_iter().chain(group.bytes());
    let hash = bytes.fold(0xcbf2_9ce4_8422_2325u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    });
    (hash ^ (hash >> 32)).wrapping_mul(0x9e37_79b9_7f4a_7c15)
}
