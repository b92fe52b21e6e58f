//! Runs puts, deletes and transactions, each of which either succeeds completely or changes
//! nothing.
//!
//! There are two rounds of validation. The free `check_*` functions only look at the request, so a
//! member calls them before it logs anything. The checks that depend on the store's contents run
//! when the command is applied.

use super::super::api::{
    Compare, Comparison, DeleteRange, Deleted, KeyRange, KeyValue, Put, Target, Txn, TxnAnswer,
    TxnDone, TxnOp,
};
use super::super::error::EtcdError;
use super::Store;
use std::cmp::Ordering;

impl Store {
    pub(super) fn put(&mut self, put: Put) -> Result<Option<KeyValue>, EtcdError> {
        self.check_put_applies(&put)?;
        Ok(self.apply_put(put))
    }

    fn check_put_applies(&self, put: &Put) -> Result<(), EtcdError> {
        if put.lease != 0 && !self.leases.contains(put.lease) {
            return Err(EtcdError::LeaseNotFound);
        }
        if (put.ignore_value || put.ignore_lease) && self.mvcc.get(&put.key).is_none() {
            return Err(EtcdError::KeyNotFound);
        }
        Ok(())
    }

    /// Runs a put that passed [`Store::check_put_applies`]. In a transaction, an earlier operation
    /// may have deleted the key since that check, and then there's no value or lease to keep.
    fn apply_put(&mut self, put: Put) -> Option<KeyValue> {
        let needs_previous = put.prev_kv || put.ignore_value || put.ignore_lease;
        let previous = needs_previous.then(|| self.mvcc.get(&put.key)).flatten();
        let mut value = put.value.into();
        let mut lease = put.lease;
        if let Some(previous) = &previous {
            if put.ignore_value {
                value = previous.value.clone();
            }
            if put.ignore_lease {
                lease = previous.lease;
            }
        }

        let old_lease = self.mvcc.put(&put.key, value, lease);
        if old_lease != lease {
            self.leases.detach(old_lease, &put.key);
            self.leases.attach(lease, &put.key);
        }
        previous.filter(|_| put.prev_kv)
    }

    pub(super) fn delete_range(&mut self, delete: &DeleteRange) -> Deleted {
        let revision = self.mvcc.read_revision();
        let mut deleted = Deleted::default();
        let found: Vec<_> = self.mvcc.range(&delete.keys, revision).collect();
        let keys: Vec<_> = found.iter().map(|found| found.key.clone()).collect();
        if delete.prev_kv {
            deleted.prev_kvs = found.into_iter().map(|found| found.key_value()).collect();
        }

        deleted.count = keys.len() as i64;
        for key in keys {
            self.delete(&key);
        }
        deleted
    }

    pub(super) fn delete(&mut self, key: &[u8]) {
        if let Some(lease) = self.mvcc.delete(key) {
            self.leases.detach(lease, key);
        }
    }

    /// Runs a transaction. All branches are chosen and all operations are checked before the first
    /// one runs, so a failed transaction doesn't change anything.
    pub(super) fn txn(&mut self, txn: &Txn) -> Result<TxnDone, EtcdError> {
        let plan = self.plan(txn);
        self.check_ops(&plan)?;
        Ok(self.execute(&plan))
    }

    /// Runs a transaction for which [`Txn::is_read_only`] is true.
    pub fn read_only_txn(&self, txn: &Txn) -> Result<TxnDone, EtcdError> {
        let plan = self.plan(txn);
        self.check_ops(&plan)?;
        let mut done = TxnDone {
            succeeded: plan.succeeded,
            ..TxnDone::default()
        };
        for step in &plan.steps {
            if let Step::Op(TxnOp::Range(range)) = step {
                done.answers.push(TxnAnswer::Range(self.mvcc.query(range)?));
                done.revisions.push(self.mvcc.revision);
            }
        }
        Ok(done)
    }

