//! Stage 4: three ways to survive the crash of a lock server. Two of them lose locks.

use crate::support::alone::*;
use crate::support::replicas::*;
use crate::support::*;
use dist_lock::{
    Cast, CastConfig, ClientConfig, Msg, Name, Op, Owner, Proof, Record, RegisterRequest, Reply,
    Request, RequestId, Ret, Token, Version, View,
};
use node::Addr;
use sim::key::FaultKind;
use sim::{Faults, Scenario, Script, Test, grade, ms};

// The tests, by subject. They are included, because a module would change their names.
include!("s4_replicated/failover.rs");
include!("s4_replicated/redlock.rs");
include!("s4_replicated/leader.rs");
include!("s4_replicated/elections.rs");
include!("s4_replicated/requests.rs");

/// The id of each request that a test sends to a server itself.
const ID: RequestId = RequestId { op: 1, seq: 0 };

fn acquire(name: &str, owner: &str, millis: u64) -> Request {
    let (name, owner) = (Name::from(name), Owner::from(owner));
    Request::Acquire { name, owner, ttl: ms(millis), wait: None }
}

fn renew(proof: Proof, millis: u64) -> Request {
    Request::Renew { name: name(), proof, ttl: ms(millis) }
}

fn release(proof: Proof) -> Request {
    Request::Release { name: name(), proof }
}

fn by(owner: &str) -> Proof {
    Proof::Owner(Owner::from(owner))
}
