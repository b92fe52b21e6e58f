//! A simple model of bounded loads, which lists all of a key's candidates up front.

use hash_ring::{Bounded, Member, Overflow, Ring, capacity, hash_attempt};
use sim::Test;
use std::collections::BTreeMap;

/// The model that the tests compare `Bounded` with.
pub struct Plain {
    pub epsilon: u64,
    /// The caps are computed for at least this number of keys.
    pub expected: u64,
    pub loads: BTreeMap<Member, u64>,
}

impl Plain {
    pub fn new(epsilon: u64) -> Plain {
        Plain { epsilon, expected: 0, loads: BTreeMap::new() }
    }

    /// Places the next key among the allowed members, and returns the member that gets it.
    pub fn place(
        &mut self,
        ring: &Ring,
        key: u64,
        how: Overflow,
        allowed: &[Member],
    ) -> Option<Member> {
        let there = self.loads.values().sum::<u64>() + 1;
        let (keys, bins) = (there.max(self.expected), allowed.len() as u64);
        let mut tried: Vec<&Member> = Vec::new();
        if how == Overflow::RandomJump {
            tried.extend(ring.owner(key));
            let attempts = 1..=ring.bins() as u64;
            tried.extend(attempts.filter_map(|attempt| ring.owner(hash_attempt(key, attempt))));
        }
        tried.extend(ring.walk(key));
        // load < ⌈(1000 + ε) keys / (1000 bins)⌉, without a division.
        let room = |load: u64| 1_000 * bins * load < (1_000 + self.epsilon) * keys;
        let load = |member: &Member| self.loads.get(member).copied().unwrap_or(0);
        let first = tried.into_iter().find(|m| allowed.contains(m) && room(load(m)))?.clone();
        *self.loads.entry(first.clone()).or_default() += 1;
        Some(first)
    }
}

/// Places the keys one by one, and checks the cap each time.
pub fn place_all(
    t: &mut Test,
    ring: &Ring,
    keys: &[u64],
    epsilon: u64,
    how: Overflow,
) -> Vec<Member> {
    let mut bounded = Bounded::new(epsilon);
    let mut placed = Vec::new();
    for (before, key) in (0..).zip(keys) {
        let to = bounded.place(ring, *key, how);
        let n = ring.bins();
        let most = capacity(before + 1, n as u64, epsilon);
        let text = format!(
            "{how:?}: {n} members have {before} keys, and each may have {most} (ε = {epsilon} ‰), so there's room, but \
             the next key wasn't placed"
        );
        t.check(to.is_some(), text);
        let Some(to) = to else { return placed };
        let (load, cap) = (bounded.load(&to), capacity(before + 1, n as u64, epsilon));
        let text = format!(
            "{to} got a key and has {load} of {} keys now, but the cap is {cap} ({n} members, ε = {epsilon} ‰)",
            before + 1
        );
        t.check(load <= cap, text);
        placed.push(to);
    }
    placed
}
