//! Stage 6: how the balancer chooses a backend for a request, and counts the requests in flight at
//! each backend.

use super::*;

#[test]
fn a_full_backend_is_skipped_as_configured() {
    grade("B-I4 Capacity", |t| {
        let ring = ring_of_all();
        let loads = |key: u64, how: Overflow| {
            let mut load = Bounded::new(balancing().epsilon_permille);
            for _ in 0..8 {
                load.place(&ring, spread(key), how);
            }
            load.loads().clone()
        };
        let strategies = [Overflow::Clockwise, Overflow::RandomJump];
        let differs = |key: &u64| loads(*key, strategies[0]) != loads(*key, strategies[1]);
        let key = (0..1_000).find(differs).unwrap_or_default();

        for overflow in strategies {
            let cfg = BalancerConfig { overflow, ..balancing() };
            t.script(&balanced(blocking(), cfg.clone()), judged(&cfg), |w| {
                begins(w);
                hold_answers(w);
                for _ in 0..8 {
                    w.op(FRONT, get(key));
                }
                w.expect_eq(
                    balancer(w, FRONT).in_flight,
                    loads(key, overflow),
                    format!(
                        "the requests at each backend after 8 requests for one key, if full \
                         backends are skipped by {overflow:?}"
                    ),
                );

                release_answers(w);
                w.run_for(ms(10));
                rests(w, "after all were answered");
            });
        }
    });
}

#[test]
fn a_key_has_one_backend() {
    grade("B-I8 ViewAgreement", |t| {
        t.script(&scene(), (all(), Served::default()), |w| {
            begins(w);
            let first = owners(w, FRONT, 60);
            let used: BTreeSet<_> = first.values().cloned().collect();
            w.expect_eq(used, members(&WEBS), "the backends that answered 60 keys");

            let again = owners(w, FRONT, 60);
            are_served_by(w, &again, &first, "no other requests are in flight");
        });
    });
}

#[test]
fn two_balancers_agree() {
    grade("B-I8 ViewAgreement", |t| {
        let scene = with_front(scene(), SECOND, balancing());
        t.script(&scene, Served::default(), |w| {
            begins(w);
            let at_first = owners(w, FRONT, 40);
            let at_second = owners(w, SECOND, 40);
            are_served_by(w, &at_second, &at_first, "two balancers know the same backends");

            // The second balancer restarts, and learns about the backends in a different order.
            w.crash(SECOND);
            leaves(w, WEB2);
            w.restart(SECOND);
            w.run_for(SOON);
            returns(w, WEB2);
            let at_first = owners(w, FRONT, 40);
            let at_second = owners(w, SECOND, 40);
            are_served_by(
                w,
                &at_second,
                &at_first,
                "two balancers know the same backends, but learned of them at different times",
            );
        });
    });
}

#[test]
fn no_backend_has_more_requests_than_its_cap() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), all(), |w| {
            begins(w);
            hold_answers(w);

            // All the requests have the same key, so they overflow around the ring as backends fill
            // up.
            let requests: Vec<OpId> = (0..30).map(|_| w.op(FRONT, get(7))).collect();
            let loads = balancer(w, FRONT).in_flight;
            w.expect_eq(loads.values().sum(), 30, "the number of requests in flight");
            let max_load = loads.values().max().copied().unwrap_or_default();
            w.expect_eq(
                max_load,
                13,
                "the largest number of requests at one backend. There are 30 at three backends, \
                 and the cap is a quarter more than the mean, rounded up",
            );

            release_answers(w);
            w.run_for(ms(10));
            let done = requests.iter().filter(|op| w.answer(**op).is_some()).count();
            w.expect_eq(done, 30, "the number of answered requests");
            rests(w, "after all were answered");
        });
    });
}

#[test]
fn every_request_finds_a_backend() {
    grade("B-I4 Capacity", |t| {
        // The caps leave no room to spare, and each backend has one point. The last request must
        // find the only backend that still has room, wherever it is on the ring.
        let points = NonZeroU32::MIN;
        let tight = BalancerConfig { epsilon_permille: 0, points, ..balancing() };
        t.script(&balanced(blocking(), tight.clone()), judged(&tight), |w| {
            begins(w);
            hold_answers(w);
            for key in 0..60 {
                w.op(FRONT, get(key));
            }

            let loads = balancer(w, FRONT).in_flight;
            let even = WEBS.iter().map(|addr| (id(*addr), 20)).collect();
            w.expect_eq(
                loads,
                even,
                "60 requests at three backends, and the cap is the mean: the requests at each \
                 backend",
            );

            release_answers(w);
            w.run_for(ms(10));
            rests(w, "after all were answered");
        });
    });
}

