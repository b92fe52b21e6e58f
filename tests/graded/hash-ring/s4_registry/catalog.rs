//! Registering, updating and removing instances in the catalog.

use super::*;

#[test]
fn an_instance_registers_passes_and_is_deregistered() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&alone(), RegistryTruth::of(REGISTRY), |w| {
            let unknown = ask(w, REGISTRY, beat(WEB1));
            let text = "web-1 has never registered";
            w.expect_eq(unknown, Ret::Told(Reply::Unknown), text);
            comes(w, REGISTRY, WEB1);
            comes(w, REGISTRY, WEB2);
            for _ in 0..10 {
                w.op(REGISTRY, beat(WEB1));
                beats(w, REGISTRY, WEB2, BEAT);
            }
            passes(w, WEB1, "web-1 sends a heartbeat every 100 ms");
            told(w, REGISTRY, deregister(WEB1), Reply::Done, "web-1 is registered");
            is_gone(w, WEB1, "web-1 was deregistered");
            told(w, REGISTRY, deregister(WEB1), Reply::Unknown, "web-1 was already deregistered");
            passes(w, WEB2, "only web-1 was deregistered");
        });
    });
}

#[test]
fn a_critical_instance_is_removed_only_after_a_while() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&alone(), RegistryTruth::of(REGISTRY), |w| {
            comes(w, REGISTRY, WEB1);
            w.run_for(TTL + ms(50));
            passes(w, WEB1, "it missed only one heartbeat, and it takes two to become critical");
            w.run_for(TTL);
            is(w, WEB1, Status::Critical, "it missed two heartbeats");
            w.run_for(REAP - ms(100));
            is(w, WEB1, Status::Critical, "it has been critical for less than a second");
            w.run_for(ms(200));
            is_gone(w, WEB1, "it was critical for a second, so its check says to remove it");
            let gone = ask(w, REGISTRY, beat(WEB1));
            w.expect_eq(
                gone,
                Ret::Told(Reply::Unknown),
                "the reply to a heartbeat from a removed instance",
            );
            comes(w, REGISTRY, WEB1);
        });
    });
}

#[test]
fn an_instance_that_comes_back_in_time_stays_registered() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&alone(), RegistryTruth::of(REGISTRY), |w| {
            comes(w, REGISTRY, WEB1);
            for _ in 0..3 {
                w.run_for(TTL * 2 + REAP - ms(100));
                is(w, WEB1, Status::Critical, "it hasn't sent a heartbeat for 1.5 s");
                told(w, REGISTRY, beat(WEB1), Reply::Done, "it is still registered");
                passes(w, WEB1, "it sent a heartbeat before it had been critical for a second");
            }
        });
    });
}

#[test]
fn an_agent_restarts_within_the_ttl() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&on_a_machine(), RegistryTruth::of(REGISTRY), |w| {
            comes(w, AGENT, WEB1);
            beats(w, AGENT, WEB1, ms(500));
            let before = instances(w);
            w.crash(AGENT);
            w.run_for(ms(100));
            w.restart(AGENT);
            w.run_for(ms(20));
            // The program does not know what its agent has stored, so it registers again.
            told(w, AGENT, register(WEB1), Reply::Done, "the program registers again");
            w.run_for(ms(10));
            passes(w, WEB1, "its last heartbeat was less than a TTL ago");
            w.expect_eq(
                instances(w),
                before.clone(),
                "the instances after the agent restarted, which should be the same as before",
            );
            beats(w, AGENT, WEB1, ms(500));
            w.expect_eq(
                instances(w),
                before,
                "the instances after more heartbeats, which should be the same as before",
            );
        });
    });
}

