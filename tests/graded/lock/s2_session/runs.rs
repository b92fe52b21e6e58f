//! Random runs, and every order of events.

use super::*;

#[test]
fn random_runs_with_clock_drift_pauses_and_clock_jumps() {
    grade("D-I5 ConservativeClient", |t| {
        let mut faults = Faults::network();
        (faults.drift, faults.late) = (1.0, 0.1);
        (faults.pause, faults.pause_in_handler) = (0.02, 0.005);
        (faults.wall_step, faults.crash) = (0.02, 0.01);
        faults.pause_for = ms(100)..ms(2_500);
        let faults = faults
            .only(FaultKind::Crash, &[A, B, C])
            .only(FaultKind::Pause, &[A, B, C])
            .only(FaultKind::PauseInHandler, &[A, B, C]);
        let mut scene = sessions(&[A, B, C]).with_faults(faults).lasting(ms(5_000), ms(2_500));
        for client in [A, B, C] {
            scene = acts_under_the_lock(scene, client);
        }
        t.swarm(&scene, (watched(), ReleaseLiveness::default()));
    });
}

#[test]
fn every_order_of_events_with_two_sessions() {
    grade("D-I5 ConservativeClient", |t| {
        let tick = ms(500);
        let scope = Scope::new()
            .client([(A, lock_for(tick * 2)), (A, unlock())])
            .client([(B, lock_for(tick * 2))])
            .budget(Budget { pauses: 1, late: 1, ..Budget::default() })
            .ticks(tick, 3)
            .prompt();
        let all = (ServiceMutex::default(), Ownership::default(), ConservativeClient::default());
        t.explore(&patient(sessions(&[A, B])), all, &scope);
    });
}
