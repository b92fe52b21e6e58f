//! Stage 3: tests the eviction policies and the memory limit.

use crate::support::oracle::{at, key};
use crate::support::policies::{Op, Pair, PlainLru, PlainS3Fifo, PlainSieve, numbers};
use crate::support::traces::{Counting, Random, che, requests, zipf};
use cache::{
    Eviction, Expiry, Links, Lru, Mode, PolicyKind, Queue, S3Fifo, Sieve, Slot, Store, StoreConfig,
    Stored, Tick,
};
use sim::internal::Map;
use sim::{Test, grade};

/// Maps `a` to slot 0, `b` to slot 1, and so on.
fn slot(name: char) -> Slot {
    Slot::new(name as usize - 'a' as usize)
}

fn name(slot: Slot) -> char {
    char::from(b'a' + slot.number() as u8)
}

/// Reports events to a policy: `a` is stored, `+a` is used, `-a` is deleted. Then evicts `count`
/// items, and returns them in order.
fn tell(policy: &mut impl Eviction, story: &str, count: usize) -> String {
    for word in story.split(' ') {
        let letter = word.chars().last().expect("a word has a letter");
        match word.chars().next() {
            Some('+') => policy.hit(slot(letter)),
            Some('-') => policy.remove(slot(letter)),
            _ => policy.insert(slot(letter), 100 + letter as u32),
        }
    }
    (0..count).filter_map(|_| policy.evict()).map(name).collect()
}

/// Returns a queue's slots, walked from each end, and its length.
fn look(queue: &Queue, links: &Links) -> (Vec<usize>, Vec<usize>, usize) {
    let older = |slot: &Slot| links[*slot].older;
    let back = std::iter::successors(queue.newest(), older).take(9).collect();
    (numbers(queue.slots(links)), numbers(back), queue.len())
}

#[test]
fn a_slot_can_be_removed_from_anywhere_in_its_queue() {
    grade("C-I6 Memory", |t| {
        // Remove four slots in every order, given by the digits of `number` in base 4. Another
        // queue shares the same table.
        for number in 0..256_usize {
            let order: Vec<usize> = (0..4).map(|digit| number / 4_usize.pow(digit) % 4).collect();
            let (mut links, mut queue, mut other) =
                (Links::default(), Queue::default(), Queue::default());
            let mut left: Vec<usize> = (0..4).collect();
            for number in 0..4 {
                queue.push(&mut links, Slot::new(number));
                other.push(&mut links, Slot::new(number + 4));
            }
            for gone in
                order.iter().filter(|gone| order.iter().filter(|slot| slot == gone).count() == 1)
            {
                queue.remove(&mut links, Slot::new(*gone));
                left.retain(|slot| slot != gone);
                let back: Vec<usize> = left.iter().rev().copied().collect();
                let text = format!(
                    "slots 0 to 3 were added, then removed in the order {order:?} up to {gone}: \
                     the queue (oldest first, newest first, length)"
                );
                t.check_eq(look(&queue, &links), (left.clone(), back, left.len()), text);
            }
            let same = (vec![4, 5, 6, 7], vec![7, 6, 5, 4], 4);
            t.check_eq(
                look(&other, &links),
                same,
                "another queue that shares the table and shouldn't have changed (oldest first, \
                 newest first, length)",
            );
            queue.push(&mut links, Slot::new(9));
            t.check_eq(queue.newest(), Some(Slot::new(9)), "the newest slot after 9 was added");
        }
    });
}

#[test]
fn lru_evicts_the_least_recently_used_item() {
    grade("C-I6 Memory", |t| {
        t.check_eq(
            tell(&mut Lru::default(), "a b c", 3),
            "abc".to_owned(),
            "a, b and c were stored and not used: the eviction order",
        );
        let gone = tell(&mut Lru::default(), "a b c +a", 3);
        t.check_eq(
            gone,
            "bca".to_owned(),
            "a, b and c were stored, and a was used: the eviction order",
        );
        let gone = tell(&mut Lru::default(), "a b c +a +b +a +c -b d", 3);
        t.check_eq(
            gone,
            "acd".to_owned(),
            "the last uses were b, a, c, then b was deleted and d stored: the eviction order",
        );
    });
}

