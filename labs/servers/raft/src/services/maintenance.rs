//! etcd's `Maintenance` service: alarms, status, checksums, backups and leadership transfers. Where
//! a response has no header, etcd's doesn't either.

use super::super::config::VERSION;
use super::super::error::EtcdError;
use super::super::pb::etcdserverpb::{self as pb, maintenance_server::Maintenance};
use super::super::request::{Answer, Request};
use super::{Answers, Service, unexpected};
use sha2::{Digest, Sha256};
use std::sync::Arc;
use tonic::{Response, Status};

/// How much of a backup goes into one message.
const CHUNK_BYTES: usize = 64 << 10;

#[tonic::async_trait]
impl Maintenance for Service {
    async fn alarm(
        &self,
        request: tonic::Request<pb::AlarmRequest>,
    ) -> Result<Response<pb::AlarmResponse>, Status> {
        let action = request.into_inner().try_into()?;
        match self.ask(Request::Alarm(action)).await? {
            (_, Answer::Alarms(alarms)) => Ok(Response::new(pb::AlarmResponse {
                header: None,
                alarms: alarms.into_iter().map(Into::into).collect(),
            })),
            _ => unexpected(),
        }
    }

    /// Frees disk space by replacing the log with a snapshot.
    async fn defragment(
        &self,
        _request: tonic::Request<pb::DefragmentRequest>,
    ) -> Result<Response<pb::DefragmentResponse>, Status> {
        self.ask(Request::Defragment).await?;
        Ok(Response::new(pb::DefragmentResponse { header: None }))
    }

    async fn status(
        &self,
        _request: tonic::Request<pb::StatusRequest>,
    ) -> Result<Response<pb::StatusResponse>, Status> {
        let (header, Answer::Status(status)) = self.ask(Request::Status).await? else {
            return unexpected();
        };

        let no_leader = (status.leader == 0).then(|| EtcdError::NoLeader.to_string());
        let alarms = status.alarms.into_iter().map(|alarm| {
            let alarm = pb::AlarmMember::from(alarm);
            let kind = alarm.alarm().as_str_name();
            format!("memberID:{} alarm:{kind} ", alarm.member_id)
        });
        // etcd's own database is never empty, and since 3.6, `etcdctl` divides by its size.
        let size = status.size.max(1) as i64;
        Ok(Response::new(pb::StatusResponse {
            version: VERSION.into(),
            db_size: size,
            leader: status.leader,
            raft_index: status.committed,
            raft_term: header.term,
            raft_applied_index: status.applied,
            errors: no_leader.into_iter().chain(alarms).collect(),
            db_size_in_use: size,
            is_learner: status.is_learner,
            header: Some(header.into()),
            ..pb::StatusResponse::default()
        }))
    }

    async fn hash_kv(
        &self,
        request: tonic::Request<pb::HashKvRequest>,
    ) -> Result<Response<pb::HashKvResponse>, Status> {
        let request = Request::HashKv(request.into_inner().revision);
        match self.ask(request).await? {
            (
                header,
                Answer::Hash {
                    hash,
                    revision,
                    compacted,
                },
            ) => Ok(Response::new(pb::HashKvResponse {
                header: Some(header.into()),
                hash,
                compact_revision: compacted,
                hash_revision: revision,
            })),
            _ => unexpected(),
        }
    }

    /// Streams a backup in chunks. One extra message at the end has its SHA-256, which clients
    /// expect.
    async fn snapshot(
        &self,
        _request: tonic::Request<pb::SnapshotRequest>,
    ) -> Result<Response<Answers<pb::SnapshotResponse>>, Status> {
        let permit = Arc::clone(&self.snapshot_permits)
            .try_acquire_owned()
            .map_err(|_| EtcdError::TooManyRequests)?;
        let (header, Answer::Snapshot(backup)) = self.ask(Request::Snapshot).await? else {
            return unexpected();
        };

        let checksum = Sha256::digest(&backup).to_vec();
        let header: pb::ResponseHeader = header.into();
        let chunk_count = backup.len().div_ceil(CHUNK_BYTES);
        let chunk = move |index: usize| {
            // Capture the permit, so that it's held until the stream is dropped.
            let _permit = &permit;
            let start = index * CHUNK_BYTES;
            let end = backup.len().min(start + CHUNK_BYTES);
            let (blob, remaining) = if index < chunk_count {
                (backup[start..end].to_vec(), backup.len() - end)
            } else {
                (checksum.clone(), 0)
            };
            Ok(pb::SnapshotResponse {
                header: Some(header),
                remaining_bytes: remaining as u64,
                blob,
                version: VERSION.into(),
            })
        };

        let stream = tokio_stream::iter((0..=chunk_count).map(chunk));
        Ok(Response::new(Box::pin(stream)))
    }

    async fn move_leader(
        &self,
        request: tonic::Request<pb::MoveLeaderRequest>,
    ) -> Result<Response<pb::MoveLeaderResponse>, Status> {
        let request = Request::MoveLeader(request.into_inner().target_id);
        self.ask(request).await?;
        Ok(Response::new(pb::MoveLeaderResponse { header: None }))
    }
}
