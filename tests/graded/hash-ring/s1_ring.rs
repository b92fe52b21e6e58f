//! Stage 1: placing points on the circle, and finding the owner of a key.
//!
//! Many of these tests compare your `Ring` with `Circle`, a simple model in `support/model.rs`.

use crate::support::compare::*;
use crate::support::model::*;
use hash_ring::{Member, Point, Ring, Space, slot};
use sim::grade;
use std::collections::{BTreeMap, BTreeSet};

/// Returns the owner of each key, in the order of `keys`.
fn owners(ring: &Ring, keys: &[u64]) -> Vec<Option<Member>> {
    keys.iter().map(|key| ring.owner(*key).cloned()).collect()
}

#[test]
fn a_positive_hash_has_a_slot() {
    grade("B-I1 SetDeterminism", |t| {
        for slots in [1, 2, 3, 10, 12, 1_000] {
            for hash in [0, 1, 2, 7, 1_000_003, i32::MAX] {
                let expected = hash as u32 % slots;
                let actual = slot(hash, count_of(slots));
                t.check_eq(actual, expected, format!("the slot of hash {hash} with {slots} slots"));
            }
        }
    });
}

#[test]
fn a_negative_hash_gets_its_slot_by_kafkas_rule() {
    grade("B-I1 SetDeterminism", |t| {
        // The 32-bit FNV-1a hash of this key is 2^31, which as an i32 has no positive counterpart.
        let fnv = |hash: u32, byte: u8| (hash ^ u32::from(byte)).wrapping_mul(16_777_619);
        let hash = "1468509572224".bytes().fold(2_166_136_261, fnv).cast_signed();
        t.check_eq(hash, i32::MIN, "the hash of the key that stopped a real producer");

        for slots in [1, 2, 3, 7, 10, 64, 1_000_003, u32::MAX] {
            for hash in [hash, i32::MIN + 1, -1_000_003, -3, -2, -1] {
                // Clearing the sign bit is the same as adding 2^31 to a negative number.
                let expected = (i64::from(hash) + (1 << 31)) % i64::from(slots);
                let actual = i64::from(slot(hash, count_of(slots)));
                t.check_eq(actual, expected, format!("the slot of hash {hash} with {slots} slots"));
            }
        }
    });
}

#[test]
fn each_key_belongs_to_a_member() {
    grade("B-I1 SetDeterminism", |t| {
        let keys = keys(1_000);
        let mut ring = Ring::new(Space::FULL, count_of(40));
        ring.insert(web(1), 1);
        let owns_every_key = keys.iter().all(|key| ring.owner(*key) == Some(&web(1)));
        t.check(owns_every_key, "the ring has one member, but it does not own every key");

        ring.insert(web(2), 1);
        ring.insert(web(3), 1);
        let first = owners(&ring, &keys);
        t.check(first == owners(&ring, &keys), "the same key has two different owners");
        for member in webs(3) {
            let owns_a_key = first.contains(&Some(member.clone()));
            t.check(
                owns_a_key,
                format!("the ring has three members, but {member} owns none of 1,000 keys"),
            );
        }
        t.check(!first.contains(&None), "the ring has three members, but a key has no owner");

        let empty = Ring::new(Space::FULL, count_of(40));
        let no_owners = keys.iter().all(|key| empty.owner(*key).is_none());
        t.check(no_owners, "the ring is empty, but a key has an owner");
    });
}

#[test]
fn a_key_belongs_to_the_next_point_clockwise() {
    grade("B-I1 SetDeterminism", |t| {
        let members = webs(5);
        let ring = ring_of(Space::FULL, 4, &members);
        let circle = Circle::of(Space::FULL, 4, &members);
        let points: BTreeSet<u64> = circle.all().iter().map(|(position, _)| *position).collect();

        // `edges` has keys on, just before and just after each point, and at both ends of the
        // range.
        for key in circle.edges().into_iter().chain(keys(300)) {
            let actual = ring.owner(key);
            let expected = circle.owner(key);
            let note =
                if points.contains(&key) { " (there is a point at this position)" } else { "" };
            t.check_eq(actual, expected, format!("the owner of the key at position {key}{note}"));
        }
    });
}

