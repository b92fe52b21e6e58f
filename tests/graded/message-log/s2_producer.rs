//! Stage 2: the producer. Tests which partition a record goes to, and the order in which batches
//! are sent.

mod decisions;

use crate::support::*;
use dist_message_log::{
    Batching, CastConfig, Op, Outgoing, Partitioner, Queue, Record, Ret, murmur2, partition_of,
};
use node::{LocalTime, OpId};
use sim::{Ask, FaultKind, Faults, Test, grade, ms};
use std::time::Duration;

const LINGER: Duration = ms(20);

fn at(millis: u64) -> LocalTime {
    LocalTime::from_micros(millis * 1_000)
}
fn batching(records: usize, in_flight: usize) -> Batching {
    Batching { records, linger: LINGER, in_flight }
}
fn send(value: &str) -> Op {
    Op::Send(Record::of(value))
}

#[test]
fn every_hash_has_a_partition() {
    grade("E-I9 Partitioner", |t| {
        let spread = (0..1_000i32).map(|n| n.wrapping_mul(0x1e3f_29a7));
        for hash in [i32::MIN, i32::MIN + 1, -1, 0, 1, i32::MAX].into_iter().chain(spread) {
            for partitions in 1..=12 {
                let without_sign = i64::from(hash).rem_euclid(1 << 31);
                let wanted = (without_sign % i64::from(partitions)) as u32;
                let text = format!("the partition for hash {hash} with {partitions} partitions");
                t.check_eq(partition_of(hash, partitions), wanted, text);
            }
        }
    });
}

#[test]
fn murmur2_as_kafka_computes_it() {
    grade("E-I9 Partitioner", |t| {
        let table = [
            ("21", -973_932_308),
            ("foobar", -790_332_482),
            ("a-little-bit-long-string", -985_981_536),
            ("a-little-bit-longer-string", -1_486_304_829),
            ("lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8", -58_897_971),
            ("abc", 479_470_107),
            ("", 275_646_681),
            // These keys have a single trailing byte, or bytes above 127.
            ("a", -1_563_381_124),
            ("order", 1_818_166_172),
            ("café", -1_358_007_374),
            ("Zoë", -1_306_457_314),
            ("é", 186_971_271),
            ("größer€", 1_023_699_723),
        ];
        for (key, hash) in table {
            t.check_eq(murmur2(key.as_bytes()), hash, format!("the hash of {key:?}"));
        }
    });
}

/// Adds record `n` to the queue at the time `now`.
fn push(queue: &mut Queue, batching: &Batching, now: u64, n: u64) {
    queue.push(batching, at(now), OpId::external(n), Record::of(&format!("order {n}")));
}

/// The numbers of the records in a batch.
fn numbers(batch: &Outgoing) -> Vec<u64> {
    batch.records.iter().map(|(id, _)| id.number()).collect()
}

/// Sends the next batch, if one is ready, and returns its records' numbers.
fn leaves(queue: &mut Queue, batching: &Batching, now: u64) -> Option<Vec<u64>> {
    let batch = queue.next(batching, at(now))?;
    let sent = numbers(&batch);
    queue.left(batch);
    Some(sent)
}

#[test]
fn records_share_a_batch() {
    grade("E-I11 SendOrder", |t| {
        let three = batching(3, 5);
        let mut queue = Queue::default();
        for n in 1..=4 {
            push(&mut queue, &three, 0, n);
        }
        t.check_eq(
            leaves(&mut queue, &three, 0),
            Some(vec![1, 2, 3]),
            "four records are waiting, and a batch holds three",
        );
        t.check_eq(leaves(&mut queue, &three, 20), Some(vec![4]), "record 4 has waited for 20 ms");
        // The batch with record 4 fails and is requeued. A broker may already have it, so it
        // mustn't grow.
        let failed = queue.take(1).expect("the second batch is in flight");
        queue.retry(failed);
        push(&mut queue, &three, 21, 5);
        t.check_eq(
            leaves(&mut queue, &three, 21),
            Some(vec![4]),
            "the batch with record 4 is retried, and record 5 arrived in the meantime",
        );
        t.check_eq(leaves(&mut queue, &three, 41), Some(vec![5]), "record 5 has waited for 20 ms");
    });
}

#[test]
fn a_batch_is_sent_on_time() {
    grade("E-I12 Progress", |t| {
        let two = batching(2, 1);
        let mut queue = Queue::default();
        t.check_eq(leaves(&mut queue, &two, 0), None, "the queue is empty");
        push(&mut queue, &two, 100, 1);
        t.check_eq(
            leaves(&mut queue, &two, 119),
            None,
            "the batch has 1 of 2 records and has waited 19 of 20 ms",
        );
        push(&mut queue, &two, 119, 2);
        t.check_eq(leaves(&mut queue, &two, 119), Some(vec![1, 2]), "the batch is full");
        push(&mut queue, &two, 119, 3);
        let text = "only one batch may be in flight, and one already is";
        t.check_eq(leaves(&mut queue, &two, 200), None, text);
        let failed = queue.take(0).expect("the first batch is in flight");
        queue.retry(failed);
        t.check_eq(
            leaves(&mut queue, &two, 200),
            Some(vec![1, 2]),
            "the failed batch should be sent next",
        );
        queue.take(0);
        t.check_eq(
            leaves(&mut queue, &two, 200),
            Some(vec![3]),
            "record 3 has waited for more than 20 ms",
        );
        decisions::the_first_record_sets_the_time(t);
    });
}

