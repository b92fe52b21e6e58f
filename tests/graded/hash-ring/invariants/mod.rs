//! Checkers for the invariants of stages 4 to 6. They only look at `View`s, messages and results,
//! so a correct registry passes no matter how it stores its state.

#![allow(dead_code, unused_imports, unreachable_patterns)]

mod no_blind_wait;
mod registry_truth;
mod routing;
mod served;
mod wakeups;
mod watch_convergence;

pub use no_blind_wait::NoBlindWait;
pub use registry_truth::RegistryTruth;
pub use routing::{Capacity, OnlyMembers};
pub use served::{Retries, Served};
pub use wakeups::WakeUps;
pub use watch_convergence::WatchConvergence;

use hash_ring::{
    Cast, CatalogView, KnownView, Member, Msg, Op, Request, RequestId, Service, Status, View,
};
use node::Addr;
use sim::{Event, Step};
use std::collections::BTreeMap;
use std::time::Duration;

/// Returns the request that `addr` is handling in this step, if any.
pub fn served<'a>(step: &Step<'a, Cast>, addr: Addr) -> Option<&'a Request> {
    if step.node != addr {
        return None;
    }
    match step.event {
        Event::Message { msg: Some(Msg::Ask(_, request)), .. } => Some(request),
        Event::Op { op: Op::Ask(request), .. } => Some(request),
        _ => None,
    }
}

/// Returns the registry's view, or `None` if it's down or in the middle of a step.
pub fn catalog<'a>(step: &Step<'a, Cast>, addr: Addr) -> Option<&'a CatalogView> {
    match step.view(addr) {
        Some(View::Catalog(view)) => Some(view),
        _ => None,
    }
}

/// Returns the passing instances of `service`.
pub fn passing(view: &CatalogView, service: &Service) -> BTreeMap<Member, KnownView> {
    let all = view.services.get(service).into_iter().flatten();
    let well = all.filter(|(_, known)| known.status == Status::Passing);
    well.map(|(id, known)| (id.clone(), known.clone())).collect()
}