#[test]
fn an_instance_that_registers_again_keeps_its_identity() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&alone(), RegistryTruth::of(REGISTRY), |w| {
            comes(w, REGISTRY, WEB1);
            let (index, before) = all_known(w);
            told(w, REGISTRY, register(WEB1), Reply::Done, "it registers again without a change");
            let (same, after) = all_known(w);
            w.expect_eq(same, index, "the index after a registration that changed nothing");
            w.expect_eq(
                after,
                before.clone(),
                "the instances after a registration that changed nothing",
            );
            told(
                w,
                REGISTRY,
                register_as(moved(WEB1), check()),
                Reply::Done,
                "it registers with another port",
            );
            is_modified(w, (index, &before[0]), Status::Passing, "it has a new port");
            passes(w, WEB1, "only its port changed, not its check");
            let other = CheckSpec { success_before_passing: 2, ..check() };
            told(
                w,
                REGISTRY,
                register_as(instance(WEB1), other),
                Reply::Done,
                "it registers with another check",
            );
            is(w, WEB1, Status::Critical, "it has a new check, which starts from scratch");
        });
    });
}

#[test]
fn an_instance_may_change_its_service() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&alone(), RegistryTruth::of(REGISTRY), |w| {
            comes(w, REGISTRY, WEB1);
            let other = Instance { service: "mail".into(), ..instance(WEB1) };
            told(
                w,
                REGISTRY,
                register_as(other, check()),
                Reply::Done,
                "web-1 registers for another service",
            );
            let view = registry(w);
            let seen: Vec<_> = view.services.keys().map(|s| s.as_str().to_string()).collect();
            w.expect_eq(
                seen,
                vec!["mail".to_string()],
                "the services after web-1 has changed its service",
            );
        });
    });
}

#[test]
fn a_repeated_registration_is_not_a_heartbeat() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&alone(), RegistryTruth::of(REGISTRY), |w| {
            comes(w, REGISTRY, WEB1);
            let again = "a program may register any number of times";
            w.run_for(TTL - ms(50));
            told(w, REGISTRY, register(WEB1), Reply::Done, again);
            w.run_for(ms(100));
            told(w, REGISTRY, register(WEB1), Reply::Done, again);
            passes(w, WEB1, "it missed only one heartbeat, and it takes two to become critical");
            w.run_for(TTL - ms(40));
            let text = "it missed two heartbeats, and registering in between doesn't change that";
            is(w, WEB1, Status::Critical, text);
            // Registering again doesn't end a streak of successes either.
            let slow = || CheckSpec { success_before_passing: 2, ..check() };
            for _ in 0..2 {
                is(w, WEB1, Status::Critical, "it needs two good heartbeats in a row");
                told(w, REGISTRY, register_as(instance(WEB1), slow()), Reply::Done, again);
                told(w, REGISTRY, beat(WEB1), Reply::Done, "it sends a good heartbeat");
            }
            passes(
                w,
                WEB1,
                "it has sent two good heartbeats in a row, with a registration in between",
            );
        });
    });
}

#[test]
fn a_new_status_counts_as_a_change_to_the_service() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&alone(), (), |w| {
            comes(w, REGISTRY, WEB1);
            let (index, before) = all_known(w);
            let other = CheckSpec { success_before_passing: 2, ..check() };
            told(
                w,
                REGISTRY,
                register_as(instance(WEB1), other),
                Reply::Done,
                "it registers with another check",
            );
            let text =
                "web-1 was passing, and is now critical because its new check starts from scratch";
            is_modified(w, (index, &before[0]), Status::Critical, text);
            // A missed heartbeat changes the status too.
            comes(w, REGISTRY, WEB2);
            let (index, before) = all_known(w);
            w.run_for(TTL * 2);
            let text = "web-2 has missed two heartbeats";
            is_modified(w, (index, &before[1]), Status::Critical, text);
            // An instance without a check needs no heartbeats.
            let register = |check| {
                let (instance, by) = (instance(WEB2), By::Program);
                Op::Ask(Request::Register { instance, check, by })
            };
            told(w, REGISTRY, register(None), Reply::Done, "web-2 registers without a check");
            passes(w, WEB2, "an instance without a check is always passing");
            told(w, REGISTRY, beat(WEB2), Reply::Unknown, "web-2 has no check");
            w.run_for(TTL * 2 + REAP + TTL);
            passes(w, WEB2, "an instance without a check is always passing");
            told(
                w,
                REGISTRY,
                register(Some(check())),
                Reply::Done,
                "web-2 registers with a check again",
            );
            is(w, WEB2, Status::Critical, "it had no check before, so this one starts now");
        });
    });
}

