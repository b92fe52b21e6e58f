//! Replies that arrive late, twice or out of order.

use super::*;

#[test]
fn a_late_renewal_leaves_another_clients_lease_alone() {
    grade("D-I3 Ownership", |t| {
        t.script(&sessions(&[A, B]), Ownership::default(), |w| {
            takes(w, A, FREE);
            w.hold(A, SERVER);
            w.run_for(TTL);
            takes(w, B, "A's renewals have not arrived, and its lease has expired");
            w.run_for(ms(90));
            w.release(A, SERVER);
            w.run_for(ms(50));
            holds(w, B, "A's late renewals have arrived, and must not change B's lease");
        });
    });
}

#[test]
fn nothing_is_renewed_after_unlock() {
    grade("D-I7 NoResurrection", |t| {
        // The application unlocks before the grant arrives, and the release is lost.
        t.script(&sessions(&[A, B]), NoResurrection::default(), |w| {
            w.hold(SERVER, A);
            asks(w, A);
            w.drop_next(A, SERVER, 1);
            w.op(A, unlock());
            w.release(SERVER, A);
            w.run_for(TTL + TTL / 2);
            doubts(w, A, "A unlocked before the grant arrived");
            takes(w, B, "A has not renewed its lease for more than a TTL");
        });
        // The application unlocks while a renewal is in flight, and all its releases are lost.
        t.script(&sessions(&[A, B]), NoResurrection::default(), |w| {
            takes(w, A, FREE);
            w.run_for(ms(310));
            w.hold(SERVER, A);
            w.run_for(ms(20));
            w.cut_link(A, SERVER);
            w.op(A, unlock());
            w.release(SERVER, A);
            w.run_for(ms(400));
            w.heal_link(A, SERVER);
            w.run_for(TTL);
            doubts(w, A, "A unlocked before the reply to its renewal arrived");
            takes(w, B, "A has not renewed its lease for more than a TTL");
        });
    });
}

#[test]
fn a_lost_renewal_is_followed_by_another() {
    grade("D-I8 KeepAlive", |t| {
        for (from, to) in [(A, SERVER), (SERVER, A)] {
            t.script(&sessions(&[A, B]), watched(), |w| {
                takes(w, A, FREE);
                for _ in 1..=3 {
                    w.drop_next(from, to, 1);
                    for _ in 0..20 {
                        w.run_for(ms(100));
                        holds(w, A, format!("one message from {from} to {to} was lost"));
                    }
                }
                is_refused(w, B, "A holds the lock");
            });
        }
    });
}

#[test]
fn a_late_reply_to_an_earlier_renewal_doesnt_shorten_the_time_to_act() {
    grade("D-I8 KeepAlive", |t| {
        t.script(&sessions(&[A]), watched(), |w| {
            takes(w, A, FREE);
            w.run_for(ms(90));
            // The replies to two renewals arrive out of order.
            w.hold(SERVER, A);
            w.run_for(ms(650));
            let answer = |n| move |m: &Msg| matches!(m, Msg::Reply(id, _) if id.seq == n);
            let seq = |(_, _, m): &(Addr, Addr, &Msg)| match m {
                Msg::Reply(id, _) => Some(id.seq),
                _ => None,
            };
            let mut seqs: Vec<u32> = w.waiting().iter().filter_map(seq).collect();
            seqs.sort_unstable();
            let text = format!("two renewals should be answered by now, not {}", seqs.len());
            w.expect(seqs.len() >= 2, text);
            for seq in seqs.into_iter().rev() {
                w.deliver(SERVER, A, answer(seq));
            }
            // No more replies arrive, so the later renewal determines how long A may act.
            w.run_for(ms(850));
            holds(w, A, "A's later renewal was answered, and was sent less than 980 ms ago");
        });
    });
}

#[test]
fn each_reply_counts_from_when_its_own_renewal_was_sent() {
    grade("D-I5 ConservativeClient", |t| {
        // The reply to the first renewal arrives after A has sent a second one, which is lost.
        t.script(&sessions(&[A]), ConservativeClient::default(), |w| {
            takes(w, A, FREE);
            w.run_for(ms(290));
            w.delay(SERVER, A, ms(400));
            w.run_for(ms(100));
            w.cut_link(A, SERVER);
            w.run_for(TTL * 2);
            doubts(w, A, "only A's first renewal has been answered, and it was sent two TTLs ago");
        });
    });
}

