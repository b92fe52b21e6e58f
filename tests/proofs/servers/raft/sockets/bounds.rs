//! Requests that are too large, too many of them, connections that say nothing or nonsense.

use crate::cluster::{Member, PATIENCE, get, local, members, put, refused, settled};
use node::Addr;
use node::shell::{Shell, ShellConfig};
use prost::Message;
use raft_server::api::Put;
use raft_server::bridge::bridge;
use raft_server::config::{EtcdConfig, Limits};
use raft_server::error::EtcdError;
use raft_server::net::NetConfig;
use raft_server::pb::etcdserverpb as pb;
use raft_server::pb::v3lockpb::{UnlockRequest, lock_client::LockClient};
use raft_server::request::Request;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tonic::{Code, Status};

#[test]
fn a_request_that_is_too_large_is_refused_and_the_next_is_served() {
    local(async {
        let cluster = members(1, |_| {}).await;
        settled(&cluster).await;
        let mut kv = cluster[0].kv().await;
        let fits = kv.put(put("big", vec![b'x'; 1_500_000])).await;
        fits.expect("1.5 MB are within etcd's bound");
        let large = kv.put(put("large", vec![b'x'; 1_600_000])).await;
        refused(large, Code::InvalidArgument, "request is too large");
        let key = vec![b'x'; 1_600_000];
        let mut locks = LockClient::new(cluster[0].channel().await);
        let large = locks.unlock(UnlockRequest { key }).await;
        refused(large, Code::InvalidArgument, "request is too large");
        // Beyond this it is not even decoded.
        let huge = kv.put(put("huge", vec![b'x'; 32 << 20])).await;
        assert!(huge.is_err());
        let found = kv.range(get("big")).await.expect("is served").into_inner();
        assert_eq!(found.kvs[0].value.len(), 1_500_000);
        for absent in ["large", "huge"] {
            let found = kv.range(get(absent)).await.expect("is served").into_inner();
            assert_eq!(found.count, 0, "{absent}");
        }
    });
}

#[test]
fn a_full_store_takes_no_more_and_can_be_emptied() {
    local(async {
        let cluster = members(1, |config| config.limits.quota = 100_000).await;
        settled(&cluster).await;
        let mut kv = cluster[0].kv().await;
        let fills = kv.put(put("big", vec![b'x'; 200_000])).await;
        fills.expect("there was room before it");
        let more = kv.put(put("more", "v")).await;
        refused(more, Code::ResourceExhausted, "database space exceeded");
        let delete = pb::DeleteRangeRequest {
            key: b"big".to_vec(),
            ..pb::DeleteRangeRequest::default()
        };
        let delete = pb::request_op::Request::RequestDeleteRange(delete);
        let txn = pb::TxnRequest {
            success: vec![pb::RequestOp {
                request: Some(delete),
            }],
            ..pb::TxnRequest::default()
        };
        let deleted = kv.txn(txn).await.expect("is served").into_inner();
        let compact = pb::CompactionRequest {
            revision: deleted.header.expect("has one").revision,
            physical: true,
        };
        kv.compact(compact).await.expect("is done");
        // There is room again, but nobody has said that all is well.
        let more = kv.put(put("more", "v")).await;
        refused(more, Code::ResourceExhausted, "database space exceeded");
        let mut maintenance = cluster[0].maintenance().await;
        let alarms = maintenance.alarm(pb::AlarmRequest::default()).await;
        let alarms = alarms.expect("is told").into_inner().alarms;
        assert_eq!(alarms.len(), 1);
        let disarm = pb::AlarmRequest {
            action: pb::alarm_request::AlarmAction::Deactivate.into(),
            member_id: alarms[0].member_id,
            alarm: alarms[0].alarm,
        };
        maintenance.alarm(disarm).await.expect("is done");
        let more = kv.put(put("more", "v")).await;
        more.expect("there is room again");
    });
}

/// One member of three: it never has a leader, so everything waits.
async fn one_of_three(set: impl Fn(&mut NetConfig)) -> Member {
    let mut cluster = members(3, |config| {
        config.limits.request_timeout = Duration::from_millis(500);
        set(config);
    })
    .await;
    for other in &mut cluster[1..] {
        other.stop();
    }
    let alone = cluster.remove(0);
    for other in cluster {
        assert_eq!(other.ended().await, Ok(()));
    }
    alone
}

/// How many of these requests, which nobody can do, were let in.
async fn waited(mut requests: JoinSet<Result<(), Status>>) -> usize {
    let mut waited = 0;
    while let Some(answer) = requests.join_next().await {
        let why = answer.expect("no panic").expect_err("nobody leads");
        match why.code() {
            Code::ResourceExhausted => {}
            Code::Unavailable => waited += 1,
            _ => panic!("{why}"),
        }
    }
    waited
}

