//! Stage 5: a fair queue, in which each release grants the lock to one waiter, in order of arrival.

mod random_answers;
mod runs;
mod server;
mod session;

use crate::support::alone::*;
use crate::support::waiting::*;
use crate::support::*;
use dist_lock::{
    Caller, Cast, CastConfig, Msg, Name, Op, Owner, Proof, Reply, Request, Ret, ServerConfig,
    Token, Waiter, When, deadline,
};
use node::{Addr, OpId};
use sim::{FaultKind, Faults, Script, Test, grade, ms};
