//! Stage 4: the agent, which registers instances for the programs on its machine, and anti-entropy,
//! which brings the registry back in sync with the agent.

use super::*;

#[test]
fn a_deregistered_instance_does_not_come_back() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&on_a_machine(), RegistryTruth::of(REGISTRY), |w| {
            comes(w, AGENT, WEB1);
            comes(w, AGENT, WEB2);

            told(w, REGISTRY, deregister(WEB1), Reply::Done, "an operator deregisters web-1");
            beats(w, AGENT, WEB2, SYNC * 5);
            is_gone(
                w,
                WEB1,
                "an operator deregistered it, and its agent only repeated its old registration",
            );
            w.expect(
                !agent(w).services.contains(&id(WEB1)),
                "the agent was told that web-1 was removed, but still has it",
            );

            comes(w, AGENT, WEB1);
            beats(w, AGENT, WEB2, SYNC * 2);
            passes(w, WEB2, "only web-1 was deregistered");
        });
    });
}

#[test]
fn an_old_message_is_not_a_new_registration() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&on_a_machine(), RegistryTruth::of(REGISTRY), |w| {
            // The registration arrives, and a copy of it arrives after the deregistration.
            w.duplicate_next(AGENT, REGISTRY, ms(60));
            comes(w, AGENT, WEB1);
            told(w, AGENT, deregister(WEB1), Reply::Done, "the program exits");
            w.run_for(ms(100));
            is_gone(
                w,
                WEB1,
                "after its deregistration, only an old copy of its registration arrived",
            );

            // The deregistration overtakes the registration.
            w.delay(AGENT, REGISTRY, ms(30));
            told(
                w,
                AGENT,
                register(WEB2),
                Reply::Done,
                "web-2 registers, and its agent's message is delayed",
            );
            w.delay(AGENT, REGISTRY, ms(1));
            told(
                w,
                AGENT,
                deregister(WEB2),
                Reply::Done,
                "web-2 deregisters, and this message arrives first",
            );
            w.run_for(ms(60));
            is_gone(w, WEB2, "its deregistration overtook its registration");

            // The second registration is lost. If the registry kept the first incarnation, its
            // tombstone would not stop the second.
            comes(w, AGENT, WEB3);
            w.drop_next(AGENT, REGISTRY, 1);
            told(
                w,
                AGENT,
                register(WEB3),
                Reply::Done,
                "web-3 registers again, and its agent's message is lost",
            );
            beats(w, AGENT, WEB3, SYNC * 2);
            told(w, REGISTRY, deregister(WEB3), Reply::Done, "an operator deregisters web-3");
            w.run_for(SYNC * 2);
            is_gone(
                w,
                WEB3,
                "an operator deregistered it after its agent had synced, and no program has \
                 registered it since",
            );
        });
    });
}

#[test]
fn a_critical_instance_without_an_agent_is_removed_too() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&on_a_machine(), RegistryTruth::of(REGISTRY), |w| {
            comes(w, REGISTRY, WEB1);
            comes(w, AGENT, WEB2);
            w.run_for(SYNC);
            is(
                w,
                WEB1,
                Status::Passing,
                "it was registered without an agent, so the agent must not remove it",
            );

            w.run_for(TTL * 2 + REAP);
            is_gone(
                w,
                WEB1,
                "it was registered without an agent, and hasn't sent a heartbeat for a long time",
            );
            is_gone(
                w,
                WEB2,
                "an agent registered it, and it hasn't sent a heartbeat for a long time",
            );

            w.run_for(SYNC * 5);
            is_gone(w, WEB2, "it was removed, and its program has not registered again");
        });
    });
}

