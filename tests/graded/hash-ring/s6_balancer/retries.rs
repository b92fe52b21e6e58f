//! Stage 6: which requests the balancer retries, where it sends them, and how the retry budget
//! limits them.

use super::*;

#[test]
fn retries_are_limited_to_a_share_of_the_requests() {
    grade("B-I4 Capacity", |t| {
        let cfg = BudgetConfig { window: ms(1_000), percent: 10, reserve: 3 };
        let mut budget = Budget::default();
        t.check_eq(
            budget.left(&cfg, at(0)),
            3,
            "retries left before the first request, with a reserve of 3",
        );

        for _ in 0..25 {
            budget.request(&cfg, at(10));
        }
        t.check_eq(
            budget.left(&cfg, at(10)),
            3,
            "retries left after 25 requests: 10% is only 2, so the reserve of 3 applies",
        );

        for _ in 0..34 {
            budget.request(&cfg, at(450));
        }
        t.check_eq(
            budget.left(&cfg, at(450)),
            5,
            "retries left after 59 requests: 10% of them, rounded down",
        );

        for left in [4, 3, 2, 1, 0] {
            t.check(
                budget.spend(&cfg, at(460)),
                "there are retries left, but spend returned false",
            );
            t.check_eq(budget.left(&cfg, at(460)), left, "retries left after another one was made");
        }
        t.check(!budget.spend(&cfg, at(460)), "there are no retries left, but spend returned true");
        t.check_eq(
            budget.left(&cfg, at(960)),
            0,
            "retries left half a second later, in the same window",
        );

        // The first 25 requests are now more than a window old, but the 5 retries aren't.
        let left = budget.left(&cfg, at(1_050));
        t.check(
            left <= 3,
            format!(
                "with 34 requests, the budget allows 3 retries in this window, but {left} are left"
            ),
        );
        t.check_eq(
            budget.left(&cfg, at(2_000)),
            3,
            "retries left two windows later, when only the reserve counts",
        );

        // Requests from an earlier window fail in this one, which has no requests of its own.
        for left in [2, 1, 0] {
            t.check(
                budget.spend(&cfg, at(2_000)),
                "the reserve of 3 is not used up, but spend returned false",
            );
            t.check_eq(
                budget.left(&cfg, at(2_000)),
                left,
                "retries left in a window without requests, after part of the reserve of 3 was \
                 used",
            );
        }

        // Try other percentages. With the smallest two, the reserve of 3 applies instead.
        for (percent, allowed) in [(30, 59), (150, 298), (1, 3), (0, 3)] {
            let cfg = BudgetConfig { percent, ..cfg.clone() };
            let mut budget = Budget::default();
            for _ in 0..199 {
                budget.request(&cfg, at(0));
            }
            t.check_eq(
                budget.left(&cfg, at(0)),
                allowed,
                format!("retries left after 199 requests, with {percent}% and a reserve of 3"),
            );
        }
    });
}

#[test]
fn a_retry_goes_to_the_next_backend_clockwise() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), all(), |w| {
            begins(w);
            let ring = ring_of_all();
            for addr in WEBS {
                set(w, addr, Answering::Refusing);
                let is_owned = |key: &u64| ring.owner(spread(*key)) == Some(&id(addr));
                for key in (0..200).filter(is_owned).take(2) {
                    let second = ring.walk(spread(key)).nth(1).cloned();
                    let result = reply(w, FRONT, get(key), ms(50));
                    let by = match &result {
                        Ret::Served { by, tries: 2 } => Some(by.clone()),
                        _ => None,
                    };
                    let owner = id(addr);
                    w.expect_eq(
                        by,
                        second,
                        format!(
                            "{owner} has key {key} and refuses the connection, so the second try \
                             goes to the next backend clockwise. The result is {result:?}: the \
                             backend that answered the second try"
                        ),
                    );
                }
                set(w, addr, Answering::Yes);

                // End the streak of failures with a response, and wait for the budget's next
                // window.
                reply(w, FRONT, get(key_of(addr)), ms(50));
                w.run_for(ms(1_100));
            }
        });
    });
}

