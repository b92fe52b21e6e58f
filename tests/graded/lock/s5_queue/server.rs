//! The queue, and the server that grants locks to its waiters.

use super::*;

#[test]
fn the_first_client_in_the_queue_is_next() {
    grade("D-I6 NoHerd", |t| {
        let (mut queue, name) = three_wait();
        for expected in ["a", "b", "c"] {
            let text = "a, b and c arrived in that order and should be served in that order";
            let next = next_at(&mut queue, 0, &name);
            t.check_eq(next, Some(Owner::from(expected)), text);
        }
        // Sorting by owner or by request number would give the wrong order.
        for (owner, call) in [("z", 9), ("m", 8), ("a", 7)] {
            queue.join(&name, waiter(owner, call, 300));
        }
        for expected in ["z", "m", "a"] {
            let text = "z, m and a arrived in that order and should be served in that order";
            let next = next_at(&mut queue, 0, &name);
            t.check_eq(next, Some(Owner::from(expected)), text);
        }
        let text = "all have been served, so no client should be next";
        t.check_eq(next_at(&mut queue, 0, &name), None, text);
        t.check(!queue.has(&name), "nobody is waiting, but an empty queue is left");
        let other = Name::from("other");
        let text = "no client ever waited for this name, so no client should be next";
        t.check_eq(next_at(&mut queue, 0, &other), None, text);
        t.check(!queue.has(&other), "next shouldn't create a queue, but it did");
    });
}

#[test]
fn a_client_whose_time_is_up_doesnt_get_the_lock() {
    grade("D-I6 NoHerd", |t| {
        let (mut queue, name) = three_wait();
        next_at(&mut queue, 0, &name);
        let text = "b waits only until 100 ms, so c should be next at 100 ms";
        t.check_eq(next_at(&mut queue, 100, &name), Some(Owner::from("c")), text);
        let text = "b waits only until 100 ms, so no client should be next";
        t.check_eq(next_at(&mut queue, 100, &name), None, text);
        t.check(
            queue.has(&name),
            "b was skipped, and should stay in the queue until it is answered",
        );
        let told = owners(&queue.impatient(at(100), &name));
        t.check_eq(told, vec![Owner::from("b")], "impatient should remove b and nobody else");
        t.check(!queue.has(&name), "nobody is waiting, but an empty queue is left");
    });
}

#[test]
fn only_clients_whose_time_is_up_leave_the_queue() {
    grade("D-I6 NoHerd", |t| {
        let (mut queue, name) = three_wait();
        let early = queue.impatient(at(99), &name).len();
        t.check_eq(early, 0, "the earliest deadline is 100 ms, so no client should leave at 99 ms");
        let left = owners(&queue.impatient(at(200), &name));
        let expected = vec![Owner::from("b"), Owner::from("c")];
        let text = "at 200 ms b and c should leave, in the order of the queue";
        t.check_eq(left, expected, text);
        t.check_eq(queue.len(), 1, "a waits until 300 ms and should be the only one left");
        let next = next_at(&mut queue, 200, &name);
        t.check_eq(next, Some(Owner::from("a")), "a is left, so a should be next");
        let (mut all, _) = three_wait();
        let left = owners(&all.impatient(at(300), &name));
        let expected = ["a", "b", "c"].map(Owner::from).to_vec();
        let text = "at 300 ms, everyone should leave in queue order, not in deadline order";
        t.check_eq(left, expected, text);
        let (mut rest, _) = three_wait();
        rest.join(&name, waiter("d", 3, 50));
        let other = Name::from("other");
        rest.join(&other, waiter("e", 4, 50));
        rest.impatient(at(50), &name);
        let text = "e is waiting for a different lock, so it should stay in its queue";
        t.check(rest.has(&other), text);
        for expected in ["a", "b", "c"] {
            let text = "d has left, and a, b and c should be served in the order of arrival";
            t.check_eq(next_at(&mut rest, 50, &name), Some(Owner::from(expected)), text);
        }
        let late = queue.impatient(at(900), &name).len();
        t.check_eq(late, 0, "the queue is empty, so no client should leave");
        t.check(!queue.has(&name), "nobody is waiting, but an empty queue is left");
    });
}

