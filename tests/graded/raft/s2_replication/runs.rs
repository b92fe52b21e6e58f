//! Tests that explore every order of events, and random runs.

use super::*;

#[test]
fn every_order_of_requests_and_replies() {
    grade("G-I5 StateMachineSafety", |t| {
        works_without_faults(t, 2);
        // S1 leads, and x is in flight. Messages may arrive twice, and S2 may start an election.
        let scope = Scope::new()
            .client([(S1, Op::Propose("y".into()))])
            .budget(Budget { fires: 1, duplicates: 1, ..Budget::default() })
            .only_timers(|server, timer| server == S2 && same(timer, &ELECTION));
        t.script(&manual(2, &THREE), Safety::default(), |w| {
            elect(w, S1);
            w.isolate(S3);
            propose(w, S1, "x");
            w.explore(&scope);
        });
    });
}

#[test]
fn every_order_of_events_around_figure_8() {
    grade("G-I4 LeaderCompleteness", |t| {
        works_without_faults(t, 2);
        let scope = Scope::new().budget(Budget { fires: 2, ..Budget::default() }).only_timers(
            |server, timer| match *timer {
                Timer::Election => server == S3,
                _ => true,
            },
        );
        let invariants = (LeaderCompleteness::default(), StateMachineSafety::default());
        t.script(&manual(2, &THREE), invariants, |w| {
            up_to_figure_8(w);
            w.heal_link(S2, S3);
            w.heal_link(S3, S2);
            beat(w, S3);
            w.explore(&scope);
        });
    });
}

/// After this long without faults, there must be a leader, and all servers must have its log soon
/// after.
const HEALED: Duration = ms(2_700);
const LASTS: Duration = ms(500);

#[test]
fn random_runs_with_a_bad_network() {
    grade("G-I5 StateMachineSafety", |t| {
        let mut faults = Faults::network();
        (faults.drop, faults.duplicate, faults.late) = (0.05, 0.08, 0.1);
        faults.late_by = ms(1)..ms(500);
        (faults.pause, faults.pause_in_handler, faults.drift) = (0.01, 0.003, 0.5);
        faults.pause_for = ms(50)..ms(500);
        let faults = faults
            .aim("cut off the leader", leads, Strike::Isolate, 0.12)
            .aim("mute the leader", leads, Strike::Mute, 0.06)
            .aim("deafen the leader", leads, Strike::Deafen, 0.06)
            .aim("pause a candidate", stands, Strike::PauseInHandler, 0.1);
        let horizon = ms(2_500);
        let cfg = Config { max_entries: 3, ..Config::of_stage(2, FIVE) };
        let scene = with_logs(cfg, &FIVE, |_| Vec::new())
            .with_faults(faults)
            .lasting(horizon, HEALED + LASTS);
        let scene = with_clients(scene, 3, ms(200));
        let lively = (StableLeader::by(horizon + HEALED), Progress, Lively::new());
        t.swarm(&scene, (Safety::default(), Told::default(), lively));
        Lively::check(t, 7);
    });
}