#[test]
fn a_registration_says_which_services_have_changed() {
    grade("B-I6 RegistryTruth", |t| {
        let mut entries = Entries::default();
        let mut registers = |index, instance: Instance, check| {
            let said = entries.register(at(0), Index(index), instance, check, By::Program);
            match said {
                Registration::Changed(mut services) => {
                    services.sort();
                    services.dedup();
                    services
                }
                _ => Vec::new(),
            }
        };
        let mail = Instance { service: Service::new("mail"), ..instance(WEB1) };
        let tagged = Instance { tags: vec!["v2".to_string()], ..mail.clone() };
        t.check_eq(
            registers(2, instance(WEB1), None),
            vec![web()],
            "web-1 registers for web: the changed services",
        );
        t.check_eq(
            registers(3, instance(WEB1), None),
            vec![],
            "web-1 registers again without a change: the changed services",
        );
        let both = vec![mail.service.clone(), web()];
        let text = "web-1 leaves web and registers for mail: the changed services";
        t.check_eq(registers(4, mail, None), both, text);
        let changed = registers(5, tagged.clone(), None);
        t.check_eq(
            changed,
            vec![tagged.service.clone()],
            "web-1 has a new tag: the changed services",
        );
        for (index, ttl) in [(6, ms(300)), (7, ms(600))] {
            let check = CheckSpec { initial: Status::Passing, ..CheckSpec::ttl(ttl) };
            let text = "web-1 has a new check but is still passing, so clients see no change: the changed services";
            t.check_eq(registers(index, tagged.clone(), Some(check)), vec![], text);
        }
        let seen = entries.offer(&tagged.service, false);
        let indexes: Vec<_> = seen.iter().map(|known| (known.created, known.modified)).collect();
        let text = "web-1 was created at index 2 and last modified at index 5: (created, modified)";
        t.check_eq(indexes, vec![(Index(2), Index(5))], text);
        each_field_of_an_instance_is_a_change(t);
        another_check_replaces_the_old_one_unseen(t);
    });
}

fn each_field_of_an_instance_is_a_change(t: &mut Test) {
    let meta = BTreeMap::from([("zone".to_string(), "b".to_string())]);
    for (changed, what) in [
        (Instance { host: "elsewhere".to_string(), ..instance(WEB1) }, "host"),
        (Instance { weight: 3, ..instance(WEB1) }, "weight"),
        (Instance { meta, ..instance(WEB1) }, "meta field"),
        (Instance { service: Service::new("mail"), ..instance(WEB1) }, "service"),
    ] {
        let mut entries = Entries::default();
        entries.register(at(0), Index(2), instance(WEB1), Some(check()), By::Program);
        entries.update(at(1), Index(3), &id(WEB1), Report::Pass);
        let said = entries.register(at(2), Index(7), changed.clone(), Some(check()), By::Program);
        let why = format!("web-1 is passing, and registers with a different {what} at index 7");
        t.check(
            matches!(said, Registration::Changed(_)),
            format!("{why}, but the result is {said:?}"),
        );
        let seen = entries.offer(&changed.service, false).pop();
        let seen = seen.map(|known| (known.instance, known.status, known.created, known.modified));
        let wanted = Some((changed, Status::Passing, Index(2), Index(7)));
        t.check_eq(seen, wanted, format!("{why}: (instance, status, created, modified)"));
    }
}

