//! etcd's data model as plain Rust types, shared by the services, the node and the store.
//! `convert.rs` maps them to and from the protobuf messages.
//!
//! The serializable types are stored in the log and in snapshots, so the order of their fields and
//! variants is part of the file format.

use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A key or a value, shared between the store and the responses without copying.
pub type Bytes = Arc<[u8]>;
/// The store's logical clock. It advances by one with each command that changes any keys.
pub type Revision = i64;
/// A lease's ID. 0 means no lease.
pub type LeaseId = i64;
/// A member's ID, which is also its ID in Raft.
pub type MemberId = u64;

/// A set of keys, encoded as in etcd's API.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct KeyRange {
    /// The first key.
    pub key: Vec<u8>,
    /// The exclusive upper bound. Two values are special: empty selects only `key`, and a single
    /// zero byte selects every key from `key` on.
    pub end: Vec<u8>,
}

impl KeyRange {
    /// Selects a single key.
    pub fn one(key: impl Into<Vec<u8>>) -> Self {
        KeyRange {
            key: key.into(),
            end: Vec::new(),
        }
    }

    /// Selects the keys that start with `prefix`.
    pub fn prefix(prefix: impl Into<Vec<u8>>) -> Self {
        let key = prefix.into();
        // Increment the last byte that can be incremented: the prefix `ab` ends at `ac`.
        let mut end = key.clone();
        while let Some(last) = end.pop() {
            if last < 0xff {
                end.push(last + 1);
                return KeyRange { key, end };
            }
        }
        KeyRange { key, end: vec![0] }
    }

    /// Selects every key.
    pub fn all() -> Self {
        KeyRange {
            key: vec![0],
            end: vec![0],
        }
    }

    /// Returns true if this selects a single key.
    pub fn is_one(&self) -> bool {
        self.end.is_empty()
    }

    /// Returns true if there's no upper bound.
    pub fn is_open(&self) -> bool {
        self.end == [0]
    }

    /// Returns true if the range ends at or before its start.
    pub fn is_empty(&self) -> bool {
        !self.is_one() && !self.is_open() && self.end <= self.key
    }

    /// Returns true if `key` is in the range.
    pub fn contains(&self, key: &[u8]) -> bool {
        if self.is_one() {
            return key == self.key;
        }
        key >= self.key.as_slice() && (self.is_open() || key < self.end.as_slice())
    }
}

/// A key's state at some revision.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct KeyValue {
    /// The key.
    pub key: Bytes,
    /// The revision that created the key.
    pub create_revision: Revision,
    /// The revision that last modified the key.
    pub mod_revision: Revision,
    /// The number of puts since the key was created, counting the first one.
    pub version: i64,
    /// Its value.
    pub value: Bytes,
    /// The lease that the key is attached to, or 0.
    pub lease: LeaseId,
}

/// A change to one key, as a watch reports it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Event {
    /// True for a deletion, in which case `kv` only has the key and the revision.
    pub deleted: bool,
    /// The key after the change.
    pub kv: KeyValue,
    /// The key before the change, if the watch asked for it, it existed, and it hasn't been
    /// compacted.
    pub prev_kv: Option<KeyValue>,
}

/// The order of the keys in a response.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize,
)]
pub enum SortOrder {
    /// Unspecified, which is treated as ascending.
    #[default]
    None,
    /// Smallest first.
    Ascend,
    /// Largest first.
    Descend,
}

/// The property to sort by.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize,
)]
pub enum SortTarget {
    /// The key.
    #[default]
    Key,
    /// Its version.
    Version,
    /// The revision that created it.
    Create,
    /// The revision that last modified it.
    Mod,
    /// Its value.
    Value,
}

/// A request to read keys. The four bounds on revisions are inclusive, and 0 means no bound.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Range {
    /// The keys to read.
    pub keys: KeyRange,
    /// The maximum number of keys to return, or 0 for no limit.
    pub limit: i64,
    /// The revision to read at. 0 or less means the latest.
    pub revision: Revision,
    /// The order of the results.
    pub sort_order: SortOrder,
    /// The property to sort by.
    pub sort_target: SortTarget,
    /// Whether the member may respond from its own store, which may be stale.
    pub serializable: bool,
    /// Whether to leave out the values.
    pub keys_only: bool,
    /// Whether to return only the number of keys.
    pub count_only: bool,
    /// Skips keys that were last modified before this revision.
    pub min_mod_revision: Revision,
    /// Skips keys that were last modified after this revision.
    pub max_mod_revision: Revision,
    /// Skips keys that were created before this revision.
    pub min_create_revision: Revision,
    /// Skips keys that were created after this revision.
    pub max_create_revision: Revision,
}

/// A request to set a key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Put {
    /// The key.
    pub key: Vec<u8>,
    /// Its new value.
    pub value: Vec<u8>,
    /// The lease to attach the key to, or 0.
    pub lease: LeaseId,
    /// Whether to return the key's previous state.
    pub prev_kv: bool,
    /// Whether to keep the key's current value.
    pub ignore_value: bool,
    /// Whether to keep the key's current lease.
    pub ignore_lease: bool,
}

