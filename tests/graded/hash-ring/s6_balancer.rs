//! Stage 6: the balancer: choosing a backend, retries and ejections.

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
