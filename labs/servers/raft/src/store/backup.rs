//! Converts a [`Store`] to and from etcd's database format. `etcdctl snapshot save` downloads such
//! a backup, and `restore.rs` starts a new cluster from one, even if a real etcd made it.
//!
//! The file is a bbolt database, and a restore reads three of its buckets:
//!
//! | bucket | key | value |
//! |---|---|---|
//! | `key` | a revision, so the rows are in the order of the changes | one version of one key |
//! | `lease` | a lease ID | the ID and the TTL |
//! | `meta` | a name | for example, the revision of the last compaction |

use super::super::api::{Bytes, MemberId, Revision};
use super::super::bolt::{Broken, Reader, Writer};
use super::super::config::VERSION;
use super::super::pb::{etcdserverpb as pb, mvccpb};
use super::mvcc::Version;
use super::{MAX_TTL, MIN_TTL, Store};
use prost::Message;
use std::collections::BTreeMap;
use std::fmt;

/// The error for a file that isn't a valid backup.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BrokenBackup(String);

impl fmt::Display for BrokenBackup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for BrokenBackup {}

impl From<Broken> for BrokenBackup {
    fn from(err: Broken) -> Self {
        BrokenBackup(err.to_string())
    }
}

fn broken<T>(err: impl Into<String>) -> Result<T, BrokenBackup> {
    Err(BrokenBackup(err.into()))
}

/// The buckets that etcd has, and that we leave empty.
const EMPTY_BUCKETS: [&str; 5] = [
    "auth",
    "authRoles",
    "authUsers",
    "members",
    "members_removed",
];

/// The length of the output of [`encode_revision`].
const REVISION_LEN: usize = 17;
/// Where the second number starts in that output.
const SUB_OFFSET: usize = 9;
/// Follows the revision in a row's key if that version is a deletion.
const TOMBSTONE: u8 = b't';
/// The `meta` key for the last compaction that finished.
const FINISHED_COMPACTION: &str = "finishedCompactRev";
/// The `meta` key for the last compaction that started. Only etcd writes it.
const SCHEDULED_COMPACTION: &str = "scheduledCompactRev";

/// Set in a cluster's number if, and only if, the cluster was restored from a backup.
const RESTORED_BIT: u64 = 1 << 63;
/// The bits of a cluster's number that identify the backup.
const BACKUP_MASK: u64 = u64::MAX << 32;

/// A row of the bucket `lease`.
#[derive(Clone, PartialEq, Message)]
struct LeaseRow {
    #[prost(int64, tag = "1")]
    id: i64,
    #[prost(int64, tag = "2")]
    ttl: i64,
}

impl Store {
    /// Encodes the store as a database file. The members are left out, because a restored cluster
    /// gets new ones.
    pub fn to_backup(&self) -> Vec<u8> {
        let mut versions: Vec<(&Bytes, &Version)> = self.mvcc.versions().collect();
        versions.sort_unstable_by_key(|(_, version)| (version.revision, version.sub));

        let mut alarms: Vec<Vec<u8>> = self
            .alarms
            .iter()
            .map(|alarm| pb::AlarmMember::from(*alarm).encode_to_vec())
            .collect();
        alarms.sort();

        let mut leases: Vec<_> = self
            .leases
            .iter()
            .map(|(id, lease)| {
                let row = LeaseRow { id, ttl: lease.ttl };
                (id.to_be_bytes(), row.encode_to_vec())
            })
            .collect();
        // As bytes, negative IDs sort after the positive ones.
        leases.sort();

        let mut meta = vec![("consistent_index", 0u64.to_be_bytes().to_vec())];
        if self.mvcc.compacted > 0 {
            meta.push((FINISHED_COMPACTION, encode_revision(self.mvcc.compacted, 0)));
        }

        let mut file = Writer::new();
        file.bucket("alarm", alarms.into_iter().map(|alarm| (alarm, [])));
        for name in EMPTY_BUCKETS {
            file.bucket(name, std::iter::empty::<(Vec<u8>, Vec<u8>)>());
        }
        file.bucket("cluster", [("clusterVersion", VERSION)]);
        file.bucket(
            "key",
            versions
                .into_iter()
                .map(|(key, version)| encode_version(key, version)),
        );
        file.bucket("lease", leases);
        file.bucket("meta", meta);
        file.finish()
    }

