//! The first-come, first-served queue behind locks and elections.
//!
//! Each waiter creates a key `NAME/LEASE`, with its lease ID in hex, and the keys are ordered by
//! the revision that created them. A waiter only watches the key right before its own. etcd's
//! client libraries name their keys the same way, so they can share a queue with us.

use super::super::api::{
    Compare, Comparison, DeleteRange, KeyRange, KeyValue, LeaseId, Put, Range, Revision, SortOrder,
    SortTarget, Target, Txn, TxnAnswer, TxnDone, TxnOp,
};
use super::super::error::EtcdError;
use super::super::request::{Answer, Header, Request, Ret, WatchSpec};
use super::super::store::Done;
use super::Service;
use tonic::Status;

/// The TTL of the lease that we create for a client that doesn't have one.
const DEFAULT_TTL_SECS: i64 = 60;

/// A waiter's position in a queue.
#[derive(Clone, Debug)]
pub(super) struct Ticket {
    pub key: Vec<u8>,
    /// The revision that created the key.
    pub revision: Revision,
    pub lease: LeaseId,
    /// True if an earlier call created the key, in which case the client may already hold the lock.
    pub already_queued: bool,
}

/// Returns the prefix of all the keys in the queue `name`.
pub(super) fn prefix(name: &[u8]) -> Vec<u8> {
    [name, b"/"].concat()
}

/// Deletes `key` when it's dropped, so that a client that disconnects while waiting leaves the
/// queue.
struct LeaveOnDrop {
    service: Service,
    key: Option<Vec<u8>>,
}

impl Drop for LeaveOnDrop {
    fn drop(&mut self) {
        if let Some(key) = self.key.take() {
            let service = self.service.clone();
            tokio::spawn(async move {
                let _ = service.delete(key).await;
            });
        }
    }
}

impl Service {
    /// Adds `lease` to the queue, or a new lease if it's 0. If the lease is already queued, it
    /// keeps its position and its value, and we also return its existing entry.
    pub(super) async fn join_queue(
        &self,
        name: &[u8],
        lease: LeaseId,
        value: Vec<u8>,
    ) -> Result<(Ticket, Option<KeyValue>), Status> {
        let lease = match lease {
            0 => self.grant_default_lease().await?,
            lease => lease,
        };

        let key = [name, b"/", format!("{lease:x}").as_bytes()].concat();
        let put = Put {
            key: key.clone(),
            value,
            lease,
            ..Put::default()
        };
        let get = Range {
            keys: KeyRange::one(key.clone()),
            ..Range::default()
        };
        let txn = Txn {
            compare: vec![created_at(&key, 0)],
            success: vec![TxnOp::Put(put)],
            failure: vec![TxnOp::Range(get)],
        };
        let (header, mut done) = self.transact(txn).await?;

        let existing = match done.answers.pop() {
            Some(TxnAnswer::Range(mut ranged)) => ranged.kvs.pop(),
            _ => None,
        };
        let revision = existing
            .as_ref()
            .map_or(header.revision, |kv| kv.create_revision);
        let ticket = Ticket {
            key,
            revision,
            lease,
            already_queued: existing.is_some(),
        };
        Ok((ticket, existing))
    }

    async fn grant_default_lease(&self) -> Result<LeaseId, Status> {
        let grant = Request::LeaseGrant {
            id: 0,
            ttl: DEFAULT_TTL_SECS,
        };
        match self.ask(grant).await? {
            (_, Answer::Granted { id, .. }) => Ok(id),
            _ => Err(Status::internal("no lease was granted")),
        }
    }

