//! Stage 3: capping each member's load, and choosing the least loaded of a few bins.
//!
//! The tests are in one file because they're meant to be read in order. Helpers that several stages
//! use are in `support`.

use crate::support::model::*;
use crate::support::plain::{Plain, place_all};
use hash_ring::{
    Bin, Bounded, Member, Overflow, Ring, Space, bin_of, capacity, choose_of, hash_attempt,
    jump_to, two_choices,
};
use sim::grade;

const BOTH: [Overflow; 2] = [Overflow::Clockwise, Overflow::RandomJump];

/// Builds a ring of `count` members with `points` points each.
fn ring(count: usize, points: u32) -> Ring {
    ring_of(Space::FULL, points, &webs(count))
}

#[test]
fn if_there_is_room_a_key_goes_to_its_owner() {
    grade("B-I4 Capacity", |t| {
        let ring = ring(3, 20);
        for how in BOTH {
            let mut bounded = Bounded::new(100_000);
            for (placed, key) in (1..).zip(keys(30)) {
                let seen = bounded.place(&ring, key, how);
                t.check_eq(
                    seen.as_ref(),
                    ring.owner(key),
                    "the member that gets a key if its owner has room",
                );
                t.check_eq(bounded.total(), placed, "the total number of keys");
            }
            let sum: u64 = webs(3).iter().map(|member| bounded.load(member)).sum();
            t.check_eq(sum, 30, "the sum of the loads of all members");
        }
        t.check_eq(Bounded::new(250).load(&web(1)), 0, "the load of a member before the first key");
    });
}

#[test]
fn the_cap_is_rounded_up_exactly() {
    grade("B-I4 Capacity", |t| {
        for (keys, bins, epsilon, wanted) in [
            (4, 3, 100, 2),
            (3, 3, 0, 1),
            (4, 3, 0, 2),
            (1, 100, 0, 1),
            (0, 3, 500, 0),
            (10_000, 100, 0, 100),
            (10_000, 100, 100, 110),
            (10_000, 100, 50, 105),
            // Floating point gives 12, because 100 · 1.1 comes out slightly above 110.
            (100, 10, 100, 11),
            (1_000_000_000_000_000_001, 1, 0, 1_000_000_000_000_000_001),
            (10, 3, 250, 5),
            (12, 3, 250, 5),
            (13, 3, 250, 6),
            (1_000, 7, 1, 143),
            (u64::MAX, 1, 0, u64::MAX),
            (3 << 60, 3, 1_000, 2 << 60),
            (7, 0, 250, 0),
            // Floating point gives one too many in the next two cases, and one too few in the
            // third.
            (100, 1, 100, 110),
            (50, 1, 100, 55),
            ((1 << 60) + 1, 1, 0, (1 << 60) + 1),
            // A cap that does not fit in 64 bits.
            (u64::MAX, 1, 1_000, u64::MAX),
            (10, 1, u64::MAX, 184_467_440_737_095_527),
            (1 << 63, 1, 1_000, u64::MAX),
            // There are as many bins as keys, and a thousand times their number does not fit in 64
            // bits.
            (u64::MAX, u64::MAX, 0, 1),
        ] {
            let text = format!("the cap for {keys} keys in {bins} bins with ε = {epsilon} ‰");
            t.check_eq(capacity(keys, bins, epsilon), wanted, text);
        }
        for keys in 0..200 {
            for bins in 1..20 {
                let cap = capacity(keys, bins, 0);
                let text = format!(
                    "{bins} bins with a cap of {cap} should have room for {keys} keys, with fewer than {bins} places to spare"
                );
                t.check(cap * bins >= keys && cap * bins < keys + bins, text);
            }
        }
    });
}

#[test]
fn four_keys_fit_into_three_members() {
    grade("B-I4 Capacity", |t| {
        for how in BOTH {
            for first in 0..50 {
                let keys: Vec<u64> = (first..first + 4).map(key).collect();
                place_all(t, &ring(3, 1), &keys, 100, how);
            }
        }
    });
}

#[test]
fn no_member_is_ever_above_its_cap() {
    grade("B-I4 Capacity", |t| {
        let (ring, keys) = (ring(50, 1), keys(1_000));
        for how in BOTH {
            for epsilon in [0, 50, 100, 250, 300, 500, 1_000, 2_000] {
                let placed = place_all(t, &ring, &keys, epsilon, how);
                t.check_eq(placed.len(), keys.len(), "the number of keys that were placed");
            }
        }
    });
}

