//! Stage 1: the lock table, and a client that locks and unlocks with one command each.

use crate::support::*;
use dist_lock::{LockTable, Name, Owner, Proof, Ret, Token};
use node::LocalTime;
use sim::explore::{Budget, Scope};
use sim::{Faults, Test, grade, ms};

fn at(ms: u64) -> LocalTime {
    LocalTime::from_micros(ms * 1000)
}
fn owner(text: &str) -> Owner {
    Owner::from(text)
}
fn by(text: &str) -> Proof {
    Proof::Owner(owner(text))
}

/// Returns a table in which "a" holds the lock from 100 ms to 1100 ms.
fn held_by_a() -> (LockTable, Name) {
    let (mut table, name) = (LockTable::default(), name());
    table.set_if_absent(at(100), &name, &owner("a"), Token(7), Some(TTL));
    (table, name)
}

/// Returns the table from [`held_by_a`], in which "a" also holds `other` from 200 ms to 1200 ms.
fn two_held_by_a() -> (LockTable, Name, Name) {
    let (mut table, name) = held_by_a();
    let other = Name::from("other");
    table.set_if_absent(at(200), &other, &owner("a"), Token(8), Some(TTL));
    (table, name, other)
}

/// Returns the expiry of the lease on `name`: `None` if there's no lease at `now`, and `Some(None)`
/// if it never expires.
fn ends(table: &LockTable, now: u64, name: &Name) -> Option<Option<LocalTime>> {
    table.get(at(now), name).map(|lease| lease.until)
}

#[test]
fn a_free_lock_is_granted_once() {
    grade("D-I1 ServiceMutex", |t| {
        let (mut table, name) = (LockTable::default(), name());
        let empty = table.get(at(100), &name).is_none();
        t.check(empty, "a new table is empty, but get found a lease in it");
        let granted = table.set_if_absent(at(100), &name, &owner("a"), Token(7), Some(TTL));
        t.check(granted, "the lock was free, but set_if_absent returned false");
        let lease = table.get(at(100), &name).cloned();
        t.check(lease.is_some(), "the lock was granted, but get finds no lease");
        if let Some(lease) = lease {
            t.check_eq(lease.owner, owner("a"), "the lease should have the owner that asked");
            t.check_eq(lease.token, Token(7), "the lease should carry the token it was given");
            t.check_eq(lease.until, Some(at(1100)), "the lease should expire one TTL after now");
        }
        let before = table.clone();
        // Even a request with the same owner and token is rejected.
        for (asker, token) in [("b", 8), ("a", 8), ("a", 7)] {
            let (who, token) = (owner(asker), Token(token));
            let again = table.set_if_absent(at(600), &name, &who, token, Some(TTL));
            t.check(!again, format!("a holds the lock, but {asker} was granted it"));
            t.check(
                table.view(at(600)) == before.view(at(600)),
                "a rejected request must not change the table, but it did",
            );
        }
        let other = Name::from("other");
        let granted = table.set_if_absent(at(600), &other, &owner("b"), Token(8), None);
        t.check(granted, "only `job` is held, but a lock with another name was rejected too");
        let until = ends(&table, 1_000_000, &other);
        t.check_eq(until, Some(None), "a lease without a TTL should never expire");
        let granted = table.set_if_absent(at(700), &other, &owner("c"), Token(9), Some(TTL));
        t.check(!granted, "b holds `other`, and its lease never expires, but c was granted it");
        let third = Name::from("third");
        table.set_if_absent(at(700), &third, &owner("c"), Token(9), Some(TTL));
        let until = ends(&table, 700, &other);
        let text = "c took a third lock, which must not change b's lease (it never expires)";
        t.check_eq(until, Some(None), text);
        let fourth = Name::from("fourth");
        table.set_if_absent(at(700), &fourth, &owner("d"), Token(10), Some(ms(3) / 2));
        let until = Some(Some(LocalTime::from_micros(701_500)));
        let text = "d asked for 1500 µs at 700 ms, and its lease should last exactly that long";
        t.check_eq(ends(&table, 700, &fourth), until, text);
    });
}

