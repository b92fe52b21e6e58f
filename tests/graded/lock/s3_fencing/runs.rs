//! Random runs, and every order of events.

use super::*;

#[test]
fn writes_stay_safe_in_random_runs_with_pauses() {
    grade("D-I2 Fencing", |t| {
        let mut faults = Faults::network();
        (faults.drift, faults.late) = (1.0, 0.1);
        (faults.pause, faults.pause_in_handler) = (0.03, 0.01);
        (faults.crash, faults.crash_in_handler, faults.slow_sync) = (0.01, 0.005, 0.1);
        faults.wall_step = 0.01;
        faults.late_by = ms(1)..ms(1_500);
        faults.pause_for = ms(100)..ms(2_500);
        let mut scene = fenced(&[A, B, C]).with_faults(faults).lasting(ms(6_000), ms(2_500));
        for client in [A, B, C] {
            scene = writes_under_the_lock(scene, client);
        }
        t.swarm(&scene, (Fencing::default(), NoResurrection::default()));
    });
}

#[test]
fn every_order_of_events_with_two_writers() {
    grade("D-I2 Fencing", |t| {
        // A holds the lock, and the storage has accepted its token. Anything that A sends from then
        // on may be delayed for a long time.
        let tick = ms(500);
        let scope = Scope::new()
            .client([(A, write("from A"))])
            .client([(B, lock_for(tick * 2)), (B, write("from B"))])
            .budget(Budget { late: 3, ..Budget::default() })
            .ticks(tick, 4)
            .prompt();
        t.script(&patient(fenced(&[A, B])), Fencing::default(), |w| {
            w.op(A, lock_for(tick * 2));
            w.run_for(ms(10));
            writes(w, A, "first");
            w.explore(&scope);
        });
    });
}
