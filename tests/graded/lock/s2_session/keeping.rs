//! A session keeps its lock alive, and stops acting as the holder once it can't be sure.

use super::*;

#[test]
fn the_deadline_of_a_lease() {
    grade("D-I5 ConservativeClient", |t| {
        let at = LocalTime::from_micros;
        let (sent, ten) = (at(5_000_000), ms(10_000));
        let text = "without drift, the deadline should be one full TTL after the request was sent";
        t.check_eq(deadline(sent, ten, 0), at(15_000_000), text);
        // 10 s · 0.99 / 1.01 = 9.80198… s, and never rounded up.
        let text = "with 1% drift, 10 s should count as 10 s · 0.99 / 1.01, rounded down";
        t.check_eq(deadline(sent, ten, 10_000), at(14_801_980), text);
        let text = "with 100 ppm drift, 1 ms should count as 999 µs, rounded down";
        t.check_eq(deadline(sent, ms(1), 100), at(5_000_999), text);
        // Floating-point rounding can put these deadlines a microsecond early or late.
        let text = "with 10% drift, 33 ms should count as 27 ms (use integer arithmetic)";
        t.check_eq(deadline(sent, ms(33), 100_000), at(5_027_000), text);
        let text = "with 100 ppm drift, 5001 µs should count as 4999 µs, rounded down";
        t.check_eq(deadline(sent, ms(5) + Duration::from_micros(1), 100), at(5_004_999), text);
        let text = "if a clock may stand still, the deadline should be `sent`";
        t.check_eq(deadline(sent, ten, 1_000_000), sent, text);
        let long = deadline(sent, Duration::from_secs(1 << 40), 10_000);
        t.check(long > sent, "a very long TTL should give a late deadline, but it overflowed");

        // The product of this TTL and a million does not fit in 64 bits.
        let year = Duration::from_secs(365 * 86_400);
        let text = "with 1% drift, a year should count as a year · 0.99 / 1.01, rounded down";
        t.check_eq(deadline(sent, year, 10_000), at(30_911_529_752_475), text);
    });
}

#[test]
fn a_session_keeps_its_lock() {
    grade("D-I8 KeepAlive", |t| {
        t.script(&sessions(&[A, B]), watched(), |w| {
            takes(w, A, FREE);
            for _ in 0..50 {
                w.run_for(ms(100));
                holds(w, A, "A's renewals are all answered");
            }
            let sent = renewals(w, A);
            let text =
                format!("there should be about 15 renewals in 5 TTLs, but there were {sent}");
            w.expect((14..=16).contains(&sent), text);
            is_refused(w, B, "A holds the lock");
            let back = w.op(A, unlock());
            doubts(w, A, "A has asked to unlock");
            w.run_for(ms(10));
            told(w, back, Ret::Unlocked, "A unlocks what it holds");
            takes(w, B, "A has released the lock");
            let sent = renewals(w, A);
            w.run_for(TTL);
            renewed_no_more(w, A, sent, "A has released the lock");
        });
    });
}

#[test]
fn a_lease_expires_if_it_isnt_renewed() {
    grade("D-I4 ReleaseLiveness", |t| {
        t.script(&sessions(&[A, B]), watched(), |w| {
            takes(w, A, FREE);
            w.run_for(ms(490));
            w.crash(A);
            w.run_for(TTL);
            takes(w, B, "A's last renewal was more than a TTL ago");
        });
    });
}

#[test]
fn a_slow_reply_leaves_less_time_to_act() {
    grade("D-I5 ConservativeClient", |t| {
        t.script(&sessions(&[A]), ConservativeClient::default(), |w| {
            w.delay(SERVER, A, ms(250));
            let first = w.op(A, lock());
            w.run_for(ms(260));
            granted(w, first, "the grant took 250 ms");
            // With a delay of 400 ms, a reply doesn't arrive until the next renewal has been sent.
            for slow in [250, 400] {
                w.delay(SERVER, A, ms(slow));
                for _ in 0..20 {
                    w.run_for(TTL / 10);
                    holds(w, A, format!("every renewal is answered, {slow} ms later"));
                }
            }
            w.cut_link(A, SERVER);
            w.run_for(TTL);
            doubts(w, A, "no renewal has reached the server for one TTL");
        });
    });
}

