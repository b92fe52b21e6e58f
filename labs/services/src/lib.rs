//! The six services that the capstone's shop uses, as traits. Given.
//!
//! | trait | its job | the lab that builds it | the real system |
//! |---|---|---|---|
//! | [`Store`] | keeps small records | Raft | etcd |
//! | [`Ledger`] | moves money between two banks | two-phase commit | PostgreSQL |
//! | [`Locks`] | grants leases with fencing tokens | lock | Redis |
//! | [`Log`] | keeps records in order | message log | Kafka |
//! | [`Cache`] | keeps copies for a while | cache | memcached |
//! | [`Registry`] | lists the processes that are alive | hash ring | Consul |
//!
//! Each trait has three implementations: in the simulator, on the workbook's servers, and on the real systems. You may
//! rely on what this documentation says, and on nothing else.
//!
//! # Rules for every call
//!
//! - A call returns within [`CALL_TIMEOUT`], unless your own process is paused.
//! - A call takes effect at most once. No implementation retries a write that may have taken effect.
//! - An [`Error`] says whether the call may have taken effect. If you drop a call before it returns, for example with
//!   `tokio::time::timeout`, treat it as [`Error::Unknown`].
//! - Calls that run at the same time take effect in any order.
//! - Keys, names and ids must satisfy [`is_name`], and a value has at most [`MAX_VALUE_BYTES`]. Otherwise the call panics.

mod cache;
#[cfg(feature = "contract")]
pub mod contract;
mod error;
mod host;
mod ledger;
mod limits;
mod locks;
mod log;
#[cfg(feature = "promises")]
pub mod promises;
mod registry;
pub mod shop;
mod store;

pub use async_trait::async_trait;
pub use cache::{Cache, Cached, Cas, Mode};
pub use error::{Error, Result};
pub use host::{Host, MAX_CLOCK_SKEW, Timestamp};
pub use ledger::{Account, Bank, Ledger, Posted, Receipt, Transfer};
pub use limits::{
    CALL_TIMEOUT, MAX_NAME_BYTES, MAX_VALUE_BYTES, assert_name, assert_value, is_name,
};
pub use locks::{Locks, Token};
pub use log::{Log, Offset, Record};
pub use registry::{Instance, Registry};
pub use store::Store;

use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

/// Everything that one process of the shop can reach. A clone is cheap, and uses the same connections.
#[derive(Clone)]
pub struct Services {
    /// Keeps small records.
    pub store: Arc<dyn Store>,
    /// Moves money.
    pub ledger: Arc<dyn Ledger>,
    /// Grants leases.
    pub locks: Arc<dyn Locks>,
    /// Keeps records in order.
    pub log: Arc<dyn Log>,
    /// Keeps copies for a while.
    pub cache: Arc<dyn Cache>,
    /// Lists the processes that are alive.
    pub registry: Arc<dyn Registry>,
    /// The process's own wall clock, randomness and error output.
    pub host: Arc<dyn Host>,
}

impl Services {
    /// The time on this process's wall clock. You can store it, and another process can compare it with its own: the two
    /// clocks differ by at most [`MAX_CLOCK_SKEW`]. To measure a time within one process, use `tokio::time::Instant`.
    pub fn now(&self) -> Timestamp {
        self.host.now()
    }

    /// A random duration from zero to `max`, for a backoff.
    pub fn jitter(&self, max: Duration) -> Duration {
        let choices = u64::try_from(max.as_micros()).unwrap_or(u64::MAX);
        Duration::from_micros(self.host.random() % choices.saturating_add(1))
    }

    /// An id that no other call returns, in any process, before or after a restart. It has 16 hexadecimal digits.
    pub fn unique_id(&self) -> String {
        format!("{:016x}", self.host.random())
    }

    /// Writes a line to the process's error output. In the simulator, it appears in the replay of a failure.
    pub fn warn(&self, line: impl Display) {
        self.host.warn(&line.to_string());
    }

    /// The value of `result`, for a caller that goes on after an error. An error becomes `None`, and the warning
    /// "cannot `action`: error".
    pub fn or_warn<T>(&self, action: impl Display, result: Result<T>) -> Option<T> {
        let warn = |error| self.warn(format_args!("cannot {action}: {error}"));
        result.map_err(warn).ok()
    }
}

/// `tokio::select!`, except that the first ready branch wins. Tokio's own macro chooses among the ready branches at
/// random, and then a failed run cannot be replayed.
#[macro_export]
macro_rules! select {
    (biased; $($branches:tt)*) => { $crate::tokio::select! { biased; $($branches)* } };
    ($($branches:tt)*) => { $crate::tokio::select! { biased; $($branches)* } };
}

// For `select!`.
#[doc(hidden)]
pub use tokio;
