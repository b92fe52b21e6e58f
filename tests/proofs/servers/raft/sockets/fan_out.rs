//! Several watches on one stream that get large changes.

use crate::cluster::{folder, local, put};
use crate::memory;
use pb::kv_client::KvClient;
use pb::watch_client::WatchClient;
use pb::watch_request::RequestUnion;
use raft_server::pb::etcdserverpb as pb;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use tempfile::TempDir;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Streaming};

const KEYS: usize = 4000;
const WATCHES: usize = 100;
/// A copy of the events for each watch would take more than 50 MiB.
const MAX_GROWTH_BYTES: usize = 25 << 20;

/// A member in a process of its own, with [`KEYS`] keys that start with `k`.
struct Server {
    process: Child,
    channel: Channel,
    _data: TempDir,
}

impl Server {
    async fn start() -> Server {
        let data = folder();
        let mut process = Command::new(env!("CARGO_BIN_EXE_raft-server-reference"))
            .args(["--id", "1", "--peers", "1=127.0.0.1:0"])
            .args(["--listen", "127.0.0.1:0", "--data"])
            .arg(data.path())
            .stdout(Stdio::piped())
            .spawn()
            .expect("starts");
        let mut line = String::new();
        let mut stdout = BufReader::new(process.stdout.as_mut().expect("is piped"));
        stdout.read_line(&mut line).expect("prints its address");
        let (_, address) = line.trim().rsplit_once(' ').expect("ends with the address");
        let endpoint = Endpoint::from_shared(format!("http://{address}")).expect("is an address");
        let server = Server {
            process,
            channel: endpoint.connect_lazy(),
            _data: data,
        };

        let mut kv = KvClient::new(server.channel.clone());
        while let Err(err) = kv.put(put("settled", "yes")).await {
            assert_eq!(err.code(), Code::Unavailable, "{err}");
        }
        let put_key = |number| pb::RequestOp {
            request: Some(pb::request_op::Request::RequestPut(put(
                &format!("k{number}"),
                "v",
            ))),
        };
        for first in (0..KEYS).step_by(100) {
            let txn = pb::TxnRequest {
                success: (first..first + 100).map(put_key).collect(),
                ..pb::TxnRequest::default()
            };
            kv.txn(txn).await.expect("is served");
        }
        server
    }

    /// Deletes the keys, and returns the revision of that change.
    async fn delete_keys(&self) -> i64 {
        let request = pb::DeleteRangeRequest {
            key: b"k".to_vec(),
            range_end: b"l".to_vec(),
            prev_kv: false,
        };
        let deleted = KvClient::new(self.channel.clone())
            .delete_range(request)
            .await;
        let header = deleted.expect("is served").into_inner().header;
        header.expect("has one").revision
    }

    /// Opens [`WATCHES`] watches on the keys. Those with an odd ID ask for the previous values.
    async fn watch(&self, start_revision: i64) -> Streaming<pb::WatchResponse> {
        let requests = (0..WATCHES).map(move |id| pb::WatchRequest {
            request_union: Some(RequestUnion::CreateRequest(pb::WatchCreateRequest {
                key: b"k".to_vec(),
                range_end: b"l".to_vec(),
                start_revision,
                prev_kv: id % 2 == 1,
                ..pb::WatchCreateRequest::default()
            })),
        });
        let mut client = WatchClient::new(self.channel.clone());
        let responses = client.watch(tokio_stream::iter(requests)).await;
        responses.expect("opens").into_inner()
    }

    fn peak(&self) -> usize {
        memory::peak(self.process.id())
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.process.kill().expect("can be killed");
        self.process.wait().expect("ends");
    }
}

async fn next(responses: &mut Streaming<pb::WatchResponse>) -> pb::WatchResponse {
    let response = responses.message().await;
    response.expect("goes on").expect("has not ended")
}

/// Reads until every watch has had all the deletions.
async fn expect_deletions(responses: &mut Streaming<pb::WatchResponse>) {
    let mut notified = Vec::new();
    while notified.len() < WATCHES {
        let response = next(responses).await;
        if !response.created {
            let wants_previous = response.watch_id % 2 == 1;
            assert_eq!(response.events.len(), KEYS);
            assert_eq!(response.events[0].prev_kv.is_some(), wants_previous);
            assert!(!notified.contains(&response.watch_id));
            notified.push(response.watch_id);
        }
    }
}

#[test]
fn watches_on_the_same_keys_share_their_events() {
    local(async {
        let server = Server::start().await;
        let mut responses = server.watch(0).await;
        for _ in 0..WATCHES {
            assert!(next(&mut responses).await.created);
        }
        let before = server.peak();

        server.delete_keys().await;
        expect_deletions(&mut responses).await;

        let growth = server.peak() - before;
        assert!(growth < MAX_GROWTH_BYTES, "{} MiB", growth >> 20);
    });
}

#[test]
fn watches_that_start_in_the_past_read_it_one_at_a_time() {
    local(async {
        let server = Server::start().await;
        let revision = server.delete_keys().await;
        let before = server.peak();

        expect_deletions(&mut server.watch(revision).await).await;

        let growth = server.peak() - before;
        assert!(growth < MAX_GROWTH_BYTES, "{} MiB", growth >> 20);
    });
}

#[test]
fn a_watch_with_a_long_history_can_be_canceled_while_another_one_opens() {
    const PUTS: usize = 30;

    local(async {
        let server = Server::start().await;
        let mut kv = KvClient::new(server.channel.clone());
        for _ in 0..PUTS {
            // Each of these fills a response, and together they don't fit into the buffers.
            let request = put("large", vec![0; 1 << 20]);
            kv.put(request).await.expect("is served");
        }

        let create = RequestUnion::CreateRequest(pb::WatchCreateRequest {
            key: b"large".to_vec(),
            start_revision: 1,
            ..pb::WatchCreateRequest::default()
        });
        let cancel = RequestUnion::CancelRequest(pb::WatchCancelRequest { watch_id: 0 });
        let requests = [create.clone(), create, cancel].map(|request| pb::WatchRequest {
            request_union: Some(request),
        });
        let mut client = WatchClient::new(server.channel.clone());
        let responses = client.watch(tokio_stream::iter(requests)).await;
        let mut responses = responses.expect("opens").into_inner();

        let mut events = 0;
        loop {
            let response = next(&mut responses).await;
            if response.canceled {
                break;
            }
            events += response.events.len();
        }
        assert!(events < PUTS, "the whole history came before the cancel");
    });
}
