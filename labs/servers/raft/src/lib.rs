//! `raft-server` puts the Raft lab's [`Raft`](dist_raft::Raft) behind part of etcd's v3 API.
//!
//! It's the same `Raft` that the stages build, with a different state machine: a store with
//! revisions, leases and watches. That's enough for `etcdctl` and other etcd clients.
//!
//! A gRPC service turns each message into a [`request::Request`], and sends it across the
//! [`bridge`] to the [`member`]. The member proposes a write as a command, or asks Raft for a read
//! index. The [`store`] then runs the request, and the response goes back the same way.
//!
//! The keys and their history are in memory, while the log and the last snapshot are on disk.
//! Everything except disk I/O runs on one thread, so three members can share a machine, but one
//! member can't use a second core.
//!
//! | file | contents |
//! |---|---|
//! | `main.rs` | the command line |
//! | `net.rs` | sockets, startup and shutdown |
//! | `services.rs` | the gRPC services |
//! | `bridge.rs` | the queue from the services to the member |
//! | `member.rs` | the deterministic node that wraps Raft |
//! | `store.rs` | the replicated state machine |
//! | `bolt.rs`, `restore.rs` | the format of backups, and starting a cluster from one |
//! | `format.rs` | writing and recognizing Raft's files, whatever their format is |
//! | `stage.rs` | which stages of the lab the server may use |
//! | `api.rs`, `request.rs`, `command.rs`, `message.rs` | the types that those modules share |
//! | `error.rs`, `config.rs`, `convert.rs` | errors, limits, and protobuf conversions |
//! | `size.rs` | size estimates for the limits on queues |
//! | `pb.rs`, `pb/`, `proto/` | the generated gRPC code, and its sources |
//!
//! `main.rs` declares the same modules, and three packages compile it. This one and the solution's
//! use the reference solution, while the lab's uses the learner's code. These modules can therefore
//! only use the items that `dist_raft` exports on both routes, and only call `Raft` as a `Node`.

#[cfg(feature = "server")]
pub mod api;
#[cfg(feature = "server")]
pub mod bolt;
#[cfg(feature = "server")]
pub mod bridge;
#[cfg(feature = "server")]
pub mod command;
#[cfg(feature = "server")]
pub mod config;
#[cfg(feature = "server")]
pub mod convert;
#[cfg(feature = "server")]
pub mod error;
#[cfg(feature = "server")]
pub mod format;
#[cfg(feature = "server")]
pub mod member;
#[cfg(feature = "server")]
pub mod message;
#[cfg(feature = "server")]
pub mod net;
pub mod pb;
#[cfg(feature = "server")]
pub mod request;
#[cfg(feature = "server")]
pub mod restore;
#[cfg(feature = "server")]
pub mod services;
#[cfg(feature = "server")]
mod size;
#[cfg(feature = "server")]
pub mod stage;
#[cfg(feature = "server")]
pub mod store;
