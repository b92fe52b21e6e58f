//! Stage 6: what happens to routing, ejections and requests in flight when backends join, leave or
//! change their registration.

use super::*;

/// Replaces an instance's registration, and gives the balancer time to find out.
#[track_caller]
fn reregister(w: &mut Play, instance: Instance, reason: &str) {
    told(w, REGISTRY, register_as(instance, check()), Reply::Done, reason);
    w.run_for(SOON);
}

#[test]
fn a_new_weight_changes_a_backends_share() {
    grade("B-I8 ViewAgreement", |t| {
        t.script(&scene(), (all(), Served::default()), |w| {
            begins(w);
            let before = ring_of_all();
            let after = ring_of(&[(WEB1, 4), (WEB2, 1), (WEB3, 1)]);
            let expect_routing = |w: &mut Play, ring: &Ring, reason: &str| {
                let owner = |key| Some((key, ring.owner(spread(key))?.clone()));
                let expected: BTreeMap<u64, Member> = (0..40).filter_map(owner).collect();
                let actual = owners(w, FRONT, 40);
                are_served_by(w, &actual, &expected, reason);
            };
            expect_routing(w, &before, "all backends have weight 1");

            let heavy = Instance { weight: 4, ..instance(WEB1) };
            reregister(w, heavy, "web-1 registers with weight 4");
            expect_routing(w, &after, "web-1 has weight 4 now");

            reregister(
                w,
                Instance { weight: 0, ..instance(WEB1) },
                "web-1 registers with weight 0",
            );
            let without_web1 = ring_of(&[(WEB2, 1), (WEB3, 1)]);
            expect_routing(w, &without_web1, "web-1 has weight 0 now");

            reregister(w, instance(WEB1), "web-1 registers with weight 1 again");
            expect_routing(w, &before, "web-1 has weight 1 again");
        });
    });
}

#[test]
fn a_backend_with_a_new_weight_keeps_its_failures() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), (), |w| {
            begins(w);
            is_ejected(w, WEB1, Answering::Refusing, get);

            let message =
                "web-1 has registered with a different weight, and hasn't answered a probe";
            reregister(w, Instance { weight: 2, ..instance(WEB1) }, message);
            are_out(w, &[WEB1], message);
            goes_elsewhere(w, WEB1, get(key_of(WEB1)), 1, "web-1 is ejected");

            leaves(w, WEB3);
            are_out(w, &[WEB1], "web-3 has left, and web-1 hasn't answered a probe");

            leaves(w, WEB2);
            are_out(w, &[], "web-1 is the only backend, and half of the backends must stay");
            set(w, WEB1, Answering::Yes);
            serves(
                w,
                WEB1,
                key_of(WEB1),
                "web-1 is the only backend, was readmitted, and answers again",
            );
        });

        t.script(&scene(), (), |w| {
            begins(w);
            set(w, WEB1, Answering::Refusing);
            for nth in 1..=3 {
                are_out(w, &[], "web-1 has failed fewer than three times");
                reply(w, FRONT, get(key_of(WEB1)), ms(50));
                if nth == 2 {
                    leaves(w, WEB3);
                }
            }
            are_out(
                w,
                &[WEB1],
                "web-1 has failed twice, web-3 has left, and web-1 has failed again",
            );
        });

        t.script(&scene(), (), |w| {
            begins(w);
            let moved = Instance { port: instance(WEB2).port, ..instance(WEB1) };
            reregister(w, moved, "web-1 has registered with the address of web-2");

            let before = (sent(w, WEB1), sent(w, WEB2));
            let result = reply(w, FRONT, get(key_of(WEB1)), ms(50));
            w.expect_eq(
                result,
                Ret::Served { by: id(WEB1), tries: 1 },
                "the result of a request for one of web-1's keys",
            );
            let actual = (sent(w, WEB1) - before.0, sent(w, WEB2) - before.1);
            w.expect_eq(
                actual,
                (0, 1),
                "the number of requests that were sent to web-1 (old address, new address)",
            );
        });
    });
}

