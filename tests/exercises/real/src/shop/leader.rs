//! Finds the leader of the store, by asking its members.

use super::ours::STORES;
use super::supervisor::{State, Status};
use raft_server::pb::etcdserverpb::maintenance_client::MaintenanceClient;
use raft_server::pb::etcdserverpb::{StatusRequest, StatusResponse};
use serde::Serialize;
use services::CALL_TIMEOUT;
use tokio::time::timeout;
use tonic::transport::Endpoint;

#[derive(Serialize)]
pub struct Leader {
    /// The name of its process.
    name: String,
    term: u64,
}

/// The running member that leads in the latest term. A leader that was paused still claims an earlier term for a moment.
pub async fn find(processes: &[Status]) -> Option<Leader> {
    let is_member = |one: &&Status| STORES.contains(&&*one.name) && one.state == State::Running;
    let mut answers = Vec::new();
    for member in processes.iter().filter(is_member) {
        if let Ok(Some(status)) = timeout(CALL_TIMEOUT, status_at(member.port)).await {
            answers.push((member.name.clone(), status));
        }
    }
    let term = answers.iter().map(|(_, status)| status.raft_term).max()?;
    let (name, _) = answers.into_iter().find(|(_, status)| {
        let own_id = status.header.as_ref().map(|header| header.member_id);
        status.raft_term == term && own_id == Some(status.leader)
    })?;
    Some(Leader { name, term })
}

/// `None` if the member does not answer.
async fn status_at(port: u16) -> Option<StatusResponse> {
    let endpoint = Endpoint::from_shared(format!("http://127.0.0.1:{port}")).ok()?;
    let mut member = MaintenanceClient::new(endpoint.connect().await.ok()?);
    Some(member.status(StatusRequest {}).await.ok()?.into_inner())
}
