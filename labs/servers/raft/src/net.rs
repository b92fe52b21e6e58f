//! Runs a member on its two sockets, one for clients and one for the other members.
//!
//! The gRPC connections, the node, its timers and its connections to peers all share one thread.
//! Only the disk has a thread of its own. Requests that arrive together reach the node together,
//! through the [`Bridge`].
//!
//! This module limits the number of connections, the requests on each, and the size of a message.
//! The queues to the node, to peers and to clients are bounded too, and the node has its own
//! [`Limits`].
//!
//! | file | contents |
//! |---|---|
//! | `net.rs` | [`run`]: startup, serving and shutdown |
//! | `net/incoming.rs` | accepting a limited number of clients |
//! | `net/door.rs` | telling gRPC from plain HTTP |

mod door;
mod incoming;

use super::api::{Member, MemberId};
use super::bridge::{Bridge, bridge};
use super::config::{EtcdConfig, Limits};
use super::member::inner_raft::admission::explain_wait;
use super::member::{EtcdNode, VOTERS_FILE, boot_shell};
use super::pb::etcdserverpb::{
    cluster_server::ClusterServer, kv_server::KvServer, lease_server::LeaseServer,
    maintenance_server::MaintenanceServer, watch_server::WatchServer,
};
use super::pb::{v3electionpb::election_server::ElectionServer, v3lockpb::lock_server::LockServer};
use super::request::{Cluster, Op, Request, Ret};
use super::services::{MAX_REQUEST, Service, pages::Pages, refused::Refused};
use super::stage::Stage;
use door::Dispatcher;
use node::Addr;
use node::shell::{Asked, Shell, ShellConfig, ShellError};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::LocalSet;
use tokio::time::timeout;
use tonic::service::Routes;
use tonic::transport::Server;

/// The configuration of a member's process.
#[derive(Clone, Debug)]
pub struct NetConfig {
    /// This member's ID.
    pub id: u32,
    /// This member's name in the member list.
    pub name: String,
    /// The `host:port` for Raft's messages to each initial member, including this one, by ID. With
    /// `join`, it lists the current members and this one.
    pub peers: BTreeMap<u32, String>,
    /// Whether this member joins a cluster that's already running.
    pub join: bool,
    /// The URLs that it advertises to clients, as `http://host:port`.
    pub client_urls: Vec<String>,
    /// The data directory. Tests use `None` to keep everything in memory.
    pub data: Option<PathBuf>,
    /// The minimum election timeout. The actual one is random, and up to twice as long.
    pub election_timeout: Duration,
    /// The time between a leader's heartbeats.
    pub heartbeat: Duration,
    /// Whether a leader with a lease confirms reads without contacting the others. That's faster,
    /// but it's only correct while the clocks run at nearly the same rate. Members with another
    /// `election_timeout` ignore a member that has this setting.
    pub lease_reads: bool,
    /// The maximum number of open client connections.
    pub max_clients: usize,
    /// The node's limits.
    pub limits: Limits,
    /// The last stage of the lab that its Raft has finished.
    pub stage: Stage,
}

impl NetConfig {
    /// Configures a member of a new cluster, with etcd's default timing.
    pub fn new(id: u32, peers: BTreeMap<u32, String>) -> Self {
        NetConfig {
            id,
            name: format!("raft-{id}"),
            peers,
            join: false,
            client_urls: Vec::new(),
            data: None,
            election_timeout: Duration::from_millis(1000),
            heartbeat: Duration::from_millis(100),
            lease_reads: false,
            max_clients: 10_000,
            limits: Limits::default(),
            stage: Stage::compiled(),
        }
    }

    /// Reads the voters from this member's first start. We can ignore a corrupt file here, because
    /// the node reports it when it boots.
    fn stored_voters(&self) -> Option<BTreeSet<Addr>> {
        let bytes = std::fs::read(self.data.as_ref()?.join(VOTERS_FILE)).ok()?;
        postcard::from_bytes(&bytes).ok()
    }