#[test]
fn all_70_000_points_of_a_heavy_member_are_in_the_right_positions() {
    grade("B-I3 Balance", |t| {
        // More points than 8 or 16 bits can count.
        let weights = [(web(1), 1), (web(2), 3), (web(3), 70)];
        let mut ring = Ring::new(Space::FULL, count_of(1_000));
        let mut circle = Circle::new(Space::FULL, 1_000);
        for (member, weight) in &weights {
            ring.insert(member.clone(), *weight);
            circle.weights.insert(member.clone(), *weight);
        }

        let mut expected = circle.all();
        expected.sort_unstable();
        let mut actual = ring.points().map(|point| (point.position, &point.member));
        let mismatch = expected.iter().position(|point| actual.next() != Some(*point));
        t.check(
            mismatch.is_none() && actual.next().is_none(),
            format!(
                "three members have 1,000, 3,000 and 70,000 points, but with the points sorted by \
                 position, point {mismatch:?} is wrong"
            ),
        );

        for (member, weight) in &weights {
            t.check(
                ring.remove(member),
                format!("{member} was a member, but remove returned false"),
            );
            let left = ring.points().filter(|point| point.member == *member).count();
            t.check_eq(
                left,
                0,
                format!("points left after removing {member}, which had {weight},000"),
            );
        }
    });
}

#[test]
fn the_circle_wraps_around_from_the_last_point_to_the_first() {
    grade("B-I1 SetDeterminism", |t| {
        let ring = ring_of(Space::FULL, 3, &webs(4));
        let sorted: Vec<&Point> = ring.points().collect();
        t.check_eq(
            sorted.len(),
            12,
            "the total number of points, for four members with three each",
        );

        for from in 0..sorted.len() {
            let key = sorted[from].position;
            let actual: Vec<&Point> = ring.clockwise(key).collect();
            let expected: Vec<&Point> = [&sorted[from..], &sorted[..from]].concat();
            let message = format!("all points clockwise from point {from} of 12");
            t.check(actual == expected, format!("{message}: {}", parting(&actual, &expected)));
        }

        let first = ring.clockwise(u64::MAX).next();
        t.check_eq(first, sorted.first().copied(), "the first point after the last position");
        t.check_eq(ring.clockwise(0).count(), 12, "the number of points from position 0 on");
    });
}

#[test]
fn the_order_in_which_members_join_doesnt_matter() {
    grade("B-I1 SetDeterminism", |t| {
        let circle = Circle::of(small(), 3, &four());
        let points: BTreeSet<u64> = circle.all().iter().map(|(position, _)| *position).collect();
        t.check(points.len() < 12, "this test needs two points at one position");

        let keys: Vec<u64> = (0..256).map(|position| position << 56).collect();
        for order in orders(&four()) {
            let mismatch = difference(&ring_of(small(), 3, &order), &circle, &keys);
            let message = mismatch.as_deref().unwrap_or_default();
            t.check(
                mismatch.is_none(),
                format!("the members joined in the order {order:?}, and {message}"),
            );
        }

        let forward = four();
        let backward = four().into_iter().rev().collect::<Vec<_>>();
        let same = ring_of(small(), 3, &forward) == ring_of(small(), 3, &backward);
        t.check(
            same,
            "two rings have the same members, but aren't equal, because the members joined in a \
             different order",
        );
    });
}

#[test]
fn former_members_leave_no_trace_on_the_ring() {
    grade("B-I1 SetDeterminism", |t| {
        let keys = Circle::of(small(), 3, &four()).edges();
        let mut histories = Histories { keys, known: BTreeMap::new() };
        let ring = Ring::new(small(), count_of(3));
        let circle = Circle::new(small(), 3);
        let wrong = histories.wrong(&ring, &circle, 5);
        t.check(wrong.is_none(), wrong.unwrap_or_default());
    });
}

#[test]
fn a_member_that_joins_takes_keys_only_for_itself() {
    grade("B-I2 MinimalDisruption", |t| {
        let keys = keys(5_000);
        let mut ring = ring_of(Space::FULL, 40, &webs(10));
        let before = owners(&ring, &keys);
        ring.insert(web(11), 1);
        let after = owners(&ring, &keys);

        let moved: Vec<_> = before.iter().zip(&after).filter(|(old, new)| old != new).collect();
        let share = percent(moved.len(), keys.len());
        let misplaced = moved.iter().filter(|(_, to)| *to != &Some(web(11))).count();
        t.check(
            misplaced == 0,
            format!(
                "web-11 joins ten other members: {share:.1}% of the keys move, but {misplaced} of \
                 them do not go to web-11"
            ),
        );

        let is_fair_share = (4.0..=16.0).contains(&share);
        t.check(
            is_fair_share,
            format!("an eleventh member should get about 9% of the keys, but it gets {share:.1}%"),
        );
    });
}

#[test]
fn a_member_that_leaves_gives_up_only_its_own_keys() {
    grade("B-I2 MinimalDisruption", |t| {
        let keys = keys(1_000);
        for removed in webs(10) {
            let mut ring = ring_of(Space::FULL, 40, &webs(10));
            let before = owners(&ring, &keys);

            t.check(
                ring.remove(&removed),
                format!("{removed} was a member, but remove returned false"),
            );
            t.check(
                !ring.contains(&removed),
                format!("{removed} was removed, but is still a member"),
            );
            t.check(
                !ring.remove(&removed),
                format!("{removed} was removed before, but remove returned true again"),
            );

            let after = owners(&ring, &keys);
            let moved_needlessly = |(old, new): &(&Option<Member>, &Option<Member>)| {
                old != new && *old != &Some(removed.clone())
            };
            let moved = before.iter().zip(&after).filter(moved_needlessly).count();
            t.check(
                moved == 0,
                format!("{removed} is removed, but {moved} keys of other members move too"),
            );
        }
    });
}

