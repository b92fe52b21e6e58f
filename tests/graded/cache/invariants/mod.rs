//! One checker for each invariant of stages 4 and 5. They only look at `View`s, messages and
//! results, so a correct cache passes however it's structured.

#![allow(dead_code, unused_imports, unreachable_patterns)]

mod at_rest;
mod bounded_staleness;
mod herd_bound;
mod lease_gate;
mod own_writes;
mod position;
mod quiescent_coherence;

pub use at_rest::AtRest;
pub use bounded_staleness::BoundedStaleness;
pub use herd_bound::HerdBound;
pub use lease_gate::LeaseGate;
pub use own_writes::OwnWrites;
pub use position::PositionTruth;
pub use quiescent_coherence::QuiescentCoherence;

use cache::{CacheReply, CacheRequest, Cast, Key, Look, Msg, RequestId, Token};
use node::Addr;
use sim::internal::Map;
use sim::{Event, Step};

/// Returns the request that a cache server just handled, with its sender and ID. This only works in
/// checkers that watch messages.
pub fn handled<'a>(step: &Step<'a, Cast>) -> Option<(Addr, RequestId, &'a CacheRequest)> {
    match step.event {
        Event::Message { from, msg: Some(Msg::ToCache(id, request)) } => Some((from, *id, request)),
        _ => None,
    }
}

/// A token that a cache server has just sent.
pub struct Given {
    /// The key.
    pub key: Key,
    /// The receiver.
    pub to: Addr,
    /// The token.
    pub token: Token,
}

/// Remembers the key of each `Get`, because the response doesn't contain it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Asked(Map<(Addr, RequestId), Key>);

impl Asked {
    /// Observes a step. Returns a token if one was just handed out.
    pub fn given(&mut self, step: &Step<'_, Cast>) -> Option<Given> {
        let Event::Sent { to, msg } = step.event else {
            return None;
        };
        match msg {
            Msg::ToCache(id, CacheRequest::Get { key }) => {
                self.0.insert((step.node, *id), key.clone());
                None
            }
            Msg::FromCache(id, CacheReply::Look(Look::Miss { token: Some(token), .. })) => {
                let key = self.0.get(&(to, *id))?.clone();
                Some(Given { key, to, token: *token })
            }
            _ => None,
        }
    }
}
