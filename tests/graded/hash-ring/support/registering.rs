//! Steps and assertions for stage 4's tests of registrations and sessions.

use super::support::*;
use hash_ring::{
    AgentName, By, Entries, Incarnation, Index, Instance, Known, Op, Registration, Reply, Request,
    Ret, SessionId, SessionSpec, Status,
};
use node::{Addr, LocalTime};

pub fn at(millis: u64) -> LocalTime {
    LocalTime::from_micros(millis * 1_000)
}

/// Returns the instance of `addr` with a different port.
pub fn moved(addr: Addr) -> Instance {
    Instance { port: 7, ..instance(addr) }
}

/// Registers web-1 on behalf of `agent`, with the incarnation `life`.
pub fn lives(entries: &mut Entries, index: u64, agent: &str, life: u64) -> Registration {
    let by = By::Agent(AgentName::new(agent), Incarnation(life));
    entries.register(at(0), Index(index), instance(WEB1), Some(check()), by)
}

/// Queries all instances of `web`, whatever their status. Returns the reply's index and the
/// instances.
#[track_caller]
pub fn all_known(w: &mut Play) -> (Index, Vec<Known>) {
    let (service, passing, index, wait) = (web(), false, Index::NONE, None);
    let seen = ask(w, REGISTRY, Op::Ask(Request::Health { service, passing, index, wait }));
    instances_of(w, Some(&seen))
}
/// Checks that the instance `before` was modified since `index`, rather than recreated, and now has
/// this status.
#[track_caller]
pub fn is_modified(w: &mut Play, (index, before): (Index, &Known), status: Status, why: &str) {
    let (later, all) = all_known(w);
    w.expect(later > index, format!("{why}, but the index has not grown"));
    let after = all.iter().find(|known| known.instance.id == before.instance.id);
    let seen = after.map(|after| (after.status, after.created, after.modified > before.modified));
    let text = format!("{why}: its entry (status, created, was modified)");
    w.expect_eq(seen, Some((status, before.created, true)), text);
}

/// Checks that the agent has no tombstones left. Call it once the registry has removed their
/// instances.
#[track_caller]
pub fn keeps_no_tombstone(w: &mut Play) {
    let left = names(&agent(w).leaving);
    let text = format!("the registry has removed {left}, but the agent still keeps the tombstone");
    w.expect(agent(w).leaving.is_empty(), text);
}

/// Creates a session.
#[track_caller]
pub fn begins(w: &mut Play, spec: SessionSpec) -> SessionId {
    let ret = ask(w, REGISTRY, Op::Ask(Request::CreateSession(spec)));
    match ret {
        Ret::Told(Reply::Session(info)) => info.id,
        other => {
            w.expect(
                false,
                format!(
                    "the reply to creating a session is {} instead of the session",
                    said(&other)
                ),
            );
            SessionId(0)
        }
    }
}
/// Renews a session, which must still exist.
#[track_caller]
pub fn renews(w: &mut Play, session: SessionId, why: &str) {
    let renewed = ask(w, REGISTRY, Op::Ask(Request::RenewSession(session)));
    let lives = matches!(renewed, Ret::Told(Reply::Session(_)));
    w.expect(lives, format!("{session} was {why}, but it has ended"));
}
