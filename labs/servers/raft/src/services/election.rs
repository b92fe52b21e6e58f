//! etcd's `v3election` service, in which the server campaigns on a client's behalf.
//!
//! Candidates wait in a queue (see `queue.rs`), and the first one is the election's leader, which
//! has nothing to do with Raft's. The leader *proclaims* a value by writing it to its key, and
//! resigns by deleting the key.

use super::super::api::{
    Bytes, DeleteRange, KeyRange, KeyValue, Put, Range, Revision, SortOrder, SortTarget, Txn, TxnOp,
};
use super::super::pb::v3electionpb::{self as pb, election_server::Election};
use super::super::request::{Header, Ret, WatchSpec};
use super::queue::{created_at, prefix};
use super::{Answers, Responses, Service, check_size, respond};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Response, Status};

/// When this many responses are waiting for an observer, we stop reading changes for it.
const MAX_QUEUED_RESPONSES: usize = 16;
/// In a read, this stands for the store's current revision.
const LATEST: Revision = 0;

fn missing_leader_key<T>() -> Result<T, Status> {
    Err(Status::invalid_argument(
        "\"leader\" field must be provided",
    ))
}

fn not_leader() -> Status {
    Status::unknown("election: not leader")
}

#[tonic::async_trait]
impl Election for Service {
    async fn campaign(
        &self,
        request: tonic::Request<pb::CampaignRequest>,
    ) -> Result<Response<pb::CampaignResponse>, Status> {
        check_size(request.get_ref())?;
        let pb::CampaignRequest { name, lease, value } = request.into_inner();
        let (ticket, existing) = self.join_queue(&name, lease, value.clone()).await?;
        // A candidate that's already in the queue keeps its position, but gets the new value.
        if existing.is_some_and(|existing| *existing.value != *value) {
            self.proclaim_value(ticket.key.clone(), ticket.revision, ticket.lease, value)
                .await?;
        }

        let header = self.wait_until_first(&name, &ticket).await?;
        let leader = pb::LeaderKey {
            name,
            key: ticket.key,
            rev: ticket.revision,
            lease: ticket.lease,
        };
        Ok(Response::new(pb::CampaignResponse {
            header: Some(header.into()),
            leader: Some(leader),
        }))
    }

    async fn proclaim(
        &self,
        request: tonic::Request<pb::ProclaimRequest>,
    ) -> Result<Response<pb::ProclaimResponse>, Status> {
        check_size(request.get_ref())?;
        let pb::ProclaimRequest { leader, value } = request.into_inner();
        let Some(leader) = leader else {
            return missing_leader_key();
        };
        let header = self
            .proclaim_value(leader.key, leader.rev, leader.lease, value)
            .await?;
        let header = Some(header.into());
        Ok(Response::new(pb::ProclaimResponse { header }))
    }

    async fn leader(
        &self,
        request: tonic::Request<pb::LeaderRequest>,
    ) -> Result<Response<pb::LeaderResponse>, Status> {
        let (header, kv) = self.leader_at(&request.into_inner().name, LATEST).await?;
        let kv = kv.ok_or_else(|| Status::unknown("election: no leader"))?;
        Ok(Response::new(pb::LeaderResponse {
            header: Some(header.into()),
            kv: Some(kv.into()),
        }))
    }

    async fn observe(
        &self,
        request: tonic::Request<pb::LeaderRequest>,
    ) -> Result<Response<Answers<pb::LeaderResponse>>, Status> {
        let (sender, responses) = mpsc::channel(MAX_QUEUED_RESPONSES);
        let service = self.clone();
        let name = request.into_inner().name;
        tokio::spawn(async move {
            tokio::select! {
                result = service.run_observer(&name, &sender) => {
                    if let Err(err) = result {
                        let _ = sender.send(Err(err)).await;
                    }
                }
                () = service.closed() => {}
                () = sender.closed() => {}
            }
        });
        Ok(Response::new(Box::pin(ReceiverStream::new(responses))))
    }

    async fn resign(
        &self,
        request: tonic::Request<pb::ResignRequest>,
    ) -> Result<Response<pb::ResignResponse>, Status> {
        check_size(request.get_ref())?;
        let Some(leader) = request.into_inner().leader else {
            return missing_leader_key();
        };

        let delete = DeleteRange {
            keys: KeyRange::one(leader.key.clone()),
            prev_kv: false,
        };
        let txn = Txn {
            compare: vec![created_at(&leader.key, leader.rev)],
            success: vec![TxnOp::DeleteRange(delete)],
            failure: Vec::new(),
        };
        let (header, _) = self.transact(txn).await?;
        let header = Some(header.into());
        Ok(Response::new(pb::ResignResponse { header }))
    }
}

