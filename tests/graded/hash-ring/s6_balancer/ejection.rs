//! Stage 6: ejecting a backend that keeps failing, and readmitting it once it answers a probe.

use super::*;

#[test]
fn failures_in_a_row_eject_a_backend() {
    grade("B-I4 Capacity", |t| {
        let web1 = id(WEB1);
        let web2 = id(WEB2);
        let mut ejections = Ejections::default();

        t.check(
            !ejections.failed(&web1, 4, 3),
            "web-1 was ejected by its first failure instead of its third",
        );
        t.check(
            !ejections.failed(&web1, 4, 3),
            "web-1 was ejected by its second failure instead of its third",
        );

        ejections.answered(&web1);
        t.check(
            !ejections.failed(&web1, 4, 3),
            "a response ended the streak of failures, but web-1 was ejected by the next failure",
        );
        t.check(!ejections.failed(&web2, 4, 3), "web-2 was ejected by its first failure");
        t.check(
            !ejections.failed(&web1, 4, 3),
            "web-1 was ejected by its second failure in a row instead of its third",
        );
        t.check(
            ejections.failed(&web1, 4, 3),
            "web-1 has failed three times in a row, but failed() returned false",
        );
        t.check(
            !ejections.is_in(&web1),
            "web-1 has failed three times in a row, but is not ejected",
        );
        t.check(
            !ejections.failed(&web1, 4, 3),
            "web-1 was already ejected, but failed() returned true",
        );
        t.check(ejections.is_in(&web2), "web-2 has failed only once, but is ejected");

        ejections.answered(&web1);
        t.check(
            !ejections.is_in(&web1),
            "a late response readmitted web-1, but only a probe may do that",
        );

        t.check(ejections.readmit(&web1), "web-1 was ejected, but readmit() returned false");
        t.check(
            !ejections.failed(&web1, 4, 3),
            "web-1 was readmitted, but its earlier failures still count",
        );

        for eject_after in [1, 2, 5] {
            let mut ejections = Ejections::default();
            let failures = (1..=9).find(|_| ejections.failed(&web1, 4, eject_after));
            t.check_eq(
                failures,
                Some(eject_after),
                format!(
                    "how many failures in a row it takes to eject a backend, with eject_after = \
                     {eject_after}"
                ),
            );
        }
    });
}

#[test]
fn at_least_half_of_the_backends_stay() {
    grade("B-I4 Capacity", |t| {
        for (count, out) in [(1, 0), (2, 1), (3, 1), (4, 2), (5, 2), (10, 5)] {
            let mut ejections = Ejections::default();
            for _ in 0..5 {
                for nth in 1..=count {
                    ejections.failed(&id(Addr(nth)), count as usize, 3);
                }
            }
            t.check_eq(
                ejections.out.len(),
                out,
                format!("all {count} backends have failed five times: the number of ejected ones"),
            );
        }

        // Two of four backends are ejected, and then the other two leave.
        let mut ejections = Ejections::default();
        for nth in [1, 2] {
            for _ in 0..3 {
                ejections.failed(&id(Addr(nth)), 4, 3);
            }
        }
        let remaining = members(&[WEB1, WEB2]);
        let readmitted = ejections.keep(|member| remaining.contains(member), 2);
        t.check_eq(
            readmitted.len(),
            1,
            "two of four backends were ejected, and the other two have left: the number of \
             readmitted ones",
        );
        t.check_eq(ejections.out.len(), 1, "how many of the two backends are ejected");
    });
}

#[test]
fn a_backend_that_had_to_stay_can_be_ejected_later() {
    grade("B-I4 Capacity", |t| {
        let web1 = id(WEB1);
        let web2 = id(WEB2);

        // In the first order, the failures alternate. In the second, web-2 only fails after web-1
        // was ejected.
        for order in [[1, 2, 1, 2, 1, 2], [1, 1, 1, 2, 2, 2]] {
            let mut ejections = Ejections::default();
            for nth in order {
                ejections.failed(&id(Addr(nth)), 2, 3);
            }
            t.check_eq(
                ejections.out.clone(),
                members(&[WEB1]),
                "two backends have failed three times each, and one of them must stay: the \
                 ejected ones",
            );

            t.check(ejections.readmit(&web1), "web-1 was ejected, but readmit() returned false");
            t.check(
                ejections.failed(&web2, 2, 3),
                "web-2 has failed four times in a row, and web-1 is back, but web-2 was not \
                 ejected",
            );
        }
    });
}

