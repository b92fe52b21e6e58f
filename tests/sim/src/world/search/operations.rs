//! Chooses a phase's next operation: the node, the client and the request.
//!
//! In a main phase, clients pick their own nodes, so we ask them for up to [`MAX_ATTEMPTS`]
//! requests in the hope that one goes to the node we want. In a probe, which checks for damage
//! after a main phase, we send the search's question straight to that node.

use super::SearchRun;
use super::node_set::NodeSet;
use super::phase::Phase;
use crate::key::Draw;
use crate::scenario::Ask;
use crate::world::stream;
use node::{Addr, Node};
use std::time::Duration;

/// How many turns a main phase samples for one operation.
const MAX_ATTEMPTS: u32 = 8;

/// Everything that's needed to reproduce one of a phase's operations.
#[derive(Clone, Copy)]
pub(super) struct Operation {
    /// Its number in the phase.
    pub(super) nth: u32,
    pub(super) client: u32,
    /// Its number among the operations of this client.
    pub(super) turn: u32,
    /// The attempt that produced it, which selects its draw.
    pub(super) attempt: u32,
}

impl<N: Node> SearchRun<N> {
    /// Returns the node that should get the phase's `nth` operation. The targets take turns, so
    /// that they compete.
    pub(super) fn target(&self, phase: Phase, targets: NodeSet, nth: u32) -> Option<Addr> {
        if targets.is_empty() {
            return None;
        }
        let draw = self.draw(phase.key()).again(stream::phase::FIRST_TARGET);
        let first = draw.below(targets.len() as u64) as usize;
        let node = targets.iter().nth((first + nth as usize) % targets.len())?;
        Some(self.world.addr(node))
    }

    /// Picks an operation for one of the `idle` clients, preferably one that goes to `target`.
    /// Returns `None` if no attempt produces a request. `idle` mustn't be empty.
    ///
    /// A main phase picks a random client for each attempt. A probe goes through all of them,
    /// starting at a random one.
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

    /// Returns the request for `operation`: the client's own choice in a main phase, or the
    /// search's question in a probe.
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

    /// Returns the draw for an attempt. In a probe, all attempts share one draw.
    fn attempt_draw(&self, phase: Phase, nth: u32, attempt: u32) -> Draw {
        let draw = self.draw(phase.key()).again(stream::phase::operation(nth));
        if phase.is_main() {
            draw.again(stream::operation::attempt(attempt.into()))
        } else {
            draw
        }
    }
}
