//! A simple model of a ring: it has no table, and each lookup goes through all points.

#![allow(dead_code)]

use hash_ring::{Member, Ring, Space, hash_key, hash_point};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::num::NonZeroU32;

/// Returns the member with this number, such as `web-1`.
pub fn web(number: usize) -> Member {
    Member::new(format!("web-{number}"))
}

/// Returns `count` members, starting with `web-1`.
pub fn webs(count: usize) -> Vec<Member> {
    (1..=count).map(web).collect()
}

/// Returns the hash of the test key with this number.
pub fn key(number: usize) -> u64 {
    hash_key(format!("key-{number}").as_bytes())
}

/// Returns the hashes of the first `count` test keys.
pub fn keys(count: usize) -> Vec<u64> {
    (0..count).map(key).collect()
}

pub fn count_of(number: u32) -> NonZeroU32 {
    NonZeroU32::new(number).expect("not zero")
}

/// Builds a ring by inserting these members in order, each with weight 1.
pub fn ring_of(space: Space, points: u32, members: &[Member]) -> Ring {
    let mut ring = Ring::new(space, count_of(points));
    for member in members {
        ring.insert(member.clone(), 1);
    }
    ring
}

/// Returns every permutation of `members`.
pub fn orders(members: &[Member]) -> Vec<Vec<Member>> {
    if members.is_empty() {
        return vec![Vec::new()];
    }
    let mut all = Vec::new();
    for (place, first) in members.iter().enumerate() {
        let mut others = members.to_vec();
        others.remove(place);
        for mut order in orders(&others) {
            order.insert(0, first.clone());
            all.push(order);
        }
    }
    all
}

/// A model of a ring. It only stores the members and their weights, so its history can't matter.
#[derive(Clone)]
pub struct Circle {
    pub space: Space,
    pub points: u32,
    pub weights: BTreeMap<Member, u32>,
}

impl Circle {
    pub fn new(space: Space, points: u32) -> Circle {
        Circle { space, points, weights: BTreeMap::new() }
    }

    pub fn of(space: Space, points: u32, members: &[Member]) -> Circle {
        let mut circle = Circle::new(space, points);
        circle.weights.extend(members.iter().map(|member| (member.clone(), 1)));
        circle
    }

    /// Returns every point's position and member.
    pub fn all(&self) -> Vec<(u64, &Member)> {
        let mut all = Vec::new();
        for (member, weight) in &self.weights {
            for replica in 0..weight * self.points {
                all.push((self.space.position(hash_point(member, replica)), member));
            }
        }
        all
    }

    /// Returns each point's clockwise distance from `key`, nearest first, with ties broken by name.
    fn by_distance(&self, key: u64) -> Vec<(u128, &Member)> {
        let around = self.space.positions();
        let here = u128::from(self.space.position(key));
        let far = |position: u64| (u128::from(position) + around - here) % around;
        let mut all: Vec<_> = self.all().into_iter().map(|(p, m)| (far(p), m)).collect();
        all.sort();
        all
    }

    pub fn owner(&self, key: u64) -> Option<&Member> {
        self.by_distance(key).first().map(|(_, member)| *member)
    }

    pub fn walk(&self, key: u64) -> Vec<&Member> {
        let mut met: Vec<&Member> = Vec::new();
        for (_, member) in self.by_distance(key) {
            if !met.contains(&member) {
                met.push(member);
            }
        }
        met
    }

    /// Returns keys, as full hashes, wherever the owner can change: on, just before and just after
    /// each point, and at both ends of the range.
    pub fn edges(&self) -> Vec<u64> {
        let unused = 64 - self.space.bits();
        let mut edges = vec![0, u64::MAX];
        for (position, _) in self.all() {
            let key = position << unused;
            edges.extend([key, key.wrapping_add(1 << unused), key.wrapping_sub(1)]);
        }
        edges.sort_unstable();
        edges.dedup();
        edges
    }
}

/// Describes the first difference between two lists that are too long to print in full.
pub fn parting<T: PartialEq + Debug>(seen: &[T], wanted: &[T]) -> String {
    let differs = |at: &usize| seen.get(*at) != wanted.get(*at);
    let at = (0..seen.len().max(wanted.len())).find(differs).unwrap_or_default();
    let (many, due) = (seen.len(), wanted.len());
    format!(
        "there are {many} items (expected {due}), and item {at} is {:?} instead of {:?}",
        seen.get(at),
        wanted.get(at)
    )
}

/// Counts each member's keys.
pub fn tally<'m>(owners: impl Iterator<Item = &'m Member>) -> BTreeMap<&'m Member, u64> {
    let mut tally = BTreeMap::new();
    for owner in owners {
        *tally.entry(owner).or_default() += 1;
    }
    tally
}

/// Returns `part` as a percentage of `whole`.
pub fn percent(part: usize, whole: usize) -> f64 {
    part as f64 * 100.0 / whole as f64
}
