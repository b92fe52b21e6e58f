//! Stage 4: a registry that tells an instance that's missing from one that's gone for good.

mod agent;
mod catalog;
mod checks;
mod runs;
mod sessions;

use crate::support;
use crate::support::registering::*;
use crate::support::*;
use hash_ring::{
    AgentName, By, Check, CheckSpec, Entries, Fate, Incarnation, Index, Instance, Local, LockName,
    OfAgent, Op, Registration, Reply, Report, Request, Ret, Service, Session, SessionId,
    SessionSpec, Sessions, Status, Timer, reconcile,
};
use node::Addr;
use sim::explore::{Budget, Scope};
use sim::{Faults, Test, grade, ms};
use std::collections::{BTreeMap, BTreeSet};
