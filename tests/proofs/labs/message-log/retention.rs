//! Offsets and idempotent producers, after a broker has deleted or lost records.

use crate::support::brokers::*;
use crate::support::*;
use dist_message_log::{
    Acks, Batch, Batching, Cast, CastConfig, Flush, Log, Offset, Op, ProducerEpoch, ProducerId,
    Record, ReplicaConfig, Request, Ret, Sequence, Stamp,
};
use node::OpId;
use node::driver::Files;
use sim::{Scenario, Script, grade, ms};

fn with_log(scene: Scenario<Cast>, flush: Flush, segment_bytes: u64) -> Scenario<Cast> {
    scene.configured(|_, cfg| match cfg {
        CastConfig::Replica(cfg) => (cfg.log.flush, cfg.log.segment_bytes) = (flush, segment_bytes),
        CastConfig::Producer(cfg) => cfg.idempotent = Some(ProducerId(7)),
        _ => {}
    })
}

#[test]
fn offsets_survive_a_crash_after_retention() {
    grade("E-I8 CleanRecovery", |t| {
        t.script(&with_log(alone(4), Flush::Written, 100), CleanLog, |w| {
            for text in ["a", "b", "c"] {
                store(w, S1, text);
            }
            w.op(S1, Op::DeleteBefore(Offset(2)));
            w.crash(S1);
            w.restart(S1);
            let end = replica(w, S1).log_end;
            w.expect(end >= Offset(2), format!("records 0 and 1 were synced, and {end} is next"));
        });
    });
}

#[test]
fn offsets_survive_a_crash_while_a_follower_empties_its_log() {
    grade("E-I1 CommittedDurable", |t| {
        for effects in 1..8 {
            t.script(&with_log(brokers(4, 2, &[S1, S2]), Flush::Synced, 0), CleanLog, |w| {
                start(w);
                store(w, S1, "a");
                // After its restart, S1 knows no epoch, and tells S2 to begin at offset 1.
                w.op(S1, Op::DeleteBefore(Offset(1)));
                w.run_for(ms(5));
                w.crash_at_effect(S2, effects);
                w.crash(S1);
                w.restart(S1);
                w.run_for(ms(10));
                cut(w, S1, S2);
                if w.view(S2).is_none() {
                    w.restart(S2);
                }
                w.expect_eq(replica(w, S2).log_end, Offset(1), "S2 is in sync. Its next offset");
            });
        }
    });
}

#[test]
fn a_follower_catches_up_with_a_leader_that_has_lost_everything() {
    grade("E-I12 Progress", |t| {
        // The leader's new log ends before offset 2, or has a batch across it.
        for (forgets_epochs, records) in [(false, 1), (true, 1), (true, 3)] {
            t.script(&with_log(brokers(4, 1, &[S1, S2]), Flush::Synced, 0), CleanLog, |w| {
                start(w);
                store(w, S1, "a");
                store(w, S1, "b");
                agree(w, S1, S2);
                w.op(S2, Op::DeleteBefore(Offset(2)));
                cut(w, S1, S2);
                drop_out(w, S2);
                w.crash(S1);
                w.restart_with_amnesia(S1);
                if forgets_epochs {
                    w.crash(S2);
                    w.restart(S2);
                }
                start(w);
                let batch = Batch::of(&vec![Record::of("pay"); records]);
                w.op(S1, Op::Ask(Request::Produce { acks: Acks::All, batch }));
                w.heal();
                agree(w, S1, S2);
            });
        }
    });
}

/// A producer with five batches in flight, and a broker that begins a segment with each batch.
fn idempotent(flush: Flush) -> Scenario<Cast> {
    with_log(producing(5, 1, Batching { records: 1, linger: ms(0), in_flight: 5 }), flush, 100)
}

fn send(w: &mut Script<Cast>, n: u64) -> OpId {
    w.op(PRODUCER, Op::Send(Record::of(&format!("order {n}"))))
}

#[track_caller]
fn all_are_sent(w: &mut Script<Cast>, ids: &[OpId]) {
    let is_sent = |w: &Script<Cast>, id: &OpId| matches!(w.answer(*id), Some(Ret::Sent { .. }));
    let are_sent = w.run_until(ms(1_000), |w| ids.iter().all(|id| is_sent(w, id)));
    w.expect(are_sent, "nothing has failed for a second, and a record is not acknowledged");
}

#[test]
fn a_lost_first_request_leaves_no_gap_after_retention() {
    grade("E-I11 SendOrder", |t| {
        for records in [2, 6] {
            t.script(&idempotent(Flush::Synced), (), |w| {
                store(w, S1, "deleted");
                store(w, S1, "kept");
                w.op(S1, Op::DeleteBefore(Offset(1)));
                w.drop_next(PRODUCER, S1, 1);
                let ids: Vec<OpId> = (0..records).map(|n| send(w, n)).collect();
                all_are_sent(w, &ids);
                let orders: Vec<String> = (0..records).map(|n| format!("order {n}")).collect();
                w.expect_eq(&values(w, S1)[1..], &orders[..], "the acknowledged records");
            });
        }
    });
}

#[test]
fn a_batch_that_is_stored_and_deleted_is_acknowledged() {
    grade("E-I12 Progress", |t| {
        t.script(&idempotent(Flush::Synced), (), |w| {
            w.drop_next(S1, PRODUCER, 1);
            let ids = [send(w, 0), send(w, 1)];
            w.run_for(ms(10));
            w.op(S1, Op::DeleteBefore(Offset(1)));
            w.crash(S1);
            w.restart(S1);
            all_are_sent(w, &ids);
            w.expect_eq(values(w, S1), vec!["order 1".to_owned()], "what retention has kept");
        });
    });
}

#[test]
fn a_producer_goes_on_after_a_lost_record() {
    grade("E-I12 Progress", |t| {
        t.script(&idempotent(Flush::Written), (), |w| {
            let first = send(w, 0);
            all_are_sent(w, &[first]);
            // Without a sync, the crash may lose order 0. It must not block all later orders.
            w.crash(S1);
            w.restart(S1);
            let ids = [send(w, 1), send(w, 2)];
            all_are_sent(w, &ids);
            w.expect_eq(
                values(w, S1),
                ["order 1", "order 2"].map(String::from).to_vec(),
                "the log",
            );
        });
    });
}

/// The server joins the summaries of its segments at each start.
#[test]
fn joined_segments_leave_no_gap_in_the_table_of_producers() {
    let (id, epoch) = (ProducerId(7), ProducerEpoch(0));
    // A segment for each of these sequence numbers.
    let log_with = |numbers: &[u32]| {
        let mut cfg = ReplicaConfig::of_stage(5, None);
        cfg.log.segment_bytes = 0;
        for (batch, number) in log_of(&[0; 3]).iter().zip(numbers) {
            cfg.log.initial.push(batch.stamped(Stamp { id, epoch, sequence: Sequence(*number) }));
        }
        files::start_and_effects(S1, &cfg, &mut Files::default()).0.log().clone()
    };
    let second = log_with(&[0, 5, 6]).summary((0, Vec::new())).expect("a full segment");
    let mut joined = log_with(&[0]);
    joined.join(Log::from(second));
    assert_eq!(joined.producers(), log_with(&[0, 5]).producers());
}
