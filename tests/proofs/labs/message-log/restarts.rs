//! Brokers, a controller and a producer that crash, stop in an orderly way, or lose a disk.

use crate::support::brokers::*;
use crate::support::*;
use dist_message_log::{
    Acks, Batch, Batching, Bytes, Cast, CastConfig, Flush, LeaderEpoch, Msg, Offset, Op, Partition,
    Producer, ProducerConfig, ProducerId, Record, ReplicaConfig, Reply, Request, Timer,
};
use node::driver::{self, Effect, Files, Input, Moment, Output};
use node::{Addr, LocalTime, OpId, WallTime};
use sim::explore::{Budget, Scope};
use sim::{Kept, Scenario, Script, grade, ms};

const ALL: [Addr; 3] = [S1, S2, S3];

fn always() -> (Committed, LogMatching) {
    Default::default()
}

/// Brokers that lose their last records when they crash.
fn unsynced(all: &[Addr]) -> Scenario<Cast> {
    brokers(4, 2, all).configured(|_, cfg| {
        if let CastConfig::Replica(cfg) = cfg {
            cfg.log.flush = Flush::Written;
        }
    })
}

/// S1 is away for a session, so that any other candidate is elected. Then it returns.
fn the_payment_survives_a_pause_of_s1(w: &mut Script<Cast>) {
    w.pause(S1);
    expire(w, S1);
    w.heal();
    if w.view(S2).is_none() {
        w.restart(S2);
    }
    w.run_for(ms(20));
    w.resume(S1);
    w.run_for(ms(100));
    w.expect_eq(values(w, S1), vec!["pay 4711".to_owned()], "S1 never crashed. Its log");
}

#[test]
fn an_orderly_stop_erases_no_crash() {
    grade("E-I1 CommittedDurable", |t| {
        t.script(&unsynced(&ALL), always(), |w| {
            start(w);
            cut(w, S1, S3);
            drop_out(w, S3);
            store(w, S1, "pay 4711");
            // S2 loses its power. It starts, cannot report that, and is stopped in an orderly way.
            lose(w, S2);
            w.cut_link(S2, CONTROLLER);
            w.restart(S2);
            w.op(S2, Op::Stop);
            w.crash(S2);
            the_payment_survives_a_pause_of_s1(w);
        });
    });
}

#[test]
fn a_crash_counts_by_the_flush_of_the_run_that_crashed() {
    let mut disk = Files::default();
    let mut starts_clean = |flush| {
        let mut cfg = ReplicaConfig::of_stage(4, Some(CONTROLLER));
        cfg.log.flush = flush;
        let (mut broker, effects) = files::start_and_effects(S1, &cfg, &mut disk);
        let partition = Partition::new(ALL.to_vec(), 2, LeaderEpoch(0));
        let answer = Msg::Registered { life: broker.life(), partition };
        files::receives((S1, &mut broker), &cfg, &mut disk, CONTROLLER, answer);
        let is_clean =
            |it: &_| matches!(it, Effect::Send { msg: Msg::Register { clean: true, .. }, .. });
        effects.iter().any(is_clean)
    };
    assert!(!starts_clean(Flush::Written), "the disk is new");
    assert!(!starts_clean(Flush::Synced), "the last run did not sync");
    assert!(starts_clean(Flush::Written), "the last run synced");
    assert!(!starts_clean(Flush::Written), "the last run did not sync");
}

#[test]
fn a_broker_with_an_empty_disk_catches_up_and_does_not_lead() {
    grade("E-I1 CommittedDurable", |t| {
        for clock_step in [0, -60_000_000] {
            t.script(&lively(4, 2, &ALL), always(), |w| {
                start(w);
                store(w, S1, "pay 4711");
                w.step_wall(S1, clock_step);
                w.crash(S1);
                w.restart_with_amnesia(S1);
                w.run_for(ms(100));
                for broker in ALL {
                    let text = format!("only S1 has lost its disk. The log of {broker}");
                    w.expect_eq(values(w, broker), vec!["pay 4711".to_owned()], text);
                }
            });
        }
    });
}

