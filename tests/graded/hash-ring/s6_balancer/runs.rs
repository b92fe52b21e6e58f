//! Random runs, and every order of events.

use super::*;

#[test]
fn random_runs_with_backends_that_stop_answering() {
    grade("B-I4 Capacity", |t| {
        let faults = Faults { drift: 0.5, wall_step: 0.02, ..Faults::none() };
        let scene = (1..=2).fold(scene(), |scene, user| browses(scene, FRONT, user));
        let scene = stumbles(stumbles(scene, WEB1), WEB2).lasting(ms(1_500), ms(300));
        let scene = scene.must_succeed(0.5, |ret| matches!(ret, Ret::Served { .. }));
        t.swarm(&scene.with_faults(faults), all());
    });
}

#[test]
fn random_runs_in_which_one_backend_crashes() {
    grade("B-I4 Capacity", |t| {
        let faults =
            Faults { crash: 0.05, down_for: ms(100)..ms(1_000), drift: 0.5, ..Faults::none() };
        let faults = faults.only(FaultKind::Crash, &[WEB2]);
        let cfg = BalancerConfig {
            budget: BudgetConfig { reserve: 12, ..balancing().budget },
            ..balancing()
        };
        let scene = balanced(blocking(), cfg.clone());
        let scene = (1..=2).fold(scene, |scene, user| browses(scene, FRONT, user));
        let scene = scene.lasting(ms(1_500), ms(300)).with_faults(faults);
        let scene = scene.must_succeed(0.9, |ret| matches!(ret, Ret::Served { .. }));
        // Ignore the first 50 ms, while the backends are still registering.
        t.swarm(&scene, (judged(&cfg), Served::after(ms(50))));
    });
}

#[test]
fn random_runs_with_a_bad_network() {
    grade("B-I6 RegistryTruth", |t| {
        let faults = Faults { crash: 0.005, drift: 0.5, ..Faults::network() };
        let faults = faults.only(FaultKind::Crash, &[REGISTRY]);
        let scene = balanced(with_snapshots(ms(500)), balancing());
        let scene = (1..=2).fold(scene, |scene, user| browses(scene, FRONT, user));
        let scene = stumbles(scene, WEB1).lasting(ms(1_500), ms(500)).with_faults(faults);
        let only = OnlyMembers::of(REGISTRY, web(), ms(5_000));
        t.swarm(&scene, (Capacity::of(balancing().epsilon_permille), only));
    });
}

#[test]
fn every_order_of_two_requests_and_a_deregistration() {
    grade("B-I4 Capacity", |t| {
        let scene = with_registry(scene_of("Two requests"), blocking());
        let scene = with_backend(with_backend(scene, WEB1, REGISTRY), WEB2, REGISTRY);
        let scene = with_front(scene, FRONT, balancing());
        t.script(&scene, (Capacity::of(250), only_members(), Served::default()), |w| {
            w.run_for(SOON);
            // The first heartbeats have arrived. From now on, no timer fires.
            let scope = Scope::new()
                .client([(FRONT, get(1)), (FRONT, get(2))])
                .client([(FRONT, get(3))])
                .client([(WEB1, Op::Registered(false))])
                .only_timers(|_, _| false)
                .budget(Trouble { duplicates: 1, ..Trouble::default() });
            w.explore(&scope);
        });
        t.script(&scene, (Capacity::of(250), only_members()), |w| {
            w.run_for(SOON);
            // A try's response can still arrive after the try has timed out.
            let scope = Scope::new()
                .client([(FRONT, get(1)), (FRONT, get(2))])
                .client([(WEB1, Op::Registered(false))])
                .only_timers(|_, timer| matches!(timer, hash_ring::Timer::Late(_)))
                .budget(Trouble { fires: 2, ..Trouble::default() });
            w.explore(&scope);
        });
    });
}