#[test]
fn a_client_that_retries_keeps_its_place_and_its_deadline() {
    grade("D-I6 NoHerd", |t| {
        // Rejoin with a later deadline than before, and with an earlier one.
        for deadline in [900, 50] {
            let (mut queue, name) = three_wait();
            let ttl = ms(7);
            queue.join(&name, Waiter { ttl, ..waiter("a", 77, deadline) });
            t.check_eq(queue.len(), 3, "a has asked twice and should be in the queue once");
            let next = queue.next(at(0), &name);
            t.check(
                next.is_some(),
                "three clients are waiting, but next didn't return any of them",
            );
            if let Some(next) = next {
                t.check_eq(next.owner, Owner::from("a"), "a came first and should keep its place");
                t.check_eq(next.deadline, at(300), "a should keep its original deadline");
                t.check_eq(next.ttl, TTL, "only the caller should be replaced, not the TTL");
                let latest = Caller::Client(OpId::external(77));
                let text = "the reply should go to a's latest request";
                t.check_eq(next.caller, latest, text);
            }
        }
        let (mut queue, _) = three_wait();
        queue.join(&Name::from("other"), waiter("b", 5, 50));
        t.check_eq(queue.len(), 4, "b is waiting for two locks and should be in both queues");
        a_repeated_request_is_found_at_any_place(t);
    });
}

fn a_repeated_request_is_found_at_any_place(t: &mut Test) {
    for (place, again) in ["a", "b", "c"].into_iter().enumerate() {
        let (mut queue, name) = three_wait();
        queue.join(&name, waiter(again, 77, 900));
        let mut wanted = vec![waiter("a", 0, 300), waiter("b", 1, 100), waiter("c", 2, 200)];
        wanted[place].caller = Caller::Client(OpId::external(77));
        let served: Vec<Waiter> = (0..4).filter_map(|_| queue.next(at(0), &name)).collect();
        t.check_eq(served, wanted, format!("a, b and c wait, and {again} asks again: the queue"));
    }
}

#[test]
fn a_free_lock_is_granted_through_the_queue() {
    grade("D-I1 ServiceMutex", |t| {
        let all = (ServiceMutex::default(), OneHolder);
        t.script(&sessions(&MANY), all, |w| {
            let ids = line_up(w, &[B, C]);
            w.run_for(TTL * 2);
            holds(w, A, "A renews its lease");
            for id in &ids {
                waits(w, *id, "A holds the lock");
            }
            for (before, who, id) in [(A, B, ids[0]), (B, C, ids[1])] {
                w.op(before, unlock());
                w.run_for(ms(20));
                granted(
                    w,
                    id,
                    format!("{} has unlocked and {} is next", letter(before), letter(who)),
                );
                w.run_for(TTL * 2);
                holds(w, who, "it renews");
            }
        });
    });
}

#[test]
fn a_waiter_gets_the_token_of_its_grant() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A, B]), Fencing::default(), |w| {
            let first = takes(w, A, FREE);
            let id = stands_in_line(w, B);
            a_unlocks(w);
            let second = granted(w, id, "A has unlocked and B is next");
            let text = format!(
                "B's grant is later than A's, but its token {second} is not larger than {first}"
            );
            w.expect(second > first && second != Token::NONE, text);
        });
    });
}

#[test]
fn one_release_notifies_one_client() {
    grade("D-I6 NoHerd", |t| {
        t.script(&sessions(&MANY), NoHerd::default(), |w| {
            let ids = line_up(w, &[B, C, D, E]);
            let replies = |w: &Script<Cast>| -> usize {
                let reply = |m: &Msg| matches!(m, Msg::Reply(..));
                let others = MANY[2..].iter();
                others.map(|c| w.count_sent(SERVER, *c, reply)).sum()
            };
            let before = replies(w);
            a_unlocks(w);
            granted(w, ids[0], "A has unlocked and B has waited longest");
            let heard = replies(w) - before;
            let text = format!(
                "only B is next, but the server sent {heard} messages to the other clients"
            );
            w.expect(heard == 0, text);
        });
    });
}

#[test]
fn with_fifty_clients_each_release_notifies_one() {
    grade("D-I6 NoHerd", |t| {
        let clients: Vec<Addr> = (1..=50).map(Addr).filter(|a| *a != SERVER).collect();
        t.script(&patient(sessions(&clients)), NoHerd::default(), |w| {
            let ids = line_up(w, &clients[1..]);
            for (i, id) in ids.iter().enumerate() {
                w.op(clients[i], unlock());
                w.run_for(ms(20));
                granted(w, *id, format!("the holder has unlocked and client {} is next", i + 2));
            }
            let grant = |m: &Msg| matches!(m, Msg::Reply(_, Reply::Granted { .. }));
            let grants: usize = clients.iter().map(|c| w.count_sent(SERVER, *c, grant)).sum();
            let text = format!(
                "each of the {} clients should get one grant, but there were {grants} in total",
                clients.len()
            );
            w.expect(grants == clients.len(), text);
        });
    });
}

