//! Stage 1: tests the log's format on disk, and its recovery after a crash.

mod appends;
mod damage;
mod starts;

use crate::support::batches::*;
use crate::support::files::start;
use crate::support::*;
use dist_message_log::{
    Batch, CLEAN_FILE, Cast, CastConfig, Flush, Found, Index, LeaderEpoch, Offset, Op,
    ReplicaConfig, Ret, Scan, next_batch, recover,
};
use node::driver::Files;
use node::{LocalTime, Node};
use sim::explore::{Budget, Scope};
use sim::{Scenario, Script, Test, grade, ms};
use std::sync::Arc;

/// The first segment of every log here.
const FIRST: &str = "00000000000000000000.log";

#[test]
fn a_batch_gets_its_offset_and_leader_epoch() {
    grade("E-I4 Dense", |t| {
        for batch in sample() {
            for (offset, epoch) in [(0, 0), (42, 7), (1 << 40, 1 << 20)] {
                let placed = batch.placed(Offset(offset), LeaderEpoch(epoch));
                let case = format!("{batch:?}, placed at offset {offset} in epoch {epoch}");
                t.check_eq(placed.base_offset(), Offset(offset), format!("{case}: base offset"));
                t.check_eq(placed.leader_epoch(), LeaderEpoch(epoch), format!("{case}: epoch"));
                let same = placed.bytes()[8..12] == batch.bytes()[8..12]
                    && placed.bytes()[16..] == batch.bytes()[16..];
                t.check(same, format!("{case}: the checksum or what it covers has changed"));
                let back = placed.placed(batch.base_offset(), batch.leader_epoch());
                t.check(
                    back == batch,
                    format!("{case}: moving it back should give the original batch"),
                );
            }
        }
    });
}

#[test]
fn batches_written_by_a_real_kafka_can_be_read() {
    grade("E-I8 CleanRecovery", |t| {
        let mut rest = SAMPLE;
        let mut records = 0;
        for (wanted, n) in sample().into_iter().zip(1..) {
            let found = next_batch(rest);
            let Found::Whole(batch) = found else {
                t.check(false, format!("Kafka's batch {n} of 7 should be Whole, but is {found:?}"));
                return;
            };
            t.check(
                batch == wanted,
                format!("Kafka's batch {n} of 7 came back with different bytes"),
            );
            records += batch.record_count();
            rest = &rest[batch.bytes().len()..];
        }
        t.check_eq(records, 28, "the total number of records");
        t.check_eq(next_batch(rest), Found::Partial, "there are no bytes left");
    });
}

#[test]
fn a_damaged_batch_is_rejected() {
    grade("E-I8 CleanRecovery", |t| {
        for batch in sample() {
            let bytes = batch.bytes();
            for end in 0..bytes.len() {
                is_not_whole(t, &bytes[..end], &format!("the first {end} bytes of {batch:?}"));
            }
            // The checksum doesn't cover the base offset or the leader epoch, because the broker
            // sets them.
            for at in (8..12).chain(16..bytes.len()) {
                let mut changed = bytes.to_vec();
                changed[at] ^= 0x10;
                is_not_whole(t, &changed, &format!("{batch:?} with byte {at} changed"));
            }
        }
        lengths_that_lie(t);
        damage::a_right_checksum_is_not_enough(t);
    });
}

/// Checks batches whose length field is negative, too small or too large.
fn lengths_that_lie(t: &mut Test) {
    for length in [i32::MIN, -13, -12, -1, 0, 1, 48, 49, 1_000, i32::MAX] {
        let mut bytes = batch(0, 2).bytes().to_vec();
        bytes[8..12].copy_from_slice(&length.to_be_bytes());
        is_not_whole(t, &bytes, &format!("a batch whose length field is {length}"));
        is_not_whole(t, &bytes[..12], &format!("a 12-byte header whose length field is {length}"));
    }
    // The checksum is valid, but the record count is wrong.
    let mut bytes = batch(0, 2).bytes().to_vec();
    bytes[60] = 3;
    let checksum = crc32c(&bytes[21..]);
    bytes[17..21].copy_from_slice(&checksum.to_be_bytes());
    is_not_whole(t, &bytes, "a batch with two offsets for three records");
}

/// CRC-32C, bit by bit.
fn crc32c(bytes: &[u8]) -> u32 {
    let step = |crc: u32, _| if crc & 1 == 1 { (crc >> 1) ^ 0x82f6_3b78 } else { crc >> 1 };
    let byte = |crc: u32, byte: &u8| (0..8).fold(crc ^ u32::from(*byte), step);
    !bytes.iter().fold(!0, byte)
}

#[test]
fn the_index_finds_every_offset() {
    grade("E-I4 Dense", |t| {
        for len in 0..20u64 {
            // Entry n: offset 5n + 5 at position 100n + 100.
            let entries = (0..len).map(|n| (Offset(5 * n + 5), 100 * n + 100)).collect();
            let index = Index { entries };
            for offset in 0..5 * len + 12 {
                let wanted = (offset / 5).min(len) * 100;
                let text =
                    format!("looking up offset {offset} in {len} entries (offsets 5, 10, …)");
                t.check_eq(index.locate(Offset(offset)), wanted, text);
            }
        }
    });
}

