//! The nodes, operations and scenarios that the tests of stages 4 and 5 share.

#![allow(dead_code, unused_imports, unreachable_patterns)]

mod labels;
mod runs;
mod steps;
// The interactive diagrams use this module too, and don't need tokio-test.
#[cfg(test)]
pub mod tasks;

pub use super::super::invariants::*;
pub use runs::*;
pub use steps::*;

use cache::{Cast, CastConfig, DatabaseConfig, FrontendConfig, Key, LeaseConfig, Op, Ret};
use labels::show;
use node::Addr;
use sim::{Scenario, ms};
use std::time::Duration;

/// Frontends.
pub const A: Addr = Addr(1);
pub const B: Addr = Addr(2);
pub const C: Addr = Addr(3);
/// The cache server and the database.
pub const CACHE: Addr = Addr(10);
pub const DATABASE: Addr = Addr(20);

/// The minimum time between two tokens for the same key.
pub const INTERVAL: Duration = ms(200);
/// How long a deleted copy is kept as a stale value.
pub const KEEP_STALE: Duration = ms(500);
/// How long a frontend without a token waits before it asks again.
pub const PAUSE: Duration = ms(40);

/// The row that most tests use.
pub fn key() -> Key {
    key_of("row")
}
pub fn key_of(text: &str) -> Key {
    Key::new(text).expect("a key")
}
pub fn read() -> Op {
    Op::Read { key: key(), stale_ok: false }
}
pub fn read_old() -> Op {
    Op::Read { key: key(), stale_ok: true }
}
pub fn write() -> Op {
    Op::Write { key: key() }
}

pub fn leases() -> LeaseConfig {
    LeaseConfig { interval: INTERVAL, keep_stale: KEEP_STALE }
}

/// Returns an empty scenario for this lab.
pub fn scene(title: &str) -> Scenario<Cast> {
    let good = |ret: &Ret| matches!(ret, Ret::Row(_) | Ret::Written(_));
    Scenario::new("cache").showing_fields().titled(title).shown(show()).success(good)
}

/// Stage 4: frontends, one cache server, and the database.
pub fn one_cache(frontends: &[Addr]) -> Scenario<Cast> {
    let mut scene = scene("Frontends, a cache and a database");
    for &frontend in frontends {
        let cfg = CastConfig::Frontend(FrontendConfig {
            cache: CACHE,
            database: DATABASE,
            ask_again: PAUSE,
            retry_after: ms(50),
        });
        scene = scene.node(frontend, letter(frontend), "frontend", cfg);
    }
    scene.node(CACHE, "cache", "server", CastConfig::Server(leases())).node(
        DATABASE,
        "database",
        "database",
        CastConfig::Database(DatabaseConfig::default()),
    )
}

/// Returns a frontend's name for messages, such as `frontend A`.
pub fn letter(frontend: Addr) -> String {
    match u8::try_from(frontend.0) {
        Ok(n @ 1..=9) => format!("frontend {}", char::from(b'A' + n - 1)),
        _ => format!("frontend {}", frontend.0),
    }
}

/// Makes the frontends' retry timeout so long that it doesn't expire while exploring.
pub fn patient(mut scene: Scenario<Cast>) -> Scenario<Cast> {
    for place in &mut scene.places {
        let mut cfg = (*place.cfg).clone();
        if let CastConfig::Frontend(cfg) = &mut cfg {
            cfg.retry_after = ms(1_000_000);
        }
        place.cfg = std::sync::Arc::new(cfg);
    }
    scene
}
