//! Stage 2: a session that renews its lease, and stops acting as the holder in time.

use crate::support::alone::*;
use crate::support::*;
use dist_lock::{Cast, Msg, Name, Op, Reply, Request, RequestId, Ret, Token, deadline};
use node::{Addr, LocalTime};
use sim::explore::{Budget, Scope};
use sim::{FaultKind, Faults, Script, Test, grade, ms};
use std::time::Duration;

// The tests, by subject. They are included, because a module would change their names.
include!("s2_session/keeping.rs");
include!("s2_session/clocks.rs");
include!("s2_session/late_answers.rs");
include!("s2_session/runs.rs");

fn watched() -> (ServiceMutex, Ownership, ConservativeClient, NoResurrection) {
    Default::default()
}