#[test]
fn a_retry_respects_the_caps() {
    grade("B-I4 Capacity", |t| {
        a_backend_serves(t);
        t.script(&scene(), all(), |w| {
            begins(w);
            set(w, WEB1, Answering::Refusing);
            w.hold(WEB2, FRONT);
            w.hold(WEB3, FRONT);
            for _ in 0..12 {
                w.op(FRONT, get(key_of(WEB1)));
            }
            w.run_for(ms(10));

            let loads = balancer(w, FRONT).in_flight;
            w.expect_eq(loads.values().sum(), 12, "the number of requests in flight");
            let max_load = loads.values().max().copied().unwrap_or_default();
            w.expect(
                max_load <= 8,
                format!(
                    "web-1 refused its share of 12 requests. Each of the other two may have 8, a \
                     quarter more than the mean, but one has {max_load}"
                ),
            );
        });

        a_retry_counts_once_for_the_cap(t);
        each_retry_starts_at_the_key(t);
    });
}

fn a_retry_counts_once_for_the_cap(t: &mut Test) {
    t.script(&balanced(blocking(), BalancerConfig { epsilon_permille: 0, ..roomy() }), (), |w| {
        begins(w);
        let route = way_of(1, &WEBS);
        w.hold(route[1], FRONT);
        w.hold(route[2], FRONT);
        w.op(FRONT, get(key_of(route[1])));
        set(w, route[0], Answering::Refusing);
        w.op(FRONT, get(1));
        w.run_for(ms(5));

        let expected = BTreeMap::from([(id(route[1]), 1), (id(route[2]), 1)]);
        w.expect_eq(
            balancer(w, FRONT).in_flight,
            expected,
            format!(
                "{} has refused a request. With its retry, there are two requests for two \
                 backends, so the cap is 1: the requests in flight",
                id(route[0])
            ),
        );
    });
}

fn each_retry_starts_at_the_key(t: &mut Test) {
    let cfg = BalancerConfig { tries: 4, eject_after: 100, ..roomy() };
    t.script(&four(cfg), (), |w| {
        w.run_for(SOON);
        for key in 0..12 {
            let route = way_of(key, &FOUR);
            for (nth, addr) in route.iter().enumerate() {
                set(w, *addr, if nth < 2 { Answering::Refusing } else { Answering::Yes });
            }
            let result = reply(w, FRONT, get(key), TRY);
            w.expect_eq(
                result,
                Ret::Served { by: id(route[2]), tries: 3 },
                format!(
                    "the first two of four backends clockwise from key {key} refuse it: the result"
                ),
            );
        }
    });
}

#[test]
fn a_non_idempotent_request_is_still_non_idempotent_when_retried() {
    grade("B-I9 SafeRetry", |t| {
        a_backend_serves(t);
        t.script(&scene(), all(), |w| {
            begins(w);
            let key = key_of(WEB1);
            let ring = ring_of_all();
            let route: Vec<Member> = ring.walk(spread(key)).cloned().collect();
            let backend_at =
                |nth: usize| WEBS.into_iter().find(|addr| route.get(nth) == Some(&id(*addr)));
            let [Some(first), Some(second), Some(third)] = [0, 1, 2].map(backend_at) else {
                return w.expect(false, "the ring does not have three backends");
            };

            set(w, first, Answering::Refusing);
            set(w, second, Answering::Silent);
            let before = sent_to_all(w);
            let result = reply(w, FRONT, post(key), ms(300));
            w.expect_eq(
                result,
                Ret::Failed(GiveUp::NotIdempotent),
                "the first backend has refused the POST, and the second may have handled it, so \
                 it must not go to the third: the result",
            );
            w.expect_eq(
                sent_to_all(w) - before,
                2,
                "a POST that a backend refused was never sent (`NotSent`), so it's safe to retry: \
                 the number of tries",
            );

            set(w, second, Answering::Refusing);
            set(w, third, Answering::Silent);
            let result = reply(w, FRONT, post(key), ms(300));
            w.expect_eq(
                result,
                Ret::Failed(GiveUp::NotIdempotent),
                "two backends have refused the POST, and the third may have handled it: the \
                 result, which is the first reason that applies",
            );

            set(w, third, Answering::Refusing);
            let result = reply(w, FRONT, post(key), ms(50));
            w.expect_eq(
                result,
                Ret::Failed(GiveUp::TooManyTries),
                "three backends have refused the POST, and three tries are allowed: the result",
            );
            rests(w, "after giving up on three requests");
        });
    });
}

