//! The replicated state machine.
//!
//! Every member applies the same commands in the same order, and has to end up with the same
//! [`Store`]. Nothing here can use a clock, randomness, or a map whose order varies between
//! processes. State that's local to a member, such as waiting clients and lease deadlines, is in
//! `member.rs`.
//!
//! | file in `store/` | contents |
//! |---|---|
//! | `mvcc.rs` | the keys and their history |
//! | `range.rs` | reads |
//! | `txn.rs` | writes, transactions, and their validation |
//! | `lease.rs` | leases and their keys |
//! | `alarm.rs` | alarms, and the commands that they block |
//! | `sessions.rs` | detecting duplicate commands |
//! | `image.rs` | the format of Raft's snapshots |
//! | `backup.rs` | backups, in etcd's database format |

mod alarm;
mod backup;
mod image;
mod lease;
mod mvcc;
mod range;
mod sessions;
mod txn;

pub use backup::BrokenBackup;
pub use image::BrokenImage;
pub use lease::{MAX_TTL, MIN_TTL};
pub use txn::{MAX_TXN_OPS, check_key, check_put, check_txn};

use super::api::{
    Alarm, Deleted, Event, KeyRange, KeyValue, LeaseId, Member, MemberId, Range, Ranged, Revision,
    TxnDone,
};
use super::command::{Command, Envelope};
use super::error::EtcdError;
use lease::Leases;
use mvcc::Mvcc;
use sessions::Sessions;
use std::collections::{BTreeMap, BTreeSet};

/// The result of a successful [`Command`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Done {
    /// The key's previous state, if the put asked for it.
    Put(Option<KeyValue>),
    /// The keys that were deleted.
    DeleteRange(Deleted),
    /// The result of a transaction.
    Txn(TxnDone),
    /// The new lease's TTL, in seconds.
    Granted(i64),
    /// The alarm that was raised or cleared, or `None` if there wasn't one to clear.
    Alarm(Option<Alarm>),
    /// The ID that [`Command::NameMember`] assigned.
    Named(MemberId),
    /// The command has no result.
    Empty,
}

/// The state that all members share.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Store {
    mvcc: Mvcc,
    leases: Leases,
    sessions: Sessions,
    members: BTreeMap<MemberId, Member>,
    /// The highest ID that a member has ever had, so that a removed member's ID is never reused.
    last_member: MemberId,
    cluster: u64,
    alarms: BTreeSet<Alarm>,
}

impl Default for Store {
    fn default() -> Self {
        Store::new()
    }
}

impl Store {
    /// Creates an empty store at revision 1.
    pub fn new() -> Self {
        Store {
            mvcc: Mvcc::new(),
            leases: Leases::default(),
            sessions: Sessions::default(),
            members: BTreeMap::new(),
            last_member: 0,
            cluster: 0,
            alarms: BTreeSet::new(),
        }
    }

    /// Applies an envelope's commands, skipping duplicates and those that their sender gave up on.
    /// Calls `on_result` with each applied command's sequence number, its result, and the store's
    /// revision after it.
    pub fn apply(
        &mut self,
        envelope: Envelope,
        mut on_result: impl FnMut(u64, Result<Done, EtcdError>, Revision),
    ) {
        // After a restore, the number from the backup is provisional, and the first leader's
        // replaces it.
        if let Some((_, Command::Found(number))) = envelope.commands.first()
            && self.is_restored()
            && !self.is_founded()
        {
            self.cluster = *number;
        }

        self.sessions.open(&envelope);
        let sender = Envelope {
            commands: Vec::new(),
            ..envelope
        };
        for (sequence, command) in envelope.commands {
            if self.sessions.admit(&sender, sequence) {
                let result = self.run(command);
                on_result(sequence, result, self.mvcc.revision);
            }
        }
    }

    /// Runs one command, without checking for duplicates. A command that fails doesn't change
    /// anything.
    pub fn run(&mut self, command: Command) -> Result<Done, EtcdError> {
        self.check_alarms(&command)?;
        let result = match command {
            Command::Put(put) => self.put(put).map(Done::Put),
            Command::DeleteRange(delete) => Ok(Done::DeleteRange(self.delete_range(&delete))),
            Command::Txn(txn) => self.txn(&txn).map(Done::Txn),
            Command::Compact(at) => self.compact(at).map(|()| Done::Empty),
            Command::LeaseGrant { id, ttl } => self.leases.grant(id, ttl).map(Done::Granted),
            Command::LeaseRevoke(id) => self.revoke(id).map(|()| Done::Empty),
            Command::SetMember(member) => {
                self.last_member = self.last_member.max(member.id);
                self.members.insert(member.id, member);
                Ok(Done::Empty)
            }
            Command::NameMember { above, peer_urls } => {
                Ok(Done::Named(self.name_member(above, peer_urls)))
            }
            Command::ForgetMember(id) => {
                self.members.remove(&id);
                Ok(Done::Empty)
            }
            Command::Found(cluster) => {
                if self.cluster == 0 {
                    self.cluster = cluster;
                }
                Ok(Done::Empty)
            }
            Command::RaiseAlarm(alarm) => {
                self.alarms.insert(alarm);
                Ok(Done::Alarm(Some(alarm)))
            }
            Command::EndAlarm(alarm) => Ok(Done::Alarm(self.alarms.take(&alarm))),
        };

        self.mvcc.commit();
        result
    }

