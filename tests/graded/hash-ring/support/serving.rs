//! Steps and assertions for the tests of stage 6, in which users send requests to three backends
//! behind a balancer.
//!
//! A `reason` argument says why the test expects an outcome, and starts the failure message.

use super::support::*;
use hash_ring::{Answering, BalancerConfig, BudgetConfig, Cast, Member, Msg, Op, Ret, Ring};
use node::Addr;
use sim::{Scenario, Test, ms};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The time that a balancer gets to learn about a change when there are no faults.
pub const SOON: Duration = ms(20);
/// The time that a balancer gets to learn about a change after a fault.
pub const POLL: Duration = ms(1_400);

/// The invariant checkers for a balancer.
pub type Judged = (Capacity, OnlyMembers, Retries);

/// Returns the checkers for a balancer that uses `cfg`.
pub fn judged(cfg: &BalancerConfig) -> Judged {
    (Capacity::of(cfg.epsilon_permille), only_members(), Retries::of(&cfg.budget))
}

pub fn only_members() -> OnlyMembers {
    OnlyMembers::of(REGISTRY, web(), POLL)
}

/// Returns the checkers for the balancer in [`scene`].
pub fn all() -> Judged {
    judged(&balancing())
}

/// Returns the default scenario: a registry, three backends and a balancer.
pub fn scene() -> Scenario<Cast> {
    balanced(blocking(), balancing())
}

pub fn members(addrs: &[Addr]) -> BTreeSet<Member> {
    addrs.iter().map(|addr| id(*addr)).collect()
}

/// Builds a ring from pairs of a backend and its weight.
pub fn ring_of(members: &[(Addr, u32)]) -> Ring {
    let cfg = balancing();
    let mut ring = Ring::new(cfg.space, cfg.points);
    for (addr, weight) in members {
        ring.insert(id(*addr), *weight);
    }
    ring
}

/// Builds the ring of all three backends, each with weight 1.
pub fn ring_of_all() -> Ring {
    ring_of(&WEBS.map(|addr| (addr, 1)))
}

/// Returns the first key that `addr` owns when all three backends are on the ring.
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

/// Checks that the balancer knows exactly these backends.
#[track_caller]
pub fn are_known(w: &mut Play, addrs: &[Addr], reason: &str) {
    let actual = balancer(w, FRONT).members;
    let expected = members(addrs);
    w.expect(
        actual == expected,
        format!(
            "{reason}, but the balancer's list is {} instead of {}",
            names(&actual),
            names(&expected)
        ),
    );
}

/// Checks that exactly these backends are ejected.
#[track_caller]
pub fn are_out(w: &mut Play, addrs: &[Addr], reason: &str) {
    let actual = balancer(w, FRONT).ejected;
    let expected = members(addrs);
    w.expect(
        actual == expected,
        format!(
            "{reason}, but the list of ejected backends is {} instead of {}",
            names(&actual),
            names(&expected)
        ),
    );
}

/// Checks that the balancer is idle, with no requests in flight or stored.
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

/// Deregisters the backend, and gives the balancer time to find out. The backend keeps responding.
#[track_caller]
pub fn leaves(w: &mut Play, addr: Addr) {
    w.op(addr, Op::Registered(false));
    w.run_for(SOON);
}

/// Registers the backend again, and gives the balancer time to find out.
#[track_caller]
pub fn returns(w: &mut Play, addr: Addr) {
    w.op(addr, Op::Registered(true));
    w.run_for(SOON);
}

/// Holds back the backends' responses, so that requests stay in flight.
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

/// Sends a request to the balancer `front` and returns the result, which must arrive within
/// `limit`.
#[track_caller]
pub fn reply(w: &mut Play, front: Addr, op: Op, limit: Duration) -> Ret {
    let request = w.op(front, op);
    w.run_until(limit, |w| w.answer(request).is_some());
    let answer = w.answer(request).cloned();
    w.expect(
        answer.is_some(),
        format!("a request was not answered within {} ms", limit.as_millis()),
    );
    answer.unwrap_or(Ret::NotHere)
}

/// Sends a request for `key`, and checks that `addr` answers it right away, on the first try.
#[track_caller]
pub fn serves(w: &mut Play, addr: Addr, key: u64, reason: &str) {
    let result = reply(w, FRONT, get(key), ms(20));
    let expected = Ret::Served { by: id(addr), tries: 1 };
    w.expect(
        result == expected,
        format!(
            "{reason}, but the result is \"{}\" instead of \"{}\"",
            said(&result),
            said(&expected)
        ),
    );
}