#[test]
fn an_expired_lease_is_absent() {
    grade("D-I4 ReleaseLiveness", |t| {
        let (mut table, name) = held_by_a();
        let last = LocalTime::from_micros(1_099_999);
        let lives = table.get(last, &name).is_some();
        t.check(
            lives,
            "the lease expires at 1100 ms, but get doesn't find it a microsecond before that",
        );
        let gone = table.get(at(1100), &name).is_none();
        t.check(gone, "the lease expires at 1100 ms, but get still finds it at 1100 ms");
        let renewed = table.renew(at(1100), &name, &by("a"), TTL);
        t.check(!renewed, "the lease has expired, but renew returned true");
        let gone = table.get(at(1100), &name).is_none();
        t.check(gone, "the lease has expired, but a renewal brought it back");
        let released = table.release(at(1100), &name, &by("a"));
        t.check(!released, "the lease has expired, but release returned true");
        let granted = table.set_if_absent(at(1100), &name, &owner("b"), Token(8), Some(TTL));
        t.check(granted, "a's lease has expired, but b was denied the lock");
        let holder = table.get(at(1100), &name).map(|l| l.owner.clone());
        t.check_eq(holder, Some(owner("b")), "the lock should now be b's");
        let token = table.get(at(1100), &name).map(|l| l.token);
        let text = "b's lease should carry its own token, not the one from a's lease";
        t.check_eq(token, Some(Token(8)), text);
        table.set_if_absent(at(2100), &name, &owner("c"), Token(9), None);
        let text = "c has taken the lock without a TTL, so its lease should never expire";
        t.check_eq(ends(&table, 2100, &name), Some(None), text);
    });
}

#[test]
fn only_the_owner_releases_a_lease() {
    grade("D-I3 Ownership", |t| {
        let (mut table, name) = held_by_a();
        let before = table.clone();
        let strangers = ["b", "", "aa", "A"].map(by);
        for stranger in strangers.into_iter().chain([Proof::Token(Token(6))]) {
            let released = table.release(at(500), &name, &stranger);
            let text = format!("{stranger:?} doesn't match the lease, but release returned true");
            t.check(!released, text);
        }
        t.check(
            table.view(at(500)) == before.view(at(500)),
            "a rejected release must not change the table, but it did",
        );
        let released = table.release(at(500), &name, &by("a"));
        t.check(released, "a holds the lock, but its release returned false");
        let free = table.get(at(500), &name).is_none();
        t.check(free, "a has released the lock, but get still finds the lease");
        let again = table.release(at(500), &name, &by("a"));
        t.check(!again, "the lock is free, but a second release returned true");

        let (mut table, name) = held_by_a();
        let released = table.release(at(500), &name, &Proof::Token(Token(7)));
        t.check(released, "the grant's token is also a valid proof, but release returned false");
        table.set_if_absent(at(500), &name, &owner("b"), Token::NONE, Some(TTL));
        let released = table.release(at(500), &name, &Proof::Token(Token::NONE));
        t.check(!released, "Token::NONE is never a valid proof, but release returned true");

        let (mut table, name, other) = two_held_by_a();
        let released = table.release(at(500), &Name::from("third"), &by("a"));
        t.check(!released, "a holds two other locks, but releasing `third` returned true");
        table.release(at(500), &name, &by("a"));
        let until = ends(&table, 500, &other);
        let text = "a only released `job`, so `other` should still belong to a, until 1200 ms";
        t.check_eq(until, Some(Some(at(1200))), text);

        let (mut table, name) = (LockTable::default(), name);
        table.set_if_absent(at(100), &name, &owner("a"), Token(7), None);
        let released = table.release(at(500), &name, &by("a"));
        t.check(released, "a holds a lock that never expires, but its release returned false");
        let free = table.get(at(500), &name).is_none();
        t.check(free, "a has released a lock that never expires, but get still finds the lease");

        let (mut table, name) = held_by_a();
        table.release(at(500), &name, &by("a"));
        table.set_if_absent(at(600), &name, &owner("b"), Token(8), Some(TTL));
        table.set_if_absent(at(1200), &Name::from("other"), &owner("c"), Token(9), Some(TTL));
        let text =
            "b should have the lock until 1600 ms, no matter when a's old lease would have expired";
        t.check_eq(ends(&table, 1200, &name), Some(Some(at(1600))), text);
    });
}

