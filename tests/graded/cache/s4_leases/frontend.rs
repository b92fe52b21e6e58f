//! Tests the frontends' reads and writes in the simulator.

use super::*;

#[test]
fn a_row_is_fetched_once() {
    grade("C-I3 HerdBound", |t| {
        t.script(&one_cache(&[A, B]), HerdBound::new(INTERVAL), |w| {
            reads(w, A, 0, "the row was never written");
            reads(w, B, 0, "the cache has a copy");
            let sent = fetches(w, A) + fetches(w, B);
            w.expect_eq(sent, 1, "the number of fetches");
        });
    });
}

#[test]
fn after_a_write_every_frontend_reads_the_new_row() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&one_cache(&[A, B]), coherent(), |w| {
            reads(w, A, 0, "the row was never written");
            w.run_for(INTERVAL);
            writes(w, B, 1);
            reads(w, B, 1, "B has written v1");
            reads(w, A, 1, "B has written v1");
        });
    });
}

#[test]
fn a_late_fill_doesnt_store_a_stale_value() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&one_cache(&[A, B]), coherent(), |w| {
            w.delay(DATABASE, A, ms(20));
            let slow = w.op(A, read());
            w.run_for(ms(5));
            writes(w, B, 1);
            w.run_for(ms(15));
            told(w, slow, Ret::Row(Version(0)), "A started its read before the write");
        });
    });
}

#[test]
fn a_row_is_committed_before_its_copy_is_deleted() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&one_cache(&[A, B]), coherent(), |w| {
            w.delay(B, DATABASE, ms(15));
            let write = w.op(B, write());
            w.run_for(ms(5));
            reads(w, A, 0, "the write is not committed yet");
            w.run_for(ms(15));
            told(w, write, Ret::Written(Version(1)), "nothing is delaying B's write anymore");
        });
    });
}

#[test]
fn a_write_is_only_confirmed_after_the_deletion() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&one_cache(&[A, B]), coherent(), |w| {
            reads(w, A, 0, "the row was never written");
            w.hold(B, CACHE);
            let write = w.op(B, write());
            w.run_for(SOON);
            waits(w, write, "the deletion has not reached the cache");
            w.release(B, CACHE);
            w.run_for(SOON);
            told(w, write, Ret::Written(Version(1)), "the deletion has reached the cache");
        });
    });
}

#[test]
fn a_write_is_only_confirmed_after_its_own_commit() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&one_cache(&[A, B]), coherent(), |w| {
            reads(w, A, 0, "the row was never written");
            w.run_for(INTERVAL);
            let first = w.op(A, write());
            w.hold(A, DATABASE);
            let second = w.op(A, write());
            w.run_for(SOON);
            told(w, first, Ret::Written(Version(1)), "the database and the cache have replied");
            waits(w, second, "the second write has not reached the database");
            reads(w, B, 1, "v1 is committed, and the second write is not");
            w.release(A, DATABASE);
            w.run_for(SOON);
            told(w, second, Ret::Written(Version(2)), "nothing is delaying the write anymore");
        });
    });
}

#[test]
fn each_write_has_its_own_deletion() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&one_cache(&[A, B]), coherent(), |w| {
            reads(w, A, 0, "the row was never written");
            w.run_for(INTERVAL);
            w.hold(CACHE, A);
            let first = w.op(A, write());
            w.run_for(SOON);
            reads(w, B, 1, "v1 is committed, and the cache has deleted v0");
            let second = w.op(A, write());
            w.run_for(SOON);
            w.release(CACHE, A);
            w.run_for(SOON);
            told(w, first, Ret::Written(Version(1)), "nothing is delaying the write anymore");
            told(w, second, Ret::Written(Version(2)), "nothing is delaying the write anymore");
        });
    });
}

