//! Random runs.

use super::*;

/// After this long without faults, there must be a leader, and all servers must have its log soon
/// after.
const HEALED: Duration = ms(2_700);
const LASTS: Duration = ms(300);

#[test]
fn random_runs_with_several_clients_and_all_faults() {
    grade("G-I8 Linearizable", |t| {
        let mut faults = Faults::all();
        (faults.drop, faults.late) = (0.04, 0.06);
        faults.late_by = ms(1)..ms(300);
        (faults.crash, faults.crash_in_handler) = (0.015, 0.002);
        faults.down_for = ms(10)..ms(500);
        let faults = faults
            .aim("crash the leader", shop_leads, Strike::Crash, 0.05)
            .aim("cut the leader's handler", shop_leads, Strike::CrashInHandler, 0.04)
            .aim("cut off the leader", shop_leads, Strike::Isolate, 0.1)
            .aim("deafen the leader", shop_leads, Strike::Deafen, 0.05)
            .aim("stall the leader", shop_leads, Strike::PauseInHandler, 0.05);
        let horizon = ms(1_400);
        let scene = stores(4, &THREE).with_faults(faults).lasting(horizon, HEALED + LASTS);
        let scene = with_shoppers(scene, 4, ms(40)).patience(ms(300));
        let state = (ExactlyOnce::default(), Content::default(), Linearizable);
        let lively = (StableLeader::by(horizon + HEALED), Progress, Busy::new());
        t.swarm(&scene, (Safety::default(), state, lively));
        let least = Deeds { elections: 100, writes: 800, reads: 600, ..Deeds::default() };
        Busy::check(t, least);
    });
}