    fn plan<'t>(&self, txn: &'t Txn) -> Plan<'t> {
        let succeeded = txn.compare.iter().all(|compare| self.evaluate(compare));
        let ops = if succeeded {
            &txn.success
        } else {
            &txn.failure
        };
        let step = |op: &'t TxnOp| match op {
            TxnOp::Txn(inner) => Step::Txn(self.plan(inner)),
            op => Step::Op(op),
        };
        Plan {
            succeeded,
            steps: ops.iter().map(step).collect(),
        }
    }

    fn check_ops(&self, plan: &Plan<'_>) -> Result<(), EtcdError> {
        plan.steps.iter().try_for_each(|step| match step {
            Step::Op(TxnOp::Range(range)) => self.mvcc.check_revision(range.revision),
            Step::Op(TxnOp::Put(put)) => self.check_put_applies(put),
            Step::Op(_) => Ok(()),
            Step::Txn(inner) => self.check_ops(inner),
        })
    }

    fn execute(&mut self, plan: &Plan<'_>) -> TxnDone {
        let mut done = TxnDone {
            succeeded: plan.succeeded,
            ..TxnDone::default()
        };
        for step in &plan.steps {
            let answer = match step {
                // This can't fail, because `check_ops` has checked the revision.
                Step::Op(TxnOp::Range(range)) => {
                    TxnAnswer::Range(self.mvcc.query(range).unwrap_or_default())
                }
                Step::Op(TxnOp::Put(put)) => TxnAnswer::Put(self.apply_put(put.clone())),
                Step::Op(TxnOp::DeleteRange(delete)) => {
                    TxnAnswer::DeleteRange(self.delete_range(delete))
                }
                // `plan` has turned these into `Step::Txn`.
                Step::Op(TxnOp::Txn(_)) => continue,
                Step::Txn(inner) => TxnAnswer::Txn(self.execute(inner)),
            };
            done.answers.push(answer);
            done.revisions.push(self.mvcc.read_revision());
        }
        done
    }

    /// Returns true if the condition holds for every key in its range. If there are none, it's
    /// tested against zeros, except that a comparison of values always fails, because a missing
    /// value isn't an empty one.
    fn evaluate(&self, compare: &Compare) -> bool {
        let revision = self.mvcc.read_revision();
        let mut found_any = false;
        for found in self.mvcc.range(&compare.keys, revision) {
            found_any = true;
            if !evaluate_for_key(compare, &found.key_value()) {
                return false;
            }
        }

        let applies_to_missing_key = !matches!(compare.target, Target::Value(_));
        found_any || (applies_to_missing_key && evaluate_for_key(compare, &KeyValue::default()))
    }
}

/// The operations that a transaction will run, after its conditions have been evaluated.
struct Plan<'t> {
    succeeded: bool,
    steps: Vec<Step<'t>>,
}

