//! etcd's `v3lock` service, in which the server waits for a lock on a client's behalf. The client
//! holds the lock once its key is first in the queue (see `queue.rs`), and releases it by deleting
//! that key.

use super::super::pb::v3lockpb::{self as pb, lock_server::Lock};
use super::{Service, check_size};
use tonic::{Response, Status};

#[tonic::async_trait]
impl Lock for Service {
    async fn lock(
        &self,
        request: tonic::Request<pb::LockRequest>,
    ) -> Result<Response<pb::LockResponse>, Status> {
        check_size(request.get_ref())?;
        let pb::LockRequest { name, lease } = request.into_inner();

        let (ticket, _) = self.join_queue(&name, lease, Vec::new()).await?;
        let header = self.wait_until_first(&name, &ticket).await?;
        Ok(Response::new(pb::LockResponse {
            header: Some(header.into()),
            key: ticket.key,
        }))
    }

    async fn unlock(
        &self,
        request: tonic::Request<pb::UnlockRequest>,
    ) -> Result<Response<pb::UnlockResponse>, Status> {
        check_size(request.get_ref())?;
        let header = self.delete(request.into_inner().key).await?;
        let header = Some(header.into());
        Ok(Response::new(pb::UnlockResponse { header }))
    }
}
