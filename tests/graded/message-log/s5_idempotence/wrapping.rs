//! Stage 5: tests sequence numbers that wrap around, and multiple producers and producer epochs.

use super::{ID, leaves, queue_of, stamp};
use dist_message_log::{
    Offset, ProducerEpoch, ProducerId, Producers, Sequence, Stamp, Verdict, WINDOW,
};
use sim::Test;
use std::cmp::Ordering;

/// How many sequence numbers there are.
const ALL: u64 = 1 << 31;

/// Has a producer use every sequence number and wrap around. After each batch, delivers every batch
/// that's less than half of the range away.
pub fn early_and_late_across_the_wrap(t: &mut Test) {
    // The numbers wrap either inside a batch or between two.
    for short in [7, 8] {
        all_arrive(
            t,
            [ALL / 2 - 16, 4, 4, 4, 4, ALL / 4, ALL / 4 - short].into_iter().chain([2; 10]),
        );
    }
}

fn all_arrive(t: &mut Test, sizes: impl Iterator<Item = u64>) {
    // The offset and the number of records of each batch.
    let mut batches: Vec<(u64, u32)> = Vec::new();
    let mut end = 0;
    for records in sizes {
        batches.push((end, records as u32));
        end += records;
    }
    let numbered = |offset: u64| stamp(0, (offset % ALL) as u32);
    let mut table = Producers::default();
    for (next, (next_offset, records)) in batches.iter().enumerate() {
        let near =
            batches.iter().enumerate().filter(|(_, b)| b.0.abs_diff(*next_offset) < ALL / 2 - 8);
        for (n, (offset, records)) in near {
            let seen = table.check(numbered(*offset), *records);
            let wanted = match n.cmp(&next) {
                Ordering::Less => Verdict::Duplicate(Some(Offset(*offset))),
                Ordering::Equal => Verdict::New,
                Ordering::Greater => Verdict::OutOfOrder,
            };
            // The offset of an earlier batch may be forgotten.
            if n + WINDOW >= next || seen != Verdict::Duplicate(None) {
                let (due, came) = (next_offset % ALL, offset % ALL);
                t.check_eq(
                    seen,
                    wanted,
                    format!("number {due} is next, and a batch starts at {came}"),
                );
            }
        }
        table.record(numbered(*next_offset), *records, Offset(*next_offset));
    }
}

/// Checks that each producer, and each epoch of a producer, has its own sequence numbers.
pub fn each_run_has_its_own_numbers(t: &mut Test) {
    let other = |epoch, sequence| Stamp { id: ProducerId(8), ..stamp(epoch, sequence) };
    let mut table = Producers::default();
    for n in 0..3 {
        table.record(stamp(0, n), 1, Offset(u64::from(n)));
    }
    let text = "a producer's first batch is from its epoch 4";
    t.check_eq(table.check(other(4, 0), 1), Verdict::New, text);
    for n in 0..=WINDOW as u32 {
        table.record(other(4, n), 1, Offset(3 + u64::from(n)));
    }
    let text = "another producer has written six batches in a later epoch";
    t.check_eq(table.check(stamp(0, 3), 1), Verdict::New, text);
    t.check_eq(table.check(stamp(0, 1), 1), Verdict::Duplicate(Some(Offset(1))), text);
    let text = "epoch 0 wrote numbers 0 to 2, and epoch 3 has written nothing";
    t.check_eq(table.check(stamp(3, 3), 1), Verdict::OutOfOrder, text);
    t.check_eq(table.check(stamp(3, 0), 1), Verdict::New, text);
    table.record(stamp(3, 0), 1, Offset(20));
    let cases = [
        (stamp(3, 0), Verdict::Duplicate(Some(Offset(20)))),
        (stamp(3, 1), Verdict::New),
        (stamp(3, 2), Verdict::OutOfOrder),
        (stamp(2, 0), Verdict::Fenced),
        (stamp(0, 1), Verdict::Fenced),
    ];
    for (stamp, wanted) in cases {
        let text = format!("epoch 0 wrote numbers 0 to 2, and epoch 3 wrote number 0: {stamp:?}");
        t.check_eq(table.check(stamp, 1), wanted, text);
    }
}

/// Checks that a producer's sequence numbers wrap around without a change of epoch.
pub fn a_producer_goes_round(t: &mut Test) {
    let (max, mut queue) = (Sequence::MAX.0, queue_of(&[3, 1]));
    (queue.producer, queue.next_sequence) = (Some((ID, ProducerEpoch(4))), Sequence(max - 1));
    let left: Vec<_> = std::iter::from_fn(|| leaves(&mut queue)).collect();
    let wanted = vec![(0, Some(stamp(4, max - 1))), (1, Some(stamp(4, 1)))];
    t.check_eq(
        left,
        wanted,
        "epoch 4 sends batches of 3 records and 1 record, starting at MAX - 1 (batch, stamp)",
    );
}