#[test]
fn the_search_for_room_goes_around_the_whole_circle() {
    grade("B-I4 Capacity", |t| {
        for members in 2..=5 {
            let ring = ring(members, 1);
            let last = ring.points().last().expect("points");
            let mut bounded = Bounded::new(0);
            // Each key is at the last point of the circle, so all other members come after the end
            // of the table.
            for placed in 0..3 * members as u64 {
                let to = bounded.place(&ring, last.position, Overflow::Clockwise);
                let text = format!(
                    "{members} members have room for {} keys, and {placed} are placed, but the next key, at the last point of the ring, wasn't placed",
                    3 * members
                );
                t.check(to.is_some(), text);
            }
            for member in webs(members) {
                t.check_eq(
                    bounded.load(&member),
                    3,
                    format!("the load of {member} when all members are full"),
                );
            }
        }
    });
}

#[test]
fn a_full_members_keys_overflow_as_configured() {
    grade("B-I4 Capacity", |t| {
        for how in BOTH {
            // In the last two cases, one member is heavier. It has more points, but the same cap.
            for (members, points, epsilon, weight) in [
                (5, 4, 250, 1),
                (3, 1, 0, 1),
                (12, 2, 100, 1),
                (2, 8, 50, 1),
                (5, 4, 250, 4),
                (3, 2, 100, 9),
            ] {
                let mut ring = ring(members, points);
                ring.insert(web(1), weight);
                let (mut bounded, mut plain) = (Bounded::new(epsilon), Plain::new(epsilon));
                let all = webs(members);
                for (number, key) in keys(300).into_iter().enumerate() {
                    let wanted = plain.place(&ring, key, how, &all);
                    let seen = bounded.place(&ring, key, how);
                    let text = format!(
                        "{how:?}, {members} members, web-1 with weight {weight}, ε = {epsilon} ‰: the member that gets key {number}"
                    );
                    t.check_eq(seen, wanted.clone(), text);
                    // Every third key is released again.
                    let Some(member) = wanted.filter(|_| number % 3 == 2) else { continue };
                    t.check(
                        bounded.release(&member),
                        format!("{member} had a key, but release returned false"),
                    );
                    *plain.loads.entry(member).or_default() -= 1;
                }
            }
        }
    });
}

#[test]
fn jumps_land_in_the_right_places_and_theres_a_limit_on_them() {
    grade("B-I4 Capacity", |t| {
        let mut ring = ring(8, 4);
        // A member with more weight has more points, but adds only one jump.
        ring.insert(web(1), 3);
        // Members without a point add no jumps.
        for number in 9..14 {
            ring.insert(web(number), 0);
        }
        for key in keys(200) {
            let places = (1..=8).map(|attempt| hash_attempt(key, attempt));
            let way: Vec<&Member> =
                std::iter::once(key).chain(places).filter_map(|place| ring.owner(place)).collect();
            // The owner, and one jump for each of the eight members with points. The first `full`
            // members are full.
            for full in 0..=way.len() {
                let has_room = |member: &Member| !way[..full].contains(&member);
                let wanted = way.iter().copied().find(|member| has_room(member));
                let text = format!(
                    "a key can reach {way:?} in this order, and the first {full} are full: the result of jump_to"
                );
                t.check_eq(jump_to(&ring, key, has_room), wanted, text);
            }
        }
        let nobody = Ring::new(Space::FULL, count_of(4));
        t.check_eq(jump_to(&nobody, 7, |_| true), None, "the result of jump_to on an empty ring");
        for how in BOTH {
            let placed = Bounded::new(250).place(&nobody, 7, how);
            t.check_eq(placed, None, "the member that gets a key on an empty ring");
        }
    });
}