    /// Waits until `ticket` is first in the queue. If the future fails or is dropped, the client
    /// leaves the queue, unless it may already hold the lock from an earlier call.
    pub(super) async fn wait_until_first(
        &self,
        name: &[u8],
        ticket: &Ticket,
    ) -> Result<Header, Status> {
        let mut guard = LeaveOnDrop {
            service: self.clone(),
            key: None,
        };
        loop {
            guard.key = (!ticket.already_queued).then(|| ticket.key.clone());
            let range = Range {
                keys: KeyRange::prefix(prefix(name)),
                limit: 1,
                sort_order: SortOrder::Descend,
                sort_target: SortTarget::Create,
                max_create_revision: ticket.revision - 1,
                ..Range::default()
            };
            let (header, predecessor) = self.first_key(range).await?;
            let Some(predecessor) = predecessor else {
                break self.check_still_queued(ticket, header, &mut guard).await;
            };

            // Someone is ahead of us, so the client can't be holding the lock.
            guard.key = Some(ticket.key.clone());
            let key = predecessor.key.to_vec();
            tokio::select! {
                result = self.wait_for_deletion(key, header.revision) => result?,
                () = self.closed() => return Err(EtcdError::Stopped.into()),
            }
        }
    }

    /// Checks that the ticket's key still exists, since its lease may have expired during the wait,
    /// and disarms `guard`.
    async fn check_still_queued(
        &self,
        ticket: &Ticket,
        header: Header,
        guard: &mut LeaveOnDrop,
    ) -> Result<Header, Status> {
        let range = Range {
            keys: KeyRange::one(ticket.key.clone()),
            ..Range::default()
        };
        let (_, our_key) = self.first_key(range).await?;
        guard.key = None;
        match our_key {
            Some(_) => Ok(header),
            None => Err(Status::unknown("mutex: session is expired")),
        }
    }

    /// Waits until `key`, which existed at `revision`, may have been deleted.
    async fn wait_for_deletion(&self, key: Vec<u8>, revision: Revision) -> Result<(), Status> {
        let mut from = revision + 1;
        loop {
            let spec = WatchSpec {
                keys: KeyRange::one(key.clone()),
                from,
                prev_kv: false,
            };
            let mut changes = self.bridge.watch(spec).await?;
            loop {
                match changes.recv().await {
                    Some(Ret::Events { events, .. })
                        if events.iter().any(|event| event.deleted) =>
                    {
                        return Ok(());
                    }
                    Some(Ret::Events { header, resume, .. }) => {
                        from = resume.unwrap_or(header.revision + 1);
                    }
                    Some(Ret::Watching(_)) => {}
                    // We may have missed the deletion, so let the caller check again.
                    Some(Ret::Compacted(..)) => return Ok(()),
                    Some(Ret::Failed(_, err)) => return Err(err.into()),
                    // The watch has ended, so reopen it at `from`.
                    _ => break,
                }
            }
            if *self.closing.borrow() {
                return Err(EtcdError::Stopped.into());
            }
        }
    }

    pub(super) async fn first_key(
        &self,
        range: Range,
    ) -> Result<(Header, Option<KeyValue>), Status> {
        match self.ask(Request::Range(range)).await? {
            (header, Answer::Range(ranged)) => Ok((header, ranged.kvs.into_iter().next())),
            _ => Err(Status::internal("a read was answered with something else")),
        }
    }

    pub(super) async fn transact(&self, txn: Txn) -> Result<(Header, TxnDone), Status> {
        match self.ask(Request::Txn(txn)).await? {
            (header, Answer::Done(Done::Txn(done))) => Ok((header, done)),
            _ => Err(Status::internal(
                "a transaction was answered with something else",
            )),
        }
    }

    pub(super) async fn delete(&self, key: Vec<u8>) -> Result<Header, Status> {
        let delete = DeleteRange {
            keys: KeyRange::one(key),
            prev_kv: false,
        };
        let (header, _) = self.ask(Request::DeleteRange(delete)).await?;
        Ok(header)
    }
}

/// Builds the condition that `key` was created at `revision`. With 0, the key must not exist.
pub(super) fn created_at(key: &[u8], revision: Revision) -> Compare {
    Compare {
        keys: KeyRange::one(key),
        comparison: Comparison::Equal,
        target: Target::Create(revision),
    }
}