#[test]
fn every_failure_counts_and_only_a_response_ends_the_streak() {
    grade("B-I4 Capacity", |t| {
        let cases = [(Answering::Refusing, get as fn(u64) -> Op), (Answering::Silent, post)];
        for (how, request) in cases {
            t.script(&scene(), all(), |w| {
                begins(w);
                is_ejected(w, WEB1, how, request);
            });
        }

        t.script(&scene(), all(), |w| {
            begins(w);
            let key = key_of(WEB1);
            let fails = |w: &mut Play, times: u32| {
                set(w, WEB1, Answering::Refusing);
                for _ in 0..times {
                    reply(w, FRONT, get(key), ms(50));
                }
                set(w, WEB1, Answering::Yes);
            };

            fails(w, 2);
            reply(w, FRONT, get(key), ms(50));
            fails(w, 2);
            are_out(w, &[], "web-1 has failed twice, answered, and failed twice again");

            // Canceling a request doesn't end the streak of failures.
            w.hold(WEB1, FRONT);
            let canceled = w.op(FRONT, get(key));
            w.cancel(canceled);
            w.release(WEB1, FRONT);
            w.run_for(ms(10));
            fails(w, 1);
            are_out(
                w,
                &[WEB1],
                "web-1 has failed twice, a request was canceled, and web-1 has failed again",
            );
        });

        t.script(&scene(), all(), |w| {
            begins(w);
            let key = key_of(WEB1);
            let ring = ring_of_all();
            let is_next = |addr: &Addr| ring.walk(spread(key)).nth(1) == Some(&id(*addr));
            let next = WEBS.into_iter().find(is_next).unwrap_or(WEB2);

            set(w, next, Answering::Refusing);
            for times in [2, 1] {
                set(w, WEB1, Answering::Refusing);
                for _ in 0..times {
                    reply(w, FRONT, get(key), ms(50));
                }
                set(w, WEB1, Answering::Yes);
                reply(w, FRONT, get(key), ms(50));
            }

            let name = id(next);
            are_out(
                w,
                &[next],
                &format!(
                    "web-1 refused three requests and answered others in between. Each retry went \
                     to {name}, which refused all three"
                ),
            );
        });

        random_requests::only_a_failed_try_counts_against_its_backend(t);
    });
}

#[test]
fn a_late_response_doesnt_readmit_a_backend() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), all(), |w| {
            begins(w);

            // Each backend gets one request, so that web-1 has room for another one.
            for addr in WEBS {
                w.delay(addr, FRONT, ms(40));
            }
            let early = WEBS.map(|addr| w.op(FRONT, get(key_of(addr))))[0];
            w.run_for(ms(5));
            for addr in WEBS {
                w.delay(addr, FRONT, ms(1));
            }

            is_ejected(w, WEB1, Answering::Refusing, get);
            w.run_for(ms(45));
            let result = w.answer(early).cloned();
            w.expect_eq(
                result,
                Some(Ret::Served { by: id(WEB1), tries: 1 }),
                "the response to the request that was sent before the failures",
            );
            are_out(w, &[WEB1], "a late response arrived, and no probe has been answered");
        });
    });
}

