//! Stage 5: each record is in the log once, however often its batch arrives.

mod wrapping;

use crate::support::brokers::{elect, start};
use crate::support::*;
use dist_message_log::{
    Acks, Batching, Cast, CastConfig, Msg, Offset, Op, Outgoing, ProducerConfig, ProducerEpoch,
    ProducerId, Producers, Queue, Record, Refusal, Reply, Ret, Sequence, Settled, Stamp, Timer,
    Verdict, WINDOW,
};
use node::{LocalTime, OpId};
use sim::explore::{Budget, Scope};
use sim::{Ask, FaultKind, Faults, Scenario, Script, Test, grade, ms};

const ID: ProducerId = ProducerId(7);
const ONE: Batching = Batching { records: 1, linger: ms(0), in_flight: 5 };
const TWO: Batching = Batching { records: 2, linger: ms(5), in_flight: 5 };

fn stamp(epoch: u16, sequence: u32) -> Stamp {
    Stamp { id: ID, epoch: ProducerEpoch(epoch), sequence: Sequence(sequence) }
}

#[test]
fn sequence_numbers_wrap_around() {
    grade("E-I4 Dense", |t| {
        let max = Sequence::MAX.0;
        let table = [
            (0, 0, 0),
            (0, 1, 1),
            (5, 3, 8),
            (max - 1, 1, max),
            (max, 1, 0),
            (max - 1, 5, 3),
            (max, max, max - 1),
        ];
        for (from, records, wanted) in table {
            let text = format!("sequence number {from} plus {records} records");
            t.check_eq(Sequence(from).plus(records), Sequence(wanted), text);
        }
    });
}

/// Handles a batch like a broker: appends it if it's new, and returns the verdict.
fn arrives(table: &mut Producers, log: &mut Vec<u32>, stamp: Stamp, records: u32) -> Verdict {
    let verdict = table.check(stamp, records);
    if verdict == Verdict::New {
        table.record(stamp, records, Offset(log.len() as u64));
        log.extend((0..records).map(|n| stamp.sequence.plus(n).0));
    }
    verdict
}

#[test]
fn new_duplicate_or_out_of_order() {
    grade("E-I5 OnceAppend", |t| {
        let order = "a series of new batches, duplicates, gaps and epoch changes";
        let (mut table, mut log) = (Producers::default(), Vec::new());
        let steps = [
            (stamp(0, 3), 1, Verdict::OutOfOrder),
            (stamp(0, 0), 2, Verdict::New),
            (stamp(0, 0), 2, Verdict::Duplicate(Some(Offset(0)))),
            (stamp(0, 3), 1, Verdict::OutOfOrder),
            (stamp(0, 2), 3, Verdict::New),
            (stamp(0, 0), 2, Verdict::Duplicate(Some(Offset(0)))),
            (stamp(0, 2), 3, Verdict::Duplicate(Some(Offset(2)))),
            (stamp(1, 5), 1, Verdict::OutOfOrder),
            (stamp(1, 0), 1, Verdict::New),
            (stamp(0, 5), 1, Verdict::Fenced),
            (stamp(0, 0), 2, Verdict::Fenced),
            (stamp(1, 0), 1, Verdict::Duplicate(Some(Offset(5)))),
        ];
        for (n, (stamp, records, wanted)) in steps.into_iter().enumerate() {
            let text = format!("{order}: step {n}, {stamp:?} with {records} records");
            t.check_eq(arrives(&mut table, &mut log, stamp, records), wanted, text);
        }
        every_order_of_four_batches(t, 0);
        every_order_of_four_batches(t, Sequence::MAX.0 - 4);
        wrapping::early_and_late_across_the_wrap(t);
    });
}

/// Delivers four batches of two records in every order, repeating until they're all in the log.
fn every_order_of_four_batches(t: &mut Test, from: u32) {
    for code in 0..256 {
        let (mut table, mut log) = (Producers::default(), Vec::new());
        if from > 0 {
            // Everything before was appended long ago.
            table.record(stamp(0, from - 1), 1, Offset(0));
        }
        let first = Sequence(from);
        let order: Vec<u32> = (0..4).map(|n| code >> (2 * n) & 3).collect();
        for n in order.iter().cycle().take(16).chain(&[0, 1, 2, 3]) {
            arrives(&mut table, &mut log, stamp(0, first.plus(2 * n).0), 2);
        }
        let wanted: Vec<u32> = (0..8).map(|n| first.plus(n).0).collect();
        let text = format!(
            "two-record batches, numbered from {from}, keep arriving in the order {order:?}"
        );
        t.check_eq(log, wanted, text);
    }
}

