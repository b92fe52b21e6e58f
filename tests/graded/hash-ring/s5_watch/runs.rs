//! Random runs, and every order of events.

use super::*;

#[test]
fn random_runs_with_a_registry_that_restarts() {
    grade("B-I7 WatchConvergence", |t| {
        let faults =
            Faults { crash: 0.02, drift: 0.5, wall_step: 0.02, pause: 0.01, ..Faults::network() };
        let faults = faults.only(sim::FaultKind::Crash, &[REGISTRY]);
        let scene = with_watcher(watched(with_snapshots(ms(700))), OTHER);
        let scene = with_agent(scene, AGENT).lasting(ms(5_000), ms(6_000));
        let scene = comes_and_goes(scene, WEB1, AGENT);
        let scene = comes_and_goes(scene, WEB2, REGISTRY).patience(ms(300));
        let rest = WatchConvergence::of(REGISTRY, web(), None, ms(5_000));
        t.swarm(&scene.with_faults(faults), (WakeUps::of(REGISTRY, web()), rest));
    });
}

#[test]
fn every_order_of_a_query_and_two_changes() {
    grade("B-I7 WatchConvergence", |t| {
        let scope = Scope::new()
            .client([(REGISTRY, there(WEB1)), (REGISTRY, deregister(WEB1))])
            .client([(REGISTRY, noise(1)), (REGISTRY, there(WEB2))])
            .ticks(ms(100), 10)
            .prompt();
        let soon = WatchConvergence::of(REGISTRY, web(), Some(ms(100)), POLL);
        t.explore(&watched(blocking()), (WakeUps::of(REGISTRY, web()), soon), &scope);
    });
}
