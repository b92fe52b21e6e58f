//! Stage 4: how a leader grants, renews and releases leases that it stores in the register.

use super::*;

#[test]
fn a_leader_on_the_register_grants_renews_and_releases() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            let token = a_holds_at_one(w);
            w.run_for(TTL * 3);
            holds(w, A, "A renews");
            let lease = match w.view(ONE) {
                Some(View::Server(server)) => server.leases.first().map(|lease| lease.token),
                _ => None,
            };
            w.expect(
                lease == Some(token),
                format!("a renewed grant keeps its token, {token}, but the leader shows another"),
            );

            is_refused(w, B, "A holds the lock");
            let is_rejection = |msg: &Msg| matches!(msg, Msg::Reply(_, Reply::Refused));
            let rejected = w.count_sent(ONE, B, is_rejection) > 0;
            w.expect(rejected, "the leader should have answered B with Refused, but it didn't");

            unlocks(w, A);
            let owner = registered_owner(w);
            w.expect(
                owner.is_none(),
                format!("A has unlocked, so the record should be free, but it has {owner:?}"),
            );
            takes(w, B, "A has released the lock");
        });
    });
}

#[test]
fn a_grant_waits_for_the_register() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            leads(w, ONE);
            w.hold(ONE, REGISTER);
            let first = asks(w, A);
            waits(w, first, "the grant is not in the register yet");

            w.release(ONE, REGISTER);
            w.run_for(ms(10));
            granted(w, first, "the grant is in the register now");
        });
    });
}

#[test]
fn a_renewal_waits_for_the_register_too() {
    grade("D-I1 ServiceMutex", |t| {
        // The leader must not confirm a renewal while it can't reach the register.
        t.script(&registered(&[A]), OneHolder, |w| {
            a_holds_at_one(w);
            let is_done = |msg: &Msg| matches!(msg, Msg::Reply(_, Reply::Done));
            w.run_for(ms(315));
            let before = w.count_sent(ONE, A, is_done);

            w.cut_link(ONE, REGISTER);
            w.run_for(ms(15));
            let confirmed = w.count_sent(ONE, A, is_done) - before;
            w.expect(
                confirmed == 0,
                "A's renewal is not in the register, but it was answered with Done",
            );
        });

        t.script(&registered(&[A, B]), OneHolder, |w| {
            a_holds_at_one(w);
            w.cut_link(A, TWO);

            // The leader checkpoints the lease's remaining time, and is then cut off.
            w.run_for(ms(300));
            w.cut_link(ONE, REGISTER);
            w.run_for(ms(40));
            w.crash(ONE);
            leads(w, TWO);

            let mut b_got_lock = false;
            for _ in 0..10 {
                let id = asks_for(w, B, ms(100));
                b_got_lock |= locked(w.answer(id));
            }
            w.expect(b_got_lock, "A's lease has expired, but B never got the lock");
        });
    });
}

#[test]
fn a_release_waits_for_the_register_too() {
    grade("D-I4 ReleaseLiveness", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            a_holds_at_one(w);
            w.hold(ONE, REGISTER);
            let release = w.op(A, unlock());
            w.run_for(ms(10));
            waits(w, release, "the release is not in the register yet");

            w.release(ONE, REGISTER);
            w.run_for(ms(60));
            told(w, release, Ret::Unlocked, "the release is in the register now");
        });
    });
}

#[test]
fn a_leader_that_cant_write_doesnt_grant_anything() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            leads(w, ONE);
            w.cut_link(ONE, REGISTER);
            let first = w.op(A, lock());
            w.run_for(ms(20));

            leads(w, TWO);
            w.cut_link(A, TWO);
            w.cut_link(B, ONE);
            let second = asks_for(w, B, ms(200));
            granted(w, second, "the lock is free in the register, which the new leader has read");
            not_granted(w, first, "the old leader cannot reach the register");
        });
    });
}

#[test]
fn a_holder_asks_again_and_gets_the_same_grant() {
    grade("D-I2 Fencing", |t| {
        t.script(&registered(&[A]), OneHolder, |w| {
            leads(w, ONE);
            w.drop_next(ONE, A, 1);
            let first = asks_for(w, A, ms(150));
            let token = granted(w, first, "the first reply was lost, and A asked again");

            let is_grant = |msg: &Msg| matches!(msg, Msg::Reply(_, Reply::Granted { .. }));
            let is_same_grant = |msg: &Msg| match msg {
                Msg::Reply(_, Reply::Granted { token: sent }) => *sent == token,
                _ => false,
            };
            let all_same = w.count_sent(ONE, A, is_grant) == w.count_sent(ONE, A, is_same_grant);
            w.expect(
                all_same,
                "A asked again for the lock that it holds, but got a different token",
            );
        });
    });
}