/// A request to delete keys.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct DeleteRange {
    /// The keys to delete.
    pub keys: KeyRange,
    /// Whether to return the deleted keys with their values.
    pub prev_kv: bool,
}

/// The operator of a [`Compare`]. The key's property is on the left.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Comparison {
    /// `==`
    Equal,
    /// `>`
    Greater,
    /// `<`
    Less,
    /// `!=`
    NotEqual,
}

/// The property that a [`Compare`] tests, with the value to compare it to. For a missing key, the
/// numbers are 0.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Target {
    /// The key's version.
    Version(i64),
    /// The revision that created the key.
    Create(Revision),
    /// The revision that last modified the key.
    Mod(Revision),
    /// The key's value. Every comparison fails if the key doesn't exist.
    Value(Vec<u8>),
    /// The key's lease.
    Lease(LeaseId),
}

/// A condition of a transaction.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Compare {
    /// The keys to test. The condition has to hold for all of them.
    pub keys: KeyRange,
    /// The operator.
    pub comparison: Comparison,
    /// The property, and the value to compare it to.
    pub target: Target,
}

/// One operation of a transaction.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum TxnOp {
    /// Reads keys.
    Range(Range),
    /// Sets a key.
    Put(Put),
    /// Deletes keys.
    DeleteRange(DeleteRange),
    /// Runs a nested transaction.
    Txn(Txn),
}

/// A transaction, which atomically tests its conditions and runs one of two branches.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Txn {
    /// The conditions.
    pub compare: Vec<Compare>,
    /// The operations to run if all the conditions hold.
    pub success: Vec<TxnOp>,
    /// The operations to run otherwise.
    pub failure: Vec<TxnOp>,
}

impl Txn {
    /// Returns true if both branches only have [`TxnOp::Range`] operations.
    pub fn is_read_only(&self) -> bool {
        let mut ops = self.success.iter().chain(&self.failure);
        ops.all(|op| matches!(op, TxnOp::Range(_)))
    }

    /// Returns true if either branch has a put, even in a nested transaction.
    pub fn may_put(&self) -> bool {
        let mut ops = self.success.iter().chain(&self.failure);
        ops.any(|op| match op {
            TxnOp::Put(_) => true,
            TxnOp::Txn(inner) => inner.may_put(),
            TxnOp::Range(_) | TxnOp::DeleteRange(_) => false,
        })
    }

    /// Returns true if the transaction is read-only, and all its reads allow stale data.
    pub fn is_serializable(&self) -> bool {
        let mut ops = self.success.iter().chain(&self.failure);
        ops.all(|op| matches!(op, TxnOp::Range(range) if range.serializable))
    }
}

/// The result of a [`Range`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Ranged {
    /// The matching keys.
    pub kvs: Vec<KeyValue>,
    /// True if the limit cut off some keys.
    pub more: bool,
    /// The number of keys in the range, ignoring the limit and the bounds on revisions.
    pub count: i64,
}

/// The result of a [`TxnOp`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum TxnAnswer {
    /// The keys that were read.
    Range(Ranged),
    /// The key's previous state, if the put asked for it.
    Put(Option<KeyValue>),
    /// The keys that were deleted.
    DeleteRange(Deleted),
    /// The result of a nested transaction.
    Txn(TxnDone),
}

/// The result of a [`DeleteRange`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Deleted {
    /// The number of deleted keys.
    pub count: i64,
    /// The deleted keys, if the request asked for them.
    pub prev_kvs: Vec<KeyValue>,
}

/// The result of a [`Txn`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct TxnDone {
    /// Whether the conditions held.
    pub succeeded: bool,
    /// The store's revision after each operation, parallel to `answers`.
    pub revisions: Vec<Revision>,
    /// The results of the operations in the branch that ran.
    pub answers: Vec<TxnAnswer>,
}

/// A problem that makes the cluster reject some writes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum AlarmKind {
    /// A member's store is over its quota. Puts and new leases are rejected.
    NoSpace,
    /// A member's data differs from the others'. All writes to keys and leases are rejected.
    Corrupt,
}

/// An alarm, which stays active until an operator clears it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Alarm {
    /// The problem.
    pub kind: AlarmKind,
    /// The member that has the problem.
    pub member: MemberId,
}

/// A member of the cluster.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Member {
    /// Its ID in Raft.
    pub id: MemberId,
    /// Its name, which is empty until it has started.
    pub name: String,
    /// Where other members reach it.
    pub peer_urls: Vec<String>,
    /// Where clients reach it. This is empty until it has started.
    pub client_urls: Vec<String>,
    /// Whether it receives the log without voting. We fill this in from Raft, and ignore the value
    /// in the store.
    pub is_learner: bool,
}
