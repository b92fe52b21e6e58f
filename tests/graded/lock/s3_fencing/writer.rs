//! The client that writes under a lock.

use super::*;

#[test]
fn a_writer_thats_rejected_early_doesnt_send_its_write() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            takes(w, A, FREE);
            w.hold(A, STORAGE);
            let late = w.op(A, write("from A"));
            w.run_for(ms(100));
            let newest = b_writes_beside_a(w);
            let before = w.count_sent(A, STORAGE, is_write);
            w.release(A, STORAGE);
            w.run_for(ms(20));
            told(w, late, Ret::Stale, "A asks whether it may write, after B has written");
            names_the_newest(w, newest);
            let sent = w.count_sent(A, STORAGE, is_write) - before;
            w.expect(sent == 0, "the storage rejected A's token, but A sent its write anyway");
        });
    });
}

#[test]
fn a_rejection_includes_the_newest_token() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            a_is_open(w);
            let newest = b_writes_beside_a(w);
            let late = w.op(A, write("from A"));
            w.run_for(ms(20));
            told(
                w,
                late,
                Ret::Stale,
                "A writes after B, because it still considers itself the holder",
            );
            refused(w, late);
            names_the_newest(w, newest);
        });
    });
}

#[test]
fn a_client_doesnt_write_after_its_deadline() {
    grade("D-I2 Fencing", |t| {
        // The storage accepts A's token, but the reply arrives after A's deadline.
        t.script(&fenced(&[A]), Fencing::default(), |w| {
            takes(w, A, FREE);
            w.cut_link(A, SERVER);
            w.run_for(ms(850));
            w.delay(STORAGE, A, ms(128));
            let late = w.op(A, write("from A"));
            w.run_for(ms(160));
            told(
                w,
                late,
                Ret::NotHeld,
                "the storage accepts A's token after A's deadline has passed",
            );
            let sent = w.count_sent(A, STORAGE, is_write);
            w.expect(sent == 0, "A's deadline has passed, but A sent its write");
        });
        // The reply arrives after A has unlocked, or even locked again, so the write no longer
        // counts.
        for anew in [false, true] {
            t.script(&fenced(&[A, B]), Fencing::default(), |w| {
                takes(w, A, FREE);
                w.hold(STORAGE, A);
                let late = w.op(A, write("from A"));
                w.run_for(ms(10));
                unlocks(w, A);
                takes(w, B, "A has unlocked");
                writes(w, B, "from B");
                unlocks(w, B);
                if anew {
                    takes(w, A, "B has unlocked");
                }
                w.release(STORAGE, A);
                w.run_for(ms(20));
                told(
                    w,
                    late,
                    Ret::NotHeld,
                    "A asked for the write under a lock that it has since given up",
                );
                refused(w, late);
            });
        }
    });
}

#[test]
fn another_locks_token_doesnt_count() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            a_is_open(w);
            b_writes_beside_a(w);
            // A still considers itself the holder, and takes another lock, whose token is newer
            // than B's.
            let id = w.op(A, Op::Lock { name: Name::from("other"), ttl: TTL, wait: None });
            w.run_for(ms(10));
            granted(w, id, "no client holds `other`");
            let late = w.op(A, write("from A"));
            w.run_for(ms(20));
            refused(w, late);
        });
    });
}

#[test]
fn a_holder_writes_until_its_deadline() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A]), Fencing::default(), |w| {
            a_is_open(w);
            // No renewal arrives from here on. A may act until 980 ms after it asked for the lock.
            w.cut_link(A, SERVER);
            w.run_for(ms(900));
            writes(w, A, "just in time");
        });
        a_late_answer_of_the_storage_starts_no_write(t);
    });
}

fn a_late_answer_of_the_storage_starts_no_write(t: &mut Test) {
    // 1010 ms · 0.99 / 1.01 = 990 ms.
    for (unlocks, millis, when) in
        [(true, 10, "while A is releasing the lock"), (false, 990, "exactly at A's deadline")]
    {
        let mut a = session_of(fenced(&[A]));
        grant(t, &mut a, lock_for(ms(1_010)), Token(1));
        let id = a.op(write("from A"));
        let open = a.last(t, |msg| matches!(msg, Msg::ToStorage(..)), "the Open");
        if unlocks {
            a.op(unlock());
        }
        a.run_to(millis);
        a.receive(STORAGE, Msg::FromStorage(open, StorageReply::Done));
        let why = format!("the storage accepts A's token {when}");
        t.check(a.requests(is_write).is_empty(), format!("{why}, but A sent its write"));
        t.check_eq(a.answers(id), vec![Ret::NotHeld], format!("{why}: the answers to the write"));
    }
}

#[test]
fn a_holder_may_announce_two_writes_at_the_same_time() {
    grade("D-I2 Fencing", |t| {
        // A starts two writes at the same time, and announces its token for each.
        t.script(&fenced(&[A]), Fencing::default(), |w| {
            takes(w, A, FREE);
            w.hold(A, STORAGE);
            let first = w.op(A, write("first"));
            let second = w.op(A, write("second"));
            w.deliver(A, STORAGE, |_| true);
            w.run_for(ms(5));
            w.deliver(A, STORAGE, is_write);
            w.run_for(ms(10));
            told(w, first, Ret::Written, "A holds the lock and writes");
            w.release(A, STORAGE);
            w.run_for(ms(20));
            told(w, second, Ret::Written, "only A has written, so there's no larger token");
        });
    });
}
