//! The store with everything switched on: all options, all operations, and all faults of the lab's
//! world. The clients and the operators judge it.

mod true_answers;
mod users;

use crate::support::{Busy, Deeds, Linearizable, shop_leads, stores_of};
use dist_raft::{Change, Config, Kv, KvConfig, KvOp, KvRet, Membership, Refusal};
use lab_proofs::Mix;
use node::Addr;
use sim::judge::Progress;
use sim::{FaultKind, Faults, Scenario, Strike, grade, ms};
use std::sync::Arc;
use std::time::Duration;
use true_answers::TrueAnswers;
use users::{Operators, with_users};

const FAULTS_END: Duration = ms(1_500);
const RECOVERY: Duration = ms(4_000);
/// The heartbeat, and both ends of the election timeout.
const TIMEOUTS: [Duration; 3] = [ms(50), ms(150), ms(300)];
/// Machines with empty disks, which an operator can add.
const SPARES: [Addr; 2] = [Addr(6), Addr(7)];

/// What a run loses forever.
#[derive(Clone, Copy, PartialEq)]
enum Loss {
    Nothing,
    Machine,
    Link,
}

fn options(mix: &mut Mix) -> Config {
    let check_quorum = mix.one_of(&[false, true, true]);
    Config {
        pre_vote: mix.one_of(&[false, true, true]),
        check_quorum,
        lease: check_quorum && mix.either(),
        max_entries: mix.one_of(&[1, 2, 8, 64]),
        max_bytes: mix.one_of(&[1, 100, 1 << 20]),
        max_inflight: mix.one_of(&[1, 4]),
        chunk_bytes: mix.one_of(&[16, 64, 64 << 10]),
        ..Config::new([])
    }
}

fn faults(mix: &mut Mix) -> Faults<Kv> {
    let mut faults = mix.faults(&TIMEOUTS);
    for (name, strike) in [
        ("crash the leader", Strike::Crash),
        ("crash the leader in a handler", Strike::CrashInHandler),
        ("restart the leader", Strike::Restart),
        ("pause the leader in a handler", Strike::PauseInHandler),
        ("cut off the leader", Strike::Isolate),
        ("deafen the leader", Strike::Deafen),
        ("mute the leader", Strike::Mute),
    ] {
        faults = faults.aim(name, shop_leads, strike, mix.rate(0.05));
    }
    faults
}

/// An operator switches a server off after its removal is confirmed.
fn removed_server(op: &KvOp, ret: &KvRet) -> Vec<Addr> {
    let is_confirmed = matches!(ret, KvRet::Changed | KvRet::Refused(Refusal::WasRemoved));
    match op {
        KvOp::Change(Change::Remove(server)) if is_confirmed => vec![*server],
        _ => Vec::new(),
    }
}

/// Five voters can lose two, but the simulator's faults lose only one. So S5 is switched off at the
/// first transfer.
fn removed_server_and_second_loss(op: &KvOp, ret: &KvRet) -> Vec<Addr> {
    match ret {
        KvRet::Transferred => vec![Addr(5)],
        _ => removed_server(op, ret),
    }
}

fn scenario(mix: &mut Mix) -> Scenario<Kv> {
    let options = options(mix);
    let first: Vec<Addr> = (1..=mix.one_of(&[1, 2, 3, 3, 3, 3, 5])).map(Addr).collect();
    let loss = match mix.one_of(&[Loss::Nothing, Loss::Machine, Loss::Machine, Loss::Link]) {
        _ if first.len() < 3 => Loss::Nothing,
        Loss::Link if !(options.pre_vote && options.check_quorum) => Loss::Nothing,
        loss => loss,
    };
    let servers = [&first[..], &SPARES].concat();
    // These voters are never lost or removed, so every membership has a majority that works.
    let kept = match loss {
        Loss::Nothing => &[],
        Loss::Machine => &first[..=first.len() / 2],
        Loss::Link => &first[..3],
    };
    let mut dispensable = servers.clone();
    dispensable.retain(|server| !kept.contains(server));

    let mut scene = stores_of(&servers, |server| {
        let voters = if first.contains(&server) { &first[..] } else { &[] };
        let raft = Config { initial: Membership::of(voters.to_vec()), ..options.clone() };
        KvConfig { raft, compact_every: None }
    });
    // A spare can make an early snapshot only if the first members still have their whole logs.
    let keeps_logs = mix.either();
    for place in &mut scene.places {
        let every = match keeps_logs && first.contains(&place.addr) {
            true => mix.one_of(&[None, Some(60)]),
            false => mix.one_of(&[Some(1), Some(4), Some(10), Some(25)]),
        };
        Arc::make_mut(&mut place.cfg).compact_every = every;
    }

    let lost = mix.one_of(&[dispensable[0], dispensable[0], SPARES[0]]);
    let mut faults = faults(mix).only(FaultKind::NodeGone, &[lost]);
    faults.node_gone = f64::from(loss == Loss::Machine);
    faults.link_gone = f64::from(loss == Loss::Link);
    // Without PreVote and CheckQuorum, a server that wrongly counts itself as a voter deposes every
    // leader. So the operator must learn the outcome of each change, and stop a removed server. It
    // removes no spare, because a deposed leader could answer that it knows no such server.
    let is_guarded = options.pre_vote || options.check_quorum;
    dispensable.retain(|server| is_guarded || first.contains(server));
    if loss == Loss::Machine && first.len() == 5 {
        scene = scene.retiring(removed_server_and_second_loss);
    } else if !is_guarded || mix.either() {
        scene = scene.retiring(removed_server);
    }
    with_users(scene, mix, &Operators { dispensable, may_give_up: is_guarded })
        .with_faults(faults)
        .over_the_wire()
        .asking_after_faults(ms(200))
        .lasting(FAULTS_END, RECOVERY + ms(200))
}

#[test]
fn everything_at_once() {
    grade("G-I8 Linearizable", |t| {
        let progress = Progress { invariant: "G-I13 Progress", within: RECOVERY };
        let checkers = (Linearizable, TrueAnswers, progress, Busy::new());
        t.judge(&lab_proofs::scenarios(scenario), checkers, lab_proofs::RUNS);
        let in_100_runs = Deeds {
            elections: 100,
            writes: 1_000,
            reads: 1_000,
            installs: 50,
            changes: 100,
            transfers: 20,
            ..Deeds::default()
        };
        Busy::check(t, in_100_runs);
    });
}
