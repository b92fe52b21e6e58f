//! Stage 2: tests the partitioner and the queue across several calls.

use super::{batching, leaves, push};
use dist_message_log::{Partitioner, Queue, murmur2, partition_of};
use sim::Test;

/// Checks that no key moves while a record is unacknowledged, whatever was routed before and
/// however often the topic grows.
pub fn no_key_moves_early(t: &mut Test) {
    let keys: Vec<String> = (0..24).map(|n| format!("lamp-{n}")).collect();
    for (first, old) in keys.iter().flat_map(|first| [(first, 2), (first, 3)]) {
        let mut partitioner = Partitioner { partitions: 1, announced: old, unacknowledged: 0 };
        partitioner.route(first.as_bytes());
        partitioner.unacknowledged = 1;
        for announced in [old, old + 1, old * 2] {
            partitioner.announced = announced;
            for key in &keys {
                let [from, to] = [old, announced].map(|n| partition_of(murmur2(key.as_bytes()), n));
                let seen = partitioner.route(key.as_bytes());
                // A key that keeps its partition may wait too, while the topic grows.
                let right = seen.map_or(announced > old, |seen| seen == from && seen == to);
                let text = format!(
                    "{first} was routed with {old} partitions and is unacknowledged. Now {announced} are announced, and \
                     other keys were routed since. {key} had partition {from} and will have {to}, but got {seen:?}"
                );
                t.check(right, text);
            }
        }
    }
}

/// Checks that the linger time starts with a batch's first record, and that records join the newest
/// batch until it's sent.
pub fn the_first_record_sets_the_time(t: &mut Test) {
    let (three, mut queue) = (batching(3, 2), Queue::default());
    push(&mut queue, &three, 0, 1);
    push(&mut queue, &three, 15, 2);
    let text = "record 1 has waited for 20 ms, and record 2 for 5 ms";
    t.check_eq(leaves(&mut queue, &three, 20), Some(vec![1, 2]), text);
    push(&mut queue, &three, 21, 3);
    let failed = queue.take(0).expect("the first batch is in flight");
    queue.retry(failed);
    push(&mut queue, &three, 60, 4);
    t.check_eq(leaves(&mut queue, &three, 60), Some(vec![1, 2]), "the first batch failed");
    let text = "record 3 was due but not yet sent when record 4 arrived";
    t.check_eq(leaves(&mut queue, &three, 60), Some(vec![3, 4]), text);
    for n in 5..=7 {
        push(&mut queue, &three, 60, n);
    }
    let text = "only two batches may be in flight, and two already are";
    t.check_eq(leaves(&mut queue, &three, 100), None, text);
    queue.take(1);
    t.check_eq(
        leaves(&mut queue, &three, 100),
        Some(vec![5, 6, 7]),
        "the second batch got its response",
    );
    let numbers: Vec<u64> = queue.in_flight.iter().map(|batch| batch.number).collect();
    t.check_eq(numbers, vec![0, 2], "the numbers of the first and third batches");
}

/// Checks that batches keep their order even if some have failed more often than others.
pub fn attempts_do_not_change_the_order(t: &mut Test) {
    for often in 0..3 {
        let (one, mut queue) = (batching(1, 3), Queue::default());
        for n in 0..3 {
            push(&mut queue, &one, 0, n);
            leaves(&mut queue, &one, 0);
        }
        for (number, again) in [(often, true), (often, true), (2, false), (0, false), (1, false)] {
            let failed = queue.take(number).expect("three batches are in flight");
            queue.retry(failed);
            if again {
                leaves(&mut queue, &one, 0);
            }
        }
        let left: Vec<u64> = (0..3).filter_map(|_| leaves(&mut queue, &one, 0)).flatten().collect();
        t.check_eq(left, vec![0, 1, 2], format!("all batches failed, batch {often} three times"));
    }
}