#[test]
fn a_released_key_makes_room() {
    grade("B-I4 Capacity", |t| {
        let ring = ring(3, 1);
        let mut bounded = Bounded::new(0);
        let key = key(1);
        let owner = ring.owner(key).cloned().expect("an owner");
        for _ in 0..3 {
            bounded.place(&ring, key, Overflow::Clockwise);
        }
        t.check_eq(
            bounded.load(&owner),
            1,
            "three keys with the same owner, three members and ε = 0: the load of the owner",
        );
        t.check(bounded.release(&owner), "the owner had a key, but release returned false");
        t.check_eq(
            (bounded.load(&owner), bounded.total()),
            (0, 2),
            "the load after the release (owner, total)",
        );
        let listed = bounded.loads().contains_key(&owner);
        t.check(!listed, "the owner has no keys anymore, but loads() still contains it");
        t.check(
            !bounded.release(&owner),
            "the owner had no keys anymore, but release returned true",
        );
        t.check(!bounded.release(&web(9)), "web-9 never had a key, but release returned true");
        t.check_eq(bounded.total(), 2, "the total after a release that changed nothing");
        let again = bounded.place(&ring, key, Overflow::Clockwise);
        t.check_eq(
            again,
            Some(owner),
            "the member that gets the key when its owner has room again",
        );
        // Releasing every key restores the initial state.
        let mut fresh = Bounded::new(0);
        for key in keys(20) {
            let to = fresh.place(&ring, key, Overflow::Clockwise).expect("members");
            fresh.release(&to);
        }
        t.check(
            fresh == Bounded::new(0),
            "all keys were released, but the state differs from a new one",
        );
        // Releasing every key must not reset the number of keys that `expecting` was given.
        let home = ring.owner(key).cloned().expect("an owner");
        let mut nine = Bounded::expecting(9, 0);
        for when in ["before", "after"] {
            for nth in 1..=3 {
                let to = nine.place(&ring, key, Overflow::Clockwise);
                let text = format!(
                    "9 keys are expected, so each of three members has room for 3: the member that gets key {nth}, {when} all keys were released"
                );
                t.check_eq(to.as_ref(), Some(&home), text);
            }
            for _ in 0..3 {
                nine.release(&home);
            }
        }
    });
}

#[test]
fn a_forgotten_members_keys_no_longer_count() {
    grade("B-I4 Capacity", |t| {
        for how in BOTH {
            let mut ring = ring(4, 2);
            let mut bounded = Bounded::new(100);
            for key in keys(100) {
                bounded.place(&ring, key, how);
            }
            let had = bounded.load(&web(2));
            ring.remove(&web(2));
            t.check_eq(bounded.forget(&web(2)), had, "the result of forget for web-2");
            t.check_eq(
                bounded.total(),
                100 - had,
                format!("the total after forgetting web-2, which had {had} keys"),
            );
            t.check_eq(bounded.load(&web(2)), 0, "the load of a forgotten member");
            t.check_eq(bounded.forget(&web(2)), 0, "the result of a second forget");
            t.check(!bounded.release(&web(2)), "web-2 was forgotten, but release returned true");
            for (placed, number) in (1..).zip(100..160) {
                let to = bounded
                    .place(&ring, key(number), how)
                    .expect("three members are left, so the key should have been placed");
                let (load, cap) = (bounded.load(&to), capacity(100 - had + placed, 3, 100));
                let text = format!(
                    "a member left, and a new key takes {to} to a load of {load}, but the cap for the remaining keys is {cap}"
                );
                t.check(load <= cap, text);
            }
        }

        let mut bounded = Bounded::new(100);
        bounded.release(&web(1));
        bounded.forget(&web(2));
        bounded.place_among(&ring(3, 2), key(1), Overflow::Clockwise, |_| false);
        let text = "no key was ever placed: the loads (members listed, total)";
        t.check_eq((bounded.loads().len(), bounded.total()), (0, 0), text);
    });
}

#[test]
fn a_member_that_isnt_allowed_gets_no_keys_and_isnt_counted() {
    grade("B-I4 Capacity", |t| {
        for how in BOTH {
            let mut ring = ring(6, 4);
            // A member of weight 0 has no points, so it doesn't count as a bin.
            ring.insert(web(7), 0);
            let allowed = [web(2), web(3), web(5)];
            let (mut bounded, mut plain) = (Bounded::new(200), Plain::new(200));
            for key in keys(200) {
                let wanted = plain.place(&ring, key, how, &allowed);
                let seen = bounded.place_among(&ring, key, how, |member| {
                    allowed.contains(member) || *member == web(7)
                });
                t.check_eq(
                    seen,
                    wanted,
                    format!(
                        "{how:?}: the member that gets a key if three of six members are allowed"
                    ),
                );
            }
            // Now all members are allowed. The keys placed so far still count, even those of a
            // member that left the ring.
            ring.remove(&web(3));
            let others = [web(1), web(2), web(4), web(5), web(6)];
            for key in keys(100) {
                let wanted = plain.place(&ring, key, how, &others);
                let seen = bounded.place(&ring, key, how);
                let text = format!(
                    "{how:?}: the member that gets a key after web-3 has left the ring with {} keys that were not forgotten",
                    bounded.load(&web(3))
                );
                t.check_eq(seen, wanted, text);
            }
            // Keys of members that are no longer allowed count too.
            for key in keys(100) {
                let wanted = plain.place(&ring, key, how, &others[..2]);
                let seen = bounded.place_among(&ring, key, how, |m| others[..2].contains(m));
                let text = format!(
                    "{how:?}: the member that gets a key if two members are allowed and others have keys"
                );
                t.check_eq(seen, wanted, text);
            }
            let nowhere = bounded.place_among(&ring, 7, how, |_| false);
            t.check_eq(nowhere, None, "the member that gets a key if no member is allowed");
            t.check_eq(bounded.total(), 400, "the total after a key that wasn't placed");
            // A member without a point is not a bin, whether or not it is allowed.
            let mut lone = ring_of(Space::FULL, 4, &webs(1));
            lone.insert(web(2), 0);
            let only = Bounded::new(200).place_among(&lone, 7, how, |member| *member == web(1));
            let text = "the member that gets a key if web-1 is allowed, and web-2, which has no point, is not";
            t.check_eq(only, Some(web(1)), text);
        }
    });
}

