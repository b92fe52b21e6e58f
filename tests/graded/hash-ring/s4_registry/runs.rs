//! Random runs, and every order of events.

use super::*;

#[test]
fn random_runs_with_programs_that_come_and_go() {
    grade("B-I6 RegistryTruth", |t| {
        let faults = Faults {
            crash: 0.01,
            crash_in_handler: 0.001,
            wall_step: 0.02,
            drift: 0.5,
            slow_sync: 0.02,
            ..Faults::network()
        };
        let scene = on_a_machine().lasting(ms(6_000), ms(3_000)).patience(ms(300));
        let scene = comes_and_goes(scene, WEB1, AGENT);
        let scene = comes_and_goes(scene, WEB2, AGENT);
        let scene = comes_and_goes(scene, WEB3, REGISTRY);
        let scene = cleans_up(scene, &WEBS).patience(ms(300));
        let scene = scene.must_succeed(0.5, |ret| *ret == Ret::Told(Reply::Done));
        t.swarm(&scene.with_faults(faults), RegistryTruth::of(REGISTRY));
    });
}

#[test]
fn every_order_of_registrations_and_deregistrations() {
    grade("B-I6 RegistryTruth", |t| {
        let compares = |_: Addr, timer: &Timer| *timer == Timer::Sync;
        // The agent syncs while its registration and deregistration are in flight.
        let scope = Scope::new()
            .client([(AGENT, register(WEB1)), (AGENT, deregister(WEB1))])
            .only_timers(compares)
            .budget(Budget { fires: 1, duplicates: 1, ..Budget::default() });
        t.explore(&on_a_machine(), RegistryTruth::of(REGISTRY), &scope);
        // An operator deregisters the instance, before or after its second registration.
        let scope = Scope::new()
            .client([(AGENT, register(WEB1)), (AGENT, register(WEB1))])
            .client([(REGISTRY, deregister(WEB1))])
            .only_timers(compares)
            .budget(Budget { fires: 1, ..Budget::default() });
        t.explore(&on_a_machine(), RegistryTruth::of(REGISTRY), &scope);
    });
}
