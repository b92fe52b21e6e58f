//! Clients for the random runs. Each starts one operation at a time, with a random pause after each
//! result.

use super::*;
use dist_lock::Ret;
use sim::{Ask, Turn};

/// Converts a random number of microseconds to a delay that's never zero.
fn up_to(draw: u64) -> Duration {
    Duration::from_micros(1 + draw)
}

/// Adds an application that repeatedly locks, holds the lock for a while (possibly longer than the
/// TTL), unlocks and pauses.
pub fn locks_and_unlocks(scene: Scenario<Cast>, node: Addr) -> Scenario<Cast> {
    scene.client(letter(node), move |turn: &Turn<'_, Cast>| {
        let had = locked(turn.last_answer());
        let op = if had { unlock() } else { lock() };
        let longest = if had { 1_500_000 } else { 300_000 };
        let after = up_to(turn.draw.below(longest));
        Some(Ask { node, op, after })
    })
}

/// Adds an application that repeatedly locks, acts a few times, unlocks and pauses.
pub fn acts_under_the_lock(scene: Scenario<Cast>, node: Addr) -> Scenario<Cast> {
    scene.client(letter(node), move |turn: &Turn<'_, Cast>| {
        let had = locked(turn.last_answer()) || turn.last_answer() == Some(&Ret::Acted);
        let op = match turn.draw.below(3) {
            _ if !had => lock(),
            0 => unlock(),
            _ => act(),
        };
        let longest = if had { 1_000_000 } else { 300_000 };
        let after = up_to(turn.draw.again(1).below(longest));
        Some(Ask { node, op, after })
    })
}

/// Adds an application that repeatedly locks, writes a few times and unlocks.
pub fn writes_under_the_lock(scene: Scenario<Cast>, node: Addr) -> Scenario<Cast> {
    scene.client(letter(node), move |turn: &Turn<'_, Cast>| {
        let last = turn.last_answer();
        let had = locked(last) || last == Some(&Ret::Written);
        let op = match turn.draw.below(4) {
            _ if !had => lock(),
            0 => unlock(),
            _ => write(&format!("{} {}", letter(node), turn.nth)),
        };
        let longest = if had { 300_000 } else { 200_000 };
        let after = up_to(turn.draw.again(1).below(longest));
        Some(Ask { node, op, after })
    })
}

/// Adds an application that repeatedly waits for the lock, holds it briefly, unlocks and pauses.
pub fn waits_and_unlocks(scene: Scenario<Cast>, node: Addr) -> Scenario<Cast> {
    scene.client(letter(node), move |turn: &Turn<'_, Cast>| {
        let had = locked(turn.last_answer());
        let wait = ms(200 + turn.draw.again(2).below(2_000));
        let op = if had { unlock() } else { lock_waiting(wait) };
        let after = up_to(turn.draw.below(600_000));
        Some(Ask { node, op, after })
    })
}

/// Adds a client that occasionally tells a random one of `servers` to lead. If there are several,
/// the first election happens right away.
pub fn elects(scene: Scenario<Cast>, servers: &'static [Addr]) -> Scenario<Cast> {
    scene.client("watcher", move |turn: &Turn<'_, Cast>| {
        let node = *turn.one_of(2, servers);
        let first = turn.nth == 0 && servers.len() > 1;
        let wait = 200_000 + turn.draw.below(1_500_000);
        let after = Duration::from_micros(if first { 1 } else { wait });
        let op = Op::Lead;
        Some(Ask { node, op, after })
    })
}
