//! A sequential random generator for the planner, seeded from a single [`Draw`].

use super::node_set::NodeSet;
use crate::key::Draw;
use crate::world::stream;

/// A generator that advances on every call, even if the result isn't used. Adding, removing or
/// moving a call changes all later results, and with them the meaning of stored seeds.
pub(super) struct Rng(Draw);

impl Rng {
    pub(super) fn new(draw: Draw) -> Rng {
        Rng(draw)
    }

    pub(super) fn draw(&mut self) -> Draw {
        self.0 = self.0.again(stream::rng::STATE);
        self.0.again(stream::rng::OUTPUT)
    }

    /// Returns a number below `bound`, or 0 if `bound` is 0.
    pub(super) fn below(&mut self, bound: usize) -> usize {
        self.draw().below(bound as u64) as usize
    }

    /// Returns a number in `1..=max`, or 1 if `max` is 0.
    pub(super) fn one_to(&mut self, max: usize) -> u32 {
        1 + self.below(max) as u32
    }

    pub(super) fn chance(&mut self, probability: f64) -> bool {
        self.draw().chance(probability)
    }

    /// Picks an entry uniformly, so a value that's listed twice is twice as likely.
    pub(super) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    /// Picks a value from a list of (value, weight) pairs.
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

    /// Picks `size` of `nodes`, or all of them if there aren't that many.
    pub(super) fn subset(&mut self, mut nodes: NodeSet, size: usize) -> NodeSet {
        while nodes.len() > size {
            let position = self.below(nodes.len());
            let removed = nodes.iter().nth(position).expect("it is below the length");
            nodes = nodes.difference(NodeSet::single(removed));
        }
        nodes
    }
}
