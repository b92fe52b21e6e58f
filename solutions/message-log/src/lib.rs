//! A partitioned, replicated message log. The real counterpart is Kafka.
//!
//! **Idea.** Producers append records to a log, and each consumer remembers how far it has read. The log is
//! replicated: one broker leads, the others copy its log, and a record counts once enough of them have it. The
//! hard part is a change of the leader: the new one must have every record that counted, and the old one must
//! cut off what did not.
//!
//! **Trade-offs.** Kafka acknowledges a record before any disk has it for certain: the copies on other machines
//! protect it. That is fast, and it loses records if enough machines lose their power at the same time.
//!
//! **Where to look.**
//!
//! | file | stage | what it contains |
//! |---|---|---|
//! | `names.rs`, `message.rs`, `request.rs`, `view.rs`, `config.rs` | | given: the types that nodes exchange and show |
//! | `record.rs` | | given: [`Record`], and how a batch contains it |
//! | `batch.rs` | 1 | [`Batch`]: Kafka's record batch, and what proves that it is intact |
//! | `segment.rs`, `log.rs` | 1 | [`Log`]: files of batches, an index, and what a crash leaves of them |
//! | `partitioner.rs` | 2 | [`Partitioner`]: which partition a record goes to |
//! | `queue.rs` | 2 | [`Queue`]: the batches of one partition, and their order when some fail |
//! | `producer.rs` | | given: [`Producer`], the node |
//! | `partition.rs` | 3 | [`Partition`]: who may lead, and which replicas are in sync |
//! | `progress.rs` | 3, 4 | [`Progress`]: what a leader knows of its followers, and what is committed |
//! | `follower.rs` | 3, 4 | a follower copies the leader's log |
//! | `epochs.rs` | 4 | [`Epochs`]: which leader wrote which part of a log |
//! | `replica.rs`, `register.rs`, `leader.rs`, `serve.rs`, `controller.rs` | | given: [`Replica`] and [`Controller`], the nodes |
//! | `sequence.rs` | 5 | how a producer numbers its records |
//! | `producers.rs` | 5 | [`Producers`]: how a broker recognises a batch that comes twice |
//! | `assign.rs` | 6 | [`assign`]: which member of a group owns which partitions |
//! | `rebalance.rs` | 6 | [`Group`]: whose commit counts, and who is in a new generation |
//! | `work.rs` | 6 | [`Work`]: what a member commits, and when it joins again |
//! | `group.rs`, `coordinator.rs`, `member.rs` | | given: [`Coordinator`] and [`Member`], the nodes |
//! | `cast.rs` | | given: [`Cast`], a node of a simulation that plays one of the roles |
//!
//! Architecture invariant: no file here uses a clock, a thread or a socket. The time comes from `cx`.

mod assign;
mod batch;
mod cast;
mod config;
mod controller;
mod coordinator;
mod epochs;
mod follower;
mod group;
mod leader;
mod log;
mod member;
mod message;
mod names;
mod partition;
mod partitioner;
mod producer;
mod producers;
mod progress;
mod queue;
mod rebalance;
mod record;
mod register;
mod replica;
mod request;
mod segment;
mod sequence;
mod serve;
mod view;
mod work;

pub use assign::{assign, decode, encode};
pub use batch::{Batch, Found, HEADER, Stamp, next_batch};
pub use cast::{Cast, CastConfig};
pub use config::{Flush, LogConfig, ReplicaConfig};
pub use controller::{Controller, ControllerConfig};
pub use coordinator::Coordinator;
pub use epochs::{EpochEnd, Epochs};
pub use group::{Answers, Group, GroupError, GroupMember, GroupReply, GroupRequest, Join, Phase};
pub use log::{CLEAN_FILE, Damaged, Log, Summary, read_segment, segment_files};
pub use member::{Member, MemberConfig};
pub use message::{Caller, Consumed, Msg, Op, Ret, Timer};
pub use names::{
    Bytes, Generation, LeaderEpoch, MemberId, Offset, PartitionEpoch, ProducerEpoch, ProducerId,
    RequestId, Sequence, TopicPartition,
};
pub use partition::Partition;
pub use partitioner::{Partitioner, murmur2, partition_of};
pub use producer::{Producer, ProducerConfig};
pub use producers::{Appended, ProducerState, Producers, Verdict, WINDOW};
pub use progress::{Follower, Progress};
pub use queue::{Batching, Outgoing, Queue};
pub use record::Record;
pub use replica::{Duty, Replica};
pub use request::{
    Acks, AlterPartition, EpochAnswer, EpochRequest, Fetch, Fetched, Refusal, Reply, Request,
};
pub use segment::{Index, Scan, Segment, another_behind, recover, walk};
pub use sequence::Settled;
pub use view::{GroupView, MemberView, ProducerView, ReplicaView, Shown, View};
pub use work::{Beat, Position, Step, Work};
