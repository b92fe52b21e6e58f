//! Redlock: a majority of independent servers.

use super::*;

#[test]
fn a_majority_grants_the_lock() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&redlock(&[A, B], &FIVE, ms(0)), OneHolder, |w| {
            takes(w, A, "the lock is free on all five servers");
            holds(w, A, "all five servers have granted it");
            is_refused(w, B, "a majority rejected the request, so the attempt has failed");
            unlocks(w, A);
            takes(w, B, "A has released the lock");
        });
    });
}

#[test]
fn three_of_five_are_enough_and_two_are_not() {
    grade("D-I1 ServiceMutex", |t| {
        for (down, enough) in [(2, true), (3, false)] {
            t.script(&redlock(&[A], &FIVE, ms(0)), OneHolder, |w| {
                for server in &FIVE[..down] {
                    w.crash(*server);
                }
                let id = asks_for(w, A, ms(150));
                if enough {
                    granted(w, id, "three of five servers are up and the lock is free");
                    let all = w.answers(id).len();
                    w.expect(all == 1, format!("A should get one answer, but it got {all}"));
                } else {
                    told(w, id, Ret::Busy, "only two of five servers are up");
                }
            });
        }
    });
}

#[test]
fn an_attempt_fails_when_no_majority_is_possible() {
    grade("D-I4 ReleaseLiveness", |t| {
        // A holds the lock on three of the five servers, and B gets the other two.
        t.script(&redlock(&[A, B], &FIVE, ms(0)), OneHolder, |w| {
            for server in &FIVE[3..] {
                w.cut_link(A, *server);
            }
            takes(w, A, "three of five servers receive the request");
            is_refused(w, B, "three of five servers reject the request and two grant it");
            for server in &FIVE[3..] {
                let kept = shows(w, *server).0;
                w.expect(kept == 0, "B's attempt has failed, but a server still has B's lease");
            }
            holds(w, A, "B only released its own leases");
        });
        // This time, the other two servers are down. Three rejections are enough to rule out a
        // majority.
        t.script(&redlock(&[A, B], &FIVE, ms(0)), OneHolder, |w| {
            for server in &FIVE[3..] {
                w.crash(*server);
            }
            takes(w, A, "three of five servers are up");
            is_refused(
                w,
                B,
                "three of five servers reject the request, so no majority is possible",
            );
        });
        // Only two of five refuse: the other three are enough.
        t.script(&redlock(&[A, B], &FIVE, ms(0)), OneHolder, |w| {
            for server in &FIVE[2..] {
                w.cut_link(A, *server);
            }
            w.op(A, lock());
            w.run_for(ms(5));
            takes(w, B, "two of five servers reject the request and three grant it");
        });
    });
}

#[test]
fn a_server_that_answers_twice_counts_once() {
    grade("D-I1 ServiceMutex", |t| {
        gets_a_free_lock(t, &redlock(&[A], &FIVE, ms(0)), lock());
        t.script(&redlock(&[A, B], &FIVE, ms(0)), OneHolder, |w| {
            for server in &FIVE[2..] {
                w.crash(*server);
            }
            for server in &FIVE[..2] {
                w.duplicate_next(*server, A, ms(5));
            }
            let id = asks_for(w, A, ms(60));
            not_granted(w, id, "there are four replies, but only from two of five servers");
            doubts(w, A, "two of five servers aren't a majority");
        });
    });
}

#[test]
fn redlocks_deadline_counts_from_when_the_requests_were_sent() {
    grade("D-I5 ConservativeClient", |t| {
        t.script(&redlock(&[A], &FIVE, ms(0)), OneHolder, |w| {
            for server in FIVE {
                w.delay(server, A, ms(80));
            }
            let sent = w.now();
            let id = asks_for(w, A, ms(95));
            granted(w, id, "all five have granted it, and the replies took 80 ms");
            let until = match w.view(A) {
                Some(View::Client(client)) => client.held.first().and_then(|h| h.valid_until),
                _ => None,
            };
            let latest = sent.as_micros() + (TTL * 99 / 101).as_micros() as u64;
            let until = until.map_or(0, |until| w.true_time(A, until).as_micros());
            let right = (latest - 3_000..=latest).contains(&until);
            let text = format!(
                "A should act as the holder until {latest} µs, counting from when it sent the \
                 request, but it does until {until} µs"
            );
            w.expect(right, text);
        });
    });
}

