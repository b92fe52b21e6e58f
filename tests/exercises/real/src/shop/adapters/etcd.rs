//! The store on etcd's gRPC interface, with tonic and the generated client.

use super::System;
use super::pool::{Limits, Pool, Refusal, text};
use raft_server::pb::etcdserverpb::compare::{CompareResult, CompareTarget, TargetUnion};
use raft_server::pb::etcdserverpb::kv_client::KvClient;
use raft_server::pb::etcdserverpb::maintenance_client::MaintenanceClient;
use raft_server::pb::etcdserverpb::{self as pb, request_op};
use services::{Result, Store, assert_name, assert_value, async_trait};
use std::sync::atomic::{AtomicUsize, Ordering};
use tonic::transport::{Channel, Endpoint};

pub struct Etcd {
    name: String,
    pool: Pool<KvClient>,
    /// Counts the connections, so that each begins at another member.
    opened: AtomicUsize,
}

impl Etcd {
    pub fn new(name: &str, members: &str, limits: &Limits) -> Etcd {
        Etcd {
            name: name.into(),
            pool: Pool::new(members, limits),
            opened: AtomicUsize::new(0),
        }
    }

    async fn connect(&self) -> Result<KvClient, Refusal> {
        self.channel().await.map(KvClient::new)
    }

    /// Connects to the first member that accepts.
    async fn channel(&self) -> Result<Channel, Refusal> {
        let mut members: Vec<&str> = self.pool.address().split(',').collect();
        let first = self.opened.fetch_add(1, Ordering::Relaxed) % members.len();
        members.rotate_left(first);
        let mut refusal = Refusal::from("there is no member");
        for member in members {
            let endpoint = Endpoint::from_shared(format!("http://{member}"))?;
            match endpoint.connect().await {
                Ok(channel) => return Ok(channel),
                Err(why) => refusal = why.into(),
            }
        }
        Err(refusal)
    }

    fn key(&self, key: &str) -> Vec<u8> {
        assert_name(key);
        format!("{}/{key}", self.name).into()
    }

    fn put_request(&self, key: &str, value: &str) -> pb::PutRequest {
        assert_value(value);
        pb::PutRequest {
            key: self.key(key),
            value: value.into(),
            ..Default::default()
        }
    }

    /// Asks each member that is up for its version, and writes through it. A learner, a full database and a cluster with
    /// passwords refuse the write.
    pub async fn check(&self, limits: &Limits) -> Result<()> {
        let channels = Pool::new(self.pool.address(), limits);
        for _member in self.pool.address().split(',') {
            let (channel, call) = channels.begin(self.channel()).await?;
            let mut kv = KvClient::new(channel.clone());
            call.answer(kv.put(self.put_request("check", ""))).await?;
            let mut member = MaintenanceClient::new(channel);
            let status = call.answer(member.status(pb::StatusRequest {})).await?;
            self.pool
                .require_version(System::Etcd, &status.into_inner().version)?;
        }
        Ok(())
    }

    /// Deletes the keys under this run's prefix.
    pub async fn remove(&self) -> Result<()> {
        let request = pb::DeleteRangeRequest {
            key: format!("{}/", self.name).into(),
            // `0` is the character after `/`.
            range_end: format!("{}0", self.name).into(),
            prev_kv: false,
        };
        let (mut kv, call) = self.pool.begin(self.connect()).await?;
        call.answer(kv.delete_range(request)).await?;
        call.end(kv, ())
    }
}

#[async_trait]
impl Store for Etcd {
    async fn get(&self, key: &str) -> Result<Option<String>> {
        let request = pb::RangeRequest {
            key: self.key(key),
            ..Default::default()
        };
        let (mut kv, call) = self.pool.begin(self.connect()).await?;
        let found = call.answer(kv.range(request)).await?.into_inner().kvs;
        call.end(kv, found.first().map(|found| text(&found.value)))
    }

    async fn put(&self, key: &str, value: &str) -> Result<()> {
        let request = self.put_request(key, value);
        let (mut kv, call) = self.pool.begin(self.connect()).await?;
        call.answer(kv.put(request)).await?;
        call.end(kv, ())
    }

    async fn swap(&self, key: &str, from: Option<&str>, to: &str) -> Result<bool> {
        let (target, expected) = match from {
            Some(value) => (CompareTarget::Value, TargetUnion::Value(value.into())),
            None => (CompareTarget::Create, TargetUnion::CreateRevision(0)),
        };
        let put = request_op::Request::RequestPut(self.put_request(key, to));
        let request = pb::TxnRequest {
            compare: vec![pb::Compare {
                result: CompareResult::Equal.into(),
                target: target.into(),
                key: self.key(key),
                range_end: Vec::new(),
                target_union: Some(expected),
            }],
            success: vec![pb::RequestOp { request: Some(put) }],
            failure: Vec::new(),
        };
        let (mut kv, call) = self.pool.begin(self.connect()).await?;
        let answer = call.answer(kv.txn(request)).await?;
        call.end(kv, answer.into_inner().succeeded)
    }
}
