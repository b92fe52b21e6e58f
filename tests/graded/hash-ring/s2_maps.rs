//! Stage 2: rendezvous, jump and Maglev.
//!
//! The tests are in one file because they're meant to be read in order. Helpers that several stages
//! use are in `support`.

use crate::support::model::*;
use hash_ring::{
    Maglev, MaglevError, Member, Preference, ShardError, Shards, hash_pair, hash_point, jump,
    rendezvous,
};
use sim::grade;

fn owners_by_rendezvous(members: &[Member], keys: &[u64]) -> Vec<Option<Member>> {
    keys.iter().map(|key| rendezvous(members, *key).cloned()).collect()
}

fn table(members: &[Member], size: usize) -> Maglev {
    Maglev::build(members, size).expect("a prime size, and members")
}

fn shards(members: &[Member]) -> Shards {
    let mut shards = Shards::new();
    for member in members {
        shards.push(member.clone());
    }
    shards
}

#[test]
fn each_map_gives_every_key_to_a_member() {
    grade("B-I1 SetDeterminism", |t| {
        let (members, keys) = (webs(3), keys(300));
        t.check_eq(rendezvous(&[], 7), None, "the owner if there are no members");
        t.check_eq(rendezvous(&members[..1], 7), Some(&web(1)), "the owner if there is one member");
        t.check_eq(jump(7, count_of(1)), 0, "the bucket of a key if there is one bucket");
        let (table, shards) = (table(&members, 31), shards(&members));
        for member in &members {
            let name = |how: &str| format!("with {how}, {member} owns none of 300 keys");
            let some = keys.iter().any(|key| rendezvous(&members, *key) == Some(member));
            t.check(some, name("rendezvous"));
            t.check(keys.iter().any(|key| table.owner(*key) == member), name("Maglev"));
            t.check(keys.iter().any(|key| shards.owner(*key) == Some(member)), name("jump"));
        }
        t.check_eq(Shards::new().owner(7), None, "the owner if there are no buckets");
    });
}

#[test]
fn the_highest_score_wins() {
    grade("B-I1 SetDeterminism", |t| {
        let members = webs(7);
        for key in keys(500) {
            let weights = members.iter().map(|member| (hash_pair(member, key), member));
            let wanted = weights.max_by_key(|(weight, _)| *weight).map(|(_, member)| member);
            t.check_eq(rendezvous(&members, key), wanted, format!("the owner of key {key:#x}"));
        }
        for order in orders(&webs(4)) {
            for key in keys(50) {
                let wanted = rendezvous(&members[..4], key);
                let text =
                    format!("the owner of key {key:#x}, with the members in the order {order:?}");
                t.check_eq(rendezvous(&order, key), wanted, text);
                let twice = [&order[..], &order[..2]].concat();
                t.check_eq(
                    rendezvous(&twice, key),
                    wanted,
                    "the owner if two names are in the list twice",
                );
            }
        }
        // For one key in 2^64, the score of web-1 is the lowest possible one.
        let key = 0x5dab_72a9_1f92_ed23;
        t.check_eq(hash_pair(&web(1), key), 0, "this test needs a score of 0");
        let text = "the owner if web-1 is the only member and its score is 0";
        t.check_eq(rendezvous(&members[..1], key), Some(&web(1)), text);
    });
}

#[test]
fn if_two_scores_are_equal_the_name_that_sorts_first_wins() {
    grade("B-I1 SetDeterminism", |t| {
        // These two names, which a search found, have the same 64-bit hash, so they tie for every
        // key.
        let [first, last] = ["1b20a268b0f9e1e2", "daa6c35b5a33bb82"].map(Member::from);
        let both = [first.clone(), last.clone()];
        for key in keys(20) {
            let (one, other) = (hash_pair(&first, key), hash_pair(&last, key));
            t.check_eq(one, other, "this test needs two members with equal scores");
            for order in orders(&both) {
                let text = format!(
                    "the owner if both scores are equal, with the members in the order {order:?}"
                );
                t.check_eq(rendezvous(&order, key), Some(&first), text);
            }
        }
        // Near ties aren't ties. In these four cases, the two scores agree in their first 29, 29,
        // 32 and 54 bits. The last pair is equal when converted to `f64`.
        for (key, other, wanted) in [
            (364_459_162, web(2), web(1)),
            (18_050_893, web(1), web(2)),
            (430_670_767, web(1), web(2)),
            (7, web(106_971_075), web(406_049_149)),
        ] {
            for order in orders(&[other, wanted.clone()]) {
                let scores = order.iter().map(|m| hash_pair(m, key)).collect::<Vec<_>>();
                let text =
                    format!("the owner of key {key} among {order:?} with the scores {scores:x?}");
                t.check_eq(rendezvous(&order, key), Some(&wanted), text);
            }
        }
    });
}