#[test]
fn a_backend_with_a_new_address_keeps_its_failures() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), (), |w| {
            begins(w);
            let moved = Instance { port: instance(WEB2).port, ..instance(WEB1) };
            is_ejected(w, WEB1, Answering::Refusing, get);
            reregister(w, moved, "web-1 has registered with the address of web-2");
            are_out(
                w,
                &[WEB1],
                "web-1 has a new address, and hasn't answered a probe since its failures",
            );

            w.run_for(ms(300));
            are_out(w, &[], "web-1 has answered a probe at its new address");

            hold_answers(w);
            for _ in 0..3 {
                w.op(FRONT, get(key_of(WEB1)));
            }
            let before = balancer(w, FRONT).in_flight;
            reregister(
                w,
                instance(WEB1),
                "web-1 registers with its old address while it's handling requests",
            );
            w.expect_eq(
                balancer(w, FRONT).in_flight,
                before,
                "the requests in flight after web-1 has changed its address",
            );

            release_answers(w);
            w.run_for(ms(10));
            rests(w, "after all were answered");
        });

        a_changed_backend_keeps_its_failures(t);
        new_lists_do_not_delay_a_probe(t);
    });
}

fn a_changed_backend_keeps_its_failures(t: &mut Test) {
    let heavy = Instance { weight: 2, ..instance(WEB1) };
    let moved = Instance { host: "elsewhere".to_string(), ..instance(WEB1) };
    for (changed, what) in [(heavy, "weight"), (moved, "host")] {
        t.script(&balanced(blocking(), roomy()), (), |w| {
            begins(w);
            refuses(w, WEB1, key_of(WEB1), 2);
            reregister(w, changed, "web-1 registers again");
            refuses(w, WEB1, key_of(WEB1), 1);
            are_out(
                w,
                &[WEB1],
                &format!(
                    "web-1 has failed twice, has registered with a different {what}, and has \
                     failed again"
                ),
            );
        });
    }
}

fn new_lists_do_not_delay_a_probe(t: &mut Test) {
    t.script(&scene(), (), |w| {
        begins(w);
        refuses(w, WEB1, key_of(WEB1), 3);
        for _ in 0..6 {
            leaves(w, WEB3);
            returns(w, WEB3);
        }
        are_out(
            w,
            &[],
            "web-1 answers again, and its probe was due 200 ms after its ejection, however often \
             the list has changed",
        );
    });
}

#[test]
fn a_backend_that_leaves_finishes_its_requests() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&scene(), (all(), Served::default()), |w| {
            begins(w);
            let key = key_of(WEB1);
            w.delay(WEB1, FRONT, ms(40));
            let request = w.op(FRONT, get(key));
            w.run_for(ms(5));

            leaves(w, WEB1);
            are_known(w, &[WEB2, WEB3], "web-1 has deregistered");
            let in_flight = balancer(w, FRONT).in_flight.get(&id(WEB1)).copied();
            w.expect_eq(
                in_flight,
                Some(1),
                "the number of requests in flight at web-1, which has deregistered but is still \
                 handling one",
            );

            let before = sent(w, WEB1);
            for key in [key, 1, 2, 3, 4] {
                goes_elsewhere(w, WEB1, get(key), 1, "web-1 has left");
            }
            w.expect_eq(
                sent(w, WEB1),
                before,
                "the number of requests that were sent to web-1, which has left",
            );

            w.run_for(ms(20));
            let result = w.answer(request).cloned();
            let expected = Ret::Served { by: id(WEB1), tries: 1 };
            w.expect_eq(
                result,
                Some(expected.clone()),
                "the result of the request that was in flight when web-1 left",
            );
            rests(w, "after all were answered");

            returns(w, WEB1);
            let result = reply(w, FRONT, get(key), ms(100));
            w.expect_eq(result, expected, "web-1 is back, and the key belongs to it: the result");
        });
    });
}