#[test]
fn a_request_to_a_crashed_backend_goes_to_another_one() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), (all(), Served::default()), |w| {
            begins(w);
            w.crash(WEB1);
            goes_elsewhere(w, WEB1, get(key_of(WEB1)), 2, "web-1 has crashed");
        });
    });
}

#[test]
fn a_backend_crashes_under_load() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), (all(), Served::default()), |w| {
            begins(w);
            for round in 0..200_u64 {
                if round == 50 {
                    w.crash(WEB2);
                }
                w.op(FRONT, get(round));
                w.op(FRONT, get(round * 7));
                w.run_for(ms(5));
            }
            w.run_for(ms(200));

            let done = w.history().iter().filter(|call| call.node == FRONT).all(|call| call.done);
            w.expect(done, "one backend of three has crashed, but a request was never answered");
            let view = balancer(w, FRONT);
            let is_avoided = view.ejected.contains(&id(WEB2)) || !view.members.contains(&id(WEB2));
            w.expect(is_avoided, "web-2 has crashed, but still gets requests");
        });
    });
}

#[test]
fn a_non_idempotent_request_isnt_repeated() {
    grade("B-I9 SafeRetry", |t| {
        t.script(&scene(), all(), |w| {
            begins(w);
            let key = key_of(WEB1);
            set(w, WEB1, Answering::Silent);
            let before = sent_to_all(w);
            let result = reply(w, FRONT, post(key), ms(300));
            w.expect_eq(
                result,
                Ret::Failed(GiveUp::NotIdempotent),
                "web-1 may have handled the POST, so it must not be sent again: the result",
            );
            w.expect_eq(sent_to_all(w) - before, 1, "the number of tries");

            // A request that definitely wasn't sent can go to another backend.
            set(w, WEB1, Answering::Refusing);
            goes_elsewhere(
                w,
                WEB1,
                post(key),
                2,
                "web-1 refused the connection, which means that it never got the POST (`NotSent`)",
            );
        });
    });
}

#[test]
fn each_try_goes_to_another_backend() {
    grade("B-I9 SafeRetry", |t| {
        t.script(&scene(), all(), |w| {
            begins(w);
            let key = key_of(WEB1);
            set(w, WEB1, Answering::Silent);
            let result = reply(w, FRONT, get(key), ms(300));
            let second = match result {
                Ret::Served { by, tries: 2 } => by,
                other => {
                    return w.expect(
                        false,
                        format!(
                            "web-1 does not answer, so the second try should be answered, but the \
                             result is {other:?}"
                        ),
                    );
                }
            };

            let other = WEBS.into_iter().find(|addr| id(*addr) == second).unwrap_or(WEB1);
            set(w, other, Answering::Refusing);
            let result = reply(w, FRONT, get(key), ms(300));
            let third = matches!(&result, Ret::Served { tries: 3, .. });
            w.expect(
                third,
                format!(
                    "two of three backends do not answer, so the third try should be answered, \
                     but the result is {result:?}"
                ),
            );

            let last = WEBS.into_iter().find(|addr| ![WEB1, other].contains(addr)).unwrap_or(WEB1);
            set(w, last, Answering::Silent);
            let result = reply(w, FRONT, get(key), ms(500));
            w.expect_eq(
                result,
                Ret::Failed(GiveUp::TooManyTries),
                "none of three backends answers: the result",
            );
        });
    });
}

