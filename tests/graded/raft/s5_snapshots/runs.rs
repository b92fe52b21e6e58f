//! Tests that explore every crash in a small scope, and random runs.

use super::*;

#[test]
fn a_crash_at_every_moment_around_a_snapshot() {
    grade("G-I4 LeaderCompleteness", |t| {
        let scope = Scope::new().budget(Budget { crashes_in_handler: 1, ..Budget::default() });
        let invariants = (
            (LeaderCompleteness::default(), StateMachineSafety::default()),
            (DurableVote::default(), Content::default()),
        );
        let scope = scope.only_timers(|_, _| false);
        // Without a crash each server takes a snapshot after the third entry.
        t.script(&compacting(3), all(), |w| {
            elect(w, S1);
            fill(w, S1, 1..=2);
        });
        t.script(&compacting(3), invariants, |w| {
            elect(w, S1);
            fill(w, S1, 1..=1);
            beat(w, S1);
            w.isolate(S3);
            w.hold_all();
            ask(w, S1, 1, 2, "2 ");
            w.explore(&scope);
        });
    });
}

/// After this long without faults, there must be a leader, and all servers must have its log soon
/// after.
const HEALED: Duration = ms(2_700);
const LASTS: Duration = ms(500);

#[test]
fn random_runs_with_snapshots_and_all_faults() {
    grade("G-I12 SnapshotLabel", |t| {
        let mut faults = Faults::all();
        (faults.drop, faults.late, faults.duplicate) = (0.04, 0.08, 0.06);
        faults.late_by = ms(1)..ms(400);
        (faults.crash, faults.crash_in_handler) = (0.02, 0.004);
        (faults.slow_sync, faults.bad_sync) = (0.04, 0.002);
        faults.down_for = ms(10)..ms(500);
        faults.partition = 0.06;
        let faults = faults
            .aim("crash the leader", shop_leads, Strike::Crash, 0.04)
            .aim("cut the leader's handler", shop_leads, Strike::CrashInHandler, 0.05)
            .aim("cut off the leader", shop_leads, Strike::Isolate, 0.08)
            .aim("cut a follower's handler", |v| !shop_leads(v), Strike::CrashInHandler, 0.05);
        let horizon = ms(1_400);
        // The servers compact at different times, because a server's own snapshot would hide a
        // problem with one that it received.
        let every = |server: Addr| if server == S3 { 40 } else { 3 + u64::from(server.0) };
        let scene = stores_of(&THREE, |server| small(5, &THREE, every(server)))
            .with_faults(faults)
            .lasting(horizon, HEALED + LASTS);
        let scene = with_shoppers(scene, 4, ms(30)).patience(ms(300));
        let state = (ExactlyOnce::default(), Content::default(), Linearizable);
        let lively = (StableLeader::by(horizon + HEALED), Progress, Busy::new());
        t.swarm(&scene, (Safety::default(), state, lively));
        let least = Deeds {
            elections: 80,
            writes: 500,
            reads: 400,
            installs: 50,
            compactions: 500,
            ..Deeds::default()
        };
        Busy::check(t, least);
    });
}
