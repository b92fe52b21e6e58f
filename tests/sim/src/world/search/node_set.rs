//! A small set of nodes that's `Copy`, so that plans can be plain data.

/// A bit set of node indices.
#[derive(Clone, Copy, Default)]
pub(super) struct NodeSet(u64);

impl NodeSet {
    pub(super) const CAPACITY: usize = u64::BITS as usize;
    pub(super) const EMPTY: NodeSet = NodeSet(0);

    /// Returns the nodes `0..count`. `count` has to be between 1 and [`NodeSet::CAPACITY`].
    pub(super) fn all(count: usize) -> NodeSet {
        NodeSet(u64::MAX >> (NodeSet::CAPACITY - count))
    }

    pub(super) fn single(node: usize) -> NodeSet {
        NodeSet(1 << node)
    }

    /// Encodes a set of at most one node for use in a key: 0 if it's empty, and otherwise the
    /// node's index plus 1.
    pub(super) fn code(self) -> u32 {
        self.0.bit_width()
    }

    pub(super) fn from_code(code: u32) -> NodeSet {
        let bit = code.checked_sub(1).and_then(|node| 1_u64.checked_shl(node));
        NodeSet(bit.unwrap_or(0))
    }

    pub(super) fn contains(self, node: usize) -> bool {
        self.0 & (1 << node) != 0
    }

    pub(super) fn len(self) -> usize {
        self.0.count_ones() as usize
    }

    pub(super) fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Iterates over the nodes in ascending order.
    pub(super) fn iter(self) -> impl Iterator<Item = usize> {
        let end = self.0.bit_width() as usize;
        (0..end).filter(move |node| self.contains(*node))
    }

    pub(super) fn union(self, other: NodeSet) -> NodeSet {
        NodeSet(self.0 | other.0)
    }

    pub(super) fn difference(self, other: NodeSet) -> NodeSet {
        NodeSet(self.0 & !other.0)
    }
}
