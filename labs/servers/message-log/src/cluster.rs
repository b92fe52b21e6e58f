//! The cluster state: the brokers, topics, leaders and consumer groups that everyone agrees on.
//!
//! [`State`] is a replicated state machine on top of the Raft lab's reference solution. A broker
//! batches its commands into an [`Envelope`] and gets that into the log, which every broker applies
//! in order. The lab's [`Partition`] decides who may lead, and which changes to the in-sync
//! replicas are valid.
//!
//! Each time a broker registers, it starts a new incarnation, which the code calls a *life*. An
//! envelope takes effect at most once, however often it's in the log, and only while the life that
//! sent it lasts. A broker that was declared lost therefore has to register again.
//!
//! # Compatibility
//!
//! Commands and the state are stored on disk, so add new variants and fields at the end. Never
//! change what a command means, because every restart replays the stored ones.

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
    /// A host name or an IP address.
    pub host: String,
    /// The TCP port.
    pub port: u16,
}

/// A broker that has registered.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Member {
    /// Identifies its latest registration. It always increases, and is normally the Unix time of
    /// the registration in microseconds.
    pub life: u64,
    /// The number of the last envelope applied in this life.
    pub number: u64,
    /// False once it has been declared lost.
    pub alive: bool,
    /// Where clients reach it.
    pub place: Place,
}

/// A topic's configuration and partitions.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Topic {
    /// An ID that's never reused, even by a later topic with the same name.
    pub id: u64,
    /// The settings that it was created with.
    pub settings: Settings,
    /// The brokers that new partitions are spread over.
    pub brokers: Vec<Addr>,
    /// The number of replicas per partition, which is at most the number of brokers.
    pub replication: usize,
    /// The partitions, by index.
    pub partitions: Vec<Partition>,
}

/// A consumer group, as it was when its last rebalance ended.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Roster {
    /// The protocol type, such as `consumer`.
    pub(crate) kind: String,
    pub(crate) generation: Generation,
    pub(crate) leader: Option<MemberId>,
    pub(crate) members: BTreeMap<MemberId, Seat>,
}

/// The stored part of a [`dist_message_log::GroupMember`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) struct Seat {
    pub client: Client,
    pub session: Duration,
    pub rebalance: Duration,
    pub protocols: Vec<(String, Bytes)>,
    pub assignment: Bytes,
}

/// A group member's client ID and address.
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
    /// The partitions for which it still has every record that it acknowledged, with their topic
    /// IDs.
    pub complete: BTreeMap<TopicPartition, u64>,
}

/// A change to the cluster state. A leading `String` is the name of the topic or group.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Command {
    /// Like [`Command::Register`], except that other leaders keep their epochs. It only appears in
    /// logs from earlier releases.
    Start(Registration),
    /// Ends the given life of a broker, because its session has expired.
    Lost(Addr, u64),
    /// Creates a topic with the given number of partitions. [`Topic::partitions`] must be empty.
    Create(String, Topic, u32),
    /// Adds partitions to a topic until it has the given number.
    Grow(String, u32),
    /// Deletes a topic, and the offsets committed for it.
    Delete(String),
    /// Proposes a new set of in-sync replicas, on behalf of the partition's leader.
    Alter(TopicPartition, AlterPartition),
    /// Allocates a unique producer ID.
    NewProducer,
    /// Commits offsets without metadata, even for unknown topics. It only appears in logs from
    /// earlier releases.
    BareCommit(String, Vec<(TopicPartition, Offset)>),
    /// Deletes a group and its offsets.
    Forget(String),
    /// Commits a group's offsets.
    Commit(String, Commits),
    /// Stores a group's members.
    Roster(String, Roster),
    /// Sets the cluster's ID, unless it already has one.
    Identify(u64),
    /// Starts a new life for a broker that has started, was declared lost, or has lost records.
    /// Each of its partitions that has a leader moves to a new leader epoch. This must be the only
    /// command in its envelope.
    Register(Registration),
}

impl Command {
    /// Returns the group that this command changes, if any. Only that group's coordinator may send
    /// it.
    pub fn group(&self) -> Option<&str> {
        match self {
            Command::BareCommit(group, _) | Command::Commit(group, _) => Some(group),
            Command::Forget(group) | Command::Roster(group, _) => Some(group),
            _ => None,
        }
    }
}

