//! Shared helpers for the lock lab's graded tests: nodes, operations, and labels for traces.

#![allow(dead_code, unused_imports, unreachable_patterns)]

pub mod alone;
mod labels;
pub mod replicas;
mod runs;
mod steps;
pub mod storage;
pub mod waiting;

pub use super::super::invariants::*;
pub use runs::*;
pub use sim::internal::drift::{DRIFT_PPM, longest};
pub use steps::*;

use dist_lock::{
    Cast, CastConfig, ClientConfig, FailoverConfig, LeaderConfig, Name, Op, RedlockConfig, Ret,
    ServerConfig, SessionConfig, StorageConfig, Value,
};
use labels::show;
use node::Addr;
use sim::{Scenario, ms};
use std::time::Duration;

/// The clients.
pub const A: Addr = Addr(1);
pub const B: Addr = Addr(2);
pub const C: Addr = Addr(3);
/// The lock server and the storage.
pub const SERVER: Addr = Addr(10);
pub const STORAGE: Addr = Addr(20);
/// Stage 4: two servers, one of which is the leader, and their register.
pub const ONE: Addr = Addr(11);
pub const TWO: Addr = Addr(12);
pub const REGISTER: Addr = Addr(30);
/// Stage 4: Redlock's servers.
pub const FIVE: [Addr; 5] = [Addr(11), Addr(12), Addr(13), Addr(14), Addr(15)];

/// How long a grant lasts in these tests.
pub const TTL: Duration = ms(1_000);

/// The lock that all clients want.
pub fn name() -> Name {
    Name::from("job")
}
pub fn lock() -> Op {
    lock_for(TTL)
}
pub fn lock_for(ttl: Duration) -> Op {
    let (name, wait) = (name(), None);
    Op::Lock { name, ttl, wait }
}
pub fn lock_waiting(wait: Duration) -> Op {
    let (name, ttl, wait) = (name(), TTL, Some(wait));
    Op::Lock { name, ttl, wait }
}
pub fn unlock() -> Op {
    Op::Unlock { name: name() }
}
pub fn act() -> Op {
    Op::Act { name: name() }
}
pub fn write(text: &str) -> Op {
    let (name, value) = (name(), Value::from(text));
    Op::Write { name, value }
}

/// Creates a scenario with no nodes.
pub fn scene(title: &str) -> Scenario<Cast> {
    let good = |ret: &Ret| matches!(ret, Ret::Locked { .. } | Ret::Written);
    Scenario::new("lock").showing_fields().titled(title).shown(show()).success(good)
}

/// Stage 1: plain clients and one server.
pub fn plain(clients: &[Addr]) -> Scenario<Cast> {
    let mut scene = scene("plain clients and one lock server");
    for &client in clients {
        let cfg = CastConfig::Client(ClientConfig {
            identity: letter(client),
            server: SERVER,
            patience: ms(500),
        });
        scene = scene.node(client, format!("client {}", letter(client)), "client", cfg);
    }
    let server = CastConfig::Server(ServerConfig::default());
    scene.node(SERVER, "lock server", "server", server)
}

/// Stage 2: sessions and one server.
pub fn sessions(clients: &[Addr]) -> Scenario<Cast> {
    let server = CastConfig::Server(ServerConfig::default());
    with_sessions(scene("sessions and one lock server"), clients, &[SERVER], None).node(
        SERVER,
        "lock server",
        "server",
        server,
    )
}

/// Stage 3: sessions, a server that issues tokens, and the storage that the lock protects.
pub fn fenced(clients: &[Addr]) -> Scenario<Cast> {
    let server = CastConfig::Server(ServerConfig { fencing: true, ..ServerConfig::default() });
    let storage = CastConfig::Storage(StorageConfig { write_time: ms(5) });
    let title = scene("sessions, a lock server with tokens, and storage");
    with_sessions(title, clients, &[SERVER], Some(STORAGE))
        .node(SERVER, "lock server", "server", server)
        .node(STORAGE, "storage", "storage", storage)
}

