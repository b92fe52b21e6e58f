//! Chooses the client who asks next in a scene, and its operation.

use super::Searched;
use super::plan::Plan;
use crate::key::{Draw, FaultKey, FaultKind};
use crate::scenario::Ask;
use node::Node;
use std::time::Duration;

/// How many turns of clients a scene draws, until one of them asks the node that the scene prefers.
const DRAWS: u64 = 8;

impl<N: Node> Searched<N> {
    /// Begins the `nth` operation of a scene, and returns its client. `None` if no `idle` client has an operation.
    pub(super) fn ask(
        &mut self,
        scene: FaultKey,
        (plan, nth): (&Plan, u32),
        idle: &[u32],
        draw: Draw,
    ) -> Option<u32> {
        // The operations go to the nodes in turn, so that these compete.
        let first = scene.draw(self.world.core.net.injector.seed).again(3);
        let count = plan.asked.len() as u64;
        let place = (first.below(count) + u64::from(nth)).checked_rem(count)?;
        let place = plan.asked.places().nth(place as usize)?;
        let (client, ask) = match scene.kind {
            FaultKind::Scene => self.usual_operation(place, idle, draw)?,
            _ => self.question(place, idle, draw)?,
        };
        self.world.prompt(client, ask);
        Some(client)
    }

    /// An operation that a client chooses itself, if possible for the node at `place`.
    fn usual_operation(&self, place: usize, idle: &[u32], draw: Draw) -> Option<(u32, Ask<N>)> {
        let (core, mut last) = (&self.world.core, None);
        for number in 0..DRAWS {
            let draw = draw.again(10 + number);
            let client = idle[draw.below(idle.len() as u64) as usize];
            let turn = self.world.next_turn(client, draw.again(1));
            let Some(ask) = (core.scenario.clients[client as usize].next)(&turn) else {
                continue;
            };
            let is_preferred = ask.node == self.world.addr(place);
            last = Some((client, ask));
            if is_preferred {
                break;
            }
        }
        last
    }

    /// A probe's question to the node at `place`, from the first client who has one.
    fn question(&self, place: usize, idle: &[u32], draw: Draw) -> Option<(u32, Ask<N>)> {
        let (question, node) = (
            self.world.core.scenario.search?.question,
            self.world.addr(place),
        );
        let (later, first) = idle.split_at(draw.below(idle.len() as u64) as usize);
        first.iter().chain(later).find_map(|client| {
            let op = question(&self.world.next_turn(*client, draw.again(1)), node)?;
            let after = Duration::ZERO;
            Some((*client, Ask { node, op, after }))
        })
    }
}