fn another_check_replaces_the_old_one_unseen(t: &mut Test) {
    let old = CheckSpec { initial: Status::Passing, ..check() };
    let by = By::Agent(AgentName::new("machine-21"), Incarnation(1));
    for new in [
        None,
        Some(CheckSpec { ttl: Some(ms(900)), ..old.clone() }),
        Some(CheckSpec { failures_before_critical: 9, ..old.clone() }),
        Some(CheckSpec { deregister_critical_service_after: None, ..old.clone() }),
    ] {
        let mut entries = Entries::default();
        entries.register(at(0), Index(2), instance(WEB1), Some(old.clone()), by.clone());
        entries.update(at(1), Index(3), &id(WEB1), Report::Fail);
        entries.register(at(200), Index(3), instance(WEB1), new.clone(), by.clone());
        let why = format!("web-1 registers at 200 ms with the check {new:?}, and stays passing");
        let stored = entries.of_agent(&AgentName::new("machine-21")).pop().map(|known| known.check);
        t.check_eq(stored, Some(new.clone()), format!("{why}: its check"));
        let due = new.and_then(|spec| spec.ttl).map(|ttl| at(200) + ttl);
        t.check_eq(entries.deadline(), due, format!("{why}: when its first heartbeat is due"));
    }
}

#[test]
fn each_agent_counts_its_own_incarnations() {
    grade("B-I6 RegistryTruth", |t| {
        let (one, two) = ("machine-21", "machine-22");
        let owner = |entries: &Entries| {
            let of = |name| !entries.of_agent(&AgentName::new(name)).is_empty();
            (of(one), of(two))
        };
        let mut entries = Entries::default();
        lives(&mut entries, 2, one, 5);
        let text =
            "the registry has incarnation 5, and then incarnation 4 of the same agent arrives";
        t.check_eq(lives(&mut entries, 3, one, 4), Registration::Same, text);
        let text = "the second agent registered web-1 last, with its own incarnation 1: who owns \
             web-1 (first agent, second agent)";
        lives(&mut entries, 4, two, 1);
        t.check_eq(owner(&entries), (false, true), text);
        // An agent must not remove what another agent has registered, even with a higher
        // incarnation.
        let by = |agent, life| By::Agent(AgentName::new(agent), Incarnation(life));
        let removed = entries.deregister(at(1), &id(WEB1), &by(one, 9));
        t.check_eq(removed, None, "an agent deregisters web-1, which another agent registered");
        t.check_eq(
            owner(&entries),
            (false, true),
            "an agent tried to deregister web-1, which another agent registered: who owns it \
             (first agent, second agent)",
        );
        let removed = entries.deregister(at(2), &id(WEB1), &by(two, 1));
        t.check_eq(removed, Some(web()), "the agent that registered web-1 deregisters it");
        let text = "incarnation 1 was removed, and then incarnation 1 arrives again";
        let said = lives(&mut entries, 5, two, 1);
        t.check_eq(said, Registration::Gone(Incarnation(1)), text);
        let text = "incarnation 1 was removed, and then incarnation 2 arrives";
        t.check_eq(lives(&mut entries, 6, two, 2), Registration::Changed(vec![web()]), text);
        let by = By::Agent(AgentName::new(two), Incarnation(2));
        let said = entries.register(at(3), Index(7), moved(WEB1), Some(check()), by);
        let text = "incarnation 2 arrives again with a different port, and only earlier incarnations count as old";
        t.check_eq(said, Registration::Changed(vec![web()]), text);
        let text =
            "the registry has incarnation 2, and then incarnation 1 arrives with the old port";
        t.check_eq(lives(&mut entries, 8, two, 1), Registration::Same, text);
        let ports = entries.offer(&web(), false).into_iter().map(|known| known.instance.port);
        t.check_eq(ports.collect::<Vec<_>>(), vec![7], format!("the port of web-1: {text}"));
        entries.deregister(at(4), &id(WEB1), &By::Program);
        let text = "incarnation 2 was removed, and then incarnation 1 arrives";
        t.check_eq(lives(&mut entries, 8, two, 1), Registration::Gone(Incarnation(2)), text);
        let text = "incarnation 2 of machine-22 was removed, and then machine-21 registers web-1 with its own incarnation 1";
        let said = lives(&mut entries.clone(), 8, one, 1);
        t.check_eq(said, Registration::Changed(vec![web()]), text);
        entries.register(at(5), Index(8), instance(WEB1), None, By::Program);
        let text = "incarnation 2 of machine-22 was removed, a program registered web-1, and then incarnation 2 arrives again";
        t.check_eq(lives(&mut entries, 9, two, 2), Registration::Gone(Incarnation(2)), text);
        let there = entries.offer(&web(), false).len();
        t.check_eq(there, 1, format!("the number of instances of web: {text}"));
        let mut later = entries.clone();
        lives(&mut later, 9, two, 3);
        let created: Vec<_> = later.offer(&web(), false).iter().map(|k| k.created).collect();
        let text = "incarnation 2 was removed, a program registered web-1 at index 8, and then incarnation 3 arrives: the index at which web-1 was created";
        t.check_eq(created, vec![Index(8)], text);
        let text = "incarnation 2 was removed, a program registered web-1, and then incarnation 1 of another agent arrives";
        t.check_eq(lives(&mut entries, 9, one, 1), Registration::Changed(vec![web()]), text);
        // The instance moves to a machine without an agent, and the old process ends.
        entries.register(at(6), Index(10), moved(WEB1), Some(check()), By::Program);
        let text = "a program registered web-1 last: who owns it (first agent, second agent)";
        t.check_eq(owner(&entries), (false, false), text);
        let old = By::Agent(AgentName::new(one), Incarnation(1));
        let removed = entries.deregister(at(7), &id(WEB1), &old);
        t.check_eq(
            removed,
            None,
            "an agent deregisters web-1, but a program has registered it since",
        );
        a_tombstone_outlasts_the_registration_of_another_agent(t);
    });
}

