//! Stage 5: a session that waited for a lock confirms the grant before it uses it. The tests call
//! the renewal that does this a "check".

use super::*;

#[test]
fn a_grant_after_a_wait_is_checked() {
    grade("D-I5 ConservativeClient", |t| {
        let checkers = (ServiceMutex::default(), ConservativeClient::default());
        t.script(&sessions(&MANY), checkers, |w| {
            let ids = line_up(w, &[B]);
            w.delay(SERVER, B, ms(200));
            let before = renewals(w, B);

            w.op(A, unlock());
            w.run_for(ms(250));
            waits(w, ids[0], "B was granted the lock, but can't know yet when its lease started");
            let renewed = renewals(w, B) > before;
            w.expect(renewed, "B was granted the lock after a wait, but it has not renewed it");

            w.run_for(ms(250));
            granted(w, ids[0], "B's renewal was answered");
        });
    });
}

#[test]
fn the_deadline_after_a_check_counts_from_when_the_check_was_sent() {
    grade("D-I5 ConservativeClient", |t| {
        // The reply to B's first renewal is slow, and its retries never reach the server.
        let checkers = (ServiceMutex::default(), ConservativeClient::default());
        t.script(&sessions(&[A, B]), checkers.clone(), |w| {
            let ids = line_up(w, &[B]);
            w.hold(B, SERVER);
            a_unlocks(w);
            w.delay(SERVER, B, ms(200));
            w.deliver(B, SERVER, is_renewal);
            w.run_for(ms(210));
            granted(w, ids[0], "B's first renewal was answered, after 200 ms");

            w.run_for(TTL);
            doubts(w, B, "only B's first renewal has reached the server, more than a TTL ago");
        });

        // The next renewal is due a third of the TTL after the check was sent, which leaves time to
        // lose one.
        t.script(&patient(sessions(&[A, B])), checkers, |w| {
            let ids = line_up(w, &[B]);
            w.delay(SERVER, B, ms(280));
            w.op(A, unlock());
            w.run_for(ms(575));
            granted(w, ids[0], "the grant and the reply to B's renewal took 280 ms each");

            w.drop_next(B, SERVER, 1);
            for _ in 0..20 {
                w.run_for(ms(100));
                holds(w, B, "one renewal was lost, with enough time left for the next one");
            }
        });
    });
}

#[test]
fn a_waiters_grant_doesnt_count_if_it_arrives_after_its_deadline() {
    grade("D-I5 ConservativeClient", |t| {
        let checkers = (ServiceMutex::default(), ConservativeClient::default(), OneHolder);
        t.script(&sessions(&MANY), checkers, |w| {
            let ids = line_up(w, &[B, C]);

            // The grant is in flight for longer than its lease lasts. By the time it arrives, C has
            // the lock.
            w.hold(SERVER, B);
            w.op(A, unlock());
            w.run_for(longest(TTL) + ms(100));
            granted(w, ids[1], "B's lease has expired, and C is next");

            w.release(SERVER, B);
            w.run_for(ms(100));
            told(
                w,
                ids[0],
                Ret::Busy,
                "B checked its grant, and the server replied that the lease is gone",
            );
            holds(w, C, "B's lease expired before C's started");

            // The retries that B sent while it was waiting for a reply put it back in the queue.
            unlocks(w, C);
            takes(w, D, "C has unlocked, and B has given up and left the queue");
        });
    });
}

#[test]
fn a_lost_grant_is_asked_for_again() {
    grade("D-I6 NoHerd", |t| {
        let checkers = (ServiceMutex::default(), NoHerd::default());
        t.script(&sessions(&MANY), checkers, |w| {
            let ids = line_up(w, &[B, C]);
            w.drop_next(SERVER, B, 1);
            w.op(A, unlock());
            w.run_for(ms(200));
            granted(w, ids[0], "B's grant was lost, and B has asked again");
            waits(w, ids[1], "B holds the lock");
        });
    });
}

