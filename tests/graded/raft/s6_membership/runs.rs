//! Random runs.

use super::*;

/// After this long without faults, there must be a leader, and all servers must have its log soon
/// after.
const HEALED: Duration = ms(3_000);
const LASTS: Duration = ms(700);
const SPARES: [Addr; 2] = [Addr(6), Addr(7)];

/// Three servers, two more that may join, clients, and an operator that changes the members.
fn changing() -> Scenario<Kv> {
    let cfg = |voters: &[Addr]| {
        let kv = kv(6, voters);
        let raft = Config { chunk_bytes: 64, ..kv.raft };
        KvConfig { raft, compact_every: None }
    };
    let mut scene = stores_of(&THREE, |_| cfg(&THREE));
    for spare in SPARES {
        scene = scene.node(spare, format!("S{}", spare.0), "server", cfg(&[]));
    }
    // The servers compact at different times, because a server's own snapshot would hide a problem
    // with one that it received.
    let scene =
        scene.configured(|server, cfg| cfg.compact_every = Some(8 + 6 * u64::from(server.0 % 4)));
    let scene = with_shoppers(scene, 3, ms(40));
    scene.client("operator", |turn: &Turn<'_, Kv>| Some(operate(turn))).patience(ms(300))
}

fn operate(turn: &Turn<'_, Kv>) -> Ask<Kv> {
    let last = turn.past().next();
    let node = match last.map(|call| (call.node, call.answer())) {
        Some((_, Some(KvRet::NotLeader { hint: Some(hint) }))) => *hint,
        Some((node, Some(KvRet::Changed | KvRet::Refused(_)))) => node,
        _ => *turn.one_of(1, &THREE),
    };
    let (old, new) = (*turn.one_of(2, &THREE), *turn.one_of(3, &SPARES));
    let op = match turn.draw.again(4).below(16) {
        0..4 => KvOp::Change(Change::AddLearner(new)),
        4..9 => KvOp::Change(Change::Promote(new)),
        9 => KvOp::Change(Change::AddVoter(new)),
        10 => KvOp::Change(Change::Remove(old)),
        _ => KvOp::Transfer(*turn.one_of(5, &[S1, S2, S3, SPARES[0], SPARES[1]])),
    };
    let after = ms(1 + turn.draw.again(6).below(60));
    Ask { node, op, after }
}

#[test]
fn random_runs_with_membership_changes_and_all_faults() {
    grade("G-I11 UsableConfigs", |t| {
        let mut faults = Faults::all();
        (faults.drop, faults.late) = (0.03, 0.05);
        (faults.crash, faults.crash_in_handler) = (0.01, 0.001);
        faults.down_for = ms(10)..ms(400);
        let faults = faults
            .aim("crash the leader", shop_leads, Strike::Crash, 0.03)
            .aim("cut the leader's handler", shop_leads, Strike::CrashInHandler, 0.03)
            .aim("cut off the leader", shop_leads, Strike::Isolate, 0.05)
            .aim("deafen the leader", shop_leads, Strike::Deafen, 0.04)
            .aim("mute the leader", shop_leads, Strike::Mute, 0.04)
            .aim("pause the leader", shop_leads, Strike::Pause, 0.04)
            .aim("stall the leader", shop_leads, Strike::PauseInHandler, 0.03);
        let horizon = ms(1_300);
        let scene = changing().with_faults(faults).lasting(horizon, HEALED + LASTS);
        let state = (ExactlyOnce::default(), Content::default(), Linearizable);
        let lively = (StableLeader::by(horizon + HEALED), Progress, Busy::new());
        let safety = (Safety::default(), UsableConfigs::default());
        t.swarm(&scene, (safety, state, lively));
        let least = Deeds {
            elections: 40,
            writes: 200,
            reads: 200,
            changes: 20,
            transfers: 5,
            ..Deeds::default()
        };
        Busy::check(t, least);
    });
}
