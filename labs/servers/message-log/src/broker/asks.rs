//! The interface of the [`Broker`](super::Broker) node: its operations and their responses, its
//! timers, and the messages that it exchanges with other brokers and with the local partitions.

use super::admission;
use crate::cluster::{Client, Command, Commits, Envelope, Outcome, Roster, State};
use crate::logs::Served;
use dist_message_log::{
    Generation, GroupReply, GroupRequest, Join, MemberId, Msg as ReplicaMsg, Phase, TopicPartition,
};
use node::Addr;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// An operation on the broker, from a request handler or a local replica. In the operations on a
/// consumer group, the first field is the group's name.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Ask {
    /// Waits until this broker is registered and the cluster has an ID. Returns [`Answer::Done`].
    Ready,
    /// Reads this broker's copy of the cluster state, which may be stale.
    State,
    /// Changes the cluster state. Returns [`Answer::Changed`].
    Change(Command),
    /// Forwards a local replica's message to the replica on another broker, or to the controller.
    Tell(TopicPartition, Addr, ReplicaMsg),
    /// Joins a group. The second field is the protocol type, such as `consumer`, which has to match
    /// that of the other members.
    Join(String, String, Client, Join),
    /// A member of a group asks for its assignment, sends a heartbeat, or leaves.
    Group(String, GroupRequest),
    /// Commits offsets on behalf of a member. While the group is empty, anyone may commit by
    /// passing `None`.
    Commit(String, Option<(MemberId, Generation)>, Commits),
    /// Lists the groups that this broker coordinates.
    Groups,
    /// Describes a group. Returns [`Answer::Described`] if it exists.
    Describe(String),
    /// Deletes an empty group and its offsets.
    Delete(String),
}

/// The broker's response to an [`Ask`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Answer {
    /// The controller, if it's known, and the cluster state.
    State(Option<Addr>, Arc<State>),
    /// The outcome of a command, or the reason why the operation was rejected.
    Changed(Outcome),
    /// The coordinator's response to a member.
    Group(GroupReply),
    /// Each group's protocol type, by group name.
    Groups(BTreeMap<String, String>),
    /// A group's phase, the protocol that all members support, and the members.
    Described(Phase, String, Roster),
    /// The operation succeeded, and has nothing to return.
    Done,
}

/// The broker's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Clock {
    /// A timer of the embedded Raft node.
    Raft(dist_raft::Timer),
    /// Fires periodically to send a heartbeat and check for timeouts.
    Tick,
    /// Fires at the named group's next session or rebalance deadline.
    Group(String),
}

/// A message between brokers, or to [`super::LOGS`] in the same process.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// A message between the embedded Raft nodes.
    Raft(dist_raft::Msg),
    /// Asks the controller to append an envelope to the log. There's no response, so the sender
    /// retries until it sees the envelope in the log.
    Propose(Envelope),
    /// Tells the controller that the sender is alive.
    Heartbeat,
    /// A message between two replicas of a partition.
    Replica(TopicPartition, ReplicaMsg),
    /// To `LOGS`: delivers a [`Msg::Replica`] that came from the given broker.
    From(Addr, TopicPartition, ReplicaMsg),
    /// To `LOGS`: starts serving a partition, or updates its state.
    Serve(TopicPartition, Box<Served>),
    /// To `LOGS`: deletes every partition except these.
    Keep(BTreeSet<TopicPartition>),
    /// A message about whether a broker has run before.
    Admission(admission::Msg),
}

impl From<admission::Msg> for Msg {
    fn from(msg: admission::Msg) -> Msg {
        Msg::Admission(msg)
    }
}