#[test]
fn a_removal_moves_few_keys() {
    grade("B-I2 MinimalDisruption", |t| {
        let (keys, before) = (keys(1_000), ring(50, 1));
        let mut after = before.clone();
        after.remove(&web(17));
        let place = |ring: &Ring, epsilon: u64| -> Vec<Option<Member>> {
            // The number of keys is known beforehand, so the caps do not grow.
            let mut bounded = Bounded::expecting(1_000, epsilon);
            keys.iter().map(|key| bounded.place(ring, *key, Overflow::Clockwise)).collect()
        };
        // Each case is ε in thousandths, and the maximum percentage of keys that may move: 3/ε²
        // times the 2% that one member in 50 holds, but at least 6%.
        for (epsilon, most) in [(300, 66.0), (500, 24.0), (1_000, 6.0), (2_000, 6.0)] {
            let (one, two) = (place(&before, epsilon), place(&after, epsilon));
            let all = one.iter().chain(&two).all(Option::is_some);
            t.check(all, "there is room for 1,000 keys, but one wasn't placed");
            let moved =
                percent(one.iter().zip(&two).filter(|(one, two)| one != two).count(), 1_000);
            let text = format!(
                "one of 50 members leaves, and ε = {epsilon} ‰: {moved:.1}% of the keys move instead of at most {most}%"
            );
            t.check(moved <= most, text);
        }
    });
}

#[test]
fn with_a_known_number_of_keys_the_caps_dont_grow() {
    grade("B-I4 Capacity", |t| {
        for how in BOTH {
            for epsilon in [0, 100, 500] {
                let (keys, mut ring) = (keys(400), ring(20, 1));
                let mut bounded = Bounded::expecting(400, epsilon);
                // Then a member leaves, and its keys are placed again.
                for left in [20, 19] {
                    let cap = capacity(400, left, epsilon);
                    let due = 400 - bounded.total() as usize;
                    for key in &keys[..due] {
                        let owner = ring.owner(*key).expect("an owner");
                        let room = bounded.load(owner) < cap;
                        let to = bounded.place(&ring, *key, how);
                        let text = format!(
                            "{owner} has fewer keys than the cap of {cap} for 400 keys and {left} members, but its key went to another member"
                        );
                        t.check(!room || to.as_ref() == Some(owner), text);
                        t.check(to.is_some(), "there is room for 400 keys, but one wasn't placed");
                    }
                    let most = bounded.loads().values().max().copied();
                    t.check(
                        most <= Some(cap),
                        format!("the largest load is {most:?} of 400 keys, above the cap of {cap}"),
                    );
                    ring.remove(&web(3));
                    bounded.forget(&web(3));
                }
            }
        }
    });
}

#[test]
fn theres_still_room_if_more_keys_arrive_than_expected() {
    grade("B-I4 Capacity", |t| {
        let (ring, all) = (ring(5, 2), webs(5));
        for how in BOTH {
            for (expected, epsilon) in [(1, 0), (10, 0), (40, 250), (90, 100)] {
                let mut bounded = Bounded::expecting(expected, epsilon);
                let mut plain = Plain { expected, ..Plain::new(epsilon) };
                for (number, key) in keys(120).into_iter().enumerate() {
                    let wanted = plain.place(&ring, key, how, &all);
                    let seen = bounded.place(&ring, key, how);
                    let text = format!(
                        "{how:?}, {expected} keys expected, ε = {epsilon} ‰: the member that gets key {number}"
                    );
                    t.check_eq(seen, wanted, text);
                }
            }
        }
    });
}