fn a_tombstone_outlasts_the_registration_of_another_agent(t: &mut Test) {
    let (one, two) = ("machine-21", "machine-22");
    let mut entries = Entries::default();
    lives(&mut entries, 2, one, 3);
    entries.deregister(at(1), &id(WEB1), &By::Program);
    lives(&mut entries, 4, two, 8);
    let text = "incarnation 3 of machine-21 was removed, machine-22 registered web-1 with incarnation 8, and then incarnation 3 of machine-21 arrives again";
    t.check_eq(lives(&mut entries, 5, one, 3), Registration::Gone(Incarnation(3)), text);
    let kept = entries.of_agent(&AgentName::new(two)).len();
    t.check_eq(kept, 1, format!("the number of instances of machine-22: {text}"));
}

#[test]
fn an_instance_keeps_its_identity_whoever_registers_it_again() {
    grade("B-I6 RegistryTruth", |t| {
        let agent = |name, life| By::Agent(AgentName::new(name), Incarnation(life));
        let (one, two) = ("machine-21", "machine-22");
        let ways = [By::Program, agent(one, 1), agent(one, 2), agent(two, 1), By::Program];
        let mut entries = Entries::default();
        for (nth, by) in (0..).zip(ways) {
            let (now, index) = (at(nth * 200), Index(nth + 2));
            let text =
                format!("after registration {} by {by:?}, always with the same check", nth + 1);
            for addr in [WEB1, WEB2] {
                let said = entries.register(now, index, instance(addr), Some(check()), by.clone());
                let text =
                    format!("{} has not changed {text}, but the result is {said:?}", id(addr));
                t.check(nth == 0 || said == Registration::Same, text);
            }
            let seen = entries.offer(&web(), false).into_iter().map(|k| (k.created, k.status));
            // Only web-1 sends heartbeats.
            let well = if nth == 0 { Status::Critical } else { Status::Passing };
            let wanted = vec![(Index(2), well), (Index(2), Status::Critical)];
            t.check_eq(
                seen.collect::<Vec<_>>(),
                wanted,
                format!("web-1 and web-2 {text} (created, status)"),
            );
            entries.update(now, index, &id(WEB1), Report::Pass);
        }
        for (time, left) in [(999, vec![id(WEB1), id(WEB2)]), (1_000, vec![id(WEB1)])] {
            entries.sweep(at(time), Index(9));
            let text = format!(
                "web-2 has been critical since 0 ms, and registering again doesn't change that, so it must be removed at 1,000 ms: the instances at {time} ms"
            );
            let there = entries.offer(&web(), false).into_iter().map(|known| known.instance.id);
            t.check_eq(there.collect::<Vec<_>>(), left, text);
        }
    });
}

