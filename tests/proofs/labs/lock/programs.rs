//! The users of the lock in the test of the whole lab.

use crate::promises::has_had_a_turn;
use crate::support::*;
use dist_lock::{Cast, Name, Op, Value};
use node::Addr;
use sim::{Ask, Scenario, SimTime, Turn, ms};
use std::time::Duration;

pub const FAULTS_LAST: Duration = ms(8_000);

/// Locks, works for a while, and unlocks. When the faults have ended, it takes one more turn.
pub struct Program {
    pub node: Addr,
    pub name: Name,
    /// Whether its work includes writes to the storage.
    pub writes: bool,
    pub wait: Option<Duration>,
    /// The longest time between two operations.
    pub thinks: Duration,
    /// The probability that it unlocks instead of locking. That ends the wait of another program.
    pub unlocks_blindly: f64,
}

impl Program {
    pub fn join(self, scene: Scenario<Cast>) -> Scenario<Cast> {
        let title = format!("the program for `{}` at {}", self.name, letter(self.node));
        scene.client(title, move |turn: &Turn<'_, Cast>| self.next(turn))
    }

    fn next(&self, turn: &Turn<'_, Cast>) -> Option<Ask<Cast>> {
        let (name, is_calm) = (self.name.clone(), is_calm(turn));
        let chance = |which, probability| !is_calm && turn.draw.again(which).chance(probability);
        let last = turn.past().next().map(|call| &call.op);
        let has_just_worked = matches!(last, Some(Op::Act { .. } | Op::Write { .. }));
        let op = if locked(turn.last_answer()) || (has_just_worked && chance(1, 0.75)) {
            if self.writes && !chance(2, 0.5) {
                Op::Write { name, value: Value::new(format!("{}.{}", turn.client, turn.nth)) }
            } else {
                Op::Act { name }
            }
        } else if has_just_worked || chance(3, self.unlocks_blindly) {
            Op::Unlock { name }
        } else if has_had_a_turn(turn.past(), SimTime(0) + FAULTS_LAST) {
            return None;
        } else {
            Op::Lock { name, ttl: TTL, wait: self.wait }
        };
        let after = up_to(turn, if is_calm { ms(200) } else { self.thinks });
        Some(Ask { node: self.node, op, after })
    }
}

/// Each server has a monitor that tells it to lead, again and again, after at most `longest`.
pub fn with_monitors(mut scene: Scenario<Cast>, longest: Duration) -> Scenario<Cast> {
    for node in [ONE, TWO] {
        scene = scene.client("a monitor", move |turn: &Turn<'_, Cast>| {
            let after = if is_calm(turn) { TTL * 3 } else { up_to(turn, longest) };
            Some(Ask { node, op: Op::Lead, after })
        });
    }
    scene
}

fn is_calm(turn: &Turn<'_, Cast>) -> bool {
    turn.now >= SimTime(0) + FAULTS_LAST
}

fn up_to(turn: &Turn<'_, Cast>, longest: Duration) -> Duration {
    Duration::from_micros(1 + turn.draw.below(longest.as_micros() as u64))
}