/// Stage 4: a primary that replies first and replicates afterward.
pub fn failover(clients: &[Addr]) -> Scenario<Cast> {
    let pair = |peer, primary| CastConfig::Failover(FailoverConfig { peer, primary });
    let title = scene("a primary, and a replica that receives each change afterward");
    with_sessions(title, clients, &[ONE, TWO], None)
        .node(ONE, "primary", "server", pair(TWO, true))
        .node(TWO, "replica", "server", pair(ONE, false))
}

/// Stage 4: Redlock over `servers`, which are silent for `silent_for` after each start.
pub fn redlock(clients: &[Addr], servers: &[Addr], silent_for: Duration) -> Scenario<Cast> {
    let mut scene = scene("Redlock: independent lock servers, of which a majority decides");
    for &client in clients {
        let cfg = CastConfig::Redlock(RedlockConfig {
            identity: letter(client),
            servers: servers.to_vec(),
            drift_ppm: DRIFT_PPM,
            patience: ms(100),
        });
        scene = scene.node(client, format!("client {}", letter(client)), "client", cfg);
    }
    for (i, &server) in servers.iter().enumerate() {
        let cfg = CastConfig::Server(ServerConfig { silent_for, ..ServerConfig::default() });
        scene = scene.node(server, format!("lock server {}", i + 1), "server", cfg);
    }
    scene
}

/// Stage 4: two lock servers in front of a register that never fails.
pub fn registered(clients: &[Addr]) -> Scenario<Cast> {
    let leader = || {
        CastConfig::Leader(LeaderConfig {
            register: REGISTER,
            checkpoint_every: ms(100),
            retry_after: ms(30),
        })
    };
    let title = scene("two lock servers in front of a replicated register");
    with_sessions(title, clients, &[ONE, TWO], None)
        .node(ONE, "lock server 1", "server", leader())
        .node(TWO, "lock server 2", "server", leader())
        .node(REGISTER, "register", "register", CastConfig::Register)
}

fn with_sessions(
    mut scene: Scenario<Cast>,
    clients: &[Addr],
    servers: &[Addr],
    storage: Option<Addr>,
) -> Scenario<Cast> {
    for &client in clients {
        let cfg = CastConfig::Session(SessionConfig {
            identity: letter(client),
            servers: servers.to_vec(),
            storage,
            drift_ppm: DRIFT_PPM,
            retry_after: ms(50),
            patience: ms(300),
        });
        scene = scene.node(client, format!("client {}", letter(client)), "session", cfg);
    }
    scene
}

/// Returns a client's display name, such as `A` or `B`.
pub fn letter(client: Addr) -> String {
    match u8::try_from(client.0) {
        Ok(n @ 1..=9) => char::from(b'A' + n - 1).to_string(),
        _ => format!("c{}", client.0),
    }
}

/// Makes the clients assume that clocks drift by up to `ppm`.
pub fn drifting(scene: Scenario<Cast>, ppm: u32) -> Scenario<Cast> {
    scene.configured(|_, cfg| match cfg {
        CastConfig::Session(cfg) => cfg.drift_ppm = ppm,
        CastConfig::Redlock(cfg) => cfg.drift_ppm = ppm,
        _ => {}
    })
}

/// Makes plain clients and sessions wait 100 s before they retry or give up, which is longer than a
/// script or an exploration lasts. Sessions also assume that clocks don't drift.
pub fn patient(scene: Scenario<Cast>) -> Scenario<Cast> {
    let ever = ms(100_000);
    scene.configured(|_, cfg| match cfg {
        CastConfig::Client(cfg) => cfg.patience = ever,
        CastConfig::Session(cfg) => {
            (cfg.retry_after, cfg.patience, cfg.drift_ppm) = (ever, ever, 0);
        }
        _ => {}
    })
}
