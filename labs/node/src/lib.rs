//! The [`Node`] trait, which connects your code to the simulator and to real servers.
//!
//! A node is a deterministic state machine. It receives events (a message, a timer or a client's
//! operation), and responds with an ordered list of *effects*, such as "write this" and "send
//! that". It has no threads, and it only gets at clocks, files, the network and randomness through
//! [`Ctx`]. That's why the same code can run in the simulator, in the explorer, which tries every
//! order of events, and on real sockets.
//!
//! This design has two consequences:
//!
//! - A handler is one atomic step. If something could happen between a check and an action in a
//!   real system, they have to be in separate handlers.
//! - Effects are buffered. A handler can read back what it just wrote to its disk, but nobody else
//!   sees anything until it returns.
//!
//! # Where to look
//!
//! | to | use |
//! |---|---|
//! | write a node | [`Node`] |
//! | send messages, set timers and respond to clients | [`Ctx`] |
//! | read, write and sync files | [`DiskRef`] |
//! | store a value, or a log of values | [`save()`], [`load`], [`append_record`], [`read_records`] |
//! | turn a value into bytes, and back | [`encoding`] |
//! | tell the time | [`LocalTime`], [`WallTime`] |
//! | embed one node in another | [`Role`] |
//! | simulate several types of nodes together | [`cast!`] |
//! | run a node on real sockets and files | the `shell` module, with the feature `shell` |
//! | run a node in some other way | [`driver`] |
//!
//! This crate never depends on the simulator, and only the `shell` feature depends on tokio.

pub mod cast;
mod contract;
mod ctx;
mod disk;
pub mod driver;
pub mod encoding;
mod role;
mod save;
#[cfg(feature = "shell")]
pub mod shell;
mod time;

pub use contract::{Addr, AfterFailedSync, Data, MAX_MESSAGE_BYTES, Node, OpId, Plain};
pub use ctx::Ctx;
pub use disk::{DiskFull, DiskRef};
pub use role::{Answer, Role};
pub use save::{Records, append_record, load, read_records, record, save};
pub use time::{LocalTime, WallTime};

// We only depend on these for their features. Without this line, cargo would call them unused.
use {memchr as _, serde_core as _};

/// Runs the borrow checker examples from the book's on-ramp as doc tests.
#[cfg(doctest)]
#[doc = include_str!("stumbles.md")]
pub struct Stumbles;
