//! Tests stage 5 with random runs, and with the explorer, which tries every order of events.

use super::*;

#[test]
fn random_runs_with_servers_that_fail_and_come_back() {
    grade("C-I1 QuiescentCoherence", |t| {
        let is_server = |view: &View| matches!(view, View::Follower(_));
        let is_database = |view: &View| matches!(view, View::Database(_));
        let faults = Faults {
            crash: 0.02,
            crash_in_handler: 0.002,
            drift: 0.5,
            pause: 0.02,
            pause_in_handler: 0.002,
            slow_sync: 0.05,
            ..Faults::network()
        };
        let faults = faults
            .aim("isolate a server", is_server, Strike::Isolate, 0.02)
            .aim("lose a server's requests", is_server, Strike::Mute, 0.02)
            .aim("lose the database's answers", is_database, Strike::Mute, 0.01);
        let scene = (1..=4).fold(cluster("Programs, servers, and a database"), |scene, nth| {
            browses(scene, if nth % 2 == 0 { A } else { B }, nth)
        });
        let scene = scene.lasting(ms(3_000), ms(1_000)).with_faults(faults);
        let scene = scene.must_succeed(0.8, |ret| matches!(ret, Ret::Row(_) | Ret::Written(_)));
        t.swarm(&scene, (judged(), AtRest));
    });
}

/// Explores every order of the events in `scope`. At the start, the only server, `left`, has a copy
/// of the row.
#[track_caller]
fn every_order(t: &mut Test, keep: usize, scope: Scope<Cast>) {
    let scene = keeping(followed("Writes, reads, and the log", &[LEFT]), keep);
    let scene = with_client_of(scene, A, &[LEFT], &[]);
    let scene = with_client_of(scene, B, &[LEFT], &[]);
    let scope = scope.budget(Budget { fires: 2, ..Budget::NONE });
    let scope = scope.only_timers(|addr, _| addr == LEFT);
    t.script(&scene, PositionTruth::default(), |w| {
        w.run_for(SOON);
        sees(w, B, &row(), 0, "it was never written");
        // After this, a reader that misses gets a token immediately.
        w.run_for(ms(25));
        w.explore(&scope);
    });
}

#[test]
fn every_order_of_reads_a_write_and_the_log() {
    grade("C-I1 QuiescentCoherence", |t| {
        let reads = [(B, get(&row())), (B, get(&row()))];
        every_order(t, KEEP, Scope::new().client([(A, put(&row()))]).client(reads));
    });
}

#[test]
fn every_order_of_two_writes_and_a_short_log() {
    grade("C-I1 QuiescentCoherence", |t| {
        let other = key_of("other");
        every_order(t, 1, Scope::new().client([(A, put(&row()))]).client([(B, put(&other))]));
    });
}
