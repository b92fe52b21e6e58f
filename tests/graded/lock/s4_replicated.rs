//! Stage 4: three ways to survive the crash of a lock server. Two of them lose locks.

mod elections;
mod failover;
mod leader;
mod redlock;
mod requests;

use crate::support::alone::*;
use crate::support::replicas::*;
use crate::support::*;
use dist_lock::{
    Cast, CastConfig, ClientConfig, Msg, Name, Op, Owner, Proof, Record, RegisterRequest, Reply,
    Request, RequestId, Ret, Token, Version, View,
};
use node::Addr;
use sim::{FaultKind, Faults, Scenario, Script, Test, grade, ms};

/// The ID of every request that a test sends directly to a server.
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