#[test]
fn a_duplicate_reply_doesnt_change_anything() {
    grade("D-I7 NoResurrection", |t| {
        // A duplicate of the grant arrives while A is renewing, or while it's releasing the lock.
        t.script(&sessions(&[A, B]), watched(), |w| {
            w.duplicate_next(SERVER, A, ms(800));
            w.op(A, lock());
            for _ in 0..30 {
                w.run_for(ms(100));
                holds(w, A, "A's renewals are answered, and a duplicate of the grant has arrived");
            }
        });
        t.script(&sessions(&[A, B]), watched(), |w| {
            w.duplicate_next(SERVER, A, ms(100));
            w.op(A, lock());
            w.run_for(ms(50));
            w.cut_link(A, SERVER);
            let back = w.op(A, unlock());
            w.run_for(ms(150));
            doubts(w, A, "A is releasing the lock, and a duplicate of the grant has arrived");
            w.heal_link(A, SERVER);
            w.run_for(ms(200));
            told(w, back, Ret::Unlocked, "A's release has reached the server");
            takes(w, B, "A has released the lock");
        });
        // A duplicate of a renewal's reply arrives when A can no longer reach the server.
        t.script(&sessions(&[A]), watched(), |w| {
            takes(w, A, FREE);
            w.run_for(ms(310));
            w.duplicate_next(SERVER, A, ms(800));
            w.run_for(ms(80));
            w.cut_link(A, SERVER);
            w.run_for(TTL);
            doubts(
                w,
                A,
                "only one renewal was answered, twice, and it was sent more than a TTL ago",
            );
        });
        only_the_first_answer_to_a_renewal_counts(t);
    });
}

fn only_the_first_answer_to_a_renewal_counts(t: &mut Test) {
    for reply in [Reply::Done, Reply::Missing] {
        let mut a = session_of(sessions(&[A]));
        grant(t, &mut a, lock(), Token::NONE);
        a.run_to(700);
        let id = a.last(t, is_renewal, "a renewal");
        let what = format!("{reply:?} arrives for a request that wasn't a renewal");
        a.ignores(t, SERVER, Msg::Reply(RequestId { seq: 1_000, ..id }, reply.clone()), &what);

        let mut releasing = a.clone();
        releasing.op(unlock());
        let what = format!("A is releasing the lock, and {reply:?} arrives for its last renewal");
        releasing.ignores(t, SERVER, Msg::Reply(id, reply.clone()), &what);

        a.reply(id, Reply::Done);
        a.run_to(800);
        let what = format!("a renewal was answered with Done, and then again with {reply:?}");
        a.ignores(t, SERVER, Msg::Reply(id, reply), &what);
    }
}

#[test]
fn renewals_that_were_lost_earlier_dont_matter() {
    grade("D-I5 ConservativeClient", |t| {
        t.script(&sessions(&[A]), (), |w| {
            takes(w, A, FREE);
            for lost in 1..=8 {
                w.drop_next(A, SERVER, 1);
                w.run_for(TTL);
                let why =
                    format!("{lost} renewals were lost, and each time the next one was answered");
                holds(w, A, why);
            }
            w.crash(SERVER);
            w.restart(SERVER);
            w.run_for(TTL / 3 + ms(5));
            doubts(w, A, "the server replied that A's lease no longer exists");
        });
    });
}

#[test]
fn a_late_rejection_leaves_a_newer_grant_alone() {
    grade("D-I8 KeepAlive", |t| {
        t.script(&sessions(&[A, B]), watched(), |w| {
            takes(w, B, FREE);
            // The rejection is delayed, so A retries its request.
            w.hold(SERVER, A);
            let id = asks(w, A);
            unlocks(w, B);
            w.run_for(ms(40));
            w.deliver(SERVER, A, |m| matches!(m, Msg::Reply(_, Reply::Granted { .. })));
            granted(w, id, "B unlocked, and then A asked again");
            w.release(SERVER, A);
            for _ in 0..20 {
                w.run_for(ms(100));
                holds(w, A, "an earlier request for the lock got a late rejection");
            }
        });
    });
}

#[test]
fn a_client_paused_past_its_deadline_loses_the_lock_and_can_retake_it() {
    grade("D-I8 KeepAlive", |t| {
        // The reply arrives right away, but A is paused until its old deadline has passed. By
        // then, A can't tell whether a yes is about the lease that it had, or a newer one.
        t.script(&sessions(&[A]), watched(), |w| {
            takes(w, A, FREE);
            w.run_until(TTL, |w| renewals(w, A) == 2);
            w.pause(A);
            w.run_for(ms(700));
            w.resume(A);
            w.run_for(ms(100));
            for _ in 0..19 {
                w.run_for(ms(100));
                doubts(w, A, "A only read the server's yes after its deadline");
            }
            takes(w, A, "A has lost the lock, and its lease has expired");
        });
    });
}

#[test]
fn a_late_duplicate_of_the_grant_doesnt_change_anything() {
    grade("D-I8 KeepAlive", |t| {
        // By the time the duplicate arrives, the original deadline has passed, but renewals have
        // extended it.
        t.script(&sessions(&[A]), watched(), |w| {
            w.duplicate_next(SERVER, A, ms(1_200));
            takes(w, A, FREE);
            for _ in 0..20 {
                w.run_for(ms(100));
                holds(
                    w,
                    A,
                    "each renewal is answered, and a late duplicate of the grant has arrived",
                );
            }
        });
        a_copy_of_the_grant_changes_nothing_in_any_phase(t);
    });
}