#[test]
fn with_rendezvous_only_a_removed_members_keys_move() {
    grade("B-I2 MinimalDisruption", |t| {
        let (members, keys) = (webs(10), keys(2_000));
        let before = owners_by_rendezvous(&members, &keys);
        for leaves in &members {
            let rest: Vec<Member> = members.iter().filter(|m| *m != leaves).cloned().collect();
            let after = owners_by_rendezvous(&rest, &keys);
            let pairs = || before.iter().zip(&after);
            let own = pairs().filter(|(b, _)| b.as_ref() == Some(leaves)).count();
            let moved = pairs().filter(|(b, a)| b != a).count();
            let text =
                format!("{leaves} leaves, and it had {own} keys: the number of keys that move");
            t.check_eq(moved, own, text);
            let share = percent(own, keys.len());
            t.check((7.0..13.0).contains(&share), format!("one of ten members should have about 10% of the keys, but {leaves} had {share:.1}%"));
        }
    });
}

#[test]
fn jump_returns_the_published_buckets() {
    grade("B-I1 SetDeterminism", |t| {
        // Test vectors from Guava's HashingTest, which implementations in other languages use too:
        // first keys 0 to 19 with 100 buckets, then individual cases.
        let published =
            [0, 55, 62, 8, 45, 59, 86, 97, 82, 59, 73, 37, 17, 56, 86, 21, 90, 37, 38, 83];
        for (key, bucket) in (0..).zip(published) {
            t.check_eq(
                jump(key, count_of(100)),
                bucket,
                format!("the bucket of key {key}, with 100 buckets"),
            );
        }
        for (key, buckets, bucket) in [
            (10_863_919_174_838_991, 11, 6),
            (2_016_238_256_797_177_309, 11, 3),
            (1_673_758_223_894_951_030, 11, 5),
            (2, 100_001, 80_343),
            (2_201, 100_001, 22_152),
            (2_202, 100_001, 15_018),
        ] {
            let text = format!("the bucket of key {key}, with {buckets} buckets");
            t.check_eq(jump(key, count_of(buckets)), bucket, text);
        }
        // These keys land in a different bucket if you multiply before dividing, or use exact
        // arithmetic. To agree, all implementations have to use the order of operations in the
        // paper's figure 1.
        for (key, buckets, bucket) in [
            (12_543_377_183_127_370_850, 128, 127),
            (12_543_377_183_127_370_850, 1_000, 127),
            (16_808_587_912_593_654_619, 1_000, 159),
        ] {
            let text = format!(
                "the bucket of key {key}, with {buckets} buckets, when the division comes first, as in the paper's figure 1"
            );
            t.check_eq(jump(key, count_of(buckets)), bucket, text);
        }
        for key in keys(200) {
            t.check_eq(
                jump(key, count_of(1)),
                0,
                format!("the bucket of key {key}, with one bucket"),
            );
        }
    });
}

/// The algorithm of the paper's figure 1.
fn by_figure_1(key: u64, buckets: u32) -> u32 {
    let (mut random, mut bucket) = (key, 0_u32);
    loop {
        random = random.wrapping_mul(2_862_933_555_777_941_757).wrapping_add(1);
        let fraction = ((random >> 33) + 1) as f64 / 2_f64.powi(31);
        let next = (f64::from(bucket) + 1.0) * (1.0 / fraction);
        if next >= f64::from(buckets) {
            return bucket;
        }
        bucket = next as u32;
    }
}

