//! Checkers for the lab's invariants. They only look at `View`s, messages and results, so a correct
//! lock passes no matter how it's structured.

#![allow(dead_code, unused_imports, unreachable_patterns)]

mod conservative_client;
mod fencing;
mod no_herd;
mod no_resurrection;
mod one_holder;
mod ownership;
mod release_liveness;
mod service_mutex;

pub use conservative_client::ConservativeClient;
pub use fencing::Fencing;
pub use no_herd::NoHerd;
pub use no_resurrection::NoResurrection;
pub use one_holder::OneHolder;
pub use ownership::Ownership;
pub use release_liveness::ReleaseLiveness;
pub use service_mutex::ServiceMutex;

use dist_lock::{Cast, Msg, Name, Owner, Proof, Request, RequestId, View};
use node::{Addr, LocalTime};
use sim::internal::{Map, Set};
use sim::{Event, Step};
use std::time::Duration;

/// Returns the sender, ID and content of the request that a lock server just handled. This only
/// works in checkers that watch messages.
pub fn handled<'a>(step: &Step<'a, Cast>) -> Option<(Addr, RequestId, &'a Request)> {
    match step.event {
        Event::Message { from, msg: Some(Msg::Request(id, request)) } => Some((from, *id, request)),
        _ => None,
    }
}

/// Tracks which client uses which owner value, based on its requests.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Owners(Map<Owner, (Addr, Name)>);

impl Owners {
    /// Records the owner value in a request that `from` sent.
    pub fn learn(&mut self, from: Addr, request: &Request) {
        if let Request::Set { name, owner, .. } | Request::Acquire { name, owner, .. } = request {
            self.0.entry(owner.clone()).or_insert((from, name.clone()));
        }
    }
    /// Returns the owner values that `from` has used to request `name`.
    pub fn of(&self, from: Addr, name: &Name) -> impl Iterator<Item = &Owner> {
        let all = self.0.iter();
        all.filter(move |(_, (addr, n))| *addr == from && n == name).map(|(owner, _)| owner)
    }
    /// Returns the client that uses this owner value.
    pub fn addr(&self, owner: &Owner) -> Option<Addr> {
        self.0.get(owner).map(|(addr, _)| *addr)
    }
}

/// Remembers which nodes are lock servers, even while they're down.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Servers(Set<Addr>);

impl Servers {
    /// Records whether the step's node is a server, and returns true if a server just crashed.
    pub fn crashed(&mut self, step: &Step<'_, Cast>) -> bool {
        if let Some(View::Server(_)) = step.stepped() {
            self.0.insert(step.node);
        }
        matches!(step.event, Event::Crash) && self.0.contains(&step.node)
    }
}

/// Returns whether a request tries to release the lock that the client `holder` holds as `owner`.
pub fn gives_back(
    request: &Request,
    from: Addr,
    name: &Name,
    owner: &Owner,
    token: dist_lock::Token,
    holder: Option<Addr>,
) -> bool {
    match request {
        Request::Release { name: n, proof } if n == name => match proof {
            Proof::Owner(o) => o == owner,
            Proof::Token(t) => *t == token,
        },
        Request::Delete { name: n } if n == name => Some(from) == holder,
        _ => false,
    }
}

/// Returns whether a lease that expires at `until` is alive at `now`. Both must be from the same
/// clock.
pub fn lives(until: Option<LocalTime>, now: LocalTime) -> bool {
    until.is_none_or(|until| now < until)
}