#[test]
fn deletions_that_wait_count_with_their_keys() {
    local(async {
        let alone = one_of_three(|config| config.limits.max_bytes = 100_000).await;
        let kv = alone.kv().await;
        let mut deletions = JoinSet::new();
        for n in 0..50 {
            let mut kv = kv.clone();
            let delete = pb::DeleteRangeRequest {
                key: vec![n; 10_000],
                ..pb::DeleteRangeRequest::default()
            };
            deletions.spawn(async move { kv.delete_range(delete).await.map(drop) });
        }
        let waited = waited(deletions).await;
        assert!((1..=10).contains(&waited), "{waited} waited");
    });
}

#[test]
fn reads_that_wait_count_with_their_keys() {
    local(async {
        let alone = one_of_three(|config| config.limits.max_bytes = 100_000).await;
        let kv = alone.kv().await;
        // The second time, the first reads must have given their room back.
        for _ in 0..2 {
            let mut reads = JoinSet::new();
            for _ in 0..50 {
                let mut kv = kv.clone();
                reads.spawn(async move { kv.range(get(&"k".repeat(10_000))).await.map(drop) });
            }
            let waited = waited(reads).await;
            assert!((1..=10).contains(&waited), "{waited} waited");
        }
    });
}

fn large() -> Request {
    Request::Put(Put {
        key: b"k".to_vec(),
        value: vec![0; 1_000_000],
        ..Put::default()
    })
}

#[test]
fn requests_that_the_node_has_not_taken_yet_are_limited_in_bytes() {
    local(async {
        let (bridge, _never_run) = bridge();
        for _ in 0..(256 << 20) / large().size() {
            bridge.start(large()).await;
        }
        assert_eq!(bridge.ask(large()).await, Err(EtcdError::TooManyRequests));
    });
}

#[test]
fn requests_count_until_they_are_answered() {
    local(async {
        // This node takes every write and answers none, like a follower whose disk hangs.
        let config = EtcdConfig {
            raft: dist_raft::Config::new([1, 2, 3].map(Addr)),
            stage: raft_server::stage::Stage::Membership,
            me: Default::default(),
            first: Vec::new(),
            limits: Limits {
                max_bytes: usize::MAX,
                request_timeout: PATIENCE,
                ..Limits::default()
            },
        };
        let shell = Shell::boot(ShellConfig::new(Addr(1)), config.into());
        let (bridge, jobs) = bridge();
        tokio::task::spawn_local(jobs.run(shell.expect("boots")));
        for _ in 0..(256 << 20) / large().size() {
            bridge.start(large()).await;
            let taken = bridge.ask(Request::Status).await;
            taken.expect("is served");
        }
        let at_once = timeout(Duration::ZERO, bridge.ask(large())).await;
        assert_eq!(at_once, Ok(Err(EtcdError::TooManyRequests)));
    });
}

#[test]
fn the_renewals_on_one_stream_wait_together() {
    local(async {
        let alone = one_of_three(|config| {
            config.limits.max_pending = 200;
            config.limits.request_timeout = PATIENCE;
        })
        .await;
        let renewals = (1..=200).map(|id| pb::LeaseKeepAliveRequest { id });
        let mut leases = pb::lease_client::LeaseClient::new(alone.channel().await);
        let stream = leases.lease_keep_alive(tokio_stream::iter(renewals)).await;
        let _stream = stream.expect("opens");
        // These reads could never fill the queue if only one renewal were in it.
        let (kv, mut reads) = (alone.kv().await, JoinSet::new());
        while reads.len() < 150 {
            let mut kv = kv.clone();
            reads.spawn(async move { kv.range(get("k")).await });
            alone.status().await;
            if let Some(read) = reads.try_join_next() {
                return refused(read.expect("no panic"), Code::ResourceExhausted, "too many");
            }
        }
        panic!("the renewals wait for each other");
    });
}

#[test]
fn an_unknown_method_of_a_known_service_is_named() {
    local(async {
        let cluster = members(1, |_| {}).await;
        let mut grpc = tonic::client::Grpc::new(cluster[0].channel().await);
        grpc.ready().await.expect("connects");
        let path = "/etcdserverpb.KV/Guess".parse().expect("is a path");
        let codec = tonic_prost::ProstCodec::<(), ()>::default();
        let answer = grpc.unary(tonic::Request::new(()), path, codec).await;
        refused(answer, Code::Unimplemented, "etcdserverpb.KV/Guess");
    });
}

