//! The broker on a socket. Provided.
//!
//! **How it works.** One thread. A connection's requests are answered one after another, as Kafka does it, so their
//! answers have the order of the requests. While an answer is due, the connection goes on reading, so that it notices a
//! client that has gone away: its request is then cancelled.
//!
//! **Bounds.** The length of a request ([`NetConfig::max_request`]), the number of connections, and what all of them
//! together hold of requests and of answers that were not taken ([`NetConfig::max_buffered`]). A client that stops
//! in the middle of a request or of an answer is closed after [`NetConfig::patience`]; an idle one may stay, and costs no buffer.
//!
//! | file | what is there |
//! |---|---|
//! | `net.rs` | [`run`]: accept, serve, stop; [`Server`] |
//! | `net/connection.rs` | one client: read, ask, write |
//! | `net/carry.rs` | the replicas' messages on their way to the broker |
//! | `net/fetches.rs` | the followers' fetches, without copies |

mod carry;
mod connection;
mod fetches;

use crate::api::{Ends, Host};
use crate::broker::{Ask, Broker, BrokerConfig, FILES, LOGS, Msg};
use crate::cluster::Place;
use crate::logs::{BROKER_FOLDER, CONTROLLER, Logs, LogsConfig, claim, is_intact, note_boot};
use carry::carry;
use connection::Connection;
use dist_message_log::{Flush, Msg as ReplicaMsg, ReplicaConfig};
use fetches::Fetches;
use node::Addr;
use node::shell::{Route, Shell, ShellConfig, ShellError, SpareFiles};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::task::{JoinSet, LocalSet};

/// How the server is run.
#[derive(Clone, Debug)]
pub struct NetConfig {
    /// The number of this broker.
    pub id: u32,
    /// All brokers of the cluster, by number: `host:port` for what they send each other. Empty for a broker that is alone.
    pub peers: BTreeMap<u32, String>,
    /// A broker that has sent no heartbeat for this long is lost.
    pub session: Duration,
    /// The smallest time without the controller after which another one is elected; the largest is twice as long.
    pub election: Duration,
    /// The folder in which its state survives a restart; `None` keeps it in memory.
    pub data: Option<PathBuf>,
    /// The most connections at one time.
    pub max_clients: usize,
    /// How long a client may take nothing of an answer, or send nothing of the rest of a request, before it is closed.
    pub patience: Duration,
    /// The longest request with records, in bytes. Others have at most 1 MiB.
    pub max_request: usize,
    /// Bytes of requests and of answers that were not taken, of all connections together.
    pub max_buffered: usize,
    /// What an acknowledgement means.
    pub flush: Flush,
}

impl Default for NetConfig {
    fn default() -> Self {
        NetConfig {
            id: 1,
            peers: BTreeMap::new(),
            session: Duration::from_secs(3),
            election: Duration::from_secs(1),
            data: None,
            max_clients: 10_100,
            patience: Duration::from_secs(60),
            max_request: 100 << 20,
            max_buffered: 256 << 20,
            flush: Flush::Written,
        }
    }
}

impl NetConfig {
    fn members(&self) -> Vec<Addr> {
        if self.peers.is_empty() {
            vec![Addr(self.id)]
        } else {
            self.peers.keys().copied().map(Addr).collect()
        }
    }

    /// This broker and all of its cluster, as in `broker 1 of [1, 2, 3]`.
    fn describe_broker(&self) -> String {
        let members: Vec<u32> = self.members().iter().map(|member| member.0).collect();
        format!("broker {} of {members:?}", self.id)
    }

    fn replica_config(&self) -> ReplicaConfig {
        let mut replica = ReplicaConfig::of_stage(6, Some(CONTROLLER));
        replica.log.flush = self.flush;
        replica.log.shown = false;
        replica.log.index_interval = 16 << 10;
        replica.lag_max = self.session;
        replica.retry_after = self.session / 10;
        // A request is repeated after this time, so the answers for all partitions that are behind have to fit in it.
        replica.fetch_bytes = 128 << 10;
        // The broker sends them for all its replicas.
        replica.heartbeat = Duration::from_secs(3600);
        replica.intact = self.data.as_deref().is_some_and(is_intact);
        replica
    }