#[test]
fn jump_is_exact_with_billions_of_buckets() {
    grade("B-I1 SetDeterminism", |t| {
        let all = [u32::MAX, 1 << 31, 1_000_000_007];
        // The inverse of the generator's factor modulo 2^64. Each step doubles the number of
        // correct bits.
        let factor = 2_862_933_555_777_941_757_u64;
        let step = |inverse: u64, _| {
            inverse.wrapping_mul(2_u64.wrapping_sub(factor.wrapping_mul(inverse)))
        };
        let inverse = (0..6).fold(factor, step);
        // Keys whose first random number is 0, 1, 2, …: their first jump is as long as possible.
        let long = (0..8_u64).map(|first| (first << 33).wrapping_sub(1).wrapping_mul(inverse));
        // We calculated these with arbitrary-precision integers. Floating point gives the exact
        // result here.
        for (key, buckets, bucket) in
            [(0, u32::MAX, 2_147_483_648), (1, u32::MAX, 3_094_789_146), (35, 100_001, 2_709)]
        {
            let text = format!("the bucket of key {key}, with {buckets} buckets");
            t.check_eq(jump(key, count_of(buckets)), bucket, text);
        }
        for key in long.chain(keys(300)) {
            for buckets in all {
                let text = format!("the bucket of key {key}, with {buckets} buckets");
                t.check_eq(jump(key, count_of(buckets)), by_figure_1(key, buckets), text);
            }
        }
    });
}

#[test]
fn a_new_bucket_takes_keys_only_for_itself() {
    grade("B-I2 MinimalDisruption", |t| {
        let keys = keys(1_000);
        for buckets in 1..100 {
            let pairs = keys
                .iter()
                .map(|key| (jump(*key, count_of(buckets)), jump(*key, count_of(buckets + 1))));
            let moved: Vec<(u32, u32)> = pairs.filter(|(before, after)| before != after).collect();
            let stranger = moved.iter().find(|(_, after)| *after != buckets);
            let text = format!(
                "bucket {buckets} is new, but a key moves between two other buckets: {stranger:?}"
            );
            t.check(stranger.is_none(), text);
        }
        let moved = keys.iter().filter(|key| jump(**key, count_of(11)) == 10).count();
        let share = percent(moved, keys.len());
        t.check(
            (6.0..13.0).contains(&share),
            format!("the eleventh bucket should get about 9% of the keys, but it gets {share:.1}%"),
        );
    });
}

#[test]
fn only_the_last_bucket_can_be_removed() {
    grade("B-I2 MinimalDisruption", |t| {
        let (keys, members) = (keys(2_000), webs(10));
        let owners = |shards: &Shards| -> Vec<Option<Member>> {
            keys.iter().map(|key| shards.owner(*key).cloned()).collect()
        };
        let before = owners(&shards(&members));
        for (bucket, member) in members.iter().enumerate().take(9) {
            let mut shards = shards(&members);
            let answer = shards.remove(member);
            let after = owners(&shards);
            let moved = before.iter().zip(&after).filter(|(b, a)| b != a).count();
            let text = format!(
                "{member} has bucket {bucket} of 10 and cannot be removed, but {:.1}% of the keys moved: moved keys",
                percent(moved, keys.len())
            );
            t.check_eq(moved, 0, text);
            let wanted = Err(ShardError::NotTheLast { bucket });
            t.check_eq(answer, wanted, format!("the result of remove for {member}"));
        }
        let mut all = shards(&members);
        t.check_eq(
            all.remove(&web(11)),
            Err(ShardError::Unknown),
            "the result of remove for a member without a bucket",
        );
        t.check_eq(
            all.remove(&web(10)),
            Ok(()),
            "the result of remove for the last of ten members",
        );
        let after = owners(&all);
        let others = |(b, a): &(&Option<Member>, &Option<Member>)| b != a && *b != &Some(web(10));
        let moved = before.iter().zip(&after).filter(others).count();
        t.check_eq(
            moved,
            0,
            "the last of ten members was removed: the number of other members' keys that moved",
        );
        t.check_eq(all.members(), &members[..9], "the members that are left");
        t.check_eq(
            Shards::new().remove(&web(1)),
            Err(ShardError::Unknown),
            "the result of remove if there are no members",
        );
        let answer = shards(&webs(1)).remove(&web(2));
        t.check_eq(
            answer,
            Err(ShardError::Unknown),
            "the result of remove for web-2 if only web-1 has a bucket",
        );
        let mut only = shards(&webs(1));
        t.check_eq(
            only.remove(&web(1)),
            Ok(()),
            "the result of remove for the only member, which is also the last one",
        );
        t.check_eq(only.owner(7), None, "the owner of a key after removing the only member");
    });
}