impl Service {
    /// Writes `value` to a candidate's key, as long as it's still the key that `revision` created.
    async fn proclaim_value(
        &self,
        key: Vec<u8>,
        revision: Revision,
        lease: i64,
        value: Vec<u8>,
    ) -> Result<Header, Status> {
        let compare = vec![created_at(&key, revision)];
        let put = Put {
            key,
            value,
            lease,
            ..Put::default()
        };
        let txn = Txn {
            compare,
            success: vec![TxnOp::Put(put)],
            failure: Vec::new(),
        };
        match self.transact(txn).await? {
            (header, done) if done.succeeded => Ok(header),
            _ => Err(not_leader()),
        }
    }

    /// Returns the first candidate in the queue at `revision`, which may be [`LATEST`].
    async fn leader_at(
        &self,
        name: &[u8],
        revision: Revision,
    ) -> Result<(Header, Option<KeyValue>), Status> {
        let range = Range {
            keys: KeyRange::prefix(prefix(name)),
            revision,
            limit: 1,
            sort_order: SortOrder::Ascend,
            sort_target: SortTarget::Create,
            ..Range::default()
        };
        self.first_key(range).await
    }

    /// Sends the current leader, and then every new leader and every proclamation.
    async fn run_observer(
        &self,
        name: &[u8],
        queue: &Responses<pb::LeaderResponse>,
    ) -> Result<(), Status> {
        let mut observer = Observer {
            queue,
            last_sent: None,
        };
        // The observer has seen everything up to this revision. `LATEST` starts over from now.
        let mut seen = LATEST;
        loop {
            let (mut header, leader) = match self.leader_at(name, seen).await {
                // That revision has been compacted.
                Err(status) if status.code() == Code::OutOfRange => {
                    seen = LATEST;
                    continue;
                }
                result => result?,
            };
            if seen != LATEST {
                header.revision = seen;
            }

            let key = leader.as_ref().map(|kv| kv.key.clone());
            if let Some(kv) = leader {
                observer.send_if_new(header, kv).await;
            }
            seen = self
                .forward_proclamations(name, key, header, &mut observer)
                .await?;
        }
    }

    /// Forwards the values that `leader` proclaims after `header`, until the leader may have
    /// changed or the watch ends. Returns the revision at which to look up the leader again.
    async fn forward_proclamations(
        &self,
        name: &[u8],
        leader: Option<Bytes>,
        mut header: Header,
        observer: &mut Observer<'_>,
    ) -> Result<Revision, Status> {
        let spec = WatchSpec {
            keys: KeyRange::prefix(prefix(name)),
            from: header.revision + 1,
            prev_kv: false,
        };
        let mut changes = self.bridge.watch(spec).await?;

        while let Some(ret) = changes.recv().await {
            let events = match ret {
                Ret::Events { events, .. } => events,
                Ret::Compacted(..) => return Ok(LATEST),
                _ => continue,
            };
            for event in events.iter().cloned() {
                header.revision = event.kv.mod_revision;
                match &leader {
                    Some(key) if *key != event.kv.key => {}
                    Some(_) if !event.deleted => observer.send_if_new(header, event.kv).await,
                    // The leader's key was deleted, or the first candidate has arrived.
                    _ => return Ok(header.revision),
                }
            }
        }
        Ok(header.revision)
    }
}

/// A client of `Observe`.
struct Observer<'q> {
    queue: &'q Responses<pb::LeaderResponse>,
    /// The key and the revision of the last value that we sent.
    last_sent: Option<(Bytes, Revision)>,
}

impl Observer<'_> {
    async fn send_if_new(&mut self, header: Header, kv: KeyValue) {
        let version = Some((kv.key.clone(), kv.mod_revision));
        if self.last_sent != version {
            self.last_sent = version;
            let response = pb::LeaderResponse {
                header: Some(header.into()),
                kv: Some(kv.into()),
            };
            // If the client is gone, `observe` ends this task.
            respond(self.queue, response).await;
        }
    }
}