    fn raft_config(&self) -> dist_raft::Config {
        let members = self.members();
        let is_alone = members.len() == 1;
        let mut raft = dist_raft::Config::new(members);
        raft.election_timeout = self.election..self.election * 2;
        raft.heartbeat = self.election / 10;
        raft.lease = false;
        if is_alone {
            let millis = Duration::from_millis;
            raft.election_timeout = millis(1)..millis(2);
            raft.pre_vote = false;
            raft.check_quorum = false;
        }
        raft
    }
}

/// Bytes that one read takes at most.
const SCRATCH_BYTES: usize = 64 << 10;

/// The longest message between brokers: the longest batch, and more.
const MAX_FRAME_BYTES: usize = 64 << 20;

/// What all connections share.
struct Shared {
    host: Rc<Host>,
    config: NetConfig,
    /// Where bytes are read to: an idle connection has no buffer of its own.
    scratch: RefCell<Vec<u8>>,
    /// See [`NetConfig::max_buffered`].
    buffered: Cell<usize>,
}

/// Serves clients of `clients` until `shutdown` is ready, and the other brokers on `members`. An error if the node could not
/// start or had to stop: a broken or full disk.
pub async fn run(
    clients: TcpListener,
    members: Option<TcpListener>,
    config: NetConfig,
    shutdown: impl Future + 'static,
) -> Result<(), ShellError> {
    prime_allocator();
    let server = async move {
        // A task of its own: what waits here would be looked at again after every event of a client.
        let task = tokio::task::spawn_local(serve(clients, members, config, shutdown));
        task.await
            .unwrap_or_else(|err| Err(ShellError::Panicked(err.to_string())))
    };
    LocalSet::new().run_until(server).await
}

/// Freed memory that the process keeps for the next long requests.
const ALLOCATOR_BLOCK_BYTES: usize = 16 << 20;

/// The C library of Linux returns free memory to the system as soon as there is twice as much as its largest block was. Each batch of
/// 200 kB would have to fetch its pages again, which takes longer than everything else. So one larger block comes first.
fn prime_allocator() {
    drop(std::hint::black_box(Vec::<u8>::with_capacity(
        ALLOCATOR_BLOCK_BYTES,
    )));
}

async fn serve(
    listener: TcpListener,
    members: Option<TcpListener>,
    config: NetConfig,
    shutdown: impl Future,
) -> Result<(), ShellError> {
    let place = listener.local_addr().map(|address| Place {
        host: address.ip().to_string(),
        port: address.port(),
    });
    let server = Server::start(config, place.unwrap_or_default())?;
    if let Some(members) = members {
        server.listen(members);
    }

    let host = &server.shared.host;
    let mut connections = JoinSet::new();
    tokio::select! {
        biased;
        err = host.broker.stopped() => return Err(err),
        err = host.logs.failed() => return Err(err),
        _ = shutdown => {}
        () = async {
            server.ready().await;
            accept(&listener, &server, &mut connections).await;
        } => {}
    }

    drop(listener);
    let result = server.stop().await;
    connections.shutdown().await;
    result
}

/// A server without a socket: [`run`] brings it streams, and so do tests. It lives inside a [`LocalSet`].
#[derive(Clone)]
pub struct Server {
    shared: Rc<Shared>,
}