#[test]
fn a_leader_only_lets_the_owner_renew_and_release() {
    grade("D-I3 Ownership", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            a_holds_at_one(w);

            // A crashes, and B takes the lock. After A restarts, its requests must not affect B's
            // lease.
            w.crash(A);
            w.run_for(longest(TTL) + ms(50));
            takes(w, B, "A crashed more than a TTL ago");

            w.restart(A);
            is_refused(w, A, "B holds the lock");
            let release = w.op(A, unlock());
            w.run_for(ms(10));
            told(w, release, Ret::NotHeld, "A unlocks a lock that B holds");
            w.run_for(ms(500));
            holds(w, B, "A's unlock must not change B's lease");
        });

        // A's release arrives when its lease has expired and B holds the lock.
        t.script(&registered(&[A, B, C]), OneHolder, |w| {
            a_holds_at_one(w);
            w.cut_link(A, TWO);
            w.hold(A, ONE);
            w.op(A, unlock());
            w.run_for(longest(TTL) + ms(50));
            takes(w, B, "A's release has not arrived, and its lease has expired");

            w.release(A, ONE);
            w.run_for(ms(10));
            is_refused(w, C, "A's late release has arrived, and B still holds the lock");
        });
    });
}

#[test]
fn a_leader_treats_an_expired_lease_as_absent() {
    grade("D-I7 NoResurrection", |t| {
        // A's lease expires while a checkpoint is being written, so nothing has freed the record
        // yet. Requests that arrive in the meantime are decided once the write finishes.
        for renewal in [true, false] {
            t.script(&registered(&[A, B]), OneHolder, |w| {
                a_holds_at_one(w);
                w.cut_link(A, TWO);
                w.hold(A, ONE);
                w.run_for(ms(980));
                w.hold(ONE, REGISTER);
                w.run_for(ms(15));

                let before = w.count_sent(ONE, A, |msg| matches!(msg, Msg::Reply(_, Reply::Done)));
                if renewal {
                    w.release(A, ONE);
                }
                let id = w.op(B, lock());
                w.run_for(ms(5));
                w.release(ONE, REGISTER);
                w.run_for(ms(20));

                let confirmed =
                    w.count_sent(ONE, A, |msg| matches!(msg, Msg::Reply(_, Reply::Done))) - before;
                w.expect(
                    confirmed == 0,
                    "A's lease had expired, but its renewal was answered with Done",
                );
                granted(w, id, "A's lease has expired, and only its record is left");
            });
        }
    });
}

#[test]
fn a_leader_rejects_a_late_renewal() {
    grade("D-I3 Ownership", |t| {
        // A's renewals arrive after its lease expired, when the lock is either free or held by B.
        for taken in [false, true] {
            t.script(&registered(&[A, B]), OneHolder, |w| {
                a_holds_at_one(w);
                w.cut_link(A, TWO);
                w.hold(A, ONE);
                w.run_for(longest(TTL) + ms(50));
                if taken {
                    takes(w, B, "A's renewals have not arrived, and its lease has expired");
                }

                let is_missing = |msg: &Msg| matches!(msg, Msg::Reply(_, Reply::Missing));
                let before = w.count_sent(ONE, A, is_missing);
                w.release(A, ONE);
                w.run_for(ms(10));
                let refused = w.count_sent(ONE, A, is_missing) > before;
                w.expect(
                    refused,
                    "A's lease has expired, but its renewal wasn't answered with Missing",
                );
                doubts(w, A, "its lease has expired");
            });
        }

        // A late release is rejected too, because there's no lease left to release.
        t.script(&registered(&[A]), OneHolder, |w| {
            a_holds_at_one(w);
            w.cut_link(A, TWO);
            w.hold(A, ONE);
            w.run_for(ms(900));
            let release = w.op(A, unlock());
            w.run_for(ms(130));

            w.release(A, ONE);
            w.run_for(ms(10));
            told(w, release, Ret::NotHeld, "A's lease had expired before its release arrived");
        });
    });
}

#[test]
fn a_lock_is_free_one_ttl_after_its_last_renewal() {
    grade("D-I4 ReleaseLiveness", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            a_holds_at_one(w);
            w.run_for(TTL * 3);
            w.crash(A);
            w.run_for(longest(TTL) + ms(50));
            takes(w, B, "A crashed more than a TTL ago");
        });
    });
}

#[test]
fn a_duplicate_request_doesnt_extend_a_lease() {
    grade("D-I4 ReleaseLiveness", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            // A duplicate of A's request arrives when most of the TTL has passed.
            w.duplicate_next(A, ONE, ms(800));
            a_holds_at_one(w);
            w.crash(A);
            w.run_for(longest(TTL) + ms(50));
            takes(
                w,
                B,
                "A crashed more than a TTL ago, and only a duplicate of its request has arrived \
                 since",
            );
        });

        requests::a_late_copy_of_a_request_gets_the_same_grant(t);
    });
}

