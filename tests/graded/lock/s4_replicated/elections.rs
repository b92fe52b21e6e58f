//! Leases and tokens when the leader changes.

use super::*;

#[test]
fn tokens_grow_from_leader_to_leader() {
    grade("D-I2 Fencing", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            let mut last = Token::NONE;
            for (leader, client) in [(ONE, A), (TWO, B), (ONE, A), (ONE, B)] {
                leads(w, leader);
                let id = asks_for(w, client, ms(150));
                let token = granted(w, id, "the previous holder unlocked, and there's a leader");
                let text = format!("token {token} comes after {last}, so it should be larger");
                w.expect(token > last, text);
                last = token;
                w.op(client, unlock());
                w.run_for(ms(150));
            }
        });
    });
}

#[test]
fn a_new_leader_keeps_a_lease_without_extending_it() {
    grade("D-I4 ReleaseLiveness", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            a_holds_at_one(w);
            w.crash(A);
            w.run_for(ms(500));
            w.crash(ONE);
            leads(w, TWO);
            let early = asks_for(w, B, ms(100));
            told(w, early, Ret::Busy, "A's lease is in the register, and has not expired");
            // 610 ms have passed, and the last checkpoint is at most 100 ms behind.
            w.run_for(ms(550));
            takes(w, B, "A's TTL has passed, plus the time since the last checkpoint");
        });
        // The leader frees an expired record without any client asking for the lock, even if the
        // lease expires before the first checkpoint.
        t.script(&registered(&[A]), OneHolder, |w| {
            a_holds_at_one(w);
            w.crash(A);
            w.run_for(ms(985));
            w.crash(ONE);
            leads(w, TWO);
            w.run_for(ms(150));
            let owner = registered_owner(w);
            let text = format!(
                "A's lease has expired, so the record should be free, but it has {owner:?}"
            );
            w.expect(owner.is_none(), text);
        });
    });
}

#[test]
fn repeated_elections_dont_keep_a_crashed_holders_lock_alive() {
    grade("D-I4 ReleaseLiveness", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            a_holds_at_one(w);
            w.crash(A);
            let mut got = None;
            for round in 0..10 {
                leads(w, if round % 2 == 0 { TWO } else { ONE });
                w.run_for(ms(240));
                let id = asks_for(w, B, ms(50));
                got = got.or(locked(w.answer(id)).then_some(round));
            }
            // Each round takes 300 ms. An election may extend the lease by at most the time since
            // the last checkpoint, which is up to 100 ms.
            let text = format!(
                "A crashed, and there's an election every 300 ms. B should get the lock before \
                 round 7, but got it in round {got:?}"
            );
            w.expect(got.is_some_and(|round| round < 7), text);
        });
    });
}

#[test]
fn an_old_leader_that_wakes_up_leaves_every_lease_alone() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            a_holds_at_one(w);
            w.run_for(ms(50));
            w.cut_link(A, ONE);
            w.pause(ONE);
            leads(w, TWO);
            // A keeps renewing at the new leader. As far as the old leader knows, A's lease has
            // expired.
            w.run_for(TTL + ms(200));
            holds(w, A, "A renews at the new leader");
            w.resume(ONE);
            w.run_for(ms(20));
            let second = asks_for(w, B, ms(150));
            told(
                w,
                second,
                Ret::Busy,
                "A holds the lock, although the old leader doesn't know that",
            );
            let leads = shows(w, ONE).1;
            w.expect(
                !leads,
                "the register rejected the old leader's write, but it still acts as leader",
            );
        });
    });
}

#[test]
fn an_old_leader_doesnt_reject_a_holders_renewal() {
    grade("D-I8 KeepAlive", |t| {
        t.script(&registered(&[A]), OneHolder, |w| {
            a_holds_at_one(w);
            w.pause(ONE);
            leads(w, TWO);
            // A tries the old leader once, and then renews at the new one.
            w.run_for(TTL + ms(200));
            holds(w, A, "A renews at the new leader");
            w.resume(ONE);
            w.run_for(ms(20));
            holds(
                w,
                A,
                "only the old leader considers A's lease expired, and it's no longer the leader",
            );
        });
        t.script(&registered(&[A]), OneHolder, |w| {
            leads(w, ONE);
            leads(w, TWO);
            w.cut_link(A, ONE);
            let first = asks_for(w, A, ms(100));
            granted(w, first, "the lock is free, and server 2 is the leader");
            w.heal_link(A, ONE);
            // A's next renewal is held back, and the one after that goes to server 1, which doesn't
            // know about the lock.
            w.run_for(ms(200));
            w.hold(A, TWO);
            w.run_for(ms(450));
            w.release(A, TWO);
            w.run_for(ms(20));
            holds(
                w,
                A,
                "the only server that doesn't know about A's lease is no longer the leader",
            );
        });
    });
}

