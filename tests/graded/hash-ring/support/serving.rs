//! The steps of stage 6: three backends behind a balancer, and the requests of users.

use super::support::*;
use hash_ring::{Answering, BalancerConfig, BudgetConfig, Cast, Member, Msg, Op, Ret, Ring};
use node::Addr;
use sim::{Scenario, Test, ms};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A balancer learns of a change within this time if there are no faults.
pub const SOON: Duration = ms(20);
/// After a fault, it learns of a change within this time.
pub const POLL: Duration = ms(1_400);

pub type Judged = (Capacity, OnlyMembers, Retries);

pub fn judged(cfg: &BalancerConfig) -> Judged {
    (Capacity::of(cfg.epsilon_permille), only_members(), Retries::of(&cfg.budget))
}
pub fn only_members() -> OnlyMembers {
    OnlyMembers::of(REGISTRY, web(), POLL)
}
pub fn all() -> Judged {
    judged(&balancing())
}
pub fn scene() -> Scenario<Cast> {
    balanced(blocking(), balancing())
}
pub fn members(addrs: &[Addr]) -> BTreeSet<Member> {
    addrs.iter().map(|addr| id(*addr)).collect()
}

/// The ring of these backends.
pub fn ring_of(members: &[(Addr, u32)]) -> Ring {
    let cfg = balancing();
    let mut ring = Ring::new(cfg.space, cfg.points);
    members.iter().for_each(|(addr, weight)| ring.insert(id(*addr), *weight));
    ring
}
/// All three, each with weight 1.
pub fn ring_of_all() -> Ring {
    ring_of(&WEBS.map(|addr| (addr, 1)))
}
/// The first key that belongs to `addr` if all three backends are on the ring.
pub fn key_of(addr: Addr) -> u64 {
    let ring = ring_of_all();
    let is_owned = |key: &u64| ring.owner(spread(*key)) == Some(&id(addr));
    (0..1_000).find(is_owned).unwrap_or_default()
}

/// Waits until the balancer knows all three backends.
#[track_caller]
pub fn begins(w: &mut Play) {
    w.run_for(SOON);
    are_known(w, &WEBS, "three backends have registered and are passing");
}
/// The balancer must know exactly these backends.
#[track_caller]
pub fn are_known(w: &mut Play, addrs: &[Addr], reason: &str) {
    let (actual, expected) = (balancer(w, FRONT).members, members(addrs));
    let message = format!(
        "{reason}, but the balancer's list is {} instead of {}",
        names(&actual),
        names(&expected)
    );
    w.expect(actual == expected, message);
}
/// Exactly these backends must be ejected.
#[track_caller]
pub fn are_out(w: &mut Play, addrs: &[Addr], reason: &str) {
    let (actual, expected) = (balancer(w, FRONT).ejected, members(addrs));
    let message = format!(
        "{reason}, but the list of ejected backends is {} instead of {}",
        names(&actual),
        names(&expected)
    );
    w.expect(actual == expected, message);
}
/// The balancer must not store any request.
#[track_caller]
pub fn rests(w: &mut Play, when: &str) {
    let view = balancer(w, FRONT);
    w.expect_eq(view.in_flight, BTreeMap::new(), format!("the requests in flight {when}"));
    w.expect_eq(
        view.kept,
        0,
        format!("the number of requests that the balancer still stores {when}"),
    );
}

/// Changes how `addr` responds to requests.
#[track_caller]
pub fn set(w: &mut Play, addr: Addr, how: Answering) {
    w.op(addr, Op::Answering(how));
}
/// The backend deregisters, but continues to answer. The balancer learns of this.
#[track_caller]
pub fn leaves(w: &mut Play, addr: Addr) {
    w.op(addr, Op::Registered(false));
    w.run_for(SOON);
}
/// The backend registers again, and the balancer learns of this.
#[track_caller]
pub fn returns(w: &mut Play, addr: Addr) {
    w.op(addr, Op::Registered(true));
    w.run_for(SOON);
}
/// Holds back all answers, so that the requests stay under way.
#[track_caller]
pub fn hold_answers(w: &mut Play) {
    for addr in WEBS {
        w.hold(addr, FRONT);
    }
}
#[track_caller]
pub fn release_answers(w: &mut Play) {
    for addr in WEBS {
        w.release(addr, FRONT);
    }
}