#[test]
fn a_members_preferences_include_every_slot_once() {
    grade("B-I3 Balance", |t| {
        for size in [2_usize, 3, 7, 13, 101, 1_009] {
            for member in webs(20) {
                let seen = Preference::of(&member, size);
                let offset = hash_point(&member, 0) % size as u64;
                let skip = hash_point(&member, 1) % (size as u64 - 1) + 1;
                let text = format!("{member} in a table of {size} slots (offset, skip)");
                t.check_eq((seen.offset, seen.skip), (offset, skip), text);
                let step = |i: usize| (seen.offset + i as u64 * seen.skip) % size as u64;
                let met: std::collections::BTreeSet<u64> = (0..size).map(step).collect();
                t.check_eq(
                    met.len(),
                    size,
                    format!("the number of slots that {member} reaches in a table of {size} slots"),
                );
            }
        }
    });
}

#[test]
fn the_size_is_a_prime_above_100_slots_per_member() {
    grade("B-I3 Balance", |t| {
        let published =
            [(0, 2), (1, 101), (2, 211), (3, 307), (10, 1_009), (100, 10_007), (1_000, 100_003)];
        // This is the first size for which the next prime is more than 100 away.
        let far = [(16_718, 1_671_907)];
        for (members, size) in published.into_iter().chain(far) {
            let text = format!("the smallest prime number above {}", 100 * members);
            t.check_eq(Maglev::size_for(members), size, text);
        }
        for members in [3, 10, 40] {
            let size = Maglev::size_for(members);
            let table = table(&webs(members), size);
            let parts = tally((0..size).map(|slot| table.owner_of(slot)));
            let most = *parts.values().max().expect("members") as f64;
            let over = (most * members as f64 / size as f64 - 1.0) * 100.0;
            let text = format!(
                "{members} members have a table of {size} slots, but the largest share is {over:.2}% above the mean instead of at most 1%"
            );
            t.check(over <= 1.0, text);
        }
    });
}

/// Returns the owner of each slot by following the paper's pseudocode, with each member's full
/// permutation.
fn filled(members: &[Member], size: usize) -> Vec<Member> {
    let mut sorted = members.to_vec();
    sorted.sort();
    sorted.dedup();
    let permutation = |member: &Member| {
        let (offset, skip) =
            (hash_point(member, 0) % size as u64, hash_point(member, 1) % (size as u64 - 1) + 1);
        (0..size as u64).map(move |j| ((offset + j * skip) % size as u64) as usize)
    };
    let mut wanted: Vec<_> = sorted.iter().map(permutation).collect();
    let mut slots: Vec<Option<Member>> = vec![None; size];
    for turn in 0..size {
        let who = turn % sorted.len();
        // A slot that was skipped never becomes free again.
        let free = wanted[who].find(|slot| slots[*slot].is_none());
        slots[free.expect("a prime size")] = Some(sorted[who].clone());
    }
    slots.into_iter().flatten().collect()
}

#[test]
fn members_take_turns_filling_the_table() {
    grade("B-I3 Balance", |t| {
        let small = [(1, 2), (2, 2), (3, 7), (7, 7), (5, 101), (16, 257), (10, 1_009)];
        // This is the table size for 1,000 members. The last free slots come so late in a member's
        // permutation that the number of steps times the step size overflows 32 bits.
        let large = [(10, 100_003)];
        for (count, size) in small.into_iter().chain(large) {
            let members = webs(count);
            let table = table(&members, size);
            t.check_eq(table.size(), size, "the size of the table");
            for (slot, wanted) in filled(&members, size).iter().enumerate() {
                let text = format!("the owner of slot {slot} of {size}, with {count} members");
                t.check_eq(table.owner_of(slot), wanted, text);
            }
            let parts = tally((0..size).map(|slot| table.owner_of(slot)));
            let (least, most) = (parts.values().min(), parts.values().max());
            let even = least.zip(most).is_some_and(|(least, most)| most - least <= 1);
            let text = format!(
                "{} of {count} members own some of the {size} slots. Their slot counts range from {least:?} to {most:?}, but must differ by at most one",
                parts.len()
            );
            t.check(even && parts.len() == count, text);
        }
    });
}