#[test]
fn a_lost_check_is_sent_again() {
    grade("D-I8 KeepAlive", |t| {
        let checkers = (ServiceMutex::default(), ConservativeClient::default());
        t.script(&sessions(&MANY), checkers, |w| {
            let ids = line_up(w, &[B]);
            w.hold(B, SERVER);
            a_unlocks(w);
            let renewed = w.waiting().iter().any(|(_, _, msg)| is_renewal(msg));
            w.expect(renewed, "B was granted the lock after a wait, but it has not renewed it");

            w.lose(B, SERVER, is_renewal);
            w.release(B, SERVER);
            w.run_for(ms(100));
            granted(w, ids[0], "B's renewal was lost, and after 50 ms B should have sent another");
        });
    });
}

#[test]
fn an_unlock_during_the_check_releases_the_lock() {
    grade("D-I4 ReleaseLiveness", |t| {
        let checkers = (ServiceMutex::default(), OneHolder);
        t.script(&sessions(&MANY), checkers, |w| {
            let ids = line_up(w, &[B]);
            w.hold(SERVER, B);
            a_unlocks(w);
            let is_grant = |msg: &Msg| matches!(msg, Msg::Reply(_, Reply::Granted { .. }));
            w.deliver(SERVER, B, is_grant);
            w.run_for(ms(5));
            waits(w, ids[0], "B's renewal is not answered yet");

            let release = w.op(B, unlock());
            told(w, ids[0], Ret::NotHeld, "B unlocked before it knew that it had the lock");
            told(w, release, Ret::Unlocked, "B unlocks a lock that it's still waiting for");

            w.run_for(ms(10));
            w.release(SERVER, B);
            w.run_for(ms(10));
            doubts(w, B, "the reply to B's renewal arrives after the unlock");
            takes(w, C, "B has unlocked");
        });
    });
}

#[test]
fn a_full_queue_rejects_new_clients() {
    grade("D-I6 NoHerd", |t| {
        let scene = sessions(&MANY).configured(|_, cfg| {
            if let CastConfig::Server(cfg) = cfg {
                cfg.max_waiters = 2;
            }
        });

        t.script(&scene, NoHerd::default(), |w| {
            let ids = line_up(w, &[B, C, D]);
            waits(w, ids[0], "there is room for two, and B was the first");
            told(w, ids[2], Ret::Busy, "there is room for two, and D was the third");

            // B and C haven't had a reply, so they retry every 50 ms.
            w.run_for(ms(200));
            for id in &ids[..2] {
                waits(w, *id, "the client retries a request that is already in the full queue");
            }

            a_unlocks(w);
            granted(w, ids[0], "A has unlocked and B is next");
        });
    });
}

#[test]
fn a_client_that_has_waited_checks_its_lease() {
    grade("D-I5 ConservativeClient", |t| {
        // After a long wait, the grant spends part of its TTL in flight.
        t.script(&sessions(&[A, B, C]), ConservativeClient::default(), |w| {
            takes(w, A, FREE);
            let second = stands_in_line(w, B);
            w.run_for(ms(2_000));

            w.delay(SERVER, B, ms(240));
            w.op(A, unlock());
            w.run_for(ms(600));
            granted(w, second, "the reply to B's renewal has arrived");
            w.run_for(TTL * 2);
            holds(w, B, "B renews, and each renewal is answered");
        });

        // B is cut off until its lease has expired and C has the lock.
        t.script(&sessions(&[A, B, C]), ConservativeClient::default(), |w| {
            takes(w, A, FREE);
            let second = stands_in_line(w, B);

            w.isolate(B);
            w.op(A, unlock());
            w.run_for(TTL + ms(10));
            takes(w, C, "B's lease has expired");

            w.heal();
            w.run_for(TTL);
            not_granted(w, second, "B's lease had expired before the grant arrived");
            holds(w, C, "C renews");
            doubts(w, B, "C holds the lock");
        });

        // The application unlocks while the grant is in flight, so the grant must not take effect.
        t.script(&sessions(&[A, B]), ConservativeClient::default(), |w| {
            takes(w, A, FREE);
            stands_in_line(w, B);

            w.hold(SERVER, B);
            w.op(A, unlock());
            w.run_for(ms(10));
            w.op(B, unlock());
            w.release(SERVER, B);
            w.run_for(TTL + TTL / 2);
            doubts(w, B, "B has unlocked while the grant was on its way");
        });
    });
}

