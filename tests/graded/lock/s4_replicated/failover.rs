//! A primary with an asynchronous replica.

use super::*;

#[test]
fn the_primary_replies_before_its_replica_has_the_update() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&failover(&[A, B]), OneHolder, |w| {
            w.hold(ONE, TWO);
            takes(w, A, "the lock is free, and the replica doesn't get the update");
            let heard = w.waiting().iter().any(|(from, to, msg)| {
                let with_lease = matches!(msg, Msg::Update(update) if update.lease.is_some());
                (*from, *to) == (ONE, TWO) && with_lease
            });
            w.expect(heard, "the primary should have sent an update with A's lease, but it didn't");
            w.release(ONE, TWO);
            w.run_for(ms(10));
            let knows = shows(w, TWO).0 == 1;
            w.expect(knows, "the update has arrived, but the replica does not show A's lease");
            is_refused(w, B, "A holds the lock");
            unlocks(w, A);
            let free = shows(w, TWO).0 == 0;
            w.expect(free, "A has unlocked, but the replica still shows its lease");
        });
    });
}

#[test]
fn the_reply_is_sent_before_the_update() {
    grade("D-I1 ServiceMutex", |t| {
        // The primary crashes right after the first message that it sends.
        t.script(&failover(&[A, B]), (), |w| {
            w.crash_at_effect(ONE, 1);
            takes(w, A, "the primary crashes right after its reply");
            let knows = shows(w, TWO).0 > 0;
            w.expect(
                !knows,
                "the primary's first message should be the reply to A, but it's the update",
            );
        });
    });
}

#[test]
fn a_promoted_replica_keeps_the_leases_that_it_has_received() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&failover(&[A, B]), OneHolder, |w| {
            takes(w, A, FREE);
            // A renews at 333 and 666 ms.
            w.run_for(ms(690));
            w.crash(ONE);
            w.hold(A, TWO);
            w.hold(A, ONE);
            leads(w, TWO);
            let second = asks_for(w, B, ms(100));
            told(w, second, Ret::Busy, "the replica knows A's lease");
            w.run_for(ms(300));
            holds(w, A, "A's renewal at 666 ms was answered");
            let third = asks_for(w, B, ms(100));
            told(w, third, Ret::Busy, "the replica has received A's renewals too");
            w.release(A, TWO);
            w.run_for(ms(300));
            holds(w, A, "A renews at the new primary");
        });
    });
}

#[test]
fn a_failover_before_the_update_grants_the_lock_twice() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&failover(&[A, B]), (), |w| {
            w.drop_next(ONE, TWO, 1);
            takes(w, A, "the lock is free, and the update to the replica gets lost");
            w.crash(ONE);
            leads(w, TWO);
            let second = asks_for(w, B, ms(100));
            granted(w, second, "the replica is now the primary, and it never received A's lease");
            for both in [A, B] {
                holds(w, both, "A's grant was not replicated, so two clients should hold the lock");
            }
        });
    });
}

#[test]
fn asynchronous_failover_loses_locks() {
    grade("D-I1 ServiceMutex", |t| {
        // A primary that never grants a lock can't lose one either. Rule that out first, so that it
        // gets its own failure message.
        t.script(&failover(&[A]), OneHolder, |w| {
            let id = w.op(A, lock());
            w.run_for(ms(10));
            granted(w, id, "no client holds `job`");
        });
        let faults = Faults {
            drop: 0.02,
            late: 0.05,
            crash: 0.02,
            down_for: ms(4_000)..ms(5_000),
            ..Faults::none()
        };
        let scene = elects(turns(failover(&[A, B, C])), &[TWO])
            .with_faults(faults.only(FaultKind::Crash, &[ONE]))
            .lasting(ms(4_000), ms(2_000));
        let text = format!(
            "no grant was lost in {RUNS} runs, so the primary seems to wait for the replica"
        );
        t.check(violations(&scene) > 0, text);
    });
}

#[test]
fn two_simultaneous_grants_both_reach_the_replica() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&failover(&[A, B]), OneHolder, |w| {
            let other = Name::from("other");
            let first = w.op(A, Op::Lock { name: other, ttl: TTL, wait: None });
            let second = w.op(B, lock());
            w.run_for(ms(10));
            granted(w, first, "no client holds `other`");
            granted(w, second, "no client holds `job`");
            let known = shows(w, TWO).0;
            let text = format!(
                "two locks were granted at the same moment, and both updates arrived. The replica \
                 should show both leases, but it shows {known}"
            );
            w.expect(known == 2, text);
        });
    });
}

#[test]
fn the_replica_receives_the_current_lease() {
    grade("D-I3 Ownership", |t| {
        t.script(&failover(&[A, B, C]), OneHolder, |w| {
            takes(w, A, FREE);
            w.hold(A, ONE);
            w.op(A, unlock());
            w.run_for(TTL);
            takes(w, B, "A's release has not arrived, and its lease has expired");
            w.release(A, ONE);
            w.run_for(ms(10));
            replica_agrees(w, "A's late release didn't change anything");
            is_refused(w, C, "B holds the lock");
            replica_agrees(w, "C asked for the lock and was rejected");
        });
        each_answer_leaves_before_its_update(t);
    });
}

fn each_answer_leaves_before_its_update(t: &mut Test) {
    let mut primary = Alone::of(&failover(&[]), ONE);
    let mut replica = Alone::of(&failover(&[]), TWO);
    for (millis, request) in [
        (0, acquire("job", "a", 1_000)),
        (300, renew(by("a"), 1_500)),
        (400, acquire("job", "a", 1_000)),
        (500, renew(by("a"), 200)),
        (600, renew(by("b"), 1_000)),
        (650, release(by("a"))),
        (660, acquire("job", "b", 1_000)),
    ] {
        let why = format!("the primary executed {request:?} at {millis} ms");
        primary.run_to(millis);
        replica.run_to(millis);
        primary.receive(A, Msg::Request(ID, request));
        let first = primary.sent.first().map(|(_, to, _)| *to);
        t.check_eq(first, Some(A), format!("{why}: the recipient of its first message"));
        for (_, _, msg) in primary.sent.drain(..).filter(|(_, to, _)| *to == TWO) {
            replica.receive(ONE, msg);
        }
        let text = format!("{why}: the lease's token and expiration time on the replica");
        t.check_eq(replica.lease(&name()), primary.lease(&name()), text);
    }
}
