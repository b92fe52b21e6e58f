//! The whole cluster at once: the database, servers that follow its log, a plain cache server, two
//! frontends for each kind of server, and two clients whose rings differ, as they do while a server
//! is added or removed.
//!
//! These servers evict all their copies at once: at a restart, and after a gap in the log.

use crate::checkers::TrueAnswers;
use crate::support::cluster::*;
use crate::support::*;
use cache::*;
use lab_proofs::Mix;
use node::Addr;
use sim::{Ask, FaultKind, Faults, Scenario, Strike, grade, ms};

/// A server that only some rings have.
const ADDED: Addr = Addr(14);
/// Each frontend, and its server.
const FRONTENDS: [(Addr, Addr); 4] =
    [(Addr(3), LEFT), (Addr(4), LEFT), (Addr(5), CACHE), (Addr(6), CACHE)];

#[test]
fn everything_at_once() {
    grade("C-I1 QuiescentCoherence", |t| {
        t.judge(&lab_proofs::scenarios(everything), (TrueAnswers, AtRest), lab_proofs::RUNS);
    });
}

fn everything(mix: &mut Mix) -> Scenario<Cast> {
    let mut scene = nodes(mix);
    let addrs = scene.places.iter().map(|place| place.addr);
    let all_but_the_database: Vec<Addr> = addrs.filter(|addr| *addr != DATABASE).collect();
    let faults = Faults {
        amnesia: mix.rate(0.05),
        node_gone: 0.3,
        late: mix.rate(0.6),
        ..mix.faults(&[POLL, TRUST, OUT])
    };
    let is_server = |view: &View| matches!(view, View::Server(_) | View::Follower(_));
    let faults = faults
        .only(FaultKind::Amnesia, &all_but_the_database)
        // A client can do without a server, but a frontend cannot.
        .only(FaultKind::NodeGone, &[RIGHT, GUTTER, ADDED])
        .aim("restart a server", is_server, Strike::Restart, mix.rate(0.1))
        .aim("pause a server before it answers", is_server, Strike::PauseInHandler, mix.rate(0.3));
    // Two programs at one frontend share their fetches.
    for node in [A, B].into_iter().chain(FRONTENDS.map(|(frontend, _)| frontend)) {
        scene = reads_and_writes(reads_and_writes(scene, node, mix), node, mix);
    }
    scene
        .with_faults(faults)
        .lasting(ms(1_500), ms(2_000))
        .asking_after_faults(ms(300))
        .must_succeed(0.7, |ret| matches!(ret, Ret::Row(_) | Ret::Written(_)))
}

fn nodes(mix: &mut Mix) -> Scenario<Cast> {
    let log = LogConfig { keep: mix.one_of(&[1, KEEP, 1_000]), page: mix.one_of(&[1, PAGE, 100]) };
    let database = DatabaseConfig { latency: mix.one_of(&[ms(0), ms(5), ms(30)]), log: Some(log) };
    let leases = LeaseConfig {
        interval: mix.one_of(&[ms(0), ms(20), INTERVAL]),
        keep_stale: mix.one_of(&[ms(0), KEEP_STALE]),
    };
    let mut scene = scene("Everything at once")
        .node(DATABASE, "database", "database", CastConfig::Database(database))
        .node(CACHE, "cache", "server", CastConfig::Server(leases.clone()));
    let patience = mix.one_of(&[ms(12), ms(150)]);
    let [left, right, gutter, added] =
        [("left", LEFT), ("right", RIGHT), ("gutter", GUTTER), ("added", ADDED)];
    for (name, addr) in [left, right, gutter, added] {
        let cfg = FollowerConfig { leases: leases.clone(), patience, ..following() };
        scene = scene.node(addr, name, "server", CastConfig::Follower(cfg));
    }
    for (name, addr) in [("client A", A), ("client B", B)] {
        let cfg = ClientConfig {
            servers: Pool::new(mix.one_of(&[
                vec![left, right],
                vec![left, right, added],
                vec![added],
            ])),
            gutter: Pool::new(mix.one_of(&[None, Some(gutter)])),
            database: DATABASE,
            patience,
            out_for: OUT,
            ask_again: ms(10),
        };
        scene = scene.node(addr, name, "client", CastConfig::Client(cfg));
    }
    for (addr, cache) in FRONTENDS {
        let (ask_again, retry_after) = (ms(20), mix.one_of(&[ms(20), ms(100)]));
        let cfg = FrontendConfig { cache, database: DATABASE, ask_again, retry_after };
        scene = scene.node(addr, letter(addr), "frontend", CastConfig::Frontend(cfg));
    }
    scene
}

fn reads_and_writes(scene: Scenario<Cast>, node: Addr, mix: &mut Mix) -> Scenario<Cast> {
    let writes_of_ten = mix.one_of(&[0, 1, 3]);
    scene.client(format!("program at {node}"), move |turn| {
        let key = key_of(turn.one_of::<&str>(1, &["row", "row", "price", "other"]));
        let op = match turn.draw.below(10) {
            n if n < writes_of_ten => put(&key),
            9 => get_old(&key),
            _ => get(&key),
        };
        Some(Ask { node, op, after: ms(turn.draw.again(2).below(120)) })
    })
}
