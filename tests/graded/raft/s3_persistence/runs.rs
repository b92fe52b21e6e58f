//! Tests that explore every crash in a small scope, and random runs.

use super::*;

#[test]
fn a_crash_at_every_moment_around_a_vote() {
    grade("G-I7 DurableVote", |t| {
        works_without_faults(t, 3);
        let scope = Scope::new()
            .budget(Budget { fires: 1, crashes_in_handler: 1, ..Budget::default() })
            .only_timers(|server, timer| server == S3 && same(timer, &ELECTION));
        let invariants = (DurableVote::default(), ElectionSafety::default());
        t.script(&manual(3, &THREE), invariants, |w| {
            w.hold_all();
            w.fire(S1, &ELECTION);
            w.lose(S1, S3, is_request_vote);
            w.explore(&scope);
        });
    });
}

#[test]
fn a_crash_at_every_moment_around_a_new_entry() {
    grade("G-I4 LeaderCompleteness", |t| {
        works_without_faults(t, 3);
        let scope = Scope::new()
            .budget(Budget { fires: 1, crashes_in_handler: 1, ..Budget::default() })
            .torn()
            .only_timers(|server, timer| server != S1 && same(timer, &ELECTION));
        let invariants =
            (LeaderCompleteness::default(), StateMachineSafety::default(), DurableVote::default());
        t.script(&manual(3, &THREE), invariants, |w| {
            elect(w, S1);
            w.hold_all();
            propose(w, S1, "a");
            w.lose(S1, S3, is_full);
            w.explore(&scope);
        });
    });
}

/// After this long without faults, there must be a leader, and all servers must have its log soon
/// after.
const HEALED: Duration = ms(2_700);
const LASTS: Duration = ms(500);

#[test]
fn random_runs_with_crashes() {
    grade("G-I7 DurableVote", |t| {
        let mut faults = Faults::all();
        (faults.drop, faults.late) = (0.03, 0.05);
        (faults.crash, faults.crash_in_handler) = (0.03, 0.006);
        (faults.slow_sync, faults.bad_sync) = (0.05, 0.003);
        faults.down_for = ms(10)..ms(600);
        faults.slow_for = ms(1)..ms(80);
        let faults = faults
            .aim("crash the leader", leads, Strike::Crash, 0.08)
            .aim("cut the leader's handler", leads, Strike::CrashInHandler, 0.08)
            .aim("cut a candidate's handler", stands, Strike::CrashInHandler, 0.15)
            .aim("slow the leader's disk", leads, Strike::SlowSync, 0.1)
            .aim("cut off the leader", leads, Strike::Isolate, 0.05);
        let horizon = ms(2_500);
        let cfg = Config { max_entries: 3, ..Config::of_stage(3, FIVE) };
        let scene = with_logs(cfg, &FIVE, |_| Vec::new())
            .with_faults(faults)
            .lasting(horizon, HEALED + LASTS);
        let scene = with_clients(scene, 3, ms(200));
        let lively = (StableLeader::by(horizon + HEALED), Progress, Lively::new());
        t.swarm(&scene, (Safety::default(), Told::default(), lively));
        Lively::check(t, 3);
    });
}