#[test]
fn removing_a_member_keeps_other_members_points_at_the_same_position() {
    grade("B-I2 MinimalDisruption", |t| {
        let keys: Vec<u64> = (0..256).map(|position| position << 56).collect();
        for removed in four() {
            for order in orders(&four()) {
                let mut ring = ring_of(small(), 3, &order);
                let before = owners(&ring, &keys);
                let all_owned = before.iter().all(Option::is_some);
                t.check(all_owned, "the ring has four members, but a key has no owner");

                ring.remove(&removed);
                let after = owners(&ring, &keys);
                let mut pairs = before.iter().zip(&after).enumerate();
                let wrong =
                    pairs.find(|(_, (old, new))| old != new && *old != &Some(removed.clone()));
                let message = wrong.map(|(position, (before, after))| {
                    format!(
                        "{removed} is removed, but the key at position {position} moves from \
                         {before:?} to {after:?}"
                    )
                });
                t.check(message.is_none(), message.unwrap_or_default());
            }
        }
    });
}

#[test]
fn copies_of_a_key_are_on_different_members() {
    grade("B-I5 DistinctReplicas", |t| {
        let members = webs(3);
        let ring = ring_of(Space::FULL, 8, &members);
        let circle = Circle::of(Space::FULL, 8, &members);
        for key in keys(200) {
            for count in 0..=5 {
                let actual = ring.replicas(key, count);
                let distinct: BTreeSet<&Member> = actual.iter().copied().collect();
                t.check_eq(
                    distinct.len(),
                    count.min(3),
                    format!(
                        "the number of different members in {actual:?}, for {count} copies on a \
                         ring with three members"
                    ),
                );
                let expected: Vec<&Member> = circle.walk(key).into_iter().take(count).collect();
                t.check_eq(actual, expected, format!("the first {count} members clockwise"));
            }
        }

        let empty = Ring::new(Space::FULL, count_of(8));
        t.check_eq(empty.replicas(7, 3).len(), 0, "the number of copies on an empty ring");

        let large = ring_of(Space::FULL, 2, &webs(300));
        let copies = large.replicas(7, 299).into_iter().collect::<BTreeSet<_>>().len();
        t.check_eq(
            copies,
            299,
            "the number of different members that hold a key's 299 copies, on a ring with 300 \
             members",
        );
    });
}

#[test]
fn a_walk_returns_each_member_once() {
    grade("B-I5 DistinctReplicas", |t| {
        let rings = [(small(), 3, 6), (Space::FULL, 5, 6), (Space::new(3), 4, 6), (small(), 1, 90)];
        for (space, points, count) in rings {
            let members = webs(count);
            let ring = ring_of(space, points, &members);
            let circle = Circle::of(space, points, &members);
            for key in circle.edges() {
                let actual: Vec<&Member> = ring.walk(key).collect();
                if let Some(index) =
                    (1..actual.len()).find(|index| actual[..*index].contains(&actual[*index]))
                {
                    let member = actual[index];
                    let prefix = &actual[..=index];
                    let consequence = format!(
                        "two copies of the key would be on {member}, and one crash would lose both"
                    );
                    t.check(
                        false,
                        format!("the walk from {key:#x} starts with {prefix:?}, so {consequence}"),
                    );
                }

                t.check_eq(
                    actual,
                    circle.walk(key),
                    format!("the members clockwise from {key:#x}"),
                );
                t.check_eq(
                    ring.walk(key).next(),
                    ring.owner(key),
                    "the first member of a walk, which is the owner",
                );
            }
        }
    });
}

#[test]
fn more_points_make_the_shares_more_even() {
    grade("B-I3 Balance", |t| {
        // Each pair is the number of points per member, and the standard error that Lamping and
        // Veach report for it (arXiv 1406.2294).
        for (points, published) in [(1, 0.997_9), (10, 0.315_2), (100, 0.099_7)] {
            let members: Vec<Member> = (1..=500).map(|n| Member::new(format!("node{n}"))).collect();
            let ring = ring_of(Space::FULL, points, &members);
            let circle = Circle::of(Space::FULL, points, &members);
            let shares = arcs(&ring, &circle);
            let actual = spread(&shares);
            let n = 500.0;
            let theory = ((n - 1.0) / (n * f64::from(points) + 1.0)).sqrt();

            for (expected, source) in [(theory, "theory"), (published, "the published table")] {
                t.check(
                    (actual / expected - 1.0).abs() < 0.08,
                    format!(
                        "500 members have {points} points each: the relative standard deviation \
                         of their shares is {actual:.4}, but {source} says {expected:.4}"
                    ),
                );
            }
        }
    });
}