#[test]
fn a_deregistration_survives_a_partition_and_a_restart() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&on_a_machine(), RegistryTruth::of(REGISTRY), |w| {
            comes(w, AGENT, WEB1);
            w.partition(&[&[AGENT], &[REGISTRY]]);
            told(
                w,
                AGENT,
                deregister(WEB1),
                Reply::Done,
                "the agent cannot reach the registry, but can accept the request",
            );
            told(w, AGENT, beat(WEB1), Reply::Unknown, "web-1 was deregistered at this agent");

            w.crash(AGENT);
            w.run_for(ms(50));
            w.restart(AGENT);
            w.run_for(ms(50));
            let view = agent(w);
            let remembers = view.leaving.contains(&id(WEB1)) && view.services.is_empty();
            w.expect(
                remembers,
                "the agent accepted web-1's deregistration, but forgot it after a restart",
            );

            w.heal();
            w.run_for(SYNC * 2);
            is_gone(w, WEB1, "the partition has ended, and the agent has synced");
            w.run_for(SYNC * 2);
            keeps_no_tombstone(w);
        });
    });
}

#[test]
fn after_a_partition_running_instances_are_passing_again() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&on_a_machine(), RegistryTruth::of(REGISTRY), |w| {
            comes(w, AGENT, WEB1);
            beats(w, AGENT, WEB1, ms(300));

            w.partition(&[&[AGENT], &[REGISTRY]]);
            beats(w, AGENT, WEB1, ms(900));
            is(
                w,
                WEB1,
                Status::Critical,
                "its heartbeats aren't arriving, so it's missing rather than gone",
            );
            w.heal();
            beats(w, AGENT, WEB1, BEAT + SYNC);
            passes(w, WEB1, "the partition has ended");

            // This time, the partition lasts longer than the registry keeps a critical instance.
            w.partition(&[&[AGENT], &[REGISTRY]]);
            beats(w, AGENT, WEB1, TTL * 2 + REAP + ms(100));
            is_gone(w, WEB1, "the registry got no heartbeats, so it was critical for a second");

            w.heal();
            beats(w, AGENT, WEB1, SYNC * 2);
            let reply = ask(w, AGENT, beat(WEB1));
            w.expect_eq(
                reply,
                Ret::Told(Reply::Unknown),
                "the reply to a heartbeat after the registry removed web-1, which should make its \
                 program register again",
            );
            comes(w, AGENT, WEB1);
        });
    });
}

#[test]
fn a_registry_that_lost_its_data_gets_it_back_from_the_agents() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&on_a_machine(), RegistryTruth::of(REGISTRY), |w| {
            comes(w, AGENT, WEB1);

            w.crash(REGISTRY);
            w.restart(REGISTRY);
            is_gone(w, WEB1, "the registry has restarted without its data");
            beats(w, AGENT, WEB1, SYNC + BEAT);
            passes(w, WEB1, "its agent has synced, and it has sent heartbeats");

            // An agent that has lost its disk does not know the old registrations.
            w.crash(AGENT);
            w.restart_with_amnesia(AGENT);
            w.run_for(SYNC);
            is_gone(w, WEB1, "its agent lost its disk and no longer knows it");
            let found = w.run_until(SYNC * 5, |w| agent(w).services.contains(&id(WEB1)));
            w.expect(
                !found,
                "no program has registered web-1 since the agent lost its disk, but the agent has \
                 it again",
            );

            for _ in 0..4 {
                if ask(w, AGENT, beat(WEB1)) == Ret::Told(Reply::Unknown) {
                    told(
                        w,
                        AGENT,
                        register(WEB1),
                        Reply::Done,
                        "web-1 is unknown, so the program registers again",
                    );
                }
                w.run_for(SYNC);
            }
            beats(w, AGENT, WEB1, BEAT);
            passes(w, WEB1, "its program has registered again as often as necessary");
        });
    });
}