#[test]
fn a_fetch_from_before_a_crash_readmits_no_follower() {
    grade("E-I1 CommittedDurable", |t| {
        t.script(&unsynced(&[S1, S2]), always(), |w| {
            start(w);
            store(w, S1, "pay 4711");
            // S2 reports its crash, and its new fetches are lost. No message is late.
            w.crash(S2);
            w.cut_link(S2, S1);
            w.restart(S2);
            w.run_for(ms(65));
            the_payment_survives_a_pause_of_s1(w);
        });
    });
}

#[test]
fn a_fetch_from_before_a_crash_commits_nothing() {
    grade("E-I1 CommittedDurable", |t| {
        let from = |offset| move |m: &Msg| matches!(m, Msg::Fetch(f) if f.offset == Offset(offset));
        t.script(&unsynced(&[S1, S2]), always(), |w| {
            start(w);
            w.hold(S2, S1);
            let pay = spread(w, S1, &[S2], "pay 4711");
            w.crash(S2);
            w.restart(S2);
            w.run_for(ms(5));
            // A new fetch comes first, and then the one that vouches for the lost record.
            w.cut_link(S1, S2);
            w.deliver(S2, S1, from(0));
            w.run_for(ms(5));
            w.deliver(S2, S1, from(1));
            w.run_for(ms(5));
            w.expect(!is_stored(w, pay), "S2 has lost the record, so only S1 has it");
            w.heal();
            w.release(S2, S1);
            w.run_for(DROPPED);
            w.expect(is_stored(w, pay), "S2 has fetched the record again");
        });
    });
}

#[test]
fn every_order_around_a_crash_that_loses_a_record() {
    grade("E-I1 CommittedDurable", |t| {
        // S1's session can expire at any moment.
        let scope = Scope::new()
            .client([(S1, produce("pay 4711"))])
            .budget(Budget { crashes: 1, fires: 1, duplicates: 1, ..Budget::default() })
            .only_timers(|_, timer| *timer == Timer::Session(S1));
        t.script(&unsynced(&[S1, S2]), always(), |w| {
            start(w);
            w.explore(&scope);
        });
    });
}

#[test]
fn an_answer_from_before_a_restart_truncates_nothing() {
    grade("E-I1 CommittedDurable", |t| {
        let is_answer =
            |m: &Msg| matches!(m, Msg::EpochEndOffset(a) if a.leader_epoch == LeaderEpoch(3));
        // Every append is synced, so no crash loses anything.
        t.script(&brokers(4, 2, &[S1, S2]), always(), |w| {
            start(w);
            store(w, S1, "pay 4710");
            w.hold(S1, S2);
            elect(w, S1);
            w.run_for(ms(2));
            let pay = w.op(S1, produce("pay 4711"));
            elect(w, S1);
            // S2 asks twice where epoch 1 ends. One answer arrives, and the other is late.
            w.run_for(ms(25));
            w.deliver(S1, S2, is_answer);
            let_pass(w, S1, S2, is_answer);
            w.expect(is_stored(w, pay), "both brokers have the record of epoch 2");
            w.crash(S2);
            w.restart(S2);
            w.run_for(ms(5));
            // S2 asks where epoch 2 ends, and receives the answer about epoch 1.
            w.deliver(S1, S2, is_answer);
            w.pause(S1);
            expire(w, S1);
            w.expect_eq(values(w, S2).len(), 2, "S2 leads. The number of its records");
        });
    });
}

#[test]
fn a_restarted_controller_elects_a_leader() {
    grade("E-I12 Progress", |t| {
        t.script(&brokers(4, 1, &[S1, S2]), always(), |w| {
            start(w);
            expire(w, S2);
            w.cut_link(S1, CONTROLLER);
            expire(w, S1);
            w.expect_eq(leader(w), None, "both sessions have expired");
            w.crash(CONTROLLER);
            w.restart(CONTROLLER);
            w.heal();
            w.fire(S1, &Timer::Heartbeat);
            start(w);
            store(w, S1, "pay 4711");
        });
    });
}

#[test]
fn a_producer_with_several_batches_gets_past_a_dead_broker() {
    grade("E-I12 Progress", |t| {
        let producer = CastConfig::Producer(ProducerConfig {
            brokers: vec![vec![S3, S2, S1]],
            partitions: 1,
            acks: Acks::All,
            batching: Batching { records: 1, linger: ms(0), in_flight: 3 },
            retry_after: ms(50),
            idempotent: Some(ProducerId(7)),
        });
        let scene = brokers(5, 2, &ALL).node(PRODUCER, "producer", "producer", producer);
        t.script(&scene, Dense, |w| {
            start(w);
            lose(w, S3);
            let orders = ["order 0", "order 1", "order 2"];
            for order in orders {
                w.op(PRODUCER, Op::Send(Record::of(order)));
            }
            w.run_for(ms(1_000));
            w.expect_eq(values(w, S1), orders.map(String::from).to_vec(), "the leader's log");
        });
    });
}