#[test]
fn ten_members_with_160_points_each_have_similar_shares() {
    grade("B-I3 Balance", |t| {
        let members = webs(10);
        let ring = ring_of(Space::FULL, 160, &members);
        let circle = Circle::of(Space::FULL, 160, &members);
        let shares = arcs(&ring, &circle);
        let largest = shares.iter().fold(0.0, |a: f64, b| a.max(*b)) * 10.0;
        t.check(
            largest < 1.3,
            format!(
                "ten members have 160 points each, but the largest share is {largest:.2} times \
                 the mean instead of less than 1.3 times"
            ),
        );

        let reported: Vec<f64> = ring.shares().into_values().collect();
        let same =
            reported.iter().zip(&shares).all(|(reported, share)| (reported - share).abs() < 1e-9);
        t.check(
            same && reported.len() == 10,
            "shares() does not agree with the owners of the arcs",
        );
        let total: f64 = reported.iter().sum();
        t.check((total - 1.0).abs() < 1e-9, format!("the shares add up to {total} instead of 1"));
    });
}

#[test]
fn a_member_with_more_weight_has_a_larger_share() {
    grade("B-I3 Balance", |t| {
        let mut ring = Ring::new(Space::FULL, count_of(50));
        let mut circle = Circle::new(Space::FULL, 50);
        for (member, weight) in webs(4).into_iter().zip([1, 2, 4, 0]) {
            ring.insert(member.clone(), weight);
            circle.weights.insert(member, weight);
        }

        let mismatch = difference(&ring, &circle, &circle.edges());
        t.check(
            mismatch.is_none(),
            format!("members with the weights 1, 2, 4 and 0: {mismatch:?}"),
        );
        t.check(ring.contains(&web(4)), "a member of weight 0 was added, but is not a member");
        t.check_eq(ring.len(), 4, "the number of members, including the one of weight 0");
        t.check_eq(
            ring.walk(7).count(),
            3,
            "the number of members in a walk, if three of four have points",
        );

        let ratio = arcs(&ring, &circle)[2] * 7.0 / 4.0;
        t.check(
            (0.7..1.3).contains(&ratio),
            format!(
                "a member has 4 of 7 units of weight, but its share is {ratio:.2} times the \
                 expected 4/7"
            ),
        );
    });
}

#[test]
fn a_new_weight_replaces_the_old_one() {
    grade("B-I3 Balance", |t| {
        for (old, new) in [(3, 1), (1, 3), (2, 2), (2, 0), (1, 0), (0, 0), (0, 1), (0, 2)] {
            let mut ring = ring_of(Space::FULL, 10, &webs(3));
            let mut circle = Circle::of(Space::FULL, 10, &webs(3));
            ring.insert(web(2), old);
            ring.insert(web(2), new);
            circle.weights.insert(web(2), new);

            let mismatch = difference(&ring, &circle, &circle.edges());
            t.check(
                mismatch.is_none(),
                format!("web-2 had weight {old} and now has weight {new}: {mismatch:?}"),
            );
            let points = ring.points().filter(|point| point.member == web(2)).count();
            t.check_eq(
                points,
                new as usize * 10,
                format!("the number of points that web-2 has with weight {new}"),
            );

            t.check_eq(
                ring.remove(&web(2)),
                true,
                format!("the result of remove for web-2, which is a member of weight {new}"),
            );
            let left = ring.points().filter(|point| point.member == web(2)).count();
            t.check_eq(
                left,
                0,
                format!("points left after removing web-2, which had weight {new}"),
            );
            let is_member = ring.contains(&web(2));
            t.check(
                !is_member,
                format!("web-2 was removed with weight {new}, but is still a member"),
            );

            t.check_eq(
                ring.remove(&web(2)),
                false,
                format!("the result of a second remove for web-2, which had weight {new}"),
            );
        }

        // With only 256 positions, two of a member's points sometimes collide. Removing one of them
        // must leave the other in place.
        for member in webs(200) {
            for (old, new) in [(2, 1), (1, 2)] {
                let mut ring = ring_of(small(), 3, &four());
                let mut circle = Circle::of(small(), 3, &four());
                ring.insert(member.clone(), old);
                ring.insert(member.clone(), new);
                circle.weights.insert(member.clone(), new);

                let mismatch = difference(&ring, &circle, &circle.edges());
                t.check(
                    mismatch.is_none(),
                    format!(
                        "{member} had weight {old} and now has weight {new}, on a small circle: \
                         {mismatch:?}"
                    ),
                );
            }
        }
    });
}