#[test]
fn a_reader_doesnt_join_a_fetch_from_before_a_write() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&one_cache(&[A]), coherent(), |w| {
            w.hold(DATABASE, A);
            let before = w.op(A, read());
            w.run_for(SOON);
            // The second write is still in progress when the first is done.
            let (first, second) = (w.op(A, write()), w.op(A, write()));
            w.run_for(SOON);
            w.deliver(DATABASE, A, |m| matches!(m, Msg::FromDatabase(_, Version(1))));
            w.run_for(SOON);
            told(w, first, Ret::Written(Version(1)), "the database and the cache have replied");
            let after = w.op(A, read());
            w.run_for(SOON);
            w.release(DATABASE, A);
            w.run_for(INTERVAL + PAUSE + SOON);
            told(w, second, Ret::Written(Version(2)), "nothing is delaying the write anymore");
            told(w, before, Ret::Row(Version(0)), "this reader started before both writes");
            told(
                w,
                after,
                Ret::Row(Version(2)),
                "both writes were committed when this reader started",
            );
        });
    });
}

#[test]
fn readers_without_a_token_do_not_fetch() {
    grade("C-I3 HerdBound", |t| {
        t.script(&one_cache(&[A, B, C]), (), |w| {
            w.delay(DATABASE, A, ms(20));
            let all = [A, B, C].map(|by| w.op(by, read()));
            w.run_for(ms(50));
            for id in all {
                told(w, id, Ret::Row(Version(0)), "A has fetched the row");
            }
            let sent = [A, B, C].map(|by| fetches(w, by));
            w.expect_eq(sent, [1, 0, 0], "the number of fetches by A, B, and C");
        });
    });
}

#[test]
fn fifty_readers_cause_one_fetch() {
    grade("C-I3 HerdBound", |t| {
        let frontends: Vec<Addr> = (101..=150).map(Addr).collect();
        t.script(&one_cache(&frontends), HerdBound::new(INTERVAL), |w| {
            reads(w, frontends[0], 0, "the row was never written");
            w.run_for(INTERVAL);
            writes(w, frontends[0], 1);
            let all: Vec<_> = frontends.iter().map(|by| w.op(*by, read())).collect();
            w.run_for(ms(50));
            for id in all {
                told(w, id, Ret::Row(Version(1)), "one of fifty readers has fetched the row");
            }
            let sent: usize = frontends.iter().map(|by| fetches(w, *by)).sum();
            w.expect_eq(sent, 2, "the number of fetches, one before the write and one after it");
        });
    });
}

#[test]
fn a_crashed_token_holder_delays_other_readers_only_briefly() {
    grade("C-I3 HerdBound", |t| {
        t.script(&one_cache(&[A, B]), HerdBound::new(INTERVAL), |w| {
            w.hold(DATABASE, A);
            w.op(A, read());
            w.run_for(SOON);
            w.crash(A);
            let id = w.op(B, read());
            w.run_for(INTERVAL + PAUSE + SOON);
            told(w, id, Ret::Row(Version(0)), "A crashed with the token more than an interval ago");
        });
    });
}

#[test]
fn a_reader_that_accepts_a_stale_value_doesnt_wait() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.script(&one_cache(&[A, B]), coherent(), |w| {
            reads(w, A, 0, "the row was never written");
            w.run_for(INTERVAL);
            writes(w, A, 1);
            w.delay(DATABASE, A, ms(30));
            w.op(A, read());
            w.run_for(SOON);
            let (content, strict) = (w.op(B, read_old()), w.op(B, read()));
            w.run_for(SOON);
            told(
                w,
                content,
                Ret::Stale(Version(0)),
                "A is fetching the row, and the cache has the stale copy v0",
            );
            waits(w, strict, "A is fetching the row, and this reader needs the current one");
            w.run_for(ms(50));
            told(w, strict, Ret::Row(Version(1)), "A has fetched the row");
        });
    });
}

#[test]
fn tokens_from_before_a_restart_are_invalid() {
    grade("C-I2 LeaseGate", |t| {
        t.script(&one_cache(&[A, B]), LeaseGate::default(), |w| {
            w.delay(DATABASE, A, ms(30));
            w.op(A, read());
            w.run_for(SOON);
            w.crash(CACHE);
            w.restart(CACHE);
            writes(w, B, 1);
            w.delay(DATABASE, B, ms(40));
            let id = w.op(B, read());
            w.run_for(ms(45));
            told(w, id, Ret::Row(Version(1)), "B has fetched the row itself");
        });
    });
}
