//! Tests of a learner of the first release, for stage 1 of the hash-ring lab. They catch each bug that has points.

use hash_ring::{Member, Ring, Space, hash_key, slot};
use sim::grade;
use std::num::NonZeroU32;

/// A ring with these members, which have joined in this order and have 40 points each. The circle has only 256 positions, so points
/// often have the same position.
fn ring_of(names: &[&str]) -> Ring {
    let mut ring = Ring::new(Space::new(8), NonZeroU32::new(40).expect("not zero"));
    for name in names {
        ring.insert(Member::from(*name), 1);
    }
    ring
}

/// The hashes of 1,000 keys.
fn keys() -> Vec<u64> {
    (0..1_000).map(|number| hash_key(format!("user:{number}").as_bytes())).collect()
}

#[test]
fn the_order_of_joining_does_not_matter() {
    grade("B-I1 SetDeterminism", |test| {
        let one = ring_of(&["cat", "dog", "fox"]);
        let other = ring_of(&["fox", "dog", "cat"]);
        for key in keys() {
            test.check_eq(one.owner(key), other.owner(key), "the owner of a key");
        }
    });
}

#[test]
fn a_member_leaves_with_its_own_points_only() {
    grade("B-I2 MinimalDisruption", |test| {
        let mut ring = ring_of(&["cat", "dog", "fox"]);
        ring.remove(&Member::from("cat"));
        let without_cat = ring_of(&["dog", "fox"]);
        for key in keys() {
            let (seen, wanted) = (ring.owner(key), without_cat.owner(key));
            test.check_eq(seen, wanted, "the owner of a key after cat has left");
        }
    });
}

#[test]
fn each_member_has_all_its_points() {
    grade("B-I3 Balance", |test| {
        let ring = ring_of(&["cat", "dog", "fox"]);
        test.check_eq(ring.points().count(), 3 * 40, "points of three members");
    });
}

#[test]
fn every_hash_has_a_slot() {
    grade("B-I1 SetDeterminism", |test| {
        let slots = NonZeroU32::new(3).expect("not zero");
        for hash in [i32::MIN, -1, 0, 1, i32::MAX] {
            let slot = slot(hash, slots);
            test.check(slot < 3, format!("the hash {hash} has slot {slot} of 3"));
        }
    });
}

#[test]
fn two_copies_are_on_two_members() {
    grade("B-I5 DistinctReplicas", |test| {
        let ring = ring_of(&["cat", "dog", "fox"]);
        for key in keys() {
            let members = ring.replicas(key, 2);
            let differ = members.len() == 2 && members[0] != members[1];
            test.check(differ, format!("two copies of a key are on {members:?}"));
        }
    });
}
