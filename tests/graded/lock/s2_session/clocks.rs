//! Pauses, wall clock jumps and clock drift.

use super::*;

#[test]
fn a_client_notices_a_pause_before_it_acts() {
    grade("D-I5 ConservativeClient", |t| {
        t.script(&sessions(&[A, B]), ConservativeClient::default(), |w| {
            takes(w, A, FREE);
            w.pause(A);
            w.run_for(TTL);
            takes(w, B, "A was paused for one TTL");
            let stale = w.op(A, act());
            w.resume(A);
            w.run_for(ms(10));
            told(w, stale, Ret::NotHeld, "A was paused for one TTL, and then wants to act");
        });
    });
}

#[test]
fn a_rejected_renewal_ends_the_lock_right_away() {
    grade("D-I5 ConservativeClient", |t| {
        // The server forgets its leases, and A finds out from its next renewal.
        t.script(&sessions(&[A]), (), |w| {
            takes(w, A, FREE);
            w.run_for(ms(90));
            w.crash(SERVER);
            w.restart(SERVER);
            w.run_for(TTL / 3);
            doubts(w, A, "the server replied that A's lease no longer exists");
            let sent = renewals(w, A);
            w.run_for(TTL);
            renewed_no_more(w, A, sent, "A has lost the lease");
            takes(w, A, "A has lost the lock, and no client holds it");
        });
    });
}

#[test]
fn a_wall_clock_jump_doesnt_end_a_lease() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&sessions(&[A, B]), ServiceMutex::default(), |w| {
            takes(w, A, FREE);
            w.run_for(ms(90));
            w.step_wall(SERVER, 3_600_000_000);
            is_refused(w, B, "the server's wall clock has jumped, and A's lease has not expired");
        });
    });
}

#[test]
fn a_backward_wall_clock_jump_doesnt_extend_a_lease() {
    grade("D-I4 ReleaseLiveness", |t| {
        t.script(&sessions(&[A, B]), ReleaseLiveness::default(), |w| {
            takes(w, A, FREE);
            w.run_for(ms(90));
            w.step_wall(SERVER, -50_000);
            w.crash(A);
            w.run_for(TTL + ms(20));
            takes(w, B, "A crashed more than a TTL ago (the server's wall clock doesn't matter)");
        });
    });
}

#[test]
fn the_deadline_after_a_renewal_allows_for_drift() {
    grade("D-I5 ConservativeClient", |t| {
        // With 10% drift, 1000 ms counts as 818 ms.
        t.script(&drifting(sessions(&[A]), 100_000), ConservativeClient::default(), |w| {
            takes(w, A, FREE);
            w.run_until(TTL, |w| renewals(w, A) == 1);
            w.run_for(ms(5));
            w.isolate(A);
            w.run_for(ms(805));
            holds(w, A, "clocks may drift by 10%, and A renewed less than 818 ms ago");
            w.run_for(ms(20));
            doubts(w, A, "clocks may drift by 10%, and A renewed more than 818 ms ago");
        });
    });
}

#[test]
fn a_grant_that_arrives_exactly_at_its_deadline_is_too_late() {
    grade("D-I5 ConservativeClient", |t| {
        gets_a_free_lock(t, &sessions(&[A]), lock());
        // 101 ms · 0.99 / 1.01 = 99 ms.
        t.script(&sessions(&[A]), ConservativeClient::default(), |w| {
            w.hold(SERVER, A);
            let id = w.op(A, lock_for(ms(101)));
            w.run_for(ms(99));
            w.deliver(SERVER, A, |_| true);
            told(w, id, Ret::Busy, "the grant arrives exactly at its deadline");
        });
    });
}