#[test]
fn a_duplicate_grant_doesnt_change_anything_after_an_unlock() {
    grade("D-I5 ConservativeClient", |t| {
        // A duplicate of the grant arrives while B is releasing the lock.
        t.script(&sessions(&[A, B]), ConservativeClient::default(), |w| {
            takes(w, A, FREE);
            stands_in_line(w, B);
            w.duplicate_next(SERVER, B, ms(60));
            a_unlocks(w);
            holds(w, B, "A has unlocked and B was next");

            w.hold(SERVER, B);
            let release = w.op(B, unlock());
            w.run_for(ms(80));
            doubts(w, B, "B is releasing the lock, and a duplicate of its grant has arrived");

            w.release(SERVER, B);
            w.run_for(ms(100));
            doubts(w, B, "B has released the lock");
            told(
                w,
                release,
                Ret::Unlocked,
                "B has unlocked the lock that it held; a duplicate of its grant doesn't matter",
            );
        });

        a_further_grant_changes_nothing_for_a_holder(t);
    });
}

fn a_further_grant_changes_nothing_for_a_holder(t: &mut Test) {
    let (mut a, _, acquire) = confirming(t);
    let check = a.last(t, is_renewal, "a check of the grant");
    a.reply(check, Reply::Done);

    for phase in ["holds the lock", "is releasing the lock"] {
        for token in [Token(1), Token(2)] {
            let what = format!("A {phase} with token 1, and a grant with token {token} arrives");
            a.ignores(t, SERVER, Msg::Reply(acquire, Reply::Granted { token }), &what);
        }
        a.op(unlock());
    }
}

#[test]
fn a_confirmation_after_the_deadline_doesnt_count() {
    grade("D-I5 ConservativeClient", |t| {
        gets_a_free_lock(t, &sessions(&[A]), lock_waiting(ms(500)));
        t.script(&sessions(&[A]), ConservativeClient::default(), |w| {
            w.delay(SERVER, A, ms(150));
            let id = w.op(A, Op::Lock { name: name(), ttl: ms(100), wait: Some(ms(1_000)) });
            w.run_for(ms(2_000));
            not_granted(w, id, "each reply takes 150 ms, and the lease lasts for 100 ms");

            let releases = w.count_sent(A, SERVER, is_release);
            w.expect(
                releases > 0,
                "A isn't using the grant, so it should have released the lock, but it didn't",
            );
        });
    });
}

#[test]
fn a_slow_confirmation_is_renewed_in_time() {
    grade("D-I8 KeepAlive", |t| {
        // The confirmation takes more than a third of the TTL, so the next renewal is already due
        // when it arrives.
        t.script(&patient(sessions(&[A, B])), ConservativeClient::default(), |w| {
            takes(w, A, FREE);
            let id = w.op(B, Op::Lock { name: name(), ttl: ms(400), wait: Some(ms(5_000)) });
            w.run_for(ms(10));

            w.op(A, unlock());
            w.run_until(ms(10), |w| renewals(w, B) > 0);
            w.hold(SERVER, B);
            w.run_for(ms(280));
            w.release(SERVER, B);
            w.run_for(ms(5));
            granted(w, id, "the reply to B's renewal took 280 ms, and the lease lasts for 400 ms");

            for _ in 0..20 {
                w.run_for(ms(50));
                holds(w, B, "that reply was slow, and each later renewal is answered right away");
            }
        });

        the_check_that_is_answered_decides(t);
        random_answers::only_a_check_of_the_newest_grant_decides(t);
    });
}

/// Sets up a session A that waits for the lock, and receives a grant with token 1 at 100 ms.
/// Returns the session, its operation and the ID of its request.
#[track_caller]
pub fn confirming(t: &mut Test) -> (Alone, OpId, dist_lock::RequestId) {
    let mut a = session_of(fenced(&[A]));
    let op = a.op(lock_waiting(ms(5_000)));
    a.run_to(100);
    let id = a.last(t, is_acquire, "the request for the lock");
    a.reply(id, Reply::Granted { token: Token(1) });
    (a, op, id)
}