    /// Reads the keys, their history and the leases from a database file.
    pub fn from_backup(file: &[u8]) -> Result<Store, BrokenBackup> {
        let file = Reader::open(file)?;
        let mut store = Store::new();
        for (_, row) in file.bucket("lease")? {
            let Ok(LeaseRow { id, ttl }) = LeaseRow::decode(row) else {
                return broken("a lease in it does not decode");
            };
            store.leases.restore(id, ttl.clamp(MIN_TTL, MAX_TTL));
        }

        let mut compacted = 0;
        let mut scheduled = 0;
        for (name, value) in file.bucket("meta")? {
            if name == FINISHED_COMPACTION.as_bytes() {
                (compacted, _) = decode_revision(value)?;
            } else if name == SCHEDULED_COMPACTION.as_bytes() {
                (scheduled, _) = decode_revision(value)?;
            }
        }
        store.mvcc.compacted = compacted;
        store.mvcc.revision = compacted.max(1);

        let mut keys: BTreeMap<Vec<u8>, Vec<Version>> = BTreeMap::new();
        let mut previous = (0, 0);
        for (row_key, row) in file.bucket("key")? {
            let (key, version) = decode_version(row_key, row)?;
            let position = (version.revision, version.sub);
            if position <= previous {
                return broken("its revisions are not in order");
            }
            previous = position;
            store.mvcc.revision = store.mvcc.revision.max(version.revision);
            keys.entry(key).or_default().push(version);
        }
        for (key, versions) in keys {
            store.restore_key(&key, versions);
        }

        // Finish a compaction that was still running when the backup was taken.
        if scheduled > compacted && scheduled <= store.mvcc.revision {
            store.mvcc.compact(scheduled);
        }
        Ok(store)
    }

    /// Inserts a key's versions, which come oldest first, and attaches the key to its lease.
    fn restore_key(&mut self, key: &[u8], mut versions: Vec<Version>) {
        if let Some(last) = versions.last_mut().filter(|last| last.value.is_some()) {
            // A lease that was being revoked may have been deleted before its keys.
            if !self.leases.contains(last.lease) {
                last.lease = 0;
            }
            self.leases.attach(last.lease, key);
        }
        for version in versions {
            self.mvcc.insert(key, version);
        }
    }

    /// Prepares the store for a new cluster, keeping only the keys and the leases.
    pub fn begin_cluster(&mut self, number: u64, last_member: MemberId) {
        let old = std::mem::take(self);
        *self = Store {
            mvcc: old.mvcc,
            leases: old.leases,
            cluster: number | RESTORED_BIT,
            last_member,
            ..Store::new()
        };
    }

    /// Returns true if the cluster started from a backup.
    pub fn is_restored(&self) -> bool {
        self.cluster & RESTORED_BIT != 0
    }

    /// Returns the upper half of the cluster's number, which identifies the backup that it started
    /// from. It's 0 without a backup.
    pub fn backup(&self) -> u64 {
        self.cluster & BACKUP_MASK
    }

    /// Returns false if this store started from a backup, and the cluster with this number didn't
    /// start from the same one.
    pub fn fits_backup(&self, cluster: u64) -> bool {
        !self.is_restored() || self.has_backup_of(cluster)
    }

    /// Returns true if this store and the cluster with this number started from the same backup, or
    /// both without one.
    pub fn has_backup_of(&self, cluster: u64) -> bool {
        self.backup() == cluster & BACKUP_MASK
    }
}

/// Encodes a revision and a position within it as two big-endian 64-bit numbers, separated by `_`.
fn encode_revision(revision: Revision, sub: u32) -> Vec<u8> {
    let sub = u64::from(sub).to_be_bytes();
    [&revision.to_be_bytes()[..], b"_", &sub].concat()
}

fn decode_revision(encoded: &[u8]) -> Result<(Revision, u32), BrokenBackup> {
    let i64_at = |offset: usize| {
        let bytes = encoded.get(offset..).and_then(|rest| rest.first_chunk());
        bytes.map(|bytes| i64::from_be_bytes(*bytes))
    };
    let sub = i64_at(SUB_OFFSET).and_then(|sub| u32::try_from(sub).ok());
    match (i64_at(0), sub) {
        (Some(revision @ 1..), Some(sub)) => Ok((revision, sub)),
        _ => broken("a revision in it is invalid"),
    }
}

/// Returns the key and the value of a row in the `key` bucket.
fn encode_version(key: &Bytes, version: &Version) -> (Vec<u8>, Vec<u8>) {
    let mut row_key = encode_revision(version.revision, version.sub);
    let mut row = mvccpb::KeyValue {
        key: key.to_vec(),
        ..mvccpb::KeyValue::default()
    };
    match &version.value {
        None => row_key.push(TOMBSTONE),
        Some(value) => {
            row.create_revision = version.create;
            row.mod_revision = version.revision;
            row.version = version.version;
            row.value = value.to_vec();
            row.lease = version.lease;
        }
    }
    (row_key, row.encode_to_vec())
}

/// Decodes a row of the `key` bucket into the client's key and one of its versions.
fn decode_version(row_key: &[u8], row: &[u8]) -> Result<(Vec<u8>, Version), BrokenBackup> {
    let (revision, sub) = decode_revision(row_key)?;
    let Ok(row) = mvccpb::KeyValue::decode(row) else {
        return broken("a key in it does not decode");
    };
    if row.key.is_empty() {
        return broken("a key in it is empty");
    }

    let deleted = row_key.get(REVISION_LEN) == Some(&TOMBSTONE);
    let version = Version {
        revision,
        sub,
        create: row.create_revision,
        version: row.version,
        lease: row.lease,
        value: (!deleted).then(|| row.value.into()),
    };
    Ok((row.key, version))
}