fn a_copy_of_the_grant_changes_nothing_in_any_phase(t: &mut Test) {
    for unlocks in [false, true] {
        let mut a = session_of(sessions(&[A]));
        let id = grant(t, &mut a, lock(), Token::NONE);
        if unlocks {
            a.op(unlock());
        }
        // Before and after the first renewal, and after the deadline.
        for millis in [100, 500, 990] {
            a.run_to(millis);
            let phase = if unlocks { "is releasing the lock" } else { "got the lock at 0 ms" };
            let what = format!("A {phase}, and a duplicate of its grant arrives at {millis} ms");
            a.ignores(t, SERVER, Msg::Reply(id, Reply::Granted { token: Token::NONE }), &what);
        }
    }
}

#[test]
fn a_rejection_counts_even_if_a_later_renewal_was_answered_first() {
    grade("D-I5 ConservativeClient", |t| {
        // The second renewal arrives first. Then the server forgets its leases, and the first
        // arrives.
        t.script(&sessions(&[A]), (), |w| {
            takes(w, A, FREE);
            w.hold(A, SERVER);
            w.run_for(ms(670));
            let seq = |m: &Msg| match m {
                Msg::Request(id, _) => id.seq,
                _ => 0,
            };
            let waiting: Vec<u32> = w.waiting().iter().map(|(_, _, m)| seq(m)).collect();
            let text = format!("two renewals should have been sent by now, not {}", waiting.len());
            w.expect(waiting.len() >= 2, text);
            let second = waiting.into_iter().max();
            w.deliver(A, SERVER, |m| Some(seq(m)) == second);
            w.run_for(ms(5));
            holds(w, A, "A's second renewal was answered");
            w.crash(SERVER);
            w.restart(SERVER);
            w.release(A, SERVER);
            w.run_for(ms(5));
            doubts(
                w,
                A,
                "the reply to A's first renewal arrived last and said that the lease is gone",
            );
        });
        the_first_answer_to_a_renewal_counts_at_any_age(t);
    });
}

/// One renewal goes unanswered while up to twelve later ones succeed. Then its reply arrives.
fn the_first_answer_to_a_renewal_counts_at_any_age(t: &mut Test) {
    let mut a = session_of(sessions(&[A]));
    grant(t, &mut a, lock(), Token::NONE);
    a.run_to(400);
    let (old, mut answered) = (a.last(t, is_renewal, "a renewal"), a.requests(is_renewal).len());
    for millis in (450..=4_500).step_by(50) {
        a.run_to(millis);
        for (_, id) in a.requests(is_renewal).split_off(answered) {
            a.reply(id, Reply::Done);
            answered += 1;
        }
        for (reply, wanted) in [(Reply::Done, true), (Reply::Missing, false)] {
            let mut a = a.clone();
            a.reply(old, reply.clone());
            let holds = a.lease(&name()).is_some();
            let text = format!(
                "an early renewal gets its first reply, {reply:?}, at {millis} ms, after all \
                 later renewals succeeded: whether A may act"
            );
            t.check_eq(holds, wanted, text);
        }
    }
}

#[test]
fn a_late_yes_doesnt_bring_back_a_lock_that_was_lost() {
    grade("D-I5 ConservativeClient", |t| {
        // The first renewal succeeds, but its reply is delayed. Meanwhile, the server forgets its
        // leases, and its rejection of the second renewal arrives first.
        t.script(&sessions(&[A, B]), (), |w| {
            takes(w, A, FREE);
            w.run_until(TTL, |w| renewals(w, A) == 1);
            w.hold(SERVER, A);
            w.run_for(ms(5));
            w.crash(SERVER);
            w.restart(SERVER);
            takes(w, B, "the server has forgotten A's lease");
            w.run_until(TTL, |w| renewals(w, A) == 2);
            w.run_for(ms(5));
            let is_no = |m: &Msg| matches!(m, Msg::Reply(_, reply) if *reply != Reply::Done);
            w.deliver(SERVER, A, is_no);
            doubts(w, A, "B holds the lock, and the server rejected A's second renewal");
            w.release(SERVER, A);
            w.run_for(ms(5));
            let why =
                "the server rejected A's second renewal, and then the yes to the first one arrived";
            doubts(w, A, why);
            let late = w.op(A, act());
            told(w, late, Ret::NotHeld, why);
            let sent = renewals(w, A);
            w.run_for(TTL);
            renewed_no_more(w, A, sent, why);
        });
    });
}

#[test]
fn a_very_late_reply_to_a_renewal_doesnt_end_the_lock() {
    grade("D-I8 KeepAlive", |t| {
        // One renewal's reply is so late that the deadline it would set has already passed. Later
        // renewals have succeeded in the meantime.
        t.script(&sessions(&[A]), watched(), |w| {
            takes(w, A, FREE);
            w.delay(SERVER, A, ms(1_200));
            w.run_for(ms(400));
            w.delay(SERVER, A, ms(1));
            for _ in 0..20 {
                w.run_for(ms(100));
                holds(w, A, "one renewal was answered late, and all later ones right away");
            }
        });
    });
}