#[test]
fn a_slow_grant_is_renewed_in_time() {
    grade("D-I8 KeepAlive", |t| {
        // The lease may have begun when the request was sent, so a third of the TTL has nearly
        // passed.
        t.script(&sessions(&[A]), watched(), |w| {
            w.delay(SERVER, A, ms(280));
            let first = w.op(A, lock());
            w.run_for(ms(290));
            granted(w, first, "the grant took 280 ms");
            w.drop_next(A, SERVER, 1);
            for _ in 0..20 {
                w.run_for(ms(100));
                holds(w, A, "one renewal was lost, with enough time left for the next one");
            }
        });
    });
}

#[test]
fn a_grant_that_arrives_after_its_deadline_doesnt_count() {
    grade("D-I5 ConservativeClient", |t| {
        gets_a_free_lock(t, &sessions(&[A]), lock());
        t.script(&sessions(&[A, B]), ConservativeClient::default(), |w| {
            w.delay(SERVER, A, ms(150));
            let first = w.op(A, lock_for(ms(100)));
            w.run_for(ms(145));
            waits(w, first, "the grant is still on its way");
            let before = w.count_sent(A, SERVER, is_release);
            w.run_for(ms(15));
            told(w, first, Ret::Busy, "the deadline had passed when the grant arrived");
            doubts(w, A, "the deadline had passed when the grant arrived");
            let back = w.count_sent(A, SERVER, is_release) - before;
            w.expect(
                back > 0,
                "A isn't using the grant, so it should have released the lock, but it didn't",
            );
        });
    });
}

#[test]
fn the_deadline_holds_when_both_clocks_are_wrong() {
    grade("D-I5 ConservativeClient", |t| {
        t.script(&sessions(&[A]), ConservativeClient::default(), |w| {
            // The worst case: the server's clock runs as fast as allowed, and A's as slow as
            // allowed.
            w.set_rate(SERVER, DRIFT_PPM as i32);
            w.set_rate(A, -(DRIFT_PPM as i32));
            w.op(A, lock_for(TTL * 10));
            w.run_for(ms(10));
            holds(w, A, "A asked for a lock that was free");
            w.run_for(TTL * 5);
            w.cut_link(A, SERVER);
            w.run_for(TTL * 10);
            doubts(w, A, "no renewal has reached the server for one TTL");
        });
    });
}

#[test]
fn a_client_stops_acting_at_its_deadline() {
    grade("D-I5 ConservativeClient", |t| {
        t.script(&sessions(&[A, B]), ConservativeClient::default(), |w| {
            takes(w, A, FREE);
            w.isolate(A);
            let early = w.op(A, act());
            w.run_for(ms(900));
            told(w, early, Ret::Acted, "A acts right after the grant");
            holds(w, A, "less than 980 ms have passed since A sent its last answered request");
            w.run_for(ms(75));
            let late = w.op(A, act());
            told(
                w,
                late,
                Ret::NotHeld,
                "A wants to act more than 980 ms after sending its last answered request",
            );
            doubts(w, A, "more than 980 ms have passed since A sent its last answered request");
            w.run_for(ms(50));
            takes(w, B, "A's lease has expired");
            w.heal();
            w.run_for(TTL);
            doubts(w, A, "B holds the lock");
            is_refused(w, A, "B holds the lock");
        });
        // 1010 ms · 0.99 / 1.01 = 990 ms, so A must stop acting at exactly that time.
        t.script(&sessions(&[A]), ConservativeClient::default(), |w| {
            w.op(A, lock_for(ms(1_010)));
            w.run_for(ms(10));
            w.isolate(A);
            w.run_for(ms(980));
            let late = w.op(A, act());
            told(w, late, Ret::NotHeld, "A wants to act exactly at its deadline");
        });
    });
}

/// Has A take the lock, holds back the server's replies, and runs until A's deadline has passed.
/// The replies stay held until the caller releases them.
fn unheard(w: &mut Script<Cast>) {
    takes(w, A, FREE);
    w.hold(SERVER, A);
    w.run_for(ms(975));
    doubts(w, A, "A hasn't had a reply since the grant, and its deadline has passed");
}