#[test]
fn if_the_majority_arrives_too_late_the_lock_is_released() {
    grade("D-I5 ConservativeClient", |t| {
        gets_a_free_lock(t, &redlock(&[A], &FIVE, ms(0)), lock());
        t.script(&redlock(&[A], &FIVE, ms(0)), OneHolder, |w| {
            for server in FIVE {
                w.delay(server, A, ms(60));
            }
            let id = w.op(A, lock_for(ms(50)));
            w.run_for(ms(300));
            told(w, id, Ret::Busy, "the replies took 60 ms, and the leases only last for 50 ms");
            let told = FIVE.into_iter().filter(|s| w.count_sent(A, *s, is_release) > 0);
            let told = told.count();
            w.expect(
                told == 5,
                format!("all five servers should receive a release, but {told} did"),
            );
        });
    });
}

#[test]
fn a_restarted_server_is_silent_until_all_leases_have_expired() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&redlock(&[A, B], &THREE, TTL), OneHolder, |w| {
            let second = amnesia(w);
            told(w, second, Ret::Busy, "server 2 has just restarted and must not answer");
            w.run_for(TTL);
            let third = asks_for(w, B, ms(150));
            granted(
                w,
                third,
                "server 2 has been up for more than a TTL, and A's lease has expired",
            );
        });
    });
}

#[test]
fn a_restarted_server_answers_as_soon_as_its_silent_period_ends() {
    grade("D-I4 ReleaseLiveness", |t| {
        t.script(&redlock(&[A], &THREE, ms(400)), OneHolder, |w| {
            w.run_for(ms(390));
            let early = w.op(A, lock_for(ms(300)));
            w.run_for(ms(8));
            waits(w, early, "the servers are silent for the first 400 ms");
            w.run_for(ms(117));
            told(w, early, Ret::Busy, "A has waited for 100 ms, and no server has answered");
            takes(w, A, "the servers have been up for more than 400 ms");
        });
        t.script(&redlock(&[A], &THREE, ms(400)), OneHolder, |w| {
            w.run_for(ms(399));
            takes(w, A, "its request arrives when exactly 400 ms have passed");
        });
    });
}

#[test]
fn redlock_loses_locks_without_delayed_restarts() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&redlock(&[A, B], &THREE, ms(0)), (), |w| {
            let second = amnesia(w);
            granted(w, second, "server 2 has forgotten A's lease and replies right away");
            for both in [A, B] {
                holds(w, both, "server 2 has forgotten A, so two clients should hold the lock");
            }
        });
        let lost = violations(&forgetful(ms(0)));
        t.check(
            lost > 0,
            format!(
                "in {RUNS} runs with crashes and no restart delay, the lock never had two holders"
            ),
        );
    });
}

#[test]
fn random_runs_of_redlock_with_delayed_restarts() {
    grade("D-I1 ServiceMutex", |t| {
        t.swarm(&forgetful(TTL), OneHolder);
    });
}

#[test]
fn a_majority_means_a_majority_of_all_the_servers() {
    grade("D-I1 ServiceMutex", |t| {
        t.script(&redlock(&[A, B], &FIVE, ms(0)), OneHolder, |w| {
            for server in &FIVE[..2] {
                w.cut_link(A, *server);
            }
            takes(w, A, "three of five servers receive the request");
            // B first receives the two grants, and then the rejections one at a time.
            for server in FIVE {
                w.hold(server, B);
            }
            let id = asks(w, B);
            for server in FIVE {
                w.deliver(server, B, |_| true);
                not_granted(w, id, "only two of five servers have granted it");
            }
            told(w, id, Ret::Busy, "three of five servers rejected the request");
        });
        a_refusal_counts_once_too(t);
        a_failed_attempt_is_released_everywhere(t);
        answers_after_the_majority_change_nothing(t);
    });
}

/// Has A request a lease of `millis` ms from all five servers. Returns A, its operation and the ID
/// of its requests.
#[track_caller]
fn attempt(t: &mut Test, millis: u64) -> (Alone, node::OpId, RequestId) {
    let mut a = Alone::of(&redlock(&[A], &FIVE, ms(0)), A);
    let op = a.op(lock_for(ms(millis)));
    let id = a.last(t, is_acquire, "the request for the lock");
    (a, op, id)
}

