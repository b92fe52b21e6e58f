//! Stage 1: tests when the log rolls over to a new segment, and crashes while it does.

use super::{FIRST, append, file_has, has_records, small_segments};
use crate::support::batches::*;
use crate::support::*;
use dist_message_log::{Acks, CastConfig, Flush, Op, Request};
use sim::{Kept, Test};

/// Appends batches of different sizes. A segment may only exceed the limit if it has a single
/// batch.
pub fn a_segment_keeps_its_limit(t: &mut Test) {
    t.script(&small_segments(), (), |w| {
        let segments = [
            vec![batch(0, 20)],
            vec![batch(20, 1), batch(21, 1)],
            vec![batch(22, 2), batch(24, 1)],
            vec![batch(25, 20)],
        ];
        for batch in segments.concat() {
            w.op(S1, Op::Ask(Request::Produce { acks: Acks::All, batch }));
        }
        for batches in segments {
            let file = format!("{:020}.log", batches[0].base_offset().0);
            file_has(w, &file, &batches, "a segment has room for three one-record batches");
        }
    });
}

/// Crashes at each effect of an append in turn. The first segment loses its unsynced writes, and
/// the next one may lose or keep them.
pub fn every_crash_of_a_roll(t: &mut Test) {
    let cases = [
        (Flush::Synced, 2, Kept::SYNCED),
        (Flush::Synced, 3, Kept::SYNCED),
        (Flush::Written, 3, Kept::ALL),
    ];
    for ((flush, before, next), k) in cases.into_iter().flat_map(|c| (1..7).map(move |k| (c, k))) {
        let scene = small_segments().configured(|_, cfg| {
            if let CastConfig::Replica(cfg) = cfg {
                cfg.log.flush = flush;
            }
        });
        t.script(&scene, (), |w| {
            append(w, 0, before);
            w.pause_at_effect(S1, k);
            let id = w.op(S1, produce(&format!("order {before:03}")));
            let answered = w.answer(id).is_some();
            w.crash_keeping(S1, |file| if file == FIRST { Kept::SYNCED } else { next });
            w.restart(S1);
            let when = format!("with `Flush::{flush:?}`, after a crash at effect {k} of an append");
            let (there, synced) = (values(w, S1).len() as u64, flush == Flush::Synced);
            let least = if synced { before + u64::from(answered) } else { 0 };
            has_records(w, there.max(least), &when);
            let start = replica(w, S1).log_start.0;
            w.expect_eq(start, 0, format!("{when}: the start of the log"));
            append(w, there, there + 1);
        });
    }
}