fn bin(load: u64, weight: u32) -> Bin {
    Bin { load, weight: count_of(weight) }
}

#[test]
fn the_least_loaded_candidate_wins() {
    grade("B-I3 Balance", |t| {
        let bins: Vec<Bin> = [(3, 1), (2, 1), (5, 3), (0, 1), (8, 4), (8, 8), (5, 2), (1, 1)]
            .map(|(l, w)| bin(l, w))
            .to_vec();
        for key in keys(500) {
            for choices in [1, 2, 3, 4, 20] {
                let candidates: Vec<usize> = (0..choices)
                    .map(|i| bin_of(hash_attempt(key, u64::from(i)), bins.len()))
                    .collect();
                // The weights divide 24, so these are whole numbers. min_by_key returns the first
                // of several equal ones.
                let due = |place: &usize| {
                    (bins[*place].load + 1) * 24 / u64::from(bins[*place].weight.get())
                };
                let wanted = candidates.iter().copied().min_by_key(due);
                let text = format!("the least loaded of the candidates {candidates:?}");
                t.check_eq(choose_of(&bins, key, count_of(choices)), wanted, text);
                if choices == 2 {
                    t.check_eq(
                        two_choices(&bins, key),
                        wanted,
                        "the result of two_choices, which is choose_of with two choices",
                    );
                }
            }
        }
        t.check_eq(choose_of(&[], 7, count_of(2)), None, "the choice if there are no bins");
        t.check_eq(
            choose_of(&[bin(9, 1)], 7, count_of(3)),
            Some(0),
            "the choice if there is one bin",
        );
        // In each pair, the second bin is less loaded, by the smallest possible difference.
        for (more, less) in [
            (bin(u64::MAX, 1), bin(u64::MAX - 1, 1)),
            (bin(1 << 60, 1), bin((1 << 60) - 1, 1)),
            (bin(1 << 24, 1), bin((1 << 24) - 1, 1)),
            // An idle bin can be the slower one.
            (bin(0, 1), bin(0, 2)),
            (bin(0, 1), bin(3, 10)),
            (bin((1 << 60) + 2, 3), bin((1 << 60) + 1, 3)),
            (bin(3, u32::MAX - 1), bin(3, u32::MAX)),
        ] {
            for (bins, wanted) in [([more, less], 1), ([less, more], 0)] {
                for key in keys(20) {
                    let both = (0..8).any(|i| bin_of(hash_attempt(key, i), 2) == wanted);
                    let seen = choose_of(&bins, key, count_of(8));
                    let text = format!("the less loaded bin of {bins:?}, if it is a candidate");
                    t.check(
                        !both || seen == Some(wanted),
                        format!("{text}: seen {seen:?}, wanted {wanted}"),
                    );
                }
            }
        }
        let full = [bin(u64::MAX, 1), bin(u64::MAX - 1, u32::MAX)];
        let all = keys(20).into_iter().filter_map(|key| choose_of(&full, key, count_of(8)));
        t.check(
            all.into_iter().all(|place| place == 1),
            "the bin with the largest weight should win, but very large loads and weights are compared wrongly",
        );
    });
}

/// Throws `count` balls into `count` bins, with `choices` choices for each ball, and returns the
/// load of the fullest bin.
fn fullest(count: usize, choices: u32, first: usize) -> u64 {
    let mut bins = vec![bin(0, 1); count];
    for number in 0..count {
        let to = choose_of(&bins, key(first + number), count_of(choices)).expect("bins");
        bins[to].load += 1;
    }
    bins.iter().map(|bin| bin.load).max().unwrap_or(0)
}

#[test]
fn with_two_choices_the_fullest_bin_has_few_balls() {
    grade("B-I3 Balance", |t| {
        // Each case is the number of choices, then the minimum and maximum load of the fullest bin.
        // We throw 4,096 balls into 4,096 bins, eight times.
        for (choices, least, most) in [(1, 5, 9), (2, 3, 4), (3, 2, 3), (4, 2, 3)] {
            for trial in 0..8 {
                let seen = fullest(4_096, choices, trial * 4_096);
                let text = format!(
                    "4,096 balls in as many bins with {choices} choices: the fullest bin has {seen} balls instead of {least} to {most}"
                );
                t.check((least..=most).contains(&seen), text);
            }
        }
    });
}
