//! The dependency graph of a history, and the search for its cycles.
//!
//! The edges of a cycle determine which anomaly it is. Only write-write edges make G0, and a
//! write-read edge makes it G1c. With one read-write edge it's G-single, and with more it's
//! G2-item.

use super::{Anomaly, Name, Txn};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::Debug;

/// Why a transaction A has to come before a transaction B.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Edge {
    /// Write-write: B overwrote A's version.
    Ww,
    /// Write-read: B read A's version.
    Wr,
    /// Read-write, or an anti-dependency: B overwrote the version that A read.
    Rw,
    /// Real time: A ended before B started.
    Rt,
}

const WW: u8 = 1 << Edge::Ww as u8;
const WR: u8 = 1 << Edge::Wr as u8;
const RW: u8 = 1 << Edge::Rw as u8;
const RT: u8 = 1 << Edge::Rt as u8;

/// Returns the dependencies that a cycle of this kind may use.
fn allowed_edges(kind: Name) -> u8 {
    match kind {
        Name::G0 => WW,
        Name::G1c => WW | WR,
        _ => WW | WR | RW,
    }
}

#[derive(Clone)]
pub(super) struct Graph {
    committed: Vec<bool>,
    /// For each transaction, those that depend on it, each with a bit mask of [`Edge`]s.
    successors: Vec<BTreeMap<usize, u8>>,
}

impl Graph {
    /// Creates a graph without edges. Only the transactions marked in `committed` can get any.
    pub(super) fn new(committed: Vec<bool>) -> Self {
        let successors = vec![BTreeMap::new(); committed.len()];
        Graph {
            committed,
            successors,
        }
    }

    pub(super) fn committed(&self) -> &[bool] {
        &self.committed
    }

    pub(super) fn add(&mut self, from: usize, to: usize, edge: Edge) {
        if from != to && self.committed[from] && self.committed[to] {
            *self.successors[from].entry(to).or_default() |= 1 << edge as u8;
        }
    }

    /// Adds an edge from each transaction to those that started after it ended. Transitive edges
    /// are omitted, because there would be quadratically many.
    pub(super) fn with_real_time<K, V>(mut self, txns: &[Txn<K, V>]) -> Self {
        // Starts sort before ends, so transactions that touch count as overlapping.
        let mut events: Vec<(u64, bool, usize)> = Vec::new();
        for (i, txn) in txns.iter().enumerate().filter(|(i, _)| self.committed[*i]) {
            events.push((txn.begun, false, i));
            if let Some(end) = txn.ended {
                events.push((end, true, i));
            }
        }
        events.sort_unstable();

        // The finished transactions that no other finished transaction has an edge from.
        let mut latest: Vec<usize> = Vec::new();
        let mut predecessors: Vec<Vec<usize>> = vec![Vec::new(); txns.len()];
        for (_, is_end, i) in events {
            if is_end {
                latest.retain(|earlier| !predecessors[i].contains(earlier));
                latest.push(i);
            } else {
                for &earlier in &latest {
                    self.add(earlier, i, Edge::Rt);
                }
                predecessors[i] = latest.clone();
            }
        }
        self
    }

    /// Reports one cycle for each strongly connected component: the shortest one of the most basic
    /// kind. Any level that forbids a later kind forbids that one too. With `real_time`, only
    /// cycles that have a real-time edge count.
    pub(super) fn anomalies<K: Debug, V: Debug>(
        &self,
        txns: &[Txn<K, V>],
        real_time: bool,
        found: &mut Vec<Anomaly>,
    ) {
        let rt_mask = if real_time { RT } else { 0 };
        for component in self.components(WW | WR | RW | rt_mask, |_| true) {
            let within: BTreeSet<usize> = component.into_iter().collect();
            for kind in [Name::G0, Name::G1c, Name::GSingle, Name::G2Item] {
                let mask = allowed_edges(kind) | rt_mask;
                let is_match = |walk: &Walk| walk.has_rt == real_time && walk.has_edges_of(kind);
                if let Some(steps) = self.shortest_cycle(&within, mask, is_match) {
                    found.push(anomaly(kind, real_time, &steps, txns));
                    break;
                }
            }
        }
    }

    fn edges(&self, from: usize, mask: u8) -> impl Iterator<Item = (usize, Edge)> {
        self.successors[from]
            .iter()
            .flat_map(move |(&to, &reasons)| {
                [Edge::Ww, Edge::Wr, Edge::Rw, Edge::Rt]
                    .into_iter()
                    .filter(move |edge| reasons & mask & (1 << *edge as u8) != 0)
                    .map(move |edge| (to, edge))
            })
    }

