//! [`Rng`]: a sequence of random choices that all follow from one draw.

use super::node_set::NodeSet;
use crate::key::Draw;
use crate::world::stream;

/// Each call advances the sequence. So a call that is added, removed or moved changes all later choices, and with them the meaning
/// of stored seeds. That holds even for a call whose result is not used.
pub(super) struct Rng(Draw);

impl Rng {
    pub(super) fn new(draw: Draw) -> Rng {
        Rng(draw)
    }

    pub(super) fn draw(&mut self) -> Draw {
        self.0 = self.0.again(stream::rng::STATE);
        self.0.again(stream::rng::OUTPUT)
    }

    /// A number below `bound`; 0 if `bound` is 0.
    pub(super) fn below(&mut self, bound: usize) -> usize {
        self.draw().below(bound as u64) as usize
    }

    /// A number from 1 to `max`; 1 if `max` is 0.
    pub(super) fn one_to(&mut self, max: usize) -> u32 {
        1 + self.below(max) as u32
    }

    pub(super) fn chance(&mut self, probability: f64) -> bool {
        self.draw().chance(probability)
    }

    /// Each entry is equally likely, so a value that is listed twice is twice as likely.
    pub(super) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    /// Each entry is a value and its weight.
    pub(super) fn weighted<T: Copy>(&mut self, choices: &[(T, usize)]) -> T {
        let total = choices.iter().map(|(_, weight)| weight).sum();
        let mut remaining = self.below(total);
        for &(value, weight) in choices {
            if remaining < weight {
                return value;
            }
            remaining -= weight;
        }
        unreachable!("the number is below the sum of the weights")
    }

    /// `size` of these nodes, or all if they are fewer.
    pub(super) fn subset(&mut self, mut nodes: NodeSet, size: usize) -> NodeSet {
        while nodes.len() > size {
            let position = self.below(nodes.len());
            let removed = nodes.iter().nth(position).expect("it is below the length");
            nodes = nodes.difference(NodeSet::single(removed));
        }
        nodes
    }
}
