//! The scenes of the puzzles in `tests/graded/lock/puzzles`.

mod invoices;

use crate::support::*;
use crate::{FENCING, OWNERSHIP, PAIR};
use dist_lock::{Cast, CastConfig, Op, Ret};
use live::{AnyScene, Fault, Scene};
use node::Addr;
use sim::{Ask, Scenario, Turn, ms};
use std::time::Duration;

pub fn scenes() -> Vec<AnyScene> {
    vec![invoices::scene(), plain_clients(), writers(), majority(), queue()]
}

/// Slows the messages down, and lengthens the clients' timeouts to match.
fn slow(scenario: Scenario<Cast>, title: &str) -> Scenario<Cast> {
    scenario.titled(title).with_delay(ms(100)..ms(120)).configured(|_, cfg| match cfg {
        CastConfig::Session(cfg) => (cfg.retry_after, cfg.patience) = (ms(300), ms(500)),
        CastConfig::Redlock(cfg) => cfg.patience = ms(300),
        _ => {}
    })
}

/// Adds an application that starts at `first`. It takes the lock, runs each operation in `work`
/// after that operation's delay, pauses for `rest`, and starts over.
fn program(
    scenario: Scenario<Cast>,
    (node, first): (Addr, Duration),
    lock: Op,
    work: Vec<(Duration, Op)>,
    rest: Duration,
) -> Scenario<Cast> {
    scenario.client(letter(node), move |turn: &Turn<'_, Cast>| {
        let last_lock = turn.past().enumerate().find(|(_, call)| call.op == lock);
        let (after, op) = match last_lock.map(|(done, call)| (done, call.answer())) {
            None => (first, lock.clone()),
            Some((done, Some(Ret::Locked { .. }))) => {
                work.get(done).cloned().unwrap_or((rest, lock.clone()))
            }
            Some(_) => (ms(150), lock.clone()),
        };
        Some(Ask { node, op, after })
    })
}

/// Stage 1. A rarely needs the lock, and B needs it almost all the time.
fn plain_clients() -> AnyScene {
    let scenario = slow(plain(&PAIR), "Two clients and a lock server");
    let scenario = program(scenario, (A, ms(1)), lock(), vec![(ms(200), unlock())], ms(20_000));
    let scenario = program(scenario, (B, ms(500)), lock(), vec![(ms(600), unlock())], ms(1));
    Scene::new("plain-clients", ms(200), scenario, Ownership::default())
        .watching_from(crate::WORDING, &[OWNERSHIP])
        .allowing([Fault::Hold])
        .erased()
}

/// Stage 3.
fn writers() -> AnyScene {
    let mut scenario = slow(fenced(&PAIR), "Two clients write under a lock");
    for (client, first) in [(A, ms(1)), (B, ms(900))] {
        let text = format!("from {}", letter(client));
        let work = vec![(ms(20), write(&text)), (ms(50), unlock())];
        scenario = program(scenario, (client, first), lock(), work, ms(1_500));
    }
    Scene::new("writers", ms(200), scenario, Fencing::default())
        .watching_from(crate::WORDING, &[FENCING])
        .allowing([Fault::Hold])
        .erased()
}

/// Stage 4, Redlock. The lease is long, so that the reader has time to act within it.
fn majority() -> AnyScene {
    let ttl = ms(4_000);
    let servers = redlock(&PAIR, &FIVE[..3], longest(ttl));
    let mut scenario = slow(servers, "Redlock with three servers");
    for start in [(A, ttl + ms(200)), (B, ttl + ms(700))] {
        scenario = program(scenario, start, lock_for(ttl), Vec::new(), ttl + ms(500));
    }
    Scene::new("majority", ms(250), scenario, OneHolder)
        .watching_from(crate::WORDING, &["D-I1 ServiceMutex"])
        .with_facts(serde_json::json!({ "ttl": ttl.as_micros() as u64 }))
        .erased()
}

/// Stage 5. The clients only act on the reader's moves. The lease is long, so renewals are rare.
fn queue() -> AnyScene {
    let clients = [A, B, C];
    let ttl = ms(4_000);
    let scenario = slow(sessions(&clients), "Three clients and a queue");
    let wait = move |_, _| Op::Lock { name: name(), ttl, wait: Some(ms(60_000)) };
    Scene::new("queue", ms(200), scenario, NoHerd::default())
        .watching_from(crate::WORDING, &["D-I6 NoHerd"])
        .asking(&clients, "wait", "Wait for the lock", wait)
        .asking(&clients, "unlock", "Unlock", |_, _| unlock())
        .with_facts(serde_json::json!({ "ttl": ttl.as_micros() as u64 }))
        .erased()
}