    /// Returns the strongly connected components with more than one member (Kosaraju's algorithm,
    /// without recursion).
    fn components(&self, mask: u8, within: impl Fn(usize) -> bool) -> Vec<Vec<usize>> {
        let n = self.successors.len();
        let next = |from: usize| -> Vec<usize> {
            self.edges(from, mask)
                .map(|(to, _)| to)
                .filter(|to| within(*to))
                .collect()
        };

        let mut predecessors = vec![Vec::new(); n];
        for from in (0..n).filter(|i| within(*i)) {
            for to in next(from) {
                predecessors[to].push(from);
            }
        }

        let mut finished = Vec::new();
        let mut seen = vec![false; n];
        for root in (0..n).filter(|i| within(*i)) {
            if !std::mem::replace(&mut seen[root], true) {
                depth_first(root, &next, &mut seen, &mut finished);
            }
        }

        let mut seen = vec![false; n];
        let mut components = Vec::new();
        for &root in finished.iter().rev() {
            if !std::mem::replace(&mut seen[root], true) {
                let mut component = Vec::new();
                depth_first(
                    root,
                    &|i| predecessors[i].clone(),
                    &mut seen,
                    &mut component,
                );
                if component.len() > 1 {
                    components.push(component);
                }
            }
        }
        components
    }

    /// Returns the shortest closed walk that only uses the edges in `mask` and satisfies
    /// `is_match`. Each step is a transaction and its outgoing edge.
    fn shortest_cycle(
        &self,
        within: &BTreeSet<usize>,
        mask: u8,
        is_match: impl Fn(&Walk) -> bool,
    ) -> Option<Vec<(usize, Edge)>> {
        let mut best: Option<Vec<(usize, Edge)>> = None;
        let components = self.components(mask, |i| within.contains(&i));
        let starts: BTreeSet<usize> = components.into_iter().flatten().collect();
        for start in starts {
            let max_len = best.as_ref().map_or(usize::MAX, |cycle| cycle.len() - 1);
            let found = self.shortest_cycle_through(start, within, mask, max_len, &is_match);
            best = found.or(best);
        }
        best
    }

    /// Searches breadth first for a walk from `start` back to itself, of at most `max_len` steps.
    fn shortest_cycle_through(
        &self,
        start: usize,
        within: &BTreeSet<usize>,
        mask: u8,
        max_len: usize,
        is_match: impl Fn(&Walk) -> bool,
    ) -> Option<Vec<(usize, Edge)>> {
        let first = Walk {
            at: start,
            rw_count: 0,
            has_wr: false,
            has_rt: false,
        };
        let mut parents: BTreeMap<Walk, (Walk, Edge)> = BTreeMap::new();
        let mut queue = VecDeque::from([(first, 0)]);

        while let Some((walk, len)) = queue.pop_front() {
            if len == max_len {
                return None;
            }
            for (to, edge) in self.edges(walk.at, mask) {
                if !within.contains(&to) {
                    continue;
                }
                let mut next = walk.step(edge);
                next.at = to;
                if to == start && is_match(&next) {
                    let mut steps = vec![(walk.at, edge)];
                    let mut at = walk;
                    while let Some((from, edge)) = parents.get(&at) {
                        steps.push((from.at, *edge));
                        at = *from;
                    }
                    steps.reverse();
                    return Some(steps);
                }
                if next != first && !parents.contains_key(&next) {
                    parents.insert(next, (walk, edge));
                    queue.push_back((next, len + 1));
                }
            }
        }
        None
    }
}

/// A state of the search: the current transaction, and the kinds of edges that led to it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Walk {
    at: usize,
    /// The number of anti-dependencies; 2 means 2 or more.
    rw_count: u8,
    has_wr: bool,
    has_rt: bool,
}

impl Walk {
    /// Returns whether the walk has the edges that define a cycle of this kind.
    fn has_edges_of(&self, kind: Name) -> bool {
        match kind {
            Name::G0 => true,
            Name::G1c => self.has_wr,
            Name::GSingle => self.rw_count == 1,
            _ => self.rw_count >= 2,
        }
    }

    fn step(mut self, edge: Edge) -> Self {
        match edge {
            Edge::Ww => {}
            Edge::Wr => self.has_wr = true,
            Edge::Rw => self.rw_count = (self.rw_count + 1).min(2),
            Edge::Rt => self.has_rt = true,
        }
        self
    }
}

/// Appends `root` and the unseen transactions that it can reach to `finished`, in postorder.
fn depth_first(
    root: usize,
    next: &impl Fn(usize) -> Vec<usize>,
    seen: &mut [bool],
    finished: &mut Vec<usize>,
) {
    let mut stack = vec![(root, next(root))];
    while let Some((at, unvisited)) = stack.last_mut() {
        match unvisited.pop() {
            Some(to) if !std::mem::replace(&mut seen[to], true) => stack.push((to, next(to))),
            Some(_) => {}
            None => {
                finished.push(*at);
                stack.pop();
            }
        }
    }
}

fn anomaly<K: Debug, V: Debug>(
    name: Name,
    real_time: bool,
    steps: &[(usize, Edge)],
    txns: &[Txn<K, V>],
) -> Anomaly {
    let mut text = String::new();
    for (txn, edge) in steps {
        let edge = match edge {
            Edge::Ww => "is overwritten by",
            Edge::Wr => "is read by",
            Edge::Rw => "did not see",
            Edge::Rt => "had ended before",
        };
        text.push_str(&format!("T{txn} {edge} "));
    }
    text.push_str(&format!("T{}", steps[0].0));
    for (txn, _) in steps {
        text.push_str(&format!("; T{txn} = {:?}", txns[*txn].mops));
    }

    Anomaly {
        name,
        real_time,
        txns: steps.iter().map(|(txn, _)| *txn).collect(),
        text,
    }
}