#[test]
fn sieve_keeps_visited_items() {
    grade("C-I6 Memory", |t| {
        let gone = tell(&mut Sieve::default(), "a b c +a", 1);
        t.check_eq(
            gone,
            "b".to_owned(),
            "a, b and c were stored, and a was visited: the evicted item",
        );
        let gone = tell(&mut Sieve::default(), "a b c +a +b +c", 1);
        t.check_eq(
            gone,
            "a".to_owned(),
            "a, b and c were visited, so the hand reaches a again: the evicted item",
        );
        let mut sieve = Sieve::default();
        (0..1_000).for_each(|number| sieve.insert(Slot::new(number), number as u32));
        (0..700).for_each(|number| sieve.hit(Slot::new(number)));
        let text = "of 1,000 slots, the oldest 700 (0 to 699) were visited: the evicted slot";
        t.check_eq(sieve.evict().map(Slot::number), Some(700), text);
    });
}

#[test]
fn sieves_hand_continues_from_where_it_stopped() {
    grade("C-I6 Memory", |t| {
        let mut sieve = Sieve::default();
        t.check_eq(
            tell(&mut sieve, "a b c d +a", 1),
            "b".to_owned(),
            "a, b, c and d were stored, and a was visited: the evicted item",
        );
        // The new item has b's slot, and is at the newest end.
        let gone = tell(&mut sieve, "b", 4);
        t.check_eq(
            gone,
            "cdba".to_owned(),
            "b was evicted, so the hand is at c, and a new item has b's slot: the eviction order",
        );
        let mut sieve = Sieve::default();
        tell(&mut sieve, "a b c d +a", 1);
        let gone = tell(&mut sieve, "-c c", 3);
        t.check_eq(
            gone,
            "dca".to_owned(),
            "the hand was at c, then c was deleted and stored again: the eviction order",
        );
        let mut sieve = Sieve::default();
        t.check_eq(
            tell(&mut sieve, "a b +a", 1),
            "b".to_owned(),
            "a was visited, and b is the newest: the evicted item",
        );
        let gone = tell(&mut sieve, "b c", 3);
        t.check_eq(gone, "abc".to_owned(), "the newest item was evicted, and b and c were stored: the eviction order, starting again at the oldest");
    });
}

#[test]
fn s3_fifo_quickly_evicts_items_that_arent_used_again() {
    grade("C-I6 Memory", |t| {
        let gone = tell(&mut S3Fifo::default(), "a b c +a +a +b", 3);
        t.check_eq(
            gone,
            "bca".to_owned(),
            "a was used twice, b once and c never: the eviction order",
        );
        // They are stored again while the ghost knows them, so they are added to the main queue.
        let mut policy = S3Fifo::default();
        t.check_eq(
            tell(&mut policy, "a b", 2),
            "ab".to_owned(),
            "the eviction order of two new items",
        );
        let gone = tell(&mut policy, "a c d", 3);
        t.check_eq(
            gone,
            "cda".to_owned(),
            "a was evicted before, and c and d are new: the eviction order",
        );
    });
}

/// Returns true if S3-FIFO still remembers an item that it evicted from the small queue, after
/// `others` more evictions. If so, storing the item again adds it to the main queue.
fn is_known(main: usize, small: usize, others: usize) -> bool {
    let mut policy = S3Fifo::default();
    for number in 0..main + small {
        policy.insert(Slot::new(number), number as u32);
        // An item that was used twice moves to the main queue.
        (0..2).filter(|_| number < main).for_each(|_| policy.hit(Slot::new(number)));
    }
    for number in 0..others {
        let free = policy.evict().expect("there are many items");
        policy.insert(free, (main + small + number) as u32);
    }
    let free = policy.evict().expect("there are many items");
    policy.insert(free, main as u32);
    policy.slots().last() == Some(&free)
}

