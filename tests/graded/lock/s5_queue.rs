//! Stage 5: a fair queue: one release, one grant, in the order of arrival.

use crate::support::alone::*;
use crate::support::waiting::*;
use crate::support::*;
use dist_lock::{
    Caller, Cast, CastConfig, Msg, Name, Op, Owner, Proof, Reply, Request, Ret, ServerConfig,
    Token, Waiter, When, deadline,
};
use node::{Addr, OpId};
use sim::key::FaultKind;
use sim::{Faults, Script, Test, grade, ms};

// The tests, by subject. They are included, because a module would change their names.
include!("s5_queue/server.rs");
include!("s5_queue/session.rs");
include!("s5_queue/runs.rs");
