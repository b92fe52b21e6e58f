//! etcd's `Cluster` service, which lists and changes the members (`etcdctl member …`). The logic is
//! in `member/members.rs`.

use super::super::pb::etcdserverpb::{self as pb, cluster_server::Cluster};
use super::super::request::{Answer, Request};
use super::{Service, check_size, unexpected};
use tonic::{Response, Status};

/// The fields that this service's responses are built from.
struct MemberReply {
    header: Option<pb::ResponseHeader>,
    /// The member that the request changed, if it's still there.
    member: Option<pb::Member>,
    members: Vec<pb::Member>,
}

impl Service {
    async fn member_request(&self, request: Request) -> Result<MemberReply, Status> {
        let (mut header, Answer::Members { about, all }) = self.ask(request).await? else {
            return unexpected();
        };
        // Revisions don't cover membership changes.
        header.revision = 0;
        Ok(MemberReply {
            header: Some(header.into()),
            member: about.map(Into::into),
            members: all.into_iter().map(Into::into).collect(),
        })
    }
}

#[tonic::async_trait]
impl Cluster for Service {
    async fn member_add(
        &self,
        request: tonic::Request<pb::MemberAddRequest>,
    ) -> Result<Response<pb::MemberAddResponse>, Status> {
        check_size(request.get_ref())?;
        let request = request.into_inner();
        let request = Request::MemberAdd {
            peer_urls: request.peer_ur_ls,
            learner: request.is_learner,
        };
        let reply = self.member_request(request).await?;
        Ok(Response::new(pb::MemberAddResponse {
            header: reply.header,
            member: reply.member,
            members: reply.members,
        }))
    }

    async fn member_remove(
        &self,
        request: tonic::Request<pb::MemberRemoveRequest>,
    ) -> Result<Response<pb::MemberRemoveResponse>, Status> {
        let request = Request::MemberRemove(request.into_inner().id);
        let reply = self.member_request(request).await?;
        Ok(Response::new(pb::MemberRemoveResponse {
            header: reply.header,
            members: reply.members,
        }))
    }

    async fn member_update(
        &self,
        request: tonic::Request<pb::MemberUpdateRequest>,
    ) -> Result<Response<pb::MemberUpdateResponse>, Status> {
        check_size(request.get_ref())?;
        let request = request.into_inner();
        let request = Request::MemberUpdate {
            id: request.id,
            peer_urls: request.peer_ur_ls,
        };
        let reply = self.member_request(request).await?;
        Ok(Response::new(pb::MemberUpdateResponse {
            header: reply.header,
            members: reply.members,
        }))
    }

    async fn member_list(
        &self,
        request: tonic::Request<pb::MemberListRequest>,
    ) -> Result<Response<pb::MemberListResponse>, Status> {
        let serializable = !request.into_inner().linearizable;
        let request = Request::MemberList { serializable };
        let reply = self.member_request(request).await?;
        Ok(Response::new(pb::MemberListResponse {
            header: reply.header,
            members: reply.members,
        }))
    }

    async fn member_promote(
        &self,
        request: tonic::Request<pb::MemberPromoteRequest>,
    ) -> Result<Response<pb::MemberPromoteResponse>, Status> {
        let request = Request::MemberPromote(request.into_inner().id);
        let reply = self.member_request(request).await?;
        Ok(Response::new(pb::MemberPromoteResponse {
            header: reply.header,
            members: reply.members,
        }))
    }
}
