//! Infers each key's order of versions from the reads, and builds the dependency graph from it.
//!
//! For example, if someone reads `[1, 2]`, the writer of 1 comes before the writer of 2, and so
//! does anyone who read just `[1]`. Along the way, we report the anomalies that don't need a cycle.

use super::cycle::{Edge, Graph};
use super::{Anomaly, End, Mop, Name, Txn};
use crate::small::{Map, Set};
use std::fmt::Debug;

/// Who appended a value, and whether it was that transaction's last append to the key.
#[derive(Clone, Copy)]
struct Writer {
    txn: usize,
    last: bool,
}

pub(super) struct Versions<K, V> {
    writers: Map<(K, V), Writer>,
    /// For each key, the longest consistent list that a committed transaction read, without its own
    /// appends.
    order: Map<K, Vec<V>>,
    /// Whether each transaction counts as committed. One with an unknown end does if a read saw its
    /// writes.
    committed: Vec<bool>,
}

impl<K: Ord + Clone + Debug, V: Ord + Clone + Debug> Versions<K, V> {
    /// Finds each value's writer and each key's order, and adds any inconsistent reads to `found`.
    pub(super) fn infer(txns: &[Txn<K, V>], found: &mut Vec<Anomaly>) -> Self {
        let mut writers = Map::new();
        for (i, txn) in txns.iter().enumerate() {
            let mut appended_keys = Set::new();
            for mop in txn.mops.iter().rev() {
                if let Mop::Append(key, value) = mop {
                    let last = appended_keys.insert(key);
                    let writer = Writer { txn: i, last };
                    let before = writers.insert((key.clone(), value.clone()), writer);
                    assert!(
                        before.is_none(),
                        "{value:?} is appended to {key:?} twice: the checker needs a workload \
                         that uses a unique value for every append"
                    );
                }
            }
        }

        let mut versions = Versions {
            writers,
            order: Map::new(),
            committed: txns.iter().map(|txn| txn.end == End::Committed).collect(),
        };
        for (i, txn) in txns.iter().enumerate() {
            if txn.end == End::Committed {
                versions.add_txn(i, txn, found);
            }
        }
        versions
    }

    /// Checks that transaction `i` is consistent with itself, and adds what it read from others to
    /// the order.
    fn add_txn(&mut self, i: usize, txn: &Txn<K, V>, found: &mut Vec<Anomaly>) {
        // Once it has read a key, it has to see that list plus its own appends. Before that, we
        // only know that the list has to end with its own appends.
        let mut seen: Map<&K, Vec<V>> = Map::new();
        let mut own_appends: Map<&K, Vec<V>> = Map::new();
        for mop in &txn.mops {
            let (key, list) = match mop {
                Mop::Append(key, value) => {
                    match seen.get_mut(&key) {
                        Some(list) => list.push(value.clone()),
                        None => own_appends.entry(key).or_default().push(value.clone()),
                    }
                    continue;
                }
                Mop::Read(key, list) => (key, list),
            };

            let is_consistent = match seen.get(key) {
                Some(expected) => expected == list,
                None => own_appends.get(key).is_none_or(|tail| list.ends_with(tail)),
            };
            if !is_consistent {
                let text = format!(
                    "T{i} read {list:?} at {key:?}, which is not what it had read and written \
                     there before"
                );
                found.push(anomaly(Name::Internal, vec![i], text));
                return;
            }

            if !seen.contains_key(&key) {
                let tail = own_appends.get(key).map_or(0, Vec::len);
                self.add_read(i, key, &list[..list.len() - tail], found);
                seen.insert(key, list.clone());
            }
        }
    }

    /// Adds a transaction's first read of a key. `list` doesn't include its own appends.
    fn add_read(&mut self, i: usize, key: &K, list: &[V], found: &mut Vec<Anomaly>) {
        for value in list {
            let Some(writer) = self.writers.get(&(key.clone(), value.clone())) else {
                let text = format!("T{i} read {value:?} at {key:?}, which nobody appended");
                found.push(anomaly(Name::Incompatible, vec![i], text));
                continue;
            };
            self.committed[writer.txn] = true;
        }

        let distinct: Set<_> = list.iter().collect();
        if distinct.len() < list.len() {
            let text = format!("T{i} read {list:?} at {key:?}: a value appears twice");
            found.push(anomaly(Name::Incompatible, vec![i], text));
            return;
        }

        let longest = self.order.entry(key.clone()).or_default();
        let (short, long) = if longest.len() < list.len() {
            (&longest[..], list)
        } else {
            (list, &longest[..])
        };
        if !long.starts_with(short) {
            let text = format!("T{i} read {list:?} at {key:?}, another transaction {longest:?}");
            found.push(anomaly(Name::Incompatible, vec![i], text));
        } else if longest.len() < list.len() {
            *longest = list.to_vec();
        }
    }

