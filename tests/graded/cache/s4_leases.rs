//! Stage 4: leases, one token per interval, and single flight.

mod frontend;
mod runs;
mod single_flight;
mod table;

use crate::support::tasks::{Clockwork, Loads, NearCache, Task, settle};
use crate::support::*;
use cache::{
    FlightError, LeaseConfig, Leases, Look, Msg, Ret, SingleFlight, Token, Version, read_through,
};
use hash_ring::Numbers;
use node::{Addr, LocalTime};
use sim::explore::{Budget, Scope};
use sim::{Faults, Test, grade, ms};
use std::time::Duration;

type Watched = (QuiescentCoherence, OwnWrites, LeaseGate, HerdBound);

fn watched() -> Watched {
    (Default::default(), Default::default(), Default::default(), HerdBound::new(INTERVAL))
}

fn coherent() -> (QuiescentCoherence, OwnWrites) {
    Default::default()
}

/// How long a task without a token waits before it asks again.
const STEP: Duration = ms(10);

fn at(ms: u64) -> LocalTime {
    LocalTime::from_micros(ms * 1000)
}

fn empty() -> Leases {
    Leases::new(leases(), Numbers::default())
}

/// Returns the token in a response, if any.
fn token(look: Look) -> Option<Token> {
    match look {
        Look::Miss { token, .. } => token,
        Look::Hit(_) => None,
    }
}

/// Returns the stale copy in a response, if any.
fn stale(look: Look) -> Option<Version> {
    match look {
        Look::Miss { stale, .. } => stale,
        Look::Hit(_) => None,
    }
}
