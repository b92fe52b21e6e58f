//! The clients of the random runs. Each sends one request after the other, with a random pause after each answer.

use super::*;
use hash_ring::{Reply, Ret};
use sim::{Ask, Turn};

/// A program that registers its instance at `to` and sends heartbeats. Sometimes it pauses, and sometimes it
/// deregisters. If its instance is no longer registered, it registers again.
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

/// An operator who sometimes deregisters an instance at the registry.
pub fn cleans_up(scene: Scenario<Cast>, addrs: &'static [Addr]) -> Scenario<Cast> {
    scene.client("operator", move |turn: &Turn<'_, Cast>| {
        let op = deregister(*turn.one_of(0, addrs));
        let after = ms(300 + turn.draw.again(1).below(2_000));
        Some(Ask { node: REGISTRY, op, after })
    })
}

/// A user who sends requests with few different keys. One request in four is not idempotent.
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

/// The faults of a backend: for a while it does not answer, refuses connections or is deregistered.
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
