//! Steps and assertions for scripted tests.
//!
//! A `why` argument is the first half of the failure message. For example, the test passes "web-1
//! has sent a heartbeat", and the step adds "but web-1 is critical instead of passing".

use super::*;
use hash_ring::{
    AgentView, BalancerView, CatalogView, Index, Known, KnownView, Reply, Ret, Status, View,
    WatcherView,
};
use node::OpId;
use sim::{Checker, Script};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

/// The simulated world that a scripted test controls.
pub type Play = Script<Cast>;

/// Sends a request and returns the reply, which must arrive within 50 ms.
#[track_caller]
pub fn ask(w: &mut Play, addr: Addr, op: Op) -> Ret {
    let asked = w.op(addr, op);
    w.run_until(ms(50), |w| w.answer(asked).is_some());
    match w.answer(asked).cloned() {
        Some(ret) => ret,
        None => {
            w.expect(false, format!("{addr} has not answered a request within 50 ms"));
            Ret::NotHere
        }
    }
}

/// Sends a request, and checks that the reply is `wanted`.
#[track_caller]
pub fn told(w: &mut Play, addr: Addr, op: Op, wanted: Reply, why: impl Display) {
    let (asked, wanted) = ((show().op)(&op), Ret::Told(wanted));
    let seen = ask(w, addr, op);
    let text = format!(
        "{why}, but the reply to \"{asked}\" is \"{}\" instead of \"{}\"",
        said(&seen),
        said(&wanted)
    );
    w.expect(seen == wanted, text);
}

/// Formats a result the way traces show it.
pub fn said(ret: &Ret) -> String {
    (show().ret)(ret)
}

/// Returns the registry's view, or an empty one if it's down.
#[track_caller]
pub fn registry(w: &Play) -> CatalogView {
    match w.view(REGISTRY) {
        Some(View::Catalog(view)) => view,
        _ => CatalogView::default(),
    }
}
/// Returns the instances of `web` in the registry.
pub fn instances(w: &Play) -> BTreeMap<Member, KnownView> {
    registry(w).services.remove(&web()).unwrap_or_default()
}
/// Returns an instance's status in the registry, or `None` if it isn't registered.
pub fn status(w: &Play, addr: Addr) -> Option<Status> {
    instances(w).get(&id(addr)).map(|known| known.status)
}

/// Checks that the instance has this status in the registry.
#[track_caller]
pub fn is(w: &mut Play, addr: Addr, wanted: Status, why: impl Display) {
    let seen = status(w, addr);
    w.expect(
        seen == Some(wanted),
        match seen {
            Some(seen) => format!("{why}, but {} is {seen} instead of {wanted}", id(addr)),
            None => format!("{why}, but {} is not registered; it should be {wanted}", id(addr)),
        },
    );
}
/// Checks that the instance is passing.
#[track_caller]
pub fn passes(w: &mut Play, addr: Addr, why: impl Display) {
    is(w, addr, Status::Passing, why);
}
/// Checks that the instance isn't registered.
#[track_caller]
pub fn is_gone(w: &mut Play, addr: Addr, why: impl Display) {
    let seen = status(w, addr);
    w.expect(seen.is_none(), format!("{why}, but {} is still registered", id(addr)));
}

/// Sends heartbeats for `addr` to `to` until `time` has passed.
#[track_caller]
pub fn beats(w: &mut Play, to: Addr, addr: Addr, time: Duration) {
    let end = w.now() + time;
    while w.now() < end {
        w.op(to, beat(addr));
        w.run_for(BEAT);
    }
}

/// Registers the instance of `addr` at `to`, sends its first heartbeat, and checks that it's
/// passing.
#[track_caller]
pub fn comes(w: &mut Play, to: Addr, addr: Addr) {
    told(w, to, register(addr), Reply::Done, format!("{} is registered by its program", id(addr)));
    w.run_for(ms(5));
    told(w, to, beat(addr), Reply::Done, "it was registered before its first heartbeat");
    w.run_for(ms(5));
    passes(w, addr, "it has registered and sent a heartbeat");
}

/// Returns the agent's view, or an empty one if it's down.
pub fn agent(w: &Play) -> AgentView {
    match w.view(AGENT) {
        Some(View::Agent(view)) => view,
        _ => AgentView::default(),
    }
}

/// Returns the watcher's view, or an empty one if it's down.
pub fn watcher(w: &Play) -> WatcherView {
    match w.view(WATCHER) {
        Some(View::Watcher(view)) => view,
        _ => WatcherView::default(),
    }
}
/// Checks that the watcher's list contains exactly these instances.
#[track_caller]
pub fn knows(w: &mut Play, addrs: &[Addr], why: impl Display) {
    let seen: BTreeSet<Member> = watcher(w).list.into_keys().collect();
    let wanted: BTreeSet<Member> = addrs.iter().map(|addr| id(*addr)).collect();
    w.expect(
        seen == wanted,
        format!("{why}, but the watcher's list is {} instead of {}", names(&seen), names(&wanted)),
    );
}
/// Formats a set of members as `web-1, web-2`, or as `empty`.
pub fn names(members: &BTreeSet<Member>) -> String {
    match members.is_empty() {
        true => "empty".to_string(),
        false => members.iter().map(Member::as_str).collect::<Vec<_>>().join(", "),
    }
}

/// Returns a balancer's view, or an empty one if it's down.
pub fn balancer(w: &Play, front: Addr) -> BalancerView {
    match w.view(front) {
        Some(View::Balancer(view)) => view,
        _ => BalancerView::default(),
    }
}
/// Returns an idempotent request for `key`.
pub fn get(key: u64) -> Op {
    Op::Get { key: spread(key), idempotent: true }
}
/// Returns a non-idempotent request for `key`.
pub fn post(key: u64) -> Op {
    Op::Get { key: spread(key), idempotent: false }
}
/// Hashes a key.
pub fn spread(key: u64) -> u64 {
    hash_ring::hash_key(&key.to_be_bytes())
}
/// Returns a query for the passing instances of `web`.
pub fn health(index: Index, wait: Duration) -> Op {
    Op::Ask(Request::Health { service: web(), passing: true, index, wait: Some(wait) })
}
/// Extracts the index and the instances from the reply to a query. Fails the test on any other
/// reply.
#[track_caller]
pub fn instances_of(w: &mut Play, ret: Option<&Ret>) -> (Index, Vec<Known>) {
    match ret {
        Some(Ret::Told(Reply::Instances { index, list })) => (*index, list.clone()),
        other => {
            let answer = other.map_or("missing".to_string(), said);
            w.expect(false, format!("the reply to a query for web is {answer} instead of a list"));
            (Index::NONE, Vec::new())
        }
    }
}
/// Identifies a query. Use [`instances_of`] to read its reply.
pub type Query = OpId;
