//! Terms, indexes, entries and memberships: the parts of a log. Provided.

use crate::kv_op::Write;
use node::Addr;
use serde::de::{Error, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeSet;
use std::fmt;
use std::ops::{Add, Sub};
use std::sync::Arc;

// Your own code may use this crate. Without this line, cargo would call it unused.
use postcard as _;

/// A term, Raft's logical clock (§5.1). Term 0 is the time before the first election.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
pub struct Term(pub u64);

impl Term {
    /// The term after this one.
    pub fn next(self) -> Term {
        Term(self.0 + 1)
    }
}
impl fmt::Debug for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "t{}", self.0)
    }
}
impl fmt::Display for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A position in the log. The first entry has index 1; 0 is the position before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
pub struct Index(pub u64);

impl Index {
    /// The index after this one.
    pub fn next(self) -> Index {
        Index(self.0 + 1)
    }
    /// The index before this one; 0 stays 0.
    pub fn prev(self) -> Index {
        Index(self.0.saturating_sub(1))
    }
}
impl Add<u64> for Index {
    type Output = Index;
    fn add(self, n: u64) -> Index {
        Index(self.0 + n)
    }
}
/// The number of entries after `before`, up to and including this index. It's 0 if this index
/// doesn't come after `before`.
impl Sub for Index {
    type Output = u64;
    fn sub(self, before: Index) -> u64 {
        self.0.saturating_sub(before.0)
    }
}
impl fmt::Debug for Index {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{}", self.0)
    }
}
impl fmt::Display for Index {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The bytes of a command. Raft does not interpret them. Copies share the same memory.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Command(Arc<[u8]>);

impl Command {
    /// The bytes.
    pub fn bytes(&self) -> &[u8] {
        &self.0
    }
}
impl From<Vec<u8>> for Command {
    fn from(bytes: Vec<u8>) -> Self {
        Command(bytes.into())
    }
}
impl From<&str> for Command {
    fn from(text: &str) -> Self {
        Command(text.as_bytes().into())
    }
}
/// For traces and messages. Shows a key-value write in readable form, other text as it is, and any
/// other bytes in hexadecimal. Long commands are cut short.
impl fmt::Debug for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const SHOWN: usize = 24;
        let shown = &self.0[..self.0.len().min(SHOWN)];
        if shown.iter().all(|b| b.is_ascii_graphic() || *b == b' ') {
            shown
                .iter()
                .try_for_each(|b| write!(f, "{}", char::from(*b)))?;
        } else if let Ok(write) = node::encoding::decode::<Write>(&self.0) {
            return fmt::Display::fmt(&write, f);
        } else {
            shown.iter().try_for_each(|b| write!(f, "{b:02x}"))?;
        }
        f.write_str(if self.0.len() > SHOWN { "…" } else { "" })
    }
}
impl Serialize for Command {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_bytes(&self.0)
    }
}
impl<'de> Deserialize<'de> for Command {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        struct Bytes;
        impl Visitor<'_> for Bytes {
            type Value = Command;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("the bytes of a command")
            }
            fn visit_bytes<E: Error>(self, bytes: &[u8]) -> Result<Command, E> {
                Ok(Command(bytes.into()))
            }
        }
        from.deserialize_bytes(Bytes)
    }
}

/// The content of an entry.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Payload {
    /// Nothing. A new leader appends an empty entry so that it soon has an entry from its own term
    /// to commit (§8).
    Empty,
    /// A command for the state machine.
    Command(Command),
    /// The members of the cluster from this entry on (thesis §4.1). A membership takes effect when
    /// it is appended, not when it is committed.
    Config(Membership),
}

impl fmt::Debug for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Payload::Empty => f.write_str("no-op"),
            Payload::Command(command) => command.fmt(f),
            Payload::Config(membership) => membership.fmt(f),
        }
    }
}

/// An entry of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Entry {
    /// The term of the leader that created the entry.
    pub term: Term,
    /// The content.
    pub payload: Payload,
}

impl fmt::Debug for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} at {:?}", self.payload, self.term)
    }
}

/// The members of a cluster.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize)]
pub struct Membership {
    /// The servers that vote, and whose copies count toward committing an entry.
    pub voters: BTreeSet<Addr>,
    /// The servers that receive the log, but don't vote or count toward a majority (thesis §4.2.1).
    pub learners: BTreeSet<Addr>,
    /// The servers that have left. Their addresses are never reused, because a server that comes
    /// back under an old address may have forgotten its promises.
    pub removed: BTreeSet<Addr>,
}

impl Membership {
    /// A cluster of these voters.
    pub fn of(voters: impl IntoIterator<Item = Addr>) -> Self {
        Membership {
            voters: voters.into_iter().collect(),
            ..Membership::default()
        }
    }
    /// All voters and learners.
    pub fn servers(&self) -> impl Iterator<Item = Addr> + '_ {
        self.voters.iter().chain(&self.learners).copied()
    }
    /// Whether `server` is a voter or a learner.
    pub fn has(&self, server: Addr) -> bool {
        self.voters.contains(&server) || self.learners.contains(&server)
    }
    /// Whether `yes` is true for more than half of all voters: a majority, or quorum.
    pub fn is_quorum(&self, yes: impl Fn(Addr) -> bool) -> bool {
        self.voters.iter().filter(|v| yes(**v)).count() * 2 > self.voters.len()
    }
    /// The largest value that a majority of the voters has reached, where `reached` gives one
    /// voter's value. For example, if three voters are at 7, 5 and 2, the result is 5. If there are
    /// no voters, it's the default value.
    pub fn reached_by_quorum<T: Ord + Default>(&self, reached: impl Fn(Addr) -> T) -> T {
        let mut all: Vec<T> = self.voters.iter().map(|v| reached(*v)).collect();
        all.sort_unstable_by(|a, b| b.cmp(a));
        all.into_iter()
            .nth(self.voters.len() / 2)
            .unwrap_or_default()
    }
}

impl fmt::Debug for Membership {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("servers")?;
        self.voters.iter().try_for_each(|v| write!(f, " {v}"))?;
        self.learners.iter().try_for_each(|l| write!(f, " ({l})"))
    }
}