/// One broker whose segments have room for three batches of one record.
fn small_segments() -> Scenario<Cast> {
    let three = 3 * batch(0, 1).bytes().len() as u64;
    alone(1).configured(move |_, cfg| {
        if let CastConfig::Replica(cfg) = cfg {
            cfg.log.segment_bytes = three;
            cfg.log.index_interval = 1;
        }
    })
}

/// Appends the records `from..to`, one per batch, and expects a response to each.
fn append(w: &mut Script<Cast>, from: u64, to: u64) {
    for n in from..to {
        let id = w.op(S1, produce(&format!("order {n:03}")));
        w.run_for(ms(5));
        let answered = matches!(w.answer(id), Some(Ret::Reply(_)));
        w.expect(
            answered,
            format!("the broker should have confirmed that record {n} is in the log"),
        );
    }
}

/// Crashes and restarts the broker.
fn restarts(w: &mut Script<Cast>) {
    restarts_with(w, &[]);
}

/// Crashes and restarts the broker, leaving `torn` at the end of its first segment.
fn restarts_with(w: &mut Script<Cast>, torn: &[u8]) {
    w.crash(S1);
    w.damage(S1, FIRST, |bytes| bytes.extend(torn));
    w.restart(S1);
    w.run_for(ms(5));
}

/// Expects the broker to be online, with the records `0..records` in its log.
fn has_records(w: &mut Script<Cast>, records: u64, when: &str) {
    let offline = replica(w, S1).offline;
    w.expect_eq(offline, None, format!("{when}: the broker should be online"));
    let wanted: Vec<String> = (0..records).map(|n| format!("order {n:03}")).collect();
    w.expect_eq(values(w, S1), wanted, format!("{when}: the records in the log"));
}

/// Expects the broker's `file` to contain exactly these batches.
fn file_has(w: &mut Script<Cast>, file: &str, batches: &[Batch], when: &str) {
    let bytes = w.file(S1, file).unwrap_or_default();
    let same = bytes == joined(batches);
    w.expect(
        same,
        format!("{when}: {file} should hold {batches:?}, but has {} bytes", bytes.len()),
    );
}

#[test]
fn a_full_segment_is_followed_by_a_new_one() {
    grade("E-I4 Dense", |t| {
        t.script(&small_segments(), (), |w| {
            append(w, 0, 20);
            for first in (0..20).step_by(3) {
                let batches: Vec<Batch> = (first..20.min(first + 3)).map(|n| batch(n, 1)).collect();
                file_has(
                    w,
                    &format!("{first:020}.log"),
                    &batches,
                    "a segment has room for three batches",
                );
            }
            has_records(w, 20, "after 20 records");
            w.op(S1, Op::Stop);
            w.run_for(ms(5));
            restarts(w);
            has_records(w, 20, "after a clean shutdown and a restart");
        });
    });
}

#[test]
fn recovery_keeps_only_intact_batches() {
    grade("E-I8 CleanRecovery", |t| {
        let batches = [batch(10, 1), batch(11, 2), batch(13, 1)];
        let bytes = joined(&batches);
        let ends: Vec<usize> = (0..=3).map(|n| joined(&batches[..n]).len()).collect();
        for end in 0..=bytes.len() {
            let zeros = vec![0; bytes.len() - end];
            let noise: Vec<u8> = (0..zeros.len()).map(|n| (n * 89 + 7) as u8).collect();
            for (tail, kind) in [(vec![], "missing"), (zeros, "zeros"), (noise, "garbage")] {
                let torn = [&bytes[..end], &tail].concat();
                // The last byte of a batch can be a zero already.
                let same = |e: &&usize| torn.get(..**e) == Some(&bytes[..**e]);
                let whole = ends.iter().take_while(same).count() - 1;
                let text = format!("three batches, and from byte {end} on the bytes are {kind}");
                let wanted = (batches[..whole].to_vec(), ends[whole] as u64, false);
                found(t, &recover(&torn, Offset(10)), wanted, &text);
            }
        }
        // The second batch has changed, and the third is intact.
        let mut damaged = bytes.clone();
        damaged[ends[1] + 70] ^= 1;
        let wanted = (batches[..1].to_vec(), ends[1] as u64, true);
        found(t, &recover(&damaged, Offset(10)), wanted, "the second of three batches has changed");
        let gap = joined(&[batches[0].clone(), batches[2].clone()]);
        let scan = recover(&gap, Offset(10));
        t.check_eq(scan.batches, batches[..1].to_vec(), "offsets 11 and 12 are missing");
        damage::an_intact_batch_proves_damage(t);
    });
}