fn the_check_that_is_answered_decides(t: &mut Test) {
    for nth in 0..4 {
        let (mut a, op, _) = confirming(t);
        a.run_to(260);
        let checks = a.requests(is_renewal);
        let times: Vec<_> = checks.iter().map(|(at, _)| *at).collect();
        t.check_eq(
            times,
            [100, 150, 200, 250].map(moment).to_vec(),
            "the grant arrived at 100 ms, and `retry_after` is 50 ms: the times of A's checks",
        );

        let (sent, id) = checks[nth];
        a.reply(id, Reply::Done);
        let reason = format!("only the check sent at {sent:?} was answered");
        let token = Token(1);
        t.check_eq(a.answers(op), vec![Ret::Locked { token }], format!("{reason}: the answers"));
        let expected = Some((token, deadline(sent, TTL, DRIFT_PPM)));
        t.check_eq(a.lease(&name()), expected, format!("{reason}: A's lease (token, deadline)"));

        let due = sent.as_micros() / 1_000 + 334;
        a.run_to(due);
        t.check_eq(
            a.requests(is_renewal).len() - checks.len(),
            1,
            format!("{reason}, so a renewal is due by {due} ms: renewals sent by then"),
        );
    }
}

#[test]
fn a_waiter_that_loses_contact_after_its_grant_gets_an_answer() {
    grade("D-I6 NoHerd", |t| {
        t.script(&sessions(&[A, B]), ConservativeClient::default(), |w| {
            takes(w, A, FREE);
            let id = w.op(B, lock_waiting(ms(200)));
            w.run_for(ms(10));
            w.cut_link(B, SERVER);
            a_unlocks(w);
            waits(w, id, "B was granted the lock, and its renewal was lost");

            w.run_for(ms(600));
            told(
                w,
                id,
                Ret::Unknown,
                "B's wait (200 ms) and its `patience` (300 ms) have both run out",
            );
        });
    });
}

#[test]
fn a_late_reply_with_an_older_grant_doesnt_change_the_token() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            takes(w, A, FREE);
            let id = stands_in_line(w, B);

            // B receives nothing for so long that its lease expires. One of its retries then gets a
            // second lease.
            w.hold(SERVER, B);
            a_unlocks(w);
            let token = |msg: &Msg| match msg {
                Msg::Reply(_, Reply::Granted { token }) => *token,
                _ => Token::NONE,
            };
            let newest = |w: &Script<Cast>| {
                w.waiting().into_iter().map(|(_, _, msg)| token(msg)).max().unwrap_or_default()
            };

            let first = newest(w);
            let regranted = w.run_until(TTL * 2, |w| newest(w) > first);
            w.expect(
                regranted,
                "B's first lease has expired, but its retried request didn't get a second grant",
            );

            let second = newest(w);
            w.deliver(SERVER, B, |msg| token(msg) == second);
            w.release(SERVER, B);
            w.run_for(ms(20));
            let actual = granted(w, id, "B has renewed its second grant");
            w.expect(
                actual == second,
                format!(
                    "B's second grant has token {second}, and then the first grant arrived. B's \
                     token should still be {second}, but it's {actual}"
                ),
            );
        });
    });
}

#[test]
fn confirming_a_later_grant_doesnt_confirm_an_earlier_one() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A, B, C]), Fencing::default(), |w| {
            let (id, c_token) = b_misses_its_turn(w);

            // B's old request gets it a second grant. Then its last renewal reaches the server.
            while w.waiting().iter().filter(|(_, _, msg)| is_renewal(msg)).count() > 1 {
                w.lose(B, SERVER, is_renewal);
            }
            w.hold(SERVER, B);
            w.release(B, SERVER);
            w.run_for(ms(5));

            // B receives the reply to the renewal before the second grant.
            w.deliver(SERVER, B, |msg| !matches!(msg, Msg::Reply(_, Reply::Granted { .. })));
            let actual = w.answer(id).cloned();
            let is_stale = matches!(actual, Some(Ret::Locked { token }) if token < c_token);
            w.expect(
                !is_stale,
                format!(
                    "B's first grant had expired before C got token {c_token}, but B's answer is \
                     {actual:?}"
                ),
            );
        });
    });
}