enum Step<'t> {
    Op(&'t TxnOp),
    Txn(Plan<'t>),
}

fn evaluate_for_key(compare: &Compare, kv: &KeyValue) -> bool {
    let order = match &compare.target {
        Target::Version(version) => kv.version.cmp(version),
        Target::Create(revision) => kv.create_revision.cmp(revision),
        Target::Mod(revision) => kv.mod_revision.cmp(revision),
        Target::Value(value) => kv.value.as_ref().cmp(value.as_slice()),
        Target::Lease(lease) => kv.lease.cmp(lease),
    };
    match compare.comparison {
        Comparison::Equal => order == Ordering::Equal,
        Comparison::NotEqual => order != Ordering::Equal,
        Comparison::Greater => order == Ordering::Greater,
        Comparison::Less => order == Ordering::Less,
    }
}

/// etcd's limit on a transaction's conditions and on each of its branches. A nested transaction
/// only gets what its parent leaves over.
pub const MAX_TXN_OPS: usize = 128;
/// Our limit on the operations in all branches together. Checking for duplicate keys compares every
/// put with every delete, and all other clients have to wait for that.
const MAX_TOTAL_OPS: usize = 4096;

/// Rejects a transaction that has too many operations, has an invalid one, or has a put that
/// conflicts with another write.
pub fn check_txn(txn: &Txn) -> Result<(), EtcdError> {
    if count_ops(txn) > MAX_TOTAL_OPS {
        return Err(EtcdError::TooManyOps);
    }
    check_parts(txn, MAX_TXN_OPS)?;
    WriteSet::from_ops(&txn.success)?;
    WriteSet::from_ops(&txn.failure)?;
    Ok(())
}

fn count_ops(txn: &Txn) -> usize {
    txn.success
        .iter()
        .chain(&txn.failure)
        .map(|op| match op {
            TxnOp::Txn(inner) => 1 + count_ops(inner),
            _ => 1,
        })
        .sum()
}

fn check_parts(txn: &Txn, budget: usize) -> Result<(), EtcdError> {
    let parts = [txn.compare.len(), txn.success.len(), txn.failure.len()];
    let longest = parts.into_iter().max().unwrap_or(0);
    let budget = budget.checked_sub(longest).ok_or(EtcdError::TooManyOps)?;

    for compare in &txn.compare {
        check_key(&compare.keys.key)?;
    }
    txn.success
        .iter()
        .chain(&txn.failure)
        .try_for_each(|op| match op {
            TxnOp::Range(range) => check_key(&range.keys.key),
            TxnOp::Put(put) => check_put(put),
            TxnOp::DeleteRange(delete) => check_key(&delete.keys.key),
            TxnOp::Txn(inner) => check_parts(inner, budget),
        })
}

/// Rejects an empty key, which can't be stored.
pub fn check_key(key: &[u8]) -> Result<(), EtcdError> {
    if key.is_empty() {
        return Err(EtcdError::EmptyKey);
    }
    Ok(())
}

/// Rejects a put with an empty key, or with a value or a lease that it also says to ignore.
pub fn check_put(put: &Put) -> Result<(), EtcdError> {
    check_key(&put.key)?;
    if put.ignore_value && !put.value.is_empty() {
        return Err(EtcdError::ValueProvided);
    }
    if put.ignore_lease && put.lease != 0 {
        return Err(EtcdError::LeaseProvided);
    }
    Ok(())
}

/// The keys that a list of operations may change, whichever branches are taken.
#[derive(Default)]
struct WriteSet<'t> {
    puts: std::collections::BTreeSet<&'t [u8]>,
    deletes: Vec<&'t KeyRange>,
}

impl<'t> WriteSet<'t> {
    /// Collects the writes in `ops`, and fails if a put's key is among those collected before it.
    /// The order is deletes, nested transactions, and then puts.
    fn from_ops(ops: &'t [TxnOp]) -> Result<Self, EtcdError> {
        let mut writes = WriteSet::default();
        for op in ops {
            if let TxnOp::DeleteRange(delete) = op {
                writes.deletes.push(&delete.keys);
            }
        }

        for op in ops {
            if let TxnOp::Txn(inner) = op {
                let mut success = WriteSet::from_ops(&inner.success)?;
                let failure = WriteSet::from_ops(&inner.failure)?;
                // Only one of the branches runs, so both may put the same key.
                success.puts.extend(failure.puts);
                for key in success.puts {
                    writes.add_put(key)?;
                }
                writes.deletes.extend(success.deletes);
                writes.deletes.extend(failure.deletes);
            }
        }

        for op in ops {
            if let TxnOp::Put(put) = op {
                writes.add_put(&put.key)?;
            }
        }
        Ok(writes)
    }

    fn add_put(&mut self, key: &'t [u8]) -> Result<(), EtcdError> {
        let deleted = self.deletes.iter().any(|keys| keys.contains(key));
        if deleted || !self.puts.insert(key) {
            return Err(EtcdError::DuplicateKey);
        }
        Ok(())
    }
}
