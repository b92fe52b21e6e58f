//! The scopes that are too large for the graded tests. `cargo lab check` explores them on the
//! reference.

use crate::promises::NoLostUpdate;
use crate::support::replicas::leads;
use crate::support::*;
use dist_lock::{CastConfig, Op};
use sim::explore::{Budget, Scope};
use sim::{Test, grade, ms};

#[test]
#[ignore = "takes about ten seconds"]
fn full_scopes() {
    grade("NoLostUpdate", |t| {
        two_sessions(t);
        two_leaders(t);
    });
}

/// Two programs count under the lock. One message arrives twice, and a message can take a TTL.
fn two_sessions(t: &mut Test) {
    let program = |node| [lock(), act(), unlock()].map(|op| (node, op));
    let scope = Scope::new()
        .client(program(A))
        .client(program(B))
        .budget(Budget { duplicates: 1, late: 3, ..Budget::NONE })
        .ticks(TTL / 2, 2)
        .prompt()
        .limit(3_000_000);
    let scene = patient(sessions(&[A, B]));
    let seen = t.script(&scene, NoLostUpdate::default(), |w| w.explore(&scope));
    println!("scope: 2 sessions, 1 duplicate, 3 late messages: {} states", seen.states);
}

/// A holds the lock at server 1, and B asks server 2. Both servers are told to lead, at any moment.
fn two_leaders(t: &mut Test) {
    let (tick, never) = (ms(300), TTL * 100);
    let scene = patient(registered(&[A, B])).configured(|addr, cfg| match cfg {
        CastConfig::Session(cfg) if addr == B => cfg.servers = vec![TWO],
        CastConfig::Leader(cfg) => (cfg.checkpoint_every, cfg.retry_after) = (never, never),
        _ => {}
    });
    let scope = Scope::new()
        .client([(ONE, Op::Lead), (TWO, Op::Lead), (B, lock_for(tick * 3))])
        .budget(Budget { drops: 1, ..Budget::NONE })
        .ticks(tick, 5)
        .prompt()
        .limit(3_000_000);
    let seen = t.script(&scene, OneHolder, |w| {
        leads(w, ONE);
        let first = w.op(A, lock_for(tick * 3));
        w.run_for(ms(10));
        granted(w, first, FREE);
        w.explore(&scope)
    });
    println!("scope: 2 leaders, 2 elections, 1 lost message: {} states", seen.states);
}
