//! Steps and assertions for stage 5's tests of blocking queries and watchers.

use super::support::*;
use hash_ring::{
    By, CheckSpec, Index, Instance, Known, Member, Msg, Op, Reply, Report, Request, Ret, Service,
    Status,
};
use node::{Addr, OpId};
use sim::ms;
use std::collections::BTreeSet;
use std::time::Duration;

/// The longest that a watcher in these tests may take to send its next query after a fault.
pub const POLL: Duration = ms(800 + 50 + 50 + 400 + 50);
/// The longest that a change may take to reach a waiting watcher.
pub const SOON: Duration = ms(20);

pub fn judged() -> (WakeUps, WatchConvergence) {
    (WakeUps::of(REGISTRY, web()), converging())
}
pub fn converging() -> WatchConvergence {
    WatchConvergence::of(REGISTRY, web(), Some(SOON), POLL)
}

/// Returns an operation that registers an instance, which is passing until a report says otherwise.
pub fn there(addr: Addr) -> Op {
    there_as(instance(addr))
}
pub fn there_as(instance: Instance) -> Op {
    register_as(instance, CheckSpec { initial: Status::Passing, ..CheckSpec::reported() })
}
/// Returns an operation that changes the unrelated service `mail`.
pub fn noise(nth: u64) -> Op {
    let mut other = instance(Addr(9));
    other.service = Service::new("mail");
    other.tags = vec![nth.to_string()];
    Op::Ask(Request::Register { instance: other, check: None, by: By::Program })
}

/// Returns the current index and passing instances of `web`, using a query that must not block.
#[track_caller]
pub fn now(w: &mut Play) -> (Index, Vec<Known>) {
    let ret = ask(w, REGISTRY, health(Index::NONE, ms(1)));
    instances_of(w, Some(&ret))
}
/// Sends a query with the current index, and checks that it blocks.
#[track_caller]
pub fn waits(w: &mut Play, wait: Duration) -> OpId {
    let (index, _) = now(w);
    let query = w.op(REGISTRY, health(index, wait));
    w.run_for(ms(1));
    silent(w, query, "nothing has changed since the query's index");
    query
}
/// Checks that the query hasn't been answered.
#[track_caller]
pub fn silent(w: &mut Play, query: OpId, why: &str) {
    let seen = w.answer(query).cloned();
    w.expect(seen.is_none(), format!("{why}, but the query was already answered"));
}
/// Checks that the query was answered with exactly these instances, and returns the reply's index.
#[track_caller]
pub fn answered(w: &mut Play, query: OpId, wanted: &[Addr], why: &str) -> Index {
    // The reply may be sent in the same step as the change, or in a later step at the same instant.
    w.run_for(ms(0));
    let seen = w.answer(query).cloned();
    w.expect(seen.is_some(), format!("{why}, but the query was not answered"));
    let (index, list) = instances_of(w, seen.as_ref());
    let seen: Vec<_> = list.into_iter().map(|known| known.instance.id).collect();
    let wanted: Vec<_> = wanted.iter().map(|addr| id(*addr)).collect();
    w.expect_eq(seen, wanted, format!("{why}: the instances in the reply"));
    index
}

/// Makes web-1 fail and recover ten times, which raises the index of `web` by 20.
#[track_caller]
pub fn stumbles_often(w: &mut Play) {
    for _ in 0..10 {
        told(w, REGISTRY, report(WEB1, Report::Fail), Reply::Done, "web-1 reports a failure");
        told(w, REGISTRY, beat(WEB1), Reply::Done, "web-1 sends a good heartbeat");
    }
}
/// Checks that the watcher notices right away when web-3 registers and leaves. Its list has to
/// start out with web-1 and web-2.
#[track_caller]
pub fn hears_at_once(w: &mut Play, when: &str) {
    for _ in 0..3 {
        told(w, REGISTRY, there(WEB3), Reply::Done, "web-3 registers");
        w.run_for(SOON);
        knows(w, &[WEB1, WEB2, WEB3], format!("web-3 has registered, {when}"));
        told(w, REGISTRY, deregister(WEB3), Reply::Done, "web-3 is registered");
        w.run_for(SOON);
        knows(w, &[WEB1, WEB2], format!("web-3 was deregistered, {when}"));
    }
}

/// Returns the instances in a list that a watcher sent to a listener.
pub fn told_instances(ret: &Ret) -> Vec<Instance> {
    match ret {
        Ret::Now(list) => list.iter().map(|known| known.instance.clone()).collect(),
        _ => Vec::new(),
    }
}
/// Returns the IDs in a list that a watcher sent to a listener.
pub fn ids_of(ret: &Ret) -> BTreeSet<Member> {
    told_instances(ret).into_iter().map(|instance| instance.id).collect()
}

/// Checks how many lists the listener has received from the watcher.
#[track_caller]
pub fn hears(w: &mut Play, listener: OpId, lists: usize, why: &str) {
    let seen = w.answers(listener).len();
    w.expect_eq(seen, lists, format!("{why}: the number of lists that the listener received"));
}

/// Drops the replies to the watcher's next queries, and returns its pause after each failure, in
/// ms.
#[track_caller]
pub fn pauses(w: &mut Play, failures: usize) -> Vec<u64> {
    let asks = |w: &mut Play| {
        let sent = asked(w);
        let more = w.run_until(ms(2_000), |w| asked(w) > sent);
        w.expect(more, "the watcher has not sent a query for 2 s");
        w.now()
    };
    let mut last = asks(w);
    w.cut_link(REGISTRY, WATCHER);
    let mut pauses = Vec::new();
    for _ in 0..failures {
        let next = asks(w);
        // A query may wait for 800 ms plus a sixteenth. After another 50 ms, its reply counts as
        // lost.
        pauses.push((next.since(last).as_millis() as u64).saturating_sub(900));
        last = next;
    }
    w.heal_link(REGISTRY, WATCHER);
    pauses
}

/// Counts the queries that the watcher has sent.
pub fn asked(w: &Play) -> usize {
    w.count_sent(WATCHER, REGISTRY, |msg| matches!(msg, Msg::Ask(..)))
}
