//! The whole lab at once: every design, every operation, and every fault of the lab's world.

use crate::programs::{FAULTS_LAST, Program, with_monitors};
use crate::promises::*;
use crate::support::*;
use dist_lock::{Cast, CastConfig, Name, Ret, StorageConfig};
use lab_proofs::Mix;
use node::Addr;
use sim::{FaultKind, Faults, Scenario, grade, ms};
use std::time::Duration;

const CLIENTS: [Addr; 3] = [A, B, C];
/// Time for the last restart, the last late request, and a turn of each program.
const CALM_LASTS: Duration = ms(25_000);
/// A session's `retry_after` and `patience`, and the lease.
const TIMEOUTS: [Duration; 4] = [ms(50), ms(300), TTL, TTL];
/// With this drift, a session's deadline comes a third of the TTL before its next timer.
const LARGE_DRIFT_PPM: u32 = 190_000;

#[derive(Clone, Copy, PartialEq)]
enum Design {
    Plain,
    Sessions,
    Fenced,
    Failover,
    Redlock,
    Registered,
}

#[test]
fn everything_at_once() {
    grade("what a program can rely on", |t| {
        let promises =
            (Exclusion::default(), TokensGrow, WritesLast::default(), EveryProgramGetsATurn);
        t.judge(&lab_proofs::scenarios(scenario), promises, lab_proofs::RUNS);
    });
}

fn scenario(mix: &mut Mix) -> Scenario<Cast> {
    use Design::*;
    let design =
        mix.one_of(&[Plain, Sessions, Fenced, Fenced, Failover, Redlock, Registered, Registered]);
    let has_one_holder = !matches!(design, Plain | Failover) && mix.one_of(&[true, true, false]);
    let mut scene = nodes(mix, design, has_one_holder);
    // A client has a second program in some mixes, for the same lock or for another one.
    for node in CLIENTS {
        for name in mix.one_of(&[&["job"][..], &["job"], &["job", "job"], &["job", "other"]]) {
            let program = Program {
                node,
                name: Name::from(*name),
                writes: matches!(design, Fenced | Registered),
                wait: mix.one_of(&[None, None, Some(TTL / 10), Some(TTL * 2)]),
                thinks: mix.one_of(&[ms(40), ms(200), TTL]),
                unlocks_blindly: mix.rate(0.1),
            };
            scene = program.join(scene);
        }
    }
    // The programs give up just when their session retries.
    if mix.one_of(&[true, false, false]) {
        scene = scene.patience(ms(100));
    }
    if matches!(design, Failover | Registered) {
        scene = with_monitors(scene, mix.one_of(&[ms(200), TTL, TTL * 3]));
    }
    let faults = faults(mix, &scene, has_one_holder);
    let succeeds = |ret: &Ret| matches!(ret, Ret::Locked { .. } | Ret::Acted | Ret::Written);
    scene
        .with_faults(faults)
        .lasting(FAULTS_LAST, CALM_LASTS + TTL * 3)
        .asking_after_faults(CALM_LASTS)
        .must_succeed(0.1, succeeds)
}

fn nodes(mix: &mut Mix, design: Design, has_one_holder: bool) -> Scenario<Cast> {
    let storage = CastConfig::Storage(StorageConfig { write_time: ms(5) });
    let mut scene = match design {
        Design::Plain => plain(&CLIENTS),
        Design::Sessions => sessions(&CLIENTS),
        Design::Fenced => fenced(&CLIENTS),
        Design::Failover => failover(&CLIENTS),
        Design::Redlock => redlock(&CLIENTS, &FIVE[..mix.one_of(&[3, 5])], TTL),
        Design::Registered => registered(&CLIENTS).node(STORAGE, "storage", "storage", storage),
    };
    if has_one_holder {
        scene = scene.titled(ONE_HOLDER);
    }
    let silent_for = if has_one_holder { TTL } else { Duration::ZERO };
    let max_waiters = mix.one_of(&[1, 10_000, 10_000]);
    let write_time = mix.one_of(&[ms(1), ms(5), ms(30)]);
    let checkpoint_every = mix.one_of(&[ms(100), TTL * 2]);
    let drift_ppm = mix.one_of(&[0, DRIFT_PPM, LARGE_DRIFT_PPM]);
    drifting(scene, drift_ppm).with_drift_ppm(drift_ppm).configured(|_, cfg| match cfg {
        CastConfig::Server(cfg) => (cfg.silent_for, cfg.max_waiters) = (silent_for, max_waiters),
        CastConfig::Session(cfg) if design == Design::Registered => cfg.storage = Some(STORAGE),
        CastConfig::Storage(cfg) => cfg.write_time = write_time,
        CastConfig::Leader(cfg) => cfg.checkpoint_every = checkpoint_every,
        _ => {}
    })
}

fn faults(mix: &mut Mix, scene: &Scenario<Cast>, has_one_holder: bool) -> Faults<Cast> {
    let all_but = |spared: &[Addr]| -> Vec<Addr> {
        let addrs = scene.places.iter().map(|place| place.addr);
        addrs.filter(|addr| !spared.contains(addr)).collect()
    };
    let mut faults = Faults { node_gone: mix.rate(0.5), ..mix.faults(&TIMEOUTS) };
    // The register stands for a replicated store, which never loses a record.
    for kind in [FaultKind::Crash, FaultKind::CrashInHandler, FaultKind::PowerCut] {
        faults = faults.only(kind, &all_but(&[REGISTER]));
    }
    if has_one_holder {
        faults = faults.only(FaultKind::PauseInHandler, &all_but(&CLIENTS));
    }
    faults.only(FaultKind::NodeGone, &all_but(&[SERVER, STORAGE, REGISTER]))
}
