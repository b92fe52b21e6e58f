//! The clients for random runs. Each runs one operation at a time, with a random pause in between.

use super::*;
use sim::{Ask, Turn};

/// Adds a client that reads two rows, and sometimes writes them. Some reads accept a stale value.
pub fn reads_and_writes(scene: Scenario<Cast>, node: Addr, writes_of_ten: u64) -> Scenario<Cast> {
    scene.client(letter(node), move |turn: &Turn<'_, Cast>| {
        let key = if turn.draw.again(1).below(3) < 2 { key() } else { key_of("other") };
        let op = match turn.draw.below(10) {
            n if n < writes_of_ten => Op::Write { key },
            n => Op::Read { key, stale_ok: n == 9 },
        };
        let after = Duration::from_micros(1 + turn.draw.again(2).below(60_000));
        Some(Ask { node, op, after })
    })
}