    fn compact(&mut self, at: Revision) -> Result<(), EtcdError> {
        if at > self.mvcc.revision {
            return Err(EtcdError::FutureRevision);
        }
        if at <= self.mvcc.compacted {
            return Err(EtcdError::Compacted);
        }
        self.mvcc.compact(at);
        Ok(())
    }

    fn revoke(&mut self, id: LeaseId) -> Result<(), EtcdError> {
        for key in self.leases.revoke(id)? {
            self.delete(&key);
        }
        Ok(())
    }

    fn name_member(&mut self, above: MemberId, peer_urls: Vec<String>) -> MemberId {
        let id = self.last_member.max(above) + 1;
        self.last_member = id;
        let member = Member {
            id,
            peer_urls,
            ..Member::default()
        };
        self.members.insert(id, member);
        id
    }

    /// Reads keys. It's up to the caller to make sure that this store is recent enough.
    pub fn range(&self, range: &Range) -> Result<Ranged, EtcdError> {
        self.mvcc.query(range)
    }

    /// Returns the revision of the last change.
    pub fn revision(&self) -> Revision {
        self.mvcc.revision
    }

    /// Returns the revision of the last compaction. Reads below it are rejected.
    pub fn compacted(&self) -> Revision {
        self.mvcc.compacted
    }

    /// Returns roughly how many bytes of memory the keys and their history take.
    pub fn size(&self) -> u64 {
        self.mvcc.size()
    }

    /// Returns the number of keys, including deleted ones that haven't been compacted.
    pub fn keys(&self) -> u64 {
        self.mvcc.keys()
    }

    /// Returns the changes to `keys` from revision `from` on, and the revision to continue from.
    /// Stops after `limit` revisions that have a matching change.
    pub fn events(
        &self,
        keys: &KeyRange,
        from: Revision,
        limit: usize,
        prev_kv: bool,
    ) -> (Vec<Event>, Revision) {
        self.mvcc.events(keys, from, limit, prev_kv)
    }

    /// Returns a checksum of the history up to revision `at`, where 0 means the latest, and the
    /// revision that was used.
    pub fn hash(&self, at: Revision) -> Result<(u32, Revision), EtcdError> {
        self.mvcc.check_revision(at)?;
        let at = if at > 0 { at } else { self.mvcc.revision };
        Ok((self.mvcc.hash(at), at))
    }

    /// Returns a lease's full TTL in seconds, and its keys.
    pub fn lease(&self, id: LeaseId) -> Option<(i64, Vec<Vec<u8>>)> {
        let lease = self.leases.get(id)?;
        let keys = lease.keys.iter().map(|key| key.to_vec()).collect();
        Some((lease.ttl, keys))
    }

    /// Returns a lease's full TTL in seconds.
    pub fn lease_ttl(&self, id: LeaseId) -> Option<i64> {
        self.leases.get(id).map(|lease| lease.ttl)
    }

    /// Iterates over the leases, with their full TTLs in seconds.
    pub fn leases(&self) -> impl Iterator<Item = (LeaseId, i64)> {
        self.leases.iter().map(|(id, lease)| (id, lease.ttl))
    }

    /// Returns a member's name and addresses. Only Raft knows whether it votes.
    pub fn member(&self, id: MemberId) -> Option<&Member> {
        self.members.get(&id)
    }

    /// Iterates over the members whose addresses are recorded.
    pub fn members(&self) -> impl Iterator<Item = &Member> {
        self.members.values()
    }

    /// Returns the cluster's number, or 0 if it doesn't have one yet.
    pub fn cluster(&self) -> u64 {
        self.cluster
    }

    /// Returns true if the cluster's number is final. After a restore, the first command completes
    /// it.
    pub fn is_founded(&self) -> bool {
        self.cluster != 0 && !self.sessions.members.is_empty()
    }

    /// Returns true if a member's command has been applied, or never will be.
    pub fn is_done(&self, origin: MemberId, boot: u64, sequence: u64) -> bool {
        self.sessions.is_done(origin, boot, sequence)
    }
}
