//! First come, first served: a key for each who waits, ordered by the revision that made it. The
//! keys have the names that etcd's own clients give them, so both kinds may wait in one queue.

use super::super::api::{
    Compare, Comparison, DeleteRange, KeyRange, KeyValue, LeaseId, Put, Range, Revision, SortOrder,
    SortTarget, Target, Txn, TxnAnswer, TxnDone, TxnOp,
};
use super::super::error::EtcdError;
use super::super::request::{Answer, Header, Request, Ret, WatchSpec};
use super::super::store::Done;
use super::Service;
use tonic::Status;

/// The lease of one who brought none, in seconds.
const DEFAULT_TTL_SECS: i64 = 60;

/// A place in a queue.
#[derive(Clone, Debug)]
pub(super) struct Ticket {
    pub key: Vec<u8>,
    /// The revision that made the key.
    pub revision: Revision,
    pub lease: LeaseId,
    /// Whether its client stood there before: then it may be first already, and hold what it asks for.
    pub already_queued: bool,
}

/// The keys of a queue.
pub(super) fn prefix(name: &[u8]) -> Vec<u8> {
    [name, b"/"].concat()
}

/// Takes a waiter's key away if it is dropped before its turn came: its client went away.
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
    /// Stands in the queue, or finds that this lease stands there already.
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

    /// Waits until this place is the first one. If it is dropped before, the place is given up, unless its client may hold it
    /// by an earlier call.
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

            // Another is first, so nobody holds this place.
            guard.key = Some(ticket.key.clone());
            let key = predecessor.key.to_vec();
            tokio::select! {
                result = self.wait_for_deletion(key, header.revision) => result?,
                () = self.closed() => return Err(EtcdError::Stopped.into()),
            }
        }
    }

    /// The lease may have run out while its holder waited.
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

    /// Ready when the key, which there was at `revision`, has been deleted.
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
                    // It is looked up again.
                    Some(Ret::Compacted(..)) => return Ok(()),
                    Some(Ret::Failed(_, err)) => return Err(err.into()),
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
        Ok(self.ask(Request::DeleteRange(delete)).await?.0)
    }
}

/// The condition that a key was made by this revision; 0: that there is no such key.
pub(super) fn created_at(key: &[u8], revision: Revision) -> Compare {
    Compare {
        keys: KeyRange::one(key),
        comparison: Comparison::Equal,
        target: Target::Create(revision),
    }
}