#[test]
fn a_lock_isnt_renewed_after_its_deadline() {
    grade("D-I5 ConservativeClient", |t| {
        t.script(&sessions(&[A, B]), watched(), |w| {
            unheard(w);
            let sent = renewals(w, A);
            w.run_for(ms(100));
            renewed_no_more(w, A, sent, "A's deadline has passed");
            w.release(SERVER, A);
            w.run_for(ms(10));
            doubts(w, A, "A lost the lock, and then a late reply to a renewal arrived");
            w.run_for(TTL);
            renewed_no_more(w, A, sent, "A has lost the lock");
        });
        // The expired lock's timer fires while A is requesting the next lock.
        t.script(&sessions(&[A]), watched(), |w| {
            takes(w, A, FREE);
            w.cut_link(A, SERVER);
            w.run_for(ms(975));
            w.heal_link(A, SERVER);
            w.delay(A, SERVER, ms(30));
            let again = w.op(A, lock());
            w.run_for(ms(45));
            granted(w, again, "A's first lease has expired, and A has asked for the lock again");
        });
    });
}

#[test]
fn an_unlock_after_the_deadline_returns_notheld() {
    grade("D-I5 ConservativeClient", |t| {
        t.script(&sessions(&[A, B]), watched(), |w| {
            unheard(w);
            let back = w.op(A, unlock());
            w.run_for(ms(5));
            w.release(SERVER, A);
            w.run_for(ms(5));
            told(w, back, Ret::NotHeld, "A unlocks after its deadline");
            doubts(w, A, "A unlocked, and then a late reply to a renewal arrived");
            let sent = renewals(w, A);
            w.run_for(TTL);
            renewed_no_more(w, A, sent, "A has unlocked");
            takes(w, B, "A has unlocked, and more than a TTL has passed");
        });
        an_unlock_without_the_lock_frees_no_other_lease(t);
    });
}

fn an_unlock_without_the_lock_frees_no_other_lease(t: &mut Test) {
    let never = session_of(sessions(&[A]));
    let (mut asking, mut late) = (never.clone(), never.clone());
    asking.op(lock());
    // 1010 ms · 0.99 / 1.01 = 990 ms.
    grant(t, &mut late, lock_for(ms(1_010)), Token::NONE);
    late.run_to(990);
    for (mut a, wanted, why) in [
        (never, Ret::NotHeld, "A unlocks a lock that it never asked for"),
        (asking, Ret::Unlocked, "A unlocks a lock that it's still waiting for"),
        (late, Ret::NotHeld, "A unlocks exactly at its deadline"),
    ] {
        a.sent.clear();
        let id = a.op(unlock());
        t.check_eq(a.answers(id), vec![wanted], format!("{why}: the immediate answers"));
        a.run_to(2_000);
        let deletes = |msg: &Msg| matches!(msg, Msg::Request(_, Request::Delete { .. }));
        let text = format!("{why}. Another client may hold it, but A sent a Delete");
        t.check(a.requests(deletes).is_empty(), text);
        let asks = a.requests(|msg| is_acquire(msg) || is_renewal(msg));
        t.check(asks.is_empty(), format!("{why}, but then asks for it or renews it"));
    }
}

#[test]
fn an_unlock_before_the_grant_arrives_releases_the_lock() {
    grade("D-I4 ReleaseLiveness", |t| {
        // The server has granted the lock, but A doesn't know that yet.
        t.script(&sessions(&[A, B]), watched(), |w| {
            w.hold(SERVER, A);
            let asked = asks(w, A);
            let back = w.op(A, unlock());
            told(w, asked, Ret::NotHeld, "A unlocked before the grant arrived");
            told(w, back, Ret::Unlocked, "A unlocks a lock that it's still waiting for");
            w.run_for(ms(10));
            takes(w, B, "A has unlocked, and its release has arrived");
            w.release(SERVER, A);
            w.run_for(ms(10));
            doubts(w, A, "the grant arrives after the unlock");
        });
    });
}

#[test]
fn an_unlock_waits_for_the_servers_reply() {
    grade("D-I4 ReleaseLiveness", |t| {
        t.script(&sessions(&[A, B]), watched(), |w| {
            takes(w, A, FREE);
            w.cut_link(A, SERVER);
            let first = w.op(A, unlock());
            w.run_for(ms(20));
            waits(w, first, "the release was lost, so the server has not freed the lock");
            let second = w.op(A, unlock());
            told(
                w,
                second,
                Ret::NotHeld,
                "A unlocks a second time, while the first unlock is waiting for its reply",
            );
            w.heal_link(A, SERVER);
            w.run_for(ms(60));
            told(w, first, Ret::Unlocked, "the release was sent again and has arrived");
            takes(w, B, "A has released the lock");
        });
        // The last renewal is rejected because the lease is gone. The unlock must still be
        // answered.
        t.script(&sessions(&[A]), (), |w| {
            takes(w, A, FREE);
            w.run_for(ms(320));
            w.hold(A, SERVER);
            w.run_for(ms(20));
            let back = w.op(A, unlock());
            w.crash(SERVER);
            w.restart(SERVER);
            w.release(A, SERVER);
            w.run_for(ms(10));
            told(w, back, Ret::NotHeld, "the server has forgotten the lease that A releases");
        });
        a_second_unlock_leaves_the_first_alone(t);
    });
}

