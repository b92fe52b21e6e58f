//! Stage 6: the balancer: choosing a backend, retries and ejections.
//!
//! A routing mistake is reported as one of three invariants:
//!
//! - RegistryTruth, if a request goes to a backend that shouldn't get any.
//! - SafeRetry, if a retry isn't safe, goes to a backend that was already tried, or doesn't happen
//!   when it should.
//! - Capacity, if a request fails needlessly for any other reason.

mod ejection;
mod members;
mod random_requests;
mod retries;
mod routing;
mod runs;

use crate::support::serving::*;
use crate::support::*;
use hash_ring::{
    Answering, BalancerConfig, Bounded, Budget, BudgetConfig, Cast, CheckSpec, Ejections, GiveUp,
    Instance, Member, Msg, Op, Overflow, Reply, Ret, Ring,
};
use node::{Addr, LocalTime, OpId};
use sim::explore::{Budget as Trouble, Scope};
use sim::{FaultKind, Faults, SimTime, Test, grade, ms};
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU32;

fn at(millis: u64) -> LocalTime {
    LocalTime::from_micros(millis * 1_000)
}

/// A balancer with four backends.
fn four(cfg: BalancerConfig) -> sim::Scenario<Cast> {
    with_backend(balanced(blocking(), cfg), WEB4, REGISTRY)
}