    /// Builds the dependency graph, and adds any aborted and intermediate reads to `found`.
    pub(super) fn into_graph(mut self, txns: &[Txn<K, V>], found: &mut Vec<Anomaly>) -> Graph {
        for (i, txn) in txns.iter().enumerate() {
            if txn.end == End::Aborted {
                self.committed[i] = false;
            }
        }

        let mut graph = Graph::new(self.committed.clone());
        let unseen = self.unseen();
        self.add_write_edges(&unseen, &mut graph);
        for (i, txn) in txns.iter().enumerate() {
            if txn.end == End::Committed {
                self.add_read_edges(i, txn, &unseen, &mut graph, found);
            }
        }
        graph
    }

    /// Returns, for each key, the committed transactions with an append that nobody read. Those
    /// appends come after all the ones that were read.
    fn unseen(&self) -> Map<&K, Set<usize>> {
        let seen: Set<(&K, &V)> = self
            .order
            .iter()
            .flat_map(|(key, list)| list.iter().map(move |value| (key, value)))
            .collect();

        let mut unseen: Map<&K, Set<usize>> = Map::new();
        for ((key, value), writer) in &self.writers {
            if self.committed[writer.txn] && !seen.contains(&(key, value)) {
                unseen.entry(key).or_default().insert(writer.txn);
            }
        }
        unseen
    }

    fn writer(&self, key: &K, value: &V) -> Option<Writer> {
        self.writers.get(&(key.clone(), value.clone())).copied()
    }

    fn add_write_edges(&self, unseen: &Map<&K, Set<usize>>, graph: &mut Graph) {
        for (key, list) in &self.order {
            let writers: Vec<usize> = list
                .iter()
                .filter_map(|value| self.writer(key, value))
                .map(|writer| writer.txn)
                .collect();
            for &[earlier, later] in writers.array_windows() {
                graph.add(earlier, later, Edge::Ww);
            }
            for &later in unseen.get(key).into_iter().flatten() {
                if let Some(&last) = writers.last() {
                    graph.add(last, later, Edge::Ww);
                }
            }
        }
    }

    /// Orders transaction `i` after the writer of each version that it read, and before the writer
    /// of the next version.
    fn add_read_edges(
        &self,
        i: usize,
        txn: &Txn<K, V>,
        unseen: &Map<&K, Set<usize>>,
        graph: &mut Graph,
        found: &mut Vec<Anomaly>,
    ) {
        let mut read_keys = Set::new();
        let mut appended = Map::<&K, usize>::new();
        for mop in &txn.mops {
            let (key, list) = match mop {
                Mop::Append(key, _) => {
                    *appended.entry(key).or_default() += 1;
                    continue;
                }
                Mop::Read(key, list) => (key, list),
            };
            if !read_keys.insert(key) {
                continue;
            }

            let own_len = appended.get(key).copied().unwrap_or(0).min(list.len());
            let list = &list[..list.len() - own_len];
            self.report_aborted_reads(i, key, list, graph.committed(), found);
            if let Some(writer) = list.last().and_then(|value| self.writer(key, value)) {
                graph.add(writer.txn, i, Edge::Wr);
                if !writer.last && writer.txn != i {
                    let text = format!(
                        "T{i} read {list:?} at {key:?}, where T{} went on to append more",
                        writer.txn
                    );
                    found.push(anomaly(Name::G1b, vec![i, writer.txn], text));
                }
            }

            let order = self.order.get(key).map_or(&[][..], Vec::as_slice);
            match order.get(list.len()) {
                Some(next) => {
                    if let Some(writer) = self.writer(key, next) {
                        graph.add(i, writer.txn, Edge::Rw);
                    }
                }
                None => {
                    for &later in unseen.get(key).into_iter().flatten() {
                        graph.add(i, later, Edge::Rw);
                    }
                }
            }
        }
    }

    fn report_aborted_reads(
        &self,
        i: usize,
        key: &K,
        list: &[V],
        committed: &[bool],
        found: &mut Vec<Anomaly>,
    ) {
        for value in list {
            if let Some(writer) = self.writer(key, value)
                && !committed[writer.txn]
            {
                let text = format!(
                    "T{i} read {value:?} at {key:?}, which the aborted T{} had appended",
                    writer.txn
                );
                found.push(anomaly(Name::G1a, vec![i, writer.txn], text));
            }
        }
    }
}

fn anomaly(name: Name, txns: Vec<usize>, text: String) -> Anomaly {
    Anomaly {
        name,
        real_time: false,
        txns,
        text,
    }
}
