//! Tests that explore every order of events, and random runs.

use super::*;

#[test]
fn every_order_of_events_with_two_elections() {
    grade("G-I1 ElectionSafety", |t| {
        works_without_faults(t, 1);
        let scope = Scope::new()
            .budget(Budget { fires: 2, ..Budget::default() })
            .only_timers(|_, timer| same(timer, &ELECTION));
        let invariants = (ElectionSafety::default(), DurableVote::default());
        t.explore(&manual(1, &THREE), invariants, &scope);
    });
}

#[test]
fn every_order_of_events_after_a_lost_election() {
    grade("G-I1 ElectionSafety", |t| {
        works_without_faults(t, 1);
        let scope = Scope::new()
            .budget(Budget { fires: 1, ..Budget::default() })
            .only_timers(|_, timer| same(timer, &ELECTION));
        let invariants = (ElectionSafety::default(), Monotonic::default());
        t.script(&manual_with(1, &[(S1, &[1]), (S2, &[]), (S3, &[1, 1])]), invariants, |w| {
            w.hold_all();
            w.fire(S1, &ELECTION);
            w.fire(S3, &ELECTION);
            w.deliver(S1, S2, is_request_vote);
            w.deliver(S3, S1, is_request_vote);
            w.fire(S1, &ELECTION);
            w.explore(&scope);
        });
    });
}

/// After this long without faults, there must be a leader, and it must still lead ten timeouts
/// later.
const HEALED: Duration = ms(2_700);
const LASTS: Duration = ms(3_000);

#[test]
fn random_elections_with_a_bad_network() {
    grade("G-I1 ElectionSafety", |t| {
        let mut faults = Faults::network();
        (faults.drop, faults.duplicate, faults.late) = (0.08, 0.08, 0.15);
        faults.late_by = ms(1)..ms(400);
        (faults.pause, faults.pause_in_handler, faults.drift) = (0.01, 0.002, 0.5);
        faults.pause_for = ms(50)..ms(500);
        let faults = faults
            .aim("cut off the leader", leads, Strike::Isolate, 0.1)
            .aim("mute the leader", leads, Strike::Mute, 0.1)
            .aim("pause a candidate", stands, Strike::PauseInHandler, 0.1);
        let logs: [&[u64]; 5] = [&[1, 1], &[1], &[1, 1], &[], &[1, 1]];
        let horizon = ms(2_000);
        let cfg = Config::of_stage(1, FIVE);
        let scene = with_logs(cfg, &FIVE, |addr| entries(1, logs[addr.0 as usize - 1]))
            .with_faults(faults)
            .lasting(horizon, HEALED + LASTS);
        let invariants = (
            ElectionSafety::default(),
            Monotonic::default(),
            DurableVote::default(),
            StableLeader::by(horizon + HEALED),
            Lively::new(),
        );
        t.swarm(&scene, invariants);
        Lively::check(t, 0);
    });
}
