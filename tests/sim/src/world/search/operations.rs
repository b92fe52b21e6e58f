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
const ATTEMPTS: u64 = 8;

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

    /// One of the `idle` clients with its operation; `None` if none was found. `idle` is not empty.
    pub(super) fn choose_operation(
        &self,
        phase: Phase,
        target: Addr,
        idle: &[u32],
        draw: Draw,
    ) -> Option<(u32, Ask<N>)> {
        if phase.is_main() {
            self.workload_operation(target, idle, draw)
        } else {
            self.probe_question(target, idle, draw)
        }
    }

    /// An operation that a client chooses itself, if possible for `target`.
    fn workload_operation(&self, target: Addr, idle: &[u32], draw: Draw) -> Option<(u32, Ask<N>)> {
        let mut fallback = None;
        for attempt in 0..ATTEMPTS {
            let draw = draw.again(stream::operation::attempt(attempt));
            let client = idle[draw.below(idle.len() as u64) as usize];
            let turn = self
                .world
                .next_turn(client, draw.again(stream::operation::TURN));
            let next_operation = &self.world.scenario().clients[client as usize].next;
            match next_operation(&turn) {
                Some(ask) if ask.node == target => return Some((client, ask)),
                Some(ask) => fallback = Some((client, ask)),
                None => {}
            }
        }
        fallback
    }

    /// The search's question to `target`. The clients are tried in a circle from a random one, until one has a question.
    fn probe_question(&self, target: Addr, idle: &[u32], draw: Draw) -> Option<(u32, Ask<N>)> {
        let start = draw.below(idle.len() as u64) as usize;
        let turn_draw = draw.again(stream::operation::TURN);
        let mut clients = idle[start..].iter().chain(&idle[..start]);
        clients.find_map(|&client| {
            let turn = self.world.next_turn(client, turn_draw);
            let ask = Ask {
                node: target,
                op: (self.search.question)(&turn, target)?,
                after: Duration::ZERO,
            };
            Some((client, ask))
        })
    }
}