/// The result of a command.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Outcome {
    /// The command succeeded.
    Done,
    /// The offsets are stored.
    Committed {
        /// The partitions that were skipped because they don't exist. Storing their offsets would
        /// make the group miss records in a later topic with the same name.
        unknown: BTreeSet<TopicPartition>,
    },
    /// The new producer's ID.
    Producer(u64),
    /// The topic already exists, or the group can't be deleted because it has members.
    Exists,
    /// There is no such topic or group.
    Missing,
    /// This broker doesn't coordinate the group, or can't be sure that it still does.
    NotCoordinator,
    /// The other brokers are too slow or too few. The command may still take effect.
    TimedOut,
}

/// A batch of commands from one broker, which makes up one entry in the Raft log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Envelope {
    /// The sender.
    pub from: Addr,
    /// The sender's [`Member::life`].
    pub life: u64,
    /// The envelope's sequence number within that life, for detecting duplicates.
    pub number: u64,
    /// The commands, in the order in which they're applied.
    pub commands: Vec<Command>,
}

/// The replicated state of the cluster.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct State {
    /// Every broker that has ever registered.
    pub members: BTreeMap<Addr, Member>,
    /// The topics, by name.
    pub topics: BTreeMap<String, Topic>,
    /// The committed offsets, by group.
    pub offsets: BTreeMap<String, BTreeMap<TopicPartition, Offset>>,
    next_topic: u64,
    next_producer: u64,
    /// The leader epoch that a new partition starts from. It's higher than any epoch of a deleted
    /// topic, so that leftovers from one are never valid in a new topic with the same name.
    first_epoch: LeaderEpoch,
    /// The nonempty metadata of committed offsets, by group and partition.
    pub metadata: BTreeMap<(String, TopicPartition), String>,
    /// The groups that have finished a rebalance, by name.
    pub rosters: BTreeMap<String, Roster>,
    /// The cluster's ID, or 0 until it has one.
    pub id: u64,
}

impl State {
    /// Applies an envelope, and returns the outcome of each command. Returns `None` if the envelope
    /// is a duplicate, or if the life that sent it has ended.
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

    /// Starts a new life for `broker`. Returns false if `life` isn't newer than its last one.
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
                // The leader remembers fetches of records that this broker may have lost, and
                // responses to its previous run may still be in flight. A new epoch invalidates
                // both.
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
            Command::Delete(name) => return self.delete_topic(name),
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
                // A life is a timestamp, so even a broker that has lost its data won't hand out the
                // same ID twice.
                self.next_producer = self.next_producer.max(self.members[&from].life) + 1;
                return Outcome::Producer(self.next_producer);
            }
            Command::Identify(id) if self.id == 0 => self.id = *id,
            Command::Identify(_) => {}
            // The remaining commands must come from their group's coordinator.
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

    fn delete_topic(&mut self, name: &str) -> Outcome {
        let Some(deleted) = self.topics.remove(name) else {
            return Outcome::Missing;
        };
        for partition in &deleted.partitions {
            self.first_epoch = self.first_epoch.max(partition.leader_epoch.next());
        }

        for offsets in self.offsets.values_mut() {
            offsets.retain(|partition, _| partition.topic != name);
        }
        self.metadata
            .retain(|(_, partition), _| partition.topic != name);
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

    /// Adds partitions until the topic has `partitions` of them, and places their replicas
    /// round-robin. Returns false if the topic doesn't exist.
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

    /// Returns the lowest producer ID that can't have written to a log that no longer exists. An
    /// older producer may have written to a deleted topic, or to `broker` before it lost its data.
    pub fn first_new_producer(&self, broker: Addr) -> u64 {
        let started = self.members.get(&broker).map_or(0, |member| member.life);
        let has_deleted_a_topic = self.first_epoch != LeaderEpoch::default();
        if has_deleted_a_topic {
            started.max(self.next_producer + 1)
        } else {
            started
        }
    }

    /// Returns the registered brokers that haven't been declared lost.
    pub fn alive(&self) -> BTreeSet<Addr> {
        self.members
            .iter()
            .filter(|(_, member)| member.alive)
            .map(|(broker, _)| *broker)
            .collect()
    }

    /// Chooses a group's coordinator among the live brokers. This uses rendezvous hashing, so a
    /// lost broker's groups are spread over the others.
    pub fn coordinator(&self, group: &str) -> Option<Addr> {
        self.alive()
            .into_iter()
            .max_by_key(|broker| weight(group, *broker))
    }
}

/// Hashes a group and a broker with FNV-1a, and mixes the result so that the last bytes affect the
/// high bits too.
fn weight(group: &str, broker: Addr) -> u64 {
    let bytes = broker.0.to_le_bytes().into_iter().chain(group.bytes());
    let hash = bytes.fold(0xcbf2_9ce4_8422_2325u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    });
    (hash ^ (hash >> 32)).wrapping_mul(0x9e37_79b9_7f4a_7c15)
}
