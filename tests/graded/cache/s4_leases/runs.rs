//! Tests stage 4 with the explorer, which tries every order of events, and with random runs.

use super::*;

#[test]
fn every_order_of_events_with_two_readers_and_a_writer() {
    grade("C-I1 QuiescentCoherence", |t| {
        let scene = patient(one_cache(&[A, B, C]));
        let scope = Scope::new()
            .only_timers(|_, timer| matches!(timer, cache::Timer::AskAgain(..)))
            .budget(Budget { fires: 1, ..Budget::default() });
        let apart = scope
            .clone()
            .client([(A, read())])
            .client([(B, read())])
            .client([(C, write()), (C, write())]);
        t.explore(&scene, watched(), &apart);
        let trouble = Budget { fires: 1, crashes: 1, duplicates: 1, ..Budget::default() };
        let troubled = scope.clone().budget(trouble);
        t.explore(&scene, watched(), &troubled.client([(A, read())]).client([(C, write())]));
        // Two clients share a frontend, so they join each other's fetches. The cache starts with a
        // copy.
        let together = scope.client([(A, read())]).client([(A, write()), (A, read())]);
        t.script(&scene, watched(), |w| {
            reads(w, A, 0, "the row was never written");
            w.run_for(INTERVAL);
            w.explore(&together);
        });
    });
}

#[test]
fn random_runs_with_a_bad_network() {
    grade("C-I1 QuiescentCoherence", |t| {
        // A frontend that crashes during a write can leave a stale copy in the cache. Stage 5
        // solves this.
        let faults = Faults { bad_sync: 0.0, full_disk: 0.0, cancel: 0.02, ..Faults::all() };
        let mut scene = one_cache(&[A, B, C]).with_faults(faults).lasting(ms(3_000), ms(2_000));
        for (frontend, writes) in [(A, 0), (B, 2), (C, 1)] {
            scene = reads_and_writes(scene, frontend, writes);
        }
        t.swarm(&scene, watched());
    });
}