#[test]
fn each_try_releases_exactly_one_unit_of_load() {
    grade("B-I4 Capacity", |t| {
        // The cap is so high that every request goes to its key's owner.
        let roomy = BalancerConfig { epsilon_permille: 100_000, ..balancing() };
        let once = BalancerConfig { tries: 1, ..roomy.clone() };
        let budget = BudgetConfig { percent: 0, reserve: 0, ..balancing().budget };
        let no_retries = BalancerConfig { budget, ..roomy.clone() };
        let cases = [
            (once, "it may be sent only once"),
            (no_retries, "there is no retry left for it"),
            (roomy.clone(), "another backend answers it"),
        ];

        let expect_two_in_flight = |w: &mut Play, reason: &str| {
            w.expect_eq(
                balancer(w, FRONT).in_flight,
                BTreeMap::from([(id(WEB1), 2)]),
                format!(
                    "web-1 is handling two requests, a third failed there, and {reason}: the \
                     requests in flight"
                ),
            );
            release_answers(w);
            w.run_for(ms(5));
            rests(w, "after all were answered");
        };

        for (cfg, reason) in cases {
            t.script(&balanced(blocking(), cfg), (), |w| {
                begins(w);
                w.hold(WEB1, FRONT);
                for _ in 0..2 {
                    w.op(FRONT, get(key_of(WEB1)));
                }
                w.run_for(ms(2));

                set(w, WEB1, Answering::Refusing);
                w.op(FRONT, get(key_of(WEB1)));
                w.run_for(ms(2));
                w.deliver(WEB1, FRONT, |msg| matches!(msg, Msg::Refused(_)));
                w.run_for(ms(5));
                expect_two_in_flight(w, reason);
            });
        }

        t.script(&balanced(blocking(), roomy), (), |w| {
            begins(w);
            set(w, WEB1, Answering::Silent);
            w.op(FRONT, post(key_of(WEB1)));
            w.run_for(TRY / 2);

            set(w, WEB1, Answering::Yes);
            w.hold(WEB1, FRONT);
            for _ in 0..2 {
                w.op(FRONT, get(key_of(WEB1)));
            }
            w.run_for(TRY / 2 + ms(5));
            expect_two_in_flight(w, "it is not idempotent");
        });

        a_retry_gives_back_the_place_of_its_present_try(t);
        an_ejected_backend_has_no_share(t);
    });
}

fn a_retry_gives_back_the_place_of_its_present_try(t: &mut Test) {
    for is_canceled in [false, true] {
        t.script(&balanced(blocking(), roomy()), (), |w| {
            begins(w);
            let route = way_of(1, &WEBS);
            hold_answers(w);
            w.op(FRONT, get(1));
            w.run_for(ms(2));

            set(w, route[0], Answering::Refusing);
            let retried = w.op(FRONT, get(1));
            w.run_for(ms(2));
            w.deliver(route[0], FRONT, |msg| matches!(msg, Msg::Refused(_)));
            w.run_for(ms(2));

            if is_canceled {
                w.cancel(retried);
            } else {
                w.release(route[1], FRONT);
            }
            w.run_for(ms(2));

            let first = id(route[0]);
            let next = id(route[1]);
            let message = format!(
                "{first} is handling one request and refused another, whose retry at {next} has \
                 ended: the requests in flight"
            );
            w.expect_eq(balancer(w, FRONT).in_flight, BTreeMap::from([(first, 1)]), message);
        });
    }
}

fn an_ejected_backend_has_no_share(t: &mut Test) {
    t.script(&scene(), (), |w| {
        begins(w);
        is_ejected(w, WEB1, Answering::Refusing, get);
        hold_answers(w);
        for _ in 0..20 {
            w.op(FRONT, get(key_of(WEB2)));
        }

        let expected = BTreeMap::from([(id(WEB2), 13), (id(WEB3), 7)]);
        w.expect_eq(
            balancer(w, FRONT).in_flight,
            expected,
            "web-1 is ejected, and 20 requests are for a key that web-2 owns. The cap is a \
             quarter more than the mean of two backends, rounded up: the requests in flight",
        );
    });
}