#[test]
fn requests_in_flight_count_until_they_end() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), (), |w| {
            begins(w);
            hold_answers(w);
            for _ in 0..3 {
                w.op(FRONT, get(key_of(WEB1)));
            }
            let before = balancer(w, FRONT).in_flight;

            leaves(w, WEB1);
            returns(w, WEB1);
            w.expect_eq(
                balancer(w, FRONT).in_flight,
                before,
                "the requests in flight after web-1 has left and come back, and is still handling \
                 its old ones",
            );

            release_answers(w);
            w.run_for(ms(5));
            rests(w, "after all were answered");
        });

        let often = BalancerConfig { probe_every: ms(10), ..balancing() };
        t.script(&balanced(blocking(), often), (), |w| {
            begins(w);

            // Each backend gets one request, so that web-1 has room for another one.
            for addr in WEBS {
                w.delay(addr, FRONT, ms(40));
                w.op(FRONT, get(key_of(addr)));
            }
            w.run_for(ms(5));
            for addr in WEBS {
                w.delay(addr, FRONT, ms(1));
            }
            let before = balancer(w, FRONT).in_flight;

            is_ejected(w, WEB1, Answering::Refusing, get);
            set(w, WEB1, Answering::Yes);
            w.run_for(ms(12));
            are_out(w, &[], "web-1 has answered a probe");
            w.expect_eq(
                balancer(w, FRONT).in_flight,
                before,
                "the requests in flight after web-1 was readmitted, and is still handling an old \
                 one",
            );

            w.run_for(ms(20));
            rests(w, "after all were answered");
        });

        a_request_counts_whatever_weight_its_backend_gets(t);
    });
}

fn a_request_counts_whatever_weight_its_backend_gets(t: &mut Test) {
    for weight in [0, 2] {
        t.script(&scene(), (), |w| {
            begins(w);
            hold_answers(w);
            w.op(FRONT, get(key_of(WEB1)));
            reregister(
                w,
                Instance { weight, ..instance(WEB1) },
                "web-1 registers with a different weight",
            );
            w.expect_eq(
                balancer(w, FRONT).in_flight,
                BTreeMap::from([(id(WEB1), 1)]),
                format!(
                    "the requests in flight after web-1 got weight {weight}, and is still \
                     handling one"
                ),
            );

            release_answers(w);
            w.run_for(ms(5));
            rests(w, "after all were answered");
        });
    }
}

#[test]
fn one_list_can_contain_several_changes() {
    grade("B-I8 ViewAgreement", |t| {
        t.script(&scene(), (all(), Served::default()), |w| {
            begins(w);

            // Delay the balancer's next query, so that one reply contains several changes.
            w.hold(FRONT, REGISTRY);
            for addr in WEBS {
                leaves(w, addr);
            }
            returns(w, WEB1);
            w.release(FRONT, REGISTRY);
            w.run_for(SOON);
            are_known(w, &[WEB1], "web-2 and web-3 have left, and one list contains both changes");
            let used: BTreeSet<_> = owners(w, FRONT, 40).into_values().collect();
            w.expect_eq(
                used,
                members(&[WEB1]),
                "the backends that answered 40 keys after the others have left",
            );

            // The query that's already waiting gets the first change. The next reply contains the
            // other two.
            w.hold(FRONT, REGISTRY);
            returns(w, WEB2);
            leaves(w, WEB1);
            returns(w, WEB3);
            w.release(FRONT, REGISTRY);
            w.run_for(SOON);
            let message =
                "web-1 has left and web-3 has come back, and one list contains both changes";
            are_known(w, &[WEB2, WEB3], message);
            let used: BTreeSet<_> = owners(w, FRONT, 40).into_values().collect();
            w.expect_eq(
                used,
                members(&[WEB2, WEB3]),
                format!("{message}: the backends that answered 40 keys"),
            );
        });
    });
}