#[test]
fn an_expired_lease_passes_to_the_next_client() {
    grade("D-I4 ReleaseLiveness", |t| {
        let all = (ServiceMutex::default(), NoHerd::default());
        t.script(&sessions(&MANY), all.clone(), |w| {
            let ids = line_up(w, &[B, C]);
            w.crash(A);
            inherits(w, ids[0], "A crashed");
            w.crash(B);
            inherits(w, ids[1], "B crashed");
        });
        // The waiters never retry, so the server has to check the queue on its own each time.
        t.script(&patient(sessions(&MANY)), all, |w| {
            let ids = line_up(w, &[B, C, D, E]);
            w.crash(A);
            w.crash(B);
            w.crash(C);
            w.run_for(TTL * 2);
            inherits(w, ids[2], "A, B and C have crashed, and the last of their leases expired");
            w.crash(D);
            inherits(w, ids[3], "D crashed");
        });
    });
}

#[test]
fn a_client_that_has_stopped_waiting_is_skipped() {
    grade("D-I6 NoHerd", |t| {
        let all = (ServiceMutex::default(), NoHerd::default());
        t.script(&sessions(&MANY), all, |w| {
            line_up(w, &[]);
            let short = w.op(B, lock_waiting(ms(200)));
            w.run_for(ms(10));
            let long = w.op(C, lock_waiting(ms(5_000)));
            w.run_for(ms(230));
            told(w, short, Ret::Busy, "B's 200 ms wait is over");
            a_unlocks(w);
            granted(w, long, "A has unlocked, B has stopped waiting, and C is next");
        });
    });
}

#[test]
fn a_client_that_has_gone_away_doesnt_get_a_grant() {
    grade("D-I6 NoHerd", |t| {
        let all = (ServiceMutex::default(), NoHerd::default());
        t.script(&sessions(&MANY), all, |w| {
            let ids = line_up(w, &[B, C]);
            w.cancel(ids[0]);
            w.run_for(ms(10));
            a_unlocks(w);
            granted(w, ids[1], "A has unlocked, B has gone away, and C is next");
        });
    });
}

#[test]
fn a_client_that_crashed_in_the_queue_costs_one_ttl() {
    grade("D-I4 ReleaseLiveness", |t| {
        let all = (ServiceMutex::default(), NoHerd::default());
        t.script(&sessions(&MANY), all, |w| {
            let ids = line_up(w, &[B, C]);
            w.crash(B);
            w.op(A, unlock());
            inherits(w, ids[1], "A unlocked, and the lock went to B, which had crashed");
        });
    });
}

#[test]
fn a_client_that_calls_the_server_directly_can_wait_too() {
    grade("D-I6 NoHerd", |t| {
        t.script(&server(ServerConfig::default()), (), |w| {
            let long = Some(ms(3_000));
            let first = w.op(SERVER, acquire("a", None));
            replied(w, first, GRANTED, "a asks for a free lock");
            let second = w.op(SERVER, acquire("b", long));
            let third = w.op(SERVER, acquire("c", long));
            let fourth = w.op(SERVER, acquire("d", Some(ms(400))));
            w.cancel(second);
            w.run_for(ms(399));
            replied(w, fourth, None, "d waits for 400 ms, and a holds the lock");
            w.run_for(ms(1));
            replied(w, fourth, Some(Reply::Refused), "d's 400 ms wait ends at this moment");
            let proof = Proof::Owner(Owner::from("a"));
            w.op(SERVER, Request::Release { name: name(), proof });
            replied(w, third, GRANTED, "a has released, b has gone away, and c is next");
            replied(w, second, None, "b has gone away");
            let fifth = w.op(SERVER, acquire("e", long));
            w.run_for(TTL - ms(1));
            replied(w, fifth, None, "c's lease has a millisecond left");
            w.run_for(ms(1));
            replied(w, fifth, GRANTED, "c's lease expires at this moment");
            no_timer_is_left(w);
            // The last waiter cancels its request.
            let sixth = w.op(SERVER, acquire("f", long));
            w.cancel(sixth);
            no_timer_is_left(w);
        });
    });
}

#[test]
fn a_plain_delete_passes_the_lock_on_too() {
    grade("D-I6 NoHerd", |t| {
        t.script(&server(ServerConfig::default()), (), |w| {
            let long = Some(ms(3_000));
            w.op(SERVER, acquire("a", long));
            let second = w.op(SERVER, acquire("b", long));
            w.op(SERVER, Request::Delete { name: name() });
            replied(w, second, GRANTED, "the lock was deleted, which frees it, and b is next");
            no_timer_is_left(w);
            let third = w.op(SERVER, acquire("c", long));
            let ttl = Some(ms(10));
            w.op(SERVER, Request::Expire { name: name(), ttl });
            w.run_for(ms(10));
            replied(w, third, GRANTED, "b's lease was set to expire by now, and c is next");
        });
    });
}