#[test]
fn a_table_does_not_depend_on_the_order_of_its_members() {
    grade("B-I1 SetDeterminism", |t| {
        for (count, size) in [(3, 31), (4, 101)] {
            let members = webs(count);
            let wanted = table(&members, size);
            for order in orders(&members) {
                let other = table(&order, size);
                let differ =
                    (0..size).filter(|slot| wanted.owner_of(*slot) != other.owner_of(*slot));
                let text = format!(
                    "two balancers know the same members, one of them in the order {order:?}: how many of the {size} slots differ"
                );
                t.check_eq(differ.count(), 0, text);
            }
            let twice = [&members[..], &members[..2]].concat();
            let same = table(&twice, size) == wanted;
            t.check(same, "the table changes if two names are in the list twice");
        }
    });
}

#[test]
fn a_size_that_isnt_prime_is_rejected() {
    grade("B-I3 Balance", |t| {
        let common = |mut a: u64, mut b: u64| {
            while b > 0 {
                (a, b) = (b, a % b);
            }
            a
        };
        for size in [4, 9, 16, 25, 1_001, 65_536] {
            // Pick a member whose steps reach every slot, so that the test doesn't hang if the size
            // is accepted.
            let lucky = (1..)
                .map(web)
                .find(|m| common(hash_point(m, 1) % (size as u64 - 1) + 1, size as u64) == 1)
                .expect("there are many names");
            let answer = Maglev::build(&[lucky], size).map(|table| table.size());
            t.check_eq(
                answer,
                Err(MaglevError::NotPrime),
                format!("the result for a table of {size} slots"),
            );
        }
        for size in [0, 1] {
            let answer = Maglev::build(&webs(1), size).map(|table| table.size());
            t.check_eq(
                answer,
                Err(MaglevError::NotPrime),
                format!("the result for a table of {size} slots"),
            );
        }
        // With no members, there's no search that could loop forever.
        let answer = Maglev::build(&[], 16).map(|table| table.size());
        t.check_eq(answer, Err(MaglevError::NoMembers), "the result for a table without members");
        let answer = Maglev::build(&webs(4), 3).map(|table| table.size());
        t.check_eq(
            answer,
            Err(MaglevError::TooSmall),
            "the result for a table of 3 slots with 4 members",
        );
        let answer = Maglev::build(&webs(3), 3).map(|table| table.size());
        t.check_eq(answer, Ok(3), "the result for a table of 3 slots with 3 members");
        let twice = [webs(3), webs(3)].concat();
        let answer = Maglev::build(&twice, 3).map(|table| table.size());
        t.check_eq(
            answer,
            Ok(3),
            "the result for a table of 3 slots with 3 members that are each listed twice",
        );
    });
}

#[test]
fn few_slots_move_when_members_leave() {
    grade("B-I2 MinimalDisruption", |t| {
        let (members, size) = (webs(200), 20_011);
        let before = table(&members, size);
        // Each case is how many of the 200 members leave, then the minimum and maximum percentage
        // of all slots that change owners even though their owner stayed.
        for (leave, least, most) in [(1, 0.2, 3.0), (10, 0.5, 4.5), (20, 1.0, 5.0), (100, 0.5, 4.0)]
        {
            let after = table(&members[leave..], size);
            let gone = &members[..leave];
            let pairs = (0..size).map(|slot| (before.owner_of(slot), after.owner_of(slot)));
            let moved: Vec<_> = pairs.filter(|(before, after)| before != after).collect();
            let excess = moved.iter().filter(|(before, _)| !gone.contains(before)).count();
            let (all, excess) = (percent(moved.len(), size), percent(excess, size));
            let text = format!(
                "{leave} of 200 members leave, and {all:.2}% of the slots change. {excess:.2}% changed unnecessarily, but that should be {least} to {most}%"
            );
            t.check((least..=most).contains(&excess), text);
        }
    });
}