fn a_refusal_counts_once_too(t: &mut Test) {
    let grant = Reply::Granted { token: Token::NONE };
    let (mut a, op, id) = attempt(t, 1_000);
    for server in [FIVE[0], FIVE[0], FIVE[1], FIVE[1]] {
        a.receive(server, Msg::Reply(id, Reply::Refused));
    }
    for server in &FIVE[2..] {
        a.receive(*server, Msg::Reply(id, grant.clone()));
    }
    let text = "two servers each rejected the request twice, and three granted it: the answers";
    t.check_eq(a.answers(op), vec![Ret::Locked { token: Token::NONE }], text);
}

fn a_failed_attempt_is_released_everywhere(t: &mut Test) {
    let (mut a, _, id) = attempt(t, 1_000);
    a.receive(FIVE[0], Msg::Reply(id, Reply::Granted { token: Token::NONE }));
    for server in &FIVE[1..4] {
        a.receive(*server, Msg::Reply(id, Reply::Refused));
    }
    for (server, what) in [(FIVE[0], "has granted the lock"), (FIVE[4], "has not answered")] {
        let told = a.sent.iter().any(|(_, to, msg)| *to == server && is_release(msg));
        t.check(
            told,
            format!(
                "three servers rejected the request, but the one that {what} wasn't sent a release"
            ),
        );
    }
}

fn answers_after_the_majority_change_nothing(t: &mut Test) {
    let grant = Reply::Granted { token: Token::NONE };
    let (mut a, _, id) = attempt(t, 1_000);
    for server in &FIVE[..3] {
        a.receive(*server, Msg::Reply(id, grant.clone()));
    }
    a.run_to(500);
    // The last server in this list replies a second time, to a duplicate of the request.
    for server in [FIVE[3], FIVE[4], FIVE[0]] {
        let before = (a.lease(&name()), a.requests(is_release));
        for reply in [grant.clone(), Reply::Refused] {
            let text = format!(
                "A holds the lock, and {reply:?} arrives late: A's state (lease, releases sent)"
            );
            a.receive(server, Msg::Reply(id, reply));
            t.check_eq(&(a.lease(&name()), a.requests(is_release)), &before, text);
        }
    }
}

#[test]
fn redlock_uses_the_configured_drift() {
    grade("D-I5 ConservativeClient", |t| {
        // With 10% drift, 1000 ms counts as 818 ms.
        t.script(&drifting(redlock(&[A], &FIVE, ms(0)), 100_000), OneHolder, |w| {
            takes(w, A, FREE);
            w.run_for(ms(800));
            holds(w, A, "clocks may drift by 10%, and less than 818 ms have passed");
            w.run_for(ms(20));
            doubts(w, A, "clocks may drift by 10%, and 818 ms have passed");
        });
    });
}

#[test]
fn a_majority_that_answers_exactly_at_the_deadline_is_too_late() {
    grade("D-I5 ConservativeClient", |t| {
        gets_a_free_lock(t, &redlock(&[A], &THREE, ms(0)), lock());
        // 101 ms · 0.99 / 1.01 = 99 ms, and A's `patience` is 100 ms.
        t.script(&redlock(&[A], &THREE, ms(0)), OneHolder, |w| {
            for server in THREE {
                w.hold(server, A);
            }
            let id = w.op(A, lock_for(ms(101)));
            w.run_for(ms(99));
            for server in THREE {
                w.deliver(server, A, |_| true);
            }
            told(
                w,
                id,
                Ret::Busy,
                "three servers have granted it, but their replies arrive exactly at the deadline",
            );
        });
    });
}

#[test]
fn a_reply_after_the_deadline_ends_the_attempt() {
    grade("D-I5 ConservativeClient", |t| {
        gets_a_free_lock(t, &redlock(&[A], &THREE, ms(0)), lock());
        t.script(&redlock(&[A], &THREE, ms(0)), OneHolder, |w| {
            w.crash(THREE[1]);
            w.crash(THREE[2]);
            w.delay(THREE[0], A, ms(60));
            let id = w.op(A, lock_for(ms(50)));
            w.run_for(ms(70));
            let why = "a server replied after 61 ms, and the lease lasts for 50 ms, so it's too \
                       late for a majority";
            told(w, id, Ret::Busy, why);
        });
        a_refusal_after_the_deadline_ends_the_attempt(t);
    });
}

fn a_refusal_after_the_deadline_ends_the_attempt(t: &mut Test) {
    let (mut a, op, id) = attempt(t, 50);
    a.run_to(60);
    a.receive(FIVE[0], Msg::Reply(id, Reply::Refused));
    let text = "the first server rejects the request after 60 ms, and the lease lasts for \
                50 ms: the answers";
    t.check_eq(a.answers(op), vec![Ret::Busy], text);
}
