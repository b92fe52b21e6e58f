//! etcd's `Lease` service, which grants, revokes, renews and lists leases.

use super::super::api::LeaseId;
use super::super::bridge::Pending;
use super::super::error::EtcdError;
use super::super::pb::etcdserverpb::{self as pb, lease_server::Lease};
use super::super::request::{Answer, Request};
use super::{Answers, Responses, Service, unexpected};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Response, Status, Streaming};

/// The number of responses that can wait for a client to read them.
const MAX_QUEUED_RESPONSES: usize = 16;
/// The number of renewals on one stream that can be in progress. Beyond that, we stop reading the
/// stream.
const MAX_PENDING_RENEWALS: usize = 1024;

#[tonic::async_trait]
impl Lease for Service {
    async fn lease_grant(
        &self,
        request: tonic::Request<pb::LeaseGrantRequest>,
    ) -> Result<Response<pb::LeaseGrantResponse>, Status> {
        self.require_leader(&request)?;
        let pb::LeaseGrantRequest { ttl, id } = request.into_inner();
        match self.ask(Request::LeaseGrant { id, ttl }).await? {
            (header, Answer::Granted { id, ttl }) => Ok(Response::new(pb::LeaseGrantResponse {
                header: Some(header.into()),
                id,
                ttl,
                error: String::new(),
            })),
            _ => unexpected(),
        }
    }

    async fn lease_revoke(
        &self,
        request: tonic::Request<pb::LeaseRevokeRequest>,
    ) -> Result<Response<pb::LeaseRevokeResponse>, Status> {
        self.require_leader(&request)?;
        let request = Request::LeaseRevoke(request.into_inner().id);
        let (header, _done) = self.ask(request).await?;
        let header = Some(header.into());
        Ok(Response::new(pb::LeaseRevokeResponse { header }))
    }

    async fn lease_keep_alive(
        &self,
        request: tonic::Request<Streaming<pb::LeaseKeepAliveRequest>>,
    ) -> Result<Response<Answers<pb::LeaseKeepAliveResponse>>, Status> {
        self.require_leader(&request)?;
        let (sender, responses) = mpsc::channel(MAX_QUEUED_RESPONSES);
        tokio::spawn(keep_alive(self.clone(), request.into_inner(), sender));
        Ok(Response::new(Box::pin(ReceiverStream::new(responses))))
    }

    async fn lease_time_to_live(
        &self,
        request: tonic::Request<pb::LeaseTimeToLiveRequest>,
    ) -> Result<Response<pb::LeaseTimeToLiveResponse>, Status> {
        self.require_leader(&request)?;
        let pb::LeaseTimeToLiveRequest { id, keys } = request.into_inner();
        let (header, answer) = self.ask(Request::LeaseTimeToLive(id)).await?;
        let Answer::TimeToLive(lease) = answer else {
            return unexpected();
        };

        // A TTL of -1 means that the lease doesn't exist.
        let mut response = pb::LeaseTimeToLiveResponse {
            header: Some(header.into()),
            id,
            ttl: -1,
            ..pb::LeaseTimeToLiveResponse::default()
        };
        if let Some(lease) = lease {
            response.ttl = lease.left;
            response.granted_ttl = lease.granted;
            response.keys = if keys { lease.keys } else { Vec::new() };
        }
        Ok(Response::new(response))
    }

    async fn lease_leases(
        &self,
        request: tonic::Request<pb::LeaseLeasesRequest>,
    ) -> Result<Response<pb::LeaseLeasesResponse>, Status> {
        self.require_leader(&request)?;
        match self.ask(Request::Leases).await? {
            (header, Answer::Leases(ids)) => {
                let leases = ids.into_iter().map(|id| pb::LeaseStatus { id }).collect();
                let header = Some(header.into());
                Ok(Response::new(pb::LeaseLeasesResponse { header, leases }))
            }
            _ => unexpected(),
        }
    }
}

/// Serves one stream of renewals. It doesn't wait for one renewal before it starts the next, so
/// those that arrive together share a round of heartbeats, however slow the disks are.
async fn keep_alive(
    service: Service,
    requests: Streaming<pb::LeaseKeepAliveRequest>,
    responses: Responses<pb::LeaseKeepAliveResponse>,
) {
    let (started, pending) = mpsc::channel(MAX_PENDING_RENEWALS);
    let start = async {
        start_renewals(&service, requests, started).await;
        // The client has stopped sending, but the pending renewals still need their responses.
        std::future::pending().await
    };

    tokio::select! {
        biased;
        () = service.closed() => {
            let _ = responses.send(Err(EtcdError::Stopped.into())).await;
        }
        () = start => {}
        () = finish_renewals(pending, &responses) => {}
    }
}

/// Submits each renewal as it arrives, and passes it to [`finish_renewals`] through `started`.
async fn start_renewals(
    service: &Service,
    mut requests: Streaming<pb::LeaseKeepAliveRequest>,
    started: mpsc::Sender<(LeaseId, Pending)>,
) {
    while let Ok(Some(pb::LeaseKeepAliveRequest { id })) = requests.message().await {
        let pending = service.bridge.start(Request::LeaseKeepAlive(id)).await;
        if started.send((id, pending)).await.is_err() {
            return;
        }
    }
}

/// Responds in the order of the requests, until they end or one fails.
async fn finish_renewals(
    mut started: mpsc::Receiver<(LeaseId, Pending)>,
    responses: &Responses<pb::LeaseKeepAliveResponse>,
) {
    while let Some((id, pending)) = started.recv().await {
        let response = pending
            .outcome()
            .await
            .map_err(Status::from)
            .map(|(header, answer)| pb::LeaseKeepAliveResponse {
                header: Some(header.into()),
                id,
                ttl: match answer {
                    Answer::KeptAlive(ttl) => ttl,
                    _ => 0,
                },
            });

        let failed = response.is_err();
        if responses.send(response).await.is_err() || failed {
            return;
        }
    }
}