/// Checks that a request is answered when all backends are healthy. Tests in which no request is
/// answered start with this, because a balancer that never sends anything could otherwise pass
/// them.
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

/// Sends a request, and checks that a backend other than `addr` answers it on try `expected_tries`.
#[track_caller]
pub fn goes_elsewhere(w: &mut Play, addr: Addr, op: Op, expected_tries: u32, reason: &str) {
    let limit = if expected_tries == 1 { ms(10) } else { ms(300) };
    let result = reply(w, FRONT, op, limit);
    let elsewhere =
        matches!(&result, Ret::Served { by, tries } if *by != id(addr) && *tries == expected_tries);
    w.expect(
        elsewhere,
        format!(
            "{reason}, so another backend should answer on try {expected_tries}, but the result \
             is \"{}\"",
            said(&result)
        ),
    );
}

/// Makes three requests in a row fail at `addr`, and checks that it's then the only ejected
/// backend. `ask` builds a request from a key.
#[track_caller]
pub fn is_ejected(w: &mut Play, addr: Addr, how: Answering, ask: fn(u64) -> Op) {
    set(w, addr, how);
    let limit = if how == Answering::Silent { ms(300) } else { ms(50) };
    for _ in 0..3 {
        reply(w, FRONT, ask(key_of(addr)), limit);
    }
    are_out(w, &[addr], &format!("three requests in a row have failed at {} ({how:?})", id(addr)));
}

/// Requests each key in `0..keys`, one at a time, and returns which backend answered it.
#[track_caller]
pub fn owners(w: &mut Play, front: Addr, keys: u64) -> BTreeMap<u64, Member> {
    let mut owners = BTreeMap::new();
    for key in 0..keys {
        let result = reply(w, front, get(key), ms(10));
        w.expect(
            matches!(result, Ret::Served { tries: 1, .. }),
            format!(
                "all backends are healthy, but the request with key {key} wasn't answered on the \
                 first try: the result is \"{}\"",
                said(&result)
            ),
        );
        if let Ret::Served { by, .. } = result {
            owners.insert(key, by);
        }
    }
    owners
}

/// Checks that each key went to the expected backend, and reports the first that didn't.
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
        let count = misrouted.len();
        let total = expected.len();
        format!(
            "{reason}, but {count} of {total} keys went to the wrong backend: key {key} was \
             answered by {actual_backend} instead of {by}"
        )
    });
    w.expect(message.is_none(), message.unwrap_or_default());
}

/// Counts the requests that the balancer has sent to `addr`.
pub fn sent(w: &Play, addr: Addr) -> usize {
    w.count_sent(FRONT, addr, |msg| matches!(msg, Msg::Work(..)))
}

pub fn sent_to_all(w: &Play) -> usize {
    WEBS.iter().map(|addr| sent(w, *addr)).sum()
}

/// Counts the probes that the balancer has sent to `addr`.
pub fn probed(w: &Play, addr: Addr) -> usize {
    w.count_sent(FRONT, addr, |msg| matches!(msg, Msg::Probe(_)))
}

/// A fourth backend, which allows two backends to be ejected at the same time.
pub const WEB4: Addr = Addr(4);
pub const FOUR: [Addr; 4] = [WEB1, WEB2, WEB3, WEB4];

/// Returns a configuration with plenty of retries, and a cap so high that every request goes to its
/// key's owner.
pub fn roomy() -> BalancerConfig {
    let budget = BudgetConfig { reserve: 100, ..balancing().budget };
    BalancerConfig { epsilon_permille: 100_000, budget, ..balancing() }
}

/// Returns `addrs` in the order in which a request for `key` tries them.
pub fn way_of(key: u64, addrs: &[Addr]) -> Vec<Addr> {
    let ring = ring_of(&addrs.iter().map(|addr| (*addr, 1)).collect::<Vec<_>>());
    let addr = |member: &Member| addrs.iter().copied().find(|addr| id(*addr) == *member);
    ring.walk(spread(key)).filter_map(addr).collect()
}

/// Makes `addr` refuse `times` requests for `key` in a row, and then lets it respond again.
#[track_caller]
pub fn refuses(w: &mut Play, addr: Addr, key: u64, times: u32) {
    set(w, addr, Answering::Refusing);
    for _ in 0..times {
        reply(w, FRONT, get(key), ms(20));
    }
    set(w, addr, Answering::Yes);
}
