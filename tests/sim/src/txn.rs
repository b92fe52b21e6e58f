//! Checks the isolation of transactions that read lists and append to them.
//!
//! Every write appends a unique value, so a read shows which transactions wrote before it, and in
//! what order. From that order of versions, we derive the dependencies between transactions. A
//! cycle of dependencies is an anomaly. The anomalies and their names are from Adya (1999), and
//! using lists to find them is from Kingsbury and Alvaro's Elle (2020).
//!
//! As long as a history includes every transaction that's known to have committed, it's
//! serializable exactly if it has no anomalies. A weaker [`Level`] allows some of them. Start with
//! [`check`].

mod cycle;
mod versions;

use std::fmt::{self, Debug};

/// A *micro-operation*: one read or append within a transaction.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Mop<K, V> {
    /// Appends a value to a key's list. No other append in the history may have the same key and
    /// value.
    Append(K, V),
    /// Reads a key, with this result. A missing key reads as an empty list.
    Read(K, Vec<V>),
}

/// How a transaction ended, as far as its client knows.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum End {
    /// The client received a commit.
    Committed,
    /// The client received an abort. No other transaction may ever see this transaction's writes.
    Aborted,
    /// The client got no response. The transaction counts as committed if a
    /// [committed](End::Committed) one saw any of its writes.
    Unknown,
}

/// One transaction.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Txn<K, V> {
    /// Its operations, in order.
    pub mops: Vec<Mop<K, V>>,
    /// How it ended.
    pub end: End,
    /// When it started, in any unit that orders the history's events, such as
    /// [`crate::history::Instant::place`].
    pub begun: u64,
    /// When its response arrived, if it did.
    pub ended: Option<u64>,
}

/// The kinds of anomalies, starting with those that even the weakest level forbids.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Name {
    /// No order of versions explains the reads of a key. They contradict each other, contain a
    /// value twice, or contain a value that nobody wrote.
    Incompatible,
    /// A transaction doesn't see its own writes, or sees a key change between two reads without
    /// writing it.
    Internal,
    /// Write cycle: two transactions overwrite each other.
    G0,
    /// Aborted read: a transaction saw a value that an aborted transaction wrote.
    G1a,
    /// Intermediate read: a transaction saw a version that its writer later overwrote.
    G1b,
    /// Circular information flow: a cycle in which each transaction saw or overwrote the previous
    /// one's writes.
    G1c,
    /// A cycle with one anti-dependency, such as a lost update or read skew.
    GSingle,
    /// A cycle with several anti-dependencies on items, such as write skew.
    G2Item,
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Name::Incompatible => "incompatible order",
            Name::Internal => "internal inconsistency",
            Name::G0 => "G0 (write cycle)",
            Name::G1a => "G1a (aborted read)",
            Name::G1b => "G1b (intermediate read)",
            Name::G1c => "G1c (circular information flow)",
            Name::GSingle => "G-single (read skew or lost update)",
            Name::G2Item => "G2-item (write skew)",
        })
    }
}

/// An isolation level. Each one also forbids what the previous ones do.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Level {
    /// Forbids G0 (Adya's PL-1), along with [`Name::Incompatible`] and [`Name::Internal`].
    ReadUncommitted,
    /// Forbids G1a, G1b and G1c (PL-2).
    ReadCommitted,
    /// Forbids G-single, but allows write skew (G2-item). That's the part of snapshot isolation
    /// that *can be checked from dependencies alone*.
    Snapshot,
    /// Forbids all of these anomalies (PL-2.99).
    Serializable,
    /// Serializable, in an order that agrees with real time.
    StrictSerializable,
}

impl Level {
    /// Returns whether this level rules out the anomaly `name`.
    pub fn forbids(self, name: Name) -> bool {
        match name {
            Name::Incompatible | Name::Internal | Name::G0 => true,
            Name::G1a | Name::G1b | Name::G1c => self >= Level::ReadCommitted,
            Name::GSingle => self >= Level::Snapshot,
            Name::G2Item => self >= Level::Serializable,
        }
    }
}

/// One anomaly of a history.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Anomaly {
    /// The kind of anomaly.
    pub name: Name,
    /// Whether the cycle depends on one transaction ending before another started.
    pub real_time: bool,
    /// The indices of the transactions involved. For a cycle, they're in the cycle's order.
    pub txns: Vec<usize>,
    /// A description of what happened.
    pub text: String,
}

impl fmt::Display for Anomaly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let real_time = if self.real_time {
            " against real time"
        } else {
            ""
        };
        write!(f, "{}{real_time}: {}", self.name, self.text)
    }
}

/// Fails with the first anomaly that `level` forbids. Real time only matters for
/// [`Level::StrictSerializable`].
pub fn check<K: Ord + Clone + Debug, V: Ord + Clone + Debug>(
    txns: &[Txn<K, V>],
    level: Level,
) -> Result<(), Anomaly> {
    let found = anomalies(txns, level == Level::StrictSerializable);
    match found
        .into_iter()
        .find(|anomaly| level.forbids(anomaly.name))
    {
        Some(anomaly) => Err(anomaly),
        None => Ok(()),
    }
}

/// Returns the anomalies in individual reads, plus a shortest cycle from each strongly connected
/// component of the dependency graph.
pub fn anomalies<K: Ord + Clone + Debug, V: Ord + Clone + Debug>(
    txns: &[Txn<K, V>],
    real_time: bool,
) -> Vec<Anomaly> {
    let mut found = Vec::new();
    let graph = versions::Versions::infer(txns, &mut found).into_graph(txns, &mut found);
    graph.anomalies(txns, false, &mut found);
    if real_time {
        graph.with_real_time(txns).anomalies(txns, true, &mut found);
    }
    sorted(found)
}

fn sorted(mut found: Vec<Anomaly>) -> Vec<Anomaly> {
    found.sort_by_key(|anomaly| (anomaly.real_time, anomaly.name));
    found
}

#[cfg(test)]
mod tests;
