//! Random runs.

use super::*;

#[test]
fn random_runs_with_a_queue() {
    grade("D-I6 NoHerd", |t| {
        let mut faults = Faults::network();
        (faults.drift, faults.late) = (1.0, 0.1);
        (faults.pause, faults.crash, faults.cancel) = (0.02, 0.02, 0.05);
        let faults = faults.only(FaultKind::Crash, &[A, B, C]).only(FaultKind::Pause, &[A, B, C]);
        let scene = [A, B, C]
            .into_iter()
            .fold(sessions(&[A, B, C]), waits_and_unlocks)
            .with_faults(faults)
            .lasting(ms(5_000), ms(4_000));
        let all = (
            ServiceMutex::default(),
            OneHolder,
            Ownership::default(),
            ConservativeClient::default(),
            ReleaseLiveness::default(),
        );
        t.swarm(&scene, all);
    });
}