#[test]
fn batches_that_fail_in_any_order_are_retried_in_the_right_order() {
    grade("E-I11 SendOrder", |t| {
        let one = batching(1, 3);
        for order in [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]] {
            let mut queue = Queue::default();
            for n in 0..4 {
                push(&mut queue, &one, 0, n);
            }
            while leaves(&mut queue, &one, 0).is_some() {}
            for number in order {
                let failed = queue.take(number).expect("three batches are in flight");
                queue.retry(failed);
            }
            let again: Vec<u64> =
                (0..3).filter_map(|_| leaves(&mut queue, &one, 0)).flatten().collect();
            let text = format!("the retries after batches failed in the order {order:?}");
            t.check_eq(again, vec![0, 1, 2], text);
        }
        decisions::attempts_do_not_change_the_order(t);
    });
}

#[test]
fn one_producer_and_one_broker() {
    grade("E-I11 SendOrder", |t| {
        t.script(&producing(2, 2, batching(3, 1)), SendOrder::default(), |w| {
            for n in 0..10 {
                let record = Record::keyed(&format!("lamp-{}", n % 2 + 1), &format!("order {n}"));
                let id = w.op(PRODUCER, Op::Send(record));
                w.run_for(ms(30));
                let sent = matches!(w.answer(id), Some(Ret::Sent { .. }));
                w.expect(
                    sent,
                    format!("record {n} was sent 30 ms ago, so it should be in the log"),
                );
            }
            let all = values(w, S1).len() + values(w, S2).len();
            w.expect_eq(all, 10, "the number of records in both partitions together");
        });
    });
}

#[test]
fn a_retried_batch_keeps_its_place() {
    grade("E-I11 SendOrder", |t| {
        t.script(&producing(2, 1, batching(1, 1)), SendOrder::default(), |w| {
            w.drop_next(PRODUCER, S1, 1);
            for n in 1..=3 {
                w.op(PRODUCER, send(&format!("order {n}")));
            }
            w.run_for(ms(300));
            let text = "the first request was lost, and two more batches were waiting";
            w.expect_eq(
                values(w, S1),
                ["order 1", "order 2", "order 3"].map(String::from).to_vec(),
                text,
            );
        });
    });
}

#[test]
fn a_topic_grows_while_a_producer_is_sending() {
    grade("E-I11 SendOrder", |t| {
        // `pay` moves from partition 1 to partition 2 when there are three.
        let scene = producing(2, 3, batching(1, 5)).configured(|_, cfg| {
            if let CastConfig::Producer(cfg) = cfg {
                cfg.partitions = 2;
                cfg.retry_after = ms(500);
            }
        });
        t.script(&scene, (), |w| {
            w.delay(PRODUCER, S2, ms(50));
            w.op(PRODUCER, Op::Send(Record::keyed("pay", "order 1")));
            w.op(PRODUCER, Op::Grow(3));
            let second = w.op(PRODUCER, Op::Send(Record::keyed("pay", "order 2")));
            w.run_for(ms(40));
            let early = values(w, S3);
            let text = "order 1 is still on its way to partition 1, so order 2 should wait";
            w.expect_eq(early, Vec::new(), text);
            w.run_for(ms(100));
            let sent = matches!(w.answer(second), Some(Ret::Sent { partition: 2, .. }));
            w.expect(sent, "order 1 is in the log, so order 2 should be sent to partition 2");
        });
        unacknowledged_records_hold_a_key(t);
        decisions::no_key_moves_early(t);
    });
}

/// Tests the partitioner directly, without a producer.
fn unacknowledged_records_hold_a_key(t: &mut Test) {
    let start = |unacknowledged| Partitioner { partitions: 2, announced: 3, unacknowledged };
    let (moves, stays) = (b"pay", b"order-1");
    let hashes = (murmur2(moves), murmur2(stays));
    let places = |hash| (partition_of(hash, 2), partition_of(hash, 3));
    t.check_eq(
        places(hashes.0),
        (1, 2),
        "the partition of the key `pay` (with 2 partitions, with 3 partitions)",
    );
    let text = "a record is unacknowledged, and `pay` is moving to another partition";
    t.check_eq(start(1).route(moves), None, text);
    t.check_eq(start(0).route(moves), Some(2), "all records are acknowledged");
    let mut grown = start(0);
    let wanted = Some(places(hashes.1).1);
    t.check_eq(
        grown.route(stays),
        wanted,
        "all records are acknowledged, and there are three partitions",
    );
}

#[test]
fn many_records_over_a_bad_network() {
    grade("E-I11 SendOrder", |t| {
        let mut faults = Faults::network();
        faults.crash = 0.02;
        let scene = producing(2, 1, batching(3, 1))
            .client("program", |turn| {
                let op = send(&format!("order {}", turn.nth));
                Some(Ask { node: PRODUCER, op, after: ms(turn.draw.below(12)) })
            })
            .with_faults(faults.only(FaultKind::Crash, &[S1]))
            .patience(ms(5))
            .may_stay_unanswered()
            .fifo()
            .lasting(ms(1_500), ms(1_000));
        t.swarm(&scene, SendOrder::default());
    });
}