#[test]
fn an_agent_that_lost_its_disk_skips_past_its_old_incarnations() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&on_a_machine(), RegistryTruth::of(REGISTRY), |w| {
            for _ in 0..3 {
                comes(w, AGENT, WEB1);
            }

            w.crash(AGENT);
            w.restart_with_amnesia(AGENT);

            // The program registers before the agent gets a reply to its first query.
            told(
                w,
                AGENT,
                register_as(moved(WEB1), check()),
                Reply::Done,
                "the program registers with another port, and the agent counts from 1 again",
            );
            beats(w, AGENT, WEB1, SYNC * 2);
            let address = instances(w).remove(&id(WEB1)).map(|entry| entry.at);
            w.expect_eq(
                address,
                Some("node:7".to_string()),
                "web-1 has a new port, and its agent has synced: its address in the registry",
            );
            passes(w, WEB1, "it has sent its heartbeats");

            told(w, AGENT, deregister(WEB1), Reply::Done, "the program exits");
            w.run_for(SYNC * 2);
            is_gone(w, WEB1, "its program exited, and its agent has synced");
            keeps_no_tombstone(w);
        });
    });
}

#[test]
fn a_missed_heartbeat_ends_a_streak_of_successes() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&alone(), RegistryTruth::of(REGISTRY), |w| {
            let slow = CheckSpec { success_before_passing: 2, ..check() };
            told(w, REGISTRY, register_as(instance(WEB1), slow), Reply::Done, "web-1 registers");
            told(
                w,
                REGISTRY,
                beat(WEB1),
                Reply::Done,
                "web-1 sends the first of two good heartbeats",
            );

            w.run_for(TTL + ms(100));
            told(
                w,
                REGISTRY,
                beat(WEB1),
                Reply::Done,
                "web-1 sends a good heartbeat after a missed one",
            );
            is(w, WEB1, Status::Critical, "a heartbeat was missed between the two good ones");

            told(
                w,
                REGISTRY,
                beat(WEB1),
                Reply::Done,
                "web-1 sends its second good heartbeat in a row",
            );
            passes(w, WEB1, "it has sent two good heartbeats in a row");
        });
    });
}

/// Returns the agent's record of an instance, along with its ID.
fn local(addr: Addr, incarnation: u64, leaving: bool) -> (hash_ring::Member, Local) {
    let incarnation = Incarnation(incarnation);
    (id(addr), Local { instance: instance(addr), check: Some(check()), incarnation, leaving })
}

/// Returns the registry's record of an instance that the agent registered.
fn remote(addr: Addr, incarnation: u64) -> OfAgent {
    let incarnation = Incarnation(incarnation);
    OfAgent { instance: instance(addr), check: Some(check()), incarnation }
}