#[test]
fn the_broker_remembers_the_last_batches() {
    grade("E-I5 OnceAppend", |t| {
        let mut table = Producers::default();
        let batches = WINDOW as u32 + 3;
        for n in 0..batches {
            table.record(stamp(0, 2 * n), 2, Offset(100 + 2 * u64::from(n)));
        }
        for n in 0..batches {
            let verdict = table.check(stamp(0, 2 * n), 2);
            let known = Verdict::Duplicate(Some(Offset(100 + 2 * u64::from(n))));
            // The offset of an earlier batch may be forgotten.
            let forgotten = n + (WINDOW as u32) < batches && verdict == Verdict::Duplicate(None);
            let text = format!(
                "batch {n} of {batches} arrived again and should be a Duplicate with its offset, but is {verdict:?}"
            );
            t.check(verdict == known || forgotten, text);
        }
        table.record(stamp(1, 0), 2, Offset(200));
        let text = "the second batch of a later epoch arrives";
        t.check_eq(table.check(stamp(1, 2), 2), Verdict::New, text);
        wrapping::each_run_has_its_own_numbers(t);
    });
}

/// Returns an idempotent producer's queue with batches of these sizes.
fn queue_of(sizes: &[u64]) -> Queue {
    let mut queue = Queue { producer: Some((ID, ProducerEpoch(0))), ..Queue::default() };
    let mut n = 0;
    for (size, number) in sizes.iter().zip(0..) {
        let records = (0..*size).map(|_| {
            n += 1;
            (OpId::external(n), Record::of(&format!("order {n}")))
        });
        queue.waiting.push_back(Outgoing {
            number,
            records: records.collect(),
            opened_at: LocalTime::from_micros(0),
            attempts: 0,
            stamp: None,
        });
    }
    queue
}

/// Sends the next batch, if there is one, and returns its number and stamp.
fn leaves(queue: &mut Queue) -> Option<(u64, Option<Stamp>)> {
    let now = LocalTime::from_micros(1_000_000);
    let mut batch = queue.next(&ONE, now)?;
    queue.stamp(&mut batch);
    let left = (batch.number, batch.stamp);
    queue.left(batch);
    Some(left)
}

#[test]
fn a_batch_keeps_its_sequence_number() {
    grade("E-I4 Dense", |t| {
        let mut queue = queue_of(&[2, 3, 1]);
        let wanted = [(0, Some(stamp(0, 0))), (1, Some(stamp(0, 2))), (2, Some(stamp(0, 5)))];
        let left: Vec<_> = std::iter::from_fn(|| leaves(&mut queue)).collect();
        t.check_eq(left, wanted.to_vec(), "three batches of 2, 3 and 1 records (batch, stamp)");
        for number in [2, 0, 1] {
            let failed = queue.take(number).expect("the batch is in flight");
            queue.retry(failed);
        }
        let again: Vec<_> = std::iter::from_fn(|| leaves(&mut queue)).collect();
        t.check_eq(again, wanted.to_vec(), "the retries after all three failed (batch, stamp)");
        wrapping::a_producer_goes_round(t);
    });
}

#[test]
fn what_a_response_means_for_a_batch() {
    grade("E-I5 OnceAppend", |t| {
        let passing = [
            Refusal::NotLeader { leader: None },
            Refusal::NotEnoughReplicas,
            Refusal::OutOfOrderSequence,
            Refusal::Offline,
            Refusal::NotLeader { leader: Some(S2) },
            Refusal::OffsetNotAvailable,
            Refusal::OffsetOutOfRange { start: Offset(3) },
        ];
        for refusal in passing {
            let mut queue = queue_of(&[1, 1, 1]);
            let first: Vec<_> = std::iter::from_fn(|| leaves(&mut queue)).collect();
            let second = queue.take(1).expect("the batch is in flight");
            queue.settle(second, Reply::Refused(refusal));
            let third = queue.take(2).expect("the batch is in flight");
            let settled =
                queue.settle(Outgoing { attempts: 1_000, ..third }, Reply::Refused(refusal));
            t.check_eq(
                settled,
                Settled::Again,
                format!("attempt 1,000 is rejected with {refusal:?}"),
            );
            let again: Vec<_> = std::iter::from_fn(|| leaves(&mut queue)).collect();
            let text = format!("the second and third batches are rejected with {refusal:?}");
            t.check_eq(again, first[1..].to_vec(), text);
        }
        let mut queue = queue_of(&[1]);
        leaves(&mut queue);
        let batch = queue.take(0).expect("the batch is in flight");
        let stored = queue.settle(batch.clone(), Reply::Produced { base_offset: None });
        let text = "the broker already had the batch and responds without an offset";
        t.check_eq(stored, Settled::Stored(batch.clone(), None), text);
        let fenced = Refusal::ProducerFenced;
        let refused = queue.settle(batch.clone(), Reply::Refused(fenced));
        t.check_eq(
            refused,
            Settled::Refused(batch, fenced),
            "the producer has written in a later epoch",
        );
        t.check_eq(leaves(&mut queue), None, "a stored or fenced batch should not be sent again");
    });
}

/// An idempotent producer and one broker.
fn idempotent(batching: Batching) -> Scenario<Cast> {
    producing(5, 1, batching).configured(|_, cfg| {
        if let CastConfig::Producer(cfg) = cfg {
            cfg.idempotent = Some(ID);
        }
    })
}

fn send(n: u64) -> Op {
    Op::Send(Record::of(&format!("order {n}")))
}