#[test]
fn a_leader_whose_write_is_rejected_replies_with_notleader() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            a_holds_at_one(w);
            w.cut_link(ONE, REGISTER);
            leads(w, TWO);
            w.run_for(ms(250));
            w.heal_link(ONE, REGISTER);
            w.op(A, unlock());
            w.run_for(ms(250));
            let not_leader = |m: &Msg| matches!(m, Msg::Reply(_, Reply::NotLeader));
            let leads = shows(w, ONE).1;
            w.expect(
                !leads,
                "the register rejected the old leader's write, but it still acts as leader",
            );
            let said = w.count_sent(ONE, A, not_leader) > 0;
            w.expect(said, "the old leader's write was rejected, but it didn't send A NotLeader");
        });
        // This time, the write that the register rejects is for A's own unlock.
        t.script(&registered(&[A]), OneHolder, |w| {
            a_holds_at_one(w);
            w.hold(ONE, REGISTER);
            w.op(A, unlock());
            w.run_for(ms(5));
            w.cut_link(A, ONE);
            w.cut_link(A, TWO);
            // The new leader writes a checkpoint before the old one's write arrives.
            leads(w, TWO);
            w.run_for(ms(120));
            let not_leader = |m: &Msg| matches!(m, Msg::Reply(_, Reply::NotLeader));
            let before = w.count_sent(ONE, A, not_leader);
            w.release(ONE, REGISTER);
            w.run_for(ms(5));
            let said = w.count_sent(ONE, A, not_leader) > before;
            w.expect(said, "the write for A's unlock was rejected, but A wasn't sent NotLeader");
        });
        // Both leaders write the same content over the same version: only the first one succeeds.
        t.script(&registered(&[A]), OneHolder, |w| {
            a_holds_at_one(w);
            // A renews at 343 ms, between two checkpoints, and at 676 ms at the other server.
            w.run_for(ms(295));
            w.hold(ONE, REGISTER);
            let compares =
                |m: &Msg| matches!(m, Msg::ToRegister(_, RegisterRequest::CompareAndSet { .. }));
            let before = w.count_sent(ONE, REGISTER, compares);
            w.run_until(ms(400), |w| w.count_sent(ONE, REGISTER, compares) > before);
            w.run_for(ms(300));
            leads(w, TWO);
            let before = w.count_sent(TWO, REGISTER, compares);
            w.run_until(ms(200), |w| w.count_sent(TWO, REGISTER, compares) > before);
            w.run_for(ms(5));
            w.release(ONE, REGISTER);
            w.run_for(ms(10));
            let leads = shows(w, ONE).1;
            w.expect(!leads, "server 2 wrote A's renewal first, but server 1 still acts as leader");
        });
    });
}

#[test]
fn random_runs_with_leaders_and_the_register() {
    grade("D-I1 ServiceMutex", |t| {
        let faults = Faults { crash: 0.02, drift: 1.0, pause: 0.03, ..Faults::network() };
        let faults =
            faults.only(FaultKind::Crash, &[ONE, TWO, A]).only(FaultKind::Pause, &[ONE, TWO, A, B]);
        let scene = elects(turns(registered(&[A, B, C])), &[ONE, TWO])
            .with_faults(faults)
            .lasting(ms(5_000), ms(2_500));
        t.swarm(&scene, OneHolder);
    });
}

#[test]
fn a_renewal_reaches_the_next_leader_with_its_full_ttl() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            a_holds_at_one(w);
            // A renews at 343 and 676 ms. The last checkpoint before the second renewal recorded
            // less than a full TTL.
            w.run_for(ms(670));
            w.crash(ONE);
            leads(w, TWO);
            w.hold(A, TWO);
            w.hold(A, ONE);
            // A's last renewal lets it act for almost a TTL after 676 ms.
            w.run_for(ms(700));
            holds(w, A, "A's last renewal was answered, and was sent less than 980 ms ago");
            let second = asks_for(w, B, ms(150));
            told(w, second, Ret::Busy, "A's renewal is in the register, for a full TTL");
        });
    });
}

#[test]
fn the_next_leader_knows_about_every_lock() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            // The register has two records: one for a released lock, and one for a lock that's
            // held.
            leads(w, ONE);
            let free = Name::from("first of all");
            w.op(A, Op::Lock { name: free.clone(), ttl: TTL, wait: None });
            w.run_for(ms(10));
            w.op(A, Op::Unlock { name: free.clone() });
            w.run_for(ms(10));
            takes(w, A, FREE);
            w.crash(ONE);
            leads(w, TWO);
            let second = asks_for(w, B, ms(100));
            told(w, second, Ret::Busy, "A's lease on `job` is in the register");
            let other = w.op(B, Op::Lock { name: free, ttl: TTL, wait: None });
            w.run_for(ms(100));
            granted(w, other, "`first of all` is free in the register");
        });
        // A crashed holder's lease keeps the remaining time that the last checkpoint recorded.
        t.script(&registered(&[A, B]), OneHolder, |w| {
            leads(w, ONE);
            let first = w.op(A, lock_for(ms(1_500)));
            w.run_for(ms(10));
            granted(w, first, FREE);
            w.crash(A);
            w.run_for(ms(486));
            w.crash(ONE);
            leads(w, TWO);
            let early = asks_for(w, B, ms(100));
            told(w, early, Ret::Busy, "A's 1500 ms lease has 900 ms left");
            w.run_for(ms(874));
            is_refused(w, B, "A's 1500 ms lease has 20 ms left");
            w.run_for(ms(130));
            takes(w, B, "A's TTL has passed, plus the time since the last checkpoint");
        });
    });
}

