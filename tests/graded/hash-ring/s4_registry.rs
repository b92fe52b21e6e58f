//! Stage 4: a registry that distinguishes missing from gone.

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

// The tests, by subject. They are included, because a module would change their names.
include!("s4_registry/checks.rs");
include!("s4_registry/catalog.rs");
include!("s4_registry/sessions.rs");
include!("s4_registry/agent.rs");
include!("s4_registry/runs.rs");
