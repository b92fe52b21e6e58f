//! The store's leases, and the keys that are attached to them.
//!
//! Architecture invariant: there's no clock here. The leader decides when a lease has expired, and
//! proposes its revocation like any other command, so every member deletes its keys at the same
//! revision.

use super::super::api::{Bytes, LeaseId};
use super::super::error::EtcdError;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum TTL, in seconds.
pub const MAX_TTL: i64 = 9_000_000_000;
/// The minimum TTL, in seconds. With less, an election alone could expire a lease that's being
/// renewed.
pub const MIN_TTL: i64 = 2;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Lease {
    /// How many seconds the lease lasts after it's granted or renewed.
    pub ttl: i64,
    pub keys: BTreeSet<Bytes>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Leases {
    table: BTreeMap<LeaseId, Lease>,
}

impl Leases {
    /// Creates a lease, and returns its TTL after raising it to at least [`MIN_TTL`].
    pub fn grant(&mut self, id: LeaseId, ttl: i64) -> Result<i64, EtcdError> {
        if id == 0 {
            return Err(EtcdError::LeaseNotFound);
        }
        if ttl > MAX_TTL {
            return Err(EtcdError::LeaseTtlTooLarge);
        }
        if self.contains(id) {
            return Err(EtcdError::LeaseExists);
        }

        let ttl = ttl.max(MIN_TTL);
        let lease = Lease {
            ttl,
            keys: BTreeSet::new(),
        };
        self.table.insert(id, lease);
        Ok(ttl)
    }

    /// Removes a lease and returns its keys, which the caller has to delete.
    pub fn revoke(&mut self, id: LeaseId) -> Result<BTreeSet<Bytes>, EtcdError> {
        let lease = self.table.remove(&id).ok_or(EtcdError::LeaseNotFound)?;
        Ok(lease.keys)
    }

    pub fn contains(&self, id: LeaseId) -> bool {
        self.table.contains_key(&id)
    }

    pub fn get(&self, id: LeaseId) -> Option<&Lease> {
        self.table.get(&id)
    }

    pub fn iter(&self) -> impl Iterator<Item = (LeaseId, &Lease)> {
        self.table.iter().map(|(id, lease)| (*id, lease))
    }

    /// Adds `key` to a lease. Does nothing if there's no such lease, as with ID 0.
    pub fn attach(&mut self, id: LeaseId, key: &[u8]) {
        if let Some(lease) = self.table.get_mut(&id) {
            lease.keys.insert(key.into());
        }
    }

    pub fn detach(&mut self, id: LeaseId, key: &[u8]) {
        if let Some(lease) = self.table.get_mut(&id) {
            lease.keys.remove(key);
        }
    }

    /// Adds a lease from a snapshot or a backup, without validating it.
    pub fn restore(&mut self, id: LeaseId, ttl: i64) {
        self.table.entry(id).or_default().ttl = ttl;
    }
}