#[test]
fn a_request_is_sent_as_often_as_configured() {
    grade("B-I4 Capacity", |t| {
        use GiveUp::{NoBackend, TooManyTries};

        a_backend_serves(t);
        for (tries, expected) in
            [(1, (TooManyTries, 1)), (2, (TooManyTries, 2)), (5, (NoBackend, 3))]
        {
            let cfg = BalancerConfig { tries, ..balancing() };
            t.script(&balanced(blocking(), cfg.clone()), judged(&cfg), |w| {
                begins(w);
                for addr in WEBS {
                    set(w, addr, Answering::Refusing);
                }

                let before = sent_to_all(w);
                let result = reply(w, FRONT, get(key_of(WEB1)), ms(50));
                let actual = (result, sent_to_all(w) - before);
                w.expect_eq(
                    actual,
                    (Ret::Failed(expected.0), expected.1),
                    format!(
                        "all three backends refuse connections, and {tries} tries are allowed: \
                         the request (result, tries)"
                    ),
                );
            });
        }

        a_try_counts_even_if_its_backend_has_left(t);
    });
}

fn a_try_counts_even_if_its_backend_has_left(t: &mut Test) {
    t.script(&balanced(blocking(), BalancerConfig { tries: 2, ..roomy() }), (), |w| {
        begins(w);
        let route = way_of(1, &WEBS);
        set(w, route[0], Answering::Refusing);
        set(w, route[1], Answering::Silent);
        let request = w.op(FRONT, get(1));
        w.run_for(ms(5));

        leaves(w, route[0]);
        w.run_for(TRY);
        w.expect_eq(
            w.answer(request).cloned(),
            Some(Ret::Failed(GiveUp::TooManyTries)),
            "both allowed tries failed, and the first try's backend left in the meantime: the \
             result",
        );
    });
}

#[test]
fn no_backend_is_left_for_a_retry() {
    grade("B-I4 Capacity", |t| {
        a_backend_serves(t);
        t.script(&scene(), all(), |w| {
            begins(w);
            is_ejected(w, WEB1, Answering::Silent, post);
            for addr in [WEB2, WEB3] {
                set(w, addr, Answering::Refusing);
            }

            let result = reply(w, FRONT, get(key_of(WEB2)), ms(50));
            w.expect_eq(
                result,
                Ret::Failed(GiveUp::NoBackend),
                "web-1 is ejected, and the two others have refused the request: the result",
            );
        });

        a_try_that_fails_late_is_retried_too(t);
    });
}

fn a_try_that_fails_late_is_retried_too(t: &mut Test) {
    for leaves_the_list in [true, false] {
        t.script(&balanced(blocking(), roomy()), (), |w| {
            begins(w);
            set(w, WEB1, Answering::Silent);
            let request = w.op(FRONT, get(key_of(WEB1)));
            w.run_for(ms(5));

            if leaves_the_list {
                leaves(w, WEB1);
            } else {
                is_ejected(w, WEB1, Answering::Refusing, get);
            }
            w.run_for(TRY);

            let result = w.answer(request).cloned();
            let what = if leaves_the_list { "has left" } else { "was ejected" };
            w.expect(
                matches!(result, Some(Ret::Served { tries: 2, .. })),
                format!(
                    "web-1 {what} while a request was in flight there, and that try then failed. \
                     Another backend should answer the second try, but the result is {result:?}"
                ),
            );
            rests(w, "after all were answered");
        });
    }
}

#[test]
fn the_budget_limits_a_retry_storm() {
    grade("B-I4 Capacity", |t| {
        a_backend_serves(t);
        t.script(&scene(), all(), |w| {
            begins(w);
            for addr in WEBS {
                set(w, addr, Answering::Silent);
            }
            w.run_for(ms(1));

            let before = sent_to_all(w);
            for key in 0..400 {
                w.op(FRONT, get(key));
                if key % 4 == 3 {
                    w.run_for(ms(1));
                }
            }
            w.run_for(ms(300));

            let sent = sent_to_all(w) - before;
            w.expect(
                sent <= 440,
                format!(
                    "400 requests fail, and a tenth of them may be retried, which makes 440 \
                     tries, but there were {sent}"
                ),
            );
            w.expect(
                sent >= 430,
                format!(
                    "about a tenth of 400 failed requests should be retried, but only {} were",
                    sent - 400
                ),
            );
        });
    });
}