#[test]
fn each_client_gets_its_own_ttl_and_waiting_time() {
    grade("D-I6 NoHerd", |t| {
        t.script(&server(ServerConfig::default()), (), |w| {
            // A plain SET never expires, so the only deadlines are the waiters'.
            let (owner, ttl, when) = (Owner::from("a"), None, When::Always);
            w.op(SERVER, Request::Set { name: name(), owner, ttl, when });
            let second = w.op(SERVER, acquire("b", Some(ms(400))));
            let (name, owner, ttl, wait) = (name(), Owner::from("c"), ms(1_500), Some(ms(5_000)));
            let third = w.op(SERVER, Request::Acquire { name: name.clone(), owner, ttl, wait });
            let fourth = w.op(SERVER, acquire("d", wait));
            w.run_for(ms(400));
            replied(
                w,
                second,
                Some(Reply::Refused),
                "b's 400 ms wait is over, and a's lease never expires",
            );
            w.op(SERVER, Request::Delete { name });
            replied(
                w,
                third,
                GRANTED,
                "the lock was deleted, b has stopped waiting, and c is next",
            );
            w.run_for(ms(1_499));
            replied(w, fourth, None, "c's lease lasts for 1500 ms, and expires in 1 ms");
            w.run_for(ms(1));
            replied(w, fourth, GRANTED, "c's lease expires at this moment");
        });
        t.script(&sessions(&[A, B]), ConservativeClient::default(), |w| {
            takes(w, A, FREE);
            let (name, ttl, wait) = (name(), ms(1_500), Some(ms(5_000)));
            let id = w.op(B, Op::Lock { name, ttl, wait });
            w.run_for(ms(10));
            a_unlocks(w);
            granted(w, id, "A has unlocked and B is next");
            w.cut_link(B, SERVER);
            w.run_for(ms(1_400));
            holds(w, B, "the last renewal was for 1500 ms, less than 1470 ms ago");
            is_refused(w, A, "B renewed for 1500 ms, less than 1500 ms ago");
        });
    });
}

#[test]
fn a_second_grant_has_a_token_of_its_own() {
    grade("D-I2 Fencing", |t| {
        t.script(&fenced(&[A, B, C]), Fencing::default(), |w| {
            let (id, before) = b_misses_its_turn(w);
            while w.waiting().iter().any(|(_, _, m)| is_renewal(m)) {
                w.lose(B, SERVER, is_renewal);
            }
            w.release(B, SERVER);
            w.run_for(ms(20));
            let token = granted(w, id, "B's retried request has arrived, and the lock is free");
            let text =
                format!("B's second grant came after token {before}, but it has token {token}");
            w.expect(token > before, text);
        });
    });
}

#[test]
fn a_lease_and_a_waiting_time_can_end_at_the_same_moment() {
    grade("D-I6 NoHerd", |t| {
        t.script(&server(ServerConfig::default()), (), |w| {
            // The lease of "a" expires at the same instant that "b" and "c" time out.
            let first = w.op(SERVER, acquire("a", None));
            replied(w, first, GRANTED, "a asks for a free lock");
            let short = ["b", "c"].map(|owner| w.op(SERVER, acquire(owner, Some(TTL))));
            let long = w.op(SERVER, acquire("d", Some(ms(5_000))));
            w.run_for(TTL);
            for id in short {
                replied(w, id, Some(Reply::Refused), "b and c have both waited their full 1000 ms");
            }
            replied(
                w,
                long,
                GRANTED,
                "a's lease has expired, b and c have stopped waiting, and d is next",
            );
        });
        the_timer_is_set_again_after_each_event(t);
    });
}

fn the_timer_is_set_again_after_each_event(t: &mut Test) {
    // All the requests arrive at the very start.
    t.script(&server(ServerConfig::default()), (), |w| {
        w.op(SERVER, acquire("a", None));
        let waiters = [("b", 5_000), ("c", 400), ("d", 200), ("e", 1_500), ("f", 5_000)];
        let [b, c, d, e, f] =
            waiters.map(|(owner, wait)| w.op(SERVER, acquire(owner, Some(ms(wait)))));
        let refused = Some(Reply::Refused);
        let mut passed = 0;
        for (millis, id, reply, event) in [
            (200, d, refused.clone(), "d's time is up"),
            (400, c, refused.clone(), "c's time is up"),
            (1_000, b, GRANTED, "a's lease expires and b is next"),
            (1_500, e, refused, "e's time is up"),
            (2_000, f, GRANTED, "b's lease expires and f is next"),
        ] {
            w.run_for(ms(millis - passed - 1));
            replied(w, id, None, &format!("{event} at {millis} ms, which is in 1 ms"));
            w.run_for(ms(1));
            replied(w, id, reply, &format!("{event} at {millis} ms, which is now"));
            passed = millis;
        }
        no_timer_is_left(w);
    });
}
