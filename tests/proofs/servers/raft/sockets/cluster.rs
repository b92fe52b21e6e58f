//! Members in this process, each on sockets of its own, and clients for them.

use pb::cluster_client::ClusterClient;
use pb::kv_client::KvClient;
use pb::maintenance_client::MaintenanceClient;
use raft_server::net::{NetConfig, NetError, run};
use raft_server::pb::etcdserverpb as pb;
use std::collections::BTreeMap;
use std::time::Duration;
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Status};

/// Nothing in a test takes so long, also on a busy machine, unless it is wrong.
pub const PATIENCE: Duration = Duration::from_secs(900);

/// Runs a test on one thread.
pub fn local(test: impl Future<Output = ()>) {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("a runtime starts");
    tokio::task::LocalSet::new().block_on(&runtime, async {
        timeout(PATIENCE, test).await.expect("ends in time");
    });
}

/// One member that runs.
pub struct Member {
    pub id: u64,
    /// Where clients reach it.
    pub client: u16,
    /// Where the others reach it.
    pub peer: u16,
    stop: Option<oneshot::Sender<()>>,
    ended: JoinHandle<Result<(), NetError>>,
}

impl Member {
    /// Asks it to stop; it goes on until it has done so.
    pub fn stop(&mut self) {
        drop(self.stop.take());
    }

    /// Stops it, and waits for that.
    pub async fn stopped(mut self) {
        self.stop();
        assert_eq!(self.ended().await, Ok(()));
    }

    /// How it ended.
    pub async fn ended(self) -> Result<(), NetError> {
        self.ended.await.expect("a member does not panic")
    }

    pub async fn channel(&self) -> Channel {
        let endpoint = Endpoint::from_shared(format!("http://127.0.0.1:{}", self.client));
        let endpoint = endpoint.expect("is an address").tcp_nodelay(true);
        endpoint.connect().await.expect("connects")
    }

    pub async fn kv(&self) -> KvClient {
        KvClient::new(self.channel().await).max_decoding_message_size(64 << 20)
    }

    pub async fn maintenance(&self) -> MaintenanceClient {
        MaintenanceClient::new(self.channel().await)
    }

    pub async fn cluster(&self) -> ClusterClient {
        ClusterClient::new(self.channel().await)
    }

    pub async fn status(&self) -> pb::StatusResponse {
        let status = self.maintenance().await.status(pb::StatusRequest {}).await;
        status.expect("tells its status").into_inner()
    }
}

/// The two listeners of a member that is to be started.
pub struct Sockets {
    clients: TcpListener,
    members: TcpListener,
    pub client: u16,
    pub peer: u16,
}

impl Sockets {
    pub async fn bind() -> Sockets {
        Sockets::bind_at(0).await
    }

    /// For a member that the others reach at this port; 0 for any.
    pub async fn bind_at(peer: u16) -> Sockets {
        let clients = TcpListener::bind("127.0.0.1:0").await.expect("binds");
        let members = TcpListener::bind(("127.0.0.1", peer)).await.expect("binds");
        let port = |listener: &TcpListener| listener.local_addr().expect("has one").port();
        Sockets {
            client: port(&clients),
            peer: port(&members),
            clients,
            members,
        }
    }
}

/// Starts a member.
pub fn start(sockets: Sockets, config: NetConfig) -> Member {
    let (stop, stopped) = oneshot::channel::<()>();
    let Sockets {
        clients,
        members,
        client,
        peer,
    } = sockets;
    Member {
        id: u64::from(config.id),
        client,
        peer,
        stop: Some(stop),
        ended: tokio::task::spawn_local(run(clients, members, config, stopped)),
    }
}

/// A configuration without a disk. The members of a test share one thread: with shorter elections than these, a busy machine would
/// do little else.
pub fn config(id: u32, peers: &BTreeMap<u32, String>) -> NetConfig {
    NetConfig::new(id, peers.clone())
}

/// Members 1 to `n`, as `change` wants them.
pub async fn members(n: u32, change: impl Fn(&mut NetConfig)) -> Vec<Member> {
    let mut sockets = Vec::new();
    let mut peers = BTreeMap::new();
    for id in 1..=n {
        let bound = Sockets::bind().await;
        peers.insert(id, format!("127.0.0.1:{}", bound.peer));
        sockets.push(bound);
    }
    let each = sockets.into_iter().zip(1..);
    each.map(|(sockets, id)| {
        let mut config = config(id, &peers);
        config.client_urls = vec![format!("http://127.0.0.1:{}", sockets.client)];
        change(&mut config);
        start(sockets, config)
    })
    .collect()
}

/// Puts, and asks again while there is no leader.
pub async fn settled(members: &[Member]) {
    for member in members {
        let mut kv = member.kv().await;
        while let Err(why) = kv.put(put("settled", "yes")).await {
            assert_eq!(why.code(), Code::Unavailable, "{why}");
        }
    }
}

/// Which of these leads, once they agree about it.
pub async fn leader(members: &[Member]) -> usize {
    loop {
        let mut said = Vec::new();
        for member in members {
            said.push(member.status().await.leader);
        }
        let at = members.iter().position(|member| member.id == said[0]);
        if let Some(at) = at.filter(|_| said.iter().all(|leader| *leader == said[0])) {
            return at;
        }
        tokio::task::yield_now().await;
    }
}

pub fn put(key: &str, value: impl Into<Vec<u8>>) -> pb::PutRequest {
    pb::PutRequest {
        key: key.into(),
        value: value.into(),
        ..pb::PutRequest::default()
    }
}

pub fn get(key: &str) -> pb::RangeRequest {
    pb::RangeRequest {
        key: key.into(),
        ..pb::RangeRequest::default()
    }
}

pub fn refused<T>(answer: Result<tonic::Response<T>, Status>, code: Code, text: &str) {
    let why = answer.err().expect("is refused");
    assert_eq!(why.code(), code, "{why}");
    assert!(why.message().contains(text), "{why}");
}

/// A temporary folder, which is removed when this is dropped.
pub fn folder() -> TempDir {
    TempDir::new().expect("a temporary folder can be made")
}
