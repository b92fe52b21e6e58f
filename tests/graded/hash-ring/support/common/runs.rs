//! Clients for the random runs. Each sends one request at a time, with a random pause after each
//! reply.

use super::*;
use hash_ring::{Reply, Ret};
use sim::{Ask, Turn};

/// Adds a program that registers its instance at `to` and sends heartbeats. It occasionally pauses
/// or deregisters, and registers again whenever its instance is gone.
pub fn comes_and_goes(scene: Scenario<Cast>, addr: Addr, to: Addr) -> Scenario<Cast> {
    scene.client(id(addr).as_str(), move |turn: &Turn<'_, Cast>| {
        let last = turn.past().next();
        let left = last.is_none_or(|call| matches!(call.op, Op::Ask(Request::Deregister { .. })));
        let known = turn.last_answer() == Some(&Ret::Told(Reply::Done));
        let (op, after) = match turn.draw.below(40) {
            _ if left => (register(addr), ms(turn.draw.again(1).below(500))),
            _ if !known => (register(addr), ms(1)),
            0 => (deregister(addr), ms(20)),
            1 => (beat(addr), ms(turn.draw.again(1).below(2_500))),
            _ => (beat(addr), BEAT),
        };
        Some(Ask { node: to, op, after })
    })
}

/// Adds an operator who occasionally deregisters an instance at the registry.
pub fn cleans_up(scene: Scenario<Cast>, addrs: &'static [Addr]) -> Scenario<Cast> {
    scene.client("operator", move |turn: &Turn<'_, Cast>| {
        let op = deregister(*turn.one_of(0, addrs));
        let after = ms(300 + turn.draw.again(1).below(2_000));
        Some(Ask { node: REGISTRY, op, after })
    })
}

/// Adds a user who sends requests for a small set of keys. One request in four isn't idempotent.
pub fn browses(scene: Scenario<Cast>, front: Addr, user: u64) -> Scenario<Cast> {
    scene.client(format!("user {user}"), move |turn: &Turn<'_, Cast>| {
        let key = turn.draw.below(50);
        let op = match turn.draw.again(1).below(4) {
            0 => post(key),
            _ => get(key),
        };
        let after = ms(1 + turn.draw.again(2).below(50));
        Some(Ask { node: front, op, after })
    })
}

/// Adds faults to a backend, which goes silent, refuses connections or deregisters for a while.
pub fn stumbles(scene: Scenario<Cast>, addr: Addr) -> Scenario<Cast> {
    use hash_ring::Answering::{Refusing, Silent, Yes};
    scene.client(format!("faults of {}", id(addr)), move |turn: &Turn<'_, Cast>| {
        let long = ms(100 + turn.draw.again(1).below(700));
        let (op, after) = match (turn.nth % 2, turn.draw.below(3)) {
            (0, 0) => (Op::Answering(Silent), long),
            (0, 1) => (Op::Answering(Refusing), long),
            (0, _) => (Op::Registered(false), long),
            _ => match turn.past().next().map(|call| &call.op) {
                Some(Op::Registered(_)) => (Op::Registered(true), ms(200)),
                _ => (Op::Answering(Yes), ms(200)),
            },
        };
        Some(Ask { node: addr, op, after })
    })
}