#[test]
fn requests_that_wait_have_a_bound() {
    local(async {
        let alone = one_of_three(|config| config.limits.max_pending = 8).await;
        let kv = alone.kv().await;
        let mut puts = JoinSet::new();
        for n in 0..50 {
            let mut kv = kv.clone();
            puts.spawn(async move { kv.put(put(&format!("k{n}"), "v")).await.map(drop) });
        }
        let waited = waited(puts).await;
        assert!((1..=8).contains(&waited), "{waited} waited");
        // What waited was given up, so there is room again: the next one waits, too.
        let mut kv = kv;
        refused(
            kv.put(put("again", "v")).await,
            Code::Unavailable,
            "request timed out",
        );
    });
}

#[test]
fn idle_connections_cost_nobody_an_answer_and_have_a_bound() {
    local(async {
        let most = 200;
        let cluster = members(1, |config| config.max_clients = most).await;
        settled(&cluster).await;
        let at = ("127.0.0.1", cluster[0].client);
        let mut kv = cluster[0].kv().await;
        let mut idle = Vec::new();
        // More than there is room for: the last ones wait in the listener.
        for _ in 0..most + 20 {
            idle.push(TcpStream::connect(at).await.expect("connects"));
        }
        for n in 0..50 {
            let value = n.to_string();
            kv.put(put("k", value)).await.expect("is served");
        }
        let late = cluster[0].client;
        let waits = tokio::spawn(async move {
            let mut stream = TcpStream::connect(("127.0.0.1", late)).await?;
            // The beginning of HTTP/2 and an empty SETTINGS; a server answers with its own.
            stream
                .write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
                .await?;
            stream.write_all(&[0, 0, 0, 4, 0, 0, 0, 0, 0]).await?;
            stream.read_u8().await
        });
        kv.put(put("k", "last")).await.expect("is served");
        assert!(!waits.is_finished(), "it is one too many");
        drop(idle);
        let served = timeout(PATIENCE, waits).await.expect("has its turn");
        served.expect("no panic").expect("is served");
    });
}

#[test]
fn a_web_page_cannot_change_a_key() {
    local(async {
        let cluster = members(1, |_| {}).await;
        settled(&cluster).await;
        // What a browser sends for any page's script: the bytes of a put, in HTTP/1.1.
        let request = put("k", "from a page").encode_to_vec();
        let body = [&[0, 0, 0, 0, request.len() as u8][..], &request].concat();
        for kind in ["text/plain", "application/grpc"] {
            let head = format!(
                "POST /etcdserverpb.KV/Put HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Type: {kind}\r\n\
                 Content-Length: {}\r\n\r\n",
                body.len()
            );
            let stream = TcpStream::connect(("127.0.0.1", cluster[0].client)).await;
            let mut stream = stream.expect("connects");
            stream
                .write_all(&[head.as_bytes(), &body].concat())
                .await
                .expect("writes");
            let mut answer = String::new();
            stream
                .read_to_string(&mut answer)
                .await
                .expect("is answered");
            assert!(answer.starts_with("HTTP/1.1 404"), "{answer}");
        }
        let mut kv = cluster[0].kv().await;
        let found = kv.range(get("k")).await.expect("is served").into_inner();
        assert_eq!(found.count, 0);
    });
}

#[test]
fn nonsense_ends_its_own_connection_only() {
    local(async {
        let cluster = members(3, |_| {}).await;
        settled(&cluster).await;
        let client = cluster[0].client;
        let peer = cluster[0].peer;
        // A hello in the name of member 2, then a length of 4 GB, then one that decodes to nothing.
        let hello = [&b"ndw2"[..], &2u32.to_le_bytes()].concat();
        let long = [&hello[..], &(u32::MAX - 1).to_le_bytes()].concat();
        let empty = [&hello[..], &3u32.to_le_bytes(), &[255, 255, 255]].concat();
        for (port, bytes) in [
            (client, b"GET / HTTP/1.1\r\n\r\n".to_vec()),
            (client, vec![0xff; 100]),
            (peer, b"hello?".to_vec()),
            (peer, b"GET / HTTP/1.1\r\n\r\n".to_vec()),
            (peer, long),
            (peer, empty),
        ] {
            let stream = TcpStream::connect(("127.0.0.1", port)).await;
            let mut stream = stream.expect("connects");
            stream.write_all(&bytes).await.expect("writes");
            if bytes == b"hello?" {
                // Six bytes are no whole hello: it waits for the rest, which never comes.
                stream.shutdown().await.expect("ends");
            }
            let mut read = Vec::new();
            // A reset is an end as well.
            let _end = stream.read_to_end(&mut read).await;
        }
        let mut kv = cluster[0].kv().await;
        kv.put(put("k", "v")).await.expect("is served");
    });
}

/// `etcdctl endpoint status` divides by the size.
#[test]
fn an_empty_store_does_not_report_a_size_of_zero() {
    local(async {
        let cluster = members(1, |_| {}).await;
        assert_eq!(cluster[0].status().await.db_size, 1);
    });
}