#[test]
fn a_holder_keeps_its_lock_when_the_register_rejects_its_old_leader() {
    grade("D-I8 KeepAlive", |t| {
        t.script(&registered(&[A]), OneHolder, |w| {
            a_holds_at_one(w);

            // A renews at 343 ms, between two checkpoints. The leader's write to the register is
            // held back.
            w.run_for(ms(295));
            w.hold(ONE, REGISTER);
            w.run_for(ms(35));

            // The next leader knows A's lease, and writes its first checkpoint.
            leads(w, TWO);
            w.run_for(ms(110));
            w.release(ONE, REGISTER);
            w.run_for(TTL);
            holds(w, A, "the register rejected server 1's write, and A renews at server 2");
        });
    });
}

#[test]
fn a_leader_renews_for_the_requested_ttl() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&registered(&[A, B]), OneHolder, |w| {
            leads(w, ONE);
            let first = w.op(A, lock_for(ms(1_500)));
            w.run_for(ms(520));
            granted(w, first, FREE);

            w.cut_link(A, ONE);
            w.cut_link(A, TWO);
            w.run_for(ms(1_200));
            holds(w, A, "the last renewal was for 1500 ms, less than 1470 ms ago");
            is_refused(w, B, "A renewed for 1500 ms, less than 1500 ms ago");
        });

        requests::a_renewal_may_name_another_ttl(t);
    });
}

#[test]
fn a_late_renewal_doesnt_extend_another_clients_lease() {
    grade("D-I4 ReleaseLiveness", |t| {
        // B's lease must not be extended at this leader or, if the leader crashes, at the next one.
        for leader_crashes in [false, true] {
            t.script(&registered(&[A, B, C]), OneHolder, |w| {
                a_holds_at_one(w);
                w.cut_link(A, TWO);
                w.hold(A, ONE);
                w.run_for(longest(TTL) + ms(50));
                takes(w, B, "A's renewals have not arrived, and its lease has expired");

                w.crash(B);
                w.run_for(ms(900));
                w.release(A, ONE);
                w.run_for(ms(10));
                if leader_crashes {
                    w.crash(ONE);
                    leads(w, TWO);
                }

                w.run_for(ms(250));
                let id = asks_for(w, C, ms(100));
                granted(
                    w,
                    id,
                    "B crashed more than a TTL ago, and only A's late renewals have arrived since",
                );
            });
        }

        requests::a_token_proves_only_its_own_grant(t);
    });
}

#[test]
fn a_leader_rejects_requests_that_it_doesnt_support() {
    grade("D-I1 ServiceMutex", |t| {
        // First check that the leader grants a request that it does support.
        t.script(&registered(&[A]), OneHolder, a_holds_at_one);

        // The client from stage 1 sends a raw command.
        let cfg = ClientConfig { identity: letter(A), server: ONE, patience: ms(500) };
        let scene = registered(&[]).node(A, "client A", "client", CastConfig::Client(cfg));
        t.script(&scene, OneHolder, |w| {
            leads(w, ONE);
            asks(w, A);

            let asked =
                w.count_sent(A, ONE, |msg| matches!(msg, Msg::Request(_, Request::Set { .. })));
            let refused = w.count_sent(ONE, A, |msg| matches!(msg, Msg::Reply(_, Reply::Refused)));
            w.expect(
                refused == asked,
                "a leader should answer a `Set` with Refused, but it didn't",
            );
        });

        requests::a_leader_refuses_each_raw_command(t);
    });
}

#[test]
fn an_expired_grant_isnt_repeated() {
    grade("D-I2 Fencing", |t| {
        t.script(&registered(&[A]), OneHolder, a_holds_at_one);

        // A's retry arrives while a checkpoint is being written. By the time the write finishes,
        // the lease has expired, but nothing has freed the record yet.
        t.script(&registered(&[A]), OneHolder, |w| {
            leads(w, ONE);
            w.cut_link(A, TWO);
            w.drop_next(ONE, A, 1);
            w.op(A, lock());
            w.run_for(ms(10));
            let token = match w.view(ONE) {
                Some(View::Server(server)) => server.leases.first().map(|lease| lease.token),
                _ => None,
            };

            w.hold(A, ONE);
            w.run_for(ms(980));
            w.hold(ONE, REGISTER);
            w.run_for(ms(15));
            let is_first_grant = |msg: &Msg| match msg {
                Msg::Reply(_, Reply::Granted { token: sent }) => Some(*sent) == token,
                _ => false,
            };
            let before = w.count_sent(ONE, A, is_first_grant);
            w.expect(before > 0, "the lock was free, but A was not granted it");

            w.deliver(A, ONE, |msg| matches!(msg, Msg::Request(_, Request::Acquire { .. })));
            w.release(ONE, REGISTER);
            w.run_for(ms(10));
            let regranted = w.count_sent(ONE, A, is_first_grant) - before;
            w.expect(regranted == 0, "A's lease has expired, but the leader has granted it again");
        });
    });
}