#[test]
fn an_ejected_backend_that_registers_again_gets_requests() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), all(), |w| {
            begins(w);
            is_ejected(w, WEB1, Answering::Silent, get);
            leaves(w, WEB1);
            are_out(w, &[], "web-1 has left");

            set(w, WEB1, Answering::Yes);
            returns(w, WEB1);
            serves(w, WEB1, key_of(WEB1), "web-1 has registered again, and the key belongs to it");
        });

        a_backend_that_comes_back_has_no_failures(t);
    });
}

fn a_backend_that_comes_back_has_no_failures(t: &mut Test) {
    for (failures, loses_its_weight) in [(2, false), (2, true), (3, true)] {
        t.script(&balanced(blocking(), roomy()), (), |w| {
            begins(w);
            refuses(w, WEB1, key_of(WEB1), failures);
            if loses_its_weight {
                reregister(w, Instance { weight: 0, ..instance(WEB1) }, "web-1 has weight 0");
            } else {
                leaves(w, WEB1);
            }

            returns(w, WEB1);
            refuses(w, WEB1, key_of(WEB1), 1);
            let what = if loses_its_weight { "had weight 0" } else { "was not in the list" };
            are_out(
                w,
                &[],
                &format!(
                    "web-1 failed {failures} times, {what} for a while, and has failed once since"
                ),
            );
        });
    }
}

#[test]
fn backends_with_weight_0_dont_count_toward_the_half_that_must_stay() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), (), |w| {
            begins(w);
            is_ejected(w, WEB1, Answering::Refusing, get);

            for addr in [WEB2, WEB3] {
                reregister(
                    w,
                    Instance { weight: 0, ..instance(addr) },
                    "the backend registers with weight 0",
                );
            }
            let message =
                "web-1 is the only backend with a weight above 0, and half of those must stay";
            are_out(w, &[], message);

            set(w, WEB1, Answering::Yes);
            serves(w, WEB1, key_of(WEB1), message);
        });

        // Failures at a backend of weight 0 don't eject it, and don't keep another backend from
        // being ejected.
        let roomy = BalancerConfig { epsilon_permille: 100_000, ..balancing() };
        t.script(&balanced(blocking(), roomy), (), |w| {
            begins(w);
            set(w, WEB3, Answering::Silent);
            for _ in 0..3 {
                w.op(FRONT, get(key_of(WEB3)));
            }
            w.run_for(ms(5));

            reregister(
                w,
                Instance { weight: 0, ..instance(WEB3) },
                "web-3 registers with weight 0",
            );
            w.run_for(ms(40));
            are_out(w, &[], "web-3 has weight 0");
            is_ejected(w, WEB1, Answering::Refusing, get);
        });
    });
}

#[test]
fn ejections_are_forgotten_when_all_instances_leave() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), (), |w| {
            begins(w);
            is_ejected(w, WEB1, Answering::Refusing, get);

            // The balancer gets a list without web-3, and then an empty one.
            w.hold(FRONT, REGISTRY);
            for addr in [WEB3, WEB1, WEB2] {
                leaves(w, addr);
            }
            w.release(FRONT, REGISTRY);
            w.run_for(SOON);
            are_known(w, &[], "all backends have left");
            are_out(w, &[], "all backends have left, including web-1");

            set(w, WEB1, Answering::Yes);
            for addr in WEBS {
                returns(w, addr);
            }
            serves(w, WEB1, key_of(WEB1), "web-1 has registered again, and the key belongs to it");
        });
    });
}

#[test]
fn a_canceled_request_no_longer_counts() {
    grade("B-I4 Capacity", |t| {
        t.script(&scene(), all(), |w| {
            begins(w);
            let key = key_of(WEB1);
            hold_answers(w);
            let requests: Vec<OpId> = (0..10).map(|_| w.op(FRONT, get(key))).collect();

            for op in requests {
                w.cancel(op);
            }
            rests(w, "after all users have canceled their requests");
            are_out(w, &[], "canceled requests say nothing about the backends");

            release_answers(w);
            w.run_for(ms(300));
            serves(w, WEB1, key, "no request is in flight, and the key belongs to web-1");
        });
    });
}