#[test]
fn all_requests_share_one_budget() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), all(), |w| {
            begins(w);
            set(w, WEB1, Answering::Refusing);
            set(w, WEB2, Answering::Refusing);
            w.run_for(ms(1));

            let mut over_budget = 0;
            for key in 0..60 {
                match reply(w, FRONT, get(key), ms(50)) {
                    Ret::Failed(GiveUp::NoBudget) => over_budget += 1,
                    Ret::Failed(reason) => {
                        w.expect(
                            false,
                            format!(
                                "web-3 is healthy, but a request failed for a reason other than \
                                 the budget: {reason:?}"
                            ),
                        );
                    }
                    _ => {}
                }
            }
            w.expect(
                over_budget > 5,
                format!(
                    "two of three backends refuse connections, and the budget allows only a few \
                     retries, so more than 5 requests should fail for this reason, but \
                     {over_budget} did"
                ),
            );

            // Wait for a new window of the budget.
            w.run_for(ms(2_500));
            let is_served =
                |key: &u64| !matches!(reply(w, FRONT, get(*key), ms(50)), Ret::Failed(_));
            let served = (0..4).filter(is_served).count();
            w.expect_eq(
                served,
                4,
                "how many of four requests were answered in a new window with a reserve of 5",
            );
        });
    });
}

#[test]
fn only_a_retry_uses_the_budget() {
    grade("B-I4 Capacity", |t| {
        a_backend_serves(t);
        let budget = BudgetConfig { percent: 0, reserve: 4, ..balancing().budget };
        let cfg = BalancerConfig { tries: 2, budget, ..balancing() };
        t.script(&balanced(blocking(), cfg.clone()), judged(&cfg), |w| {
            begins(w);
            for addr in WEBS {
                set(w, addr, Answering::Refusing);
            }

            let mut ask = |key| {
                let before = sent_to_all(w);
                (reply(w, FRONT, get(key), ms(50)), sent_to_all(w) - before)
            };
            let actual: Vec<_> = (0..5).map(&mut ask).collect();

            let twice = (Ret::Failed(GiveUp::TooManyTries), 2);
            let mut expected = vec![twice; 4];
            expected.push((Ret::Failed(GiveUp::NoBudget), 1));
            w.expect_eq(
                actual,
                expected,
                "five requests may be sent twice each, and they share a budget of four retries: \
                 the results and the numbers of tries",
            );
        });

        each_retry_is_paid_for_and_nothing_else(t);
    });
}

fn each_retry_is_paid_for_and_nothing_else(t: &mut Test) {
    let budget = BudgetConfig { window: ms(60_000), percent: 0, reserve: 4 };
    let cfg = BalancerConfig { budget, eject_after: 100, ..roomy() };
    t.script(&balanced(blocking(), cfg), (), |w| {
        begins(w);
        let route = way_of(1, &WEBS);

        // None of these three requests is retried.
        serves(w, route[0], 1, "all backends are healthy");
        set(w, route[0], Answering::Silent);
        let canceled = w.op(FRONT, get(1));
        w.cancel(canceled);
        reply(w, FRONT, post(1), TRY * 2);

        set(w, route[0], Answering::Refusing);
        set(w, route[1], Answering::Refusing);
        let reason =
            "the budget had four retries, and only requests that two backends refuse need any";
        for op in [get(1), post(1)] {
            goes_elsewhere(w, route[0], op, 3, reason);
        }
        let result = reply(w, FRONT, get(1), TRY);
        w.expect_eq(
            result,
            Ret::Failed(GiveUp::NoBudget),
            "two requests each used two of the four retries: the result of the next request",
        );

        set(w, route[0], Answering::Silent);
        let result = reply(w, FRONT, post(1), TRY * 2);
        w.expect_eq(
            result,
            Ret::Failed(GiveUp::NotIdempotent),
            "a POST may have been handled, and no retry is left: the result, which is the first \
             reason that applies",
        );
    });
}
