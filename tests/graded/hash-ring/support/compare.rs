//! Helpers for stage 1 that compare a ring with the model, and measure each member's share.

#![allow(dead_code)]

use super::model::Circle;
use hash_ring::{Member, Ring, Space};
use std::collections::BTreeMap;

/// Returns a circle of 256 positions, which is small enough that some of twelve points collide.
pub fn small() -> Space {
    Space::new(8)
}

/// Returns four members. With three points each on [`small`], some of their points collide.
pub fn four() -> Vec<Member> {
    ["cat", "elk", "fox", "yak"].map(Member::from).to_vec()
}

/// Describes the first key whose owner in `ring` differs from its owner in the model.
pub fn difference(ring: &Ring, circle: &Circle, keys: &[u64]) -> Option<String> {
    let wrong = keys.iter().find(|key| ring.owner(**key) != circle.owner(**key))?;
    Some(format!(
        "the key at position {} belongs to {:?}, but the ring gives it to {:?}",
        circle.space.position(*wrong),
        circle.owner(*wrong),
        ring.owner(*wrong)
    ))
}

/// Adds `member` to both the ring and the model, or removes it from both. Returns the ring's result
/// and the model's.
fn step(ring: &mut Ring, circle: &mut Circle, member: &Member, joins: bool) -> (bool, bool) {
    if joins {
        ring.insert(member.clone(), 1);
        circle.weights.insert(member.clone(), 1);
        return (true, true);
    }
    let wanted = circle.weights.remove(member).is_some();
    (ring.remove(member), wanted)
}

/// Checks sequences of joins and leaves, and caches the model's owners for each of the 16 sets of
/// members.
pub struct Histories {
    pub keys: Vec<u64>,
    pub known: BTreeMap<Vec<Member>, Vec<Option<Member>>>,
}

impl Histories {
    /// Tries every sequence of up to `steps` joins and leaves by four members, and returns the
    /// first error.
    pub fn wrong(&mut self, ring: &Ring, circle: &Circle, steps: u32) -> Option<String> {
        if steps == 0 {
            return None;
        }
        for member in four() {
            for joins in [true, false] {
                let (mut ring, mut circle) = (ring.clone(), circle.clone());
                let (seen, wanted) = step(&mut ring, &mut circle, &member, joins);
                let verb = if joins { "joins" } else { "leaves" };
                if seen != wanted {
                    return Some(format!(
                        "{member} leaves, but remove returns {seen} instead of {wanted}"
                    ));
                }
                let now = self.differs(&ring, &circle);
                if let Some(wrong) = now.or_else(|| self.wrong(&ring, &circle, steps - 1)) {
                    return Some(format!("{member} {verb}; {wrong}"));
                }
            }
        }
        None
    }

    fn differs(&mut self, ring: &Ring, circle: &Circle) -> Option<String> {
        let there = circle.weights.keys().cloned().collect();
        let owner = |key: &u64| circle.owner(*key).cloned();
        let ask = || self.keys.iter().map(owner).collect();
        let wanted: &Vec<_> = self.known.entry(there).or_insert_with(ask);
        let mut pairs = self.keys.iter().zip(wanted);
        let same = pairs.all(|(key, wanted)| ring.owner(*key) == wanted.as_ref());
        if same { None } else { difference(ring, circle, &self.keys) }
    }
}

/// Computes each member's share of the circle by asking `ring` who owns each arc.
pub fn arcs(ring: &Ring, circle: &Circle) -> Vec<f64> {
    let mut ends: Vec<u64> = circle.all().iter().map(|(position, _)| *position).collect();
    ends.sort_unstable();
    ends.dedup();
    let mut parts: BTreeMap<&Member, f64> =
        circle.weights.keys().map(|member| (member, 0.0)).collect();
    let mut from = *ends.last().expect("there are points");
    for end in ends {
        // All the keys after one point, up to and including the next, have the same owner.
        if let Some(owner) = ring.owner(end) {
            *parts.entry(owner).or_default() += end.wrapping_sub(from) as f64 / 2_f64.powi(64);
        }
        from = end;
    }
    parts.into_values().collect()
}

/// Returns the relative standard deviation of the shares.
pub fn spread(parts: &[f64]) -> f64 {
    let mean = 1.0 / parts.len() as f64;
    let variance: f64 = parts.iter().map(|part| (part / mean - 1.0).powi(2)).sum();
    (variance / parts.len() as f64).sqrt()
}