impl Server {
    /// Boots the node, which reads its folder if it has one. `place` is where clients reach it.
    pub fn start(config: NetConfig, place: Place) -> Result<Server, ShellError> {
        let me = Addr(config.id);
        let (logs, outgoing) = Logs::new(LogsConfig {
            me,
            data: config.data.clone(),
            replica: config.replica_config(),
        });
        let node = Arc::new(BrokerConfig {
            raft: config.raft_config(),
            place,
            session: config.session,
            complete: logs.find()?,
        });
        if let Some(data) = &config.data {
            claim(data, &config.describe_broker())?;
        }

        let mut shell = ShellConfig::new(me);
        shell.data = config.data.as_ref().map(|data| data.join(BROKER_FOLDER));
        shell.peers = config
            .peers
            .iter()
            .map(|(id, address)| (Addr(*id), address.clone()))
            .collect();
        let fetches = Rc::new(Fetches::default());
        let route = route_to_logs(logs.clone(), Rc::clone(&fetches));
        let broker = Shell::boot_with_files(shell, node, [(LOGS, route)], FILES)?;
        broker.refuse_strangers("log-server", config.data.as_deref());
        tokio::task::spawn_local(carry(outgoing, fetches, logs.clone(), broker.clone()));

        let shared = Rc::new(Shared {
            host: Rc::new(Host {
                me,
                members: config.members(),
                peers: config.peers.clone(),
                broker,
                logs,
                gathered: Cell::new(0),
            }),
            config,
            scratch: RefCell::new(vec![0; SCRATCH_BYTES]),
            buffered: Cell::new(0),
        });
        Ok(Server { shared })
    }

    /// Takes messages of the other brokers on this listener.
    pub fn listen(&self, members: TcpListener) {
        let broker = self.shared.host.broker.clone();
        tokio::task::spawn_local(async move { broker.listen(members, MAX_FRAME_BYTES).await });
    }

    /// Waits until this broker is registered: it knows all topics, and the others know it.
    pub async fn ready(&self) {
        let registered = self.shared.host.broker.call(Ask::Ready).await;
        if registered.is_ok()
            && let Some(data) = &self.shared.config.data
        {
            note_boot(data, self.shared.config.flush);
        }
    }

    /// Serves one client on this machine until it goes away or is closed.
    pub async fn talk(&self, stream: impl AsyncRead + AsyncWrite + Unpin) {
        let client = Ipv4Addr::LOCALHOST.into();
        let server = Ipv4Addr::LOCALHOST.into();
        let connection = Connection::new(stream, Ends { client, server }, &self.shared);
        connection.run().await;
    }

    /// Writes what waits for the disk, and stops the node.
    pub async fn stop(&self) -> Result<(), ShellError> {
        self.logs().stop().await;
        self.shared.host.broker.shutdown().await?;
        self.logs().failure().map_or(Ok(()), Err)
    }

    /// Its partitions.
    pub fn logs(&self) -> &Logs {
        &self.shared.host.logs
    }

    /// Bytes that all connections hold now: see [`NetConfig::max_buffered`].
    pub fn buffered(&self) -> usize {
        self.shared.buffered.get()
    }
}

/// Returns the handler for the messages that the broker sends to [`LOGS`].
fn route_to_logs(logs: Logs, fetches: Rc<Fetches>) -> Route<Broker> {
    Box::new(move |msg| match msg {
        Msg::Serve(partition, served) => logs.serve(&partition, *served),
        Msg::Keep(partitions) => logs.keep(&partitions),
        Msg::From(from, partition, ReplicaMsg::Fetch(fetch)) => {
            fetches.push((partition, from), fetch);
        }
        Msg::From(from, partition, msg) => logs.deliver(&partition, from, msg),
        _ => {}
    })
}

async fn accept(listener: &TcpListener, server: &Server, connections: &mut JoinSet<()>) {
    let mut spare_files = SpareFiles::default();
    loop {
        tokio::select! {
            biased;
            Some(_) = connections.join_next() => {}
            (stream, client) = node::shell::accept(listener) => {
                // Kafka's protocol has no word for a full server: the connection is closed.
                let shared = &server.shared;
                let has_room = connections.len() < shared.config.max_clients;
                if has_room && spare_files.allow(&stream) && let Ok(server) = stream.local_addr() {
                    let ends = Ends {
                        client: client.ip().to_canonical(),
                        server: server.ip().to_canonical(),
                    };
                    connections.spawn_local(Connection::new(stream, ends, shared).run());
                }
            }
        }
    }
}