/// Sends a request, and returns the answer, which must arrive within `limit`.
#[track_caller]
pub fn reply(w: &mut Play, front: Addr, op: Op, limit: Duration) -> Ret {
    let request = w.op(front, op);
    w.run_until(limit, |w| w.answer(request).is_some());
    let answer = w.answer(request).cloned();
    let message = format!("a request was not answered within {} ms", limit.as_millis());
    w.expect(answer.is_some(), message);
    answer.unwrap_or(Ret::NotHere)
}
/// Sends a request with this key. `addr` must answer it at once, in the first try.
#[track_caller]
pub fn serves(w: &mut Play, addr: Addr, key: u64, reason: &str) {
    let result = reply(w, FRONT, get(key), ms(20));
    let expected = Ret::Served { by: id(addr), tries: 1 };
    let message = format!(
        "{reason}, but the result is \"{}\" instead of \"{}\"",
        said(&result),
        said(&expected)
    );
    w.expect(result == expected, message);
}
/// Three healthy backends must answer. Tests in which no request is answered start with this, because a balancer that
/// never sends a request could not fail them.
#[track_caller]
pub fn a_backend_serves(t: &mut Test) {
    t.script(&scene(), all(), |w| {
        begins(w);
        serves(
            w,
            WEB1,
            key_of(WEB1),
            "all three backends are healthy, and the key belongs to web-1",
        );
    });
}
/// Sends a request. Another backend than `addr` must answer it, in try number `expected`.
#[track_caller]
pub fn goes_elsewhere(w: &mut Play, addr: Addr, op: Op, expected_tries: u32, reason: &str) {
    let limit = if expected_tries == 1 { ms(10) } else { ms(300) };
    let result = reply(w, FRONT, op, limit);
    let elsewhere =
        matches!(&result, Ret::Served { by, tries } if *by != id(addr) && *tries == expected_tries);
    let message = format!(
        "{reason}, so another backend should answer on try {expected_tries}, but the result is \"{}\"",
        said(&result)
    );
    w.expect(elsewhere, message);
}
/// Three requests in a row fail at `addr`, which must be ejected then.
#[track_caller]
pub fn is_ejected(w: &mut Play, addr: Addr, how: Answering, ask: fn(u64) -> Op) {
    set(w, addr, how);
    let limit = if how == Answering::Silent { ms(300) } else { ms(50) };
    for _ in 0..3 {
        reply(w, FRONT, ask(key_of(addr)), limit);
    }
    are_out(w, &[addr], &format!("three requests in a row have failed at {} ({how:?})", id(addr)));
}

/// The backend that answers for each of these keys. The requests are sent one after the other.
#[track_caller]
pub fn owners(w: &mut Play, front: Addr, keys: u64) -> BTreeMap<u64, Member> {
    let mut owners = BTreeMap::new();
    for key in 0..keys {
        let result = reply(w, front, get(key), ms(10));
        let message = format!(
            "all backends are healthy, but the request with key {key} wasn't answered on the first try: the result is \"{}\"",
            said(&result)
        );
        w.expect(matches!(result, Ret::Served { tries: 1, .. }), message);
        if let Ret::Served { by, .. } = result {
            owners.insert(key, by);
        }
    }
    owners
}

/// Each key must have the same backend as in `expected`. The message names the first one that differs.
#[track_caller]
pub fn are_served_by(
    w: &mut Play,
    actual: &BTreeMap<u64, Member>,
    expected: &BTreeMap<u64, Member>,
    reason: &str,
) {
    let misrouted: Vec<_> =
        expected.iter().filter(|(key, by)| actual.get(key) != Some(by)).collect();
    let message = misrouted.first().map(|(key, by)| {
        let actual_backend = actual.get(key).map_or("no backend", Member::as_str);
        let (count, total) = (misrouted.len(), expected.len());
        format!("{reason}, but {count} of {total} keys went to the wrong backend: key {key} was answered by {actual_backend} instead of {by}")
    });
    w.expect(message.is_none(), message.unwrap_or_default());
}

/// The number of requests that were sent to `addr`.
pub fn sent(w: &Play, addr: Addr) -> usize {
    w.count_sent(FRONT, addr, |msg| matches!(msg, Msg::Work(..)))
}
pub fn sent_to_all(w: &Play) -> usize {
    WEBS.iter().map(|addr| sent(w, *addr)).sum()
}
/// The number of probes that were sent to `addr`.
pub fn probed(w: &Play, addr: Addr) -> usize {
    w.count_sent(FRONT, addr, |msg| matches!(msg, Msg::Probe(_)))
}

/// A fourth backend. With it, two backends can be ejected at once.
pub const WEB4: Addr = Addr(4);
pub const FOUR: [Addr; 4] = [WEB1, WEB2, WEB3, WEB4];

/// Caps so large that all requests for a key go to its own backend, and enough retries.
pub fn roomy() -> BalancerConfig {
    let budget = BudgetConfig { reserve: 100, ..balancing().budget };
    BalancerConfig { epsilon_permille: 100_000, budget, ..balancing() }
}

/// These backends in the order in which the tries of a request with this key reach them.
pub fn way_of(key: u64, addrs: &[Addr]) -> Vec<Addr> {
    let ring = ring_of(&addrs.iter().map(|addr| (*addr, 1)).collect::<Vec<_>>());
    let addr = |member: &Member| addrs.iter().copied().find(|addr| id(*addr) == *member);
    ring.walk(spread(key)).filter_map(addr).collect()
}

/// `addr` refuses so many requests for `key`, one after the other, and then answers again.
#[track_caller]
pub fn refuses(w: &mut Play, addr: Addr, key: u64, times: u32) {
    set(w, addr, Answering::Refusing);
    (0..times).for_each(|_| drop(reply(w, FRONT, get(key), ms(20))));
    set(w, addr, Answering::Yes);
}