#[test]
fn s3_fifo_keeps_used_items_in_the_main_queue() {
    grade("C-I6 Memory", |t| {
        let mut policy = S3Fifo::default();
        tell(&mut policy, "a b c", 3);
        let gone = tell(&mut policy, "a b c +a +a +b", 3);
        t.check_eq(
            gone,
            "cba".to_owned(),
            "all items are in the main queue, a was used twice and b once: the eviction order",
        );
        // Twelve items in the main queue and one in the small queue: this is less than a tenth.
        let mut policy = S3Fifo::default();
        let twelve = "a b c d e f g h i j k l";
        tell(&mut policy, twelve, 12);
        let gone = tell(&mut policy, &format!("{twelve} m +a"), 2);
        t.check_eq(
            gone,
            "bc".to_owned(),
            "one of thirteen items is in the small queue, and a was used: the eviction order",
        );
        // Nine items in the main queue and one in the small queue: this is a tenth.
        let mut policy = S3Fifo::default();
        let nine = "a b c d e f g h i";
        tell(&mut policy, nine, 9);
        let gone = tell(&mut policy, &format!("{nine} j"), 1);
        t.check_eq(
            gone,
            "j".to_owned(),
            "one of ten items is in the small queue: the evicted item",
        );
        // This must work for any number of items. After the first eviction, nine tenths are in the
        // main queue.
        let mut policy = S3Fifo::default();
        (0..3_000).for_each(|number| policy.insert(Slot::new(number), number as u32));
        (0..6_000).for_each(|number| policy.hit(Slot::new(number % 3_000)));
        policy.evict();
        let used = (1..3_000).filter(|number| *number != 2_000);
        used.for_each(|number| policy.hit(Slot::new(number)));
        let text = "2,700 items are in the main queue, and all except slot 2,000 were used: the evicted slot";
        t.check_eq(policy.evict().map(Slot::number), Some(2_000), text);
        let text = "with 200 items in the main queue and 40 in the small one, the ghost should still remember an item that was evicted 50 evictions ago";
        t.check(is_known(200, 40, 50), text);
        let text = "with 20 items in the main queue and 300 in the small one, the ghost should have forgotten an item that was evicted 200 evictions ago";
        t.check(!is_known(20, 300, 200), text);
        let text = "with 6,000 items in the main queue and 1,000 in the small one, the ghost should still remember an item that was evicted 4,000 evictions ago";
        t.check(is_known(6_000, 1_000, 4_000), text);
    });
}

/// Compares a policy with a simple model, in all short histories and in some long ones.
fn compare<P, M>(t: &mut Test, name: &str)
where
    P: Eviction + Default + Clone,
    M: Eviction + Default + Clone,
{
    let wrong = Pair::<P, M>::new(4).search(6);
    t.check(wrong.is_none(), format!("{name}, {}", wrong.unwrap_or_default()));
    let mut random = Random(7);
    for run in 0..60 {
        let mut pair = Pair::<P, M>::new(5 + run);
        for step in 0..400 {
            let ops = pair.ops();
            let mut below = |end: usize| random.next() as usize % end;
            // The oldest slots are used most. Free slots are filled, and when there is none, an
            // item is evicted.
            let used = ops[below(ops.len()).min(below(ops.len()))];
            let op = match below(10) {
                0..4 if matches!(ops[0], Op::Insert(_)) => ops[0],
                0..4 => Op::Evict,
                _ => used,
            };
            let wrong = pair.step(op);
            let last = &pair.history[pair.history.len().saturating_sub(5)..];
            if let Some(wrong) = wrong {
                t.check(false, format!("{name}, run {run}, step {step}, after …{last:?}: {wrong}"));
            }
        }
    }
}

#[test]
fn each_policy_matches_a_simple_model() {
    grade("C-I6 Memory", |t| {
        compare::<Lru, PlainLru>(t, "LRU");
        compare::<Sieve, PlainSieve>(t, "SIEVE");
        compare::<S3Fifo, PlainS3Fifo>(t, "S3-FIFO");
    });
}

/// A store of 20,000 bytes.
fn store(policy: PolicyKind) -> Store {
    Store::new(StoreConfig { memory: 20_000, item_max: 20_000, policy })
}

fn set(store: &mut Store, number: u64, length: usize) -> Stored {
    let (name, value) = (key(&format!("key-{number:04}")), vec![b'x'; length]);
    store.put(Mode::Set, &name, &value, 0, Expiry::Never, at(1))
}

