//! Cuts and heals links, individually or as a partition.
//!
//! Partitions can overlap, so each link counts its cuts, and only works again when all of them have
//! healed. A link is a pair of node indices: the sender and the receiver.

use crate::check::{Checker, Event};
use crate::key::{Draw, FaultKey, FaultKind};
use crate::trace::Kind;
use crate::world::World;
use crate::world::queue::Scheduled;
use crate::world::stream;
use node::Node;

/// How a random partition separates its two sides.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Shape {
    /// In both directions.
    Symmetric,
    /// In one direction.
    OneWay,
    /// In both directions, but one node reaches both sides.
    Bridged,
}

const SHAPES: [Shape; 3] = [Shape::Symmetric, Shape::OneWay, Shape::Bridged];

impl<N: Node, C: Checker<N>> World<N, C> {
    /// Splits the nodes into two random sides, and returns the links to cut.
    pub(super) fn draw_partition(&self, draw: Draw) -> Vec<(u16, u16)> {
        let nodes = self.core.hosts.len() as u16;
        if nodes < 2 {
            return Vec::new();
        }

        let shape_draw = draw.again(stream::fault::PARTITION_SHAPE);
        let shape = SHAPES[shape_draw.below(SHAPES.len() as u64) as usize];
        let bridge = draw
            .again(stream::fault::PARTITION_BRIDGE)
            .below(u64::from(nodes)) as u16;

        let sides_draw = draw.again(stream::fault::PARTITION_SIDES);
        let mut sides: Vec<bool> = (0..nodes)
            .map(|i| sides_draw.again(i.into()).bits() & 1 == 1)
            .collect();
        // If all nodes ended up on one side, move one across.
        let lone_node = draw
            .again(stream::fault::PARTITION_LONE_NODE)
            .below(u64::from(nodes)) as usize;
        if sides.iter().all(|side| *side == sides[0]) {
            sides[lone_node] = !sides[lone_node];
        }

        let mut links = Vec::new();
        for a in 0..nodes {
            for b in 0..nodes {
                let from_side = sides[usize::from(a)];
                let to_side = sides[usize::from(b)];
                let crosses = from_side != to_side && (shape != Shape::OneWay || from_side);
                let is_bridge_link =
                    shape == Shape::Bridged && nodes > 2 && (a == bridge || b == bridge);
                if crosses && !is_bridge_link && self.may_cut((a, b)) {
                    links.push((a, b));
                }
            }
        }
        links
    }

    pub(super) fn may_cut(&self, (from, to): (u16, u16)) -> bool {
        self.core.net.may_strike(FaultKind::Partition, from, to)
    }

    /// Records in the trace that the latest fault created the latest partition. `extra_keys` are
    /// that fault's other keys, if it has several.
    pub(super) fn trace_partition(&mut self, extra_keys: &[FaultKey]) {
        let net = &mut self.core.net;
        if let Some(recorder) = &mut net.recorder {
            let index = self.core.chaos.partitions.len() - 1;
            let id = |node: u16| net.addrs[usize::from(node)].0;
            let links = self.core.chaos.partitions[index]
                .iter()
                .map(|(from, to)| (id(*from), id(*to)))
                .collect();
            recorder.lines.record_partition(index, links, extra_keys);
        }
    }

    /// Cuts `links` for `duration` microseconds. Returns false if there are none.
    pub(super) fn partition_for(&mut self, links: Vec<(u16, u16)>, duration: u64) -> bool {
        if links.is_empty() {
            return false;
        }
        let index = self.partition(links);
        let at = self.core.net.now + duration;
        self.core.net.queue.push(at, Scheduled::Heal(index as u32));
        true
    }

    /// Cuts these links, and returns the partition's index.
    pub(super) fn partition(&mut self, links: Vec<(u16, u16)>) -> usize {
        for (from, to) in &links {
            self.cut_link(*from, *to);
        }
        self.core.chaos.partitions.push(links);
        self.core.chaos.partitions.len() - 1
    }

    pub(super) fn heal_partition(&mut self, index: usize) {
        let now = self.now();
        if let Some(recorder) = self.recorder() {
            recorder.lines.record_heal(index, now);
        }
        for (from, to) in std::mem::take(&mut self.core.chaos.partitions[index]) {
            self.heal_link(from, to);
        }
    }

    pub(crate) fn cut_link(&mut self, from: u16, to: u16) {
        self.core.net.link(from, to).cuts += 1;
        if self.core.net.link(from, to).cuts == 1 {
            self.show_link_change(Kind::Part, from, to);
        }
    }

    pub(crate) fn heal_link(&mut self, from: u16, to: u16) {
        let cuts = &mut self.core.net.link(from, to).cuts;
        if *cuts > 0 {
            *cuts -= 1;
            if *cuts == 0 {
                self.show_link_change(Kind::Heal, from, to);
            }
        }
    }

    pub(super) fn show_link_change(&mut self, kind: Kind, from: u16, to: u16) {
        let sender = self.addr(from.into());
        let receiver = self.addr(to.into());
        let now = self.core.net.now;
        if let Some(recorder) = self.recorder() {
            recorder.lines.record_link(kind, now, sender, receiver);
        }
        self.after(from.into(), Event::Network);
    }
}