#[test]
fn one_sweep_brings_all_checks_up_to_date() {
    grade("B-I6 RegistryTruth", |t| {
        let mut entries = Entries::default();
        // This one comes first by name, and has no check.
        let disk = Instance { service: Service::new("disk"), ..instance(Addr(0)) };
        entries.register(at(0), Index(2), disk, None, By::Program);
        for addr in WEBS {
            let spec = CheckSpec { initial: Status::Passing, ..check() };
            let by = By::Agent(AgentName::new("machine-21"), Incarnation(1));
            entries.register(at(0), Index(2), instance(addr), Some(spec), by);
        }
        let changed = entries.sweep(at(300), Index(3));
        let text = "three instances have missed one heartbeat, and it takes two to become critical: the changed services";
        t.check_eq(changed, BTreeSet::new(), text);
        entries.sweep(at(600), Index(3));
        let known = entries.offer(&web(), false).into_iter();
        let critical = known.filter(|known| known.status == Status::Critical);
        let text = "three instances have missed their second heartbeat: the number of critical ones after one sweep";
        t.check_eq(critical.count(), 3, text);
        let mail = Instance { service: Service::new("mail"), ..instance(Addr(9)) };
        let spec = CheckSpec { initial: Status::Passing, ..CheckSpec::ttl(ms(600)) };
        entries.register(at(1_000), Index(4), mail.clone(), Some(spec), By::Program);
        let changed = entries.sweep(at(1_600), Index(5));
        let text = "three instances were critical for a second, and a fourth has missed its first heartbeat: the instances that are left after one sweep";
        let known = [&web(), &mail.service].map(|service| entries.offer(service, false));
        let left: Vec<_> = known.into_iter().flatten().map(|known| known.instance.id).collect();
        t.check_eq(left, vec![mail.id.clone()], text);
        let text = "three instances of web were removed, and mail's instance is now critical: the changed services";
        t.check_eq(changed, BTreeSet::from([mail.service, web()]), text);
        a_sweep_modifies_only_what_has_changed(t);
    });
}

fn a_sweep_modifies_only_what_has_changed(t: &mut Test) {
    let mut entries = Entries::default();
    // After 300 ms, web-1 is warning, web-2 has only missed a heartbeat, and web-3 has missed none.
    for (addr, ttl, failures_before_warning) in [(WEB1, 300, 1), (WEB2, 300, 2), (WEB3, 900, 1)] {
        let (initial, ttl) = (Status::Passing, Some(ms(ttl)));
        let spec = CheckSpec { initial, ttl, failures_before_warning, ..check() };
        entries.register(at(0), Index(2), instance(addr), Some(spec), By::Program);
    }
    let changed = entries.sweep(at(300), Index(7));
    let why = "three instances were registered at index 2, and a sweep at index 7 changes the first one to warning";
    t.check_eq(changed, BTreeSet::from([web()]), format!("{why}: the changed services"));
    let seen: Vec<_> = entries.offer(&web(), false).iter().map(|known| known.modified).collect();
    t.check_eq(seen, [7, 2, 2].map(Index).to_vec(), format!("{why}: when each was modified"));
}

#[test]
fn a_wall_clock_jump_isnt_a_missed_heartbeat() {
    grade("B-I6 RegistryTruth", |t| {
        t.script(&alone(), RegistryTruth::of(REGISTRY), |w| {
            comes(w, REGISTRY, WEB1);
            beats(w, REGISTRY, WEB1, ms(250));
            w.step_wall(REGISTRY, 3_600_000_000);
            beats(w, REGISTRY, WEB1, ms(1_000));
            passes(
                w,
                WEB1,
                "the wall clock jumped forward an hour, and the heartbeats kept arriving",
            );
            w.step_wall(REGISTRY, -7_200_000_000);
            w.run_for(TTL * 2 + ms(50));
            is(
                w,
                WEB1,
                Status::Critical,
                "the wall clock was set back, and the heartbeats have stopped",
            );
            w.run_for(REAP);
            is_gone(w, WEB1, "the wall clock was set back, and it was critical for a second");
        });
    });
}