#[test]
fn a_new_item_evicts_as_many_items_as_it_needs() {
    grade("C-I6 Memory", |t| {
        let mut store = store(PolicyKind::Lru);
        let mut next = 0;
        while store.stats().evictions == 0 && next < 1_000 {
            t.check_eq(set(&mut store, next, 100), Stored::Stored, "an item of 100 bytes");
            next += 1;
        }
        let counts = format!(
            "{next} items of 100 bytes were stored in 20,000 bytes before the first eviction; expected 50 to 499"
        );
        t.check((50..500).contains(&next), counts);
        for number in next..next + 20 {
            set(&mut store, number, 100);
        }
        t.check_eq(
            store.stats().evictions,
            21,
            "the number of evictions after storing 21 more items than fit",
        );
        t.check_eq(store.stats().items, next - 1, "the number of items");
        let (before, oldest) = (store.stats(), store.keys()[0].escape_ascii().to_string());
        t.check_eq(oldest, "key-0021".to_owned(), "the oldest item");
        t.check_eq(set(&mut store, 5_000, 5_000), Stored::Stored, "an item of 5,000 bytes");
        let after = store.stats();
        let gone = after.evictions - before.evictions;
        t.check(
            (20..60).contains(&gone),
            format!("{gone} items of 100 bytes were evicted for one of 5,000; expected 20 to 59"),
        );
        t.check_eq(after.items, before.items + 1 - gone, "the number of items after that");
        t.check(
            after.bytes <= after.bytes_max,
            format!(
                "the items need {} bytes, but only {} are allowed",
                after.bytes, after.bytes_max
            ),
        );
        let large = set(&mut store, 6_000, 19_500);
        t.check_eq(large, Stored::OutOfMemory, "an item that wouldn't even fit in an empty store");
        t.check_eq(
            store.stats().evictions,
            after.evictions,
            "the number of evictions after an item that can never fit",
        );
        // This must work for any number of small items.
        let policy = PolicyKind::Lru;
        let mut many = Store::new(StoreConfig { memory: 200_000, item_max: 200_000, policy });
        for number in 0..5_000 {
            set(&mut many, number, 1);
        }
        let before = many.stats().evictions;
        // Free slots still use memory, so a policy with a high overhead per slot leaves less room
        // for the large item.
        let text =
            "an item of 60,000 bytes, in a store of 200,000 bytes that is full of small items";
        t.check_eq(set(&mut many, 6_000, 60_000), Stored::Stored, text);
        let gone = many.stats().evictions - before;
        t.check(
            gone > 1_000,
            format!(
                "{gone} small items were evicted for one of 60,000 bytes; expected more than 1,000"
            ),
        );
        // However much memory is left over, a new item evicts only one item of the same size.
        for memory in (20_000..20_200).step_by(4) {
            let policy = PolicyKind::Lru;
            let mut store = Store::new(StoreConfig { memory, item_max: 20_000, policy });
            let first = (0..1_000).find(|number| {
                set(&mut store, *number, 100);
                store.stats().evictions > 0
            });
            let text = format!(
                "a store of {memory} bytes, after the first item that didn't fit (filled up, \
                 evictions)"
            );
            t.check_eq((first.is_some(), store.stats().evictions), (true, 1), text);
        }
    });
}

#[test]
fn only_a_read_or_a_new_value_counts_as_a_use() {
    grade("C-I6 Memory", |t| {
        let order = |store: &Store| {
            let names = store.keys().into_iter().map(|name| name.escape_ascii().to_string());
            names.collect::<Vec<_>>().join(" ")
        };
        let put = |store: &mut Store, mode, name: &str, value: &[u8]| {
            store.put(mode, &key(name), value, 0, Expiry::Never, at(1))
        };
        let full = |policy| {
            let mut store = store(policy);
            for name in ["a", "b", "c"] {
                put(&mut store, Mode::Set, name, b"1");
            }
            store
        };
        let mut lru = full(PolicyKind::Lru);
        t.check_eq(put(&mut lru, Mode::Add, "a", b"2"), Stored::NotStored, "add a, which exists");
        t.check(lru.touch(&key("a"), Expiry::Never, at(1)), "touch returned false, but a exists");
        let text = "LRU's order (oldest first) after a failed add and a touch, which are not uses";
        t.check_eq(order(&lru), "a b c".into(), text);
        lru.get(&key("a"), at(1));
        t.check_eq(order(&lru), "b c a".into(), "LRU's order (oldest first) after a read of a");
        put(&mut lru, Mode::Set, "b", b"2");
        t.check_eq(
            order(&lru),
            "c a b".into(),
            "LRU's order (oldest first) after a new value for b",
        );

        let mut sieve = full(PolicyKind::Sieve);
        for value in [&b"2"[..], b"a longer one"] {
            put(&mut sieve, Mode::Set, "a", value);
            let text = "SIEVE's order (oldest first) after a new value for a, which is a use and not a new item";
            t.check_eq(order(&sieve), "a b c".into(), text);
        }

        let mut lru = full(PolicyKind::Lru);
        put(&mut lru, Mode::Append, "a", b"0");
        lru.count(&key("b"), cache::Delta::Up(1), at(1));
        put(&mut lru, Mode::Cas(cache::CasUnique(u64::MAX)), "c", b"2");
        let text =
            "LRU's order (oldest first) after an append to a, an incr of b, and a failed cas of c";
        t.check_eq(order(&lru), "c a b".into(), text);
    });
}

