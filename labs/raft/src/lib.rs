//! Raft, from the first election to a replicated key-value store. Real counterpart: etcd.
//!
//! **Idea.** The servers agree on one log of commands. Each server applies the commands in order to
//! its own copy of a state machine, so all the copies are equal. An elected leader decides the
//! order, and a majority of the servers makes it permanent.
//!
//! We use the names from Figure 2 of *In Search of an Understandable Consensus Algorithm (Extended
//! Version)*. A plain § refers to that paper, and "thesis §" refers to Ongaro's dissertation.
//!
//! **The path of a command.** A client sends its command to the state machine, which is either
//! [`Kv`] or the one in our etcd server. The state machine is a [`node::Node`] that contains a
//! [`Raft`], and it passes the command on as an [`Op::Propose`], through `cx.scope`.
//!
//! The leader appends the command to its log, sends it to the followers in an [`AppendEntries`],
//! and writes it to its own disk. It counts its own copy once the disk confirms the write
//! ([`Msg::Persisted`]). Each follower checks that its log matches, stores and syncs the entry, and
//! replies with [`Appended`].
//!
//! The new entry is committed once a majority has it. Every server's Raft then reports it to its
//! state machine with [`Ret::Committed`], as a reply to the [`Op::Watch`] that the state machine
//! opened at boot. The server that accepted the command answers the client.
//!
//! **Trade-offs.** Having a single leader is simple, but the leader's disk and network limit the
//! whole cluster. Followers don't serve reads. A snapshot is a single image that has to fit in
//! memory.
//!
//! **Where to look.** The lab has two routes, and each has a block at the end of this file. The
//! block that's off is a comment, and `cargo lab route raft` switches them. Both routes use these
//! files:
//!
//! | file | stage | what it contains |
//! |---|---|---|
//! | `entry.rs`, `message.rs`, `op.rs`, `config.rs`, `view.rs` | | provided: the types |
//! | `kv.rs`, `sessions.rs` | 4, 5 | [`Kv`]: a store whose writes take effect once |
//! | `kv_op.rs` | | provided: the requests that clients send to the store |
//!
//! On the route `whole`, you write all of [`Raft`], starting in `whole.rs`. On the route `guided`,
//! it's in these files:
//!
//! | file | stage | what it contains |
//! |---|---|---|
//! | `raft.rs` | | provided: [`Raft`], its state, and which function handles which input |
//! | `leadership.rs` | | provided: what a server does when it becomes the leader or steps down |
//! | `watch.rs` | | provided: the reports to the state machine |
//! | `log.rs` | | provided: `Log`, the entries in memory |
//! | `election.rs` | 1 | terms, votes, timers |
//! | `replication.rs` | 2 | both sides of AppendEntries, and the commit rule |
//! | `progress.rs` | | provided: what a leader knows about each follower, batching, pipelining |
//! | `storage.rs` | 3 | saving the term and vote, the write-ahead log, recovery |
//! | `read_index.rs` | 4 | reads that see every finished write |
//! | `snapshot.rs` | 5 | compaction, InstallSnapshot |
//! | `membership.rs`, `prevote.rs`, `transfer.rs`, `lease.rs` | 6 | membership changes, a stable leader, cheap reads |
//! | `learner_election.rs`, `old_snapshots.rs` | | provided: two rare cases that no task needs |
//!
//! Our server that speaks etcd's protocol uses [`Raft`] too. You'll find it in `labs/servers/raft`.
//!
//! Architecture invariant: none of these files has its own clock, thread or socket. They get the
//! time from `cx`.

mod config;
mod entry;
mod kv;
mod kv_op;
mod message;
mod op;
mod sessions;
mod view;

pub use config::Config;
pub use entry::{Command, Entry, Index, Membership, Payload, Term};
pub use kv::{Kv, KvConfig, PendingRead, State, WaitingWrite, decode, encode};
pub use kv_op::{ClientId, KvOp, KvRet, KvView, Update, Write};
pub use message::{
    AppendEntries, AppendResult, Appended, Conflict, InstallSnapshot, Msg, RequestVote,
    SnapshotResult, SnapshotTaken, Vote,
};
pub use op::{Change, Op, Refusal, Ret};
pub use sessions::{Known, Session, Sessions};
pub use view::{Role, View};

// route: guided

mod election;
mod leadership;
mod learner_election;
mod lease;
mod log;
mod membership;
mod old_snapshots;
mod prevote;
mod progress;
mod raft;
mod read_index;
mod replication;
mod snapshot;
mod storage;
mod transfer;
mod watch;

pub use lease::Lease;
pub use log::Log;
pub use membership::{History, PendingChange};
pub use progress::Progress;
pub use raft::{Raft, Timer};
pub use read_index::WaitingRead;
pub use snapshot::{Incoming, SNAPSHOT_FILE, Sending, Snapshot};
pub use storage::{LOG_FILE, VOTE_FILE};
pub use transfer::Handover;

// route: end

/* route: whole

mod whole;

pub use whole::{Raft, Timer};

route: end */