/// The simulator never repeats an [`OpId`], but a real process counts from 0 at each start.
#[test]
fn an_answer_to_a_producers_earlier_run_acknowledges_nothing() {
    let cfg = ProducerConfig {
        brokers: vec![vec![S1]],
        partitions: 1,
        acks: Acks::All,
        batching: Batching { records: 1, linger: ms(0), in_flight: 1 },
        retry_after: ms(50),
        idempotent: Some(ProducerId(7)),
    };
    let mut disk = Files::default();
    // A run sends one record, and receives an answer: to `late`, or else to its own request.
    let mut run = |date, late: Option<_>| {
        let wall = WallTime::from_unix_micros(date);
        let at = Moment { me: PRODUCER, now: LocalTime::from_micros(0), wall };
        let mut out = Output::default();
        let mut producer: Producer = driver::boot(at, &cfg, &mut disk, &mut out);
        let send = Input::Op(OpId::external(0), Op::Send(Record::of("pay")));
        driver::step(&mut producer, at, &cfg, &mut disk, send, &mut out);
        let Some(&Effect::Send { msg: Msg::Request(id, _), .. }) = out.effects.last() else {
            panic!("a full batch leaves at once");
        };
        let stored = Reply::Produced { base_offset: Some(Offset(0)) };
        let answer = Input::Message(S1, Msg::Reply(late.unwrap_or(id), stored));
        driver::step(&mut producer, at, &cfg, &mut disk, answer, &mut out);
        (id, out.effects.iter().any(|effect| matches!(effect, Effect::Ret { .. })))
    };
    let (first, is_acknowledged) = run(5_000_000, None);
    assert!(is_acknowledged, "the broker has answered this run");
    for date in [6_000_000, 4_000_000] {
        let (_, is_acknowledged) = run(date, Some(first));
        assert!(!is_acknowledged, "no broker has received the record of this run");
    }
}

/// S2 has crashed, and its log looks damaged. The other brokers go on without it, and it recovers
/// once an operator has deleted its files.
fn s2_waits_for_an_operator(w: &mut Script<Cast>) {
    w.restart(S2);
    let why = replica(w, S2).offline.unwrap_or_default();
    w.expect(why.contains("so can a crash"), format!("S2 should name the crash, but says {why:?}"));
    drop_out(w, S2);
    store(w, S1, "pay 4713");
    w.crash(S2);
    w.restart_with_amnesia(S2);
    agree(w, S1, S2);
}

#[test]
fn a_torn_record_that_contains_a_batch_looks_like_damage() {
    grade("E-I8 CleanRecovery", |t| {
        t.script(&unsynced(&ALL), always(), |w| {
            start(w);
            // An application stores a batch that it couldn't process, as a dead-letter queue does.
            let value = Some(Bytes::new(Batch::of(&[Record::of("pay 4711")]).bytes()));
            let batch = Batch::of(&[Record { value, ..Record::of("") }]);
            let torn = batch.bytes().len() - 1;
            w.op(S1, Op::Ask(Request::Produce { acks: Acks::All, batch }));
            w.run_for(ms(20));
            w.crash_keeping(S2, |_| Kept { whole: 0, torn });
            s2_waits_for_an_operator(w);
        });
    });
}

#[test]
fn unsynced_batches_that_reach_the_disk_out_of_order_look_like_damage() {
    grade("E-I8 CleanRecovery", |t| {
        t.script(&unsynced(&ALL), always(), |w| {
            start(w);
            store(w, S1, "pay 4711");
            store(w, S1, "pay 4712");
            w.crash_keeping(S2, |_| Kept::ALL);
            w.damage(S2, "00000000000000000000.log", |bytes| {
                let first_batch = bytes.len() / 2;
                bytes[..first_batch].fill(0);
            });
            s2_waits_for_an_operator(w);
        });
    });
}
