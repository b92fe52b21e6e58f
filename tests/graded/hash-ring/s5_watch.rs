//! Stage 5: blocking queries, and a watcher that does not trust the index.

mod queries;
mod runs;
mod watcher;

use crate::support::waiting::*;
use crate::support::*;
use hash_ring::{
    CastConfig, CheckSpec, Index, Instance, Msg, Op, Reply, Report, Request, Service, Status,
    Timer, WatcherConfig,
};
use node::OpId;
use sim::explore::Scope;
use sim::{Faults, Test, grade, ms};