    fn node_config(&self) -> EtcdConfig {
        // Raft falls back on the initial voters if a membership change is overwritten, so they must
        // not change across restarts.
        let voters = self.stored_voters().unwrap_or_else(|| {
            let ids = self.peers.keys().copied().filter(|_| !self.join);
            ids.map(Addr).collect()
        });
        let mut raft = dist_raft::Config::of_stage(self.stage as u32, voters);
        raft.election_timeout = self.election_timeout..self.election_timeout * 2;
        raft.heartbeat = self.heartbeat;
        raft.lease = self.lease_reads;

        let member = |(id, socket): (&u32, &String)| Member {
            id: MemberId::from(*id),
            peer_urls: vec![format!("http://{socket}")],
            ..Member::default()
        };
        let first: Vec<Member> = self.peers.iter().map(member).collect();
        let me = first
            .iter()
            .find(|member| member.id == MemberId::from(self.id));
        EtcdConfig {
            raft,
            stage: self.stage,
            me: Member {
                id: MemberId::from(self.id),
                name: self.name.clone(),
                client_urls: self.client_urls.clone(),
                ..me.cloned().unwrap_or_default()
            },
            first,
            limits: self.limits.clone(),
        }
    }
}

/// The reason that a server stopped without being asked to.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum NetError {
    /// The node could not start, or had to stop.
    Node(ShellError),
    /// This member was removed from the cluster.
    Removed,
    /// This member has run before, but not with this data directory.
    LostData(PathBuf),
    /// The gRPC server has stopped.
    Clients(String),
}

impl fmt::Display for NetError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NetError::Node(err) => err.fmt(f),
            NetError::Removed => f.write_str(
                "this member has been removed from the cluster for good; to bring the machine \
                 back, run `etcdctl member add --learner`, start it with the new ID, --join and \
                 an empty directory, and run `etcdctl member promote`",
            ),
            NetError::LostData(data) => write!(
                f,
                "another member says that this one has run before, but its votes and its log \
                 aren't in {}, so it could make the cluster lose writes. Pass its earlier \
                 directory to --data. If that's lost, run `etcdctl member remove` and `etcdctl \
                 member add --learner`, and start it with the new ID, --join and a new directory. \
                 To start a new cluster, give every member a new directory",
                data.display()
            ),
            NetError::Clients(err) => write!(f, "clients can no longer be served: {err}"),
        }
    }
}

impl std::error::Error for NetError {}

impl From<ShellError> for NetError {
    fn from(err: ShellError) -> Self {
        NetError::Node(err)
    }
}

/// How long the requests in progress get to finish when we shut down.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a leader that's shutting down waits for another member to take over.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(1);
/// The maximum number of concurrent requests on one connection.
const MAX_STREAMS: u32 = 4096;
/// How often we ping an idle client. Otherwise a client whose machine has disappeared would keep
/// its connection and its watches forever.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(600);

/// Serves clients and the other members until `shutdown` completes. Then transfers leadership if
/// this member has it, and finishes the requests in progress.
pub async fn run(
    clients: TcpListener,
    members: TcpListener,
    config: NetConfig,
    shutdown: impl Future,
) -> Result<(), NetError> {
    LocalSet::new()
        .run_until(serve(clients, members, config, shutdown))
        .await
}

async fn serve(
    clients: TcpListener,
    members: TcpListener,
    config: NetConfig,
    shutdown: impl Future,
) -> Result<(), NetError> {
    let mut shell_config = ShellConfig::new(Addr(config.id));
    shell_config.data = config.data.clone();
    shell_config.peers = config
        .peers
        .iter()
        .map(|(id, address)| (Addr(*id), address.clone()))
        .collect();
    let max_frame = shell_config.max_frame;
    let shell: Shell<EtcdNode> = boot_shell(shell_config, config.node_config(), config.stage)?;

    shell.refuse_strangers("raft-server", config.data.as_deref());
    let wait = explain_wait("raft-server", shell.clone(), |node| &node.admission);
    tokio::task::spawn_local(wait);

    if !config.join && shell.inspect(|node| node.membership.voters.is_empty()) {
        eprintln!(
            "raft-server: this member's first start had --join, so it waits for a leader to name \
             the voters. To start a new cluster, pass a new directory to --data"
        );
    }
    let torn_bytes = shell.view().raft.dropped_bytes;
    if torn_bytes > 0 {
        eprintln!(
            "raft-server: the log ended in a torn record of {torn_bytes} bytes. It was never \
             acknowledged, and has been cut off"
        );
    }

    let (bridge, jobs) = bridge();
    let (leader, leader_receiver) = watch::channel(0);
    let (close, closing) = watch::channel(false);
    tokio::task::spawn_local(jobs.run(shell.clone()));
    let listening = shell.clone();
    tokio::task::spawn_local(async move { listening.listen(members, max_frame).await });

    let service = Service::new(bridge.clone(), leader_receiver, closing);
    let mut grpc = tokio::spawn(serve_clients(clients, service, config.max_clients));
    let result = tokio::select! {
        biased;
        err = shell.stopped() => Err(err.into()),
        err = track_cluster(&shell, &config, &leader) => Err(err),
        result = &mut grpc => Err(NetError::Clients(match result {
            Ok(()) => "the listener is gone".into(),
            Err(err) => err.to_string(),
        })),
        _ = shutdown => Ok(()),
    };

    if result.is_ok() {
        transfer_leadership(&bridge, config.id, &leader).await;
    }
    // This ends the streams, but lets other requests finish.
    let _ = close.send(true);
    // If `select!` already took the task's result, polling its handle again would panic.
    if !grpc.is_finished() {
        let _ = timeout(DRAIN_TIMEOUT, &mut grpc).await;
    }
    grpc.abort();
    let stopped = shell.shutdown().await;
    result.and(stopped.map_err(NetError::from))
}

