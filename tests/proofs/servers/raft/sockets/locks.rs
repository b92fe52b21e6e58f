//! `Lock`, when its client goes away at each moment at which it can.

use crate::cluster::{local, put};
use node::Addr;
use node::shell::{Shell, ShellConfig};
use raft_server::api::Member;
use raft_server::bridge::bridge;
use raft_server::config::{EtcdConfig, Limits};
use raft_server::member::EtcdNode;
use raft_server::pb::etcdserverpb::{self as pb, kv_server::Kv, lease_server::Lease};
use raft_server::pb::v3lockpb::{LockRequest, lock_server::Lock};
use raft_server::services::Service;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;
use tokio::sync::watch;
use tonic::Request;

fn lock(lease: i64) -> Request<LockRequest> {
    Request::new(LockRequest {
        name: b"job".to_vec(),
        lease,
    })
}

/// Asks for the lock, and goes away when the call waits for the `nth` time; whether it was answered before.
async fn lock_until(service: &Service, lease: i64, nth: usize) -> bool {
    let service = service.clone();
    // A task of its own is polled only when what it waits for is there.
    let call = tokio::spawn(async move {
        let mut call = service.lock(lock(lease));
        let mut waits = 0;
        poll_fn(|cx| {
            waits += 1;
            match call.as_mut().poll(cx) {
                Poll::Ready(answer) => Poll::Ready(answer.is_ok()),
                Poll::Pending if waits == nth => Poll::Ready(false),
                Poll::Pending => Poll::Pending,
            }
        })
        .await
    });
    call.await.expect("no panic")
}

/// The keys in the queue, once what a call left behind is done.
async fn queue(service: &Service) -> Vec<Vec<u8>> {
    for _ in 0..2 {
        let done = Kv::put(service, Request::new(put("other", "v"))).await;
        done.expect("is served");
    }
    let all = pb::RangeRequest {
        key: b"job/".to_vec(),
        range_end: b"job0".to_vec(),
        ..pb::RangeRequest::default()
    };
    let found = service.range(Request::new(all)).await.expect("is served");
    found
        .into_inner()
        .kvs
        .into_iter()
        .map(|kv| kv.key)
        .collect()
}

#[test]
fn a_client_that_asks_again_and_goes_away_keeps_the_lock_that_it_holds() {
    local(async {
        let me = Member {
            id: 1,
            ..Member::default()
        };
        let config = EtcdConfig {
            raft: dist_raft::Config::new([Addr(1)]),
            stage: raft_server::stage::Stage::Membership,
            first: vec![me.clone()],
            me,
            limits: Limits::default(),
        };
        let shell = Shell::<EtcdNode>::boot(ShellConfig::new(Addr(1)), Arc::new(config));
        let (bridge, jobs) = bridge();
        tokio::task::spawn_local(jobs.run(shell.expect("starts")));
        let (_leader, leads) = watch::channel(1);
        let (_close, closing) = watch::channel(false);
        let service = Service::new(bridge, leads, closing);
        for id in [7, 8] {
            let grant = pb::LeaseGrantRequest { id, ttl: 600 };
            let granted = service.lease_grant(Request::new(grant)).await;
            granted.expect("is granted");
        }
        let held = service.lock(lock(7)).await.expect("is free");
        let held = vec![held.into_inner().key];

        let mut nth = 1;
        while !lock_until(&service, 7, nth).await {
            assert_eq!(queue(&service).await, held, "gone at wait {nth}");
            nth += 1;
        }
        assert!(nth > 3, "a transaction and two reads: {nth}");
        // One that has only waited leaves the queue.
        for nth in 2..=3 {
            assert!(!lock_until(&service, 8, nth).await);
            assert_eq!(queue(&service).await, held, "gone at wait {nth}");
        }
    });
}