#[test]
fn a_confirmation_exactly_at_its_deadline_is_too_late() {
    grade("D-I5 ConservativeClient", |t| {
        gets_a_free_lock(t, &sessions(&[A]), lock_waiting(ms(500)));

        // Clocks may drift by 10%, and 110 ms · 0.9 / 1.1 = 90 ms.
        let scene = drifting(patient(sessions(&[A])), 100_000);
        t.script(&scene, ConservativeClient::default(), |w| {
            let id = w.op(A, Op::Lock { name: name(), ttl: ms(110), wait: Some(ms(5_000)) });

            w.run_until(ms(10), |w| renewals(w, A) > 0);
            w.hold(SERVER, A);
            w.run_for(ms(90));
            w.deliver(SERVER, A, |_| true);
            told(w, id, Ret::Busy, "the yes to A's renewal arrives exactly at its deadline");
        });
    });
}

#[test]
fn a_rejection_for_an_earlier_grant_leaves_a_later_one_alone() {
    grade("D-I6 NoHerd", |t| {
        t.script(&fenced(&[A, B, C]), Fencing::default(), |w| {
            let (id, _) = b_misses_its_turn(w);

            // B's old request gets it a second grant. Then its renewals of the first grant reach
            // the server.
            w.release(B, SERVER);
            w.run_for(ms(20));
            granted(w, id, "B's first lease has expired, and its second one has not");
        });

        only_an_answer_about_the_present_grant_counts(t);
    });
}

fn only_an_answer_about_the_present_grant_counts(t: &mut Test) {
    let (mut a, op, acquire) = confirming(t);
    let old = a.last(t, is_renewal, "a check of the grant");
    a.run_to(120);
    a.reply(acquire, Reply::Granted { token: Token(2) });
    let new = a.last(t, is_renewal, "a check of the second grant");

    for (id, reply) in [(old, Reply::Done), (old, Reply::Missing), (acquire, Reply::Refused)] {
        let message = format!(
            "A checks its second grant, and {reply:?} arrives for an earlier request: the answers"
        );
        a.reply(id, reply);
        t.check_eq(a.answers(op), vec![], message);
    }

    a.reply(new, Reply::Done);
    t.check_eq(
        a.answers(op),
        vec![Ret::Locked { token: Token(2) }],
        "the check of the second grant was answered: the answers",
    );
}

#[test]
fn a_client_that_is_willing_to_wait_gets_a_free_lock_from_a_leader() {
    grade("D-I8 KeepAlive", |t| {
        // The leader from stage 4 has no queue, but the session still checks its grant.
        t.script(&registered(&[A]), OneHolder, |w| {
            replicas::leads(w, ONE);
            let id = w.op(A, lock_waiting(ms(1_000)));
            w.run_for(ms(20));
            granted(w, id, "the lock is free, and A shows the leader its token");
        });
    });
}

#[test]
fn one_rejected_check_ends_the_wait() {
    grade("D-I6 NoHerd", |t| {
        // B's first renewal is lost. The second arrives when the server has forgotten its leases.
        t.script(&sessions(&[A, B]), ConservativeClient::default(), |w| {
            takes(w, A, FREE);
            let id = stands_in_line(w, B);
            w.hold(B, SERVER);
            a_unlocks(w);
            w.lose(B, SERVER, is_renewal);
            w.run_until(ms(100), |w| w.waiting().iter().any(|(_, _, msg)| is_renewal(msg)));

            w.crash(SERVER);
            w.restart(SERVER);
            w.release(B, SERVER);
            w.run_for(ms(5));
            told(w, id, Ret::Busy, "the server replied that B's lease no longer exists");
        });
    });
}