#[test]
fn an_agent_restarts_and_no_key_moves() {
    grade("B-I6 RegistryTruth", |t| {
        // A new instance needs three good heartbeats before it is passing.
        let slow = CheckSpec { success_before_passing: 3, ..check() };
        let scene = with_agent(with_registry(scene_of("An agent restarts"), blocking()), AGENT);
        let scene = WEBS
            .into_iter()
            .fold(scene, |scene, addr| checked_backend(scene, addr, AGENT, slow.clone()));
        t.script(&with_front(scene, FRONT, balancing()), (all(), Served::default()), |w| {
            w.run_for(ms(500));
            let before = owners(w, FRONT, 40);
            let used: BTreeSet<_> = before.values().cloned().collect();
            w.expect_eq(
                used,
                members(&WEBS),
                "the backends that answered 40 keys, after three heartbeats each",
            );

            w.crash(AGENT);
            let during = owners(w, FRONT, 40);
            are_served_by(w, &during, &before, "the agent has been down for less than a TTL");

            w.restart(AGENT);
            for addr in WEBS {
                w.op(addr, Op::Registered(true));
            }
            w.run_for(ms(10));
            for _ in 0..4 {
                let after = owners(w, FRONT, 40);
                are_served_by(
                    w,
                    &after,
                    &before,
                    "the agent has restarted within the TTL, and the backends have registered \
                     again",
                );
                w.run_for(ms(50));
            }
        });
    });
}

#[test]
fn a_missing_backend_returns_with_its_next_heartbeat() {
    grade("B-I6 RegistryTruth", |t| {
        let scene = with_agent(with_registry(scene_of("Missing"), blocking()), AGENT);
        let scene = WEBS.into_iter().fold(scene, |scene, addr| with_backend(scene, addr, AGENT));
        t.script(&with_front(scene, FRONT, balancing()), all(), |w| {
            begins(w);
            let before = owners(w, FRONT, 40);

            w.partition(&[&[AGENT], &[REGISTRY]]);

            // The partition ends halfway between two heartbeats, before the agent's next sync.
            w.run_for(ms(850) - w.now().since(SimTime(0)));
            are_known(w, &[], "no heartbeat has reached the registry for two TTLs");

            w.heal();
            w.run_for(BEAT + SOON);
            let after = owners(w, FRONT, 40);
            are_served_by(
                w,
                &after,
                &before,
                "the partition has ended, all three backends have sent a heartbeat, and none of \
                 them was removed",
            );
        });
    });
}

#[test]
fn the_registry_restarts_and_requests_are_still_answered() {
    grade("B-I7 WatchConvergence", |t| {
        let scene = balanced(with_snapshots(ms(300)), balancing());
        t.script(&scene, (all(), Served::default()), |w| {
            begins(w);

            // The index grows for a while after the snapshot.
            w.run_for(ms(290));
            for _ in 0..6 {
                leaves(w, WEB3);
                returns(w, WEB3);
            }

            w.crash(REGISTRY);
            owners(w, FRONT, 20);
            w.restart(REGISTRY);
            w.run_for(POLL);
            owners(w, FRONT, 20);

            leaves(w, WEB3);
            are_known(
                w,
                &[WEB1, WEB2],
                "the registry has restarted with a smaller index, and web-3 has left",
            );
            let used: BTreeSet<_> = owners(w, FRONT, 40).into_values().collect();
            w.expect_eq(used, members(&[WEB1, WEB2]), "the backends that answered 40 keys");

            returns(w, WEB3);
            are_known(w, &WEBS, "web-3 has come back");
        });
    });
}