#[test]
fn only_the_owner_renews_a_lease() {
    grade("D-I3 Ownership", |t| {
        let (mut table, name) = held_by_a();
        let before = table.clone();
        for stranger in [by("b"), Proof::Token(Token(6)), Proof::Token(Token::NONE)] {
            let renewed = table.renew(at(500), &name, &stranger, TTL);
            let text = format!("{stranger:?} doesn't match the lease, but renew returned true");
            t.check(!renewed, text);
        }
        t.check(
            table.view(at(500)) == before.view(at(500)),
            "a rejected renewal must not change the table, but it did",
        );
        let renewed = table.renew(at(500), &name, &by("a"), TTL);
        t.check(renewed, "a holds the lock, but its renewal returned false");
        let until = ends(&table, 500, &name);
        let text =
            "the lease should expire one TTL after the renewal, no matter how much time was left";
        t.check_eq(until, Some(Some(at(1500))), text);
        let token = table.get(at(500), &name).map(|l| l.token);
        t.check_eq(token, Some(Token(7)), "a renewed lease should keep its token");
        let renewed = table.renew(at(550), &name, &Proof::Token(Token(7)), TTL);
        t.check(renewed, "the grant's token is also a valid proof, but renew returned false");
        let shorter = table.renew(at(600), &name, &by("a"), ms(10));
        t.check(shorter, "a holds the lock, but its renewal with a shorter TTL returned false");
        let gone = table.get(at(610), &name).is_none();
        t.check(
            gone,
            "after a renewal for 10 ms the lease expires 10 ms later, but get still finds it",
        );

        let (mut table, name) = (LockTable::default(), name);
        table.set_if_absent(at(100), &name, &owner("a"), Token(7), None);
        table.renew(at(500), &name, &by("a"), TTL);
        let text = "a lease without a TTL should expire one TTL after its renewal";
        t.check_eq(ends(&table, 500, &name), Some(Some(at(1500))), text);
        table.renew(at(600), &name, &by("a"), ms(3) / 2);
        let until = Some(Some(LocalTime::from_micros(601_500)));
        let text = "a renewed for 1500 µs at 600 ms, and its lease should last exactly that long";
        t.check_eq(ends(&table, 600, &name), until, text);

        let (mut table, name, other) = two_held_by_a();
        table.renew(at(500), &name, &by("a"), TTL);
        let text = "a only renewed `job`, so `other` should still expire at 1200 ms";
        t.check_eq(ends(&table, 500, &other), Some(Some(at(1200))), text);
        let (mut table, name, _) = two_held_by_a();
        let renewed = table.renew(at(1150), &name, &by("a"), TTL);
        let text = "a's lease on `job` has expired, so renewing it should return false, even \
                    though a still holds `other`";
        t.check(!renewed, text);

        let (mut table, name) = held_by_a();
        table.renew(at(500), &name, &by("a"), TTL);
        table.set_if_absent(at(1200), &Name::from("other"), &owner("b"), Token(8), Some(TTL));
        let text = "a's renewed lease should still expire at 1500 ms after b takes another lock";
        t.check_eq(ends(&table, 1200, &name), Some(Some(at(1500))), text);
        only_the_exact_proof_counts(t);
        an_expired_lease_is_not_its_owners_either(t);
    });
}

fn only_the_exact_proof_counts(t: &mut Test) {
    let strangers = ["b", "", "aa", "A"].map(by).into_iter();
    for stranger in strangers.chain([0, 6, 8].map(|token| Proof::Token(Token(token)))) {
        for (token, ttl) in [(Token(7), Some(TTL)), (Token(7), None), (Token::NONE, Some(TTL))] {
            let mut table = LockTable::default();
            table.set_if_absent(at(100), &name(), &owner("a"), token, ttl);
            let before = table.view(at(500));
            let why = format!("a holds the lock with {token:?}, which {stranger:?} doesn't match");
            let renewed = table.renew(at(500), &name(), &stranger, TTL);
            t.check(!renewed, format!("{why}, but renew returned true"));
            let released = table.release(at(500), &name(), &stranger);
            t.check(!released, format!("{why}, but release returned true"));
            t.check_eq(table.view(at(500)), before, format!("{why}: the leases afterward"));
        }
    }
}

fn an_expired_lease_is_not_its_owners_either(t: &mut Test) {
    let (mut table, name) = held_by_a();
    let proof = Proof::Token(Token(7));
    let text = "the lease with token 7 has expired, but this token still counts as a proof";
    t.check(!table.renew(at(1100), &name, &proof, TTL), text);
    t.check(!table.release(at(1100), &name, &proof), text);

    let (mut table, name) = held_by_a();
    table.set_if_absent(at(1100), &name, &owner("a"), Token(8), Some(TTL));
    let token = table.get(at(1100), &name).map(|lease| lease.token);
    t.check_eq(
        token,
        Some(Token(8)),
        "a's lease expired and a got a new grant, which should have the new token",
    );
    let renewed = table.renew(at(1200), &name, &by("a"), ms(0));
    t.check(renewed, "a holds the lock, but its renewal for 0 ms returned false");
    t.check_eq(ends(&table, 1200, &name), None, "the lease after a renewal for 0 ms");
}