#[test]
fn anti_entropy_fixes_only_the_differences() {
    grade("B-I6 RegistryTruth", |t| {
        let me = AgentName::new("machine-21");
        let by = |incarnation| By::Agent(me.clone(), Incarnation(incarnation));
        let registers = |addr, incarnation| Request::Register {
            instance: instance(addr),
            check: Some(check()),
            by: by(incarnation),
        };
        let removes = |addr, incarnation| Request::Deregister { id: id(addr), by: by(incarnation) };

        let mut locals = BTreeMap::from([local(WEB1, 1, false), local(WEB2, 2, false)]);
        let requests = reconcile(&me, &mut locals, &[remote(WEB1, 1), remote(WEB2, 2)]);
        t.check_eq(requests, vec![], "both sides agree: the requests");

        let requests = reconcile(&me, &mut locals, &[remote(WEB1, 1)]);
        t.check_eq(
            requests,
            vec![registers(WEB2, 2)],
            "the registry does not have web-2: the requests",
        );

        let tagged = Instance { tags: vec!["v1".to_string()], ..instance(WEB2) };
        let heavy = Instance { weight: 3, ..instance(WEB2) };
        let meta = BTreeMap::from([("zone".to_string(), "b".to_string())]);
        let with_meta = Instance { meta, ..instance(WEB2) };
        let variants =
            [(moved(WEB2), "port"), (tagged, "tag"), (heavy, "weight"), (with_meta, "meta field")];
        for (instance, what) in variants {
            let other = OfAgent { instance, ..remote(WEB2, 2) };
            let requests = reconcile(&me, &mut locals, &[remote(WEB1, 1), other]);
            t.check_eq(
                requests,
                vec![registers(WEB2, 2)],
                format!("the registry has web-2 with a different {what}: the requests"),
            );
        }

        let slow = CheckSpec { failures_before_critical: 9, ..check() };
        for (check, what) in [(None, "without its check"), (Some(slow), "with a different check")] {
            let other = OfAgent { check, ..remote(WEB2, 2) };
            let requests = reconcile(&me, &mut locals, &[remote(WEB1, 1), other]);
            t.check_eq(
                requests,
                vec![registers(WEB2, 2)],
                format!("the registry has web-2 {what}: the requests"),
            );
        }

        let outdated = OfAgent { instance: moved(WEB2), ..remote(WEB2, 1) };
        let requests = reconcile(&me, &mut locals, &[remote(WEB1, 1), outdated]);
        t.check_eq(
            requests,
            vec![registers(WEB2, 2)],
            "the registry has web-2 with another port and incarnation 1, and the agent has \
             incarnation 2: the requests",
        );

        let requests = reconcile(&me, &mut locals, &[remote(WEB1, 1), remote(WEB2, 1)]);
        t.check_eq(
            requests,
            vec![registers(WEB2, 2)],
            "the registry has an identical web-2 with incarnation 1, and the agent has \
             incarnation 2: the requests",
        );

        let requests = reconcile(&me, &mut locals, &[]);
        let both = [registers(WEB1, 1), registers(WEB2, 2)];
        t.check(
            requests.len() == 2 && both.iter().all(|request| requests.contains(request)),
            format!("the registry has neither web-1 nor web-2, but the requests are {requests:?}"),
        );

        let requests =
            reconcile(&me, &mut locals, &[remote(WEB1, 1), remote(WEB2, 2), remote(WEB3, 9)]);
        t.check_eq(
            requests,
            vec![removes(WEB3, 9)],
            "the registry has web-3 from this agent, which no longer knows it: the requests",
        );

        let requests = reconcile(&me, &mut BTreeMap::new(), &[remote(WEB2, 7), remote(WEB3, 9)]);
        let both =
            [removes(WEB2, 7), removes(WEB3, 9)].iter().all(|request| requests.contains(request));
        t.check(
            both,
            "the registry has two instances that the agent no longer knows, but they are not both \
             deregistered",
        );

        let mut locals = BTreeMap::from([local(WEB1, 4, true), local(WEB2, 2, true)]);
        let message =
            "web-1 is leaving with incarnation 4, and the registry still has it: the requests";
        for known in [remote(WEB1, 3), OfAgent { instance: moved(WEB1), ..remote(WEB1, 4) }] {
            let requests = reconcile(&me, &mut locals, &[known]);
            t.check_eq(requests, vec![removes(WEB1, 4)], message);
        }

        let left: Vec<_> = locals.keys().cloned().collect();
        t.check_eq(
            left,
            vec![id(WEB1)],
            "the registry no longer has web-2: the tombstones that are left",
        );

        a_check_that_the_program_has_dropped_is_a_difference(t);
    });
}

fn a_check_that_the_program_has_dropped_is_a_difference(t: &mut Test) {
    let me = AgentName::new("machine-21");
    let incarnation = Incarnation(2);
    let local = Local { instance: instance(WEB1), check: None, incarnation, leaving: false };
    let by = By::Agent(me.clone(), incarnation);
    let expected = vec![Request::Register { instance: instance(WEB1), check: None, by }];

    for (instance, check, what) in [
        (instance(WEB1), Some(check()), "with a check that the program doesn't want"),
        (
            Instance { host: "elsewhere".to_string(), ..instance(WEB1) },
            None,
            "with a different host",
        ),
        (
            Instance { service: Service::new("mail"), ..instance(WEB1) },
            None,
            "in a different service",
        ),
    ] {
        let mut locals = BTreeMap::from([(id(WEB1), local.clone())]);
        let requests = reconcile(&me, &mut locals, &[OfAgent { instance, check, incarnation }]);
        t.check_eq(&requests, &expected, format!("the registry has web-1 {what}: the requests"));
    }
}