#[test]
fn three_failures_eject_a_backend_and_a_probe_readmits_it() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), all(), |w| {
            begins(w);
            let key = key_of(WEB1);
            set(w, WEB1, Answering::Silent);
            for _ in 0..3 {
                goes_elsewhere(w, WEB1, get(key), 2, "web-1 does not answer");
            }
            are_out(w, &[WEB1], "web-1 has failed three times in a row");

            let before = sent(w, WEB1);
            for key in [key, 1, 2, 3, 4] {
                goes_elsewhere(
                    w,
                    WEB1,
                    get(key),
                    1,
                    "web-1 is ejected, and the others are healthy",
                );
            }
            w.run_for(ms(1_000));
            w.expect_eq(
                sent(w, WEB1),
                before,
                "the number of requests sent to web-1, which is ejected and doesn't answer probes",
            );
            are_out(w, &[WEB1], "web-1 doesn't answer probes");

            let probes = probed(w, WEB1);
            w.expect(
                (3..=9).contains(&probes),
                format!(
                    "an ejected backend should be probed every 200 ms, but there were {probes} \
                     probes in a little more than a second"
                ),
            );

            set(w, WEB1, Answering::Yes);
            w.run_for(ms(300));
            are_out(w, &[], "web-1 has answered a probe");

            set(w, WEB1, Answering::Refusing);
            goes_elsewhere(w, WEB1, get(key), 2, "web-1 refuses the connection");
            are_out(w, &[], "web-1 has failed only once since it was readmitted");

            set(w, WEB1, Answering::Yes);
            serves(w, WEB1, key, "web-1 was readmitted, and the key belongs to it");
            let probes = probed(w, WEB1);
            w.run_for(ms(1_000));
            w.expect_eq(
                probed(w, WEB1) - probes,
                0,
                "the number of probes of a backend that is not ejected",
            );
        });
    });
}

#[test]
fn a_failed_probe_changes_nothing() {
    grade("B-I4 Capacity", |t| {
        a_backend_serves(t);

        // Four more probes are sent before the first one times out.
        let often = BalancerConfig { probe_every: ms(12), ..balancing() };
        t.script(&balanced(blocking(), often), (), |w| {
            begins(w);
            is_ejected(w, WEB1, Answering::Silent, post);

            let before = probed(w, WEB1);
            w.run_for(ms(600));
            let probes = probed(w, WEB1) - before;
            w.expect(
                (45..=55).contains(&probes),
                format!(
                    "web-1 is ejected and does not answer, so it should be probed every 12 ms, \
                     but there were {probes} probes in 600 ms"
                ),
            );

            set(w, WEB1, Answering::Yes);
            w.run_for(ms(16));
            are_out(w, &[], "web-1 has answered a probe");
            let ejected_again = w.run_until(ms(60), |w| !balancer(w, FRONT).ejected.is_empty());
            w.expect(
                !ejected_again,
                "web-1 has answered a probe, but was ejected again when older probes timed out",
            );
        });

        each_ejected_backend_has_its_own_probes(t);
    });
}

fn each_ejected_backend_has_its_own_probes(t: &mut Test) {
    t.script(&four(BalancerConfig { tries: 1, ..roomy() }), (), |w| {
        w.run_for(SOON);
        let key = |addr| (0..1_000).find(|key| way_of(*key, &FOUR)[0] == addr).unwrap_or_default();

        // In the second round, both are ejected for the second time.
        for _ in 0..2 {
            for addr in [WEB1, WEB2] {
                refuses(w, addr, key(addr), 3);
            }
            set(w, WEB2, Answering::Refusing);
            are_out(w, &[WEB1, WEB2], "two of four backends have refused three requests each");

            w.run_for(ms(450));
            are_out(w, &[WEB2], "web-1 has answered a probe, and web-2 has not");

            set(w, WEB2, Answering::Yes);
            w.run_for(ms(250));
            are_out(w, &[], "web-2 answers again, and should be probed every 200 ms");
        }
    });
}