#[test]
fn one_client_after_another() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&plain(&[A, B]), watched(), |w| {
            takes(w, A, FREE);
            is_refused(w, B, "A holds the lock");
            unlocks(w, A);
            takes(w, B, "A has released the lock");
            let acts = w.op(B, act());
            w.run_for(ms(10));
            told(w, acts, Ret::Acted, "B acts under the lock that it holds");
        });
    });
}

#[test]
fn a_late_unlock_leaves_another_clients_lock_alone() {
    grade("D-I3 Ownership", |t| {
        t.script(&plain(&[A, B, C]), Ownership::default(), |w| {
            takes(w, A, FREE);
            w.hold(A, SERVER);
            let late = w.op(A, unlock());
            w.run_for(TTL);
            takes(w, B, "A's lease has expired, and its release has not arrived yet");
            w.release(A, SERVER);
            w.run_for(ms(10));
            is_refused(w, C, "A's late release has arrived, and B still holds the lock");
            let lied = w.answer(late) == Some(&Ret::Unlocked);
            w.expect(
                !lied,
                "A's lease had expired before its release arrived, but A was told Unlocked",
            );
        });
    });
}

#[test]
fn the_server_checks_the_owner_and_frees_the_lock_in_one_step() {
    grade("D-I3 Ownership", |t| {
        // The server's replies don't reach A until B holds the lock.
        t.script(&plain(&[A, B]), Ownership::default(), |w| {
            takes(w, A, FREE);
            w.run_for(TTL - ms(60));
            w.hold(SERVER, A);
            w.op(A, unlock());
            w.run_for(ms(100));
            takes(w, B, "A has unlocked, and its lease has expired");
            w.release(SERVER, A);
            w.run_for(ms(50));
            unlocks(w, B);
        });
    });
}

#[test]
fn a_crashed_clients_lock_becomes_free() {
    grade("D-I4 ReleaseLiveness", |t| {
        // Crash A after its first, second or third message.
        for sent in 1..=3 {
            t.script(&plain(&[A, B]), ReleaseLiveness::default(), |w| {
                w.hold(A, SERVER);
                w.op(A, lock());
                for _ in 1..sent {
                    w.release(A, SERVER);
                    w.hold(A, SERVER);
                    w.run_for(ms(10));
                }
                w.crash(A);
                w.release(A, SERVER);
                w.run_for(TTL + TTL / 10);
                takes(w, B, format!("A crashed after sending message {sent}, more than a TTL ago"));
            });
        }
    });
}

#[test]
fn random_runs_with_a_bad_network() {
    grade("D-I1 ServiceMutex", |t| {
        let mut faults = Faults::network();
        (faults.crash, faults.pause, faults.late) = (0.01, 0.02, 0.1);
        faults = faults.only(sim::FaultKind::Crash, &[A, B, C]);
        let mut scene = plain(&[A, B, C]).with_faults(faults).lasting(ms(4_000), ms(2_000));
        for client in [A, B, C] {
            scene = locks_and_unlocks(scene, client);
        }
        t.swarm(&scene, watched());
    });
}

#[test]
fn every_order_of_events_with_two_clients() {
    grade("D-I3 Ownership", |t| {
        let tick = ms(500);
        let two_ticks = || lock_for(tick * 2);
        let scope = Scope::new()
            .client([(A, two_ticks()), (A, unlock())])
            .client([(B, two_ticks())])
            .budget(Budget { crashes: 1, late: 2, ..Budget::default() })
            .ticks(tick, 4)
            .prompt();
        t.explore(&patient(plain(&[A, B])), watched(), &scope);
    });
}

#[test]
fn a_lock_lasts_for_the_requested_ttl() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&plain(&[A, B]), watched(), |w| {
            let first = w.op(A, lock_for(ms(1_500)));
            w.run_for(ms(1_480));
            granted(w, first, FREE);
            is_refused(w, B, "A's 1500 ms lease hasn't expired yet");
            w.run_for(ms(20));
            takes(w, B, "A's 1500 ms lease has expired");
        });
    });
}

#[test]
fn a_lock_with_a_ttl_of_0_ms_expires_right_away() {
    grade("D-I4 ReleaseLiveness", |t| {
        // A TTL of 0 can happen when an application asks for the time that it has left.
        t.script(&plain(&[A, B]), (), |w| {
            w.op(A, lock_for(ms(0)));
            w.run_for(ms(10));
            w.crash(A);
            w.run_for(TTL);
            takes(w, B, "A asked for a lease of 0 ms, and crashed a second ago");
        });
    });
}

fn watched() -> (ServiceMutex, Ownership, ReleaseLiveness) {
    Default::default()
}
