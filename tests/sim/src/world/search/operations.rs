//! Chooses the next operation of a phase: its node, its client, and what the client asks.

use super::SearchRun;
use super::node_set::NodeSet;
use super::phase::Phase;
use crate::key::Draw;
use crate::scenario::Ask;
use crate::world::stream;
use node::{Addr, Node};
use std::time::Duration;

/// How many turns of clients a main phase draws, at most, to find one that asks the target.
const MAX_ATTEMPTS: u32 = 8;

/// The choices from which one operation of a phase follows.
#[derive(Clone, Copy)]
pub(super) struct Operation {
    /// Its number in the phase.
    pub(super) nth: u32,
    /// The client that asks.
    pub(super) client: u32,
    /// Its number among the operations of this client.
    pub(super) turn: u32,
    /// Which of the [`MAX_ATTEMPTS`] has found it.
    pub(super) attempt: u32,
}

impl<N: Node> SearchRun<N> {
    /// The node that should get the `nth` operation of a phase. The targets take turns, so that they compete.
    pub(super) fn target(&self, phase: Phase, targets: NodeSet, nth: u32) -> Option<Addr> {
        if targets.is_empty() {
            return None;
        }
        let draw = self.draw(phase.key()).again(stream::phase::FIRST_TARGET);
        let first = draw.below(targets.len() as u64) as usize;
        let node = targets.iter().nth((first + nth as usize) % targets.len())?;
        Some(self.world.addr(node))
    }

    /// An operation of one of the `idle` clients, if possible for `target`; `None` if none was found. `idle` is not empty.
    ///
    /// A main phase draws clients. A probe tries them in a circle from a random one, until one has a question.
    pub(super) fn choose_operation(
        &self,
        phase: Phase,
        nth: u32,
        target: Addr,
        idle: &[u32],
    ) -> Option<(Operation, Ask<N>)> {
        let attempts = if phase.is_main() {
            MAX_ATTEMPTS
        } else {
            idle.len() as u32
        };

        let mut fallback = None;
        for attempt in 0..attempts {
            let drawn = self
                .attempt_draw(phase, nth, attempt)
                .below(idle.len() as u64);
            let offset = if phase.is_main() { 0 } else { attempt };
            let client = idle[(drawn as usize + offset as usize) % idle.len()];
            let turn = self.world.turn_of(client);
            let operation = Operation {
                nth,
                client,
                turn,
                attempt,
            };

            match self.request(phase, target, operation) {
                Some(ask) if ask.node == target => return Some((operation, ask)),
                Some(ask) => fallback = Some((operation, ask)),
                None => {}
            }
        }
        fallback
    }

    /// What the client asks: in a main phase what it chooses itself, and in a probe the search's question to `target`.
    pub(super) fn request(
        &self,
        phase: Phase,
        target: Addr,
        operation: Operation,
    ) -> Option<Ask<N>> {
        let draw = self.attempt_draw(phase, operation.nth, operation.attempt);
        let turn = self
            .world
            .next_turn(operation.client, draw.again(stream::operation::TURN));

        if phase.is_main() {
            return (self.world.scenario().clients[operation.client as usize].next)(&turn);
        }
        Some(Ask {
            node: target,
            op: (self.search.question)(&turn, target)?,
            after: Duration::ZERO,
        })
    }

    /// All attempts of a probe share one draw.
    fn attempt_draw(&self, phase: Phase, nth: u32, attempt: u32) -> Draw {
        let draw = self.draw(phase.key()).again(stream::phase::operation(nth));
        if phase.is_main() {
            draw.again(stream::operation::attempt(attempt.into()))
        } else {
            draw
        }
    }
}