#[test]
fn each_failure_counts_against_the_backend_that_failed() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), all(), |w| {
            begins(w);
            is_ejected(w, WEB1, Answering::Refusing, get);
            set(w, WEB1, Answering::Yes);
            w.run_for(ms(1_100));
            are_out(w, &[], "web-1 has answered a probe");

            set(w, WEB1, Answering::Refusing);
            for (times, out) in [(1, &[][..]), (2, &[]), (3, &[WEB1])] {
                reply(w, FRONT, get(key_of(WEB1)), ms(50));
                are_out(w, out, &format!("web-1 has failed {times} times since it was readmitted"));
            }
        });

        // The key's owner is full, and the next backend refuses the requests that overflow to it.
        let once = BalancerConfig { tries: 1, ..balancing() };
        t.script(&balanced(blocking(), once.clone()), judged(&once), |w| {
            begins(w);
            let key = key_of(WEB1);
            let ring = ring_of_all();
            let is_next = |addr: &Addr| ring.walk(spread(key)).nth(1) == Some(&id(*addr));
            let next = WEBS.into_iter().find(is_next).unwrap_or(WEB2);

            w.hold(WEB1, FRONT);
            let in_flight = w.op(FRONT, get(key));
            w.run_for(ms(2));
            set(w, next, Answering::Refusing);
            for _ in 0..3 {
                reply(w, FRONT, get(key), ms(10));
            }
            are_out(
                w,
                &[next],
                &format!(
                    "web-1 is full, and {} has refused three requests for web-1's key",
                    id(next)
                ),
            );

            w.release(WEB1, FRONT);
            w.run_for(ms(5));
            let result = w.answer(in_flight).cloned();
            w.expect_eq(
                result,
                Some(Ret::Served { by: id(WEB1), tries: 1 }),
                "the result of the request that web-1 was handling",
            );
        });

        a_failure_counts_also_without_a_retry(t);
        an_answered_retry_ends_a_row_of_failures(t);
        for seed in 0..6 {
            each_try_counts_once_in_a_long_history(t, seed);
        }
    });
}

/// Makes backends fail and recover at random. The balancer must eject the same backends as a
/// separate `Ejections` that sees each try and each probe exactly once.
fn each_try_counts_once_in_a_long_history(t: &mut Test, seed: u64) {
    let cfg = BalancerConfig { tries: [2, 3, 5][seed as usize % 3], ..roomy() };
    t.script(&four(cfg.clone()), (), |w| {
        w.run_for(SOON);
        let mut model = Ejections::default();
        let mut history = Vec::new();
        for step in 0..40 {
            let draw = sim::Draw::new(seed, step);
            let ejected: Vec<Addr> =
                FOUR.into_iter().filter(|addr| !model.is_in(&id(*addr))).collect();
            let refuses =
                |addr: Addr| ejected.contains(&addr) || draw.again(addr.0.into()).chance(0.7);
            for addr in FOUR {
                set(w, addr, if refuses(addr) { Answering::Refusing } else { Answering::Yes });
            }

            if let Some(recovered) = ejected.get(draw.below(6) as usize) {
                set(w, *recovered, Answering::Yes);
                w.run_for(cfg.probe_every + ms(50));
                model.readmit(&id(*recovered));
                history.push(format!("{} answers a probe", id(*recovered)));
            } else {
                let route = way_of(step, &FOUR);
                let before: Vec<usize> = route.iter().map(|addr| sent(w, *addr)).collect();
                reply(w, FRONT, get(step), ms(50));
                for (addr, _) in
                    route.into_iter().zip(before).filter(|(addr, old)| sent(w, *addr) > *old)
                {
                    if refuses(addr) {
                        model.failed(&id(addr), FOUR.len(), cfg.eject_after);
                        history.push(format!("{} refuses", id(addr)));
                    } else {
                        model.answered(&id(addr));
                        history.push(format!("{} answers", id(addr)));
                    }
                }
            }

            let ejected: Vec<Addr> =
                FOUR.into_iter().filter(|addr| !model.is_in(&id(*addr))).collect();
            let recent = history[history.len().saturating_sub(10)..].join(", ");
            are_out(w, &ejected, &format!("the last tries and probes: {recent}"));
        }
    });
}

fn a_failure_counts_also_without_a_retry(t: &mut Test) {
    let budget = BudgetConfig { percent: 0, reserve: 0, ..balancing().budget };
    t.script(&balanced(blocking(), BalancerConfig { budget, ..balancing() }), (), |w| {
        begins(w);
        refuses(w, WEB1, key_of(WEB1), 3);
        are_out(w, &[WEB1], "web-1 has refused three requests, for which no retry was left");
    });
}

fn an_answered_retry_ends_a_row_of_failures(t: &mut Test) {
    t.script(&balanced(blocking(), roomy()), (), |w| {
        begins(w);
        let route = way_of(1, &WEBS);
        refuses(w, route[1], key_of(route[1]), 2);
        refuses(w, route[0], 1, 1);
        refuses(w, route[1], key_of(route[1]), 2);
        are_out(
            w,
            &[],
            &format!("{} has failed twice, answered a retry, and failed twice again", id(route[1])),
        );
    });
}