fn a_second_unlock_leaves_the_first_alone(t: &mut Test) {
    let mut a = session_of(sessions(&[A]));
    grant(t, &mut a, lock(), Token::NONE);
    a.run_to(900);
    let first = a.op(unlock());
    a.run_to(990);
    let second = a.op(unlock());
    let why = "A unlocked before its deadline, and again after it";
    t.check_eq(
        a.answers(second),
        vec![Ret::NotHeld],
        format!("{why}: the answer to the second unlock"),
    );
    let id = a.last(t, is_release, "a release");
    a.reply(id, Reply::Done);
    let text = format!("{why}. Then the server freed the lock: the answer to the first unlock");
    t.check_eq(a.answers(first), vec![Ret::Unlocked], text);
}

#[test]
fn a_session_uses_the_requested_ttl_and_the_configured_drift() {
    grade("D-I5 ConservativeClient", |t| {
        t.script(&sessions(&[A, B]), watched(), |w| {
            let first = w.op(A, lock_for(ms(1_500)));
            w.run_for(ms(510));
            granted(w, first, FREE);
            w.cut_link(A, SERVER);
            w.run_for(ms(1_440));
            holds(w, A, "the last renewal was for 1500 ms, less than 1470 ms ago");
            is_refused(w, B, "A renewed for 1500 ms, less than 1500 ms ago");
        });
        // With 10% drift, 1000 ms counts as 818 ms.
        t.script(&drifting(sessions(&[A]), 100_000), ConservativeClient::default(), |w| {
            takes(w, A, FREE);
            w.isolate(A);
            w.run_for(ms(800));
            holds(w, A, "clocks may drift by 10%, and less than 818 ms have passed");
            w.run_for(ms(20));
            doubts(w, A, "clocks may drift by 10%, and 818 ms have passed");
        });
        renewals_are_due_every_third_of_the_ttl(t);
    });
}

fn renewals_are_due_every_third_of_the_ttl(t: &mut Test) {
    let ttl = ms(900);
    for granted_at in [2, 200, 400] {
        let mut a = session_of(sessions(&[A]));
        a.op(lock_for(ttl));
        a.run_to(granted_at);
        let asked = a.last(t, is_acquire, "the request for the lock");
        a.reply(asked, Reply::Granted { token: Token::NONE });
        let why = format!("A asked for 900 ms at 0 ms, and the grant arrived at {granted_at} ms");
        let until = |a: &Alone| a.lease(&name()).map(|(_, until)| until);
        let wanted = deadline(moment(0), ttl, DRIFT_PPM);
        t.check_eq(until(&a), Some(wanted), format!("{why}: its deadline"));

        let mut due = granted_at.max(300);
        for nth in 1..=5 {
            a.run_to(due + 1);
            let sent = a.requests(is_renewal);
            let text = format!("{why}. Renewal {nth} is due at {due} ms: renewals sent by then");
            t.check_eq(sent.len(), nth, text);
            let (at, id) = sent[nth - 1];
            // After a late grant, a session may renew early to get back on its original schedule.
            let text = format!("{why}. Renewal {nth} is due at {due} ms, but was sent at {at:?}");
            t.check(granted_at > 300 || at >= moment(due - 25), text);
            a.reply(id, Reply::Done);
            let text = format!("{why}. The renewal sent at {at:?} was answered: A's deadline");
            t.check_eq(until(&a), Some(deadline(at, ttl, DRIFT_PPM)), text);
            due = at.as_micros() / 1_000 + 300;
        }
    }
}