/// Waits for the producer, and then expects the log to have the records `0..records`, once each and
/// in order.
fn all_are_there(w: &mut Script<Cast>, records: u64, what: &str) {
    w.run_for(ms(400));
    let wanted: Vec<String> = (0..records).map(|n| format!("order {n}")).collect();
    w.expect_eq(values(w, S1), wanted, what);
}

#[test]
fn an_idempotent_producer() {
    grade("E-I5 OnceAppend", |t| {
        t.script(&idempotent(ONE), Dense, |w| {
            for n in 0..7 {
                w.op(PRODUCER, send(n));
                w.run_for(ms(10));
            }
            all_are_there(w, 7, "seven records, with no faults");
        });
    });
}

#[test]
fn batches_of_several_records() {
    grade("E-I4 Dense", |t| {
        t.script(&idempotent(TWO), Dense, |w| {
            for n in 0..6 {
                w.op(PRODUCER, send(n));
            }
            all_are_there(w, 6, "three batches of two records, with no faults");
        });
    });
}

#[test]
fn a_lost_response_doesnt_duplicate_a_record() {
    grade("E-I5 OnceAppend", |t| {
        for restarts in [false, true] {
            t.script(&idempotent(ONE), Dense, |w| {
                w.drop_next(S1, PRODUCER, 1);
                let id = w.op(PRODUCER, send(0));
                w.run_for(ms(20));
                if restarts {
                    w.crash(S1);
                    w.restart(S1);
                }
                let what = "the response was lost, and the producer retried the batch";
                all_are_there(w, 1, what);
                let offset = Some(Offset(0));
                w.expect_eq(w.answer(id).cloned(), Some(Ret::Sent { partition: 0, offset }), what);
            });
        }
    });
}

#[test]
fn the_first_of_two_batches_is_lost() {
    grade("E-I4 Dense", |t| {
        t.script(&idempotent(ONE), Dense, |w| {
            w.op(PRODUCER, send(0));
            w.run_for(ms(10));
            w.drop_next(PRODUCER, S1, 1);
            w.op(PRODUCER, send(1));
            w.op(PRODUCER, send(2));
            all_are_there(w, 3, "the first of two batches was lost on its way");
        });
    });
}

#[test]
fn a_gap_doesnt_restart_the_numbering() {
    grade("E-I5 OnceAppend", |t| {
        t.script(&idempotent(ONE), Dense, |w| {
            w.hold(PRODUCER, S1);
            w.op(PRODUCER, send(0));
            w.op(PRODUCER, send(1));
            w.run_for(ms(1));
            let second = |m: &Msg| format!("{m:?}").contains("order 1");
            w.deliver(PRODUCER, S1, second);
            w.run_for(ms(5));
            w.release(PRODUCER, S1);
            w.op(PRODUCER, send(2));
            all_are_there(w, 3, "the first batch was late, and the second was rejected");
        });
    });
}

#[test]
fn a_new_leader_knows_the_producers() {
    grade("E-I5 OnceAppend", |t| {
        let all = [S1, S2, S3];
        let cfg = ProducerConfig {
            brokers: vec![all.to_vec()],
            partitions: 1,
            acks: Acks::All,
            batching: ONE,
            retry_after: ms(50),
            idempotent: Some(ID),
        };
        let scene =
            brokers(5, 2, &all).node(PRODUCER, "producer", "producer", CastConfig::Producer(cfg));
        t.script(&scene, Dense, |w| {
            start(w);
            w.cut_link(S1, PRODUCER);
            let id = w.op(PRODUCER, send(0));
            w.run_for(ms(20));
            elect(w, S2);
            w.run_for(ms(400));
            let what = "the first leader's response was lost, and the retry went to the new leader";
            w.expect_eq(values(w, S2), vec!["order 0".to_string()], what);
            let offset = Some(Offset(0));
            w.expect_eq(w.answer(id).cloned(), Some(Ret::Sent { partition: 0, offset }), what);
        });
    });
}

#[test]
fn every_order_of_two_batches() {
    grade("E-I5 OnceAppend", |t| {
        let scope = Scope::new()
            .client([(PRODUCER, send(0))])
            .client([(PRODUCER, send(1))])
            .budget(Budget { duplicates: 1, fires: 1, ..Budget::default() })
            .only_timers(|_, timer| matches!(timer, Timer::NoAnswer(_)));
        t.explore(&idempotent(ONE), Dense, &scope);
    });
}

#[test]
fn many_retries_over_a_bad_network() {
    grade("E-I5 OnceAppend", |t| {
        let mut faults = Faults::network();
        faults.crash = 0.03;
        let scene = idempotent(TWO)
            .client("program", |turn| {
                let after = ms(turn.draw.below(10));
                Some(Ask { node: PRODUCER, op: send(turn.nth), after })
            })
            .with_faults(faults.only(FaultKind::Crash, &[S1]))
            .patience(ms(12))
            .may_stay_unanswered()
            .lasting(ms(1_500), ms(1_000));
        t.swarm(&scene, (Dense, SendOrder::default()));
    });
}
