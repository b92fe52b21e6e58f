//! A broker that puts the message-log lab behind Kafka's protocol. We provide all of this code, and
//! `README.md` lists what it supports.
//!
//! | module | contents |
//! |---|---|
//! | [`net`] | startup and client connections |
//! | [`api`] | Kafka's requests and their handlers |
//! | [`logs`] | the local partitions, each with a replica and its files |
//! | [`broker`] | the node that runs Raft and coordinates consumer groups |
//! | [`cluster`] | the replicated state: topics, leaders, groups and their offsets |
//!
//! # The path of a request
//!
//! `net/connection.rs` reads a producer's request. `api/produce.rs` validates the batch and passes
//! it to the partition in `logs.rs`, whose replica appends it. The followers' fetches arrive
//! through `broker.rs`. Once every in-sync replica has the batch, the response goes back the same
//! way. Creating a topic concerns all brokers, so `broker/commands.rs` puts it in the Raft log
//! instead.
//!
//! This is the first time in the workbook that one lab builds on another. The controller stores its
//! state with the Raft lab's reference solution, much as Kafka does with KRaft.
//!
//! `main.rs` has the command line and declares the same modules. It's compiled three times: in this
//! package and the solution's against the reference solution, and in the lab's package against the
//! learner's code. That's why the server may only use the public interface of `dist_message_log`.

pub mod api;
pub mod broker;
pub mod cluster;
pub mod logs;
pub mod net;
