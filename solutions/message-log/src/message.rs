//! The messages between nodes, the timers, and the operations that a program asks of its node. Given.

use crate::group::{GroupReply, GroupRequest};
use crate::names::{LeaderEpoch, Offset, PartitionEpoch, RequestId, TopicPartition};
use crate::partition::Partition;
use crate::record::Record;
use crate::request::{
    AlterPartition, EpochAnswer, EpochRequest, Fetch, Fetched, Refusal, Reply, Request,
};
use node::{Addr, OpId};
use serde::{Deserialize, Serialize};

/// Every message of the lab. All roles of a simulation share this type.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// From a client to a broker.
    Request(RequestId, Request),
    /// From a broker to a client, with the id of the request.
    Reply(RequestId, Reply),
    /// From a follower to its leader.
    Fetch(Fetch),
    /// From a leader to a follower.
    Fetched(Fetched),
    /// From a follower to its leader (stage 4).
    OffsetForLeaderEpoch(EpochRequest),
    /// From a leader to a follower (stage 4).
    EpochEndOffset(EpochAnswer),
    /// From a broker that has started to the controller.
    Register {
        /// The broker's incarnation: a number that grows with each start.
        life: u64,
        /// Whether the broker's log has every record that the broker has acknowledged.
        clean: bool,
    },
    /// From a broker to the controller.
    Heartbeat {
        /// The version of the state that the broker knows.
        partition_epoch: PartitionEpoch,
    },
    /// From a leader to the controller.
    AlterPartition(AlterPartition),
    /// From the controller to a broker: the answer to [`Msg::Register`].
    Registered {
        /// The `life` of the request, or a larger one that the controller knows already.
        life: u64,
        /// The present state.
        partition: Partition,
    },
    /// From the controller to a broker: the state has changed.
    Changed(Partition),
    /// From a member of a consumer group to its coordinator (stage 6).
    Group(RequestId, GroupRequest),
    /// From a coordinator to a member, with the id of the request (stage 6).
    GroupReply(RequestId, GroupReply),
}

/// The timers of all roles.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// A follower repeats its request.
    Replicate,
    /// A leader checks which replicas are in sync.
    Isr,
    /// A broker sends a heartbeat to the controller.
    Heartbeat,
    /// The controller has received no heartbeat from this broker for a session.
    Session(Addr),
    /// The batch that a producer collects for this partition has waited long enough.
    Linger(u32),
    /// A producer's request was not answered in time.
    NoAnswer(RequestId),
    /// A producer retries the batches of this partition.
    Pause(u32),
    /// A coordinator checks its members.
    Group,
    /// A member's heartbeat is due.
    Beat,
    /// A member's automatic commit is due.
    Commit,
    /// No records came in time for the program that waits: it gets an empty answer.
    Poll,
    /// A member repeats the requests that were not answered.
    Repeat,
}

/// The operations that a program asks of its node. A role answers an operation that it does not have
/// with [`Ret::NotHere`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Op {
    /// A broker: carries out a request. Answered with [`Ret::Reply`].
    Ask(Request),
    /// A broker: stops in an orderly way. It does nothing more until it is started again.
    Stop,
    /// A broker: deletes the segments that end at this offset or before it.
    DeleteBefore(Offset),
    /// The controller: makes this broker the leader, in a new leader epoch, if it is alive and in
    /// sync. It can be the leader already.
    Elect(Addr),
    /// A producer: sends a record. Answered with [`Ret::Sent`] or [`Ret::NotSent`].
    Send(Record),
    /// A producer: the topic has this many partitions from now on.
    Grow(u32),
    /// A member of a group: returns the next records. By asking, the program says that it has
    /// processed all records that it received before.
    Poll,
    /// A member of a group: the program has processed all records that it received. Commits them.
    Commit,
}

/// The answers to operations.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Ret {
    /// A broker's answer to [`Op::Ask`].
    Reply(Reply),
    /// The broker has stopped.
    Stopped,
    /// The segments are deleted.
    Deleted,
    /// The broker leads in this epoch.
    Elected(LeaderEpoch),
    /// The broker is not alive, or not in sync.
    NotElected,
    /// The record is in the log.
    Sent {
        /// Its partition.
        partition: u32,
        /// Its offset, if the leader knew it.
        offset: Option<Offset>,
    },
    /// The record will not be appended any more. An earlier attempt can be in the log, if its answer was
    /// lost.
    NotSent(Refusal),
    /// The producer knows the new number of partitions.
    Grown,
    /// The next records, in the order of their offsets within each partition. Empty if none came in
    /// time.
    Polled(Vec<Consumed>),
    /// The coordinator has stored the offsets.
    Committed,
    /// The member has lost its partitions: their next owner processes the records again.
    NotCommitted,
    /// This node does not have the operation.
    NotHere,
}

/// A record that a member has handed to its program.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Consumed {
    /// The partition that it comes from.
    pub partition: TopicPartition,
    /// Its offset.
    pub offset: Offset,
    /// The record.
    pub record: Record,
}

/// The receiver of an answer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Caller {
    /// Another node, by message.
    Peer(Addr, RequestId),
    /// A client of this node, as the answer to its operation.
    Client(OpId),
}
