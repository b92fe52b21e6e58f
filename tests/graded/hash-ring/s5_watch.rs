//! Stage 5: blocking queries, and a watcher that does not trust the index.

use crate::support::waiting::*;
use crate::support::*;
use hash_ring::{
    CastConfig, CheckSpec, Index, Instance, Msg, Op, Reply, Report, Request, Service, Status,
    Timer, WatcherConfig,
};
use node::OpId;
use sim::explore::Scope;
use sim::{Faults, Test, grade, ms};

// The tests, by subject. They are included, because a module would change their names.
include!("s5_watch/queries.rs");
include!("s5_watch/watcher.rs");
include!("s5_watch/runs.rs");