#[test]
fn the_next_leader_knows_how_much_time_each_lease_has_left() {
    grade("D-I4 ReleaseLiveness", |t| {
        // A has a long lease on `other`. B crashes while it holds `job`.
        t.script(&registered(&[A, B, C]), OneHolder, |w| {
            leads(w, ONE);
            w.op(A, Op::Lock { name: Name::from("other"), ttl: TTL * 10, wait: None });
            takes(w, B, "B wants `job`, which is free");
            w.crash(B);
            w.run_for(ms(500));
            w.crash(ONE);
            leads(w, TWO);
            w.run_for(ms(600));
            let id = asks_for(w, C, ms(100));
            granted(w, id, "B's lease has expired (A's lease on `other` doesn't matter)");
        });
        // At the last checkpoint, A's lease has 59 ms left, which is less than the checkpoint
        // interval.
        t.script(&registered(&[A, B]), OneHolder, |w| {
            leads(w, ONE);
            w.run_for(ms(50));
            takes(w, A, FREE);
            w.cut_link(A, ONE);
            w.cut_link(A, TWO);
            w.cut_link(B, ONE);
            w.run_for(ms(915));
            // This request does not reach server 1; after 50 ms B asks server 2.
            let second = w.op(B, lock());
            w.run_for(ms(21));
            w.crash(ONE);
            leads(w, TWO);
            w.run_for(ms(24));
            holds(w, A, "A asked for the lock less than 980 ms ago");
            told(w, second, Ret::Busy, "35 ms ago, A's lease had 59 ms left");
        });
        requests::a_new_leader_removes_each_expired_lease(t);
    });
}

#[test]
fn a_client_that_asks_an_old_leader_gets_the_lock_from_the_new_one() {
    grade("D-I4 ReleaseLiveness", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            leads(w, ONE);
            leads(w, TWO);
            // Server 1 doesn't know that it was replaced, or that B gets and releases the lock at
            // server 2.
            w.cut_link(B, ONE);
            let first = asks_for(w, B, ms(100));
            granted(w, first, "the lock is free, and server 2 is the leader");
            w.op(B, unlock());
            w.run_for(ms(100));
            let second = asks_for(w, A, ms(100));
            granted(w, second, "the lock is free, although the register rejected server 1's write");
        });
        requests::a_refused_leader_stops_for_all_locks(t);
    });
}

/// Has A take the lock at the new leader, server 2, while server 1 still thinks that it leads. From
/// then on, A's messages to server 2 are held back, so A ends up trying server 1.
///
/// Server 1 believes that the lock is free or, if `taken` is set, that B holds it. In that case, B
/// took the lock at server 1 and released it at server 2.
fn a_holds_at_two(w: &mut Script<Cast>, taken: bool) {
    leads(w, ONE);
    if taken {
        takes(w, B, FREE);
    }
    w.cut_link(A, ONE);
    w.cut_link(B, ONE);
    leads(w, TWO);
    if taken {
        let back = w.op(B, unlock());
        w.run_for(ms(60));
        told(w, back, Ret::Unlocked, "B unlocks what it holds, and server 2 is the leader");
    }
    let id = asks_for(w, A, ms(60));
    granted(w, id, "the lock is free, and server 2 is the leader");
    w.heal_link(A, ONE);
    w.hold(A, TWO);
}

/// Postpones checkpoints, because writing one would tell an old leader that it was replaced.
fn without_checkpoints(scene: Scenario<Cast>) -> Scenario<Cast> {
    scene.configured(|_, cfg| {
        if let CastConfig::Leader(cfg) = cfg {
            cfg.checkpoint_every = TTL * 100;
        }
    })
}

#[test]
fn an_old_leader_doesnt_reject_a_holders_unlock() {
    grade("D-I4 ReleaseLiveness", |t| {
        for taken in [false, true] {
            t.script(&without_checkpoints(registered(&[A, B])), OneHolder, |w| {
                a_holds_at_two(w, taken);
                let back = w.op(A, unlock());
                w.run_for(ms(60));
                w.release(A, TWO);
                w.run_for(ms(60));
                told(
                    w,
                    back,
                    Ret::Unlocked,
                    "A holds the lock, and server 1 is no longer the leader",
                );
            });
        }
    });
}

#[test]
fn an_old_leader_that_remembers_another_holder_doesnt_reject_the_real_one() {
    grade("D-I8 KeepAlive", |t| {
        t.script(&without_checkpoints(registered(&[A, B])), OneHolder, |w| {
            a_holds_at_two(w, true);
            // A's first renewal is held on its way to server 2, and the second goes to server 1.
            w.run_for(TTL * 2 / 3);
            w.release(A, TWO);
            w.run_for(ms(10));
            holds(w, A, "only server 1 considers B the holder, and it's no longer the leader");
        });
    });
}