async fn serve_clients(listener: TcpListener, service: Service, max_clients: usize) {
    let max_message_bytes = MAX_REQUEST + (512 << 10);
    let closing = service.clone();
    let pages = Pages::new(service.clone());
    let routes =
        Routes::new(KvServer::new(service.clone()).max_decoding_message_size(max_message_bytes))
            .add_service(WatchServer::new(service.clone()))
            .add_service(LeaseServer::new(service.clone()))
            .add_service(ClusterServer::new(service.clone()))
            .add_service(MaintenanceServer::new(service.clone()))
            .add_service(LockServer::new(service.clone()))
            .add_service(ElectionServer::new(service))
            .into_axum_router()
            .fallback_service(Refused);

    let server = Server::builder()
        .accept_http1(true)
        .max_concurrent_streams(MAX_STREAMS)
        .http2_keepalive_interval(Some(KEEPALIVE_INTERVAL))
        .tcp_nodelay(true)
        .add_routes(Dispatcher::new(Routes::from(routes), pages).into_routes())
        .serve_with_incoming_shutdown(incoming::connections(listener, max_clients), async move {
            closing.closed().await
        });
    // Any error would come from the listener, and the caller notices that this task has ended.
    let _ = server.await;
}

/// Keeps the shell's peers and `leader` up to date as the cluster changes. An address in
/// `config` takes precedence over the one in the member list. Only returns if this member has to
/// leave the cluster.
async fn track_cluster(
    shell: &Shell<EtcdNode>,
    config: &NetConfig,
    leader: &watch::Sender<u64>,
) -> NetError {
    let mut connected: Vec<Addr> = Vec::new();
    let Ok(Asked::Waits(mut answers)) = shell.ask(Op::Cluster) else {
        return std::future::pending().await;
    };
    while let Ok(Some(ret)) = answers.next().await {
        let Ret::Cluster(cluster) = ret else { continue };
        let Cluster {
            peers,
            removed,
            has_lost_data,
            leader: leader_id,
        } = cluster;
        if removed {
            return NetError::Removed;
        }
        if has_lost_data {
            return NetError::LostData(config.data.clone().unwrap_or("memory".into()));
        }
        leader.send_replace(leader_id);

        let sockets: BTreeMap<Addr, &str> = peers
            .iter()
            .filter_map(|member| {
                let id = u32::try_from(member.id).ok()?;
                let published = member
                    .peer_urls
                    .first()
                    .and_then(|url| url.strip_prefix("http://"));
                Some((
                    Addr(id),
                    config.peers.get(&id).map(String::as_str).or(published)?,
                ))
            })
            .collect();

        for addr in connected.iter().filter(|addr| !sockets.contains_key(addr)) {
            shell.reach(*addr, None);
        }
        for (addr, socket) in &sockets {
            shell.reach(*addr, Some(socket));
        }
        connected = sockets.into_keys().collect();
    }
    // The node has stopped, which is reported elsewhere.
    std::future::pending().await
}

/// Transfers leadership to another voter if we have it, so that the cluster doesn't have to wait
/// for an election timeout.
async fn transfer_leadership(bridge: &Bridge, id: u32, leader: &watch::Sender<u64>) {
    let me = MemberId::from(id);
    if *leader.borrow() != me {
        return;
    }

    let list = Request::MemberList { serializable: true };
    let Ok((_, super::request::Answer::Members { all, .. })) = bridge.ask(list).await else {
        return;
    };
    if let Some(next) = all
        .iter()
        .find(|member| member.id != me && !member.is_learner)
    {
        let transfer = bridge.ask(Request::MoveLeader(next.id));
        let _ = timeout(TRANSFER_TIMEOUT, transfer).await;
    }
}