fn found(t: &mut Test, scan: &Scan, wanted: (Vec<Batch>, u64, bool), when: &str) {
    let Scan { batches, good_len, damaged } = scan.clone();
    t.check_eq(
        (batches, good_len, damaged),
        wanted,
        format!("{when}: (batches, good_len, damaged)"),
    );
}

#[test]
fn a_half_written_batch_is_removed() {
    grade("E-I8 CleanRecovery", |t| {
        t.script(&alone(1), (), |w| {
            append(w, 0, 1);
            restarts_with(w, &batch(1, 1).bytes()[..40]);
            has_records(w, 1, "the second batch is torn");
            file_has(w, FIRST, &[batch(0, 1)], "the second batch is torn");
            append(w, 1, 2);
            restarts(w);
            has_records(w, 2, "the second record was appended again");
        });
    });
}

#[test]
fn a_clean_shutdown_doesnt_hide_a_later_crash() {
    grade("E-I8 CleanRecovery", |t| {
        t.script(&alone(1), (), |w| {
            append(w, 0, 1);
            w.op(S1, Op::Stop);
            w.run_for(ms(5));
            w.expect(
                w.file(S1, CLEAN_FILE).is_some(),
                "a clean shutdown should leave `CLEAN_FILE`",
            );
            restarts(w);
            append(w, 1, 2);
            restarts_with(w, &batch(2, 1).bytes()[..40]);
            has_records(w, 2, "after a clean shutdown, a restart, an append and a crash");
            file_has(
                w,
                FIRST,
                &[batch(0, 1), batch(1, 1)],
                "after a clean shutdown, a restart, an append and a crash",
            );
        });
        damage_stays_damage(t);
    });
}

/// Removes a byte from the last segment of a cleanly closed log. The broker mustn't use that log,
/// however often it restarts.
fn damage_stays_damage(t: &mut Test) {
    t.script(&small_segments(), (), |w| {
        append(w, 0, 5);
        w.op(S1, Op::Stop);
        w.run_for(ms(5));
        w.crash(S1);
        w.damage(S1, "00000000000000000003.log", |bytes| bytes.truncate(bytes.len() - 1));
        for start in ["first", "second"] {
            w.restart(S1);
            w.run_for(ms(5));
            let refused = replica(w, S1).offline.is_some();
            w.expect(
                refused,
                format!(
                    "a cleanly closed log lost a byte, so the {start} restart should reject it"
                ),
            );
            w.crash(S1);
        }
    });
}

#[test]
fn the_high_watermark_is_never_before_the_start_of_the_log() {
    grade("E-I8 CleanRecovery", |t| {
        let mut files = Files::default();
        let segment = Arc::new(batch(11, 1).bytes().to_vec());
        files.0.insert("00000000000000000011.log".into(), segment);
        // The broker is waiting for its controller, so it only knows what's in its files.
        let cfg = ReplicaConfig::of_stage(1, Some(CONTROLLER));
        let broker = start(S1, &cfg, &mut files).view(LocalTime::from_micros(1_000_000));
        let (first, committed, end) = (broker.log_start, broker.high_watermark, broker.log_end);
        t.check_eq(
            (first, end),
            (Offset(11), Offset(12)),
            "a log whose only file starts at offset 11 (start, end)",
        );
        t.check(
            first <= committed && committed <= end,
            format!(
                "the log runs from offset {first} to {end}, but its high watermark is {committed}"
            ),
        );
    });
}

#[test]
fn only_the_last_segment_can_be_torn() {
    grade("E-I8 CleanRecovery", |t| {
        let scene = small_segments().configured(|_, cfg| {
            if let CastConfig::Replica(cfg) = cfg {
                cfg.log.flush = Flush::Written;
            }
        });
        t.script(&scene, (), |w| {
            append(w, 0, 5);
            // The disk keeps what was synced, and nothing else.
            w.crash(S1);
            let three = [batch(0, 1), batch(1, 1), batch(2, 1)];
            file_has(w, FIRST, &three, "the machine crashed after starting a second segment");
            w.restart(S1);
            w.run_for(ms(5));
            append(w, 3, 4);
            has_records(w, 4, "after the restart");
        });
        appends::a_segment_keeps_its_limit(t);
        appends::every_crash_of_a_roll(t);
        starts::an_error_changes_no_file(t);
    });
}

#[test]
fn a_crash_at_every_point_of_an_append_or_a_startup() {
    grade("E-I8 CleanRecovery", |t| {
        let scene = alone(1).configured(|_, cfg| {
            if let CastConfig::Replica(cfg) = cfg {
                cfg.log.flush = Flush::Written;
            }
        });
        let budget = Budget { crashes: 2, crashes_in_handler: 1, ..Budget::default() };
        let scope = Scope::new()
            .client([(S1, produce("order 000")), (S1, produce("order 001"))])
            .budget(budget)
            .torn();
        t.explore(&scene, CleanLog, &scope);
        starts::what_counts_is_durable(t);
    });
}