#[test]
fn a_sessions_locks_are_independent_of_each_other() {
    grade("D-I8 KeepAlive", |t| {
        t.script(&sessions(&[A]), (), |w| {
            let other = Name::from("other");
            let first = w.op(A, Op::Lock { name: other.clone(), ttl: TTL, wait: None });
            w.run_for(ms(100));
            granted(w, first, "no client holds `other`");
            w.crash(SERVER);
            w.restart(SERVER);
            takes(w, A, "no client holds `job`, and the server has forgotten `other`");
            w.run_for(ms(250));
            let id = w.op(A, Op::Act { name: other });
            told(
                w,
                id,
                Ret::NotHeld,
                "A was told that it lost `other`, and now wants to act under it",
            );
            let id = w.op(A, act());
            told(
                w,
                id,
                Ret::Acted,
                "A has lost `other`, but still holds `job`, and wants to act under `job`",
            );
        });
        a_renewal_counts_for_its_own_lock(t);
    });
}

fn a_renewal_counts_for_its_own_lock(t: &mut Test) {
    let other = Name::from("other");
    let is_for_job = |msg: &Msg| {
        is_renewal(msg) && matches!(msg, Msg::Request(_, request) if *request.name() == name())
    };
    let mut a = session_of(sessions(&[A]));
    grant(t, &mut a, Op::Lock { name: other.clone(), ttl: TTL, wait: None }, Token::NONE);
    grant(t, &mut a, lock(), Token::NONE);
    let before = a.lease(&other);
    a.run_to(340);
    let id = a.last(t, is_for_job, "a renewal of `job`");
    a.reply(id, Reply::Done);
    let text = "only `job` was renewed: the lease on `other` (token, deadline)";
    t.check_eq(a.lease(&other), before, text);

    a.op(Op::Unlock { name: other });
    a.run_to(680);
    let text = "A only unlocked `other`: renewals of `job` in two thirds of its TTL";
    t.check_eq(a.requests(is_for_job).len(), 2, text);
}

#[test]
fn a_short_lease_stays_alive_too() {
    grade("D-I8 KeepAlive", |t| {
        t.script(&sessions(&[A]), watched(), |w| {
            let first = w.op(A, lock_for(ms(60)));
            w.run_for(ms(10));
            granted(w, first, FREE);
            for _ in 0..20 {
                w.run_for(ms(30));
                holds(w, A, "the TTL is 60 ms, and each renewal is answered right away");
            }
        });
        // The grant takes more than a third of the TTL, so the first renewal is already due when it
        // arrives.
        t.script(&sessions(&[A]), watched(), |w| {
            w.hold(SERVER, A);
            let first = w.op(A, lock_for(ms(400)));
            w.run_for(ms(280));
            w.release(SERVER, A);
            w.run_for(ms(5));
            granted(w, first, "the grant took 280 ms, and the lease lasts for 400 ms");
            for _ in 0..20 {
                w.run_for(ms(50));
                holds(w, A, "the grant was slow, and each renewal is answered right away");
            }
        });
    });
}

#[test]
fn a_lock_that_is_taken_again_stays_alive_too() {
    grade("D-I8 KeepAlive", |t| {
        t.script(&sessions(&[A]), watched(), |w| {
            takes(w, A, FREE);
            unlocks(w, A);
            takes(w, A, "A has released the lock");
            w.run_for(TTL * 2);
            holds(w, A, "A has unlocked and locked again, and its renewals are answered");
            w.cut_link(A, SERVER);
            w.run_for(longest(TTL));
            w.heal_link(A, SERVER);
            takes(w, A, "A's lease has expired");
            w.run_for(TTL * 2);
            holds(w, A, "A has lost the lock and locked again, and its renewals are answered");
        });
        the_timer_of_an_earlier_lock_renews_nothing(t);
    });
}

fn the_timer_of_an_earlier_lock_renews_nothing(t: &mut Test) {
    let mut a = session_of(sessions(&[A]));
    grant(t, &mut a, lock(), Token::NONE);
    a.run_to(985);
    let before = a.requests(is_renewal).len();
    a.op(lock());
    a.run_to(1_400);
    let text =
        "A's deadline has passed, and its next lock hasn't been granted yet: new renewals sent";
    t.check_eq(a.requests(is_renewal).len() - before, 0, text);
}

#[test]
fn a_renewed_lease_lasts_for_one_ttl() {
    grade("D-I4 ReleaseLiveness", |t| {
        t.script(&sessions(&[A, B]), watched(), |w| {
            takes(w, A, FREE);
            w.run_until(TTL, |w| renewals(w, A) > 0);
            w.crash(A);
            w.run_for(longest(TTL));
            takes(w, B, "A crashed right after a renewal, more than a TTL ago");
        });
    });
}