/// Checks that the policy and the index contain the same items, without duplicates.
fn agrees(store: &Store, values: &Map<u64, usize>) -> Result<(), String> {
    let stats = store.stats();
    let mut listed: Vec<Vec<u8>> = store.keys().into_iter().map(<[u8]>::to_vec).collect();
    listed.sort();
    let found = values.iter().filter_map(|(number, length)| {
        let item = store.peek(&key(&format!("key-{number:04}")), at(1))?;
        Some((item.key.to_vec(), item.value.len() == *length))
    });
    let mut found: Vec<(Vec<u8>, bool)> = found.collect();
    found.sort();
    let bytes =
        format!("the items need {} bytes, but only {} are allowed", stats.bytes, stats.bytes_max);
    let there: Vec<Vec<u8>> = found.iter().map(|(key, _)| key.clone()).collect();
    match () {
        _ if stats.bytes > stats.bytes_max => Err(bytes),
        _ if found.iter().any(|(_, right)| !right) => Err("an item has an old value".to_owned()),
        _ if listed != there => Err(format!(
            "the policy has {} items, but the index finds {}",
            listed.len(),
            there.len()
        )),
        _ if stats.items != listed.len() as u64 => Err(format!(
            "the store counts {} items, but the policy has a different number",
            stats.items
        )),
        _ => Ok(()),
    }
}

#[test]
fn the_policy_and_the_index_contain_the_same_items() {
    grade("C-I6 Memory", |t| {
        for policy in [PolicyKind::Lru, PolicyKind::Sieve, PolicyKind::S3Fifo] {
            let (mut store, mut random) = (store(policy), Random(3));
            let mut values = Map::new();
            for step in 0..1_500 {
                let (number, length) = (random.next() % 60, random.next() as usize % 1_500);
                let name = key(&format!("key-{number:04}"));
                match random.next() % 8 {
                    0 => drop(store.delete(&name, at(1)).then(|| values.remove(&number))),
                    1..4 => drop(store.get(&name, at(1)).map(|item| item.value.len())),
                    _ => drop(
                        set(&mut store, number, length) == Stored::Stored
                            && values.insert(number, length).is_some(),
                    ),
                }
                let wrong = agrees(&store, &values).err();
                let text =
                    format!("{policy:?}, step {step}: {}", wrong.as_deref().unwrap_or_default());
                t.check(wrong.is_none(), text);
            }
            let stats = store.stats();
            t.check(
                stats.evictions > 100,
                format!("only {} items were evicted; expected more than 100", stats.evictions),
            );
            store.flush(Tick(1), at(1));
            t.check(
                store.get(&key("key-0001"), at(1)).is_none(),
                "an item was found after a flush",
            );
            // Flushed items may stay in memory until a request finds them, as expired items do.
            let is_found =
                |number: &&u64| store.peek(&key(&format!("key-{number:04}")), at(1)).is_some();
            let text = format!("{policy:?}: the number of items that are found after a flush");
            t.check_eq(values.keys().filter(is_found).count(), 0, text);
            let text = "the number of evictions since the store started, after a flush";
            t.check_eq(store.stats().evictions, stats.evictions, text);
        }
    });
}

#[test]
fn lrus_miss_ratio_matches_the_prediction() {
    grade("C-I6 Memory", |t| {
        for (alpha, room) in [(0.8, 100), (1.0, 100), (1.2, 1_000)] {
            let popularity = zipf(100_000, alpha);
            let requests = requests(&popularity, 250_000, 1);
            let mut cache = Counting::new(PolicyKind::Lru, room, popularity.len());
            let (seen, wanted) = (cache.miss_ratio(&requests, 50_000), che(&popularity, room));
            let text = format!(
                "alpha {alpha}, {room} of 100,000 objects: the miss ratio of LRU is {seen:.4}, but Che's approximation predicts {wanted:.4}"
            );
            t.check((seen - wanted).abs() < 0.005, text);
        }
    });
}

#[test]
fn the_miss_ratios_of_sieve_and_s3_fifo_are_as_expected() {
    grade("C-I6 Memory", |t| {
        // These ratios come from long runs of another implementation, with other requests.
        for (alpha, sieve, s3_fifo) in
            [(0.8, 0.8341, 0.8336), (1.0, 0.5863, 0.5880), (1.2, 0.3043, 0.3086)]
        {
            let popularity = zipf(100_000, alpha);
            let requests = requests(&popularity, 250_000, 1);
            for (policy, wanted) in [(PolicyKind::Sieve, sieve), (PolicyKind::S3Fifo, s3_fifo)] {
                let mut cache = Counting::new(policy, 100, popularity.len());
                let seen = cache.miss_ratio(&requests, 50_000);
                let text = format!(
                    "alpha {alpha}, 100 of 100,000 objects: the miss ratio of {policy:?} is {seen:.4}; expected about {wanted}"
                );
                t.check((seen - wanted).abs() < 0.01, text);
            }
        }
    });
}
